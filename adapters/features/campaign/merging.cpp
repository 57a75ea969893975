#include "merging.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "adapters/live/leftovers/mounts.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "attempt.hpp"
#include "folder.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

// Only a merge may be replaced, since it has no runs of its own. Those of earlier versions name neither shard nor build.
Result<void> prepare_output(const Matrix& plan, const std::string& toml, const fs::path& out) {
  const auto there = is_present(out / "results.jsonl") ? read_results_header(out) : ResultsHeader{.plan = plan.hash};
  if (!there) return there.error();
  const ResultsHeader& header = there.value();
  const bool is_merge = !header.merged.empty() || (header.shard + header.build.programs + header.build.sources).empty();
  if (!is_merge || header.plan != plan.hash)
    return Error::bad_input(fmt::format("{}: this directory has the results of {}, which the merge would replace",
                                        out.string(), is_merge ? "another plan" : "its own runs"),
                            "name another directory with --out");
  for (const char* name : {"runs", "findings"}) {
    if (auto removed = live::remove_tree(out / name); !removed) return removed;
  }
  if (auto made = make_output_directory(out / "runs"); !made) return made;
  return write_file(out / "campaign.toml", toml);
}

// The same for the copies of one attempt, even if two attempts began in one second.
std::string fingerprint_of(const fs::path& attempt, const fs::path& run) {
  std::error_code ignored;
  return fmt::format("{} {} {}", run.lexically_relative(attempt).string(),
                     fs::file_size(run / "history.jsonl", ignored), read_file(run / "clock.json").value_or(""));
}

// Each distinct attempt at a run gets the next number, and the records of its shard follow it.
Result<void> copy_attempts(const Matrix& plan, std::vector<Attempts>& shards, const fs::path& out) {
  std::map<std::pair<std::string, std::string>, fs::path> copies;  // by run and fingerprint
  std::uint64_t bytes = 0;
  for (Attempts& shard : shards) {
    std::map<fs::path, fs::path> moved;
    for (const fs::path& directory : subdirectories_of(fs::path(shard.directory) / "runs")) {
      const std::optional<RunSpec> run = run_named(plan, directory.filename());
      for (const fs::path& attempt : run ? subdirectories_of(directory) : std::vector<fs::path>()) {
        const RecordedAttempt recorded = read_attempt(plan, run.value(), attempt);
        const fs::path base = fs::path("runs") / directory.filename();
        const auto [copy, is_new] = copies.try_emplace({base, fingerprint_of(attempt, recorded.run)});
        if (is_new) bytes += folder_bytes(attempt);
        if (is_new && (bytes <= plan.budget.disk || recorded.failure || recorded.is_unchecked))
          copy->second = base / std::to_string(attempts_of(out, directory.filename()).size() + 1);
        moved[base / attempt.filename()] = copy->second;
        // One copy of an attempt may have been checked or shrunk since the other was made.
        const bool is_wanted = !copy->second.empty() && (is_new || recorded.failure);
        if (auto copied = is_wanted ? copy_tree(attempt, out / copy->second) : Result<void>(); !copied) return copied;
      }
    }
    for (Record& record : shard.records) {
      std::string& path = record.measured.directory;
      for (fs::path attempt = path; attempt.has_relative_path(); attempt = attempt.parent_path()) {
        if (!moved.contains(attempt)) continue;
        path = moved.at(attempt).empty() ? "" : moved.at(attempt).string() + path.substr(attempt.native().size());
        break;
      }
    }
  }
  return {};
}

}  // namespace

Result<void> spare_shards(const std::vector<std::string>& shards, const fs::path& out) {
  std::error_code ignored;
  for (const std::string& shard : shards) {
    const fs::path below = fs::relative(shard, out, ignored);
    if (below == "." || (!below.empty() && (*below.begin() == "runs" || *below.begin() == "findings")))
      return Error::bad_input(shard + ": the merged result would replace this shard",
                              "name another directory with --out");
  }
  return {};
}

Result<void> copy_tree(const fs::path& from, const fs::path& to) {
  std::error_code error;
  if (!fs::exists(from, error)) return {};
  fs::create_directories(to, error);
  if (!error)
    fs::copy(from, to,
             fs::copy_options::recursive | fs::copy_options::overwrite_existing | fs::copy_options::skip_symlinks,
             error);
  if (!error) return {};
  return Error::environment(fmt::format("{}: cannot copy it: {}", from.string(), error.message()),
                            "check that there is disk space");
}

Result<void> merge_attempts(const Matrix& plan, const std::string& toml, std::vector<Attempts> shards,
                            const fs::path& out) {
  const auto header = merged_header(shards);
  if (!header) return header.error();
  // A merge that is killed must still be one, so that the same command may replace it.
  std::string text = results_header(header.value(), plan.name);
  if (auto prepared = prepare_output(plan, toml, out); !prepared) return prepared.error();
  if (auto written = write_file(out / "results.jsonl", text); !written) return written.error();
  std::ranges::sort(shards, {}, [](const Attempts& one) { return std::pair(one.header.began, one.header.parts()); });
  if (auto copied = copy_attempts(plan, shards, out); !copied) return copied.error();
  std::set<std::pair<std::string, std::string>> lines;  // by run
  for (Attempts& shard : shards) {
    for (Record& record : shard.records) lines.emplace(std::pair{record.run, to_line(std::move(record), true)});
  }
  for (const auto& [run, line] : lines) text += line;
  return write_file(out / "results.jsonl", text);
}

}  // namespace faultline::campaign
