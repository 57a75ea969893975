#include "live_shrinker.hpp"

#include <faultline/formats.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/systems/description.hpp>

#include <fmt/format.h>

#include "adapters/run/schedule_file.hpp"
#include "nemesis/episode_records.hpp"
#include "nemesis/shrink_schedule.hpp"

namespace faultline::triage {
namespace {

using std::chrono::seconds;

constexpr std::size_t most_rounds_tried = 10, most_other_findings = 10, most_spare_runs = 2;

}  // namespace

LiveShrinker::LiveShrinker(Reproducer original, FaultTimeline timeline, ShrinkBudget budget, std::filesystem::path out,
                           Progress& console)
    : original_(std::move(original)),
      timeline_(std::move(timeline)),
      budget_(budget),
      out_(std::move(out)),
      console_(console),
      trials_(out_ / fmt::format(".shrink-{:x}", random_seed())) {
  original_.rate = {};
  // Another bug that comes first would end each run too soon.
  const Instant seen = evident_at(original_.findings.front());
  const bool is_first =
      std::ranges::none_of(original_.companions, [&](const Finding& other) { return evident_at(other) < seen; });
  if (is_first && !is_exact() && cli::can_check_online(cli::recorded_config(original_.run)))
    original_.run.online.set(true);
}

bool LiveShrinker::is_past(double share_of_time) const {
  return failure_ || trials_.has_stopped() || interrupts() > 0 || watch_.elapsed() > budget_.time * share_of_time;
}

// Once there is a result, the rest of the time is for its rate.
bool LiveShrinker::is_search_over() const {
  if (best_ == nullptr || is_exact()) return is_past(1);
  const Episodes& episodes = original_.episode.episodes;
  return is_past(episodes.empty() || episodes.back().walk.empty() ? 0.6 : 0.8);
}

std::size_t LiveShrinker::attempts() const {
  const Recurrence& rate = best_->reproducer.rate;
  if (is_exact() || rate.recurred == rate.replays) return 1;
  return std::min<std::size_t>(6, 2 * rate.replays / rate.recurred);
}

LiveShrinker::Candidate& LiveShrinker::candidate_for(const Faults& faults) {
  for (Candidate& known : candidates_) {
    if (!known.is_as_recorded && known.faults == faults) return known;
  }
  Candidate& candidate = candidates_.emplace_back(Candidate{faults, original_});
  Reproducer& reproducer = candidate.reproducer;
  reproducer.episode.decisions = faults;
  reproducer.rounds = 1;
  if (is_exact() || faults.empty()) return candidate;
  // The rounds fill the time of the recorded run, since a bug may need the state that accumulates in it.
  FaultTimeline::Episode episode = timeline_.episode(faults);
  reproducer.episode.decisions = std::move(episode.decisions);
  const auto fitting =
      static_cast<std::size_t>(original_.run.time_limit() / std::max<Duration>(episode.length, seconds(1)));
  reproducer.rounds = std::clamp<std::size_t>(fitting, 1, most_rounds_tried);
  return candidate;
}

void LiveShrinker::start(Candidate& candidate) {
  if (candidate.runs++ == 0 && !candidate.is_as_recorded) ++tried_;
  trials_.start(candidate.reproducer, [this, &candidate](const Trial& trial) {
    const bool has_recurred = trial.kind == Trial::Kind::recurred;
    if (has_recurred || trial.kind == Trial::Kind::missed) candidate.reproducer.rate.add(has_recurred);
    count(trial);
    if (trial.kind == Trial::Kind::missed && trial.outcome.findings.empty()) {
      const auto played = runner::read_schedule(trial.outcome.directory + "/schedule.json");
      if (played) candidate.passed = played.value().episodes;
    }
    if (trial.stopped_at_another_finding()) {
      // All runs now go to their end, and this one is made up for.
      original_.run.online.set(false);
      for (Candidate& each : candidates_) each.reproducer.run.online.set(false);
      ++candidate.spare_runs;
    }
    if (!has_recurred) return;
    const bool has_own_cause = find_same(trial.outcome.findings, original_.findings.front()) != nullptr;
    if (!has_own_cause && !accepts_other_cause(candidate)) {
      if (candidate.spare_runs < most_spare_runs && !is_exact()) ++candidate.spare_runs;
      return;
    }
    candidate.has_failed = true;
    const bool is_better = best_ == nullptr || candidate.faults.size() < best_->faults.size();
    if (best_ != &candidate && !is_better && !takes_simpler_) return;
    keep_if_smaller(trial, std::exchange(best_, &candidate) != &candidate);
  });
}

// Under fewer faults, another cause may well be another bug. The first episodes that recur are as they were recorded.
bool LiveShrinker::accepts_other_cause(const Candidate& candidate) const {
  if (best_ != nullptr) return best_ == &candidate;
  return !is_exact() && (candidate.is_as_recorded || original_.episode.decisions.empty());
}

void LiveShrinker::count(const Trial& trial) {
  ++result_.runs;
  if (trial.why.empty()) {
    ++result_.decided;
  } else {
    result_.why_undecided = trial.why;
  }
  const std::size_t left = best_ == nullptr ? timeline_.faults().size() : best_->faults.size();
  const bool removes_faults = original_.episode.episodes.empty();
  console_.progress(
      fmt::format("runs: {}{}", result_.runs, removes_faults ? fmt::format("  faults left: {}", left) : ""));

  std::filesystem::path kept;
  std::error_code ignored;
  for (std::size_t number = result_.runs; kept.empty() || std::filesystem::exists(kept, ignored); ++number)
    kept = out_ / fmt::format("other-{}", number);
  const std::size_t before = result_.others.size();
  for (const Finding& finding : trial.outcome.findings) {
    const auto is_same = [&](const auto& other) { return same_finding(other.first, finding); };
    const bool is_new = !original_.has_cause_of(finding) && find_same(original_.companions, finding) == nullptr &&
                        std::ranges::none_of(result_.others, is_same);
    if (!is_new || !finding.symptom_of.empty() || result_.others.size() == most_other_findings) continue;
    original_.add_companion(finding);
    result_.others.emplace_back(finding, kept);
  }
  if (auto copied =
          result_.others.size() > before ? keep_trial(trial, kept, result_.others.back().first.cause) : Result<void>();
      !copied)
    failure_ = copied.error();
}

void LiveShrinker::keep_if_smaller(const Trial& trial, bool is_first) {
  const auto read = read_history_file(trial.outcome.directory + "/history.jsonl", {.format = Format::jsonl});
  if (!read) {
    failure_ = read.error();
    return;
  }
  const History& history = read.value().history;
  const Finding& finding = *original_.recurrence_in(trial.outcome.findings);
  Schedule injected =
      FaultTimeline(history, evident_at(finding)).cut(schedule_to_repeat(history, original_.episode.seed));
  // A step that one recurrence did without is not needed.
  const StepNames steps = steps_before(history, evident_at(finding));
  if (is_first) best_->reproducer.steps = steps;
  std::erase_if(best_->reproducer.steps, [&](const std::string& step) { return !steps.contains(step); });
  best_->reproducer.learn_from(history, evident_at(finding));
  const bool has_own_cause = original_.has_cause_of(finding);
  const bool is_better =
      has_own_cause == has_kept_own_cause_ ? size_of(injected) < size_of(result_.injected) : has_own_cause;
  if (!is_first && !is_better) return;
  has_kept_own_cause_ = has_own_cause;
  result_.injected = std::move(injected);
  if (auto kept = keep_trial(trial, out_ / "shrunk", finding.cause); !kept) failure_ = kept.error();
}

void LiveShrinker::try_each(const std::vector<Candidate*>& candidates, std::size_t attempts) {
  const auto is_open = [&](const Candidate* candidate) {
    const bool is_affordable = candidate->runs > 0 || candidate->is_as_recorded || tried_ < budget_.candidates;
    const bool is_smaller = best_ == nullptr || takes_simpler_ || candidate->faults.size() < best_->faults.size();
    return is_affordable && is_smaller && candidate->runs < attempts + candidate->spare_runs && !candidate->has_failed;
  };
  // Until it has recurred, a run that is cut off would waste all that was spent.
  trials_.finish([&] { return is_past(best_ == nullptr && !is_exact() ? 2 : 1); },
                 [&] {
                   const auto next = std::ranges::find_if(candidates, is_open);
                   if (next != candidates.end() && trials_.running() < budget_.at_once && !is_search_over())
                     start(**next);
                 });
}

void LiveShrinker::search_likely() {
  constexpr std::size_t most_passes = 3;
  std::vector<Candidate*> likely;
  for (const Faults& faults : timeline_.suspects(original_.findings.front().nodes))
    likely.push_back(&candidate_for(faults));
  if (!timeline_.faults().empty()) {
    Candidate& recorded = candidates_.emplace_back(Candidate{timeline_.faults(), original_, 0, true});
    cut_at_finding(recorded.reproducer, timeline_);
    likely.insert(likely.begin(), &recorded);
  }
  for (std::size_t pass = 1; pass <= most_passes && best_ == nullptr; ++pass) try_each(likely, pass);
}

// A run that was live, or whose programs have changed, may need another seed.
void LiveShrinker::search_seed() {
  constexpr std::size_t most_seeds = 10;
  const std::uint64_t first = original_.run.seed();
  for (std::size_t n = 0; n < most_seeds && best_ == nullptr; ++n) {
    original_.run.seed.set(first + n);
    try_each({&candidates_.emplace_back(Candidate{original_.episode.decisions, original_, 0, true})}, 1);
  }
}

void LiveShrinker::minimise(bool simplifies) {
  // Simpler candidates have no order among them, so they go one at a time, and each that fails is the best.
  takes_simpler_ = simplifies;
  bool is_each_decided = true;
  const auto failing = [&](const std::vector<Scenario>& wave) {
    std::vector<Candidate*> candidates;
    for (const Scenario& scenario : wave) candidates.push_back(&candidate_for(scenario.schedule.decisions));
    try_each(candidates, attempts());
    const bool has_winner = std::ranges::count(candidates, best_) > 0;
    std::vector<bool> is_best;
    for (const Candidate* candidate : candidates) {
      is_best.push_back(candidate == best_);
      const Recurrence& rate = candidate->reproducer.rate;
      if (!has_winner && (rate.replays == 0 || (rate.recurred > 0 && !is_exact()))) is_each_decided = false;
    }
    return is_best;
  };
  const ShrinkOutcome outcome =
      shrink_schedule({.schedule = {.decisions = best_->faults}}, {},
                      {.stop = [&] { return !is_each_decided && (is_search_over() || tried_ >= budget_.candidates); },
                       .failing_many = failing,
                       .at_once = simplifies ? 1 : budget_.at_once,
                       .simplifies_faults = simplifies,
                       .simplifies_times = is_exact()});
  result_.is_minimal = result_.is_minimal || (outcome.minimal && is_each_decided);
  takes_simpler_ = false;
}

std::optional<EpisodeTrial> LiveShrinker::play(const Episodes& episodes, std::size_t rounds) {
  Candidate& candidate = candidates_.emplace_back(Candidate{{}, original_});
  candidate.reproducer.episode.episodes = episodes;
  candidate.reproducer.rounds = rounds;
  takes_simpler_ = true;
  try_each({&candidate}, 1);
  takes_simpler_ = false;
  if (best_ == &candidate) {
    EpisodeTrial trial{.has_recurred = true, .played = result_.injected.episodes};
    for (std::size_t index = 0; index < episodes.back().walk.size(); ++index) {
      if (candidate.reproducer.steps.contains(name_of_step(episodes.back(), index))) trial.taken.insert(index);
    }
    return trial;
  }
  if (candidate.passed.empty() || candidate.reproducer.rate.recurred > 0) return std::nullopt;
  return {{.played = candidate.passed}};
}

// An episode that ends its run with another finding has not shown this one, and so counts as passed.
void LiveShrinker::add_screened(EpisodeTrial& sum, const Trial& trial) const {
  const auto read = read_history_file(trial.outcome.directory + "/history.jsonl", {.format = Format::jsonl});
  if (!read || sum.has_recurred) return;
  const Finding* same = find_same(trial.outcome.findings, original_.findings.front());
  for (const composed::EpisodeRecord& record : composed::episode_records(read.value().history)) {
    if (record.test_steps.empty() || (same != nullptr && record.test_steps.front().time > evident_at(*same))) break;
    if (record.ended == no_time && trial.outcome.findings.empty()) break;
    sum.played.push_back(record.episode);
    sum.has_recurred = same != nullptr;
  }
}

// It leaves the time in which the last suspect is played alone.
std::optional<EpisodeTrial> LiveShrinker::screen(const Episodes& episodes) {
  constexpr std::size_t most_on_a_cluster = 12;
  constexpr double share_of_time = 0.65;
  if (is_past(share_of_time)) return std::nullopt;
  EpisodeTrial sum;
  for (std::size_t cluster = 0; cluster < std::min(budget_.at_once, episodes.size()); ++cluster) {
    Reproducer part = original_;
    part.rounds = 1;
    part.episode.episodes.clear();
    for (std::size_t at = cluster; at < std::min(episodes.size(), most_on_a_cluster * budget_.at_once);
         at += budget_.at_once)
      part.episode.episodes.push_back(episodes[at]);
    trials_.start(part, [&](const Trial& trial) {
      count(trial);
      add_screened(sum, trial);
    });
  }
  trials_.finish([&] { return sum.has_recurred || is_past(share_of_time); });
  return sum;
}

void LiveShrinker::search_episodes() {
  // The run that found it may have had only the rest of a hunt's budget.
  const bool has_walks = !original_.episode.episodes.back().walk.empty();
  original_.run.time_limit.set(std::max<Duration>(original_.run.time_limit(), seconds(has_walks ? 120 : 30)));
  const ShrunkEpisodes shrunk =
      shrink_episodes(timeline_.cut(original_.episode).episodes, std::bind_front(&LiveShrinker::play, this),
                      std::bind_front(&LiveShrinker::screen, this));
  result_.is_minimal = shrunk.is_minimal;
  if (best_ == nullptr) return;
  best_->reproducer.dependence = shrunk.dependence;
  // Further rounds can only raise its rate.
  best_->reproducer.rounds = std::max(best_->reproducer.rounds, most_rounds_tried / shrunk.episodes.size());
}

void LiveShrinker::measure(RateGoal goal) {
  // A run that is cut off counts for nothing. Those that miss take the longest, so cutting them would inflate the rate.
  trials_.finish(
      [] { return false; },
      [&] {
        const bool needs_more = best_->reproducer.rate.recurred + trials_.running() < goal.recurrences;
        if (needs_more && best_->runs < goal.most_runs && trials_.running() < budget_.at_once && !is_past(0.9))
          start(*best_);
      });
}

Recurrence LiveShrinker::try_variant(const Reproducer& variant, std::size_t attempts, bool keeps_run) {
  std::size_t started = 0;
  Recurrence rate;
  const auto judge = [&](const Trial& trial) {
    count(trial);
    if (trial.kind == Trial::Kind::missed) rate.add(false);
    if (trial.kind != Trial::Kind::recurred) return;
    rate.add(true);
    if (keeps_run) keep_if_smaller(trial, false);
  };
  trials_.finish([&] { return rate.recurred > 0 || is_past(1); },
                 [&] {
                   if (trials_.running() < budget_.at_once && started++ < attempts) trials_.start(variant, judge);
                 });
  return rate;
}

// The run that is kept may have needed several rounds. One with a single round is easier to read.
void LiveShrinker::find_single_round() {
  const std::size_t in_one_round = best_->faults.size();
  if (result_.injected.decisions.size() <= in_one_round || best_->reproducer.rounds == 1) return;
  Reproducer once = best_->reproducer;
  once.rounds = 1;
  once.run.time_limit.set(std::chrono::floor<seconds>(timeline_.episode(best_->faults).length) + seconds(3));
  try_variant(once, 2 * result_.injected.decisions.size() / in_one_round, true);
}

// The disk supervisor loses all that POSIX allows, which is more than ext4 does. Images cannot strike at a file call.
void LiveShrinker::try_disk_images() {
  Reproducer variant = best_->reproducer;
  const std::vector<std::string> groups = runner::packages_of(variant.episode);
  const auto has = [&](const char* group) { return std::ranges::count(groups, group) > 0; };
  if (!has("power") || has("crash") || has("disk") || has("slow-sync")) return;
  if (variant.uses_disk_images() || !live::disk_images_work()) return;
  variant.run.fault_keys["power.mechanism"] = "image";
  best_->reproducer.rate_on_images = try_variant(variant, attempts() + 1, false);
}

// The result keeps the sampled values, because its rate was measured with them.
void LiveShrinker::reset_parameters() {
  if (!original_.run.is_described()) return;
  const auto described = systems::read_description(original_.run.description_path(), original_.run.parameters);
  if (!described) return;
  const std::size_t needed = std::max<std::size_t>(3, attempts());
  for (const systems::Parameter& parameter : described.value().parameters) {
    if (parameter.sampled.empty() || parameter.value == parameter.usual) continue;
    Reproducer reset = best_->reproducer;
    reset.run.parameters[parameter.name] = parameter.usual;
    const Recurrence rate = try_variant(reset, needed, false);
    if (rate.replays == needed && rate.recurred == 0)
      result_.parameters.push_back(parameter.name + "=" + parameter.value);
  }
}

Result<ShrunkFinding> LiveShrinker::run() {
  const bool has_episodes = !original_.episode.episodes.empty();
  if (has_episodes) {
    search_episodes();
  } else if (is_exact()) {
    search_seed();
  } else {
    search_likely();
  }
  if (best_ != nullptr && !has_episodes) minimise(is_exact());
  if (best_ != nullptr && !is_exact()) {
    // Fewer victims and parameters explain little more, so they get only time that is clearly to spare.
    if (!is_past(0.15) && !has_episodes) minimise(true);
    measure(rough_rate);
    find_single_round();
    try_disk_images();
    reset_parameters();
    measure(refined_rate);
  }
  if (trials_.failure()) return *trials_.failure();
  if (failure_) return *failure_;
  if (best_ != nullptr) {
    result_.best = best_->reproducer;
    result_.best->companions = original_.companions;
  }
  return result_;
}

}  // namespace faultline::triage
