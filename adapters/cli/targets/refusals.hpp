// What a target cannot take is refused, never skipped: what it never takes before anything starts, and what this place does not allow once
// its nodes run.
#pragma once

#include <faultline/live/events.hpp>
#include <faultline/live/target.hpp>
#include <faultline/schedule.hpp>

#include <string>
#include <vector>

#include "console.hpp"
#include "options/settings.hpp"

namespace faultline::cli {

// Of the packages of --nemesis, or of a schedule (null: the faults are drawn), whose events `events` watches for (null: there are none).
// Bad input. Starts nothing. REQUIRES: settle_target() succeeded, and --nemesis names the packages.
Result<void> refuse_impossible(const Settings& settings, const Schedule* schedule, const live::EventBoard* events,
                               Console& console);

// REQUIRES: the target is set up.
Result<void> refuse_unavailable(live::Target& target, const std::vector<std::string>& nemesis, Console& console);

}  // namespace faultline::cli
