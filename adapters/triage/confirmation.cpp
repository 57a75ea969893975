#include "confirmation.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include "adapters/platform/spelling.hpp"
#include "adapters/runner/results/run_directory.hpp"
#include "reports/words.hpp"
#include "trials.hpp"

namespace faultline::triage {
namespace {

using reports::counted;

class Confirmer {
 public:
  Confirmer(ConfirmRequest request, Progress& console) : request_(std::move(request)), console_(console) {
    constexpr std::size_t runs_without_a_rate = 5, most_default_runs = 200;
    result_.before = result_.after = reproducer_.rate;
    if (result_.has_rate()) result_.required = runs_to_confirm(result_.before);
    result_.wanted = request_.tries.value_or(result_.has_rate() ? std::min(result_.required, most_default_runs)
                                                                : runs_without_a_rate);
  }

  Result<Confirmation> run() {
    console_.phase("replay", fmt::format("{}  up to {}", reproducer_.names(), counted(result_.wanted, "run")));
    if (!result_.has_rate()) console_.note("it has never recurred, so these runs can show it but cannot confirm a fix");
    if (result_.required > result_.wanted && !request_.tries)
      console_.note(fmt::format("it is so rare that confirming a fix takes --tries {}", result_.required));
    Trials trials(request_.out / fmt::format(".replay-{:x}", random_seed()));
    const auto start_one = [&] {
      if (needs_another(trials.running())) trials.start(next_run(), [this](const Trial& trial) { count(trial); });
    };
    // Runs that miss take the longest, so a recurrence does not cancel them: the rate would be inflated.
    trials.finish([&] { return result_.is_broken(); }, start_one);
    if (const auto& failure = trials.failure()) return *failure;
    return result_;
  }

 private:
  // Runs that are no evidence are made up for, within a bound.
  [[nodiscard]] bool needs_another(std::size_t running) const {
    constexpr std::size_t most_futile_runs = 6;
    const bool needs_more = result_.missed + running < result_.wanted && started_ < 2 * result_.wanted + 2;
    const bool is_futile = result_.missed == 0 && started_ - running >= most_futile_runs;
    return needs_more && !is_futile && result_.recurred == 0 && running < request_.at_once;
  }

  // The same seed would be the same deterministic run each time.
  Reproducer next_run() {
    Reproducer next = reproducer_;
    ++started_;
    if (next.run.is_deterministic) next.run.seed += result_.before.replays + started_;
    return next;
  }

  // Returns the run's new directory; empty if it has none.
  [[nodiscard]] std::string keep(const Trial& trial, const std::string& focus) const {
    if (trial.outcome.directory.empty()) return {};
    const auto directory = runner::RunDirectory::create(request_.out, "replay", utc_compact());
    const auto kept =
        directory ? keep_trial(trial, directory.value().path(), focus, request_.read_options) : directory.error();
    if (kept) return directory.value().path().string();
    console_.error(kept.error().to_string());
    return {};
  }

  [[nodiscard]] std::string missing_step(const Trial& trial) const {
    if (trial.kind != Trial::Kind::missed) return trial.why;
    const auto read = read_history_file(trial.outcome.directory + "/history.jsonl", {.format = Format::jsonl});
    return read ? triage::missing_step(read.value().history, reproducer_.episode, reproducer_.steps)
                : read.error().message;
  }

  void count(const Trial& trial) {
    const std::string missing = missing_step(trial);
    bool has_new_finding = false;
    for (const Finding& finding : trial.outcome.findings) {
      if (reproducer_.is_shown_by({finding}) || !finding.symptom_of.empty()) continue;
      const bool is_new = find_same(reproducer_.companions, finding) == nullptr;
      has_new_finding = has_new_finding || is_new;
      if (!result_.others.contains(finding.cause)) result_.others[finding.cause] = {keep(trial, finding.cause), is_new};
    }
    if (trial.kind == Trial::Kind::recurred) {
      if (result_.recurred++ == 0) result_.kept = keep(trial, reproducer_.findings.front().cause);
      result_.after.add_later(true);
    } else if (trial.kind == Trial::Kind::missed && !has_new_finding && missing.empty()) {
      ++result_.missed;
      result_.after.add(false);
    } else {
      // A bug that was not there when the rate was measured may have come first.
      result_.why_no_evidence = has_new_finding ? "they failed in another way" : missing;
      if (trial.kind == Trial::Kind::broken && result_.broken++ == 0 && result_.kept.empty())
        result_.kept = keep(trial, "");
    }
    console_.progress(fmt::format("{} of {}", result_.missed + result_.recurred, counted(result_.wanted, "run")));
  }

  ConfirmRequest request_;
  const Reproducer& reproducer_ = request_.reproducer;
  Progress& console_;
  std::size_t started_ = 0;
  Confirmation result_;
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
  if (recurred == 0 && !is_gone()) text += fmt::format(" Confirming a fix takes {}.", counted(required, "run"));
  if (recurred == 0 && missed < wanted) text += " The other runs did not test it: " + harmless_line(why_no_evidence);
  return text;
}

Result<Confirmation> confirm(ConfirmRequest request, Progress& console) {
  return Confirmer(std::move(request), console).run();
}

}  // namespace faultline::triage
