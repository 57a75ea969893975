#include "record.hpp"

#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <faultline/formats.hpp>
#include <filesystem>

#include "history/notes/causes/rust_names.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/effects.hpp"
#include "reports/stored/fields.hpp"
#include "reports/stored/verdict.hpp"
#include "reports/words.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

using namespace stored_fields;
using reports::counted;

void list_fields(auto& io, Measured& measured) {
  io("seconds", measured.seconds);
  io("seconds_check", measured.seconds_check);
  io("attempts", measured.attempts);
  io("peak_rss_bytes", measured.peak_rss_bytes);
  io("began_ms", measured.began_ms);
  io("ended_ms", measured.ended_ms);
  io.if_set("cpu_seconds", measured.cpu_seconds);
  io.if_set("directory", measured.directory);
  io.if_set("system", measured.system);
  io.if_set("earlier", measured.earlier);
  io.if_set("seed", measured.seed);
}

void list_fields(auto& io, Planned& planned) {
  io("seed", planned.seed);
  io("stage", planned.stage);
  io("options", planned.options);
  io.if_set("sampled", planned.sampled);
}

void list_fields(auto& io, Regression& regression) {
  io("test", regression.test);
  io("findings", regression.findings);
}

void list_fields(auto& io, FaultSeen& fault) {
  io("kind", fault.kind);
  io("count", fault.count);
  io("bit", fault.bit);
}

