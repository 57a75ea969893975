// RunPlan: the generators of one run, made from its configuration before anything starts.
#pragma once

#include <faultline/live/events.hpp>
#include <faultline/nemesis.hpp>

#include "run_config.hpp"

namespace faultline::runner {

struct RunPlan {
  Workload workload;
  Nemesis faults;
  std::shared_ptr<live::EventBoard> events;  // that decisions wait for; null: none do
};

// Bad input: options out of range, a consistency level or a fault that the run cannot have.
Result<RunPlan> plan_run(const RunConfig& config);
// Its workload alone, for so many nodes.
Result<Workload> plan_workload(const RunConfig& config, std::size_t nodes);

// Whether a generator asks for the faults.
inline bool has_nemesis(const RunConfig& config) {
  return !config.faults.packages.empty() && config.faults.injected_by != InjectedBy::part;
}
// The clients and the nemesis together.
Generator main_generator(const RunConfig& config, const RunPlan& plan);

// The faults that the run would draw, if each took no time to inject. Every group has one, if need be after the run's end.
Result<Schedule> drawn_schedule(const RunConfig& config);

}  // namespace faultline::runner
