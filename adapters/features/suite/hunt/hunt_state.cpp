#include "hunt_state.hpp"

#include <faultline/formats.hpp>

#include <algorithm>

#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/features/suite/planning/stored_cases.hpp"
#include "adapters/features/suite/planning/suite_results.hpp"
#include "adapters/platform/spelling.hpp"
#include "nemesis/fields.hpp"
#include "reports/campaign/campaign_words.hpp"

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

void HuntState::amend(CampaignReport& report, const std::string& directory) const {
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
  name_tests_of(report.findings, suite, results);
  report.seconds = seconds;
  for (CampaignFinding& shown : report.findings) {
    const auto found = findings.find(shown.id);
    if (found == findings.end()) continue;
    const HuntFinding& known = found->second;
    if (!shown.is_of_nodes && !known.shrunk.empty()) shown.shape = known.shrunk;
    if (shown.is_of_nodes) shown.shrunk = known.shrunk;
    if (!known.is_bundled) continue;
    shown.sentence = known.finding.sentence;
    shown.story = known.steps;
    shown.schedule = known.schedule;
    shown.faults = known.faults;
    shown.page = "findings/" + shown.id + "/report.html";
    shown.repro = command_on("replay", directory + "/findings/" + shown.id) + shown.system_option + " --confirm";
  }
}

std::string to_json(const HuntState& state, const FindingTally& tally) {
  std::vector<Value::Entry> findings;
  for (const auto& [id, one] : state.findings) {
    findings.emplace_back(id, Value::map({{"class", one.finding.detector},
                                          {"cause", one.finding.cause},
                                          {"signature", one.finding.signature},
                                          {"sentence", one.finding.sentence},
                                          {"directory", one.directory},
                                          {"stage", one.stage},
                                          {"cpu_seconds", one.cpu_seconds},
                                          {"runs", count_value(tally.runs_with(id))},
                                          {"common_groups", list_of_strings(one.common_groups)},
                                          {"known", tally.is_accepted(id)},
                                          {"faults", one.faults ? count_value(*one.faults) : Value()},
                                          {"outdated", one.is_outdated},
                                          {"recurred", one.has_recurred},
                                          {"schedule", one.schedule},
                                          {"bundled", one.is_bundled},
                                          {"was_shrunk", one.was_shrunk},
                                          {"shrunk", one.shrunk},
                                          {"steps", one.steps}}));
  }
  return faultline::to_json(Value::map({{"schema", 1},
                                        {"seed", count_value(state.seed)},
                                        {"runs_begun", count_value(state.runs_begun)},
                                        {"seconds", state.seconds},
                                        {"cpu_seconds", state.cpu_seconds},
                                        {"shrinking_seconds", state.shrinking_seconds},
                                        {"finished", state.is_finished},
                                        {"recovery_ms", state.recovery_time / std::chrono::milliseconds(1)},
                                        {"workloads", list_of_strings(state.workloads)},
                                        {"coverage", Value::map({{"groups", list_of_strings(state.injected_groups)}})},
                                        {"suite", cases_to_value(state.suite)},
                                        {"walks", state.walks.to_value()},
                                        {"episodes", state.episodes.to_value()},
                                        {"findings", Value::map(std::move(findings))}})) +
         "\n";
}

Result<HuntState> hunt_state_from(std::string_view json) {
  const auto parsed = parse_json(json);
  if (!parsed || parsed.value().get("schema") != Value(1))
    return Error::bad_input("this is not the state of a hunt",
                            "remove the file; the hunt keeps its runs and rebuilds its state");
  const Value& stored = parsed.value();
  HuntState state{.seed = as_count(stored.get("seed")),
                  .runs_begun = as_count(stored.get("runs_begun")),
                  .seconds = as_seconds(stored.get("seconds")),
                  .cpu_seconds = as_seconds(stored.get("cpu_seconds")),
                  .shrinking_seconds = as_seconds(stored.get("shrinking_seconds")),
                  .is_finished = stored.get("finished") == Value(true),
                  .recovery_time = std::chrono::milliseconds(as_count(stored.get("recovery_ms"))),
                  .injected_groups = strings_in<std::set<std::string>>(stored.get("coverage").get("groups")),
                  .workloads = strings_in<std::vector<std::string>>(stored.get("workloads")),
                  .episodes = composed::Experience::from_value(stored.get("episodes")),
                  .suite = cases_from_value(stored.get("suite")),
                  .walks = WalkTally::from_value(stored.get("walks"))};
  for (const auto& [key, one] : entries_in(stored.get("findings"))) {
    // An id names a directory.
    const std::string id = as_string(key);
    if (id.empty() || id.find_first_not_of("0123456789abcdef") != std::string::npos) continue;
    state.findings[id] = {.finding = {.detector = as_string(one.get("class")),
                                      .sentence = as_string(one.get("sentence")),
                                      .signature = as_string(one.get("signature")),
                                      .cause = as_string(one.get("cause"))},
                          .directory = as_string(one.get("directory")),
                          .stage = as_string(one.get("stage")),
                          .cpu_seconds = as_seconds(one.get("cpu_seconds")),
                          .common_groups = strings_in<std::set<std::string>>(one.get("common_groups")),
                          .is_bundled = one.get("bundled") == Value(true),
                          .is_outdated = one.get("outdated") == Value(true),
                          .was_shrunk = one.get("was_shrunk") == Value(true),
                          .has_recurred = one.get("recurred") == Value(true),
                          .shrunk = as_string(one.get("shrunk")),
                          .steps = as_string(one.get("steps")),
                          .schedule = as_string(one.get("schedule"))};
    if (one.get("faults").is_integer()) state.findings[id].faults = as_count(one.get("faults"));
  }
  return state;
}

}  // namespace faultline::campaign
