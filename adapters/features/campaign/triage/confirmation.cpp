#include "confirmation.hpp"

#include <faultline/formats.hpp>
#include <faultline/properties.hpp>

#include <fmt/format.h>

#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "call_sweep.hpp"
#include "reports/words.hpp"
#include "trials.hpp"

namespace faultline::triage {
namespace {

using reports::counted;

Confirmation planned_confirmation(const ConfirmRequest& request) {
  constexpr std::size_t runs_without_a_rate = 5, most_default_runs = 200;
  Confirmation plan;
  plan.before = plan.after = request.reproducer.rate;
  if (plan.has_rate()) plan.required = runs_to_confirm(plan.before);
  plan.wanted =
      request.tries.value_or(plan.has_rate() ? std::min(plan.required, most_default_runs) : runs_without_a_rate);
  return plan;
}

Result<History> history_of_trial(const Trial& trial) {
  if (trial.kind == Trial::Kind::broken || trial.stopped_at_another_finding()) return Error::environment(trial.why);
  auto read = read_history_file(trial.outcome.directory + "/history.jsonl", {.format = Format::jsonl});
  if (!read) return read.error();
  return std::move(read.value().history);
}

// A run whose only faults were refused actions is undecided for that reason. Whether they had to succeed is decided here.
bool lacks_only_effect_of_actions(const Trial& trial, const History& history) {
  const auto is_refused = [](const FaultRecord& fault) {
    return fault.kind == FaultKind::action && !fault.refusal().empty();
  };
  const std::vector<FaultRecord> faults = fault_records(history);
  if (faults.empty() || !std::ranges::all_of(faults, is_refused)) return false;
  const runner::StoredRun run(trial.outcome.directory);
  if (!run.has_verdict() || trial.outcome.history_verdict != VerdictKind::valid) return false;
  const auto is_other_gap = [](const TestGoal& goal) {
    return goal.makes_unknown() && goal.id != TestGoal::Id::any_fault;
  };
  const auto is_undecided = [](const Property& property) {
    return property.id != "faults" && property.makes_unknown();
  };
  return std::ranges::none_of(run.goals(), is_other_gap) && std::ranges::none_of(run.properties(), is_undecided);
}

class Confirmer {
 public:
  Confirmer(ConfirmRequest request, Progress& console)
      : request_(std::move(request)),
        console_(console),
        result_(planned_confirmation(request_)),
        sweep_(reproducer_.episode, {.rounds_per_call = std::min(result_.wanted, most_rounds_per_call),
                                     .struck_call = reproducer_.struck_call,
                                     .steps = reproducer_.steps}) {}

  Result<Confirmation> run() {
    console_.phase("replay", fmt::format("{}  up to {}", reproducer_.names(), counted(result_.wanted, "run")));
    if (!result_.has_rate()) console_.note("it has never recurred, so these runs can show it but cannot confirm a fix");
    if (result_.required > result_.wanted && !request_.tries)
      console_.note(fmt::format("it is so rare that confirming a fix takes --tries {}", result_.required));
    Trials trials(request_.out / fmt::format(".replay-{:x}", random_seed()));
    sweep_calls(trials);
    if (!result_.untested_call) repeat_best_shift(trials);
    if (request_.measures_rate && result_.after.recurred > result_.before.recurred) measure_rate(trials);
    if (const auto& failure = trials.failure()) return *failure;
    return result_;
  }

 private:
  static constexpr std::size_t most_rounds_per_call = 10;

  // Runs that miss take the longest, so a recurrence does not cancel them: the rate would be inflated.
  void run_until_recurrence(Trials& trials, const std::function<void()>& start_one) {
    trials.finish([&] { return result_.is_broken(); },
                  [&] {
                    if (result_.recurred == 0 && trials.running() < request_.at_once) start_one();
                  });
  }

  void sweep_calls(Trials& trials) {
    if (sweep_.first_gap()) console_.note("an edit may have moved its file call, so further runs strike the others");
    run_until_recurrence(trials, [&] {
      const std::optional<Shift> next = sweep_.take_next();
      if (!next) return;
      trials.start(next_run(*next), [this, shift = *next](const Trial& trial) {
        const Result<History> history = history_of_trial(trial);
        const History nothing;
        sweep_.add(shift, history ? history.value() : nothing, trial.kind == Trial::Kind::missed);
        result_.calls_struck = sweep_.calls_struck();
        count(trial, history, shift);
        console_.progress(counted(result_.calls_struck, "file call"));
      });
    });
    if (const auto gap = sweep_.first_gap()) result_.untested_call = sweep_.call_at(*gap);
  }

  // Runs that are no evidence are made up for, within a bound.
  void repeat_best_shift(Trials& trials) {
    constexpr std::size_t most_futile_runs = 6;
    const Shift shift = sweep_.best_shift();
    std::size_t started = 0;
    run_until_recurrence(trials, [&] {
      const bool needs_more = result_.missed + trials.running() < result_.wanted && started < 2 * result_.wanted + 2;
      const bool is_futile = result_.missed == 0 && started - trials.running() >= most_futile_runs;
      if (!needs_more || is_futile) return;
      ++started;
      trials.start(next_run(shift), [this, shift](const Trial& trial) {
        count(trial, history_of_trial(trial), shift);
        console_.progress(fmt::format("{} of {}", result_.missed + result_.recurred, counted(result_.wanted, "run")));
      });
    });
  }

