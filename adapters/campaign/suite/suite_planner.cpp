#include "suite_planner.hpp"

#include <faultline/rng.hpp>

#include <algorithm>
#include <set>

namespace faultline::campaign {
namespace {

constexpr std::size_t most_misses = 2;

std::set<std::size_t> distinct_cases(const SuiteBatch& batch) { return {batch.cases.begin(), batch.cases.end()}; }

ComposedEpisode episode_for(const SuiteCase& one, std::uint64_t seed) {
  ComposedEpisode episode{.compaction = one.compaction, .seed = seed, .test = one.test, .variant = one.variant};
  if (one.restart == "kill") episode.restart = ComposedEpisode::Restart::kill;
  if (one.restart == "power") episode.restart = ComposedEpisode::Restart::power;
  return episode;
}

// Why the test did not even begin, as without a role in the status; empty if it began. That holds for all tests or none.
std::string why_skipped(const composed::EpisodeRecord& episode) {
  const composed::TestResult result = episode.test_result.value_or(composed::TestResult());
  return result.reach == composed::TestResult::Reach::inapplicable && episode.test_steps.empty() ? result.detail : "";
}

composed::TestResult result_of(const composed::EpisodeRecord& episode) {
  if (const std::string reason = why_skipped(episode); !reason.empty()) return {.detail = reason};
  if (!episode.test_result) return {.detail = "the run ended before the test did"};
  if (episode.test_result->reach == composed::TestResult::Reach::reached && episode.ended == no_time)
    return {.detail = "the run ended before the test was audited"};
  return *episode.test_result;
}

// `results` are those of the case's episodes in one run without a finding.
void add_results(SuiteCase& one, const std::vector<composed::TestResult>& results, const Record& record) {
  using Reach = composed::TestResult::Reach;
  const bool was_reached = std::ranges::count(results, Reach::reached, &composed::TestResult::reach) > 0;
  const bool is_checked = record.outcome == Outcome::valid || record.vacuous;
  one.is_undecided = !is_checked;
  if (!is_checked) {
    ++one.misses;
    one.missed_step = "its run has no verdict: " + record.sentence;
  } else if (was_reached) {
    ++one.passes;
  } else if (results.front().reach == Reach::inapplicable && one.passes == 0 && !one.has_failed()) {
    one.lack = results.front().detail.empty() ? "the system does not allow it" : results.front().detail;
  } else {
    ++one.misses;
    one.missed_step = results.front().detail;
  }
}

// One mistake often has several findings in a run, so one that another case has failed with is preferred.
const Sighting& leading_sighting(const std::vector<Sighting>& sightings, const SuiteCases& cases) {
  return *std::ranges::min_element(sightings, {}, [&](const Sighting& seen) {
    return std::pair(seen.known.is_accepted, std::ranges::count(cases, seen.id, &SuiteCase::finding) == 0);
  });
}

// Some findings show only in the check after the run, when later episodes have been played.
std::size_t failed_episode(const SuiteRun& run, bool is_known) {
  Instant evident = Instant::max();
  for (const Sighting& seen : run.sightings) {
    if (seen.known.is_accepted == is_known) evident = std::min(evident, evident_at(seen.finding));
  }
  const auto begun = std::ranges::count_if(run.episodes, [&](const auto& episode) { return episode.began <= evident; });
  return begun == 0 ? 0 : static_cast<std::size_t>(begun) - 1;
}

bool has_lost_all_power(const composed::EpisodeRecord& played) {
  return played.episode.restart == ComposedEpisode::Restart::power &&
         std::ranges::count(played.situations, "cluster-restart") > 0;
}

}  // namespace

SuitePlanner::SuitePlanner(SuiteCases& cases, std::size_t repeats)
    : cases_(cases), repeats_(repeats), running_(cases.size()) {}

// A finding needs only one test whose rate is measured.
std::size_t SuitePlanner::repeats_owed(const SuiteCase& failed) const {
  if (failed.is_known) return 0;
  const bool is_shown_by_another = std::ranges::any_of(cases_, [&](const SuiteCase& other) {
    const bool is_related = other.finding == failed.finding || other.test == failed.test;
    return is_related && other.recurrences > failed.recurrences && other.recurrences == other.repeats;
  });
  const std::size_t wanted = is_shown_by_another ? std::min<std::size_t>(repeats_, 1) : repeats_;
  return wanted - std::min(wanted, failed.repeats);
}

std::vector<std::size_t> SuitePlanner::runs_owed() const {
  // A failure that does not recur alone may be another test's, and a known one must not hide a new one.
  std::set<std::string_view> failed_tests;
  for (const SuiteCase& one : cases_) {
    if (!one.has_failed() || one.is_known) continue;
    if (repeats_ == 0 || one.recurrences > 0 || repeats_owed(one) > 0) failed_tests.insert(one.test);
  }
  const auto owed_by = [&](const SuiteCase& one) -> std::size_t {
    if (one.has_failed()) return repeats_owed(one);
    const bool is_given_up = one.misses + 1 >= most_misses + one.wanted_passes;
    if (!one.lack.empty() || is_given_up || failed_tests.contains(one.test)) return 0;
    return one.wanted_passes - std::min(one.wanted_passes, one.passes);
  };
  std::vector<std::size_t> owed;
  std::ranges::transform(cases_, std::back_inserter(owed), owed_by);
  return owed;
}

std::vector<std::size_t> SuitePlanner::waiting_cases() const {
  const std::vector<std::size_t> owed = runs_owed();
  std::vector<std::size_t> waiting;
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    if (owed[index] > running_[index]) waiting.push_back(index);
  }
  std::ranges::stable_sort(
      waiting, {}, [this](std::size_t index) { return std::pair(!cases_[index].has_failed(), cases_[index].misses); });
  return waiting;
}

