#include "stored_pictures.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <utility>
#include <vector>

#include "adapters/platform/read_file.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/campaign_parts.hpp"
#include "reports/finding_title.hpp"

namespace faultline::campaign {
namespace {

namespace fs = std::filesystem;

Value run_report_in(const fs::path& run) {
  return parse_json(read_file(run / "report.json").value_or("")).value_or({});
}

// The path was read from a file, and a renewal writes to it.
bool stays_inside(const fs::path& page) {
  return page.is_relative() && page.has_parent_path() && std::ranges::count(page, "..") == 0;
}

// A bundle and a simulated run are about their leading finding, even where that has another cause than the campaign's.
reports::StepPicture picture_in(const Value& stored, const CampaignFinding& finding, const fs::path& run) {
  if (!stored.get("pictures").is_list() || stored.get("pictures").as_list().empty()) return {};
  for (const Value& entry : stored.get("pictures").as_list()) {
    if (entry.get("cause") == Value(finding.example.cause)) return reports::stored_picture(entry.get("picture"));
  }
  std::error_code ignored;
  if (!finding.page.starts_with("findings/") && !fs::exists(run / "simulation.json", ignored)) return {};
  const Value& leading = stored.get("pictures").as_list().front();
  reports::StepPicture picture = reports::stored_picture(leading.get("picture"));
  // Its last step then contradicts the title above it. A cause may also differ only by masking, or be missing.
  const std::string_view cause = leading.get("cause").is_string() ? leading.get("cause").as_text() : "";
  if (!finding.example.cause.empty() && reports::finding_title(finding.example.detector, cause) !=
                                            reports::finding_title(finding.example.detector, finding.example.cause)) {
    picture.caption += picture.caption.empty() ? "" : " ";
    picture.caption += "In the run that is drawn here, the failure had another cause.";
  }
  return picture;
}

}  // namespace

std::map<std::string, reports::StepPicture> stored_pictures(const CampaignReport& report, const fs::path& directory,
                                                            const RenewRun& renew) {
  std::map<std::string, reports::StepPicture> pictures;
  std::vector<const CampaignFinding*> findings = reports::findings_in_order(report);
  findings.resize(std::min(findings.size(), reports::most_findings_pictured));
  for (const CampaignFinding* finding : findings) {
    if (!stays_inside(finding->page)) continue;
    const fs::path run = (directory / finding->page).parent_path();
    Value stored = run_report_in(run);
    if (renew && stored.is_map() && stored.get("pictures").is_null()) {
      renew(run);
      stored = run_report_in(run);
    }
    reports::StepPicture picture = picture_in(stored, *finding, run);
    if (!picture.steps.empty()) pictures.emplace(finding->id, std::move(picture));
  }
  return pictures;
}

}  // namespace faultline::campaign