  // These few runs save many after the fix: a single recurrence takes 104 runs to confirm.
  void measure_rate(Trials& trials) {
    const Recurrence& rate = result_.after;
    std::size_t runs = rate.replays;
    trials.finish([&] { return result_.is_broken(); },
                  [&] {
                    const bool needs_more =
                        rate.recurred + trials.running() < refined_rate.recurrences && runs < refined_rate.most_runs;
                    if (!needs_more || trials.running() >= request_.at_once) return;
                    ++runs;
                    console_.progress(fmt::format("it recurred; measuring how often, run {}", runs));
                    trials.start(next_run(0), [this](const Trial& trial) { count(trial, history_of_trial(trial), 0); });
                  });
  }

  // The same seed would be the same deterministic run each time.
  Reproducer next_run(Shift shift) {
    Reproducer next = reproducer_;
    next.episode = shifted(std::move(next.episode), shift);
    ++started_;
    if (next.run.deterministic()) next.run.seed.set(next.run.seed() + result_.before.replays + started_);
    return next;
  }

  // Returns the run's new directory; empty if it has none.
  [[nodiscard]] std::string keep(const Trial& trial, const std::string& focus) const {
    if (trial.outcome.directory.empty()) return {};
    const auto directory = runner::RunDirectory::create(request_.out, "replay", utc_compact());
    const auto kept = directory ? keep_trial(trial, directory.value().path(), focus) : directory.error();
    if (kept) return directory.value().path().string();
    console_.error(kept.error().to_string());
    return {};
  }

  [[nodiscard]] std::string missing_step(const Trial& trial, const Result<History>& history) const {
    if (!history) return history.error().message;
    if (std::string refused = refused_request(history.value(), reproducer_.may_refuse); !refused.empty())
      return refused;
    if (trial.kind != Trial::Kind::missed && !lacks_only_effect_of_actions(trial, history.value())) return trial.why;
    return triage::missing_step(history.value(), reproducer_.episode, reproducer_.steps);
  }

  void keep_recurrence(const Trial& trial, Shift shift) {
    const Finding& finding = *reproducer_.recurrence_in(trial.outcome.findings);
    result_.kept = keep(trial, finding.cause);
    if (!reproducer_.has_cause_of(finding)) result_.other_cause = finding_name(finding);
    if (shift != 0) result_.moved_to_call = sweep_.call_at(shift);
  }

  // The rate is that of the recorded schedule, so shifted runs do not change it.
  void count(const Trial& trial, const Result<History>& history, Shift shift) {
    const std::string missing = missing_step(trial, history);
    bool has_new_finding = false;
    for (const Finding& finding : trial.outcome.findings) {
      if (reproducer_.is_shown_by({finding}) || !finding.symptom_of.empty()) continue;
      const bool is_new = find_same(reproducer_.companions, finding) == nullptr;
      has_new_finding = has_new_finding || is_new;
      if (!result_.others.contains(finding.cause)) result_.others[finding.cause] = {keep(trial, finding.cause), is_new};
    }
    if (trial.kind == Trial::Kind::recurred) {
      if (result_.recurred++ == 0) keep_recurrence(trial, shift);
      if (shift == 0) result_.after.add_later(true);
    } else if (history && !has_new_finding && missing.empty()) {
      ++missed_by_shift_[shift];
      if (shift == 0) result_.after.add(false);
    } else {
      // A bug that was not there when the rate was measured may have come first.
      result_.why_no_evidence = has_new_finding ? "they failed in another way" : missing;
      if (trial.kind == Trial::Kind::broken && result_.broken++ == 0 && result_.kept.empty())
        result_.kept = keep(trial, "");
    }
    result_.missed = missed_by_shift_[sweep_.best_shift()];
  }

  ConfirmRequest request_;
  const Reproducer& reproducer_ = request_.reproducer;
  Progress& console_;
  std::size_t started_ = 0;
  Confirmation result_;
  CallSweep sweep_;
  std::map<Shift, std::size_t> missed_by_shift_;
};

}  // namespace

bool Confirmation::has_new_finding() const {
  return std::ranges::any_of(others, [](const auto& other) { return other.second.is_new; });
}

const char* Confirmation::status() const {
  if (recurred > 0) return "recurred";
  if (missed == 0) return "not tested";
  return is_gone() ? "gone" : "not seen";
}

std::string Confirmation::reason() const {
  const std::size_t runs = missed + recurred;
  if (runs == 0) return "No run tested it: " + harmless_line(why_no_evidence);
  if (!has_rate() && recurred > 0) return fmt::format("It recurred in {} of {}.", recurred, counted(runs, "run"));
  if (!has_rate())
    return fmt::format(
        "It was not seen in {}, but it never recurred before either, so a fix cannot be confirmed. "
        "Replay the old code with --tries 20 to measure its rate.",
        counted(runs, "run"));
  std::string text = fmt::format("It recurred in {} of {} before, in {} of {} now.", before.recurred,
                                 counted(before.replays, "run"), recurred, runs);
  if (recurred == 0 && untested_call)
    return text + fmt::format(" It may have moved to file call {}, which no run tested: {}", *untested_call,
                              harmless_line(why_no_evidence));
  if (recurred == 0 && calls_struck > 1)
    text += fmt::format(" Nor did it at {}.", counted(calls_struck - 1, "other file call"));
  if (recurred == 0 && !is_gone()) text += fmt::format(" Confirming a fix takes {}.", counted(required, "run"));
  if (recurred == 0 && missed < wanted) text += " The other runs did not test it: " + harmless_line(why_no_evidence);
  return text;
}

Result<Confirmation> confirm(ConfirmRequest request, Progress& console) {
  return Confirmer(std::move(request), console).run();
}

}  // namespace faultline::triage
