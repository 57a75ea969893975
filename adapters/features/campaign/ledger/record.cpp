#include "record.hpp"

#include <faultline/nemesis.hpp>
#include <faultline/outcome.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "goal_json.hpp"
#include "history/raft/raft_rules.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

namespace {

using Json = nlohmann::ordered_json;

constexpr std::size_t longest_sentence = 1000, longest_story = 4000, longest_shape = 400, longest_program = 200;

std::string text_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::uint64_t number_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

double real_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_number() ? found->get<double>() : 0;
}

bool flag_in(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_boolean() && found->get<bool>();
}

const Json& object_in(const Json& object, const char* name) {
  static const Json nothing = Json::object();
  const auto found = object.find(name);
  return found != object.end() && found->is_object() ? *found : nothing;
}

const Json& list_in(const Json& object, const char* name) {
  static const Json nothing = Json::array();
  const auto found = object.find(name);
  return found != object.end() && found->is_array() ? *found : nothing;
}

// Wall-clock times have more digits than they mean.
double rounded(double value) { return static_cast<double>(static_cast<std::uint64_t>(value * 1e6 + 0.5)) / 1e6; }

Json measured_json(const Measured& m) {
  Json object{{"seconds", rounded(m.seconds)}, {"seconds_check", rounded(m.seconds_check)}, {"attempts", m.attempts}};
  object["peak_rss_bytes"] = m.peak_rss_bytes;
  object["began_ms"] = m.began_ms;
  object["ended_ms"] = m.ended_ms;
  if (m.cpu_seconds > 0) object["cpu_seconds"] = rounded(m.cpu_seconds);
  if (!m.directory.empty()) object["directory"] = m.directory;
  if (!m.system.empty()) object["system"] = m.system;
  if (!m.earlier.empty()) object["earlier"] = m.earlier;
  return object;
}

Measured measured_from(const Json& object) {
  return {.seconds = real_in(object, "seconds"),
          .seconds_check = real_in(object, "seconds_check"),
          .attempts = number_in(object, "attempts"),
          .peak_rss_bytes = number_in(object, "peak_rss_bytes"),
          .directory = text_in(object, "directory"),
          .earlier = text_in(object, "earlier"),
          .began_ms = number_in(object, "began_ms"),
          .ended_ms = number_in(object, "ended_ms"),
          .cpu_seconds = real_in(object, "cpu_seconds"),
          .system = text_in(object, "system")};
}

std::vector<std::string> texts_in(const Json& object, const char* name) {
  std::vector<std::string> texts;
  for (const Json& item : list_in(object, name)) {
    if (item.is_string()) texts.push_back(item.get<std::string>());
  }
  return texts;
}

Options options_in(const Json& object, const char* name) {
  const Json& stored = object_in(object, name);
  Options options;
  for (const auto& option : stored.items()) options[option.key()] = text_in(stored, option.key().c_str());
  return options;
}

std::map<std::string, std::uint64_t> raft_situations_in(const Json& object) {
  const Json& stored = object_in(object, "raft_situations");
  std::map<std::string, std::uint64_t> counts;
  for (const auto& situation : stored.items()) counts[situation.key()] = number_in(stored, situation.key().c_str());
  return counts;
}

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

// The detector that fires first is the nearest to the bug, and the others see its consequences.
std::vector<Finding> simulated_findings(const std::vector<std::string>& detectors, const std::string& sentence) {
  std::vector<Finding> findings;
  for (const std::string& detector : detectors)
    findings.push_back(
        {.detector = detector, .sentence = sentence, .origin = Origin::simulator, .cause = detectors.front()});
  return findings;
}

Json finding_json(const Finding& finding) {
  Json object{{"class", finding.detector}};
  if (!finding.cause.empty()) object["cause"] = finding.cause;
  if (!finding.own_cause.empty()) object["own_cause"] = finding.own_cause;
  if (finding.is_of_nodes()) object["signature"] = finding.signature;
  if (finding.follows_skew) object["follows_skew"] = true;
  if (!finding.key_line.empty()) object["log_line"] = finding.key_line;
  object["sentence"] = finding.sentence;
  return object;
}

Finding finding_from(const Json& object) {
  const std::string signature = text_in(object, "signature");
  return {.detector = text_in(object, "class"),
          .sentence = text_in(object, "sentence"),
          .signature = signature,
          .key_line = text_in(object, "log_line"),
          .origin = signature.empty() ? Origin::history : Origin::nodes,
          .cause = text_in(object, "cause"),
          .own_cause = text_in(object, "own_cause"),
          .follows_skew = flag_in(object, "follows_skew")};
}

