#include "planner.hpp"

#include <faultline/workload.hpp>

#include <fmt/format.h>

#include "adapters/features/campaign/ledger/run_options.hpp"
#include "adapters/features/suite/planning/order/nights.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

using std::chrono::milliseconds;
using std::chrono::minutes;

std::string in_milliseconds(Duration time) { return fmt::format("{}ms", time / milliseconds(1)); }

// The user's options come first.
Options options_for(const Matrix& matrix, ChildRun child, const std::string& workload, Options usual) {
  Options options = inherited_options(matrix.targets[matrix.hunt->target].options, child, workload);
  options["workload"] = workload;
  options["landmarks"] = "true";
  usual["check-time-limit"] = "30s";
  options.merge(usual);
  return options;
}

// A run whose faults the hunt decides.
Options fixed_run(const Matrix& matrix, const std::string& workload, const Options& faults) {
  Options options = options_for(matrix, ChildRun::fixed_faults, workload, {{"time-limit", "8s"}});
  for (const auto& [name, text] : faults) options[name] = text;
  return options;
}

// The group `actions` performs no more of them than the user has named.
Options run_of_one_group(const Matrix& matrix, const std::string& workload, const std::string& group) {
  const Options& given = matrix.targets[matrix.hunt->target].options;
  Options faults{{"nemesis", group}, {"nemesis." + group + ".interval", "1s"}};
  if (group == "actions" && given.contains("actions")) faults["actions"] = given.at("actions");
  return fixed_run(matrix, workload, faults);
}

// The workloads in which a write depends on the value of its key, as far as they fit into a tenth of the budget.
std::vector<std::string> contended_workloads(const Matrix& matrix, const HuntOffer& offer) {
  constexpr Duration budget_for_each = std::chrono::seconds(50);
  std::vector<std::string> chosen;
  for (const char* name : {"cas-register", "lin-kv", "kv-append", "set", "queue", "log", "append"}) {
    const bool fits = budget_for_each * static_cast<Duration::rep>(chosen.size() + 1) <= matrix.budget.total;
    if (fits && !offer.most_episodes && std::ranges::count(offer.workloads, name) > 0) chosen.emplace_back(name);
  }
  return chosen;
}

// A hunt that counts episodes makes no other runs. The basics are left to a hunt's plain runs, but a night needs
// their marks too.
SuiteCases& resumed_suite(HuntState& state, const HuntOffer& offer, const Baseline& earlier) {
  state.suite = resume_cases(offer.most_episodes ? SuiteCases() : offer.suite, state.suite);
  const auto basics =
      std::ranges::stable_partition(state.suite, [](const SuiteCase& one) { return !suite::is_basic(one.test); });
  if (!offer.is_night) state.suite.erase(basics.begin(), basics.end());
  if (offer.is_night) put_oldest_first(state.suite, earlier);
  return state.suite;
}

std::deque<std::string> workloads_due(const Matrix& matrix, const HuntOffer& offer) {
  const Baseline& earlier = matrix.baseline;
  const auto last_night = [&earlier](const std::string& workload) {
    return earlier.workload_nights.contains(workload) ? earlier.workload_nights.at(workload) : 0;
  };
  std::deque<std::string> due;
  for (const std::string& workload : offer.workloads) {
    const bool has_run_tonight = std::ranges::count(matrix.cells, workload, &Cell::workload) > 0;
    if (last_night(workload) < earlier.nights && !has_run_tonight) due.push_back(workload);
  }
  std::ranges::stable_sort(due, {}, last_night);
  return due;
}

bool allows_group(const Options& given, const HuntOffer& offer, const std::string& group) {
  const auto is_in = [&](const char* option) {
    return given.contains(option) && std::ranges::contains(split(given.at(option), ','), group);
  };
  const bool is_usual = !given.contains("nemesis") && !std::ranges::contains(offer.avoided_groups, group);
  return (is_usual || is_in("nemesis")) && !is_in("without");
}

}  // namespace

// Neither episodes nor most patterns touch a clock, so a whole night could pass without skew. The default faults of a run
// have the skew that the system must survive, and do without it where the machine cannot skew.
std::optional<Options> run_with_skew(const Matrix& matrix, const HuntOffer& offer) {
  const Options& given = matrix.targets[matrix.hunt->target].options;
  const auto allows = [&](const std::string& group) { return allows_group(given, offer, group); };
  if (given.contains("nemesis") || !std::ranges::all_of(split("partition,kill,pause,clock", ','), allows))
    return std::nullopt;
  const auto lacks_leases = [](const std::string& name) {
    return name != "mvcc" && name != "lease" && !name.ends_with("lock");
  };
  const auto workload = std::ranges::find_if(offer.workloads, lacks_leases);
  if (workload == offer.workloads.end() || offer.most_episodes || matrix.budget.total < minutes(3)) return std::nullopt;
  return options_for(matrix, ChildRun::fixed_faults, *workload, {{"time-limit", "20s"}});
}

