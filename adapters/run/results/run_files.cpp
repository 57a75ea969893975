#include "run_files.hpp"

#include <fstream>

#include <faultline/causes.hpp>

#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/sha256.hpp"
#include "reports/conclusion.hpp"

namespace faultline::runner {
namespace {

Result<void> write_or_remove(const std::filesystem::path& path, const std::optional<std::string>& bytes) {
  if (bytes) return write_file(path, *bytes);
  std::error_code ignored;
  std::filesystem::remove(path, ignored);
  return {};
}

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

}  // namespace

void describe_tool(ReportInput& input) {
  input.tool = tool_versions();
  input.program = called_as();
  std::error_code ignored;
  input.folder = std::filesystem::current_path(ignored).string();
  if (input.utc.empty()) input.utc = utc_text();
  input.peak_rss_bytes = peak_rss_bytes();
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
  const auto keep = [&first_problem](Result<void> written) {
    if (!written && first_problem.ok()) first_problem = std::move(written);
  };
  std::optional<std::string> minimal;
  if (const Anomaly* anomaly = leading_anomaly(input)) minimal = render_minimal_jsonl(*input.history, *anomaly);
  keep(write_or_remove(directory / "minimal.jsonl", minimal));
  keep(write_or_remove(directory / "certificate.json",
                       certificate ? std::optional(to_json(*certificate)) : std::nullopt));
  if (input.run && input.ending != Ending::not_checked_yet) input.run->artefacts = hashes_of(directory);
  const Conclusion conclusion(input);
  keep(write_file(directory / "verdict.json", render_verdict_json(conclusion)));
  keep(write_file(directory / "report.json", render_report_json(conclusion)));
  keep(write_file(directory / "summary.md", render_markdown(conclusion)));
  keep(write_file(directory / "junit.xml", render_junit(conclusion)));
  keep(write_file(directory / "badge.svg", render_badge(conclusion)));
  keep(write_file(directory / "report.html", [&conclusion](const Sink& sink) { write_html(conclusion, sink); }));
  return first_problem;
}

}  // namespace faultline::runner
