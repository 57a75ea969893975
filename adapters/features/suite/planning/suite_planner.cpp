#include "suite_planner.hpp"

#include <faultline/rng.hpp>

#include <algorithm>
#include <set>

#include "adapters/features/suite/planning/compare/failed_cases.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "blame.hpp"
#include "history/notes/raft/raft_rules.hpp"

namespace faultline::campaign {
namespace {

std::set<std::size_t> distinct_cases(const SuiteBatch& batch) { return {batch.cases.begin(), batch.cases.end()}; }

ComposedEpisode episode_for(const SuiteCase& one, bool is_control, std::uint64_t seed) {
  ComposedEpisode episode{.compaction = one.compaction, .seed = seed, .test = one.test, .variant = one.variant};
  if (one.watches_files) episode.variant.append("+").append(suite::watched_files_word);
  if (is_control) episode.variant.append("+").append(suite::control_word);
  if (one.restart == "kill") episode.restart = ComposedEpisode::Restart::kill;
  if (one.restart == "power") episode.restart = ComposedEpisode::Restart::power;
  return episode;
}

// Why the test did not even begin, as without roles; empty if it began. That holds for all tests or none.
std::string why_skipped(const composed::EpisodeRecord& episode) {
  const composed::TestResult result = episode.test_result.value_or(composed::TestResult());
  return result.reach == composed::TestResult::Reach::inapplicable && episode.test_steps.empty() ? result.detail : "";
}

composed::TestResult result_of(const composed::EpisodeRecord& episode) {
  if (const std::string reason = why_skipped(episode); !reason.empty()) return {.detail = reason};
  if (!episode.test_result) return {.detail = "the run ended before the test did"};
  if (episode.test_result->reach == composed::TestResult::Reach::reached && episode.ended == no_time)
    return {.detail = "the run ended before the test's last checks"};
  return *episode.test_result;
}

// `results` are those of the case's episodes in one run without a finding.
void add_results(SuiteCase& one, const std::vector<composed::TestResult>& results, const Record& record) {
  using Reach = composed::TestResult::Reach;
  const bool was_reached = std::ranges::count(results, Reach::reached, &composed::TestResult::reach) > 0;
  const bool is_checked = record.outcome == Outcome::valid || record.vacuous;
  one.is_undecided = !is_checked;
  if (!was_reached && results.front().is_refused) {
    ++one.refusals;
    one.refused_step = results.front().detail;
  }
  if (!is_checked) {
    ++one.misses;
    one.missed_step = "its run has no verdict: " + record.sentence;
  } else if (was_reached) {
    ++one.passes;
  } else if (results.front().reach == Reach::inapplicable && one.passes == 0 && one.blame == Blame::cleared) {
    one.lack = results.front().detail.empty() ? "the system does not allow it" : results.front().detail;
    one.has_lease = results.front().has_lease;
  } else {
    // The other variants of a test must not pass it while this one suggests that its rule is broken.
    const auto suspicious = std::ranges::find(results, true, &composed::TestResult::seems_broken);
    one.is_undecided = suspicious != results.end();
    ++one.misses;
    one.missed_step = (one.is_undecided ? *suspicious : results.front()).detail;
  }
}

// Finding that out takes hundreds of writes. The other variants of that test may lack something else, such as deletions.
void share_lack_of_snapshots(const SuiteCase& played, SuiteCases& cases) {
  const bool needs_only_snapshots =
      suite::find_test(played.test).value()->proves == suite::Basic::snapshots && played.variant == "plain";
  if (played.lack.empty() || !needs_only_snapshots) return;
  for (SuiteCase& one : cases) {
    if (one.needs.snapshot && one.settings == played.settings && one.lack.empty() && one.incidents.empty())
      one.lack = played.lack;
  }
}

bool follows_decisive_step(const Finding& finding, const composed::EpisodeRecord& played) {
  const composed::TestPhase phase = played.phase_at(evident_at(finding));
  const bool applies = !played.test_result || played.test_result->reach != composed::TestResult::Reach::inapplicable;
  // The measurement of elections before the test is a failover too.
  const bool is_failover = suite::find_test(played.episode.test).value()->proves == suite::Basic::failover;
  return applies && (phase == composed::TestPhase::decisive || (is_failover && phase != composed::TestPhase::restart));
}

Incident::Circumstance circumstance_of(const Finding& finding, const composed::EpisodeRecord& played) {
  using enum Incident::Circumstance;
  if (played.phase_at(evident_at(finding)) == composed::TestPhase::restart)
    return played.episode.restart == ComposedEpisode::Restart::power ? power_loss : restart;
  const suite::Test& test = *suite::find_test(played.episode.test).value();
  return follows_decisive_step(finding, played) && test.harms.contains(harm_of(finding)) ? fitting : unrelated;
}

Plays plays_up_to(std::size_t position, const SuiteBatch& batch, const SuiteCases& cases) {
  Plays plays;
  for (std::size_t next = 0; next <= position; ++next)
    plays.emplace_back(&cases[batch.cases[next]], &batch.schedule.episodes[next]);
  return plays;
}

bool recurs(const Incident& incident, const SuiteCase& one) {
  return std::ranges::any_of(one.incidents, [&](const Incident& earlier) {
    const bool is_same =
        earlier.all_findings.contains(incident.finding) || incident.all_findings.contains(earlier.finding);
    return is_same && earlier.circumstance <= Incident::Circumstance::unrelated;
  });
}

// Whether the finding is a broken rule that fails a test by itself. `one` has the run's sightings already.
bool is_rule_with_own_test(const Sighting& seen, const SuiteCase& one) {
  const auto is_without_test = [&seen](const RuleSighting& sighting) {
    return sighting.incident.finding == seen.id && !has_own_test(sighting);
  };
  return seen.finding.detector == broken_rule_class && std::ranges::none_of(one.rule_sightings, is_without_test);
}

// The violation, if the finding is a broken rule that explains no harm.
const RuleViolation* harmless_violation(const Sighting& seen, const SuiteRun& run) {
  const bool explains_harm = std::ranges::count(run.record.findings, seen.finding.cause, &Finding::cause) > 1;
  if (seen.finding.detector != broken_rule_class || explains_harm) return nullptr;
  const auto found = std::ranges::find_if(
      run.violations, [&](const RuleViolation& one) { return signature_of(one) == seen.finding.signature; });
  return found == run.violations.end() ? nullptr : &*found;
}

// A run reports each broken rule once, so that one counts for all of its tests that are about the rule.
bool is_met_at(std::size_t position, const Sighting& seen, const SuiteRun& run) {
  if (const RuleViolation* violation = harmless_violation(seen, run))
    return position < run.episodes.size() && is_about(run.episodes[position].episode.test, *violation);
  return position == episode_at(run.episodes, evident_at(seen.finding));
}

// The start of the cluster and the checks are shared evenly.
void add_times(SuiteCases& cases, const SuiteBatch& batch, const SuiteRun& run) {
  const std::size_t begun = std::clamp<std::size_t>(run.episodes.size(), 1, batch.cases.size());
  double rest = run.record.measured.seconds;
  for (std::size_t position = 0; position < std::min(begun, run.episodes.size()); ++position) {
    const composed::EpisodeRecord& episode = run.episodes[position];
    if (episode.ended == no_time) continue;
    const double seconds = std::chrono::duration<double>(episode.ended - episode.began).count();
    cases[batch.cases[position]].seconds += seconds;
    rest -= seconds;
  }
  for (std::size_t position = 0; position < begun; ++position)
    cases[batch.cases[position]].seconds += std::max(rest, 0.0) / static_cast<double>(begun);
}

// With its final restart.
std::set<suite::Basic> basics_of(const SuiteCase& one) {
  std::set<suite::Basic> basics = one.needs.basics;
  if (!one.restart.empty()) basics.insert(suite::Basic::restart);
  if (one.restart == "power") basics.insert(suite::Basic::power_loss);
  if (const auto own = suite::find_test(one.test).value()->proves) basics.erase(*own);
  return basics;
}

// Whether the cases that need `basic` may begin while its test has open cases.
bool is_presumed(suite::Basic basic, const std::string& test, const SuiteCases& cases) {
  // Nearly all cases need these two, and could not begin if they always waited.
  if (basic == suite::Basic::reconnection || basic == suite::Basic::failover) return true;
  // A test that is not among the basics has its other variants only in later rounds.
  const auto has_passed = [&](const SuiteCase& one) { return one.test == test && one.passes > 0 && !one.is_minor(); };
  return !suite::is_basic(test) && std::ranges::any_of(cases, has_passed);
}

// Few of the oldest tests may fit on one cluster. Much newer ones must not take the time that the rest of them need.
bool is_overdue(const SuiteCase& one, const SuiteCase& other) {
  if (one.last_night == 0) return other.last_night > 0;
  return other.last_night > one.last_night + 1;
}

}  // namespace

const Sighting& first_sighting(const std::vector<Sighting>& sightings) {
  return *std::ranges::min_element(
      sightings, {}, [](const Sighting& seen) { return std::pair(seen.known.is_accepted, evident_at(seen.finding)); });
}

std::size_t episode_at(const std::vector<composed::EpisodeRecord>& episodes, Instant time) {
  std::size_t last = 0;
  for (std::size_t position = 0; position < episodes.size(); ++position) {
    const std::vector<composed::TestStep>& steps = episodes[position].test_steps;
    if (!steps.empty() && steps.front().time <= time) last = position;
  }
  return last;
}

std::size_t& SuitePlanner::Runs::of(const SuiteBatch& batch) {
  if (batch.is_recheck) return rechecks;
  return batch.is_control ? controls : plays;
}

SuitePlanner::SuitePlanner(SuiteCases& cases, Use use, Baseline baseline)
    : cases_(cases),
      use_(use),
      baseline_(std::move(baseline)),
      turns_(cases, use != Use::hunt),
      running_(cases.size()) {
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (cases_[index].has_failed_before) earlier_failures_.push_back(index);
  }
  review();
}

