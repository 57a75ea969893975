#include "hunt_state.hpp"

#include <faultline/formats.hpp>

#include <algorithm>

#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/features/suite/planning/stored_cases.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "history/notes/stored_fields.hpp"
#include "reports/campaign/campaign_words.hpp"
#include "reports/stored/fields.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

// A hunt of an earlier version has recorded none.
std::vector<HuntSituation> situations_of(composed::Experience experience) {
  std::vector<HuntSituation> situations;
  for (const composed::SituationRow& row : composed::situation_rows) {
    const std::string name(row.name);
    if (!experience.lacks.contains(name)) continue;
    const composed::Experience::Sweep& sweep = experience.sweeps[name];
    situations.push_back({.name = name,
                          .text = std::string(row.text),
                          .times = experience.situations[name],
                          .calls = sweep.calls,
                          .calls_struck = sweep.hit.size(),
                          .knows_all_calls = sweep.has_end,
                          .lack = experience.lacks[name]});
  }
  return situations;
}

// Episodes count only the leaders that they set out to replace, and every run counts all that it saw.
void count_all_leader_changes(std::vector<HuntSituation>& situations, std::uint64_t leader_changes) {
  const auto replaced = std::ranges::find(situations, reports::leader_change_situation, &HuntSituation::name);
  if (replaced != situations.end() && leader_changes > 0) replaced->times = leader_changes;
}

// Walks take the place of most episodes, so only what they lack is a gap.
void add_steps_of_walks(std::vector<HuntSituation>& situations, WalkTally walks, const CampaignReport& report) {
  const auto has_come = [&report](const std::string& group) { return reports::has_taken_effect(report, group); };
  std::erase_if(situations, [](const HuntSituation& one) { return one.times == 0; });
  for (const suite::StepKind& kind : suite::step_kinds()) {
    const std::string name(kind.name);
    // Tests and episodes do the same things without counting them, unless a fault for that has never come.
    const bool is_unknown = walks.taken[name] == 0 && walks.lacks[name].empty() &&
                            std::ranges::all_of(suite::needs_of(kind, 1).groups, has_come);
    if (!kind.plays_script() && !is_unknown)
      situations.push_back({.name = "walk-" + name,
                            .text = suite::phrase_of(kind),
                            .times = walks.taken[name],
                            .lack = walks.lacks[name]});
  }
}

}  // namespace

// Of two shards' examples of a finding, one that has recurred is better, and then the smaller one.
void HuntState::merge(const HuntState& shard) {
  runs_begun += shard.runs_begun;
  seconds = std::max(seconds, shard.seconds);
  cpu_seconds += shard.cpu_seconds;
  shrinking_seconds += shard.shrinking_seconds;
  recovery_time = std::max(recovery_time, shard.recovery_time);
  injected_groups.insert(shard.injected_groups.begin(), shard.injected_groups.end());
  merge_cases(suite, shard.suite);
  walks.merge(shard.walks);
  episodes.merge(shard.episodes);
  if (workloads.empty()) workloads = shard.workloads;
  const auto rank = [](const HuntFinding& one) {
    return std::tuple(!one.is_bundled, !one.has_recurred, one.faults.value_or(none), !one.was_shrunk);
  };
  for (const auto& [id, theirs] : shard.findings) {
    HuntFinding& mine = findings.emplace(id, theirs).first->second;
    if (rank(theirs) < rank(mine)) mine = theirs;
  }
}

void HuntState::amend(CampaignReport& report) const {
  HuntSummary& hunt = report.hunt.emplace();
  hunt.cpu_seconds = cpu_seconds;
  hunt.recovery_seconds = std::chrono::duration<double>(recovery_time).count();
  hunt.episodes = episodes.episodes + walks.walks;
  hunt.situations = situations_of(episodes);
  count_all_leader_changes(hunt.situations, report.coverage.leader_changes);
  if (walks.walks > 0) add_steps_of_walks(hunt.situations, walks, report);
  for (const std::string& workload : workloads) {
    if (std::ranges::count(report.cells, workload, &CampaignCell::workload) == 0)
      hunt.workloads_never_run.push_back(workload);
  }
  reports::SuiteReport results = suite_results(suite, "");
  results.findings = report.findings;
  if (!suite.empty()) report.properties.push_back(reports::suite_property(results));
  report.applying_tests = results.applying();
  name_tests_of(report.findings, suite, results);
  report.seconds = seconds;
  for (CampaignFinding& shown : report.findings) {
    const auto found = findings.find(shown.id);
    if (found == findings.end()) continue;
    const HuntFinding& known = found->second;
    if (!shown.example.is_of_nodes() && !known.shrunk.empty()) shown.shape = known.shrunk;
    if (shown.example.is_of_nodes()) shown.shrunk = known.shrunk;
    if (!known.is_bundled) continue;
    shown.example.sentence = known.finding.sentence;
    shown.story = known.steps;
    shown.schedule = known.schedule;
    shown.faults = known.faults;
    shown.page = "findings/" + shown.id + "/report.html";
    shown.repeat = {"replay", "findings/" + shown.id, {"--confirm"}, shown.repeat.system};
  }
}

void list_fields(auto& io, HuntFinding& one) {
  list_fields(io, one.finding);
  io("directory", one.directory);
  io("stage", one.stage);
  io("cpu_seconds", one.cpu_seconds);
  io("common_groups", one.common_groups);
  io("faults", one.faults);
  io("outdated", one.is_outdated);
  io("recurred", one.has_recurred);
  io("schedule", one.schedule);
  io("bundled", one.is_bundled);
  io("was_shrunk", one.was_shrunk);
  io("shrunk", one.shrunk);
  io("steps", one.steps);
}

void list_fields(auto& io, WalkTally& tally) {
  io("count", tally.walks);
  io("steps", tally.taken);
  io("lacks", tally.lacks);
}

void list_fields(auto& io, HuntState& state) {
  io("seed", state.seed);
  io("runs_begun", state.runs_begun);
  io("seconds", state.seconds);
  io("cpu_seconds", state.cpu_seconds);
  io("shrinking_seconds", state.shrinking_seconds);
  io("finished", state.is_finished);
  io("workloads", state.workloads);
  io("walks", state.walks);
}

std::string to_json(const HuntState& state) {
  FieldWriter io;
  io.all(state);
  io("schema", 1);
  io("recovery_ms", state.recovery_time / std::chrono::milliseconds(1));
  io("coverage", Value::map({{"groups", list_of_strings(state.injected_groups)}}));
  io("suite", cases_to_value(state.suite));
  io("episodes", state.episodes.to_value());
  io("findings", state.findings);
  return faultline::to_json(io.object()) + "\n";
}

Result<HuntState> hunt_state_from(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed || parsed.value().get("schema") != Value(1))
    return Error::bad_input("this is not the state of a hunt",
                            "remove the file; the hunt keeps its runs and rebuilds its state");
  const Value& stored = parsed.value();
  auto state = read_stored<HuntState>(stored);
  state.recovery_time = std::chrono::milliseconds(as_count(stored.get("recovery_ms")));
  read_field(state.injected_groups, stored.get("coverage").get("groups"));
  state.suite = cases_from_value(stored.get("suite"));
  state.episodes = composed::Experience::from_value(stored.get("episodes"));
  read_field(state.findings, stored.get("findings"));
  // An id names a directory.
  std::erase_if(state.findings, [](const auto& entry) {
    return entry.first.empty() || entry.first.find_first_not_of("0123456789abcdef") != std::string::npos;
  });
  return state;
}

}  // namespace faultline::campaign