HuntPlanner::HuntPlanner(const Matrix& matrix, HuntState& state, const FindingTally& tally, HuntOffer offer)
    : matrix_(matrix),
      state_(state),
      tally_(tally),
      offer_(std::move(offer)),
      suite_(resumed_suite(state, offer_, matrix.baseline),
             offer_.is_night ? SuitePlanner::Use::night : SuitePlanner::Use::hunt, matrix.baseline),
      due_workloads_(workloads_due(matrix, offer_)) {
  const std::string& main = offer_.workloads.front();
  const Options& given = matrix.targets[matrix.hunt->target].options;
  const auto allows = [&](const std::string& group) { return allows_group(given, offer_, group); };
  if (given.contains("nemesis"))
    std::ranges::copy_if(split(given.at("nemesis"), ','), std::back_inserter(owed_groups_), allows);
  if (owed_groups_.size() == 1) owed_groups_.clear();  // every run has it alone
  for (const auto& [name, options] : offer_.regressions) first_runs_.emplace_back("regression " + name, options);
  first_runs_.emplace_back(usual_stage, usual_options());
  if (const auto skewed = run_with_skew(matrix, offer_)) first_runs_.emplace_back("the default faults", *skewed);
  for (const std::string& workload : contended_workloads(matrix, offer_)) {
    first_runs_.emplace_back(contention_stage,
                             fixed_run(matrix, workload, {{"nemesis", "none"}, {"keys", "1"}, {"time-limit", "3s"}}));
  }
  for (const std::string& action : offer_.delicate_actions) {
    if (!allows("actions") || offer_.most_episodes) break;
    first_runs_.emplace_back(action, fixed_run(matrix, main,
                                               {{"nemesis", "actions"},
                                                {"actions", action},
                                                {"nemesis.actions.interval", "1s"},
                                                {"nemesis.actions.interrupt", "no"}}));
  }
  for (const RunSpec& run : matrix.runs) {
    const std::string& stage = matrix.cells[run.cell].nemesis;
    std::erase_if(first_runs_, [&](const auto& first) { return first.first == stage; });
  }
}

