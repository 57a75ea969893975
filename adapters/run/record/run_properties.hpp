// The properties that a live run sets out to show, and its evidence for them. Pure.
#pragma once

#include <faultline/properties.hpp>

#include "nemesis/node_view.hpp"
#include "probe_goals.hpp"
#include "workloads/service/service_watch.hpp"

namespace faultline::runner {

// How this run's ServiceWatch judges. `nodes` are the target's.
service::WatchOptions watch_options(const RunConfig& config, std::vector<NodeName> nodes, Availability before_faults);

// For RunOptions::holds_faults. A schedule that the user has written keeps its times.
inline bool may_hold_faults(const FaultConfig& faults) {
  return !faults.schedule || faults.is_sampled || faults.has_episodes();
}

// Shows the nodes to the watch.
void show_nodes(service::ServiceWatch& watch, const std::vector<NodeView>& views, Instant now);

// For ReportInput::properties. Each is stated by the configuration alone, and holds only by what the history shows.
std::vector<Property> run_properties(const RunConfig& config, const History& history, const ProbeRecord& record);

}  // namespace faultline::runner
