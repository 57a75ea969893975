#include "attempt.hpp"

#include <faultline/formats.hpp>

#include <algorithm>

#include "adapters/platform/outputs.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "history/base/parse_number.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;
using stored_fields::as_string;

// A run that is killed does not print where it is. A merge by version 0.9 may have put several into one attempt.
std::vector<fs::path> run_directories_in(const fs::path& attempt) {
  std::vector<fs::path> runs;
  for (const fs::path& named : subdirectories_of(attempt)) runs.append_range(subdirectories_of(named));
  std::erase_if(runs, [](const fs::path& run) { return !is_present(run / "run.toml"); });
  return runs;
}

bool is_without_finding(const Value& verdict) {
  const bool was_checked = verdict.get("search_verdict").is_string() && verdict.get("keys_unknown") == Value(0);
  return was_checked && verdict.get("verdict") != Value("invalid");
}

void mark_as_partial(Record& record) {
  record.is_partial = true;
  for (Finding& finding : record.findings) finding.sentence += " The run was broken off, so its history is partial.";
}

// The scenario is written before the verdict, and names the detector that fired first.
std::optional<Record> simulated_failure(const RunSpec& spec, const fs::path& run) {
  const auto scenario = parse_json(read_file(run / "simulation.json").value_or("")).value_or({});
  const std::string detector = as_string(scenario.get("expect").get("signature"));
  if (detector.empty()) return std::nullopt;
  const RunOutcome outcome = runner::StoredRun(run).outcome();
  std::vector<std::string> detectors{detector};
  std::string sentence = as_string(scenario.get("shows"));
  for (const Finding& finding : outcome.findings) {
    const std::string name = finding.origin == Origin::simulator ? finding.detector : "H:" + finding.detector;
    if (name == detector) sentence = finding.sentence;
    if (!std::ranges::contains(detectors, name)) detectors.push_back(name);
  }
  return Record{.index = spec.index,
                .run = spec.id,
                .outcome = Outcome::invalid,
                .findings = simulated_findings(detectors, sentence),
                .sentence = sentence};
}

RecordedAttempt read_run(const Matrix& matrix, const RunSpec& spec, const fs::path& run) {
  if (matrix.simulated(spec)) return {.run = run, .failure = simulated_failure(spec, run)};
  const runner::StoredRun stored(run);
  Record record = record_of_verdict(matrix, spec, 1, stored.verdict());
  if (record.outcome == Outcome::invalid) {
    if (stored.verdict().get("ending") != Value("judged")) mark_as_partial(record);
    record.vacuous = false;  // Its finding has stopped the faults.
    record.printed_directory = run.string();
    if (spec.options.contains("system")) record.measured.system = path_from_here(spec.options.at("system"));
    return {.run = run, .failure = std::move(record)};
  }
  std::error_code error;
  const bool has_history = fs::file_size(run / "history.jsonl", error) > 0 && !error;
  // A run that was killed in its first moments may have recorded only the logs of its nodes.
  const bool has_begun = has_history || (!stored.has_verdict() && fs::exists(run / "clock.json", error));
  return {.run = run, .is_unchecked = has_begun && !is_without_finding(stored.verdict())};
}

std::optional<Record> failure_in(const Matrix& plan, const RunSpec& spec, const fs::path& run, const RenewRun& check) {
  RecordedAttempt recorded = read_run(plan, spec, run);
  if (recorded.is_unchecked && check) {
    check(run);
    recorded = read_run(plan, spec, run);
  }
  if (recorded.failure && plan.hunt) {
    const RunSpec unplanned = unplanned_run(plan, run);
    recorded.failure->planned = {unplanned.seed, interrupted_stage, unplanned.options};
  }
  return recorded.failure;
}

}  // namespace

RecordedAttempt read_attempt(const Matrix& matrix, const RunSpec& spec, const fs::path& attempt) {
  RecordedAttempt recorded;
  for (const fs::path& run : run_directories_in(attempt)) {
    if (!recorded.failure) recorded = read_run(matrix, spec, run);
  }
  return recorded;
}

std::vector<fs::path> subdirectories_of(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code error, ignored;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->is_directory(ignored) && !at->is_symlink(ignored)) found.push_back(at->path());
  }
  std::ranges::sort(found);
  return found;
}

std::vector<fs::path> attempts_of(const fs::path& campaign, const std::string& id) {
  std::vector<fs::path> attempts;
  const auto next = [&] { return campaign / "runs" / id / std::to_string(attempts.size() + 1); };
  while (is_present(next())) attempts.push_back(next());
  return attempts;
}

RunSpec unplanned_run(const Matrix& matrix, const fs::path& run) {
  const runner::StoredRun stored(run);
  RunSpec spec{.target = matrix.hunt->target,
               .seed = stored_fields::as_count(stored.verdict().get("seed")),
               .options = matrix.targets[matrix.hunt->target].options};
  spec.options["workload"] = as_string(stored.verdict().get("workload"));
  spec.options.erase("nemesis");
  return spec;
}

// An id begins with the number of its run, or in a suite with a time.
std::optional<RunSpec> run_named(const Matrix& plan, const std::string& id) {
  const std::size_t index = parse_number<std::size_t>(id.substr(0, id.find('-'))).value_or(0) - 1;
  if (!plan.hunt)
    return index < plan.runs.size() && plan.runs[index].id == id ? std::optional(plan.runs[index]) : std::nullopt;
  RunSpec spec{
      .index = index, .id = id, .target = plan.hunt->target, .options = plan.targets[plan.hunt->target].options};
  spec.options.erase("nemesis");
  return spec;
}

void add_unlisted_failures(Attempts& attempts, const Matrix& plan, const RenewRun& check) {
  std::map<std::string, std::vector<Finding>> listed;  // by run
  std::set<std::string> listed_directories;
  for (const Record& record : attempts.records) {
    listed[record.run].append_range(record.findings);
    if (!record.is_unchecked) listed_directories.insert(record.measured.directory);
  }
  for (const fs::path& directory : subdirectories_of(fs::path(attempts.directory) / "runs")) {
    const std::optional<RunSpec> spec = run_named(plan, directory.filename());
    if (!spec) continue;
    for (const fs::path& attempt : subdirectories_of(directory)) {
      for (const fs::path& run : run_directories_in(attempt)) {
        const std::string path = run.lexically_relative(attempts.directory);
        // The check of a listed run has had its time.
        std::optional<Record> failure =
            failure_in(plan, *spec, run, listed_directories.contains(path) ? nullptr : check);
        const auto is_listed = [&](const Finding& finding) { return find_same(listed[spec->id], finding) != nullptr; };
        if (!failure || std::ranges::all_of(failure->findings, is_listed)) continue;
        failure->measured.directory = path;
        attempts.records.push_back(std::move(*failure));
      }
    }
  }
}

}  // namespace faultline::campaign
