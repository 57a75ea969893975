// faultline shrink RUN --faults: reads the run, hands it to the LiveShrinker, and writes and prints what that found.
#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "adapters/features/campaign/commands/recorded/exact_replay.hpp"
#include "adapters/features/campaign/feature.hpp"
#include "adapters/features/campaign/triage/finding_file.hpp"
#include "adapters/features/campaign/triage/live_shrinker.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/options/output_options.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/schedule_file.hpp"
#include "reports/words.hpp"
#include "strikes.hpp"
#include "tested_system.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;
using reports::counted;
using triage::Reproducer;
using triage::ShrunkFinding;
using triage::size_of;

const char* unit_of(const Schedule& schedule) { return schedule.episodes.empty() ? "fault" : "episode"; }

Result<void> prepare_deterministic(Reproducer& original, const fs::path& directory, Console& console) {
  Request& run = original.run;
  if (run.deterministic()) {
    // The schedule that a deterministic run was given repeats it exactly. The one that it recorded is another execution.
    if (run.schedule.is_given()) {
      auto given = runner::read_schedule(run.schedule());
      if (!given) return given.error();
      original.episode = std::move(given).value();
      if (!run.prepare_for.is_given()) run.prepare_for.set(runner::packages_of(original.episode));
    }
    // Without the recorded kernel, the failure is searched for on today's.
    if (auto found = use_recorded_kernel(directory, console); !found) console.note(found.error().message);
  }
  run.deterministic.set(true);
  return deterministic::build_kernel_once(console);
}

int print_shrinking(int code, Json object, std::string text, const ShrunkFinding& shrunk, Console& console) {
  for (const auto& [finding, run] : shrunk.others) {
    object["other_findings"].push_back({{"class", finding.detector},
                                        {"cause", finding.cause},
                                        {"signature", finding.signature},
                                        {"sentence", finding.sentence},
                                        {"run", run.string()}});
    text += fmt::format("another finding: {}, in {}\n", harmless_line(finding.cause), run.string());
  }
  Json whole{{"schema", 1},
             {"verdict", code == invalid_exit ? "invalid" : "unknown"},
             {"exit_code", code},
             {"runs", shrunk.runs}};
  whole.update(object);
  console.result(console.json() ? whole.dump(2, ' ', false, Json::error_handler_t::replace) + "\n" : text);
  return interrupts() > 0 ? interrupted_exit : code;
}

int print_faultless(const Finding& finding, const fs::path& directory, const ShrunkFinding& shrunk, Console& console) {
  const std::string reason = "The run failed without any fault, so there is none to remove.";
  const std::string next = "`" + command_on("shrink", directory) + "` finds the operations that prove it.\n";
  return print_shrinking(invalid_exit, {{"reason", reason}, {"decisions", 0}},
                         reason + "\n" + (finding.is_of_nodes() ? "" : next), shrunk, console);
}

int print_not_recurred(const ShrunkFinding& shrunk, Console& console) {
  std::string reason = "the finding did not recur in " + counted(shrunk.decided, "run");
  if (shrunk.decided == 0) reason = "no run had a verdict";
  if (shrunk.runs > shrunk.decided)
    reason += fmt::format("; {} showed nothing: {}", counted(shrunk.runs - shrunk.decided, "run"),
                          harmless_line(shrunk.why_undecided));
  return print_shrinking(unknown_exit, {{"reason", reason}, {"measured", shrunk.decided}, {"failed", 0}},
                         reason + "\nNothing was shrunk.\n", shrunk, console);
}