namespace {

using Json = nlohmann::ordered_json;

constexpr std::array<std::string_view, 4> outcome_words{"valid", "invalid", "unknown", "broken"};
constexpr std::size_t longest_sentence = 1000, longest_story = 4000, longest_shape = 400, longest_program = 200;

// Wall-clock times have more digits than they mean.
double rounded(double value) { return static_cast<double>(static_cast<std::uint64_t>(value * 1e6 + 0.5)) / 1e6; }

// A symptom becomes a further class of the cause under which it is filed.
void file_symptoms(std::vector<Finding>& findings) {
  std::map<std::string, std::string> leading_causes;
  for (const Finding& finding : findings) {
    if (!finding.symptom_of.empty()) leading_causes[finding.cause] = finding.symptom_of;
  }
  const auto stands_alone = [&](const Finding& finding) { return !leading_causes.contains(finding.cause); };
  for (Finding& symptom : std::ranges::stable_partition(findings, stands_alone)) {
    const std::string& leading = leading_causes.at(symptom.cause);
    if (leading.starts_with(broken_rule_class)) symptom.own_cause = symptom.cause;
    symptom.cause = leading_causes.contains(leading) ? leading_causes.at(leading) : leading;
  }
}

void list_details(auto& io, Record& record) {
  io.if_set("sentence", record.sentence);
  io.if_set("findings", record.findings);
  io.if_set("planned", record.planned);
  io.if_set("regression", record.regression);
  io.if_set("vacuous", record.vacuous);
  io.if_set("unchecked", record.is_unchecked);
  io("operations", record.operations);
  io("ok", record.ok);
  io("info", record.info);
  io("under_fault", record.under_fault);
  io("leader_changes", record.leader_changes);
  io("faults", record.faults);
  io.if_set("tested", record.goals);
  io.if_set("properties", record.properties);
  io.if_set("excused_causes", record.excused_causes);
  io.if_set("raft_situations", record.raft_situations);
  io.if_set("probes", record.probes);
  io.if_set("hash", record.hash);
  io.if_set("shape", record.shape);
  io.if_set("shrunk", record.shrunk);
  io.if_set("shrunk_run", record.has_shrunk_run);
  io.if_set("story", record.story);
  io.if_set("first_failing", record.first_failing);
  io.if_set("version", record.version);
  io.if_set("timings", record.timings);
  io.if_set("settings", record.settings);
}

// The evidence stays in the run's directory.
Finding without_evidence(Finding finding) {
  finding.sentence = clip(finding.sentence, longest_sentence);
  finding.evidence = finding.stack = finding.consequences = {};
  return finding;
}

// It takes the place of the packages that were asked for and draw its kind. One that drew nothing stays, as asked for in vain.
void add_seen(Record& record, FaultSeen seen) {
  std::erase_if(record.faults, [&](const FaultSeen& asked) {
    const auto package = find_package(asked.kind);
    return asked.count == 0 && (asked.kind == seen.kind || (package && is_counted_for(seen.kind, *package.value())));
  });
  record.faults.push_back(std::move(seen));
}

void read_simulated(Record& record, const Value& object) {
  record.operations = as_count(object.get("operations"));
  record.ok = as_count(object.get("operations_ok"));
  record.hash = as_string(object.get("hash"));
  record.vacuous = as_count(object.get("vacuous")) > 0 && as_count(object.get("undecided")) == 0;
  read_field(record.probes, object.get("probes"));
  std::erase_if(record.probes, [](const auto& probe) { return probe.second == 0; });
  for (const Value& fault : items_in(object.get("faults")))
    add_seen(record, {as_string(fault.get("kind")), as_count(fault.get("count")), as_count(fault.get("bit")) > 0});
  record.leader_changes = as_count(object.get("leader_changes"));
  if (record.outcome == Outcome::unknown)
    record.sentence = record.vacuous ? "no fault had an effect" : "the check was not finished within its limits";
  if (record.outcome == Outcome::unknown && as_count(object.get("untested")) > 0) {
    record.vacuous = false;
    record.sentence = clip(as_string(object.get("why_untested")), longest_sentence);
  }
  for (const Value& failure : items_in(object.get("failures"))) {
    record.sentence =
        clip(as_string(failure.get(failure.get("sentence").is_null() ? "reason" : "sentence")), longest_sentence);
    record.findings =
        simulated_findings(strings_in<std::vector<std::string>>(failure.get("detectors")), record.sentence);
  }
}

void read_live(Record& record, const Value& object, bool is_of_hunt) {
  const Value& coverage = object.get("coverage");
  record.operations = as_count(coverage.get("operations"));
  record.ok = as_count(coverage.get("ok"));
  record.info = as_count(coverage.get("info"));
  for (const auto& [key, version] : entries_in(object.get("versions"))) {
    const std::string name = as_string(key);
    const auto is_named = [&name](const live::TargetFacts& facts) {
      return name == facts.name || name == facts.program;
    };
    const bool is_of_target = name == as_string(object.get("target")) || std::ranges::any_of(target_facts, is_named);
    if (version.is_string() && is_of_target) record.version = name + " " + clip(as_string(version), 80);
  }
  if (const std::string program = as_string(object.get("versions").get("program")); !program.empty())
    record.version = clip(program, longest_program);
  record.under_fault = as_count(coverage.get("under_fault"));
  record.leader_changes = as_count(object.get("leader_changes"));
  record.goals = stored::goals_in(object);
  record.properties = stored::properties_in(object);
  record.excused_causes = strings_in<std::vector<std::string>>(object.get("excused_causes"));
  read_field(record.raft_situations, object.get("raft_situations"));
  const auto lacks_more_than_faults = [](const TestGoal& goal) {
    return goal.makes_unknown() && goal.area != TestGoal::Area::fault;
  };
  const bool lacks_a_fault =
      is_true(object.get("vacuous")) || std::ranges::any_of(record.goals, &TestGoal::makes_unknown);
  const auto is_in_doubt = [](const Property& property) { return !property.doubt.empty(); };
  record.vacuous = lacks_a_fault && std::ranges::none_of(record.goals, lacks_more_than_faults) &&
                   std::ranges::none_of(record.properties, is_in_doubt) && !is_true(object.get("untested")) &&
                   as_count(object.get("keys_unknown")) == 0;
  record.measured.seconds_check = as_seconds(object.get("seconds_check"));
  record.measured.peak_rss_bytes = as_count(object.get("peak_rss_bytes"));
  for (const Value& fault : items_in(object.get("faults")))
    add_seen(record, {as_string(fault.get("kind")), as_count(fault.get("count")), is_true(fault.get("bit"))});
  // A group, such as `compact`, is listed only by a run that ended before it; other runs count it under its kind, so it
  // would seem never to take effect. A hunt has its own list of the groups that it never injected.
  const auto is_group = [](const FaultSeen& fault) {
    return fault.kind != "power" && find_kind(fault.kind) == nullptr;
  };
  if (is_of_hunt) std::erase_if(record.faults, is_group);
  for (const Value& assertion : items_in(object.get("assertions")))
    record.probes["assertion: " + as_string(assertion.get("name"))] = is_true(assertion.get("reached")) ? 1 : 0;
  if (record.outcome != Outcome::valid) record.sentence = clip(as_string(object.get("reason")), longest_sentence);
  for (Finding& finding : stored::outcome_in(object).findings) {
    // The class of a violation that could not be explained, as stored signatures have it.
    if (finding.detector == "no-legal-order" && items_in(object.get("anomalies")).empty())
      finding.detector = "not-linearizable";
    record.findings.push_back(without_evidence(std::move(finding)));
  }
  // One cause may show as several classes, and a canary may expect any of them.
  for (const Value& anomaly : items_in(object.get("anomalies"))) {
    Finding symptom = without_evidence(read_stored<Finding>(anomaly));
    if (std::ranges::count(record.findings, symptom.detector, &Finding::detector) == 0)
      record.findings.push_back(std::move(symptom));
  }
  file_symptoms(record.findings);
}

void read_for_comparison(Record& record, const Value& object) {
  read_field(record.timings, object.get("timings"));
  const std::string prefix = as_string(object.get("target")) + ".";
  for (const auto& [name, value] : entries_in(object.get("versions"))) {
    if (as_string(name).starts_with(prefix)) record.settings[as_string(name)] = as_string(value);
  }
}

// The packages that were asked for, until the run says which of them did something.
std::vector<FaultSeen> asked_faults(const RunSpec& run) {
  std::vector<FaultSeen> faults;
  const auto named = run.options.find("nemesis");
  for (const std::string& kind : split(named == run.options.end() ? "" : named->second, ',')) {
    if (kind != "none") faults.push_back({kind, 0, false});
  }
  return faults;
}

}  // namespace