SuitePlanner::Runs SuitePlanner::runs_owed(const SuiteCase& one, const Problems& problems) const {
  constexpr std::size_t most_unexplained = 2;
  const FoundProblem* blocker = problems.blocker_of(one);
  if (!one.lack.empty() || problems.has_failed_premise(one)) return {};
  // A known finding must not hide a new one. But where the baseline has stopped at a failure, the variants after it
  // would show other symptoms of that bug as new.
  const auto ends_test = [&](const Incident& incident) {
    return !incident.is_known || (use_ == Use::suite && baseline_.has_failed(one.test));
  };
  if (const FoundProblem* own = problems.broken_rule_of(one.test); own != nullptr && ends_test(*own->incident))
    return {.why_none = reports::DropReason::after_failure};
  std::size_t passes = 0, unexplained = 0;
  bool has_failed = false, has_suspect = false;
  for (const SuiteCase& other : cases_) {
    if (other.test != one.test) continue;
    if (!other.is_minor()) passes += other.passes;
    if (other.blame == Blame::cleared || !ends_test(other.main_incident())) continue;
    const bool is_blocked = problems.has_failed_premise(other);
    has_failed = has_failed || (other.blame == Blame::own && !is_blocked);
    has_suspect = has_suspect || (other.blame == Blame::suspected && !is_blocked && &other < &one);
    unexplained += other.blame == Blame::foreign || is_blocked ? 1 : 0;
  }
  const bool is_premise = !one.is_named && (is_fundamental_case(one) || tests_leader_reads(one));
  if (has_failed && !is_premise) return {.why_none = reports::DropReason::after_failure};
  if (has_suspect && !is_premise) return {.why_none = reports::DropReason::after_suspect};
  if (one.blame == Blame::suspected) return {needs_repeat(one) ? 1U : 0U, needs_control(one) ? 1U : 0U};
  // Many a situation is a race, so a case without which its test cannot pass gets more tries.
  const bool is_needed = passes == 0 || (!one.needs.situations.empty() && !one.is_minor());
  const std::size_t most_misses = is_needed && !one.runs_alone && !one.is_undecided ? 3 : 2;
  const bool is_given_up = one.misses + 1 >= most_misses + one.wanted_passes;
  if (unexplained >= most_unexplained) return {.why_none = reports::DropReason::foreign_findings};
  if (one.blame != Blame::cleared || blocker != nullptr || is_given_up) return {};
  return {one.wanted_passes - std::min(one.wanted_passes, one.passes)};
}

