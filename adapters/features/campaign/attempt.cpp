#include "attempt.hpp"

#include <faultline/formats.hpp>

#include <utility>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

std::vector<fs::path> subdirectories_of(const fs::path& directory) {
  std::vector<fs::path> found;
  std::error_code error, ignored;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->is_directory(ignored) && !at->is_symlink(ignored)) found.push_back(at->path());
  }
  return found;
}

// A run that is killed does not print where it is.
fs::path run_directory_in(const fs::path& attempt) {
  std::error_code ignored;
  for (const fs::path& named : subdirectories_of(attempt)) {
    for (const fs::path& run : subdirectories_of(named)) {
      if (fs::exists(run / "run.toml", ignored)) return run;
    }
  }
  return {};
}

Value object_of(const std::string& json) {
  const auto parsed = parse_json(json);
  return parsed && parsed.value().is_map() ? parsed.value() : Value::map({});
}

std::string verdict_in(const fs::path& run) {
  auto text = read_file(run / "verdict.json");
  return text ? std::move(text).value() : "";
}

bool is_without_finding(const Value& verdict) {
  const bool was_checked = verdict.get("search_verdict").is_string() && verdict.get("keys_unknown") == Value(0);
  return was_checked && verdict.get("verdict") != Value("invalid");
}

void mark_as_partial(Record& record) {
  record.is_partial = true;
  for (Finding& finding : record.findings) finding.sentence += " The run was broken off, so its history is partial.";
}

}  // namespace

RecordedAttempt read_attempt(const Matrix& matrix, const RunSpec& spec, const fs::path& attempt) {
  if (matrix.simulated(spec)) return {};  // It fails again whenever it is run.
  const fs::path run = run_directory_in(attempt);
  if (run.empty()) return {};
  const std::string text = verdict_in(run);
  const Value verdict = object_of(text);
  Record record = read_outcome(matrix, spec, 1, text);
  if (record.outcome == Outcome::invalid) {
    if (verdict.get("ending") != Value("judged")) mark_as_partial(record);
    record.vacuous = false;  // Its finding has stopped the faults.
    record.printed_directory = run.string();
    if (spec.options.contains("system")) record.measured.system = path_from_here(spec.options.at("system"));
    return {.run = run, .failure = std::move(record)};
  }
  std::error_code error;
  const bool has_history = fs::file_size(run / "history.jsonl", error) > 0 && !error;
  return {.run = run, .is_unchecked = has_history && !is_without_finding(verdict)};
}

RunSpec with_seed_of(const fs::path& run, RunSpec spec) {
  if (std::exchange(spec.has_fresh_seed, false))
    spec.seed = stored_fields::as_count(object_of(verdict_in(run)).get("seed"));
  return spec;
}

std::vector<fs::path> attempts_of(const fs::path& campaign, const RunSpec& spec) {
  std::vector<fs::path> attempts;
  const auto next = [&] { return campaign / "runs" / spec.id / std::to_string(attempts.size() + 1); };
  for (std::error_code ignored; fs::exists(next(), ignored);) attempts.push_back(next());
  return attempts;
}

std::optional<Record> unlisted_failure(const Matrix& matrix, const RunSpec& spec, const fs::path& campaign,
                                       const std::function<void(const fs::path&)>& check) {
  for (const fs::path& attempt : attempts_of(campaign, spec)) {
    RecordedAttempt recorded = read_attempt(matrix, spec, attempt);
    if (recorded.is_unchecked && check) {
      check(recorded.run);
      recorded = read_attempt(matrix, spec, attempt);
    }
    if (!recorded.failure) continue;
    recorded.failure->measured.directory = recorded.run.lexically_relative(campaign).string();
    return recorded.failure;
  }
  return std::nullopt;
}

}  // namespace faultline::campaign