std::string_view to_string(Outcome outcome) { return outcome_words.at(static_cast<std::size_t>(outcome)); }

std::vector<std::string> Record::classes() const {
  std::vector<std::string> names;
  for (const Finding& finding : findings) {
    if (std::ranges::count(names, finding.detector) == 0) names.push_back(finding.detector);
  }
  return names;
}

// The detector that fires first is the nearest to the bug, and the others see its consequences.
std::vector<Finding> simulated_findings(const std::vector<std::string>& detectors, const std::string& sentence) {
  std::vector<Finding> findings;
  for (const std::string& detector : detectors)
    findings.push_back(
        {.detector = detector, .sentence = sentence, .origin = Origin::simulator, .cause = detectors.front()});
  return findings;
}

bool expects(const Canary& canary, const Finding& finding) {
  return std::ranges::any_of(canary.expect, [&finding](const std::string& wanted) {
    return same_class(finding.detector, wanted) || finding.cause == wanted ||
           causes::same_rust_panic(finding.cause, wanted);
  });
}

bool shows(const Record& record, const Canary& canary) {
  return std::ranges::any_of(record.findings, std::bind_front(expects, std::cref(canary)));
}

bool add_excused_causes(std::set<std::string>& seen, const Record& record) {
  const std::size_t before = seen.size();
  seen.insert(record.excused_causes.begin(), record.excused_causes.end());
  return seen.size() > before;
}