void SuitePlanner::review() {
  const Problems problems(cases_);
  avoid_broken_snapshots(problems);
  owed_.clear();
  unsettled_.clear();
  for (SuiteCase& one : cases_) {
    owed_.push_back(runs_owed(one, problems));
    one.why_dropped = owed_.back().why_none;
    const FoundProblem* blocker = problems.has_failed_premise(one) ? problems.blocker_of(one) : nullptr;
    if (blocker == nullptr || blocker->incident->is_known) owed_.back().rechecks = rechecks_owed(one, cases_);
  }
  leave_optional_cases_out();
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    const SuiteCase& one = cases_[index];
    if (!is_open(index) || use_ != Use::suite) continue;
    const auto basic = suite::find_test(one.test).value()->proves;
    if (basic && !one.is_minor() && (!is_presumed(*basic, one.test, cases_) || one.blame == Blame::suspected))
      unsettled_.insert(*basic);
  }
  if (problems.failure_of(suite::Basic::power_loss) != nullptr) drop_final_restarts("power");
  if (problems.failure_of(suite::Basic::restart) != nullptr) drop_final_restarts("kill");
  order_waiting_cases();
}

// A follower that cannot catch up behind a snapshot would stay behind in nearly every story, and each time for the whole
// limit of a recovery.
void SuitePlanner::avoid_broken_snapshots(const Problems& problems) {
  const auto has_passed_without_them = [](const SuiteCase& one) {
    return one.passes > 0 && std::ranges::any_of(one.incidents, [](const Incident& incident) {
             return incident.circumstance == Incident::Circumstance::snapshots && incident.harm == suite::Harm::lag;
           });
  };
  const FoundProblem* failure = problems.failure_of(suite::Basic::snapshots);
  const bool leaves_followers_behind = failure != nullptr && failure->incident->harm == suite::Harm::lag;
  if (!leaves_followers_behind && std::ranges::none_of(cases_, has_passed_without_them)) return;
  for (SuiteCase& one : cases_) {
    if (one.passes == 0 && one.blame == Blame::cleared && !one.rare_snapshots.empty()) one.avoids_snapshots = true;
  }
}

