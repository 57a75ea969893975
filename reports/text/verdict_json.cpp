// verdict.json, which is also what --json prints. verdict.schema.json describes it. Lists are bounded, and what is left
// out is counted.
#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include <faultline/formats.hpp>

#include "checker/verdict_worth.hpp"
#include "conclusion.hpp"
#include "history/notes/node_cause.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "isolation.hpp"
#include "json_text.hpp"
#include "properties/program_properties.hpp"
#include "properties/property_list.hpp"
#include "run/goal_list.hpp"
#include "run/timings.hpp"
#include "stored/fields.hpp"
#include "stored/versions.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t max_keys = 1000;
constexpr std::size_t max_anomalies = 100;
constexpr std::size_t max_operations = 10000;  // per list of an anomaly

// A key of ordinary size as the value it is. A huge one, or one with an integer beyond 64 bits, is text.
Json key_json(const Value& key) {
  if (to_json(key).size() > value_limit) return show_key(key);
  const Json json = json_of(key);
  const auto read_back = parse_json(json.dump());
  return read_back && read_back.value() == key ? json : Json(show_key(key));
}

double in_seconds(Duration d) { return json_seconds(std::chrono::duration<double>(d).count()); }
std::int64_t in_nanoseconds(Instant time) { return time.time_since_epoch().count(); }

Json operation_json(const History& history, OperationIndex index, std::string_view role) {
  const Operation o = history.operation(index);
  Json json{{"operation", index}};
  if (const std::uint32_t line = history.line(o.invoked); line > 0) json["line"] = line;
  if (o.completed != none && history.line(o.completed) > 0) json["completed_line"] = history.line(o.completed);
  json["process"] = o.process;
  json["text"] = operation_text(history, index);
  json["outcome"] = to_string(o.outcome);
  if (const std::string node = node_text(history, index); !node.empty()) json["node"] = node;
  if (const Instant t = history.time(o.invoked); t != no_time) json["time"] = in_nanoseconds(t);
  if (o.completed != none && history.time(o.completed) != no_time)
    json["completed_time"] = in_nanoseconds(history.time(o.completed));
  json["role"] = role;
  return json;
}

Json operations_json(const History& history, const std::vector<OperationIndex>& operations, std::string_view role) {
  return json_list(operations, [&](OperationIndex o) { return operation_json(history, o, role); }, max_operations);
}

Json candidate_json(const Candidate& candidate) {
  return {{"operation", candidate.operation},
          {"legal", candidate.legal},
          {"needs", outside(candidate.needs)},
          {"has", outside(candidate.has)},
          {"why", spoken(candidate.why)}};
}

Json prefix_step_json(const PrefixStep& step) {
  return {{"operation", step.operation}, {"state", outside(step.state)}};
}

Json anomaly_json(const History& history, const Anomaly& anomaly) {
  Json json{{"class", anomaly.name}, {"key", key_json(anomaly.key)}, {"sentence", spoken(anomaly.sentence)}};
  if (!anomaly.cause.empty()) json["cause"] = anomaly.cause;
  if (anomaly.culprit != none) json["culprit"] = anomaly.culprit;
  if (!anomaly.is_culprit_certain) json["culprit_is_certain"] = false;
  if (anomaly.contradicted != none) json["contradicted"] = anomaly.contradicted;
  if (!anomaly.sources.empty()) json["sources"] = anomaly.sources;
  if (anomaly.gap) json["gap_ns"] = anomaly.gap->count();
  json["one_minimal"] = anomaly.one_minimal;
  if (!anomaly.doubt.empty()) json["doubt"] = anomaly.doubt;
  json["operations"] = operations_json(history, anomaly.core, "core");
  for (Json& other : operations_json(history, anomaly.context, "context"))
    json["operations"].push_back(std::move(other));
  json["core_operations"] = anomaly.core.size();
  json["context_operations"] = anomaly.context.size();
  json["prefix"] = json_list(anomaly.prefix, prefix_step_json, max_operations);
  json["candidates"] = json_list(anomaly.candidates, candidate_json);
  return json;
}

