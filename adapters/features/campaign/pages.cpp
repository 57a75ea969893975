#include "pages.hpp"

#include <algorithm>

#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "engine.hpp"
#include "nights.hpp"
#include "reports/campaign/campaign_page.hpp"
#include "stored_pictures.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

// For the estimate of the next campaign. A hunt makes none.
void add_pace(PastCampaign& night, const Matrix& matrix, const std::vector<Record>& runs) {
  if (matrix.hunt) return;
  std::vector<double> simulated, beside_live;
  for (const Record& record : runs) {
    const RunSpec& run = matrix.runs[record.index];
    if (matrix.simulated(run)) {
      simulated.push_back(record.measured.seconds);
    } else {
      const double time_limit = estimate_of(matrix, run, {.beside_live = 1e-9}).seconds;
      beside_live.push_back(std::max(0.0, record.measured.seconds - time_limit));
    }
  }
  for (const double seconds : simulated) night.seconds_per_simulated += seconds / static_cast<double>(simulated.size());
  for (const double seconds : beside_live)
    night.seconds_beside_live += seconds / static_cast<double>(beside_live.size());
}

// Each as far as it goes. Returns the first problem.
Result<void> write_pages(const CampaignPages& pages, const Matrix& matrix, const CampaignResult& result) {
  const CampaignReport& report = result.report;
  const reports::CampaignExtras extras{.pictures = stored_pictures(report, pages.out, pages.renew_run),
                                       .trends = result.trends};
  std::vector<std::pair<const char*, std::string>> files{
      {"campaign.json", result_json(matrix, result)},   {"junit.xml", render_campaign_junit(report)},
      {"summary.md", render_campaign_markdown(report)}, {"annotations.txt", render_campaign_annotations(report)},
      {"badge.svg", render_campaign_badge(report)},     {"index.html", reports::render_campaign_page(report, extras)}};
  if (std::string table = findings_table(matrix, result); !table.empty()) files.emplace_back("findings.md", table);
  Result<void> first_problem;
  for (const auto& [name, bytes] : files) {
    auto written = write_file(pages.out / name, bytes);
    if (!written && first_problem) first_problem = std::move(written);
  }
  return first_problem;
}

}  // namespace

Result<CampaignReport> write_campaign_pages(const Matrix& matrix, const CampaignPages& pages, Progress& console) {
  auto attempts = read_results(pages.out, matrix);
  if (!attempts) return attempts.error();
  add_unlisted_failures(attempts.value(), matrix, pages.renew_run);
  const ResultsHeader header = attempts.value().header;
  Circumstances now = pages.circumstances;
  if (!pages.history.empty() && now.shard.whole())
    now.earlier = nights_before(header, pages.history, matrix.name, now.going_on ? nullptr : &console);
  std::vector<Attempts> shards;
  shards.push_back(std::move(attempts).value());
  auto made = result_of(matrix, std::move(shards), now);
  if (!made) return made.error();
  CampaignResult& result = made.value();
  CampaignReport& report = result.report;
  // Commands that name it from the working directory work in any checkout into which it is unpacked as a CI artifact.
  report.folder = path_from_here((fs::absolute(pages.out) / "").lexically_normal().parent_path());
  if (report.folder.starts_with('-')) report.folder.insert(0, "./");
  report.called_as = program_as_called();
  report.tool = tool_versions();
  const auto note = [&](const Result<void>& written) {
    if (written) return;
    if (!now.going_on) console.error(written.error().to_string());
    report.unwritten.push_back(written.error().message);
  };
  note(write_pages(pages, matrix, result));
  if (now.earlier && !now.interrupted && !now.going_on) {
    add_pace(result.night, matrix, result.runs);
    note(store_night(std::move(result.night), header.id, pages.history));
  }
  return std::move(report);
}

}  // namespace faultline::campaign
