// faultline merge: one result of many directories, the same whatever the split and the order.
#include <fmt/format.h>

#include "adapters/cli/commands.hpp"
#include "adapters/features/campaign/folder.hpp"
#include "adapters/features/campaign/merging.hpp"
#include "adapters/options/output_options.hpp"
#include "adapters/platform/read_file.hpp"
#include "history/base/phrases.hpp"
#include "merge_command.hpp"
#include "print.hpp"
#include "recorded/renew_reports.hpp"
#include "reports/words.hpp"

namespace faultline::cli {

namespace {

namespace fs = std::filesystem;

Result<campaign::Matrix> plan_in(const fs::path& folder, std::string& toml) {
  auto text = read_file(folder / "campaign.toml");
  if (!text) {
    return Error::bad_input(
        fmt::format("{}: this is not a campaign's directory: it has no campaign.toml", folder.string()),
        "give the directories that `faultline campaign --out` wrote");
  }
  toml = std::move(text).value();
  const std::string path = (folder / "campaign.toml").string();
  auto matrix = campaign::read_matrix(path, toml);
  const auto header = campaign::read_results_header(folder);
  const auto is_stored = [&header](const Result<campaign::Matrix>& plan) {
    return header && plan && plan.value().hash == header.value().plan;
  };
  if (is_stored(matrix)) return matrix;
  auto earlier = campaign::read_matrix(path, toml, campaign::UnnamedFaults::without_clock);
  return is_stored(earlier) ? earlier : matrix;
}

Result<std::vector<campaign::Attempts>> read_shards(const std::vector<std::string>& directories,
                                                    const campaign::Matrix& plan) {
  std::vector<campaign::Attempts> shards;
  std::vector<std::string> problems;
  for (const std::string& directory : directories) {
    auto shard = read_results(directory, plan);
    std::string toml;
    const auto own = shard ? plan_in(directory, toml) : shard.error();
    if (!own) {
      problems.push_back(own.error().to_string());
    } else if (own.value().known != plan.known ||
               !std::ranges::equal(own.value().canaries, plan.canaries, {}, &campaign::Canary::expect,
                                   &campaign::Canary::expect)) {
      problems.push_back(
          fmt::format("{} and {} differ in their [[known]] tables or in `expect`\n  copy the campaign.toml that should "
                      "count into the other directory",
                      directories.front(), directory));
    } else if (shard.value().header.plan.empty()) {
      problems.push_back(fmt::format("{}: its results.jsonl is empty", directory));
    } else {
      shards.push_back(std::move(shard).value());
    }
  }
  if (!problems.empty()) return Error::bad_input(join(problems, "\n"));
  return shards;
}

}  // namespace

int merge_command(const Request& asked, Console& console, const HuntMerger& merge_hunt) {
  const fs::path out = asked.out();
  std::string toml;
  const auto read = plan_in(asked.arguments[0], toml);
  if (!read) return fail(read.error(), console);
  const campaign::Matrix& plan = read.value();
  for (const auto& allowed :
       {campaign::spare_shards(asked.arguments, out), check_output(out, Output::campaign, asked)}) {
    if (!allowed) return fail(allowed.error(), console);
  }
  auto shards = read_shards(asked.arguments, plan);
  if (!shards) return fail(shards.error(), console);
  console.phase("merge", reports::counted(asked.arguments.size(), "directory", "directories"));
  if (auto merged = merge_attempts(plan, toml, std::move(shards).value(), out); !merged)
    return fail(merged.error(), console);
  const auto renew = [&console](const fs::path& run) {
    if (const auto renewed = renew_reports(run); !renewed)
      console.note("its page keeps its old form: " + renewed.error().to_string());
  };
  const campaign::CampaignPages pages{
      .out = out, .history = asked.history.is_given() ? asked.history() : plan.history, .renew_run = renew};
  const auto report = plan.hunt ? merge_hunt(plan, pages) : write_campaign_pages(plan, pages, console);
  return conclude_campaign(report, out, asked, console);
}

}  // namespace faultline::cli
