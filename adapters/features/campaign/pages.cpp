#include "pages.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "ledger/advice.hpp"
#include "ledger/findings_table.hpp"
#include "ledger/lost_faults.hpp"
#include "ledger/run_options.hpp"
#include "ledger/triage.hpp"
#include "moved_pages.hpp"
#include "reports/campaign/campaign_page.hpp"

namespace faultline::campaign {

namespace {

namespace fs = std::filesystem;

// "2026-11-20 02:14:06 UTC" as a name that sorts: "20261120T021406Z".
std::string compact(const std::string& utc) {
  std::string digits;
  for (const char c : utc) {
    if (c >= '0' && c <= '9') digits += c;
    if (c == ' ' && digits.size() == 8) digits += 'T';
  }
  return digits + "Z";
}

struct Times {
  double simulated = 0, beside_live = 0;
  std::size_t simulated_runs = 0, live_runs = 0;

  void add(const Matrix& matrix, const RunSpec& run, double seconds) {
    if (matrix.simulated(run)) {
      ++simulated_runs;
      simulated += seconds;
      return;
    }
    const Pace nothing{.simulated = 1, .beside_live = 1e-9};
    ++live_runs;
    beside_live += std::max(0.0, seconds - estimate_of(matrix, run, nothing).seconds);
  }
};

// Each as far as it goes; the first problem.
Result<void> write_pages(const fs::path& out, const Matrix& matrix, const CampaignReport& report,
                         const reports::CampaignExtras& extras, const std::vector<std::string>& lines) {
  const CampaignReport for_ci = with_relative_commands(report);
  const std::vector<std::pair<const char*, std::string>> files{
      {"campaign.json", result_json(matrix, report, lines)},
      {"junit.xml", render_campaign_junit(for_ci)},
      {"summary.md", render_campaign_markdown(for_ci)},
      {"annotations.txt", render_campaign_annotations(for_ci)},
      {"badge.svg", render_campaign_badge(report)},
      {"index.html", reports::render_campaign_page(for_ci, extras)}};
  Result<void> first_problem;
  for (const auto& [name, bytes] : files) {
    auto written = write_file(out / name, bytes);
    if (!written && first_problem) first_problem = std::move(written);
  }
  return first_problem;
}

Result<void> write_to_history(const CampaignPages& pages, const CampaignReport& report, const Times& times,
                              std::uint32_t id) {
  const fs::path folder = pages.history;
  PastCampaign past = past_of(report);
  if (pages.record_tests) pages.record_tests(past, report.comparison.value_or(Comparison()));
  if (times.simulated_runs > 0)
    past.seconds_per_simulated = times.simulated / static_cast<double>(times.simulated_runs);
  if (times.live_runs > 0) past.seconds_beside_live = times.beside_live / static_cast<double>(times.live_runs);
  std::error_code error;
  fs::create_directories(folder, error);
  const std::string own = id == 0 ? "" : fmt::format("-{:08x}", id);
  return write_file(folder / fmt::format("{}{}-{}.json", compact(report.utc), own, report.name), to_json(past));
}

}  // namespace

std::vector<PastCampaign> read_past_campaigns(const fs::path& folder, const std::string& campaign, Progress* console) {
  std::vector<PastCampaign> earlier;
  std::error_code ignored;
  std::vector<fs::path> files;
  for (fs::directory_iterator at(folder, ignored), end; !ignored && at != end; at.increment(ignored)) {
    if (at->path().extension() == ".json") files.push_back(at->path());
  }
  std::sort(files.begin(), files.end());
  for (const fs::path& file : files) {
    const auto text = read_file(file);
    auto past = text ? past_from(text.value()) : Result<PastCampaign>(text.error());
    if (!past) {
      if (console != nullptr) console->note(fmt::format("{}: passed over: {}", file.string(), past.error().message));
    } else if (past.value().name == campaign) {
      earlier.push_back(std::move(past).value());
    }
  }
  return earlier;
}

std::vector<PastCampaign> campaigns_before(const std::string& utc, const std::string& folder,
                                           const std::string& campaign, Progress* console) {
  std::vector<PastCampaign> earlier = read_past_campaigns(folder, campaign, console);
  std::erase_if(earlier, [&](const PastCampaign& past) { return past.counts.utc >= utc; });
  return earlier;
}

ResultsHeader merged_header(const std::vector<Part>& parts) {
  ResultsHeader header;
  for (const Part& part : parts) header.add_shard(part.results.header);
  return header;
}

Pace pace_of(const std::vector<PastCampaign>& earlier) {
  if (earlier.empty()) return {};
  return {.simulated = earlier.back().seconds_per_simulated, .beside_live = earlier.back().seconds_beside_live};
}

Result<std::vector<Placed>> in_order(const Matrix& matrix, const std::vector<Part>& parts) {
  std::vector<Placed> all;
  for (std::size_t p = 0; p < parts.size(); ++p) {
    for (const ResultsIndex::Entry& entry : parts[p].results.entries) all.push_back({p, entry});
  }
  std::stable_sort(all.begin(), all.end(), [](const Placed& a, const Placed& b) { return a.entry.run < b.entry.run; });
  std::vector<Placed> distinct;
  for (const Placed& one : all) {
    if (distinct.empty() || distinct.back().entry.run != one.entry.run) {
      distinct.push_back(one);
      continue;
    }
    const Placed& other = distinct.back();
    std::vector<std::string> texts;
    for (const Placed* placed : {&other, &one}) {
      const auto line = line_at(parts[placed->part].results, placed->entry);
      if (!line) return line.error();
      const auto record = record_from(line.value());
      if (!record) return record.error();
      texts.push_back(to_line(record.value(), !matrix.simulated(matrix.runs[one.entry.run])));
    }
    if (texts[0] == texts[1]) continue;
    return Error::bad_input(
        fmt::format("{} and {} both have run {}, with different results", parts[other.part].folder.string(),
                    parts[one.part].folder.string(), matrix.runs[one.entry.run].id),
        "merge only shards of the same campaign, each once");
  }
  return distinct;
}

Result<CampaignReport> write_campaign_pages(const Matrix& matrix, const std::vector<Part>& parts,
                                            const CampaignPages& pages, Progress& console) {
  auto placed = in_order(matrix, parts);
  if (!placed) return placed.error();
  const ResultsHeader header = merged_header(parts);
  const std::string& began = header.began;
  Triage triage(matrix, matrix.hunt ? Shard() : pages.shard, began.substr(0, 10), pages.out.string());
  std::vector<std::string> lines;
  Times times;
  FindingsTable findings(matrix);
  const auto add = [&](const Record& record) {
    const RunSpec& run = matrix.runs[record.index];
    triage.add(record);
    findings.add(record);
    lines.push_back(to_line(record, !matrix.simulated(run)));
    times.add(matrix, run, record.measured.seconds);
  };
  auto proved = pages.proved.begin();
  for (const Placed& one : placed.value()) {
    const auto line = line_at(parts[one.part].results, one.entry);
    if (!line) return line.error();
    const auto record = record_from(line.value());
    if (!record) return record.error();
    while (proved != pages.proved.end() && proved->index < record.value().index) add(*proved++);
    add(record.value());
  }
  while (proved != pages.proved.end()) add(*proved++);
  CampaignReport report = triage.report();
  report.utc = began;
  report.commit = header.commit;
  for (const auto& [test, mark] : pages.marks) report.test_marks[test] = to_string(mark.kind);
  report.folder = (fs::absolute(pages.out) / "").lexically_normal().parent_path().string();
  report.shard = pages.shard.text();
  report.going_on = pages.going_on;
  report.interrupted = pages.interrupted;
  report.stopped = pages.stopped;
  report.tool = tool_versions();
  if (pages.amend) pages.amend(report);
  if (!pages.takes_options_of_run) advise_keys(report);
  const bool remembers = !pages.history.empty() && pages.shard.whole();
  reports::CampaignExtras extras{.pictures = stored_pictures(report, pages.out, pages.renew_run),
                                 .written_in = report.folder};
  if (remembers) {
    const auto earlier = campaigns_before(began, pages.history, matrix.name, pages.going_on ? nullptr : &console);
    compare(report, earlier);
    extras.trends = finding_trends(report, earlier);
    Baseline baseline = baseline_of(earlier);
    baseline.faults.insert(pages.lost_faults.begin(), pages.lost_faults.end());
    require_lost_faults(report.tested, baseline.faults);
    if (!earlier.empty())
      report.comparison = pages.compare_tests ? pages.compare_tests(baseline) : baseline.compare({});
  }
  const auto note = [&](const Result<void>& written) {
    if (written) return;
    if (!pages.going_on) console.error(written.error().to_string());
    report.unwritten.push_back(written.error().message);
  };
  note(write_pages(pages.out, matrix, report, extras, lines));
  if (const std::string table = findings.markdown(); !table.empty()) note(write_file(pages.out / "findings.md", table));
  if (remembers && !pages.interrupted && !pages.going_on) note(write_to_history(pages, report, times, header.id));
  if (!pages.going_on) note(link_reports_to_index(pages.out));
  return report;
}

int final_exit_code(const CampaignReport& report) {
  const int code = campaign_exit_code(report);
  return code == 0 && !report.unwritten.empty() ? 3 : code;
}

}  // namespace faultline::campaign
