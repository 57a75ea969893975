// Which system a run tests: what its target, description and inventory decide of the settings.
#pragma once

#include <filesystem>
#include <memory>
#include <string>

#include <faultline/live/target.hpp>
#include <faultline/live/target_row.hpp>
#include <faultline/result.hpp>
#include <faultline/schedule.hpp>

#include "adapters/options/settings.hpp"
#include "described.hpp"

namespace faultline::cli {

// The target whose protocol is spoken with a running cluster of this one.
const live::TargetRow& reached_as(const live::TargetRow& row);
// Of --target; with --endpoints as it is reached.
const live::TargetRow& target_row(const Settings& settings);

// Fills in what depends on the target: its read path, and for one server, one node and no partitions unless asked for.
// Bad input: a read path, fsync policy or workload that the target does not have.
Result<void> settle_target(Settings& settings, const std::optional<Described>& described);

}  // namespace faultline::cli
