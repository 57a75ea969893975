#include "run_files.hpp"

#include <fstream>

#include "adapters/live/secrets/secrets.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/sha256.hpp"
#include "reports/causes.hpp"
#include "reports/conclusion.hpp"
#include "stored_run.hpp"

namespace faultline::runner {
namespace {

// What a verdict rests on, by its hash; files that are not there have none.
std::vector<std::pair<std::string, std::string>> hashes_of(const std::filesystem::path& directory) {
  std::vector<std::pair<std::string, std::string>> hashes;
  std::string chunk(std::size_t{1} << 16U, '\0');
  for (const char* name : {"run.toml", "simulation.json", "clock.json", "schedule.json", "history.jsonl",
                           "minimal.jsonl", "certificate.json"}) {
    std::ifstream file(directory / name, std::ios::binary);
    if (!file) continue;
    Sha256 hash;
    while (file.read(chunk.data(), static_cast<std::streamsize>(chunk.size())) || file.gcount() > 0)
      hash.add(std::string_view(chunk).substr(0, static_cast<std::size_t>(file.gcount())));
    hashes.emplace_back(name, hexadecimal(hash.finish()));
  }
  return hashes;
}

// These fields quote the run's options and commands. All others come from its record, which is masked as it is written.
void mask_quoted_options(ReportInput& input) {
  const auto mask = [](std::string& text) { text = live::mask_secrets(text); };
  mask(input.failure);
  std::ranges::for_each(input.model_options, mask);
  if (!input.run) return;
  mask(input.run->target);
  for (auto& [name, fact] : input.run->versions) {
    // A bundle finds the original description by this path.
    if (name != "system") mask(fact);
  }
}

}  // namespace

void describe_tool(ReportInput& input) {
  input.tool = tool_versions();
  input.program = program_as_called();
  std::error_code ignored;
  input.folder = std::filesystem::current_path(ignored).string();
  if (input.utc.empty()) input.utc = utc_text();
  input.peak_rss_bytes = peak_rss_bytes();
  mask_quoted_options(input);
}

Result<void> write_page(const std::filesystem::path& file, const ReportInput& input) {
  return write_file(file, [&input](const Sink& sink) { write_html(input, sink); });
}

bool keep_or_tell(const Result<void>& written, ReportInput& input, Progress& console) {
  if (written) return true;
  console.error(written.error().to_string());
  input.unwritten.push_back(written.error().message);
  return false;
}

Result<void> write_run_files(const std::filesystem::path& directory, ReportInput& input,
                             const std::optional<Certificate>& certificate) {
  Result<void> first_problem;
  input.missing_files.clear();
  const auto write = [&](const char* name, const auto& content) {
    auto written = write_file(directory / name, content);
    if (written) return;
    input.missing_files.emplace_back(name);
    if (first_problem) first_problem = std::move(written);
  };
  std::error_code ignored;
  if (const Anomaly* anomaly = leading_anomaly(input)) {
    write("minimal.jsonl", render_minimal_jsonl(*input.history, *anomaly));
  } else {
    std::filesystem::remove(directory / "minimal.jsonl", ignored);
  }
  if (certificate) {
    write("certificate.json", to_json(*certificate));
  } else {
    std::filesystem::remove(directory / "certificate.json", ignored);
  }
  if (input.run && input.ending != Ending::not_checked_yet) input.run->artefacts = hashes_of(directory);
  // A merge or a download moves the runs of a campaign, so none of their commands may name the place where they are now.
  input.index_page = index_page_above(directory);
  const Conclusion conclusion(
      input, input.index_page.empty() ? reports::commands_from_anywhere(input) : reports::commands_from_page(input));
  write(verdict_file, render_verdict_json(conclusion));
  write("report.json", render_report_json(conclusion));
  write("summary.md", render_markdown(conclusion));
  write("junit.xml", render_junit(conclusion));
  write("badge.svg", render_badge(conclusion));
  write("report.html", [&conclusion](const Sink& sink) { write_html(conclusion, sink); });
  return first_problem;
}

}  // namespace faultline::runner
