#include "print.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "adapters/cli/commands.hpp"
#include "adapters/cli/judge.hpp"
#include "adapters/features/campaign/ledger/result.hpp"
#include "adapters/platform/outputs.hpp"
#include "adapters/platform/spelling.hpp"
#include "reports/campaign/campaign_lines.hpp"
#include "reports/campaign/changes.hpp"
#include "reports/finding_title.hpp"

namespace faultline::cli {
namespace {

// A clean campaign whose pages could not all be written has failed.
int final_exit_code(const CampaignReport& report) {
  const int code = campaign_exit_code(report);
  return code == 0 && !report.unwritten.empty() ? 3 : code;
}

void print_campaign(const CampaignReport& report, const std::filesystem::path& out, Console& console) {
  console.summary(render_campaign_markdown(report));
  if (!console.json()) {
    const std::filesystem::path page = (report.hunt ? std::filesystem::path(report.folder) : out) / "index.html";
    // A full disk may have left no page.
    return console.result(
        reports::campaign_for_terminal(report, is_present(page) ? page.string() : "", console.style()));
  }
  auto object = campaign::counts_json(report);
  object.update({{"exit_code", final_exit_code(report)},
                 {"reason", campaign_headline(report) + ": " + campaign_sentence(report)},
                 {"directory", out.string()},
                 {"new", campaign_counts(report).fresh},
                 {"gone", report.gone.size()},
                 {"seconds", report.seconds}});
  if (!report.unwritten.empty()) object["unwritten"] = report.unwritten;
  if (report.comparison)
    object["comparison"] =
        nlohmann::ordered_json::parse(to_json(reports::comparison_value(*report.comparison)), nullptr, false);
  object["findings"] = nlohmann::ordered_json::array();
  for (const CampaignFinding& f : report.findings)
    object["findings"].push_back({{"id", f.id},
                                  {"class", f.example.detector},
                                  {"cause", f.example.cause},
                                  {"title", reports::finding_title(f)},
                                  {"repro", command_line(report.called_as, f.repeat, whole_path(out))}});
  console.result(object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n");
}

}  // namespace

int conclude_campaign(const Result<CampaignReport>& report, const std::filesystem::path& out, const Request& asked,
                      Console& console, const std::optional<Error>& failure, bool is_stale) {
  if (failure) console.error(failure->to_string());
  if (!report) return fail(report.error(), console);
  const int code = final_exit_code(report.value());
  if (code == 0 && !failure && is_stale)
    return fail(Error::bad_input(fmt::format("{}: its runs were done at {}, and say nothing about the system now",
                                             out.string(), report.value().utc),
                                 "name another directory with --out; `faultline merge` shows the stored result"),
                console);
  print_campaign(report.value(), out, console);
  if (asked.open()) open_in_browser(out / "index.html", console);
  return failure && code != invalid_exit ? failure->exit_code() : code;
}

}  // namespace faultline::cli
