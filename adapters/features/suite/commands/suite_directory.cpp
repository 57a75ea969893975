#include "suite_directory.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include "adapters/cli/judge.hpp"
#include "adapters/features/campaign/attempt.hpp"
#include "adapters/features/campaign/merging.hpp"
#include "adapters/features/campaign/nights.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// A killed shard has recorded only its plan. Runs from before its start are those of an earlier suite in its directory.
void add_failures_on_disk(campaign::PlayedSuite& shard, const std::string& directory) {
  campaign::Attempts found{.directory = directory, .records = shard.failures};
  add_unlisted_failures(found, shard.matrix());
  std::erase_if(found.records, [&](const campaign::Record& run) { return run.run < campaign::compact_utc(shard.utc); });
  shard.failures = std::move(found.records);
}

Result<campaign::PlayedSuite> read_shards_of_suite(const std::vector<std::string>& directories, const fs::path& out) {
  std::vector<std::string> all = directories;
  if (is_present(out / shard_file)) all.push_back(out);
  if (auto spared = campaign::spare_shards(all, out); !spared) return spared.error();
  std::vector<campaign::PlayedSuite> shards;
  for (const std::string& directory : directories) {
    const fs::path file = fs::path(directory) / shard_file;
    const auto text = read_file(file);
    if (!text)
      return Error::bad_input(text.error().message, "give the directories that `faultline suite --shard I/N` wrote");
    auto shard = campaign::played_suite_from(text.value());
    if (!shard) return Error::bad_input(file.string() + ": " + shard.error().message, shard.error().remedy);
    if (is_present(fs::path(directory) / unfinished_suite_file)) add_failures_on_disk(shard.value(), directory);
    const Value there = parse_json(read_file(out / "suite.json").value_or("")).value_or({});
    if (const auto& baseline = shard.value().baseline; baseline && there.get("utc") == Value(baseline->utc))
      return Error::bad_input(out.string() + ": the merged result would replace the baseline of " + directory,
                              "name another directory with --out");
    shards.push_back(std::move(shard).value());
  }
  return merge_suites(std::move(shards));
}

}  // namespace

bool is_suite_directory(const std::string& directory) {
  return is_present(fs::path(directory) / "suite.json") || is_present(fs::path(directory) / shard_file);
}

Result<fs::path> make_suite_directory(const fs::path& directory) {
  fs::path out = (directory / "").parent_path();
  std::error_code error;
  if (auto may_write = check_output(out, Output::suite); !may_write) return may_write.error();
  // If this suite is killed, `merge` must not take the earlier one for it.
  if (is_suite_directory(out)) fs::remove(out / shard_file, error);
  if (auto made = make_output_directory(out); !made) return made.error();
  if (auto marked = write_file(out / unfinished_suite_file, ""); !marked) return marked.error();
  return out;
}

int report_suite(reports::SuiteReport report, ProblemAccounts& accounts, const Request& asked, Console& console) {
  const fs::path out = report.directory;
  std::error_code ignored;
  report.folder = whole_path(out);
  report.called_as = program_as_called();
  for (reports::SuiteProblem& problem : report.problems) accounts.complete(problem, report);
  for (const auto& [name, render] :
       {std::pair("index.html", &reports::render_suite_html), std::pair("junit.xml", &reports::render_suite_junit),
        std::pair("summary.md", &reports::render_suite_markdown),
        std::pair("annotations.txt", &reports::render_suite_annotations),
        std::pair("suite.json", &reports::render_suite_json)}) {
    const auto written = write_file(out / name, render(report));
    if (!written) report.harness_error = runner::in_one_sentence(written.error());
  }
  if (is_present(out / "suite.json")) fs::remove(out / unfinished_suite_file, ignored);
  console.summary(render_suite_markdown(report));
  console.result(console.json() ? render_suite_json(report) : render_suite_terminal(report, console.style()));
  if (asked.open()) open_in_browser(out / "index.html", console);
  return report.exit_code();
}

int merge_suite_directories(const Request& asked, Console& console) {
  if (asked.history.is_given())
    return fail(Error::bad_input("--history is for campaigns and hunts", "give each shard of a suite --baseline"),
                console);
  auto whole = read_shards_of_suite(asked.arguments, asked.out());
  const auto out = whole ? make_suite_directory(asked.out()) : whole.error();
  if (!out) return fail(out.error(), console);
  for (const fs::path shard : asked.arguments) {
    if (auto copied = campaign::copy_tree(shard / "runs", out.value() / "runs"); !copied)
      return fail(copied.error(), console);
  }
  ProblemAccounts accounts(console);
  return report_suite(whole.value().report(out.value().string()), accounts, asked, console);
}

}  // namespace faultline::cli
