#include "planner.hpp"

#include <faultline/formats.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>

#include "fields.hpp"
#include "history/base/phrases.hpp"

namespace faultline::campaign {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* recovery_stage = "one kill";

std::string in_milliseconds(Duration time) { return fmt::format("{}ms", time / milliseconds(1)); }

// The user's options come first. Those of the workload mvcc are for its runs alone.
Options options_for(const Matrix& matrix, const std::string& workload, Options usual) {
  Options options = matrix.targets[matrix.hunt->target].options;
  options["workload"] = workload;
  options["landmarks"] = "true";
  usual["check-time-limit"] = "30s";
  options.merge(usual);
  if (workload != "mvcc")
    std::erase_if(options,
                  [](const auto& option) { return option.first == "avoid" || option.first.starts_with("mvcc"); });
  return options;
}

// A run whose faults the hunt decides.
Options fixed_run(const Matrix& matrix, const std::string& workload, const Options& faults) {
  Options options = options_for(matrix, workload, {{"time-limit", "8s"}});
  std::erase_if(options, [](const auto& option) {
    return option.first == "actions" || option.first == "without" || option.first == "recovery-time" ||
           option.first == "election-time";
  });
  for (const auto& [name, text] : faults) options[name] = text;
  return options;
}

}  // namespace

HuntPlanner::HuntPlanner(const Matrix& matrix, HuntState& state, const FindingTally& tally, HuntOffer offer)
    : matrix_(matrix), state_(state), tally_(tally), offer_(std::move(offer)) {
  const std::string& main = offer_.workloads.front();
  const Options& given = matrix.targets[matrix.hunt->target].options;
  const auto names = [&](const char* option, const std::string& group) {
    return given.contains(option) && std::ranges::count(split(given.at(option), ','), group) > 0;
  };
  const auto allows = [&](const std::string& group) {
    const bool is_usual = !given.contains("nemesis") && std::ranges::count(offer_.avoided_groups, group) == 0;
    return (is_usual || names("nemesis", group)) && !names("without", group);
  };
  if (given.contains("nemesis"))
    std::ranges::copy_if(split(given.at("nemesis"), ','), std::back_inserter(owed_groups_), allows);
  if (owed_groups_.size() == 1) owed_groups_.clear();  // every run has it alone
  for (const auto& [name, options] : offer_.regressions) first_runs_.emplace_back("regression " + name, options);
  first_runs_.emplace_back("no faults", fixed_run(matrix, main, {{"nemesis", "none"}}));
  // The workload mvcc samples its own election timeout.
  const auto measured = std::ranges::find_if(offer_.workloads, [](const std::string& name) { return name != "mvcc"; });
  if (measured != offer_.workloads.end() && allows("kill") && !given.contains("recovery-time")) {
    first_runs_.emplace_back(
        recovery_stage,
        fixed_run(matrix, *measured, {{"nemesis", "kill"}, {"nemesis.kill.interval", "5s"}, {"time-limit", "11s"}}));
  }
  // Episodes are too short to show that a majority never takes over. This cut lasts until the run ends.
  const Duration long_cut = offer_.failover_limit.value_or(Duration()) + seconds(8);
  if (offer_.failover_limit && measured != offer_.workloads.end() && allows("partition") &&
      matrix.budget.total >= 3 * long_cut) {
    first_runs_.emplace_back("long cut", fixed_run(matrix, *measured,
                                                   {{"nemesis", "partition"},
                                                    {"nemesis.partition.shape", "primaries"},
                                                    {"nemesis.partition.interval", in_milliseconds(2 * long_cut)},
                                                    {"operation-timeout", "2s"},
                                                    {"time-limit", in_milliseconds(long_cut)}}));
  }
  for (const Options& action : offer_.actions) {
    const std::string& group = action.at("nemesis");
    Options faults = action;
    faults.insert({{"nemesis." + group + ".interval", "1s"}, {"nemesis." + group + ".interrupt", "no"}});
    if (allows(group))
      first_runs_.emplace_back(action.contains("actions") ? action.at("actions") : group,
                               fixed_run(matrix, main, faults));
  }
  for (const RunSpec& run : matrix.runs) {
    const std::string& stage = matrix.cells[run.cell].nemesis;
    std::erase_if(first_runs_, [&](const auto& first) { return first.first == stage; });
  }
}

Options HuntPlanner::sampled_options(const Matrix& matrix, const std::string& workload) {
  return options_for(matrix, workload, {{"preset", "hunt"}});
}

// The main workload and kv-append have most of the runs. The kinds of objects share the rest evenly.
std::string HuntPlanner::sample_workload(Rng& rng) const {
  const std::vector<std::string>& all = offer_.workloads;
  // An append shows an entry that was applied twice or skipped, however often the key is written afterwards.
  if (all.front() != "mvcc" && std::ranges::count(all, "kv-append") > 0 && rng.chance(0.3)) return "kv-append";
  if (all.size() == 1 || rng.chance(all.front() == "mvcc" ? 0.75 : 0.5)) return all.front();
  std::map<Objects, std::vector<std::string>> by_objects;
  for (std::size_t i = 1; i < all.size(); ++i) by_objects[find_workload(all[i]).value().objects].push_back(all[i]);
  return rng.pick(std::next(by_objects.begin(), static_cast<std::ptrdiff_t>(rng.below(by_objects.size())))->second);
}

