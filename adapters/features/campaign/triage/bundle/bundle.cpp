#include "bundle.hpp"

#include <faultline/formats.hpp>
#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include "adapters/live/message_log.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "adapters/run/model_program/command.hpp"
#include "adapters/run/record/conclude.hpp"
#include "adapters/run/record/run_info.hpp"
#include "bundler.hpp"
#include "finding_file.hpp"
#include "history/base/phrases.hpp"
#include "reports/stored/versions.hpp"

namespace faultline::triage {
namespace {

namespace fs = std::filesystem;

// An indented block is code in Markdown, whatever it holds.
std::string as_block(const std::vector<std::string>& lines) {
  std::string block;
  for (const std::string& line : lines) block += "    " + harmless_line(line) + "\n";
  return block;
}

std::string account_of(const Finding& finding, const RunInfo& run, const FindingAccount& account,
                       const Bundler& bundler) {
  std::vector<std::string> facts{"cause: " + finding.cause, "class: " + finding.detector, "system: " + run.target,
                                 fmt::format("nodes: {}, clients: {}, workload: {}, seed: {}", run.nodes,
                                             run.concurrency, run.workload, run.seed)};
  for (const auto& [name, version] : stored::versions_with_remarks(run)) facts.push_back(name + ": " + version);
  std::string text = "# A finding of Faultline\n\n" + as_block({finding.sentence}) +
                     "\nFaultline injects faults into a cluster, records what its clients see, and checks that record. "
                     "This behaviour was\n"
                     "observed. Whether it is a bug depends on what the system promises.\n" +
                     "\n## Steps\n\nTimes count from the first operation.\n\n" +
                     as_block(runner::numbered_steps(account));
  if (!account.episode.empty()) text += "\nThe last episode before it was:\n\n" + as_block({account.episode});
  std::vector<std::string> trials;
  for (const FindingAccount::Trial& trial : account.trials) trials.push_back(trial.change + ": " + trial.result);
  if (account.trials.empty()) trials.emplace_back("It has not recurred in a replay yet.");
  const bool has_tried_variants = account.trials.size() > 1;
  text += (has_tried_variants ? "\n## What it depends on\n\n" : "\n## How often it recurs\n\n") + as_block(trials);
  for (const FindingAccount::Clue& clue : account.clues) text += "\n## " + clue.title + "\n\n" + as_block(clue.lines);
  text += "\n## Setup\n\n" + as_block(facts);
  if (!finding.evidence.empty()) text += "\n## Evidence\n\n" + as_block(finding.evidence);
  if (!finding.stack.empty()) text += "\n## Stack\n\n" + as_block(finding.stack);
  if (!finding.consequences.empty()) text += "\n## Consequences\n\n" + as_block(finding.consequences);
  text += R"(
## Repeating it

In this directory; a live run repeats its faults but not its timing, so it may take several tries:

    faultline replay . --tries 5

That runs the copy in `system/`, if there is one. The copy has no compiled programs, so on another machine build them
and name your description with `--system FILE.toml`. After a fix, test your own with `--system` or `--binary`:

    faultline replay . --confirm

## Files

| file | |
|---|---|
| `report.html` | the explanation, with the timeline and the logs; it needs no network |
| `minimal.jsonl`, `certificate.json` | for an anomaly: the few operations that show it, and the proof for `faultline verify` |
| `history.jsonl` | every operation and fault |
| `schedule.json`, `run.toml` | the faults before the finding, and all options |
| `finding.toml` | what `replay` runs and looks for, and how often that recurred |
| `description.toml`, `system/` | for a described system: how its nodes were started, and its client |
| `nodes/`, `clients/` | logs |

Passwords and tokens that Faultline could recognise by their names are replaced by asterisks. Host names and paths are not.
)";
  if (!bundler.left_out().empty()) text += "\nThese files are left out:\n\n" + as_block(bundler.left_out());
  if (!bundler.unlisted().empty())
    text += "\nThe system may also need these, which its description does not list under `files`:\n\n" +
            as_block(bundler.unlisted());
  return text;
}

// Writes the pages of the copy, about the wanted finding, which is then the first. They name `out` as their directory.
Result<runner::FinishedRun> write_pages_about(Finding wanted, const Reproducer& source, const fs::path& copy,
                                              const BundleRequest& request, Progress& console) {
  const fs::path& out = request.out;
  const auto directory = runner::RunDirectory::open(copy);
  const auto options = directory ? read_stored_request(copy / "run.toml") : directory.error();
  if (!options) return options.error();
  Command repeat{"replay", whole_path(out)};
  if (options.value().system.is_given()) repeat.system = path_from_here(original_description(copy));
  if (!options.value().deterministic()) repeat.options = {"--confirm"};
  runner::RunConfig config = cli::recorded_config(options.value());
  if (options.value().system.is_given())
    config.check.shown_model_program = model::located(options.value().model_program(), out / "system");
  const auto write_pages = [&](const std::string& cause) {
    return runner::conclude_recorded(
        config, directory.value(), console, {},
        {.focus = cause, .directory = out.string(), .repeat = repeat, .trials = source.trials()});
  };
  auto run = write_pages(wanted.cause);
  if (!run) return run;
  // Version 0.1 recorded no cause, and masking may have changed one.
  const std::vector<Finding>& findings = run.value().outcome.findings;
  if (find_same(findings, wanted) == nullptr) wanted.cause.clear();
  const Finding* found = find_same(findings, wanted);
  if (const auto alike = std::ranges::find(findings, wanted.detector, &Finding::detector);
      found == nullptr && alike != findings.end())
    found = &*alike;
  if (found == nullptr) found = source.recurrence_in(findings);
  if (found == nullptr)
    return Error::environment("the copy of the run does not have the finding",
                              "a secret may also occur as a value in its history, where masking changed it");
  if (found != &findings.front()) return write_pages(found->cause);
  return run;
}

// The faults and the rate are those of `source`; the options and the finding are the copy's, which are masked.
// Returns the faults in words.
Result<std::string> write_reproducer(const Reproducer& source, const History& history, const Bundler& bundler,
                                     const fs::path& copy) {
  auto read = read_recorded_run(copy, "");
  if (!read) return read.error();
  Reproducer& saved = read.value();
  saved.keep_first_finding();
  if (saved.run.deterministic()) return saved.faults_text();  // its replay is exact, and compares its files
  cut_at_finding(saved, FaultTimeline(history, evident_at(saved.findings.front())));
  if (auto written = write_file(copy / "schedule.json", to_json(to_value(saved.episode)) + "\n"); !written)
    return written.error();
  for (const Finding& other : source.companions) saved.add_companion({.cause = bundler.masked(other.cause)});
  // A rate holds only for the faults with which it was measured.
  if (source.rate.recurred > 0) {
    const auto masked = parse_json(bundler.masked_json(to_json(to_value(source.episode))));
    auto episode = masked ? schedule_from_value(masked.value(), {}) : masked.error();
    if (!episode) return episode.error();
    saved.episode = std::move(episode).value();
    saved.rounds = source.rounds;
    saved.rate = source.rate;
    saved.rate_on_images = source.rate_on_images;
    saved.dependence = source.dependence;
    saved.run.time_limit = source.run.time_limit;
  }
  // The repetitions that make a replay likelier to succeed were not part of the run.
  std::string faults = saved.faults_text();
  if (source.rate.recurred == 0) lead_with_last_episode(saved);
  for (const std::string& action : source.may_refuse) saved.may_refuse.insert(bundler.masked(action));
  saved.learn_from(history, evident_at(saved.findings.front()));
  saved.steps = source.steps.empty() ? steps_before(history, evident_at(saved.findings.front())) : source.steps;
  if (auto written = write_finding_file(copy / finding_file, saved); !written) return written.error();
  return faults;
}

// Of the copy, so that its words are masked too.
Result<Bundle> write_account(const Reproducer& source, const Bundler& bundler, const fs::path& copy,
                             const BundleRequest& request, Progress& console) {
  Finding wanted = source.findings.front();
  wanted.cause = bundler.masked(wanted.cause);
  const auto run = write_pages_about(wanted, source, copy, request, console);
  if (!run) return run.error();
  const auto& [outcome, history, report] = run.value();
  if (interrupts() > 0) return Error::environment("bundling was interrupted");
  if (!report.unwritten.empty()) return Error::environment(report.unwritten.front());
  const auto faults = write_reproducer(source, *history, bundler, copy);
  if (!faults) return faults.error();
  const Finding& finding = outcome.findings.front();
  const auto steps = runner::numbered_steps(report.account);
  if (auto written = write_file(copy / "README.md", account_of(finding, *report.run, report.account, bundler));
      !written)
    return written.error();
  return Bundle{finding, faults.value(), steps};
}

// A bundle is where users add their notes. Some names belong to a bundle although not each one has them.
void keep_added_files(const fs::path& old, const fs::path& out) {
  std::vector<std::string_view> optional{"minimal.jsonl", "certificate.json", "clock.json", "progress.json",
                                         "console.log",   "system",           "nodes",      "clients"};
  optional.insert(optional.end(), {systems::record_file, runner::given_schedule_file, finding_file});
  optional.insert(optional.end(), std::begin(live::message_files), std::end(live::message_files));
  std::error_code error, ignored;
  std::vector<fs::path> names;
  for (fs::directory_iterator at(old, error), end; !error && at != end; at.increment(error))
    names.push_back(at->path().filename());
  for (const fs::path& name : names) {
    if (!std::ranges::contains(optional, std::string_view(name.native())) && !fs::exists(out / name, ignored))
      fs::rename(old / name, out / name, ignored);
  }
}

// What was at `out` is removed only once the new bundle stands in its place.
Result<void> put_in_place(const fs::path& copy, const fs::path& out) {
  const fs::path old = copy.string() + ".old";
  std::error_code error, ignored;
  if (fs::exists(out, ignored)) fs::rename(out, old, error);
  if (!error) fs::rename(copy, out, error);
  if (error) {
    fs::rename(old, out, ignored);
    return Error::environment(fmt::format("{}: cannot replace it: {}", out.string(), error.message()));
  }
  keep_added_files(old, out);
  fs::remove_all(old, ignored);
  return {};
}

}  // namespace

