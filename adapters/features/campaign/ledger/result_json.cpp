#include <faultline/formats.hpp>

#include <nlohmann/json.hpp>

#include "reports/finding_title.hpp"
#include "reports/stored/fields.hpp"
#include "reports/target_situations.hpp"
#include "result.hpp"

namespace faultline::campaign {
namespace {

using Json = nlohmann::ordered_json;

Json finding_json(const CampaignFinding& f) {
  Json one{{"id", f.id}, {"target", f.target}, {"workload", f.workload}, {"shape", f.shape}};
  one.update(stored_fields::FieldWriter<Json>::write(f.example));
  one["title"] = reports::finding_title(f);
  one["known"] = f.state == FindingState::known;
  one["failed"] = f.failed;
  one["runs"] = f.runs;
  one["nemesis"] = f.mixes;
  if (!f.shrunk.empty()) one["shrunk"] = f.shrunk;
  if (f.faults) one["faults"] = *f.faults;
  if (!f.schedule.empty()) one["schedule"] = f.schedule;
  if (!f.common_settings.empty()) one["common_settings"] = f.common_settings;
  if (!f.only_with.empty()) one["only_with"] = f.only_with;
  if (!f.first_failing.empty()) one["first_failing"] = f.first_failing;
  if (!f.tests.empty()) one["tests"] = f.tests;
  one["examples"] = f.run_ids;
  return one;
}

// Of one cell, or of all.
Json with_outcomes(Json object, const auto& c) {
  object.update({{"runs", c.runs}, {"valid", c.valid}, {"violated", c.violated}, {"known", c.known}});
  object.update({{"unknown", c.unknown}, {"idle", c.idle}, {"broken", c.broken}, {"not_run", c.not_run}});
  return object;
}

}  // namespace

Json counts_json(const CampaignReport& report) {
  const CampaignCounts counts = campaign_counts(report);
  Json object{{"schema", 1}, {"campaign", report.name}, {"verdict", campaign_verdict(report)}};
  object.update({{"exit_code", campaign_exit_code(report)}, {"done", counts.done}});
  object["canaries_missed"] = counts.canaries_missed;
  return with_outcomes(object, counts);
}

std::string result_json(const Matrix& plan, const CampaignResult& result) {
  const CampaignReport& report = result.report;
  Json object = counts_json(report);
  object["plan"] = plan.hash;
  if (!report.commit.empty()) object["commit"] = report.commit;
  if (!report.test_marks.empty()) object["tests"] = report.test_marks;
  const auto list = [&](const char* name) -> Json& { return object[name] = Json::array(); };
  std::ranges::transform(report.findings, std::back_inserter(list("findings")), finding_json);
  Json& canaries = list("canaries");
  for (const CampaignCanary& c : report.canaries)
    canaries.push_back(
        {{"name", c.name}, {"expect", c.expected}, {"runs", c.runs}, {"done", c.done}, {"found", c.found}});
  Json& cells = list("cells");
  for (const CampaignCell& c : report.cells)
    cells.push_back(with_outcomes({{"target", c.target}, {"workload", c.workload}, {"nemesis", c.nemesis}}, c));
  const CampaignCoverage& c = report.coverage;
  Json faults = Json::object();
  for (const auto& [kind, seen] : c.faults) faults[kind] = {{"runs", seen.runs}, {"bit", seen.bit}};
  object["coverage"] = {
      {"operations", c.operations},         {"ok", c.ok},           {"info", c.info},   {"under_fault", c.under_fault},
      {"leader_changes", c.leader_changes}, {"vacuous", c.vacuous}, {"faults", faults}, {"probes", c.probes}};
  object["properties"] = nlohmann::ordered_json::parse(properties_json(campaign_properties(report)));
  for (const auto& [cell, goals] : report.tested) {
    for (const TestGoal& goal : goals) {
      object["tested"].push_back(stored_fields::FieldWriter<Json>::write(goal));
      if (!cell.empty()) object["tested"].back()["cell"] = cell;
    }
  }
  for (const auto& [cause, seen] : report.excused)
    object["excused"].push_back({{"cause", cause}, {"runs", seen.runs}, {"example", seen.example}});
  for (const HuntSituation& one : report.hunt.value_or(HuntSummary()).situations)
    object["situations"].push_back({{"name", one.name},
                                    {"times", one.times},
                                    {"file_calls", one.calls},
                                    {"struck", one.calls_struck},
                                    {"lack", one.lack}});
  if (!report.raft_situations.empty())
    object["raft_situations"] = Json::parse(faultline::to_json(reports::raft_situations_value(report)));
  std::string text = object.dump(1, ' ', false, Json::error_handler_t::replace);
  // The lines are JSON already: they are put in their place as they are.
  text.resize(text.rfind('\n'));
  text += ",\n \"results\": [";
  for (const Record& run : result.runs) {
    text += &run == &result.runs.front() ? "\n  " : ",\n  ";
    text += to_line(run, plan.hunt || !plan.simulated(plan.runs[run.index]));
    text.pop_back();
  }
  return text + "\n ]\n}\n";
}

}  // namespace faultline::campaign
