#include "hunt_directory.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <fstream>

#include "adapters/features/campaign/attempt.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/features/suite/planning/order/nights.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "adapters/platform/read_file.hpp"
#include "history/base/parse_number.hpp"
#include "history/notes/stored_fields.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

// Its header, if it is a hunt of this plan.
Result<ResultsHeader> header_in(const fs::path& directory, Matrix plan) {
  plan.runs.clear();
  if (auto added = add_recorded_runs(plan, directory); !added) return added.error();
  const auto index = index_results(directory / "results.jsonl", plan);
  return index ? Result<ResultsHeader>(index.value().header) : index.error();
}

// Adds the failures among the runs that were in progress when a shard was stopped or killed. Only their copies in the
// merged directory are checked, so that the shards stay as they are.
std::vector<Record> add_interrupted_failures(Matrix& matrix, const CampaignPages& pages) {
  std::vector<Record> failures;
  for (const auto& [number, left] : unlisted_runs(matrix, pages.out)) {
    std::optional<Record> failure = unlisted_failure(matrix, left, pages.out, pages.renew_run);
    if (!failure) continue;
    const RunSpec spec = unplanned_run(matrix, failure->printed_directory);
    failure->planned = {spec.seed, interrupted_stage, spec.options};
    add_planned_run(matrix, *failure);
    failures.push_back(std::move(*failure));
  }
  return failures;
}

}  // namespace

Result<void> copy_tree(const fs::path& from, const fs::path& to) {
  std::error_code error;
  if (!fs::exists(from, error) || fs::equivalent(from, to, error)) return {};
  fs::create_directories(to, error);
  if (!error)
    fs::copy(from, to,
             fs::copy_options::recursive | fs::copy_options::overwrite_existing | fs::copy_options::skip_symlinks,
             error);
  if (!error) return {};
  return Error::environment(fmt::format("{}: cannot copy it: {}", from.string(), error.message()),
                            "check that there is disk space");
}

Result<std::vector<Record>> add_recorded_runs(Matrix& matrix, const fs::path& directory) {
  std::vector<Record> records;
  std::ifstream file(directory / "results.jsonl", std::ios::binary);
  std::string line;
  std::getline(file, line);
  // index_results() reports a line that is no run of a hunt, and a last line without its end does not count.
  while (std::getline(file, line) && !file.eof()) {
    auto record = record_from(line);
    if (!record || !record.value().planned) continue;
    add_planned_run(matrix, record.value());
    records.push_back(std::move(record).value());
  }
  if (file.bad()) return Error::environment((directory / "results.jsonl").string() + ": cannot read it");
  return records;
}

RunSpec unplanned_run(const Matrix& matrix, const fs::path& run) {
  const Value verdict = json_or_null(read_file(run / "verdict.json"));
  RunSpec spec{.target = matrix.hunt->target,
               .seed = stored_fields::as_count(verdict.get("seed")),
               .options = matrix.targets[matrix.hunt->target].options};
  spec.options["workload"] = stored_fields::as_string(verdict.get("workload"));
  spec.options.erase("nemesis");
  return spec;
}

std::multimap<std::uint64_t, RunSpec> unlisted_runs(const Matrix& matrix, const fs::path& directory) {
  std::set<std::string> ids;
  std::error_code error;
  for (fs::directory_iterator at(directory / "runs", error), end; !error && at != end; at.increment(error))
    ids.insert(at->path().filename().string());
  for (const RunSpec& run : matrix.runs) ids.erase(run.id);
  std::multimap<std::uint64_t, RunSpec> runs;
  for (const std::string& id : ids) {
    const auto number = parse_number<std::uint64_t>(id.substr(0, id.find('-')));
    if (number) runs.emplace(*number, unplanned_run(matrix, directory / "runs" / id))->second.id = id;
  }
  return runs;
}

Result<std::optional<HuntState>> read_hunt_state(const fs::path& directory) {
  const fs::path file = directory / "hunt.json";
  if (std::error_code ignored; !fs::exists(file, ignored)) return std::optional<HuntState>();
  const auto text = read_file(file);
  auto state = text ? hunt_state_from(text.value()) : text.error();
  if (!state)
    return Error::bad_input(fmt::format("{}: {}", file.string(), state.error().message), state.error().remedy);
  return std::optional(std::move(state).value());
}

Result<void> write_hunt_state(const fs::path& directory, const HuntState& state, const FindingTally& tally) {
  return write_file(directory / "hunt.json", to_json(state, tally));
}

