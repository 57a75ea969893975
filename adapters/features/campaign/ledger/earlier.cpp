#include "earlier.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <span>
#include <utility>

#include "history/notes/raft/raft_rules.hpp"
#include "lost_faults.hpp"
#include "reports/identity.hpp"

namespace faultline::campaign {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t most_remembered = 90;

std::string cell_name(const CampaignCell& cell) { return cell.target + " × " + cell.workload + " × " + cell.nemesis; }

// The files of version 0.1 have neither causes nor signatures, but the id of a finding of the nodes covers its signature.
bool is_same(const PastFinding& past, const CampaignFinding& finding) {
  if (past.id == finding.id) return true;
  if (past.target != finding.target || finding.is_regression) return false;
  if ((past.cause.empty() && finding.is_of_nodes) || finding.anomaly == broken_rule_class)
    return std::ranges::count(finding.former_ids, past.id) > 0;
  return std::ranges::any_of(finding.classes, [&](const std::string& name) {
    return same_finding({.detector = past.anomaly, .cause = past.cause}, {.detector = name, .cause = finding.cause});
  });
}

// The runs of this campaign that were of the finding's target and workload, and had a verdict.
std::size_t runs_that_missed(const PastFinding& past, const CampaignReport& report) {
  std::size_t runs = 0;
  for (const CampaignCell& cell : report.cells) {
    if (cell.target == past.target && cell.workload == past.workload && !cell.canary)
      runs += cell.valid + cell.violated + cell.known;
  }
  return runs;
}

reports::FindingTrend::Night night_of(const PastCampaign& night, const CampaignFinding& finding) {
  using enum reports::FindingTrend::Night;
  const auto same =
      std::ranges::find_if(night.findings, [&](const PastFinding& past) { return is_same(past, finding); });
  if (same != night.findings.end()) return same->known ? accepted : seen;
  // A failure of the nodes may come with any workload.
  const std::string row = finding.target + " × " + (finding.is_of_nodes ? "" : finding.workload + " × ");
  const bool has_run =
      std::ranges::any_of(night.cells, [&row](const std::string& cell) { return cell.starts_with(row); });
  return has_run && night.counts.runs > night.counts.broken + night.counts.unknown ? not_seen : not_tested;
}

// A night that could not have shown the finding neither ends nor interrupts the nights in which it has failed.
void add_earlier_nights(CampaignFinding& finding, const std::vector<PastCampaign>& earlier) {
  using enum reports::FindingTrend::Night;
  std::size_t clean_nights = 0;
  finding.nights = earlier.size();
  for (const PastCampaign& night : earlier) {
    const auto result = night_of(night, finding);
    if (result == not_seen && finding.nights_seen > 0) ++clean_nights;
    if (result < seen) continue;
    if (finding.nights_seen++ == 0) finding.since = night.counts.utc;
    if (std::exchange(clean_nights, 0) > 0) finding.back_since = night.counts.utc;
  }
  if (finding.state != FindingState::fresh || finding.nights_seen == 0) return;
  finding.clean_nights = clean_nights;
  if (clean_nights == 0) finding.state = FindingState::again;
}

}  // namespace

void list_fields(auto& io, PastFinding& finding) {
  io("id", finding.id);
  io("target", finding.target);
  io("workload", finding.workload);
  io("class", finding.anomaly);
  io("cause", finding.cause);
  io("known", finding.known);
  io("failed", finding.failed);
  io("runs", finding.runs);
}

void list_fields(auto& io, PastCampaign& night) {
  io("name", night.name);
  io("utc", night.counts.utc);
  io("verdict", night.counts.verdict);
  io("runs", night.counts.runs);
  io("valid", night.counts.valid);
  io("new", night.counts.fresh);
  io("known", night.counts.known);
  io("unknown", night.counts.unknown);
  io("broken", night.counts.broken);
  io("seconds", night.counts.seconds);
  io("seconds_per_simulated", night.seconds_per_simulated);
  io("seconds_beside_live", night.seconds_beside_live);
  io("findings", night.findings);
  io("cells", night.cells);
  io("workloads", night.workloads);
  io.if_set("played", night.played);
  io.if_set("faults", night.faults);
  io.if_set("commit", night.counts.commit);
  io.if_set("marks", night.marks);
}