Options HuntPlanner::sampled_options(const Matrix& matrix, const std::string& workload) {
  return options_for(matrix, ChildRun::sampled, workload, {{"preset", "hunt"}});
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

std::string HuntPlanner::take_workload(Rng& rng) {
  if (due_workloads_.empty()) return sample_workload(rng);
  std::string workload = std::move(due_workloads_.front());
  due_workloads_.pop_front();
  return workload;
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
}

// The workload mvcc samples its own election timeout, so it cannot measure the usual one.
// A short night may have no other run than this one for a workload that is due.
Options HuntPlanner::usual_options() {
  std::vector<std::string> candidates(due_workloads_.begin(), due_workloads_.end());
  candidates.insert(candidates.end(), offer_.workloads.begin(), offer_.workloads.end());
  std::erase(candidates, "mvcc");
  const std::string workload = candidates.empty() ? offer_.workloads.front() : candidates.front();
  std::erase(due_workloads_, workload);
  Options options = sampled_options(matrix_, workload);
  options.insert({{"nodes", std::to_string(offer_.usual_nodes)}, {"silence", "0s"}});
  options.emplace("time-limit", in_milliseconds(offer_.longest_failover + std::chrono::seconds(2)));
  for (const auto& [name, values] : offer_.sampled_values) options.emplace("parameters." + name, values.front());
  return options;
}

// A system that never elects, or never stops serving, has timeouts all the same.
Duration HuntPlanner::election_time() const {
  const Duration measured = state_.episodes.election_time();
  return measured > Duration() ? std::max<Duration>(measured, milliseconds(100)) : milliseconds(500);
}

void HuntPlanner::sample_run(PlannedRun& run, Duration left, Rng& rng) {
  Options& options = run.spec.options = sampled_options(matrix_, take_workload(rng));
  // Patterns have the faults that episodes lack, such as clocks. They also suit mvcc, which episodes cannot steer.
  const bool is_mvcc = options.at("workload") == "mvcc";
  const bool takes_patterns =
      rng.chance(is_mvcc ? 0.6 : 0.15) && !offer_.most_episodes && (is_mvcc || !wants_old_cluster(left));
  run.stage = takes_patterns ? sampled_stage : episodes_stage;
  const Duration recovery = std::max<Duration>(2 * election_time(), milliseconds(700));
  if (state_.episodes.episodes > 0 && !is_mvcc && !options.contains("recovery-time"))
    options.insert({{"recovery-time", in_milliseconds(recovery)}, {"election-time", in_milliseconds(election_time())}});
  if (takes_patterns) options["episodes"] = "0";
  avoid_frequent_findings(options, rng);
  start_settings_.steer(options, rng);
}

// Null for a run of episodes or patterns. A Raft needs only a few, for other workloads and for faults such as clocks.
const char* HuntPlanner::scripted_stage(std::uint64_t number, Duration left) const {
  if (roles_ == Roles::being_tried || roles_ == Roles::hidden) return nullptr;
  if (roles_ == Roles::untried && suite_.has_next()) return suite_stage;
  if (!walks_.has_next() || offer_.most_episodes) return number % 2 == 0 && suite_.has_next() ? suite_stage : nullptr;
  const Options& given = matrix_.targets[matrix_.hunt->target].options;
  const bool needs_others =
      offer_.workloads.front() == "mvcc" || given.contains("nemesis") || !matrix_.hunt->workloads.empty();
  if (number % (needs_others ? 2 : 8) == 1 || wants_old_cluster(left)) return nullptr;
  if (!suite_.has_next()) return walks_stage;
  if (offer_.is_night) return number % 6 == 0 ? walks_stage : suite_stage;
  // Tests find more bugs in a minute than walks do. But a slow first round must not keep the walks waiting for good.
  const bool is_first_half = 2 * left > matrix_.budget.total;
  return (is_first_half && suite_.is_in_first_round()) || number % 3 != 0 ? suite_stage : walks_stage;
}

void HuntPlanner::plan_tests(PlannedRun& run, Duration left) {
  if (roles_ == Roles::untried && run.stage == suite_stage) roles_ = Roles::being_tried;
  const SuiteBatch& batch =
      run.tests.emplace(run.stage == walks_stage ? walks_.next(run.spec.seed) : suite_.next(1, run.spec.seed));
  run.lasts = std::min(batch.time_limit, std::max<Duration>(left - overhead(left), std::chrono::seconds(1)));
  if (batch.is_recheck) run.lasts = batch.time_limit;
  run.spec.options = batch.options;
  run.spec.options.insert(offer_.suite_options.begin(), offer_.suite_options.end());
  run.spec.options.emplace("time-limit", in_milliseconds(run.lasts));
}

Duration HuntPlanner::overhead(Duration left) const {
  return overhead_.value_or(
      std::max<Duration>(first_left_.value_or(left) - left - offer_.longest_failover - std::chrono::seconds(2), {}));
}

// Timers of minutes, such as a periodic sync, never fire in a short run.
bool HuntPlanner::wants_old_cluster(Duration left) const {
  return !has_old_cluster_ && overhead_ && !offer_.most_episodes && matrix_.budget.total >= minutes(10) &&
         left >= minutes(4);
}

// A cluster lives for many episodes, and then makes way for one with other settings.
void HuntPlanner::limit_run(PlannedRun& run, Duration left) {
  constexpr std::uint64_t episodes_of_a_run = 30;
  const bool plays = run.stage == episodes_stage || run.stage == usual_stage;
  if (!plays && run.stage != sampled_stage) return;
  Options& options = run.spec.options;
  const bool is_mvcc = options.at("workload") == "mvcc";
  const Duration unit = is_mvcc ? Duration() : election_time();
  const Duration usual = plays ? std::max<Duration>(60 * unit, std::chrono::seconds(25))
                               : std::max<Duration>(24 * unit, std::chrono::seconds(15));
  Duration lasts = std::max(usual, (plays ? 6 : 2) * overhead(left));
  if (plays && !is_mvcc && !options.contains("time-limit") && wants_old_cluster(left)) {
    run.stage = old_cluster_stage;
    has_old_cluster_ = true;
    lasts = std::max(lasts, std::min<Duration>(matrix_.budget.total / 2, minutes(20)));
  }
  // A rest that is not worth another start goes to this run.
  if (left - lasts < 4 * overhead(left)) lasts = std::max<Duration>(left - overhead(left), std::chrono::seconds(1));
  if (options.emplace("time-limit", in_milliseconds(lasts)).second) run.lasts = lasts;
  if (!plays) return;
  run.episodes = std::min(episodes_of_a_run * static_cast<std::uint64_t>(std::max<Duration::rep>(lasts / usual, 1)),
                          offer_.most_episodes.value_or(UINT64_MAX) - state_.episodes.episodes - episodes_in_flight_);
  episodes_in_flight_ += run.episodes;
  options["episodes"] = std::to_string(run.episodes);
}

bool HuntPlanner::has_next(Duration left) const {
  if (suite_.has_decisive_recheck()) return true;
  if (offer_.most_episodes && state_.episodes.episodes + episodes_in_flight_ >= *offer_.most_episodes) return false;
  const bool has_own_limit =
      !first_runs_.empty() || matrix_.targets[matrix_.hunt->target].options.contains("time-limit");
  return left > (has_own_limit
                     ? Duration()
                     : std::max<Duration>({8 * election_time(), std::chrono::seconds(6), 2 * overhead(left)}));
}

bool HuntPlanner::has_explored() const {
  return state_.seconds * 4 >= std::chrono::duration<double>(matrix_.budget.total).count();
}

// A group that the user has named, and that sampling has missed for a quarter of the budget. Empty if there is none.
std::string HuntPlanner::take_owed_group() {
  std::erase_if(owed_groups_, [this](const std::string& group) { return state_.injected_groups.contains(group); });
  if (owed_groups_.empty() || !has_explored()) return {};
  std::string group = std::move(owed_groups_.back());
  owed_groups_.pop_back();
  return group;
}

PlannedRun HuntPlanner::next(Duration left) {
  if (!first_left_) first_left_ = left;
  const std::uint64_t number = ++state_.runs_begun;
  Rng rng = Rng(state_.seed).fork("run").fork(number);
  PlannedRun run{.spec = {.target = matrix_.hunt->target, .seed = rng.next() >> 33}, .stage = sampled_stage};
  // A short hunt may have no second run.
  const bool begins_with_upgrade = number == 1 && suite_.has_next() && state_.suite.front().test == "upgrade";
  if (begins_with_upgrade || suite_.has_decisive_recheck()) {
    run.stage = suite_stage;
    plan_tests(run, left);
  } else if (!first_runs_.empty()) {
    std::tie(run.stage, run.spec.options) = std::move(first_runs_.front());
    first_runs_.pop_front();
  } else if (const std::string group = take_owed_group(); !group.empty()) {
    run.stage = "only " + group;
    run.spec.options = run_of_one_group(matrix_, offer_.workloads.front(), group);
  } else if (const char* stage = scripted_stage(number, left)) {
    run.stage = stage;
    plan_tests(run, left);
  } else {
    sample_run(run, left, rng);
  }
  limit_run(run, left);
  run.spec.id = fmt::format("{:05}-{}-{}", number, run.spec.options.at("workload"), run.spec.seed);
  return run;
}

void HuntPlanner::learn_roles(const SuiteRun& run) {
  if (roles_ != Roles::being_tried) return;
  if (run.episodes.empty() || !run.messages) {
    roles_ = Roles::untried;
  } else if (run.messages->messages > 0) {
    roles_ = Roles::visible;
  } else {
    roles_ = Roles::hidden;
    suite_.set_common_lack(std::string(suite::lack_of_roles));
  }
}

void HuntPlanner::learn(const PlannedRun& run, const Record& record, const Value& landmarks) {
  if (run.tests) return;
  state_.injected_groups.merge(strings_in<std::set<std::string>>(landmarks.get("groups")));
  const auto experience = composed::Experience::from_value(landmarks.get("experience"));
  state_.episodes.merge(experience);
  const Duration took = std::chrono::round<Duration>(std::chrono::duration<double>(record.measured.seconds));
  // A run that fails waits for its cluster, and so tells nothing about the others.
  const bool is_typical = experience.episodes > 0 && record.outcome != Outcome::invalid;
  const Duration beside = is_typical ? took - milliseconds(experience.milliseconds) : Duration();
  if (overhead_ <= Duration() || (beside > Duration() && beside < overhead_)) overhead_ = std::max(beside, Duration());
  if (run.stage == old_cluster_stage) has_old_cluster_ = took >= minutes(4);
  // The first run was spent waiting for an election, which may only be slow.
  const bool has_waited =
      run.stage == usual_stage && experience.uses.contains("disruption-on=leader") && experience.episodes <= 2;
  if (has_waited && state_.episodes.elections_ms.empty() && !offer_.most_episodes &&
      4 * offer_.recovery_limit <= matrix_.budget.total && offer_.recovery_limit > offer_.longest_failover) {
    Options& options = first_runs_.emplace_front(slow_failover_stage, usual_options()).second;
    options["time-limit"] = in_milliseconds(3 * offer_.recovery_limit);
    options["episodes"] = "1";
  }
  state_.recovery_time = state_.episodes.election_time();
  episodes_in_flight_ -= run.episodes;
}

}  // namespace faultline::campaign