void SuitePlanner::leave_optional_cases_out() {
  std::map<std::string_view, std::vector<const SuiteCase*>> open;  // by test
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (owed_[index].plays > 0) open[cases_[index].test].push_back(&cases_[index]);
  }
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    SuiteCase& one = cases_[index];
    if (owed_[index].plays == 0 || !is_left_to_whole_suite(one, open.at(one.test), cases_)) continue;
    owed_[index].plays = 0;
    one.why_dropped = reports::DropReason::left_to_whole_suite;
  }
}

bool SuitePlanner::is_waiting(std::size_t index) const {
  if (awaits_recheck(index)) return true;
  if (owed_[index].plays <= running_[index].plays && owed_[index].controls <= running_[index].controls) return false;
  if (cases_[index].has_failed_before) return true;
  // If the failure is still there, the other variants of its test would only show it again.
  const auto is_open_failure = [&](std::size_t other) {
    return is_open(other) && cases_[other].test == cases_[index].test;
  };
  if (std::ranges::any_of(earlier_failures_, is_open_failure)) return false;
  const auto is_unsettled = [this](suite::Basic basic) { return unsettled_.contains(basic); };
  return unsettled_.empty() || std::ranges::none_of(basics_of(cases_[index]), is_unsettled);
}

// A short night could end before the run that tells a refusal from bad luck.
bool SuitePlanner::is_newly_refused(const SuiteCase& one) const {
  const auto is_confirmed = [this](const SuiteCase& other) {
    return other.refusals >= refusals_that_count && has_lost_its_pass(other, baseline_);
  };
  return one.refusals > 0 && one.refusals == one.misses && has_lost_its_pass(one, baseline_) &&
         std::ranges::none_of(cases_, is_confirmed);
}

// The repeats and controls of a finding that strikes in any test would leave no time for the others. Those of a basic
// or fundamental test may explain it, though.
bool SuitePlanner::is_urgent_suspect(const SuiteCase& one) const {
  if (one.blame != Blame::suspected) return false;
  return suite::is_basic(one.test) || is_fundamental_case(one) || !turns_.is_frequent(one.main_incident().finding);
}

void SuitePlanner::order_waiting_cases() {
  std::vector<std::size_t> waiting, running;
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (is_waiting(index)) waiting.push_back(index);
    running.push_back(running_[index].plays);
  }
  waiting_ = turns_.order(waiting, running);
  std::ranges::stable_sort(waiting_, {}, [this](const Turn& turn) {
    const SuiteCase& one = cases_[turn.index];
    const bool is_urgent = is_urgent_suspect(one) || is_newly_refused(one);
    return std::tuple(!awaits_recheck(turn.index), !is_urgent, !one.has_failed_before);
  });
}

