#include "earlier.hpp"

#include <faultline/formats.hpp>
#include <faultline/nemesis.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <ranges>
#include <span>
#include <utility>

#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "reports/identity.hpp"
#include "reports/stored/fields.hpp"

namespace faultline {

void list_fields(auto& io, Conditions& conditions) {
  io("target", conditions.target);
  io("workload", conditions.workload);
  io("mix", conditions.mix);
  io("parts", conditions.parts);
  io.if_set("runs", conditions.runs);
}

namespace campaign {

namespace {

using Night = reports::FindingTrend::Night;

constexpr std::size_t most_remembered = 90;

// The files of version 0.1 have neither causes nor signatures, but the id of a finding of the nodes covers its signature.
bool is_same(const PastFinding& past, const CampaignFinding& finding) {
  if (past.id == finding.id) return true;
  if (past.target != finding.target || finding.is_regression) return false;
  const Finding &then = past.example, &now = finding.example;
  if ((then.cause.empty() && now.is_of_nodes()) || now.detector == broken_rule_class)
    return std::ranges::count(finding.former_ids, past.id) > 0;
  return std::ranges::any_of(finding.classes, [&](const std::string& name) {
    return same_finding({.detector = then.detector, .cause = then.cause}, {.detector = name, .cause = now.cause});
  });
}

bool meets(const Conditions& tested, const Conditions& need) {
  if (tested.target != need.target || (!need.workload.empty() && tested.workload != need.workload)) return false;
  return tested.parts && need.parts ? std::ranges::includes(*tested.parts, *need.parts) : tested.mix == need.mix;
}

// Zero unless the night has tested the finding. An old night does not say which of its cells had it, so it needs them all.
std::size_t runs_that_could_show(const CampaignFinding& finding, const std::vector<Conditions>& night) {
  for (const Conditions& need : finding.needs) {
    if (!need.parts && std::ranges::none_of(night, std::bind_back(meets, need))) return 0;
  }
  std::size_t runs = 0;
  for (const Conditions& tested : night)
    runs += std::ranges::any_of(finding.needs, std::bind_front(meets, tested)) ? tested.runs : 0;
  return runs;
}

Night night_of(const PastCampaign& night, const CampaignFinding& finding) {
  const auto same =
      std::ranges::find_if(night.findings, [&](const PastFinding& past) { return is_same(past, finding); });
  if (same != night.findings.end()) return same->known ? Night::accepted : Night::seen;
  return runs_that_could_show(finding, night.conditions) > 0 ? Night::not_seen : Night::not_tested;
}

// Versions up to 0.9 stored only the cells that ran, as "target × workload × nemesis".
void add_conditions_of_cells(PastCampaign& night, const Value& cells) {
  for (const Value& cell : items_in(cells)) {
    std::vector<std::string> names = split(replace_each(stored_fields::as_string(cell), " × ", "\n"), '\n');
    names.resize(3);
    const Conditions ran{.target = names[0], .workload = names[1], .mix = names[2], .runs = 1};
    if (night.counts.runs > night.counts.broken + night.counts.unknown) night.conditions.push_back(ran);
    for (PastFinding& finding : night.findings) {
      if (finding.target == ran.target && finding.workload == ran.workload) finding.needs.push_back(ran);
    }
  }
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

std::string fault_in_cell(const TestGoal& goal, const std::string& cell) {
  return cell.empty() ? goal.name : goal.name + " in " + cell;
}

}  // namespace

void list_fields(auto& io, PastFinding& finding) {
  io("id", finding.id);
  io("target", finding.target);
  io("workload", finding.workload);
  list_identity(io, finding.example);
  io("known", finding.known);
  io("failed", finding.failed);
  io("runs", finding.runs);
  io("needs", finding.needs);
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
  io("conditions", night.conditions);
  io("parts", night.parts);
  io("workloads", night.workloads);
  io.if_set("played", night.played);
  io.if_set("faults", night.faults);
  io.if_set("commit", night.counts.commit);
  io.if_set("marks", night.marks);
}

std::string to_json(const PastCampaign& record) {
  stored_fields::FieldWriter<nlohmann::ordered_json> io;
  io("schema", 1);
  io.all(record);
  return io.object().dump(1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
}

Result<PastCampaign> past_from(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed) return Error::environment("it is not the record of a campaign: " + parsed.error().message);
  const Value& stored = parsed.value();
  for (const char* key : {"schema", "name", "utc", "verdict", "runs", "findings"}) {
    if (stored.get(key).is_null())
      return Error::environment(fmt::format("it is not the record of a campaign: it has no {}", key));
    if (stored.get("schema") != Value(1)) return Error::environment("its schema is not 1");
  }
  auto record = stored_fields::read_stored<PastCampaign>(stored);
  record.counts.findings = record.findings.size();
  add_conditions_of_cells(record, stored.get("cells"));
  return record;
}

PastCampaign past_of(const CampaignReport& report) {
  PastCampaign record{
      .name = report.name, .counts = campaign_night(report), .findings = {}, .conditions = report.conditions};
  for (const CampaignFinding& finding : report.findings)
    record.findings.push_back({finding, finding.state == FindingState::known});
  for (const CampaignCell& cell : report.cells) {
    if (cell.runs > cell.not_run) record.workloads.insert(cell.workload);
  }
  for (const auto& [cell, goals] : report.tested) {
    for (const TestGoal& goal : goals) {
      const bool is_group = goal.area == TestGoal::Area::fault && find_package(goal.name).ok();
      if (is_group && (goal.count > 0 || goal.is_lost_fault())) record.faults.insert(fault_in_cell(goal, cell));
    }
  }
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

std::vector<reports::FindingTrend> compare(CampaignReport& report, const std::vector<PastCampaign>& earlier) {
  if (earlier.empty()) return {};
  for (const PastCampaign& night : std::span(earlier).last(std::min(earlier.size(), most_remembered)))
    report.nights.push_back(night.counts);
  const auto nights = std::span(earlier).last(std::min(earlier.size(), reports::most_nights_shown - 1));
  std::vector<reports::FindingTrend> trends;
  const auto add_trend = [&](const CampaignFinding& finding) -> std::vector<Night>& {
    trends.push_back({finding.id, finding.example.detector, finding.example.cause, finding.target});
    for (const PastCampaign& night : nights) trends.back().nights.push_back(night_of(night, finding));
    return trends.back().nights;
  };
  for (CampaignFinding& finding : report.findings) {
    add_earlier_nights(finding, earlier);
    add_trend(finding).push_back(finding.state == FindingState::known ? Night::accepted : Night::seen);
  }
  std::vector<CampaignFinding> listed = report.findings;
  for (const PastCampaign& night : nights | std::views::reverse) {
    for (const PastFinding& past : night.findings) {
      if (std::ranges::any_of(listed, std::bind_front(is_same, std::cref(past)))) continue;
      listed.emplace_back(past).classes = {past.example.detector};
      std::vector<Night>& trend = add_trend(listed.back());
      const bool was_failing = std::ranges::find_last_if(trend, [](Night one) {
                                 return one != Night::not_tested;
                               }).front() != Night::not_seen;
      const std::size_t runs = runs_that_could_show(past, report.conditions);
      trend.push_back(runs > 0 ? Night::not_seen : Night::not_tested);
      if (was_failing)
        (runs > 0 ? report.gone : report.not_retested)
            .push_back({past.example, past.target, past.workload, night.counts.utc, runs});
    }
  }
  return trends;
}

void require_lost_faults(std::vector<CampaignGoals>& tested, const std::set<std::string>& earlier) {
  for (auto& [cell, goals] : tested) {
    for (TestGoal& goal : goals) {
      if (!goal.is_missing_fault || !earlier.contains(fault_in_cell(goal, cell))) continue;
      goal.need = TestGoal::Need::required;
      goal.reason +=
          ". An earlier night had this; to do without it, name the other faults in `nemesis`, or add `without` to a "
          "preset or hunt";
    }
  }
}

PastCampaign with_earlier_merge(PastCampaign night, const PastCampaign& earlier) {
  if (std::ranges::includes(night.parts, earlier.parts)) return night;
  if (std::ranges::includes(earlier.parts, night.parts)) return earlier;
  night.parts.insert_range(earlier.parts);
  for (const PastFinding& past : earlier.findings) {
    if (!std::ranges::contains(night.findings, past.id, &PastFinding::id)) night.findings.push_back(past);
    if (!past.known) night.counts.verdict = earlier.counts.verdict;
  }
  return night;
}

}  // namespace campaign
}  // namespace faultline
