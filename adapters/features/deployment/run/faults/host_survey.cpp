#include "host_survey.hpp"

#include <fmt/format.h>

#include "adapters/features/deployment/run/commands/identity.hpp"
#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/run/targets.hpp"
#include "fault_plan.hpp"
#include "reports/words.hpp"

namespace faultline::runner {
namespace {

Result<std::string> survey_through(const RunConfig& config, live::RunningTarget& target, bool& has_tried_hosts) {
  if (auto up = target.set_up(); !up) return up.error();
  // etcd may need a key to identify a member, and removes only the keys that it has planned for.
  if (!config.system.is_described) (void)target.plan_keys().ok();
  const auto members = list_healthy_members(target);
  if (!members) return members.error();
  if (auto allowed = check_all_rounds(config, members.value()); !allowed) return allowed.error();
  const auto note = deployment_of(config).hosts.value_or(live::remote::RemoteOptions()).note;
  has_tried_hosts = true;
  const auto hosts = reach_hosts(config, target, members.value(), {}, note);
  if (!hosts) return hosts.error();
  if (auto closed = hosts.value()->close(); !closed) return closed.error();
  return fmt::format("Found {}:\n{}", reports::counted(members.value().size(), "voter"),
                     host_table(hosts.value()->hosts(), members.value()));
}

Result<std::string> survey(const RunConfig& config, bool& has_tried_hosts) {
  // The client of a described system needs a directory.
  std::error_code error;
  const std::filesystem::path scratch =
      std::filesystem::temp_directory_path(error) / ("faultline-" + live::fresh_run_id());
  if (!std::filesystem::create_directory(scratch, error))
    return Error::environment("cannot create " + scratch.string() + ": " + error.message(), "set TMPDIR");
  const auto target = make_target(config, scratch);
  auto table = target ? survey_through(config, dynamic_cast<live::RunningTarget&>(*target.value()), has_tried_hosts)
                      : target.error();
  const auto down = target ? target.value()->tear_down() : Result<void>();
  (void)live::remove_tree(scratch).ok();
  return down || !table ? table : down.error();
}

}  // namespace

Result<std::unique_ptr<live::remote::MemberHosts>> reach_hosts(const RunConfig& config, live::RunningTarget& target,
                                                               const std::vector<live::RunningMember>& members,
                                                               const std::filesystem::path& logs,
                                                               const std::function<void(const std::string&)>& note) {
  live::remote::MemberHostsOptions options{
      .remote = deployment_of(config).hosts.value_or(live::remote::RemoteOptions()),
      .members = members,
      .kinds = {config.faults.packages.begin(), config.faults.packages.end()},
      .is_member_at = std::bind_front(&live::RunningTarget::is_member_at, &target),
      .log_patterns = live::LogPatterns(),
      .logs = logs,
      .proves_by_key = !config.system.is_described,
      .is_survey = logs.empty()};
  options.remote.note = note;
  // Without `awaits-restart`, for which the supervisor would kill a member.
  if (const auto& described = config.system.description)
    options.log_patterns = live::LogPatterns(described->node.fatal, described->node.harmless);
  return live::remote::reach_member_hosts(options);
}

Result<std::string> survey_hosts(const RunConfig& config) {
  bool has_tried_hosts = false;
  return survey(config, has_tried_hosts);
}

Result<void> try_hosts(const RunConfig& config) {
  bool has_tried_hosts = false;
  const auto table = survey(config, has_tried_hosts);
  return table || !has_tried_hosts ? Result<void>() : table.error();
}

}  // namespace faultline::runner