std::string to_json(const PastCampaign& record) {
  stored_fields::FieldWriter<Json> io;
  io("schema", 1);
  io.all(record);
  return io.object().dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Result<PastCampaign> past_from(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed) return Error::environment("it is not the record of a campaign: " + parsed.error().message);
  const Value& stored = parsed.value();
  for (const char* key : {"schema", "name", "utc", "verdict", "runs", "findings", "cells"}) {
    if (stored.get(key).is_null())
      return Error::environment(fmt::format("it is not the record of a campaign: it has no {}", key));
    if (stored.get("schema") != Value(1)) return Error::environment("its schema is not 1");
  }
  auto record = stored_fields::read_stored<PastCampaign>(stored);
  record.counts.findings = record.findings.size();
  return record;
}

PastCampaign past_of(const CampaignReport& report) {
  PastCampaign record{.name = report.name, .counts = campaign_night(report), .findings = {}, .cells = {}};
  for (const CampaignFinding& f : report.findings) {
    record.findings.push_back({.id = f.id,
                               .target = f.target,
                               .workload = f.workload,
                               .anomaly = f.anomaly,
                               .known = f.state == FindingState::known,
                               .failed = f.failed,
                               .runs = f.runs,
                               .cause = f.cause});
  }
  for (const CampaignCell& cell : report.cells) {
    if (cell.runs == cell.not_run) continue;
    record.cells.push_back(cell_name(cell));
    record.workloads.insert(cell.workload);
  }
  record.faults = faults_had_by(report.tested);
  return record;
}

Baseline baseline_of(const std::vector<PastCampaign>& earlier) {
  Baseline baseline;
  for (const PastCampaign& night : earlier) {
    baseline.utc = night.counts.utc;
    baseline.commit = night.counts.commit;
    baseline.add_night(night.marks);
    baseline.faults.insert(night.faults.begin(), night.faults.end());
    for (const std::string& key : night.played) baseline.case_nights[key] = baseline.nights;
    for (const std::string& workload : night.workloads) baseline.workload_nights[workload] = baseline.nights;
    for (const PastFinding& finding : night.findings) {
      if (finding.known) baseline.accepted_findings.insert(finding.id);
    }
  }
  return baseline;
}

void compare(CampaignReport& report, const std::vector<PastCampaign>& earlier) {
  for (CampaignFinding& finding : report.findings) add_earlier_nights(finding, earlier);
  if (!earlier.empty()) {
    for (const PastFinding& past : earlier.back().findings) {
      const bool still = std::any_of(report.findings.begin(), report.findings.end(),
                                     [&](const CampaignFinding& f) { return is_same(past, f); });
      const std::size_t runs = runs_that_missed(past, report);
      if (!still && runs > 0)
        report.gone.push_back(
            {past.id, past.target, past.workload, past.anomaly, earlier.back().counts.utc, past.cause, runs});
    }
  }
  const std::size_t first = earlier.size() > most_remembered ? earlier.size() - most_remembered : 0;
  for (std::size_t n = first; n < earlier.size(); ++n) report.nights.push_back(earlier[n].counts);
}

std::vector<reports::FindingTrend> finding_trends(const CampaignReport& report,
                                                  const std::vector<PastCampaign>& earlier) {
  using enum reports::FindingTrend::Night;
  if (earlier.empty()) return {};
  const auto nights = std::span(earlier).last(std::min(earlier.size(), reports::most_nights_shown - 1));
  std::vector<reports::FindingTrend> trends;
  const auto add_trend = [&](const CampaignFinding& finding, reports::FindingTrend::Night tonight) {
    trends.push_back({finding.id, finding.anomaly, finding.cause, finding.target});
    for (const PastCampaign& night : nights) trends.back().nights.push_back(night_of(night, finding));
    trends.back().nights.push_back(tonight);
  };
  std::vector<CampaignFinding> listed = report.findings;
  for (const CampaignFinding& finding : listed)
    add_trend(finding, finding.state == FindingState::known ? accepted : seen);
  for (auto night = nights.rbegin(); night != nights.rend(); ++night) {
    for (const PastFinding& past : night->findings) {
      if (std::ranges::any_of(listed, [&past](const CampaignFinding& one) { return is_same(past, one); })) continue;
      listed.push_back({.id = past.id,
                        .target = past.target,
                        .workload = past.workload,
                        .anomaly = past.anomaly,
                        .cause = past.cause,
                        .classes = {past.anomaly}});
      add_trend(listed.back(), runs_that_missed(past, report) > 0 ? not_seen : not_tested);
    }
  }
  return trends;
}

}  // namespace faultline::campaign
