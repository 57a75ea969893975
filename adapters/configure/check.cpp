// The stage that decides how the history is checked, and where the results go.
#include "checker/online.hpp"
#include "checking/check_options.hpp"
#include "stages.hpp"

namespace faultline::cli {

OptionList resolve_check(const Request& asked, const ChosenFaults& faults) {
  OptionList options{first_of(asked.online, faults.defaults.online),
                     asked.check_time_limit,
                     asked.memory_limit,
                     asked.threads,
                     asked.landmarks,
                     asked.out,
                     asked.ignore_unused.cleared()};
  if (asked.online()) options.push_back(asked.keep_going);
  return options;
}

runner::CheckConfig check_config(const Request& stored) {
  const Limits limits = limits_of(stored, stored.check_time_limit.maybe(), Stopwatch());
  return {.consistency = stored.consistency(),
          .time_limit = limits.time,
          .memory_limit = limits.memory,
          .threads = limits.threads,
          .is_online = stored.online(),
          .keeps_going = stored.keep_going(),
          .model_program = model_command(stored),
          .reads_messages = stored.messages(),
          .writes_landmarks = stored.landmarks()};
}

bool can_check_online(const runner::RunConfig& config) {
  const WorkloadInfo workload = find_workload(config.workload.name).value();
  const std::string& level = config.check.consistency;
  return workload.objects != Objects::revisions && (level.empty() || level == "linearizable") &&
         OnlineChecker::make(workload.model, {}).ok();
}

}  // namespace faultline::cli
