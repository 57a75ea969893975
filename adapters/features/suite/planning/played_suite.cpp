#include "played_suite.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "adapters/features/suite/planning/compare/failed_cases.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"
#include "reports/causes/broken_rules.hpp"
#include "reports/raft_situation_lines.hpp"
#include "reports/stored/fields.hpp"
#include "stored_cases.hpp"

namespace faultline {

void list_fields(auto& io, KnownFinding& table) {
  io("workload", table.scope.workload);
  io("nemesis", table.scope.nemesis);
  io("target", table.scope.target);
  io("causes", table.causes);
  io("classes", table.classes);
  io("signature", table.signature);
  io("says", table.says);
  io("until", table.until);
  io("why", table.why);
  io("tests", table.tests);
}

namespace campaign {

using namespace stored_fields;

void list_fields(auto& io, Baseline& baseline) {
  io("utc", baseline.utc);
  io("commit", baseline.commit);
  io("marks", baseline.marks);
  io("faults", baseline.faults);
}

void list_fields(auto& io, PlayedSuite& played) {
  io("system", played.system);
  io("program", played.program);
  list_fields(io, played.build);
  io("known", played.known);
  io("utc", played.utc);
  io("command", played.command);
  io("known_option", played.known_option);
  io("plan", played.plan);
  io("shards", played.shard.count);
  io("seed", played.seed);
  io("named", played.are_tests_named);
  io("retry", played.is_retry);
  io("needs_enough", played.needs_enough);
  io("postponed", played.postponed);
  io("baseline", played.baseline);
  io("accepted_tests", played.accepted_tests);
  io("warnings", played.warnings);
  io("seconds", played.seconds);
  io("interrupted", played.is_interrupted);
  io("out_of_time", played.has_run_out_of_time);
  io("harness_error", played.harness_error);
}

namespace {

// Versions up to 0.9 stored findings instead of runs and tables. Each becomes a run in a stage of its own, so that its table
// accepts no other.
void add_stored_finding(PlayedSuite& played, const Value& stored) {
  const std::string id = as_string(stored.get("id")), page = as_string(stored.get("page"));
  const bool is_known = is_true(stored.get("known"));
  Record run{
      .run = id + page, .outcome = Outcome::invalid, .findings = {read_stored<Finding>(stored)}, .stored_id = id};
  run.planned = {0, id + (is_known ? " known" : ""), {}};
  run.measured.directory = page.substr(0, page.rfind('/'));
  // It was a word of the shell behind " --system ".
  run.measured.system = replace_each(replace_each(as_string(stored.get("system_option")), " --system ", ""), "'", "");
  for (const Value& harm : items_in(stored.get("harms")))
    run.findings.emplace_back(Finding(run.findings.front())).own_cause = as_string(harm);
  if (const std::string why = as_string(stored.get("why")); is_known || !why.empty())
    played.known.push_back(
        {.scope = {played.system, "", run.planned->stage}, .until = is_known ? "9999-12-31" : "", .why = why});
  played.failures.push_back(std::move(run));
}

// The pages of these runs are written anew, so a path must not lead out of the suite's directory.
bool is_path_of_run(const std::string& path) {
  return path.starts_with("runs/") && path.find("..") == std::string::npos;
}

bool has_valid_references(const PlayedSuite& played) {
  if (!std::ranges::all_of(played.failures,
                           [](const Record& run) { return run.planned && is_path_of_run(run.measured.directory); }))
    return false;
  const std::vector<CampaignFinding> findings = played.findings();
  const auto is_valid = [&findings](const Incident& incident) {
    return is_path_of_run(incident.directory) &&
           std::ranges::count(findings, incident.finding, &CampaignFinding::id) > 0;
  };
  const auto is_guess_or_valid = [&](const Incident& incident) {
    return incident.finding.empty() || is_valid(incident);
  };
  const auto has_valid_incidents = [&](const SuiteCase& one) {
    return std::ranges::all_of(one.incidents, is_valid) &&
           std::ranges::all_of(one.rule_sightings, is_guess_or_valid, &RuleSighting::incident);
  };
  return std::ranges::all_of(played.cases, has_valid_incidents);
}

// Empty if they belong together.
std::string difference_between(const PlayedSuite& one, const PlayedSuite& other) {
  if (one.system != other.system) return "tested different systems";
  if (one.shard.count != other.shard.count) return "divide the tests differently";
  if (one.baseline.value_or(Baseline()).utc != other.baseline.value_or(Baseline()).utc)
    return "have different baselines";
  // The tables decide the ids that the cases refer to. A shard of an earlier version has stored those ids instead.
  if (!one.build.sources.empty() && !other.build.sources.empty() && one.known != other.known)
    return "have different known findings";
  return one.plan == other.plan && one.is_retry == other.is_retry ? "" : "have different options";
}

void add_shard_to(PlayedSuite& whole, const PlayedSuite& shard) {
  merge_cases(whole.cases, shard.cases);
  whole.failures.append_range(shard.failures);
  if (shard.build.sources.empty()) whole.known.append_range(shard.known);
  if (shard.messages) (whole.messages ? *whole.messages : whole.messages.emplace()).add(*shard.messages);
  if (whole.program.empty()) whole.program = shard.program;
  whole.utc = std::min(whole.utc, shard.utc);
  whole.seconds = std::max(whole.seconds, shard.seconds);
  whole.is_interrupted = whole.is_interrupted || shard.is_interrupted;
  whole.has_run_out_of_time = whole.has_run_out_of_time || shard.has_run_out_of_time;
  if (whole.harness_error.empty()) whole.harness_error = shard.harness_error;
}

}  // namespace

Matrix PlayedSuite::matrix() const {
  return {.name = system,
          .targets = {{.name = system}},
          .known = known,
          .hunt = Hunt(),
          .baseline = baseline.value_or(Baseline())};
}

std::vector<CampaignFinding> PlayedSuite::findings() const {
  return result_of(matrix(), {{.header = {.began = utc}, .records = failures}}).value().report.findings;
}

reports::SuiteReport PlayedSuite::report(const std::string& directory) const {
  // With --known and without the baseline, the command that repeats a regression would pass.
  const bool has_regression = std::ranges::any_of(cases, &Recheck::is_confirmed, &SuiteCase::recheck);
  const SuiteCases shown = without_idle_extras(cases);
  reports::SuiteReport report = suite_results(shown, has_regression ? command : command + known_option);
  report.system = system;
  report.program = program;
  report.commit = build.commit;
  report.utc = utc;
  report.shard = shard.text();
  report.missing_shards = missing_shards;
  report.findings = findings();
  name_tests_of(report.findings, shown, report);
  report.are_tests_named = are_tests_named;
  if (is_retry) {
    reports::SuiteRetry& retry = report.retry.emplace(retry_results(cases));
    retry.needs_enough = needs_enough;
    retry.postponed = postponed;
    retry.whole_command = command + known_option;
  }
  report.is_interrupted = is_interrupted;
  report.has_run_out_of_time = has_run_out_of_time;
  report.harness_error = harness_error;
  report.directory = directory;
  report.seed = seed;
  report.seconds = seconds;
  if (messages) {
    const std::vector<RuleViolation> guesses = guessed_violations(cases);
    report.notes = reports::message_notes(*messages, guesses);
    report.main_notes = reports::main_message_notes(*messages, guesses);
    report.raft_situations = messages->situations;
    if (!messages->situations.empty()) {
      for (std::vector<std::string>* notes : {&report.notes, &report.main_notes})
        notes->insert(notes->begin() + 1, reports::raft_situations_line(messages->situations));
    }
  }
  const TestMarks marks = marks_of(shown, report);
  report.marks = marks_to_value(marks);
  report.warnings.append_range(warnings);
  if (baseline) compare_with(*baseline, shown, marks, report);
  for (const std::string& test : accepted_tests) {
    if (are_tests_named || is_retry || !marks.contains(test) || marks.at(test).kind != TestMark::Kind::passed) continue;
    report.warnings.push_back(
        "A [[known]] table names " + test +
        ", which has passed. If its bug is fixed, remove the table, or it will hide the next one.");
  }
  return report;
}

std::string to_json(const PlayedSuite& played) {
  std::vector<Value> failures;
  for (const Record& run : played.failures) failures.push_back(parse_json(to_line(run, true)).value());
  FieldWriter io;
  io.all(played);
  io("schema", 1);
  io("shard", played.shard.index + 1);
  io("cases", cases_to_value(played.cases, Pictures::kept));
  io("failures", failures);
  io("messages", played.messages ? summary_note(*played.messages).value : Value());
  return faultline::to_json(io.object()) + "\n";
}

Result<PlayedSuite> played_suite_from(std::string_view json) {
  const Value stored = parse_json(json).value_or({});
  auto played = read_stored<PlayedSuite>(stored);
  played.shard.index = as_count(stored.get("shard")) - 1;
  played.cases = cases_from_value(stored.get("cases"));
  for (const Value& finding : items_in(stored.get("findings"))) add_stored_finding(played, finding);
  for (const Value& run : items_in(stored.get("failures")))
    played.failures.push_back(record_from(faultline::to_json(run)).value_or({}));
  if (stored.get("messages").is_map()) played.messages = stored_summary(stored.get("messages"));
  const bool has_all_cases =
      stored.get("cases").is_list() && played.cases.size() == items_in(stored.get("cases")).size();
  if (stored.get("schema") == Value(1) && played.shard.index < played.shard.count && has_all_cases &&
      has_valid_references(played))
    return played;
  return Error::bad_input("it is damaged, or from another version of faultline", "run that shard again");
}

Result<PlayedSuite> merge_suites(std::vector<PlayedSuite> shards) {
  // A shard that is given twice counts once.
  std::map<std::pair<std::size_t, std::string>, PlayedSuite> distinct;
  std::vector<Attempts> builds;
  std::set<std::size_t> numbers, finished;
  for (const PlayedSuite& shard : shards) {
    if (!shard.is_interrupted && shard.harness_error.empty()) finished.insert(shard.shard.index);
  }
  for (PlayedSuite& shard : shards) {
    // A try that has ended makes up for one that has not, but not for its findings.
    if (finished.contains(shard.shard.index))
      std::tie(shard.is_interrupted, shard.harness_error) = std::pair(false, "");
    builds.push_back({"shard " + shard.shard.text(), {.build = shard.build}});
    numbers.insert(shard.shard.index);
    const std::pair key(shard.shard.index, to_json(shard));
    distinct.emplace(key, std::move(shard));
  }
  const auto header = merged_header(builds);
  if (!header) return header.error();
  PlayedSuite whole = distinct.begin()->second;
  for (const PlayedSuite& other : distinct | std::views::values | std::views::drop(1)) {
    if (const std::string difference = difference_between(whole, other); !difference.empty())
      return Error::bad_input(fmt::format("the shards {}/{} and {}/{} {}", whole.shard.index + 1, whole.shard.count,
                                          other.shard.index + 1, other.shard.count, difference),
                              "merge only the shards of one suite");
    add_shard_to(whole, other);
  }
  whole.build = header.value().build;
  whole.missing_shards = whole.shard.count - numbers.size();
  whole.shard = {};
  return whole;
}

}  // namespace campaign
}  // namespace faultline
