#include "upgrade_run.hpp"

#include "adapters/configure/resolve.hpp"
#include "suite_offer.hpp"

namespace faultline::cli {
namespace {

// The variant `plain` takes its steps only if the other could not begin, for lack of a snapshot.
Schedule upgrade_schedule(const campaign::SuiteOffer& offer) {
  Schedule schedule;
  if (!offer.lack.empty() || offer.size_lacks.contains(3) || offer.group_lacks.contains("kill")) return schedule;
  std::string with_snapshots = "snapshot";
  if (offer.hides_snapshots && !offer.group_lacks.contains("disk"))
    with_snapshots.append("+").append(suite::watched_files_word);
  for (const std::string test : {"rollback", "upgrade"}) {
    if (test == "rollback" && !offer.rollback_lack.empty()) continue;
    schedule.episodes.push_back({.compaction = offer.compaction, .test = test, .variant = with_snapshots});
    schedule.episodes.push_back({.test = test, .variant = "plain"});
  }
  return schedule;
}

}  // namespace

UpgradeRun plan_upgrade_run(Request asked, Console& console) {
  if (!asked.is_described() || asked.preset.is_given() || asked.schedule.is_given()) return {asked};
  if (asked.upgrade_to.is_given() && !asked.nemesis.is_given()) asked.nemesis.set("upgrade");
  if (asked.nemesis.text() != "upgrade" || !asked.fault_keys.empty()) return {asked};
  const Request trial = asked.including({asked.seed.with(0)});
  const auto config = resolve(trial, console);
  if (!config) return {asked};  // The run reports it.
  const systems::Description& system = *config.value().system.description;
  std::vector<std::string> workloads{std::string(config.value().workload.name)};
  for (const WorkloadInfo& workload : system.workloads) {
    if (!asked.workload.is_given() && system.knows_its_workloads) workloads.emplace_back(workload.name);
  }
  const SuiteSubject subject =
      suite_subject({{"nodes", std::to_string(config.value().system.nodes)}}, trial, config.value(), workloads);
  Schedule schedule = upgrade_schedule(subject.offer);
  if (schedule.episodes.empty() || !system.node.shows_role() || !system.node.shows_term()) {
    console.note(
        "these upgrades come at random times, and may meet no snapshot; for a Raft, use `faultline suite --test "
        "upgrade`");
    return {asked};
  }
  console.note("this run plays the test of an upgrade, and lasts until that has ended");
  for (const char* name : {"workload", "consistency", "online"}) {
    if (subject.options.contains(name)) asked[name].set(subject.options.at(name));
  }
  if (asked.time_limit() < std::chrono::minutes(15)) asked.time_limit.set("15m");
  return {asked, schedule};
}

}  // namespace faultline::cli