// A shallow bug must not hide the others, so some runs keep away from what causes it.
void HuntPlanner::avoid_frequent_findings(Options& options, Rng& rng) const {
  const auto add = [&](const char* option, std::string_view word) {
    std::string& list = options[option];
    list += fmt::format("{}{}", list.empty() ? "" : ",", word);
  };
  // The user's own settings of the workload could contradict an avoidance.
  const bool is_pinned =
      std::ranges::any_of(options, [](const auto& option) { return option.first.starts_with("mvcc"); });
  for (const auto& [id, seen] : state_.findings) {
    const auto avoidable = std::ranges::find(avoidable_findings(), seen.finding.detector, &AvoidableFinding::name);
    if (avoidable == avoidable_findings().end() || tally_.runs_with(id) < 3) continue;
    if (options.at("workload") == "mvcc" && !is_pinned && rng.chance(0.5)) add("avoid", avoidable->name);
  }
  if (options.contains("nemesis") || options.contains("without")) return;
  const std::vector<std::string> causes = failure_rates_.frequent_causes();
  const bool is_failing_disk = std::ranges::count(causes, failing_disk_family) > 0;
  for (const std::string& family : causes) {
    if (!rng.chance(0.7) || (family == "disk" && is_failing_disk)) continue;
    if (family == failing_disk_family) {
      options.emplace("nemesis.disk.kind", "slow_disk");
    } else {
      add("without", family);
    }
  }
}

Options HuntPlanner::next_sampled(Rng& rng) const {
  Options options = sampled_options(matrix_, sample_workload(rng));
  const bool is_measured = state_.recovery_time > Duration() && options.at("workload") != "mvcc";
  if (is_measured) options.emplace("recovery-time", in_milliseconds(state_.recovery_time));
  options.emplace("time-limit", in_milliseconds(std::clamp<Duration>(
                                    is_measured ? 12 * state_.recovery_time : Duration(), seconds(15), seconds(60))));
  if (const Duration election = state_.episodes.election_time();
      election > Duration() && options.at("workload") != "mvcc")
    options.emplace("election-time", in_milliseconds(std::clamp<Duration>(election, milliseconds(100), seconds(5))));
  // Half of the other runs compose episodes by themselves, and the rest take patterns.
  if (const Recipe recipe = state_.episodes.propose(rng); !recipe.empty() && rng.chance(0.75))
    options.emplace("episode", to_text(recipe));
  avoid_frequent_findings(options, rng);
  start_settings_.steer(options, rng);
  return options;
}

bool HuntPlanner::has_explored() const {
  return state_.seconds * 4 >= std::chrono::duration<double>(matrix_.budget.total).count();
}

// A single node has no composed episodes, so more of its runs are aimed.
bool HuntPlanner::is_time_to_aim(std::uint64_t run_number) const {
  const std::uint64_t every = state_.episodes.main_pairs().possible > 0 ? 6 : 2;
  return has_explored() && run_number % every == 0;
}

// A group that the user has named, and that sampling has missed for a quarter of the budget. Empty if there is none.
std::string HuntPlanner::take_owed_group() {
  std::erase_if(owed_groups_,
                [this](const std::string& group) { return state_.coverage.injected_groups().contains(group); });
  if (owed_groups_.empty() || !has_explored()) return {};
  std::string group = std::move(owed_groups_.back());
  owed_groups_.pop_back();
  return group;
}

PlannedRun HuntPlanner::next() {
  const std::uint64_t number = ++state_.runs_begun;
  Rng rng = Rng(state_.seed).fork("run").fork(number);
  PlannedRun run{.spec = {.target = matrix_.hunt->target, .seed = rng.next() >> 33}, .stage = sampled_stage};
  if (!first_runs_.empty()) {
    std::tie(run.stage, run.spec.options) = std::move(first_runs_.front());
    first_runs_.pop_front();
  } else if (const std::string group = take_owed_group(); !group.empty()) {
    run.stage = "only " + group;
    run.spec.options =
        fixed_run(matrix_, offer_.workloads.front(), {{"nemesis", group}, {"nemesis." + group + ".interval", "1s"}});
  } else if (is_time_to_aim(number)) {
    run.aimed = state_.coverage.take_next(state_.recovery_time > Duration() ? state_.recovery_time : seconds(1), rng);
  }
  if (const auto base = run.aimed ? std::ranges::find(matrix_.runs, run.aimed->base, &RunSpec::id) : matrix_.runs.end();
      base != matrix_.runs.end()) {
    run.stage = aimed_stage;
    run.spec.seed = base->seed;
    run.spec.options = base->options;
    run.spec.options["aim"] = faultline::to_json(to_value(run.aimed->aim));
  } else if (run.stage == sampled_stage) {
    run.aimed.reset();
    run.spec.options = next_sampled(rng);
  }
  run.spec.id = fmt::format("{:05}-{}-{}", number, run.spec.options.at("workload"), run.spec.seed);
  return run;
}

void HuntPlanner::learn(const PlannedRun& run, const Record& record, const Value& landmarks) {
  const bool is_sampled = run.stage == sampled_stage;
  if (is_sampled && record.outcome != Outcome::broken) {
    auto families = strings_in<std::set<std::string>>(landmarks.get("groups"));
    if (landmarks.get("fails_disk_calls") == Value(true)) families.insert(failing_disk_family);
    failure_rates_.add_run(families, record.outcome == Outcome::invalid);
  }
  state_.coverage.add_run(landmarks, record.run, record.measured.cpu_seconds,
                          is_sampled && record.outcome != Outcome::broken);
  state_.episodes.add_run(landmarks);
  if (run.aimed && as_count(landmarks.get("aimed")) > 0) state_.coverage.mark_covered(*run.aimed);
  // A system that never stops serving, such as a sharded one, has timeouts all the same.
  if (const Value& measured = landmarks.get("recovery_ms"); run.stage == recovery_stage && measured.is_integer())
    state_.recovery_time =
        std::clamp<Duration>(milliseconds(as_count(measured) / 100 * 100), milliseconds(700), seconds(5));
}

}  // namespace faultline::campaign