std::vector<Finding> findings_in_line(const Json& line) {
  const std::vector<std::string> classes = texts_in(line, "classes");
  if (line.contains("hash")) return simulated_findings(classes, text_in(line, "sentence"));
  std::vector<Finding> listed;
  for (const char* list : {"of_history", "of_nodes"})
    std::ranges::transform(list_in(line, list), std::back_inserter(listed), finding_from);
  // Campaigns of version 0.1 stored only the classes of anomalies.
  std::vector<Finding> findings;
  for (const std::string& name : classes) {
    if (std::ranges::count(listed, name, &Finding::detector) == 0)
      findings.push_back({.detector = name, .sentence = text_in(line, "sentence")});
  }
  std::ranges::move(listed, std::back_inserter(findings));
  return findings;
}

// It takes the place of the packages that were asked for and draw its kind. One that drew nothing stays, as asked for in vain.
void add_seen(Record& record, FaultSeen seen) {
  const Kind* kind = find_kind(seen.kind);
  std::erase_if(record.faults, [&](const FaultSeen& asked) {
    const auto package = find_package(asked.kind);
    return asked.count == 0 && (asked.kind == seen.kind || (package && package.value()->kind == seen.kind) ||
                                (kind != nullptr && kind->package == asked.kind));
  });
  record.faults.push_back(std::move(seen));
}

void read_simulated(Record& record, const Json& object) {
  record.operations = number_in(object, "operations");
  record.ok = number_in(object, "operations_ok");
  record.hash = text_in(object, "hash");
  record.vacuous = number_in(object, "vacuous") > 0 && number_in(object, "undecided") == 0;
  const Json& probes = object_in(object, "probes");
  for (const auto& [name, hits] : probes.items()) {
    if (hits.is_number_unsigned() && hits.get<std::uint64_t>() > 0) record.probes[name] = hits.get<std::uint64_t>();
  }
  for (const Json& fault : list_in(object, "faults"))
    add_seen(record, {text_in(fault, "kind"), number_in(fault, "count"), number_in(fault, "bit") > 0});
  record.leader_changes = number_in(object, "leader_changes");
  if (record.outcome == Outcome::unknown)
    record.sentence = record.vacuous ? "no fault had an effect" : "the check was not finished within its limits";
  if (record.outcome == Outcome::unknown && number_in(object, "untested") > 0) {
    record.vacuous = false;
    record.sentence = clip(text_in(object, "why_untested"), longest_sentence);
  }
  for (const Json& failure : list_in(object, "failures")) {
    record.sentence = clip(text_in(failure, failure.contains("sentence") ? "sentence" : "reason"), longest_sentence);
    record.findings = simulated_findings(texts_in(failure, "detectors"), record.sentence);
  }
}