Result<std::string> write_schedule(const fs::path& directory, const std::string& name, const Schedule& schedule) {
  const fs::path file = directory / "work" / (name + ".json");
  std::error_code ignored;
  fs::create_directories(file.parent_path(), ignored);
  if (auto written = write_file(file, faultline::to_json(to_value(schedule)) + "\n"); !written) return written.error();
  return file.string();
}

std::optional<fs::path> unfinished_hunt_in(const fs::path& parent, const Matrix& matrix, const Shard& shard) {
  std::set<fs::path, std::greater<>> directories;
  std::error_code error;
  for (fs::directory_iterator at(parent, error), end; !error && at != end; at.increment(error))
    directories.insert(at->path());
  for (const fs::path& directory : directories) {
    const auto header = header_in(directory, matrix);
    if (!header || header.value().shard != shard.text() || !header.value().has_tested(matrix)) continue;
    const auto state = read_hunt_state(directory);
    return state && state.value() && !state.value()->is_finished ? std::optional(directory) : std::nullopt;
  }
  return std::nullopt;
}

Result<CampaignReport> write_hunt_pages(const Matrix& matrix, const HuntState& state, CampaignPages pages,
                                        Progress& console) {
  auto results = index_results(pages.out / "results.jsonl", matrix);
  if (!results) return results.error();
  pages.marks = marks_of(state.suite, suite_results(state.suite, ""));
  pages.lost_faults = lost_faults(matrix.baseline, state.suite);
  pages.compare_tests = [&](const Baseline& earlier) { return compare_tests(earlier, state.suite, pages.marks); };
  pages.record_tests = [&](PastCampaign& night, const Comparison& comparison) {
    record_cases(night, state.suite, pages.marks, comparison);
  };
  pages.amend = [&](CampaignReport& report) { state.amend(report, pages.out.string()); };
  return write_campaign_pages(matrix, {{pages.out, std::move(results).value()}}, pages, console);
}

Result<MergedHunt> merge_hunts(Matrix& matrix, const std::vector<std::string>& shards, const CampaignPages& pages) {
  const fs::path& out = pages.out;
  HuntState merged{.is_finished = true};
  std::set<fs::path> taken;
  std::set<std::string> parts;  // "2/4"
  ResultsHeader whole;
  std::vector<Record> all_records;
  for (const fs::path shard : shards) {
    const auto header = header_in(shard, matrix);
    if (!header) return header.error();
    if (std::error_code ignored; !taken.insert(fs::weakly_canonical(shard, ignored)).second) continue;
    if (!header.value().shard.empty()) parts.insert(header.value().shard);
    whole.add_shard(header.value());
    const auto records = add_recorded_runs(matrix, shard);
    if (!records) return records.error();
    std::ranges::copy(records.value(), std::back_inserter(all_records));
    const auto state = read_hunt_state(shard);
    if (!state) return state.error();
    const HuntState theirs = state.value().value_or(HuntState());
    merged.merge(theirs);
    merged.is_finished = merged.is_finished && theirs.is_finished;
    if (auto copied = copy_tree(shard / "runs", out / "runs"); !copied) return copied.error();
    for (const auto& [id, finding] : theirs.findings) {
      if (merged.findings.at(id).directory != finding.directory) continue;
      const fs::path from = shard / "findings" / id, to = out / "findings" / id;
      if (std::error_code ignored; !fs::equivalent(from, to, ignored)) fs::remove_all(to, ignored);
      if (auto copied = copy_tree(from, to); !copied) return copied.error();
    }
  }
  all_records.append_range(add_interrupted_failures(matrix, pages));
  std::string lines;
  for (const Record& record : all_records) lines += to_line(record, true);
  std::string why_unfinished = merged.is_finished ? "" : "A shard did not use up its budget.";
  for (const std::string& part : parts) {
    if (!part.ends_with(fmt::format("/{}", parts.size())))
      why_unfinished = fmt::format("Shards are missing: this result has only {}.", fmt::join(parts, ", "));
  }
  merged.is_finished = why_unfinished.empty();
  if (auto written = write_file(out / "results.jsonl", results_header(whole, matrix.name) + lines); !written)
    return written.error();
  matrix.baseline = baseline_of(campaigns_before(whole.began, pages.history, matrix.name, nullptr));
  FindingTally tally(matrix, whole.began.substr(0, 10), out.string());
  for (const Record& record : all_records) tally.add(record);
  if (auto written = write_hunt_state(out, merged, tally); !written) return written.error();
  return MergedHunt{std::move(merged), std::move(why_unfinished)};
}

}  // namespace faultline::campaign