bool SuitePlanner::has_next() const { return !waiting_cases().empty(); }

std::size_t SuitePlanner::cases_left() const {
  return cases_.size() - static_cast<std::size_t>(std::ranges::count(runs_owed(), 0U));
}

std::vector<std::size_t> SuitePlanner::choose_cases(std::size_t clusters) const {
  constexpr std::size_t least_cases = 2, most_cases = 12, most_member_changes = 3;
  const std::vector<std::size_t> waiting = waiting_cases();
  const SuiteCase& first = cases_[waiting.front()];
  std::vector<std::size_t> chosen, member_changes;
  if (first.runs_alone) {
    chosen.assign(rounds_alone, waiting.front());
    return chosen;
  }
  // A run without a verdict does not say which of its cases is the reason.
  if (first.is_undecided) return {waiting.front()};
  const std::size_t wanted = std::clamp(waiting.size() / clusters, least_cases, most_cases);
  bool is_spare_free = true;
  for (const std::size_t index : waiting) {
    const SuiteCase& one = cases_[index];
    if (chosen.size() + member_changes.size() == wanted) break;
    if (one.runs_alone || one.is_undecided || one.nodes != first.nodes || one.settings != first.settings) continue;
    if (!one.changes_members) {
      chosen.push_back(index);
    } else if (member_changes.size() < most_member_changes && is_spare_free) {
      is_spare_free = !one.keeps_spare;
      member_changes.push_back(index);
    }
  }
  // A change that goes wrong leaves a cluster that no other test can use.
  chosen.insert(chosen.end(), member_changes.begin(), member_changes.end());
  return chosen;
}

SuiteBatch SuitePlanner::next(std::size_t clusters, std::uint64_t seed) {
  constexpr int elections_for_a_test = 60;
  SuiteBatch batch{.cases = choose_cases(clusters), .schedule = {.seed = seed, .decisions = {}}};
  Rng rng = Rng(seed).fork("suite");
  for (const std::size_t index : batch.cases)
    batch.schedule.episodes.push_back(episode_for(cases_[index], 1 + rng.below(9999)));
  for (const std::size_t index : distinct_cases(batch)) ++running_[index];

  const SuiteCase& first = cases_[batch.cases.front()];
  if (const std::vector<Duration>& measured = elections_[first.settings]; !measured.empty())
    batch.schedule.election_time = std::max<Duration>(measured[measured.size() / 2], std::chrono::milliseconds(100));
  const auto for_a_test =
      std::max<Duration>(elections_for_a_test * batch.schedule.election_time, std::chrono::seconds(30));
  batch.time_limit = for_a_test * static_cast<Duration::rep>(batch.cases.size() + 2);
  batch.options = first.settings;
  batch.options.insert({{"nodes", std::to_string(first.nodes)}, {"require-faults", "none"}});
  return batch;
}