Json cost_json(const SearchCost& cost) {
  return {{"configurations", cost.configurations}, {"peak_bytes", cost.peak_bytes}, {"seconds", in_seconds(cost.time)}};
}

Json key_verdict_json(const KeyVerdict& key, VerdictKind kind) {
  Json json{{"key", key_json(key.key)},
            {"verdict", to_string(kind)},
            {"engine", key.engine},
            {"operations", key.operations},
            {"longest_prefix", key.longest_prefix}};
  json.update(cost_json(key.cost));
  if (!key.reason.empty()) json["reason"] = spoken(key.reason);
  if (key.legal_before != none) json["legal_before"] = key.legal_before;
  return json;
}

struct EngineCost {
  std::string engine;
  std::size_t keys = 0;
  SearchCost cost;
};

std::vector<EngineCost> costs_by_engine(const Verdict& verdict) {
  std::vector<EngineCost> engines;
  for (const KeyVerdict& key : verdict.by_key) {
    auto found = std::find_if(engines.begin(), engines.end(), [&](const auto& e) { return e.engine == key.engine; });
    if (found == engines.end()) found = engines.insert(found, {.engine = key.engine, .cost = {}});
    ++found->keys;
    found->cost.configurations += key.cost.configurations;
    found->cost.peak_bytes = std::max(found->cost.peak_bytes, key.cost.peak_bytes);
    found->cost.time += key.cost.time;
  }
  std::stable_sort(engines.begin(), engines.end(),
                   [](const EngineCost& a, const EngineCost& b) { return a.cost.time > b.cost.time; });
  return engines;
}

Json engine_json(const EngineCost& engine) {
  Json json{{"engine", engine.engine}, {"keys", engine.keys}};
  json.update(cost_json(engine.cost));
  return json;
}

Json fault_effect_json(const FaultEffect& fault) {
  return {
      {"kind", fault.kind}, {"count", fault.count}, {"effect", fault.effect}, {"bit", fault.bit}, {"came", fault.came}};
}

void write_run(Json& json, const RunInfo& run) {
  json.update({{"run", run.directory},
               {"target", run.target},
               {"workload", run.workload},
               {"nemesis", run.nemesis},
               {"faults", json_list(run.faults, fault_effect_json)},
               {"seed", run.seed},
               {"nodes", run.nodes},
               {"concurrency", run.concurrency},
               {"leader_changes", run.leader_changes},
               {"versions", Json::object()},
               {"artefacts", Json::array()}});
  for (const auto& [name, version] : stored::versions_with_remarks(run)) json["versions"][name] = version;
  for (const auto& [name, hash] : run.artefacts) json["artefacts"].push_back({{"file", name}, {"sha256", hash}});
}

Json online_finding_json(const OnlineFinding& finding) {
  return {{"key", key_json(finding.key)},
          {"event", finding.event},
          {"time", in_nanoseconds(finding.time)},
          {"found", in_nanoseconds(finding.found)}};
}

Json online_json(const OnlineInfo& online) {
  Json json{{"violations", json_list(online.violations, online_finding_json, max_keys)}};
  if (online.stopped != no_time) json["stopped"] = in_nanoseconds(online.stopped);
  json.update({{"keys", online.keys}, {"keys_relaxed", online.keys_relaxed}, {"keys_given_up", online.keys_given_up}});
  if (!online.reason.empty()) json["reason"] = spoken(online.reason);
  return json;
}