Result<Bundle> write_bundle(const BundleRequest& request, Progress& console) {
  const auto recorded = read_stored_request(request.run / "run.toml");
  auto source = recorded ? read_reproducer(request.run, request.finding) : recorded.error();
  if (!source) return source.error();
  if (source.value().findings.empty())
    return Error::bad_input(request.run.string() + ": this run has no finding", "name a run that was invalid");
  source.value().keep_first_finding();
  const fs::path& out = request.out;
  std::error_code ignored;
  const bool is_taken = fs::exists(out, ignored) && !(fs::is_directory(out, ignored) && fs::is_empty(out, ignored));
  if (is_taken && !(request.replaces && is_bundle(out)))
    return Error::bad_input(
        out.string() + " already exists",
        is_bundle(out) ? "add --replace, or name another directory with --out" : "name another directory with --out");
  // With --replace it is written beside its place, so that `out` is never half a bundle.
  const fs::path place = (fs::weakly_canonical(fs::absolute(out), ignored) / "").parent_path();
  const fs::path copy = request.replaces ? place.parent_path() / fmt::format(".bundle-{:x}", random_seed()) : out;
  Bundler bundler(request.run, copy, recorded.value());
  const auto copied = bundler.copy();
  auto told = copied ? write_account(source.value(), bundler, copy, request, console) : copied.error();
  if (auto placed = told && copy != out ? put_in_place(copy, place) : Result<void>(); !placed) told = placed.error();
  if (!told) fs::remove_all(copy, ignored);
  if (told && !bundler.unlisted().empty())
    console.note(fmt::format(
        "warning: the bundle lacks {}; if the system needs them, list them under `files` in its description",
        harmless_line(join(bundler.unlisted(), ", "))));
  if (const auto& damage = bundler.damage(); told && damage)
    console.note("warning: the bundle cannot be replayed until its description is repaired: " + damage->message);
  return told;
}

}  // namespace faultline::triage
