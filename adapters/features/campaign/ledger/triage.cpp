#include "triage.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

#include "goal_json.hpp"
#include "reports/finding_title.hpp"
#include "reports/target_situations.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

namespace {

constexpr std::size_t most_notes = 200, most_slow = 10;

}  // namespace

Triage::Triage(const Matrix& matrix, const Shard& shard, std::string today, std::string folder)
    : matrix_(matrix),
      tally_(matrix, std::move(today), std::move(folder)),
      goals_(matrix),
      done_(matrix.cells.size(), 0),
      shard_whole_(shard.whole()) {
  for (const Cell& cell : matrix.cells) {
    const Subject& target = matrix.targets[cell.target];
    report_.cells.push_back({.target = target.name,
                             .workload = cell.workload,
                             .nemesis = cell.nemesis,
                             .simulated = target.simulated,
                             .canary = cell.canary != none});
  }
  for (const RunSpec& run : matrix.runs) report_.cells[run.cell].runs += shard.takes(run.index) ? 1 : 0;
  for (const Canary& canary : matrix.canaries)
    report_.canaries.push_back({.name = canary.name, .expected = join(canary.expect, ", "), .otherwise = {}});
  for (const RunSpec& run : matrix.runs) {
    if (run.canary != none && shard.takes(run.index)) ++report_.canaries[run.canary].runs;
  }
}

void Triage::add_note(std::vector<CampaignRunNote>& notes, const Record& record, const std::string& text) const {
  if (notes.size() < most_notes) notes.push_back({record.run, text, record.measured.seconds});
}

void Triage::add_slow(const Record& record) {
  if (record.measured.seconds_check <= 0) return;
  auto& slow = report_.slowest;
  const auto faster = std::find_if(slow.begin(), slow.end(),
                                   [&](const CampaignRunNote& n) { return n.seconds < record.measured.seconds_check; });
  slow.insert(faster, {record.run, fmt::format("{} operations", record.operations), record.measured.seconds_check});
  if (slow.size() > most_slow) slow.pop_back();
}

void Triage::add_coverage(const Record& record, bool simulated) {
  CampaignCoverage& c = report_.coverage;
  ++(simulated ? c.simulated_runs : c.live_runs);
  c.vacuous += record.vacuous ? 1 : 0;
  c.operations += record.operations;
  c.ok += record.ok;
  c.info += record.info;
  c.under_fault += record.under_fault;
  c.leader_changes += record.leader_changes;
  std::map<std::string, bool> kinds;
  for (const FaultSeen& fault : record.faults) kinds[fault.kind] = kinds[fault.kind] || fault.bit;
  for (const auto& [kind, bit] : kinds) {
    ++c.faults[kind].runs;
    c.faults[kind].bit += bit ? 1 : 0;
  }
  for (const auto& [name, hits] : record.probes) c.probes[name] += hits;
  const auto begin = static_cast<double>(record.measured.began_ms), end = static_cast<double>(record.measured.ended_ms);
  if (begin > 0 && (begin_ms_ <= 0 || begin < begin_ms_)) begin_ms_ = begin;
  end_ms_ = std::max(end_ms_, end);
}

void Triage::add(const Record& record) {
  FL_ASSERT(record.index < matrix_.runs.size());
  const RunSpec& run = matrix_.runs[record.index];
  CampaignCell& cell = report_.cells[run.cell];
  ++done_[run.cell];
  add_coverage(record, matrix_.simulated(run));
  add_slow(record);
  tally_.add(record);
  goals_.add(record);
  for (const std::string& cause : record.excused_causes) {
    CampaignReport::Excused& excused = report_.excused[cause];
    ++excused.runs;
    if (excused.example.empty()) excused.example = record.measured.directory;
  }
  for (const auto& [id, messages] : record.raft_situations) {
    if (run.canary == none) report_.raft_situations[cell.target][id] += messages;
  }
  for (const std::string option : {"endpoints", "actions-file"}) {
    if (run.options.contains(option)) report_.versions[option + " of " + cell.target] = run.options.at(option);
  }
  if (record.measured.attempts > 1) add_note(report_.retried, record, record.measured.earlier);
  switch (record.outcome) {
    case Outcome::valid: ++cell.valid; break;
    case Outcome::unknown:
      if (record.vacuous) {
        ++cell.idle;
        break;
      }
      ++cell.unknown;
      add_note(report_.unknowns, record, record.sentence);
      break;
    case Outcome::broken:
      ++cell.broken;
      add_note(report_.broken, record, record.sentence);
      break;
    case Outcome::invalid:
      if (run.canary == none) ++(tally_.is_known(record) ? cell.known : cell.violated);
      break;
  }
  if (run.canary == none) return;
  CampaignCanary& canary = report_.canaries[run.canary];
  const bool found = shows(record, matrix_.canaries[run.canary]);
  ++canary.done;
  canary.found += found ? 1 : 0;
  if (record.outcome == Outcome::invalid) ++cell.violated;
  if (!found && record.outcome != Outcome::valid && canary.otherwise.empty())
    canary.otherwise = record.findings.empty() ? record.sentence : join(record.classes(), ", ");
}