Json totals_json(const ReportInput& input) {
  const Coverage c = coverage(*input.history);
  const Verdict none_yet;
  const Verdict& verdict = input.verdict ? *input.verdict : none_yet;
  const KeyCounts keys = key_counts(input);
  return {{"model", verdict.model},
          {"engine", verdict.engine},
          {"operations", input.verdict ? verdict.operations : c.operations},
          {"keys", keys.total},
          {"seconds_parse", in_seconds(input.seconds_parse)},
          {"seconds_check", in_seconds(verdict.cost.time - verdict.explaining)},
          {"seconds_explain", in_seconds(verdict.explaining)},
          {"peak_rss_bytes", input.peak_rss_bytes},
          {"certificate_verified", input.certificate_verified},
          {"keys_valid", keys.valid},
          {"keys_invalid", keys.invalid},
          {"keys_unknown", keys.unknown},
          {"failed_operations", verdict.failed_operations},
          {"open_operations", verdict.open_operations},
          {"succeeded", c.ok},
          {"failed", c.fail},
          {"open", c.open},
          {"coverage", coverage_json(c)},
          {"cost", cost_json(verdict.cost)},
          {"engines", json_list(costs_by_engine(verdict), engine_json)}};
}

void write_details(Json& json, const ReportInput& input) {
  const Verdict none_yet;
  const Verdict& verdict = input.verdict ? *input.verdict : none_yet;
  const auto of_anomaly = [&](const Anomaly* anomaly) { return anomaly_json(*input.history, *anomaly); };
  json["anomalies"] =
      json_list(ordered_anomalies(input), of_anomaly, std::min(verdict.anomalies.size(), max_anomalies));
  json["anomalies_left_out"] = verdict.anomalies.size() - std::min(verdict.anomalies.size(), max_anomalies);
  const auto of_key = [&](const KeyVerdict& key) { return key_verdict_json(key, key_verdict(input, key)); };
  json["by_key"] = json_list(verdict.by_key, of_key, max_keys);
  json["by_key_left_out"] = verdict.by_key.size() - std::min(verdict.by_key.size(), max_keys);
  json["ignored"] = verdict.ignored;
  if (!input.condition.empty()) json["ignored"].push_back(input.condition);
  for (const std::string& part : input.unchecked) json["ignored"].push_back("not checked: " + part);
  if (const std::vector<Qualification> all = qualifications(input); !all.empty())
    json["qualifications"] = json_list(all, &Qualification::line);
  json["warnings"] = input.history->warnings();
}

void write_isolation(Json& json, const Isolation& isolation) {
  json.update({{"consistency", isolation.asked}, {"levels", Json::object()}});
  for (const auto& [level, state, anomaly] : level_rows(isolation)) {
    const char* const unless_it_holds = state == "broken" ? "invalid" : "unknown";
    json["levels"][level->name] = {{"verdict", state == "holds" ? "valid" : unless_it_holds},
                                   {"anomaly", text_or_null(anomaly)}};
  }
}

void write_consistency(Json& json, const ReportInput& input) {
  if (!caveat(input).empty()) json["caveat"] = caveat(input);
  if (input.verdict && input.verdict->consistency) json["consistency"] = input.verdict->consistency->asked;
  if (input.verdict && input.verdict->still_holds) json["still_holds"] = *input.verdict->still_holds;
}

Json texts_json(const std::vector<std::string>& texts) {
  return json_list(texts, [](const std::string& text) { return outside(text, 500); });
}

Json finding_json(const History& history, Finding finding) {
  for (auto* texts : {&finding.nodes, &finding.evidence, &finding.stack, &finding.consequences}) {
    for (std::string& text : *texts) text = outside(text, 500);
  }
  if (readable_line(finding.key_line) == finding.key_line) finding.key_line.clear();
  Json json = stored_fields::FieldWriter<Json>::write(finding);
  if (!finding.key.is_null()) json["key"] = key_json(finding.key);
  // A finding of the nodes always has these lists.
  for (const char* list : {"nodes", "evidence"}) {
    if (finding.is_of_nodes()) json.emplace(list, Json::array());
  }
  if (finding.is_of_program()) json["operations"] = operations_json(history, finding.operations, "core");
  return json;
}