bool SuitePlanner::has_next() const { return !waiting_.empty(); }

bool SuitePlanner::has_decisive_recheck() const {
  return has_next() && awaits_recheck(waiting_.front().index) &&
         std::ranges::none_of(cases_, &Recheck::is_confirmed, &SuiteCase::recheck);
}

bool SuitePlanner::is_in_first_round() const { return std::ranges::count(waiting_, 0U, &Turn::round) > 0; }

std::size_t SuitePlanner::cases_left() const {
  std::size_t left = 0;
  for (std::size_t index = 0; index < cases_.size(); ++index) left += is_open(index) ? 1 : 0;
  return left;
}

bool SuitePlanner::is_settled(std::string_view test) const {
  bool has_met_harm = false;
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (cases_[index].test != test) continue;
    if (is_open(index)) return false;
    const std::string_view better = better_explanation(cases_[index]);
    if (!better.empty() && !is_settled(better)) return false;
    has_met_harm = has_met_harm || cases_[index].blame != Blame::cleared;
  }
  for (std::size_t index = 0; has_met_harm && index < cases_.size(); ++index) {
    if (is_open(index) && relies_on(*suite::find_test(test).value(), cases_[index])) return false;
  }
  return true;
}

std::size_t SuitePlanner::stories_of_a_run(const SuiteCase& first, std::size_t clusters) const {
  constexpr std::size_t least_cases = 2, most_cases = 12, most_basics = 3;
  // A run's results are known only at its end. A hunt needs them only to give a missed test another turn.
  const Duration longest_run = std::chrono::seconds(use_ == Use::hunt ? 60 : 35);
  const auto fitting = static_cast<std::size_t>(longest_run / std::max(time_of_a_case_, Duration(1)));
  const std::size_t in_time = std::clamp(fitting, most_basics, most_cases);
  // The others wait for the basics, and the user for a first result.
  return std::clamp(waiting_.size() / clusters, least_cases, suite::is_basic(first.test) ? most_basics : in_time);
}

std::vector<std::size_t> SuitePlanner::choose_cases(std::size_t clusters) const {
  constexpr std::size_t most_member_changes = 3;
  const Turn front = waiting_.front();
  const SuiteCase& first = cases_[front.index];
  std::vector<std::size_t> chosen, member_changes;
  std::optional<std::size_t> clock_case;
  if (awaits_recheck(front.index) || is_newly_refused(first) || first.avoids_snapshots) return {front.index};
  if (first.runs_alone) {
    chosen.assign(first.needs.stories > 1 || first.skews_clocks() ? 1 : rounds_alone, front.index);
    return chosen;
  }
  // A run without a verdict does not say which of its cases is the reason.
  if (first.is_undecided) return {front.index};
  const std::size_t wanted = stories_of_a_run(first, clusters);
  // Member changes come last on a cluster, where a frequent finding would keep them from ever beginning.
  const bool has_only_member_changes = first.changes_members() && turns_.was_cut_off(front.index);
  const bool is_of_first_round = front.round == 0;
  bool is_spare_free = true;
  std::size_t stories = 0;
  for (const auto& [index, round] : waiting_) {
    const SuiteCase& one = cases_[index];
    if (stories + member_changes.size() >= wanted) break;
    if (one.runs_alone || one.is_undecided || one.avoids_snapshots) continue;
    if (one.needs.nodes != first.needs.nodes || one.settings != first.settings) continue;
    if (suite::is_basic(one.test) != suite::is_basic(first.test) || (is_of_first_round && round > 0)) continue;
    if (is_of_first_round && is_overdue(first, one)) continue;
    if (has_only_member_changes && !one.changes_members()) continue;
    if (one.skews_clocks()) {
      if (!clock_case && member_changes.empty()) clock_case = index;
    } else if (!one.changes_members()) {
      chosen.push_back(index);
      stories += static_cast<std::size_t>(one.needs.stories);
    } else if (member_changes.size() < most_member_changes && is_spare_free && !clock_case) {
      is_spare_free = !one.needs.learner;  // A learner stays in the cluster.
      member_changes.push_back(index);
    }
  }
  // A change that goes wrong leaves a cluster that no other test can use.
  chosen.insert(chosen.end(), member_changes.begin(), member_changes.end());
  if (clock_case) chosen.push_back(*clock_case);
  return chosen;
}

