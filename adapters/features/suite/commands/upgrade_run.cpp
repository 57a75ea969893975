#include "upgrade_run.hpp"

#include "adapters/cli/run/configure.hpp"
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

std::optional<Schedule> plan_upgrade_run(Settings& settings, Console& console) {
  if (!settings.is_described() || settings.given("preset")) return std::nullopt;
  if (settings.given("upgrade-to") && !settings.given("nemesis")) settings.set("nemesis", "upgrade");
  if (settings.text("nemesis") != "upgrade" || !settings.nemesis_parameters().empty()) return std::nullopt;
  Settings trial = settings;
  trial.set("seed", "0");
  const auto config = configure_run(trial, nullptr, console);
  if (!config) return std::nullopt;  // The run reports it.
  const systems::Description& system = *config.value().system.description;
  std::vector<std::string> workloads{std::string(config.value().workload.name)};
  for (const WorkloadInfo& workload : system.workloads) {
    if (!settings.given("workload") && system.knows_its_workloads) workloads.emplace_back(workload.name);
  }
  const SuiteSubject subject =
      suite_subject({{"nodes", std::to_string(config.value().system.nodes)}}, trial, config.value(), workloads);
  Schedule schedule = upgrade_schedule(subject.offer);
  if (schedule.episodes.empty() || !system.node.shows_role() || !system.node.shows_term()) {
    console.note(
        "these upgrades come at random times, and may meet no snapshot; for a Raft, use `faultline suite --test "
        "upgrade`");
    return std::nullopt;
  }
  console.note("this run plays the test of an upgrade, and lasts until that has ended");
  for (const char* name : option_names("workload", "consistency", "online")) {
    if (subject.options.contains(name)) settings.set(name, subject.options.at(name));
  }
  if (settings.duration("time-limit") < std::chrono::minutes(15)) settings.set("time-limit", "15m");
  return schedule;
}

}  // namespace faultline::cli
