#include "judge.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "adapters/platform/memory_left.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/model_program/process.hpp"
#include "checker/consistency.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/time_limit.hpp"
#include "checker/wrong_reads.hpp"
#include "history/notes/faults/fault_doubts.hpp"
#include "reports/causes.hpp"
#include "reports/properties/program_properties.hpp"

namespace faultline::runner {
namespace {

std::string progress_text(const CheckProgress& progress, const Limits& limits) {
  return fmt::format("{}/{} keys  {:.1f}M states  {}/{}  {} valid {} invalid",
                     progress.keys_valid + progress.keys_invalid + progress.keys_unknown, progress.keys_total,
                     static_cast<double>(progress.configurations) / 1e6, bytes_text(rss_now()),
                     bytes_text(limits.memory), progress.keys_valid, progress.keys_invalid);
}

// With these, the certificate proves the counterexample that the report shows.
std::vector<KeyProof> first_proof_of_each_key(const Verdict& verdict) {
  std::vector<KeyProof> proofs;
  for (const Anomaly& anomaly : verdict.anomalies) {
    if (std::ranges::count(proofs, anomaly.key, &KeyProof::key) == 0) proofs.push_back(proof_of(anomaly));
  }
  return proofs;
}

Result<Judgement> judge_unguarded(const History& history, const std::string& model, CheckOptions options,
                                  const Limits& limits, bool want_certificate, Progress& console,
                                  const std::string& program) {
  console.phase("check", fmt::format("{} operations, model {}", history.operation_count(), model));
  options.threads = limits.threads;
  options.certify = options.explain = true;  // without an order or a core there is nothing to verify
  options.elapsed = [since = limits.since] { return since.elapsed(); };
  options.cancelled = [before = interrupts()] { return interrupts() > before; };
  if (limits.time) options.time_limit = *limits.time;
  const std::uint64_t used = rss_now();
  options.memory_limit = limits.memory > used ? limits.memory - used : 0;
  options.progress = [&](const CheckProgress& progress) {
    console.progress(progress_text(progress, limits));
    if (limits.on_progress) limits.on_progress(progress);
  };
  const bool is_built_in = program.empty() || model != program_model;
  auto checked = is_built_in ? check_and_verify(history, model, options, want_certificate)
                             : model::check(program, history, options, want_certificate);
  if (!checked) return checked;
  for (const std::string& warning : checked.value().warnings) console.note(warning);
  Verdict& verdict = checked.value().verdict;
  options = with_explaining_deadline(std::move(options), verdict);
  name_lost_data(history, verdict, options);
  auto& certificate = checked.value().certificate;
  if (certificate && !verdict.anomalies.empty() && can_analyse_reads(verdict))
    certificate->keys = first_proof_of_each_key(verdict);
  if (verdict.kind == VerdictKind::invalid && has_weaker_levels(model))
    verdict.still_holds = weaker_levels(history, model, options);
  return checked;
}

}  // namespace

Result<Judgement> judge(const History& history, const std::string& model, CheckOptions options, const Limits& limits,
                        bool want_certificate, Progress& console, const std::string& model_program) {
  return within_memory(
      [&] {
        return judge_unguarded(history, model, std::move(options), limits, want_certificate, console, model_program);
      },
      [&]() -> Result<Judgement> {
        Verdict verdict;
        verdict.model = model;
        verdict.engine = "none";
        verdict.operations = history.operation_count();
        verdict.unfinished = out_of_memory;
        verdict.reason = fmt::format("The search stopped: {}.", out_of_memory);
        return Judgement{.verdict = std::move(verdict)};
      });
}

Result<void> try_model_program(const std::string& model_program) {
  if (model_program.empty()) return {};
  const auto abilities = model::abilities(model_program);
  return abilities ? Result<void>() : abilities.error();
}

Result<void> judge_properties(ReportInput& input, const std::string& model_program, Progress& console) {
  if (model_program.empty()) return {};
  // The verdict is then unknown already: the history was not read, or this very program did not answer in time.
  const bool cannot_ask = input.history->empty() || input.verdict->model == program_model;
  if (cannot_ask && !input.verdict->unfinished.empty()) return {};
  if (input.verdict->model == program_model && !input.verdict->has_program_properties) return {};
  console.log("asking the model program for its properties");

  // Without a time limit, a program that hangs must still end the check.
  const Duration usual_limit = std::chrono::minutes(1) + std::chrono::milliseconds(input.history->operation_count());
  const Duration limit = input.time_limit.value_or(usual_limit);
  std::string why_stopped;
  const auto gives_up = [&, since = Stopwatch(), before = interrupts()] {
    if (since.elapsed() > limit)
      why_stopped = fmt::format("the model program did not answer within {}; if it is only slow, raise --{}time-limit",
                                to_text(limit), input.run ? "check-" : "");
    if (interrupts() > before) why_stopped = "the model program was interrupted";
    return !why_stopped.empty();
  };
  const auto results =
      within_memory([&] { return model::check_properties(model_program, *input.history, *input.verdict, gives_up); },
                    [&]() -> Result<std::vector<PropertyResult>> {
                      why_stopped = out_of_memory;
                      return Error::environment(why_stopped);
                    });
  if (results) {
    reports::add_program_results(input, results.value());
    if (results.value().empty()) return {};
    for (std::string& doubt : fault_doubts(*input.history)) input.unchecked.push_back(std::move(doubt));
    return {};
  }
  if (!why_stopped.empty()) {
    reports::add_program_failure(input, why_stopped);
    return {};
  }
  const std::string& message = results.error().message;
  reports::add_program_failure(input, message.substr(0, message.find('\n')));
  return results.error();
}

}  // namespace faultline::runner