SuiteBatch SuitePlanner::next(std::size_t clusters, std::uint64_t seed) {
  constexpr int elections_for_a_test = 60, elections_for_a_client = 7;
  SuiteBatch batch{.cases = choose_cases(clusters), .schedule = {.seed = seed, .decisions = {}}};
  const std::size_t front = batch.cases.front();
  batch.is_recheck = awaits_recheck(front);
  batch.is_control = !batch.is_recheck && owed_[front].plays <= running_[front].plays;
  batch.is_repeat = !batch.is_recheck && !batch.is_control && cases_[front].blame == Blame::suspected;
  Rng rng = Rng(seed).fork("suite");
  for (const std::size_t index : batch.cases)
    batch.schedule.episodes.push_back(episode_for(cases_[index], batch.is_control, 1 + rng.below(9999)));
  for (const std::size_t index : distinct_cases(batch)) ++running_[index].of(batch);
  order_waiting_cases();

  const SuiteCase& first = cases_[batch.cases.front()];
  if (const std::vector<Duration>& measured = elections_[first.settings]; !measured.empty())
    batch.schedule.election_time = std::max<Duration>(measured[measured.size() / 2], std::chrono::milliseconds(100));
  const auto for_a_test =
      std::max<Duration>(elections_for_a_test * batch.schedule.election_time, std::chrono::seconds(30));
  batch.time_limit = 2 * for_a_test;
  for (const std::size_t index : batch.cases) batch.time_limit += for_a_test * cases_[index].needs.stories;
  batch.avoids_snapshots = first.avoids_snapshots;
  batch.options = first.options();
  batch.options.insert({{"nodes", std::to_string(first.needs.nodes)}, {"require-faults", "none"}});
  const Duration patience = elections_for_a_client * batch.schedule.election_time;
  for (const std::size_t index : batch.cases) {
    if (const Duration usual = cases_[index].client_timeout; usual > Duration() && usual < patience)
      batch.options["operation-timeout"] = std::to_string(patience / std::chrono::milliseconds(1)) + "ms";
  }
  return batch;
}

void SuitePlanner::learn_whether_testable(const SuiteRun& run) {
  if (is_testable_ || run.episodes.empty()) return;
  is_testable_ = std::ranges::any_of(run.episodes, [](const auto& episode) { return !episode.test_steps.empty(); }) ||
                 std::ranges::any_of(cases_, [](const SuiteCase& one) { return one.passes > 0; });
  set_common_lack(is_testable_ ? "" : why_skipped(run.episodes.back()));
}

void SuitePlanner::set_common_lack(const std::string& lack) {
  for (SuiteCase& one : cases_) {
    if (one.lack == common_lack_) one.lack = lack;
    if (!lack.empty()) one.is_undecided = false;
  }
  common_lack_ = lack;
  review();
}

void SuitePlanner::drop_open_cases(reports::DropReason reason) {
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (is_open(index)) cases_[index].why_dropped = reason;
  }
}

// A system that does not survive a restart would show that after every test. A power loss gives way to a kill.
void SuitePlanner::drop_final_restarts(const std::string& kind) {
  for (SuiteCase& one : cases_) {
    const bool is_restart_named = one.wanted_passes > 1;
    if (is_restart_named || one.restart.empty()) continue;
    one.restart = kind == "power" ? "kill" : "";
  }
}