int print_best(const ShrunkFinding& shrunk, std::size_t faults_before, const fs::path& kept, Console& console) {
  const Reproducer& best = *shrunk.best;
  const std::size_t left = size_of(best.episode);
  const std::string repro = command_on("run", kept / "run.toml");
  const Json object{{"run", kept.string()},
                    {"cause", finding_name(best.findings.front())},
                    {"decisions", left},
                    {"removed", faults_before - std::min(faults_before, left)},
                    {"unit", unit_of(best.episode)},
                    {"rounds", best.rounds},
                    {"injected", size_of(shrunk.injected)},
                    {"schedule", best.faults_text()},
                    {"measured", best.rate.replays},
                    {"failed", best.rate.recurred},
                    {"kinds", runner::packages_of(best.episode)},
                    {"parameters", shrunk.parameters},
                    {"one_minimal", shrunk.is_minimal},
                    {"repro", repro}};
  std::string text = fmt::format("{} of {} {} after {}; {}\n", left, counted(faults_before, unit_of(best.episode)),
                                 left == 1 ? "remains" : "remain", counted(shrunk.runs, "run"),
                                 shrunk.is_minimal ? "it was not seen with fewer" : "fewer may do");
  text += fmt::format("faults: {}\nrate:   {} of {}\n", harmless_line(best.faults_text()), best.rate.recurred,
                      counted(best.rate.replays, "run"));
  if (!shrunk.parameters.empty()) text += fmt::format("needs:  {}\n", harmless_line(join(shrunk.parameters, ", ")));
  text += fmt::format("kept:   {}\nrepro:  {}\n", kept.string(), repro);
  return print_shrinking(invalid_exit, object, text, shrunk, console);
}

// A deterministic run is left as it is, because its replay compares its files.
Result<void> complete_kept_run(const ShrunkFinding& shrunk, const fs::path& kept) {
  if (shrunk.best->run.deterministic()) return {};
  if (auto written = write_file(kept / "schedule.json", to_json(to_value(shrunk.injected)) + "\n"); !written)
    return written;
  return write_finding_file(kept / triage::finding_file, *shrunk.best);
}

}  // namespace

int shrink_live(const Request& asked, Console& console) {
  const fs::path directory = asked.arguments[0];
  const fs::path out = asked.out.is_given() ? fs::path(asked.out()) : directory;
  if (auto may_write = check_output(out, Output::shrunk_run, asked); !may_write)
    return fail(may_write.error(), console);
  auto read = triage::read_recorded_run(directory, asked.finding());
  if (!read) return fail(read.error(), console);
  Reproducer& original = read.value();
  if (original.findings.empty()) {
    console.result("The run does not fail. Nothing to shrink.\n");
    return 0;
  }
  if (strikes_deployment(original.run))
    return fail(Error::bad_input("this run struck a running cluster, which shrinking would do again and again",
                                 "run it with fewer faults or --actions"),
                console);
  if (auto known = original.run.require_secrets(); !known) return fail(known.error(), console);
  original.keep_first_finding();
  const Finding& finding = original.findings.front();
  // With --out, as in a hunt, a run without faults is still replayed for its rate.
  if (size_of(original.episode) == 0 && !asked.out.is_given()) return print_faultless(finding, directory, {}, console);
  if (asked.deterministic() || original.run.deterministic()) {
    if (auto ready = prepare_deterministic(original, directory, console); !ready) return fail(ready.error(), console);
  }
  const auto history = read_history_file((directory / "history.jsonl").string(), {.format = Format::jsonl});
  if (!history) return fail(history.error(), console);

  const std::size_t faults = size_of(original.episode);
  console.phase("shrink", fmt::format("{}  {}", harmless_line(finding_name(finding)),
                                      counted(faults, unit_of(original.episode))));
  const triage::ShrinkBudget budget{.time = asked.time_limit.is_given() ? asked.time_limit() : std::chrono::minutes(10),
                                    .candidates = asked.candidates(),
                                    .at_once = trials_at_once(original.run, asked, console)};
  const FaultTimeline timeline(history.value().history, evident_at(finding));
  const auto shrunk = triage::LiveShrinker(original, timeline, budget, out, console).run();
  if (!shrunk) return fail(shrunk.error(), console);
  if (!shrunk.value().best && faults == 0) return print_faultless(finding, directory, shrunk.value(), console);
  if (!shrunk.value().best) return print_not_recurred(shrunk.value(), console);
  // What was found is printed all the same.
  if (auto written = complete_kept_run(shrunk.value(), out / "shrunk"); !written)
    console.error(written.error().to_string());
  return print_best(shrunk.value(), faults, out / "shrunk", console);
}

}  // namespace faultline::cli