CampaignReport Triage::report() const {
  CampaignReport report = report_;
  for (std::size_t c = 0; c < report.cells.size(); ++c) {
    CampaignCell& cell = report.cells[c];
    cell.not_run = cell.runs - done_[c];
    // A run whose faults did nothing is made up for by another of its cell that they hit; a cell without one has tested nothing.
    if (cell.idle == 0 || cell.idle < done_[c] || !shard_whole_) continue;
    cell.unknown = std::exchange(cell.idle, 0);
    if (!cell.canary)
      report.unknowns.push_back({cell.target + " × " + cell.workload + " × " + cell.nemesis,
                                 "each of its runs left a requested fault untested", 0});
  }
  report.findings = tally_.findings();
  report.versions.merge(tally_.programs());
  report.tested = goals_.sums(shard_whole_);
  report.properties = goals_.properties(shard_whole_);
  for (const KnownFinding& known : matrix_.known) {
    if (!tally_.was_matched(known))
      report.known_unseen.push_back({known.scope.target, known.scope.workload, known.names(), known.until, known.why});
  }
  report.seconds = std::max(0.0, end_ms_ - begin_ms_) / 1000;
  report.name = matrix_.name;
  return report;
}

std::string result_json(const Matrix& matrix, const CampaignReport& report, const std::vector<std::string>& runs) {
  using Json = nlohmann::ordered_json;
  const CampaignCounts counts = campaign_counts(report);
  Json object{{"schema", 1},
              {"campaign", matrix.name},
              {"plan", matrix.hash},
              {"verdict", campaign_verdict(report)},
              {"exit_code", campaign_exit_code(report)},
              {"runs", counts.runs},
              {"done", counts.done},
              {"valid", counts.valid},
              {"violated", counts.violated},
              {"known", counts.known},
              {"unknown", counts.unknown},
              {"idle", counts.idle},
              {"broken", counts.broken},
              {"canaries_missed", counts.canaries_missed}};
  if (!report.commit.empty()) object["commit"] = report.commit;
  if (!report.test_marks.empty()) object["tests"] = report.test_marks;
  const auto list = [&](const char* name) -> Json& { return object[name] = Json::array(); };
  Json& findings = list("findings");
  for (const CampaignFinding& f : report.findings) {
    Json one{{"id", f.id}, {"target", f.target}, {"workload", f.workload}, {"class", f.anomaly}, {"shape", f.shape}};
    if (!f.cause.empty()) one["cause"] = f.cause;
    one["title"] = reports::finding_title(f);
    one["known"] = f.state == FindingState::known;
    one["failed"] = f.failed;
    one["runs"] = f.runs;
    one["nemesis"] = f.mixes;
    one["sentence"] = f.sentence;
    if (!f.shrunk.empty()) one["shrunk"] = f.shrunk;
    if (f.faults) one["faults"] = *f.faults;
    if (!f.schedule.empty()) one["schedule"] = f.schedule;
    if (!f.common_settings.empty()) one["common_settings"] = f.common_settings;
    if (!f.only_with.empty()) one["only_with"] = f.only_with;
    if (!f.first_failing.empty()) one["first_failing"] = f.first_failing;
    if (!f.tests.empty()) one["tests"] = f.tests;
    one["examples"] = f.run_ids;
    findings.push_back(std::move(one));
  }
  Json& canaries = list("canaries");
  for (const CampaignCanary& c : report.canaries)
    canaries.push_back(
        {{"name", c.name}, {"expect", c.expected}, {"runs", c.runs}, {"done", c.done}, {"found", c.found}});
  Json& cells = list("cells");
  for (const CampaignCell& c : report.cells) {
    cells.push_back({{"target", c.target},
                     {"workload", c.workload},
                     {"nemesis", c.nemesis},
                     {"runs", c.runs},
                     {"valid", c.valid},
                     {"violated", c.violated},
                     {"known", c.known},
                     {"unknown", c.unknown},
                     {"idle", c.idle},
                     {"broken", c.broken},
                     {"not_run", c.not_run}});
  }
  const CampaignCoverage& c = report.coverage;
  Json faults = Json::object();
  for (const auto& [kind, seen] : c.faults) faults[kind] = {{"runs", seen.runs}, {"bit", seen.bit}};
  object["coverage"] = {
      {"operations", c.operations},         {"ok", c.ok},           {"info", c.info},   {"under_fault", c.under_fault},
      {"leader_changes", c.leader_changes}, {"vacuous", c.vacuous}, {"faults", faults}, {"probes", c.probes}};
  object["properties"] = nlohmann::ordered_json::parse(properties_json(campaign_properties(report)));
  for (const auto& [cell, goals] : report.tested) {
    for (const TestGoal& goal : goals) {
      object["tested"].push_back(goal_json(goal));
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
  for (std::size_t i = 0; i < runs.size(); ++i) {
    text += i == 0 ? "\n  " : ",\n  ";
    text += std::string_view(runs[i]).substr(0, runs[i].find_last_not_of('\n') + 1);
  }
  return text + "\n ]\n}\n";
}

}  // namespace faultline::campaign