SuiteRun SuitePlanner::learn_violations(const SuiteBatch& batch, SuiteRun run) {
  for (const RuleViolation& violation : run.violations) {
    const std::size_t position = std::min(episode_at(run.episodes, violation.time), batch.cases.size() - 1);
    const bool is_late =
        !run.episodes.empty() && run.episodes[position].phase_at(violation.time) >= composed::TestPhase::decisive;
    RuleSighting& sighting = cases_[batch.cases[position]].rule_sightings.emplace_back(
        RuleSighting{std::make_shared<const RuleViolation>(violation),
                     {.finding = "", .directory = run.directory, .sentence = violation.sentence},
                     is_late && !batch.is_control});
    const bool is_in_final_restart =
        !run.episodes.empty() && run.episodes[position].phase_at(violation.time) == composed::TestPhase::restart;
    sighting.follows_restart =
        may_come_from_restart(violation, plays_up_to(position, batch, cases_), is_in_final_restart);
    // A run reports a rule once, so its tests need a new cluster to show whether they break it themselves.
    for (std::size_t later = position; sighting.follows_restart && later < batch.cases.size(); ++later) {
      SuiteCase& one = cases_[batch.cases[later]];
      if (!is_about(one.test, violation)) continue;
      one.runs_alone = true;
      one.restart.clear();
      one.wanted_passes = 1;
      run.disturbed_cases.insert(batch.cases[later]);
    }
    const auto seen = std::ranges::find_if(run.sightings, [&](const Sighting& one) {
      return one.finding.detector == broken_rule_class && one.finding.signature == signature_of(violation);
    });
    if (seen == run.sightings.end()) continue;
    sighting.incident.finding = seen->id;
    sighting.incident.is_known = seen->known.is_accepted;
    if (harmless_violation(*seen, run) == nullptr) continue;
    run.sightings.erase(seen);
    if (run.sightings.empty()) run.record.outcome = run.is_sound_but_for_rules ? Outcome::valid : Outcome::unknown;
  }
  return run;
}

void SuitePlanner::learn_incident(const SuiteBatch& batch, const SuiteRun& run) {
  using enum Incident::Circumstance;
  const Sighting& seen = first_sighting(run.sightings);
  const std::size_t position = std::min(episode_at(run.episodes, evident_at(seen.finding)), batch.cases.size() - 1);
  SuiteCase& one = cases_[batch.cases[position]];
  Incident incident{
      .finding = seen.id,
      .is_known = seen.known.is_accepted,
      .harm = harm_of(seen.finding),
      .circumstance = run.episodes.empty() ? unrelated : circumstance_of(seen.finding, run.episodes[position]),
      .was_alone = was_played_alone(plays_up_to(position, batch, cases_)),
      .directory = run.directory,
      .sentence = seen.finding.sentence};
  for (const Sighting& other : run.sightings) incident.all_findings.insert(other.id);
  incident.repeats_write = std::ranges::count(run.record.findings, "double-apply", &Finding::detector) > 0;
  const bool may_be_behind = incident.harm == suite::Harm::lag || incident.harm == suite::Harm::stall;
  if (use_ != Use::hunt && may_be_behind && !one.rare_snapshots.empty() && !batch.avoids_snapshots) {
    incident.circumstance = snapshots;
    one.incidents.push_back(incident);
    one.avoids_snapshots = true;
    return turns_.add_run_with_finding(batch.cases, position, incident.finding);
  }
  // A rule may be that of any test, so at first this case has only been disturbed.
  if (seen.finding.detector == broken_rule_class) incident.circumstance = unrelated;
  const bool may_be_own = !is_rule_with_own_test(seen, one);
  if (batch.is_control && may_be_own) incident.circumstance = control;
  const bool is_late = !run.episodes.empty() && follows_decisive_step(seen.finding, run.episodes[position]);
  // What the case reproduces alone may be its doing, whatever kind of harm it is.
  if (batch.is_repeat && may_be_own && is_late && recurs(incident, one)) {
    incident.circumstance = fitting;
    ++one.recurrences;
    if (one.repeats == 1 && position == 0) one.has_recurred_at_once = true;
  }
  one.incidents.push_back(incident);
  turns_.add_run_with_finding(batch.cases, position, incident.finding);
  if (incident.circumstance == fitting) one.lack.clear();  // Another run may have found that it does not apply.
  one.restart.clear();
  one.wanted_passes = 1;
  const bool has_passed_audit = incident.circumstance >= restart;
  if (use_ == Use::hunt) {
    if (!has_passed_audit) one.blame = incident.circumstance == fitting ? Blame::own : Blame::foreign;
    if (has_passed_audit && turns_.is_frequent(incident.finding))
      drop_final_restarts(incident.circumstance == restart ? "kill" : "power");
    return;
  }
  // After a known finding they stay, since they may still show a new one.
  if (has_passed_audit && !incident.is_known) drop_final_restarts(incident.circumstance == restart ? "kill" : "power");
  one.runs_alone = one.runs_alone || !has_passed_audit;
  // Harm may show only in the next test, or in the checks after the last. Its cause must not reach another test again.
  const bool is_after_all_audits = !run.episodes.empty() && run.episodes.back().ended != no_time &&
                                   run.episodes.back().ended < evident_at(seen.finding);
  for (std::size_t earlier = 0; earlier < position; ++earlier) {
    if (is_after_all_audits || earlier + 1 == position) cases_[batch.cases[earlier]].runs_alone = true;
  }
}