void write_findings(Json& json, const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  json["history_verdict"] = text_or_null(input.verdict ? to_string(history_verdict(input)) : "");
  json["findings"] = json_list(conclusion.findings, std::bind_front(finding_json, std::cref(*input.history)));
  if (const std::string hint = probe_hint(input); !hint.empty()) json["hint"] = hint;
  if (const auto excused = excused_failures(*input.history); !excused.empty()) json["excused"] = texts_json(excused);
  if (const auto causes = excused_causes(*input.history); !causes.empty()) json["excused_causes"] = texts_json(causes);
}

void write_met_situations(Json& json, const History& history) {
  const std::optional<MessageSummary> messages = message_summary(history);
  if (!messages) return;
  for (const auto& [id, count] : messages->situations) json["raft_situations"][id] = count;
}

// The assertions of the system that should hold at some time, and whether they did.
void write_assertions(Json& json, const History& history) {
  std::map<std::string, bool> reached;
  for (const SystemEvent& event : system_events(history, SystemEvent::Kind::declared)) reached[event.what] = false;
  for (const SystemEvent& event : system_events(history, SystemEvent::Kind::reached)) reached[event.what] = true;
  for (const auto& [name, was] : reached)
    json["assertions"].push_back({{"name", outside(name, 200)}, {"reached", was}});
}

// No answer of it could have been a violation, or hardly any.
bool shows_nothing(const ReportInput& input) {
  return (input.verdict && untested(*input.verdict)) || !input.hardly_answered.empty();
}

constexpr std::array ending_words{"judged", "not-checked-yet", "interrupted", "harness-failure"};

}  // namespace

std::string render_verdict_json(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const VerdictKind kind = effective_verdict(input);
  const bool plainly_valid = kind == VerdictKind::valid && input.ending == Ending::judged;
  Json json{{"schema", 1},
            {"verdict", to_string(kind)},
            {"exit_code", exit_code(conclusion)},
            {"ending", ending_words.at(std::to_underlying(input.ending))},
            {"headline", conclusion.headline},
            {"property", property(input)},
            {"reason", text_or_null(plainly_valid ? "" : conclusion.sentence)},
            {"vacuous", !input.vacuous.empty()},
            {"untested", shows_nothing(input)}};
  if (input.verdict) json["search_verdict"] = to_string(searched(*input.verdict));
  if (!input.unwritten.empty()) json["unwritten"] = json_list(input.unwritten, spoken);
  if (!input.failure.empty()) json["error"] = spoken(input.failure);
  json.update(totals_json(input));
  if (const Isolation* isolation = isolation_of(input)) write_isolation(json, *isolation);
  write_consistency(json, input);
  if (!conclusion.checks.empty()) json["properties"] = properties_for_json(conclusion.checks);
  json["tested"] = goals_json(input);
  write_findings(json, conclusion);
  write_assertions(json, *input.history);
  write_met_situations(json, *input.history);
  for (const Exercised& counter : counters(input)) json["exercised"][counter.what] = counter.count;
  for (const Finding& seen : input.observed)
    json["observed"].push_back({{"detector", seen.detector}, {"sentence", spoken(seen.sentence)}});
  if (!input.story.empty()) json["story"] = json_list(input.story, spoken);
  if (input.run) write_run(json, *input.run);
  if (const Timings timings = input.run ? timings_of(*input.history, conclusion.account()) : Timings();
      !timings.empty())
    json["timings"] = stored_fields::FieldWriter<Json>::write(timings);
  if (input.online) json["online"] = online_json(*input.online);
  json.update(
      {{"source", text_or_null(history_file(input))}, {"utc", text_or_null(input.utc)}, {"tool", Json::object()}});
  for (const auto& [name, text] : input.tool) json["tool"][name] = text;
  json["commands"] = json_list(conclusion.commands.lines, &CommandLine::line);
  write_details(json, input);
  return json_text(json);
}

}  // namespace faultline