void SuitePlanner::learn_whether_testable(const SuiteRun& run) {
  if (is_testable_ || run.episodes.empty()) return;
  is_testable_ = std::ranges::any_of(run.episodes, [](const auto& episode) { return !episode.test_steps.empty(); }) ||
                 std::ranges::any_of(cases_, [](const SuiteCase& one) { return one.passes > 0; });
  const std::string lack = is_testable_ ? "" : why_skipped(run.episodes.back());
  for (SuiteCase& one : cases_) {
    if (one.lack == common_lack_) one.lack = lack;
  }
  common_lack_ = lack;
}

// A system that does not survive a power loss would fail every test that ends with one, whatever its rule is.
void SuitePlanner::replace_final_power_losses(const SuiteCase& failed) {
  for (SuiteCase& one : cases_) {
    const bool is_restart_named = one.wanted_passes > 1;
    if (&one != &failed && one.restart == "power" && !one.has_failed() && !is_restart_named) one.restart = "kill";
  }
}

void SuitePlanner::learn_failure(const SuiteBatch& batch, const SuiteRun& run) {
  const Sighting& seen = leading_sighting(run.sightings, cases_);
  const std::size_t position = std::min(failed_episode(run, seen.known.is_accepted), batch.cases.size() - 1);
  SuiteCase& failed = cases_[batch.cases[position]];
  // A known finding changes nothing, since the suite could then pass without its power losses.
  if (repeats_ > 0 && !seen.known.is_accepted && position < run.episodes.size() &&
      has_lost_all_power(run.episodes[position])) {
    if (failed.restart != "power") return;  // Another case has shown that meanwhile.
    replace_final_power_losses(failed);
  }
  const bool was_alone = batch.cases[position] == batch.cases.front();
  const bool had_new_finding = failed.has_failed() && !failed.is_known;
  if (had_new_finding && seen.known.is_accepted) return;
  if (had_new_finding) ++failed.recurrences;
  if (!had_new_finding || !failed.has_failed_alone) {
    failed.finding = seen.id;
    failed.is_known = seen.known.is_accepted;
    failed.directory = run.directory;
  }
  failed.has_failed_alone = failed.has_failed_alone || was_alone;
  failed.runs_alone = true;
  if (repeats_ == 0) return;
  // Harm may show only in the next test, or in the checks after the last. Its cause must not fail another test again.
  const bool is_after_all_audits = !run.episodes.empty() && run.episodes.back().ended != no_time &&
                                   run.episodes.back().ended < evident_at(seen.finding);
  for (std::size_t earlier = 0; earlier < position; ++earlier) {
    if (is_after_all_audits || earlier + 1 == position) cases_[batch.cases[earlier]].runs_alone = true;
  }
}

void SuitePlanner::learn(const SuiteBatch& batch, const SuiteRun& run) {
  for (const std::size_t index : distinct_cases(batch)) {
    --running_[index];
    if (cases_[index].has_failed()) ++cases_[index].repeats;
  }
  std::vector<Duration>& elections = elections_[cases_[batch.cases.front()].settings];
  for (const composed::EpisodeRecord& episode : run.episodes)
    elections.insert(elections.end(), episode.elections.begin(), episode.elections.end());
  std::ranges::sort(elections);
  learn_whether_testable(run);
  if (!run.sightings.empty()) return learn_failure(batch, run);

  std::map<std::size_t, std::vector<composed::TestResult>> results;  // by case
  for (std::size_t position = 0; position < batch.cases.size(); ++position) {
    if (position < run.episodes.size()) results[batch.cases[position]].push_back(result_of(run.episodes[position]));
    if (run.episodes.empty()) results[batch.cases[position]].push_back({.detail = "the run began no test"});
  }
  for (const auto& [index, own] : results) add_results(cases_[index], own, run.record);
}

}  // namespace faultline::campaign
