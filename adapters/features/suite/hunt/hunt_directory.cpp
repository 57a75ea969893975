#include "hunt_directory.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <ranges>

#include "adapters/features/campaign/folder.hpp"
#include "adapters/features/campaign/merging.hpp"
#include "adapters/features/campaign/nights.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/features/suite/planning/order/nights.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

struct ShardState {
  fs::path directory;
  std::string shard;  // "2/4"
  HuntState state;
};

// Of the copies of one shard, only the one that has run longest counts. The order depends on what they record alone.
Result<std::vector<ShardState>> distinct_states(const std::vector<std::string>& shards) {
  std::map<std::set<std::uint64_t>, ShardState> by_parts;
  for (const fs::path directory : shards) {
    const auto header = read_results_header(directory);
    const auto state = header ? read_hunt_state(directory) : header.error();
    if (!state) return state.error();
    ShardState one{directory, header.value().shard, state.value().value_or(HuntState())};
    ShardState& kept = by_parts.try_emplace(header.value().parts(), one).first->second;
    if (one.state.seconds > kept.state.seconds) kept = std::move(one);
  }
  return std::vector(std::from_range, std::views::values(by_parts));
}

// Empty if all shards are there, and each has used up its budget in some try.
std::string why_unfinished(const std::vector<ShardState>& shards) {
  std::map<std::string, bool> is_finished;
  for (const ShardState& one : shards) is_finished[one.shard] |= one.state.is_finished;
  const bool are_all_finished = std::ranges::all_of(std::views::values(is_finished), std::identity());
  is_finished.erase("");
  for (const std::string& shard : std::views::keys(is_finished)) {
    if (!shard.ends_with(fmt::format("/{}", is_finished.size())))
      return fmt::format("Shards are missing: this result has only {}.",
                         fmt::join(std::views::keys(is_finished), ", "));
  }
  return are_all_finished ? "" : "A shard did not use up its budget.";
}

}  // namespace

Result<std::optional<HuntState>> read_hunt_state(const fs::path& directory) {
  const fs::path file = directory / "hunt.json";
  if (std::error_code ignored; !fs::exists(file, ignored)) return std::optional<HuntState>();
  const auto text = read_file(file);
  auto state = text ? hunt_state_from(text.value()) : text.error();
  if (!state)
    return Error::bad_input(fmt::format("{}: {}", file.string(), state.error().message), state.error().remedy);
  return std::optional(std::move(state).value());
}

Result<void> write_hunt_state(const fs::path& directory, const HuntState& state) {
  return write_file(directory / "hunt.json", to_json(state));
}

Result<std::string> write_schedule(const fs::path& directory, const std::string& name, const Schedule& schedule) {
  const fs::path file = directory / "work" / (name + ".json");
  std::error_code ignored;
  fs::create_directories(file.parent_path(), ignored);
  if (auto written = write_file(file, faultline::to_json(to_value(schedule)) + "\n"); !written) return written.error();
  return file.string();
}

std::optional<fs::path> unfinished_hunt_in(const fs::path& parent, const Matrix& matrix, const Shard& shard) {
  for (const fs::path& directory : subdirectories_of(parent) | std::views::reverse) {
    const auto header = read_results_header(directory);
    if (!header || header.value().plan != matrix.hash || header.value().shard != shard.text()) continue;
    if (!header.value().merged.empty() || !header.value().build.difference_from(matrix.build).empty()) continue;
    const auto state = read_hunt_state(directory);
    return state && state.value() && !state.value()->is_finished ? std::optional(directory) : std::nullopt;
  }
  return std::nullopt;
}

Result<CampaignReport> write_hunt_pages(const Matrix& matrix, const HuntState& state, CampaignPages pages,
                                        Progress& console) {
  Circumstances& hunt = pages.circumstances;
  hunt.marks = marks_of(state.suite, suite_results(state.suite, ""));
  hunt.lost_faults = lost_faults(matrix.baseline, state.suite);
  hunt.compare_tests = [&](const Baseline& earlier) { return compare_tests(earlier, state.suite, hunt.marks); };
  hunt.record_tests = [&](PastCampaign& night, const Comparison& comparison) {
    record_cases(night, state.suite, hunt.marks, comparison);
  };
  hunt.amend = [&](CampaignReport& report) { state.amend(report); };
  return write_campaign_pages(matrix, pages, console);
}

Result<CampaignReport> merge_hunts(Matrix plan, const std::vector<std::string>& shards, CampaignPages pages,
                                   Progress& console) {
  const auto states = distinct_states(shards);
  const auto header = states ? read_results_header(pages.out) : states.error();
  if (!header) return header.error();
  HuntState merged;
  std::map<std::string, fs::path> bundles;  // the shard with the best example, by the id of its finding
  for (const auto& [directory, shard, state] : states.value()) {
    merged.merge(state);
    for (const auto& [id, finding] : state.findings) {
      if (merged.findings.at(id).directory == finding.directory) bundles[id] = directory;
    }
  }
  for (const auto& [id, shard] : bundles) {
    if (auto copied = copy_tree(shard / "findings" / id, pages.out / "findings" / id); !copied) return copied.error();
  }
  pages.circumstances.stopped = why_unfinished(states.value());
  merged.is_finished = pages.circumstances.stopped.empty();
  plan.baseline = baseline_of(nights_before(header.value(), pages.history, plan.name));
  if (auto written = write_hunt_state(pages.out, merged); !written) return written.error();
  return write_hunt_pages(plan, merged, pages, console);
}

}  // namespace faultline::campaign
