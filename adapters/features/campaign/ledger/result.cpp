#include "result.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "goal_sums.hpp"
#include "history/base/phrases.hpp"
#include "tally.hpp"

namespace faultline::campaign {
namespace {

constexpr std::size_t most_notes = 200, most_slow = 10;

// The attempt with the lowest rank stands for its run. A retry makes up for a broken attempt, or one whose faults did
// nothing, but not for one that may hide a finding.
int rank_of(const Record& attempt) {
  if (attempt.outcome == Outcome::invalid) return attempt.shape.empty() ? 1 : 0;
  if (attempt.is_unchecked || (attempt.outcome == Outcome::unknown && !attempt.vacuous)) return 2;
  if (attempt.outcome == Outcome::valid) return 3;
  return attempt.outcome == Outcome::unknown ? 4 : 5;
}

// The attempts of each run, in an order that depends only on what they record. A hunt's plan gets its runs.
std::vector<std::vector<Record>> attempts_by_run(Matrix& plan, std::vector<Attempts> shards) {
  std::map<std::pair<std::size_t, std::string>, std::vector<Record>> by_run;
  for (Attempts& shard : shards) {
    for (Record& record : shard.records) {
      if (plan.hunt) record.index = 0;
      by_run[{record.index, record.run}].push_back(std::move(record));
    }
  }
  if (plan.hunt) std::tie(plan.runs, plan.cells) = std::pair(std::deque<RunSpec>(), std::vector<Cell>());
  std::vector<std::vector<Record>> runs;
  for (auto& [run, attempts] : by_run) {
    std::ranges::sort(attempts, {}, [](const Record& one) {
      return std::tuple(rank_of(one), one.measured.ended_ms == 0, to_line(one, true));
    });
    if (plan.hunt) add_planned_run(plan, attempts.front());
    for (Record& attempt : attempts) attempt.index = attempts.front().index;
    runs.push_back(std::move(attempts));
  }
  return runs;
}

CampaignReport report_without_runs(const Matrix& plan, const Shard& shard) {
  CampaignReport report{.name = plan.name};
  for (const Cell& cell : plan.cells) {
    const Subject& target = plan.targets[cell.target];
    report.cells.push_back({.target = target.name,
                            .workload = cell.workload,
                            .nemesis = cell.nemesis,
                            .simulated = target.simulated,
                            .canary = cell.canary != none});
  }
  for (const Canary& canary : plan.canaries)
    report.canaries.push_back({.name = canary.name, .expected = join(canary.expect, ", "), .otherwise = {}});
  for (const RunSpec& run : plan.runs) {
    if (!plan.hunt && !shard.takes(run.index)) continue;
    report.cells[run.cell].not_run = ++report.cells[run.cell].runs;
    if (run.canary != none) ++report.canaries[run.canary].runs;
  }
  return report;
}

void add_note(std::vector<CampaignRunNote>& notes, const Record& record, const std::string& text) {
  if (notes.size() < most_notes) notes.push_back({record.run, text, record.measured.seconds});
}

void add_slow(CampaignReport& report, const Record& record) {
  if (record.measured.seconds_check <= 0) return;
  auto& slow = report.slowest;
  const auto faster = std::find_if(slow.begin(), slow.end(),
                                   [&](const CampaignRunNote& n) { return n.seconds < record.measured.seconds_check; });
  slow.insert(faster, {record.run, fmt::format("{} operations", record.operations), record.measured.seconds_check});
  if (slow.size() > most_slow) slow.pop_back();
}

void add_coverage(CampaignCoverage& c, const Record& record, bool simulated) {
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
}

void add_observations(CampaignReport& report, const RunSpec& run, const Record& record) {
  const CampaignCell& cell = report.cells[run.cell];
  add_coverage(report.coverage, record, cell.simulated);
  add_slow(report, record);
  for (const std::string& cause : record.excused_causes) {
    CampaignReport::Excused& excused = report.excused[cause];
    ++excused.runs;
    if (excused.example.empty()) excused.example = record.measured.directory;
  }
  for (const auto& [id, messages] : record.raft_situations) {
    if (run.canary == none) report.raft_situations[cell.target][id] += messages;
  }
  for (const std::string option : {"endpoints", "actions-file"}) {
    if (run.options.contains(option)) report.versions[option + " of " + cell.target] = run.options.at(option);
  }
  if (record.measured.attempts > 1) add_note(report.retried, record, record.measured.earlier);
}

void add_outcome(CampaignReport& report, CampaignCell& cell, const Record& record, bool is_accounted_for) {
  --cell.not_run;
  switch (record.outcome) {
    case Outcome::valid: ++cell.valid; break;
    case Outcome::unknown:
      ++(record.vacuous ? cell.idle : cell.unknown);
      if (!record.vacuous) add_note(report.unknowns, record, record.sentence);
      break;
    case Outcome::broken:
      ++cell.broken;
      add_note(report.broken, record, record.sentence);
      break;
    case Outcome::invalid:
      ++(is_accounted_for && !cell.canary ? cell.known : cell.violated);
      if (cell.canary && !is_accounted_for) ++cell.unexpected;
      break;
  }
}

void add_run_of_canary(CampaignCanary& canary, const Canary& planned, const std::vector<Record>& attempts) {
  const Record& record = attempts.front();
  const bool is_found = std::ranges::any_of(attempts, std::bind_back(shows, std::cref(planned)));
  ++canary.done;
  canary.found += is_found ? 1 : 0;
  if (!is_found && record.outcome != Outcome::valid && canary.otherwise.empty())
    canary.otherwise = record.findings.empty() ? record.sentence : join(record.classes(), ", ");
}

// A run whose faults did nothing is made up for by another of its cell that they hit. A cell without one has tested nothing.
void doubt_idle_cells(CampaignReport& report) {
  for (CampaignCell& cell : report.cells) {
    if (cell.idle == 0 || cell.idle < cell.runs - cell.not_run) continue;
    cell.unknown = std::exchange(cell.idle, 0);
    if (!cell.canary)
      report.unknowns.push_back({cell.target + " × " + cell.workload + " × " + cell.nemesis,
                                 "each of its runs left a requested fault untested", 0});
  }
}

// From the start of the first run to the end of the last, on all machines.
double seconds_of_all(const std::vector<Record>& runs) {
  std::uint64_t begin = UINT64_MAX, end = 0;
  for (const Record& run : runs) {
    if (run.measured.began_ms > 0) begin = std::min(begin, run.measured.began_ms);
    end = std::max(end, run.measured.ended_ms);
  }
  return static_cast<double>(end - std::min(begin, end)) / 1000;
}

std::vector<ComparedTarget> compared_targets(const Matrix& plan, const std::vector<Record>& runs) {
  std::map<std::size_t, ComparedTarget> by_index;
  for (const std::size_t index : plan.compared_targets())
    by_index[index] = {.name = plan.targets[index].name, .settings = plan.targets[index].options};
  if (by_index.size() < 2) return {};
  for (const Record& record : runs) {
    const Cell& cell = plan.cells[plan.runs[record.index].cell];
    if (!cell.is_compared()) continue;
    ComparedTarget& target = by_index.at(cell.target);
    ++target.runs;
    if (record.outcome == Outcome::unknown || record.outcome == Outcome::broken) ++target.without_verdict;
    target.cells.emplace(cell.workload, cell.nemesis);
    target.timings.add(record.timings);
    // A setting that its matrix varies has several values.
    for (const auto& [name, value] : record.settings) {
      std::string& known = target.settings[name];
      if (!(" or " + known + " or ").contains(" or " + value + " or ")) known += (known.empty() ? "" : " or ") + value;
    }
  }
  // The column of the versions says that.
  for (ComparedTarget& target : std::views::values(by_index)) target.settings.erase("target");
  return {std::from_range, std::views::values(by_index)};
}

CampaignResult count_runs(const Matrix& plan, std::vector<std::vector<Record>> runs, const Shard& shard,
                          const std::string& today) {
  CampaignResult result{.report = report_without_runs(plan, shard)};
  CampaignReport& report = result.report;
  FindingTally tally(plan, today);
  GoalSums goals(plan);
  for (std::vector<Record>& attempts : runs) {
    const auto counts = [&](const Record& one) {
      return one.outcome == Outcome::invalid && !tally.is_accounted_for(one);
    };
    std::ranges::stable_partition(attempts, counts);
    const Record& record = attempts.front();
    const RunSpec& run = plan.runs[record.index];
    add_outcome(report, report.cells[run.cell], record, !counts(record));
    add_observations(report, run, record);
    tally.add(attempts);
    goals.add(record);
    if (run.canary != none) add_run_of_canary(report.canaries[run.canary], plan.canaries[run.canary], attempts);
    result.runs.push_back(std::move(attempts.front()));
  }
  const bool is_whole = plan.hunt || shard.whole();
  if (is_whole) doubt_idle_cells(report);
  report.findings = tally.findings();
  report.conditions = tally.conditions();
  report.versions.merge(tally.programs());
  report.tested = goals.sums(is_whole);
  report.properties = goals.properties(is_whole);
  for (const KnownFinding& known : plan.known) {
    if (!tally.was_matched(known))
      report.known_unseen.push_back({known.scope.target, known.scope.workload, known.names(), known.until, known.why});
  }
  report.targets = compared_targets(plan, result.runs);
  report.seconds = seconds_of_all(result.runs);
  return result;
}

// A finding of a test of the Raft suite needs that test, whatever faults other runs had.
void add_tests(CampaignReport& report, const TestMarks& marks) {
  for (const auto& [test, mark] : marks) {
    report.test_marks[test] = to_string(mark.kind);
    for (Conditions& met : report.conditions) {
      if (mark.kind != TestMark::Kind::untested) met.parts.value().insert("test=" + test);
    }
  }
  for (CampaignFinding& finding : report.findings) {
    if (finding.tests.empty()) continue;
    const std::string mix = finding.needs.front().mix;
    finding.needs.clear();
    for (const std::string& test : finding.tests)
      finding.needs.push_back({finding.target, "", mix, std::set{"test=" + test}});
  }
}

void spell_remedies_as_keys(CampaignReport& report) {
  for (Property& property : report.properties) property.remedy.is_key = !property.remedy.option.empty();
  for (CampaignGoals& cell : report.tested) {
    for (TestGoal& goal : cell.goals) goal.remedy.is_key = !goal.remedy.option.empty();
  }
}

void compare_with_nights(CampaignResult& result, const std::vector<PastCampaign>& earlier,
                         const Circumstances& circumstances) {
  CampaignReport& report = result.report;
  result.trends = compare(report, earlier);
  Baseline baseline = baseline_of(earlier);
  baseline.faults.insert_range(circumstances.lost_faults);
  require_lost_faults(report.tested, baseline.faults);
  if (!earlier.empty())
    report.comparison = circumstances.compare_tests ? circumstances.compare_tests(baseline) : baseline.compare({});
  result.night = past_of(report);
  if (circumstances.record_tests) circumstances.record_tests(result.night, report.comparison.value_or(Comparison()));
}

}  // namespace

Result<CampaignResult> result_of(Matrix plan, std::vector<Attempts> shards, const Circumstances& circumstances) {
  const auto merged = merged_header(shards);
  if (!merged) return merged.error();
  const ResultsHeader& header = merged.value();
  auto runs = attempts_by_run(plan, std::move(shards));
  CampaignResult result = count_runs(plan, std::move(runs), circumstances.shard, header.began.substr(0, 10));
  CampaignReport& report = result.report;
  report.utc = header.began;
  report.commit = header.build.commit;
  report.shard = circumstances.shard.text();
  report.going_on = circumstances.going_on;
  report.interrupted = circumstances.interrupted;
  report.stopped = circumstances.stopped;
  if (circumstances.amend) circumstances.amend(report);
  add_tests(report, circumstances.marks);
  if (!circumstances.takes_options_of_run) spell_remedies_as_keys(report);
  if (circumstances.earlier) compare_with_nights(result, *circumstances.earlier, circumstances);
  result.night.parts = header.parts();
  return result;
}

}  // namespace faultline::campaign
