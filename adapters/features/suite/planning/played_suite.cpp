#include "played_suite.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/features/suite/planning/compare/failed_cases.hpp"
#include "adapters/features/suite/planning/compare/lost_results.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "history/notes/stored_fields.hpp"
#include "reports/causes/broken_rules.hpp"
#include "reports/raft_situation_lines.hpp"
#include "stored_cases.hpp"

namespace faultline::campaign {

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
  io("commit", played.commit);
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

void list_finding(auto& io, CampaignFinding& finding) {
  io("id", finding.id);
  io("class", finding.anomaly);
  io("cause", finding.cause);
  io("follows_skew", finding.follows_skew);
  io("why", finding.why);
  io("page", finding.page);
  io("system_option", finding.system_option);
}

Value suite_finding_value(CampaignFinding finding) {
  FieldWriter io;
  list_finding(io, finding);
  io("harms", reports::harms_value(finding));
  io("known", finding.state == FindingState::known);
  return io.object();
}

CampaignFinding suite_finding_from(const Value& stored, const std::string& system) {
  CampaignFinding finding;
  const FieldReader io{stored};
  list_finding(io, finding);
  finding.target = system;
  if (stored.get("known") == Value(true)) finding.state = FindingState::known;
  for (const Value& harm : items_in(stored.get("harms"))) finding.symptoms.emplace_back().own_cause = as_string(harm);
  return finding;
}

// The pages of these runs are written anew, so a path must not lead out of the suite's directory.
bool is_path_of_run(const std::string& path) {
  return path.starts_with("runs/") && path.find("..") == std::string::npos;
}

bool has_valid_references(const PlayedSuite& played) {
  const auto is_valid = [&played](const Incident& incident) {
    return is_path_of_run(incident.directory) &&
           std::ranges::count(played.findings, incident.finding, &CampaignFinding::id) > 0;
  };
  const auto is_guess_or_valid = [&](const Incident& incident) {
    return incident.finding.empty() || is_valid(incident);
  };
  const auto has_valid_incidents = [&](const SuiteCase& one) {
    return std::ranges::all_of(one.incidents, is_valid) &&
           std::ranges::all_of(one.rule_sightings, is_guess_or_valid, &RuleSighting::incident);
  };
  return std::ranges::all_of(played.cases, has_valid_incidents) &&
         std::ranges::all_of(played.findings, is_path_of_run, &CampaignFinding::page);
}

// Empty if they belong together.
std::string difference_between(const PlayedSuite& one, const PlayedSuite& other) {
  if (one.system != other.system) return "tested different systems";
  if (one.commit != other.commit) return "tested different commits";
  if (one.shard.count != other.shard.count) return "divide the tests differently";
  if (one.shard.index == other.shard.index) return "are the same";
  if (one.baseline.value_or(Baseline()).utc != other.baseline.value_or(Baseline()).utc)
    return "have different baselines";
  return one.plan == other.plan && one.is_retry == other.is_retry ? "" : "have different options";
}

void add_shard_to(PlayedSuite& whole, const PlayedSuite& shard) {
  merge_cases(whole.cases, shard.cases);
  for (const CampaignFinding& finding : shard.findings) {
    const auto is_same = [&](const CampaignFinding& one) { return one.id == finding.id && one.state == finding.state; };
    if (const auto same = std::ranges::find_if(whole.findings, is_same); same != whole.findings.end()) {
      std::ranges::copy(finding.symptoms, std::back_inserter(same->symptoms));
      same->follows_skew = same->follows_skew && finding.follows_skew;
    } else {
      whole.findings.push_back(finding);
    }
  }
  if (shard.messages) (whole.messages ? *whole.messages : whole.messages.emplace()).add(*shard.messages);
  if (whole.program.empty()) whole.program = shard.program;
  whole.utc = std::min(whole.utc, shard.utc);
  whole.seconds = std::max(whole.seconds, shard.seconds);
  whole.is_interrupted = whole.is_interrupted || shard.is_interrupted;
  whole.has_run_out_of_time = whole.has_run_out_of_time || shard.has_run_out_of_time;
  if (whole.harness_error.empty()) whole.harness_error = shard.harness_error;
}

}  // namespace

reports::SuiteReport PlayedSuite::report(const std::string& directory) const {
  // With --known and without the baseline, the command that repeats a regression would pass.
  const bool has_regression = std::ranges::any_of(cases, &Recheck::is_confirmed, &SuiteCase::recheck);
  const SuiteCases shown = without_idle_extras(cases);
  reports::SuiteReport report = suite_results(shown, has_regression ? command : command + known_option);
  report.system = system;
  report.program = program;
  report.commit = commit;
  report.utc = utc;
  report.shard = shard.text();
  report.missing_shards = missing_shards;
  report.findings = findings;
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
  std::vector<Value> findings;
  std::ranges::transform(played.findings, std::back_inserter(findings), suite_finding_value);
  FieldWriter io;
  io.all(played);
  io("schema", 1);
  io("shard", played.shard.index + 1);
  io("cases", cases_to_value(played.cases, Pictures::kept));
  io("findings", findings);
  io("messages", played.messages ? summary_note(*played.messages).value : Value());
  return faultline::to_json(io.object()) + "\n";
}

Result<PlayedSuite> played_suite_from(std::string_view json) {
  const auto parsed = parse_json(json);
  const Value stored = parsed ? parsed.value() : Value();
  auto played = read_stored<PlayedSuite>(stored);
  played.shard.index = as_count(stored.get("shard")) - 1;
  played.cases = cases_from_value(stored.get("cases"));
  for (const Value& finding : items_in(stored.get("findings")))
    played.findings.push_back(suite_finding_from(finding, played.system));
  if (stored.get("messages").is_map()) played.messages = stored_summary(stored.get("messages"));
  const bool has_all_cases =
      stored.get("cases").is_list() && played.cases.size() == items_in(stored.get("cases")).size();
  if (stored.get("schema") == Value(1) && played.shard.index < played.shard.count && has_all_cases &&
      has_valid_references(played))
    return played;
  return Error::bad_input("it is damaged, or from another version of faultline", "run that shard again");
}

Result<PlayedSuite> merge_suites(std::vector<PlayedSuite> shards) {
  std::ranges::stable_sort(shards, {}, [](const PlayedSuite& one) { return one.shard.index; });
  PlayedSuite whole = shards.front();
  for (std::size_t next = 1; next < shards.size(); ++next) {
    const PlayedSuite &one = shards[next - 1], &other = shards[next];
    if (const std::string difference = difference_between(one, other); !difference.empty())
      return Error::bad_input(fmt::format("the shards {}/{} and {}/{} {}", one.shard.index + 1, one.shard.count,
                                          other.shard.index + 1, other.shard.count, difference),
                              "merge only the shards of one suite, each once");
    add_shard_to(whole, other);
  }
  whole.missing_shards = whole.shard.count - shards.size();
  whole.shard = {};
  return whole;
}

}  // namespace faultline::campaign