void read_live(Record& record, const Json& object, std::string_view printed, bool is_of_hunt) {
  const Json& coverage = object_in(object, "coverage");
  record.operations = number_in(coverage, "operations");
  record.ok = number_in(coverage, "ok");
  record.info = number_in(coverage, "info");
  for (const auto& [name, version] : object_in(object, "versions").items()) {
    const auto is_named = [&name = name](const live::TargetFacts& facts) {
      return name == facts.name || name == facts.program;
    };
    const bool is_of_target = name == text_in(object, "target") || std::ranges::any_of(target_facts, is_named);
    if (version.is_string() && is_of_target) record.version = name + " " + clip(version.get<std::string>(), 80);
  }
  if (const std::string program = text_in(object_in(object, "versions"), "program"); !program.empty())
    record.version = clip(program, longest_program);
  record.under_fault = number_in(coverage, "under_fault");
  record.leader_changes = number_in(object, "leader_changes");
  record.goals = read_goals(printed);
  record.properties = read_properties(printed);
  record.excused_causes = texts_in(object, "excused_causes");
  record.raft_situations = raft_situations_in(object);
  const auto lacks_more_than_faults = [](const TestGoal& goal) {
    return goal.makes_unknown() && goal.area != TestGoal::Area::fault;
  };
  const bool lacks_a_fault = flag_in(object, "vacuous") || std::ranges::any_of(record.goals, &TestGoal::makes_unknown);
  const auto is_in_doubt = [](const Property& property) { return !property.doubt.empty(); };
  record.vacuous = lacks_a_fault && std::ranges::none_of(record.goals, lacks_more_than_faults) &&
                   std::ranges::none_of(record.properties, is_in_doubt) && !flag_in(object, "untested") &&
                   number_in(object, "keys_unknown") == 0;
  record.measured.seconds_check = real_in(object, "seconds_check");
  record.measured.peak_rss_bytes = number_in(object, "peak_rss_bytes");
  for (const Json& fault : list_in(object, "faults"))
    add_seen(record, {text_in(fault, "kind"), number_in(fault, "count"), flag_in(fault, "bit")});
  // A group, such as `compact`, is listed only by a run that ended before it; other runs count it under its kind, so it
  // would seem never to take effect. A hunt has its own list of the groups that it never injected.
  if (is_of_hunt) std::erase_if(record.faults, [](const FaultSeen& fault) { return find_kind(fault.kind) == nullptr; });
  for (const Json& assertion : list_in(object, "assertions"))
    record.probes["assertion: " + text_in(assertion, "name")] = flag_in(assertion, "reached") ? 1 : 0;
  if (record.outcome != Outcome::valid) record.sentence = clip(text_in(object, "reason"), longest_sentence);
  for (Finding& finding : faultline::read_outcome(printed).findings) {
    // The class of a violation that could not be explained, as stored signatures have it.
    if (finding.detector == "no-legal-order" && list_in(object, "anomalies").empty())
      finding.detector = "not-linearizable";
    finding.sentence = clip(finding.sentence, longest_sentence);
    record.findings.push_back(std::move(finding));
  }
  // One cause may show as several classes, and a canary may expect any of them.
  for (const Json& anomaly : list_in(object, "anomalies")) {
    Finding symptom = finding_from(anomaly);
    symptom.sentence = clip(symptom.sentence, longest_sentence);
    if (std::ranges::count(record.findings, symptom.detector, &Finding::detector) == 0)
      record.findings.push_back(std::move(symptom));
  }
  file_symptoms(record.findings);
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

std::string_view to_string(Outcome outcome) {
  switch (outcome) {
    case Outcome::valid: return "valid";
    case Outcome::invalid: return "invalid";
    case Outcome::unknown: return "unknown";
    case Outcome::broken: return "broken";
  }
  FL_ASSERT(false && "unknown outcome");
}

std::vector<std::string> Record::classes() const {
  std::vector<std::string> names;
  for (const Finding& finding : findings) {
    if (std::ranges::count(names, finding.detector) == 0) names.push_back(finding.detector);
  }
  return names;
}

bool shows(const Record& record, const Canary& canary) {
  const auto is_expected = [](const Finding& seen, const std::string& wanted) {
    return same_class(seen.detector, wanted) || seen.cause == wanted;
  };
  return std::ranges::find_first_of(record.findings, canary.expect, is_expected) != record.findings.end();
}

bool add_excused_causes(std::set<std::string>& seen, const Record& record) {
  const std::size_t before = seen.size();
  seen.insert(record.excused_causes.begin(), record.excused_causes.end());
  return seen.size() > before;
}

std::string to_line(const Record& record, bool with_measured) {
  Json object{{"index", record.index}, {"run", record.run}, {"outcome", to_string(record.outcome)}};
  if (!record.findings.empty()) object["classes"] = record.classes();
  if (!record.sentence.empty()) object["sentence"] = record.sentence;
  for (const Finding& finding : record.findings) {
    if (finding.origin != Origin::simulator)
      object[finding.is_of_nodes() ? "of_nodes" : "of_history"].push_back(finding_json(finding));
  }
  if (const auto& planned = record.planned) {
    object["planned"] = {{"seed", planned->seed}, {"stage", planned->stage}, {"options", planned->options}};
    if (!planned->sampled.empty()) object["planned"]["sampled"] = planned->sampled;
  }
  if (const Regression& regression = record.regression; !regression.findings.empty())
    object["regression"] = {{"test", regression.test}, {"findings", regression.findings}};
  if (record.vacuous) object["vacuous"] = true;
  object["operations"] = record.operations;
  object["ok"] = record.ok;
  object["info"] = record.info;
  object["under_fault"] = record.under_fault;
  object["leader_changes"] = record.leader_changes;
  object["faults"] = Json::array();
  for (const FaultSeen& fault : record.faults)
    object["faults"].push_back({{"kind", fault.kind}, {"count", fault.count}, {"bit", fault.bit}});
  for (const TestGoal& goal : record.goals) object["tested"].push_back(goal_json(goal));
  if (!record.properties.empty()) object["properties"] = evidence_json(record.properties);
  if (!record.excused_causes.empty()) object["excused_causes"] = record.excused_causes;
  if (!record.raft_situations.empty()) object["raft_situations"] = record.raft_situations;
  if (!record.probes.empty()) object["probes"] = record.probes;
  if (!record.hash.empty()) object["hash"] = record.hash;
  if (!record.shape.empty()) object["shape"] = record.shape;
  if (!record.shrunk.empty()) object["shrunk"] = record.shrunk;
  if (!record.story.empty()) object["story"] = record.story;
  if (!record.first_failing.empty()) object["first_failing"] = record.first_failing;
  if (!record.version.empty()) object["version"] = record.version;
  if (with_measured) object["measured"] = measured_json(record.measured);
  return object.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n";
}

Result<Record> record_from(std::string_view line) {
  const Json object = Json::parse(line, nullptr, false);
  if (!object.is_object() || text_in(object, "run").empty() || !object.contains("index"))
    return Error::environment("this is not a line of a campaign's results");
  Record record;
  record.index = number_in(object, "index");
  record.run = text_in(object, "run");
  const std::string outcome = text_in(object, "outcome");
  for (const Outcome o : {Outcome::valid, Outcome::invalid, Outcome::unknown}) {
    if (outcome == to_string(o)) record.outcome = o;
  }
  record.findings = findings_in_line(object);
  record.sentence = text_in(object, "sentence");
  if (const Json& planned = object_in(object, "planned"); !planned.empty())
    record.planned = {number_in(planned, "seed"), text_in(planned, "stage"), options_in(planned, "options"),
                      options_in(planned, "sampled")};
  const Json& regression = object_in(object, "regression");
  record.regression = {text_in(regression, "test"), texts_in(regression, "findings")};
  record.vacuous = flag_in(object, "vacuous");
  if (object.contains("tested")) record.goals = read_goals(line);
  if (object.contains("properties")) record.properties = read_properties(line);
  record.excused_causes = texts_in(object, "excused_causes");
  record.operations = number_in(object, "operations");
  record.ok = number_in(object, "ok");
  record.info = number_in(object, "info");
  record.under_fault = number_in(object, "under_fault");
  record.leader_changes = number_in(object, "leader_changes");
  for (const Json& fault : list_in(object, "faults"))
    record.faults.push_back({text_in(fault, "kind"), number_in(fault, "count"), flag_in(fault, "bit")});
  for (const auto& [name, hits] : object_in(object, "probes").items()) {
    if (hits.is_number_unsigned()) record.probes[name] = hits.get<std::uint64_t>();
  }
  record.raft_situations = raft_situations_in(object);
  record.hash = text_in(object, "hash");
  record.version = text_in(object, "version");
  record.shape = text_in(object, "shape");
  record.shrunk = text_in(object, "shrunk");
  record.story = text_in(object, "story");
  record.first_failing = text_in(object, "first_failing");
  record.measured = measured_from(object_in(object, "measured"));
  return record;
}

Record read_outcome(const Matrix& matrix, const RunSpec& run, int exit_code, std::string_view printed) {
  Record record{.index = run.index, .run = run.id, .faults = asked_faults(run)};
  const Json object = Json::parse(printed, nullptr, false);
  if (!object.is_object()) {
    record.sentence = fmt::format("it exited with {} and printed no result", exit_code);
    record.printed_nothing = true;
    return record;
  }
  const auto printed_code = object.find("exit_code");
  const bool agrees =
      printed_code != object.end() && printed_code->is_number_integer() && printed_code->get<int>() == exit_code;
  switch (exit_code) {
    case 0: record.outcome = Outcome::valid; break;
    case 1: record.outcome = Outcome::invalid; break;
    case 2: record.outcome = Outcome::unknown; break;
    default: break;
  }
  if (!agrees) record.outcome = Outcome::broken;
  if (record.outcome == Outcome::broken) {
    record.sentence = clip(text_in(object, "error"), longest_sentence);
    if (record.sentence.empty()) record.sentence = clip(text_in(object, "reason"), longest_sentence);
    for (const Json& failure : list_in(object, "failures"))
      record.sentence = clip(text_in(failure, "reason"), longest_sentence);
    if (record.sentence.empty()) record.sentence = fmt::format("it exited with {}", exit_code);
    return record;
  }
  matrix.simulated(run) ? read_simulated(record, object) : read_live(record, object, printed, matrix.hunt.has_value());
  if (record.outcome == Outcome::invalid && record.findings.empty())
    record.findings.push_back({.detector = "not-linearizable", .sentence = record.sentence});
  if (record.outcome != Outcome::invalid) record.findings.clear();
  return record;
}

std::string directory_in(const Matrix& matrix, const RunSpec& run, std::string_view printed) {
  const Json object = Json::parse(printed, nullptr, false);
  if (!object.is_object()) return {};
  if (!matrix.simulated(run)) return text_in(object, "run");
  for (const Json& failure : list_in(object, "failures")) return text_in(failure, "run");
  return {};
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
  const Json object = Json::parse(printed, nullptr, false);
  const Json written = Json::parse(scenario, nullptr, false);
  if (!object.is_object() || !written.is_object()) return;
  std::vector<std::string> kinds;
  const Json& schedule = object_in(object_in(written, "run"), "schedule");
  for (const Json& decision : list_in(schedule, "decisions"))
    kinds.push_back(text_in(object_in(decision, "fault"), "kind"));
  std::sort(kinds.begin(), kinds.end());
  std::vector<std::string> distinct = kinds;
  distinct.erase(std::unique(distinct.begin(), distinct.end()), distinct.end());
  record.shape = clip(distinct.empty() ? "no fault" : join(distinct, "+"), longest_shape);
  record.shrunk = fmt::format("{} fault{}, {} nodes, {} client{}{}", kinds.size(), kinds.size() == 1 ? "" : "s",
                              number_in(object, "nodes"), number_in(object, "concurrency"),
                              number_in(object, "concurrency") == 1 ? "" : "s",
                              flag_in(object, "one_minimal") ? "; no smaller run fails" : "");
  std::string story;
  for (const Json& sentence : list_in(object, "story")) {
    if (sentence.is_string()) story += sentence.get<std::string>() + "\n";
  }
  record.story = clip(story, longest_story);
}

void add_minimal(Record& record, std::string_view history) {
  std::vector<std::string> operations;
  std::size_t lines = 0;
  while (!history.empty()) {
    const std::size_t end = std::min(history.find('\n'), history.size());
    const Json event = Json::parse(history.substr(0, end), nullptr, false);
    history.remove_prefix(std::min(end + 1, history.size()));
    if (!event.is_object()) continue;
    ++lines;
    if (text_in(event, "type") == "invoke") operations.push_back(text_in(event, "f"));
  }
  if (lines == 0) return;
  record.shrunk = fmt::format("{} operation{}", operations.size(), operations.size() == 1 ? "" : "s");
  // How often it was repeated says more about the luck of the run than about the defect.
  operations.erase(std::unique(operations.begin(), operations.end()), operations.end());
  record.shape = clip(join(operations, " "), longest_shape);
}

void add_faults(Record& record, std::string_view printed) {
  const Json object = Json::parse(printed, nullptr, false);
  if (!object.is_object()) return;
  for (const Json& other : list_in(object, "other_findings")) {
    Finding& finding = record.findings.emplace_back(finding_from(other));
    finding.sentence = fmt::format("{} It appeared with fewer faults, in {}.", clip(finding.sentence, longest_sentence),
                                   text_in(other, "run"));
  }
  if (number_in(object, "measured") == 0) return;
  std::string text = record.shrunk.empty() ? "" : record.shrunk + "; ";
  const std::uint64_t left = number_in(object, "decisions"), removed = number_in(object, "removed");
  if (number_in(object, "exit_code") == 1) {
    const std::vector<std::string> kinds = texts_in(object, "kinds");
    text += fmt::format("{} of {} {}{} {} ({})", left, left + removed,
                        text_in(object, "unit") == "episode" ? "episode" : "fault", left + removed == 1 ? "" : "s",
                        object.value("one_minimal", Json()) == false ? "left when the time ran out" : "needed",
                        kinds.empty() ? "none" : join(kinds, ", "));
    const std::string repro = text_in(object, "repro");
    if (!repro.empty()) record.story = clip("With the fewest faults: " + repro + "\n", longest_story);
    text += fmt::format("; fails in {} of {} runs", number_in(object, "failed"), number_in(object, "measured"));
    if (const auto needed = texts_in(object, "parameters"); !needed.empty()) text += "; needs " + join(needed, ", ");
  } else {
    const std::uint64_t runs = number_in(object, "measured");
    text += fmt::format("its faults are not shrunk: it did not recur in {} run{}", runs, runs == 1 ? "" : "s");
  }
  record.shrunk = text;
}

}  // namespace faultline::campaign
