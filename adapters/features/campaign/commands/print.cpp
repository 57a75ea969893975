#include "print.hpp"

#include <faultline/formats.hpp>

#include <nlohmann/json.hpp>

#include "adapters/features/campaign/moved_pages.hpp"
#include "adapters/features/campaign/pages.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/changes.hpp"
#include "reports/finding_title.hpp"

namespace faultline::cli {

void print_campaign(const CampaignReport& report, const std::filesystem::path& out, Console& console) {
  const CampaignReport from_here = campaign::with_relative_commands(report);
  console.summary(render_campaign_markdown(from_here));
  if (!console.json()) {
    // A hunt's commands name its folder as from here, and so does the path of its page.
    const std::filesystem::path folder = report.hunt ? std::filesystem::path(from_here.folder) : out;
    std::error_code ignored;
    const bool has_page = std::filesystem::exists(out / "index.html", ignored);  // The disk may be full.
    const std::string page = has_page ? (folder / "index.html").string() : "";
    console.result(reports::campaign_for_terminal(from_here, page, console.style()));
    return;
  }
  const CampaignCounts counts = campaign_counts(report);
  nlohmann::ordered_json object{{"schema", 1},
                                {"verdict", campaign_verdict(report)},
                                {"exit_code", campaign::final_exit_code(report)},
                                {"reason", campaign_headline(report) + ": " + campaign_sentence(report)},
                                {"campaign", report.name},
                                {"directory", out.string()},
                                {"runs", counts.runs},
                                {"done", counts.done},
                                {"valid", counts.valid},
                                {"violated", counts.violated},
                                {"known", counts.known},
                                {"unknown", counts.unknown},
                                {"broken", counts.broken},
                                {"canaries_missed", counts.canaries_missed},
                                {"new", counts.fresh},
                                {"gone", report.gone.size()},
                                {"seconds", report.seconds}};
  if (!report.unwritten.empty()) object["unwritten"] = report.unwritten;
  if (report.comparison)
    object["comparison"] =
        nlohmann::ordered_json::parse(to_json(reports::comparison_value(*report.comparison)), nullptr, false);
  object["findings"] = nlohmann::ordered_json::array();
  for (const CampaignFinding& f : report.findings)
    object["findings"].push_back({{"id", f.id},
                                  {"class", f.anomaly},
                                  {"cause", f.cause},
                                  {"title", reports::finding_title(f)},
                                  {"repro", f.repro}});
  console.result(object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

}  // namespace faultline::cli