void SuitePlanner::learn_results(const SuiteBatch& batch, const SuiteRun& run) {
  std::map<std::size_t, std::vector<composed::TestResult>> results;  // by case
  for (std::size_t position = 0; position < batch.cases.size(); ++position) {
    const bool has_begun = position < run.episodes.size();
    if (run.was_interrupted && (!has_begun || run.episodes[position].ended == no_time)) break;
    if (has_begun) results[batch.cases[position]].push_back(result_of(run.episodes[position]));
    if (run.episodes.empty()) results[batch.cases[position]].push_back({.detail = "the run began no test"});
  }
  for (const auto& [index, own] : results) {
    if (run.disturbed_cases.contains(index)) continue;
    SuiteCase control;
    add_results(batch.is_control ? control : cases_[index], own, run.record);
    cases_[index].clean_controls += control.passes;
    share_lack_of_snapshots(cases_[index], cases_);
  }
}

Regression SuitePlanner::regression_in(const SuiteBatch& batch, const SuiteRun& run) const {
  const SuiteCase& one = cases_[batch.cases.front()];
  if (!batch.is_recheck || !is_recheck_open(one) || one.recheck.failures + 1 < Recheck::needed_failures) return {};
  Regression regression{.test = one.test};
  for (const Sighting& seen : run.sightings) {
    if (is_met_at(0, seen, run) && is_unexpected(seen, one, baseline_)) regression.findings.push_back(seen.id);
  }
  return regression;
}

bool SuitePlanner::learn_findings_met(const SuiteBatch& batch, const SuiteRun& run) {
  bool has_unexpected = !run.record.regression.findings.empty();
  for (std::size_t position = 0; position < batch.cases.size(); ++position) {
    SuiteCase& one = cases_[batch.cases[position]];
    for (const Sighting& seen : run.sightings) {
      if (!is_met_at(position, seen, run)) continue;
      const bool was_alone = batch.cases[position] == batch.cases.front();
      if (was_alone || harmless_violation(seen, run) != nullptr) one.findings_met.insert(seen.id);
      if (is_unexpected(seen, one, baseline_)) has_unexpected = one.recheck.is_due = true;
    }
  }
  return has_unexpected;
}

void SuitePlanner::learn(const SuiteBatch& batch, const SuiteRun& whole_run) {
  constexpr int most_cases_timed = 16;
  SuiteCase& first = cases_[batch.cases.front()];
  const std::size_t passes_before = first.passes;
  const bool has_unexpected = learn_findings_met(batch, whole_run);
  add_times(cases_, batch, whole_run);
  const SuiteRun run = learn_violations(batch, whole_run);
  for (const std::size_t index : distinct_cases(batch)) {
    --running_[index].of(batch);
    if (batch.is_control) ++cases_[index].controls;
    if (batch.is_repeat) ++cases_[index].repeats;
  }
  std::vector<Duration>& elections = elections_[cases_[batch.cases.front()].settings];
  for (const composed::EpisodeRecord& episode : run.episodes) {
    elections.insert(elections.end(), episode.elections.begin(), episode.elections.end());
    if (episode.ended == no_time) continue;
    cases_timed_ = std::min(cases_timed_ + 1, most_cases_timed);
    time_of_a_case_ += (episode.ended - episode.began - time_of_a_case_) / cases_timed_;
  }
  std::ranges::sort(elections);
  learn_whether_testable(run);
  if (run.sightings.empty()) {
    turns_.add_run_without_finding(batch.cases);
    learn_results(batch, run);
  } else {
    learn_incident(batch, run);
  }
  if (batch.is_recheck && is_recheck_open(first)) {
    ++first.recheck.runs;
    if (has_unexpected) ++first.recheck.failures;
    if (!has_unexpected && first.passes > passes_before) ++first.recheck.passes;
  }
  for (const std::size_t index : distinct_cases(batch)) {
    if (use_ != Use::hunt) cases_[index].blame = blame_of(cases_[index]);
  }
  review();
}

}  // namespace faultline::campaign