std::string to_line(Record record, bool with_measured) {
  FieldWriter<Json> io;
  io("index", record.index);
  io("run", record.run);
  io("outcome", std::string(to_string(record.outcome)));
  io.if_set("classes", record.classes());
  list_details(io, record);
  for (double* seconds : {&record.measured.seconds, &record.measured.seconds_check, &record.measured.cpu_seconds})
    *seconds = rounded(*seconds);
  if (with_measured) io("measured", record.measured);
  return io.object().dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Result<Record> record_from(std::string_view line) {
  const Value object = stored::parse_verdict(line);
  const FieldReader io{object};
  Record record{.index = as_count(object.get("index")), .run = as_string(object.get("run"))};
  if (record.run.empty() || object.get("index").is_null())
    return Error::environment("this is not a line of a campaign's results");
  io("outcome", as_word(record.outcome, outcome_words));
  list_details(io, record);
  io("measured", record.measured);
  // Versions up to 0.9 stored the command of the shrunk run as a story, with the path that it had then.
  if (record.story.starts_with("With the fewest faults: "))
    record.has_shrunk_run = !std::exchange(record.story, {}).empty();
  // A failure must stay one, whatever has become of its line.
  if (record.outcome == Outcome::invalid && record.findings.empty())
    return Error::environment("this failure has no finding");
  return record;
}

Record read_outcome(const Matrix& matrix, const RunSpec& run, int exit_code, std::string_view printed) {
  return record_of_verdict(matrix, run, exit_code, stored::parse_verdict(printed));
}

Record record_of_verdict(const Matrix& matrix, const RunSpec& run, int exit_code, const Value& object) {
  Record record{.index = run.index, .run = run.id, .faults = asked_faults(run)};
  if (!object.is_map()) {
    record.sentence = fmt::format("it exited with {} and printed no result", exit_code);
    record.printed_nothing = true;
    return record;
  }
  const std::span<const Value> failures = items_in(object.get("failures"));
  if (!matrix.simulated(run)) record.printed_directory = as_string(object.get("run"));
  if (matrix.simulated(run) && !failures.empty()) record.printed_directory = as_string(failures.front().get("run"));
  if (run.has_fresh_seed) read_field(record.measured.seed, object.get("seed"));
  const bool agrees = object.get("exit_code") == Value(exit_code);
  constexpr std::array by_exit_code{Outcome::valid, Outcome::invalid, Outcome::unknown};
  if (agrees && exit_code >= 0 && exit_code < std::ssize(by_exit_code))
    record.outcome = by_exit_code[static_cast<std::size_t>(exit_code)];
  if (record.outcome == Outcome::broken) {
    record.sentence = clip(as_string(object.get("error")), longest_sentence);
    if (record.sentence.empty()) record.sentence = clip(as_string(object.get("reason")), longest_sentence);
    for (const Value& failure : items_in(object.get("failures")))
      record.sentence = clip(as_string(failure.get("reason")), longest_sentence);
    if (record.sentence.empty()) record.sentence = fmt::format("it exited with {}", exit_code);
    return record;
  }
  matrix.simulated(run) ? read_simulated(record, object) : read_live(record, object, matrix.hunt.has_value());
  if (matrix.compared_targets().size() > 1) read_for_comparison(record, object);
  if (record.outcome == Outcome::invalid && record.findings.empty())
    record.findings.push_back({.detector = "not-linearizable", .sentence = record.sentence});
  if (record.outcome != Outcome::invalid) record.findings.clear();
  return record;
}

RunSpec with_seed_of(const Record& record, RunSpec run) {
  run.seed = record.measured.seed.value_or(run.seed);
  if (record.measured.seed) run.has_fresh_seed = false;
  return run;
}

void add_planned_run(Matrix& matrix, Record& record) {
  Planned planned = *record.planned;
  const Cell wanted{.target = matrix.hunt->target, .workload = planned.options["workload"], .nemesis = planned.stage};
  auto cell = std::ranges::find_if(matrix.cells, [&](const Cell& known) {
    return known.workload == wanted.workload && known.nemesis == wanted.nemesis;
  });
  if (cell == matrix.cells.end()) cell = matrix.cells.insert(cell, wanted);
  record.index = matrix.runs.size();
  matrix.runs.push_back({.index = record.index,
                         .id = record.run,
                         .target = wanted.target,
                         .cell = static_cast<std::size_t>(cell - matrix.cells.begin()),
                         .seed = planned.seed,
                         .options = std::move(planned.options)});
}

void add_scenario(Record& record, std::string_view printed, std::string_view scenario) {
  const Value object = parse_json(printed).value_or({});
  const Value written = parse_json(scenario).value_or({});
  if (!object.is_map() || !written.is_map()) return;
  const auto decisions = items_in(written.get("run").get("schedule").get("decisions"));
  std::set<std::string> kinds;
  for (const Value& decision : decisions) kinds.insert(as_string(decision.get("fault").get("kind")));
  record.shape = clip(kinds.empty() ? "no fault" : join({kinds.begin(), kinds.end()}, "+"), longest_shape);
  record.shrunk = fmt::format("{}, {} nodes, {}{}", counted(decisions.size(), "fault"), as_count(object.get("nodes")),
                              counted(as_count(object.get("concurrency")), "client"),
                              is_true(object.get("one_minimal")) ? "; no smaller run fails" : "");
  std::string story;
  for (const Value& sentence : items_in(object.get("story"))) {
    if (sentence.is_string()) story += as_string(sentence) + "\n";
  }
  record.story = clip(story, longest_story);
}

void add_minimal(Record& record, std::string_view history) {
  std::vector<std::string> operations;
  std::size_t lines = 0;
  for (const std::string& line : split(history, '\n')) {
    const Value event = parse_json(line).value_or({});
    if (!event.is_map()) continue;
    ++lines;
    if (as_string(event.get("type")) == "invoke") operations.push_back(as_string(event.get("f")));
  }
  if (lines == 0) return;
  record.shrunk = fmt::format("{} operation{}", operations.size(), operations.size() == 1 ? "" : "s");
  // How often it was repeated says more about the luck of the run than about the defect.
  operations.erase(std::unique(operations.begin(), operations.end()), operations.end());
  record.shape = clip(join(operations, " "), longest_shape);
}

void add_faults(Record& record, std::string_view printed) {
  const Value object = parse_json(printed).value_or({});
  if (!object.is_map()) return;
  for (const Value& other : items_in(object.get("other_findings"))) {
    Finding& finding = record.findings.emplace_back(read_stored<Finding>(other));
    finding.sentence = fmt::format(
        "{} It appeared with fewer faults, in {} within its run.", clip(finding.sentence, longest_sentence),
        std::filesystem::path(as_string(other.get("run"))).lexically_relative(record.printed_directory).string());
  }
  if (as_count(object.get("measured")) == 0) return;
  std::string text = record.shrunk.empty() ? "" : record.shrunk + "; ";
  const std::uint64_t left = as_count(object.get("decisions")), removed = as_count(object.get("removed"));
  if (as_count(object.get("exit_code")) == 1) {
    const std::vector<std::string> kinds = strings_in<std::vector<std::string>>(object.get("kinds"));
    text += fmt::format("{} of {} {} ({})", left,
                        counted(left + removed, object.get("unit") == Value("episode") ? "episode" : "fault"),
                        object.get("one_minimal") == Value(false) ? "left when the time ran out" : "needed",
                        kinds.empty() ? "none" : join(kinds, ", "));
    record.has_shrunk_run = object.get("run").is_string();
    text += fmt::format("; fails in {} of {} runs", as_count(object.get("failed")), as_count(object.get("measured")));
    if (const auto needed = strings_in<std::vector<std::string>>(object.get("parameters")); !needed.empty())
      text += "; needs " + join(needed, ", ");
  } else {
    text += "its faults are not shrunk: it did not recur in " + counted(as_count(object.get("measured")), "run");
  }
  record.shrunk = text;
}

}  // namespace faultline::campaign
