// report.json: what the page shows beside the verdict, for programs that draw their own: one object, schema 1 (report.schema.json).
// verdict.json says what was decided and why; here stand its words, and the run on its time axis. Consumers ignore fields they do not
// know; a removal would raise the schema. Times are nanoseconds since the run began; lists are bounded and say what is left out.
#include <map>
#include <string>
#include <vector>

#include "conclusion.hpp"
#include "facts.hpp"
#include "json_text.hpp"
#include "run/faults.hpp"
#include "run/node_state.hpp"
#include "run/run_account.hpp"
#include "steps/finding_pictures.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

constexpr std::size_t most = 10'000;  // entries of one list
constexpr std::size_t most_findings = 100, most_outages = 100;

Json fact_json(const Fact& fact) { return {{"label", fact.label}, {"value", fact.value}}; }
Json command_json(const CommandLine& command) { return {{"line", command.line}, {"note", command.note}}; }

Json finding_words_json(const Finding& finding) {
  return {{"class", outside(finding.detector)},
          {"key", text_or_null(finding.key.is_null() ? "" : show_key(finding.key))},
          {"sentence", finding.sentence},
          {"count", finding.count}};
}

struct Latencies {
  std::size_t ok = 0, fail = 0, open = 0;
  std::vector<std::int64_t> spent;  // nanoseconds, of those that are ok

  std::int64_t at(double share) {
    const auto place = static_cast<std::size_t>(share * static_cast<double>(spent.size() - 1));
    std::nth_element(spent.begin(), spent.begin() + static_cast<std::ptrdiff_t>(place), spent.end());
    return spent[place];
  }
  Json percentiles() {
    if (spent.empty()) return nullptr;
    return {{"p50", at(0.5)}, {"p90", at(0.9)}, {"p99", at(0.99)}, {"max", at(1)}};
  }
};

Json latencies_json(const History& history) {
  std::map<std::string, Latencies> by_function;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    Latencies& latencies = by_function[history.functions()[history.operation_function(o)]];
    const Outcome outcome = history.outcome(o);
    (outcome == Outcome::ok ? latencies.ok : outcome == Outcome::fail ? latencies.fail : latencies.open) += 1;
    if (outcome != Outcome::ok || !history.has_times()) continue;
    const Instant from = history.time(history.invoked(o)), to = history.time(history.completed(o));
    if (from != no_time && to != no_time)
      latencies.spent.push_back(elapsed(from.time_since_epoch().count(), to.time_since_epoch().count()).count());
  }
  Json list = Json::array();
  for (auto& [f, latencies] : by_function) {
    list.push_back({{"f", outside(f, 40)},
                    {"ok", latencies.ok},
                    {"fail", latencies.fail},
                    {"info", latencies.open},
                    {"latency_ns", latencies.percentiles()}});
  }
  return list;
}

// A moment of the history; null where the source has no times.
Json time_json(const History& history, EventIndex e) {
  if (e == none || history.time(e) == no_time) return nullptr;
  return history.time(e).time_since_epoch().count();
}

Json band_json(const History& history, const FaultBand& band) {
  return {{"kind", band.kind_name},
          {"label", band.label()},
          {"from", time_json(history, band.from)},
          {"to", time_json(history, band.to)},
          {"nodes", json_list(band.affected, [](const std::string& node) { return outside(node, 40); })}};
}

Json outage_json(const Outage& outage) {
  return {{"of", outage.of_reads ? "reads" : "writes"},
          {"from", outage.from.time_since_epoch().count()},
          {"lasted", outage.lasted.count()},
          {"sentence", outage.sentence()}};
}

Json offset_json(const ClockOffset& offset) {
  return {{"node", outside(offset.node, 40)},
          {"time", offset.time.time_since_epoch().count()},
          {"seconds", json_seconds(offset.seconds)},
          {"clock", offset.wall ? "wall" : "mono"}};
}

Json log_json(const NodeLog& log) {
  return {{"node", outside(log.node, 40)},
          {"file", outside(log.file)},
          {"lines", log.lines.size()},
          {"bytes_left_out", log.bytes_left_out}};
}

Json nodes_json(const ReportInput& input) {
  const History& history = *input.history;
  const Terms terms = terms_seen(input);
  const auto time_of = [&](const Moment& at) {
    return at.event == none ? Json(at.since.count()) : time_json(history, at.event);
  };
  const auto of_term = [&](const TermPoint& p) -> Json {
    return {{"time", time_of(p.at)}, {"term", p.term}, {"leader", text_or_null(p.leader)}};
  };
  const auto of_node_term = [&](const NodeTerm& p) -> Json {
    return {{"node", p.node}, {"time", time_of(p.at)}, {"term", p.term}, {"role", text_or_null(p.role)}};
  };
  return {{"terms", json_list(terms.overall, of_term, most)},
          {"node_terms", json_list(terms.by_node, of_node_term, most)},
          {"clock_offsets", json_list(clock_offsets(history), offset_json, most)},
          {"logs", input.run ? json_list(input.run->logs, log_json) : Json::array()}};
}

}  // namespace

std::string render_report_json(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const History& history = *input.history;
  Json json{{"schema", 1},
            {"verdict", to_string(effective_verdict(input))},
            {"exit_code", exit_code(conclusion)},
            {"utc", text_or_null(input.utc)},
            {"headline", conclusion.headline},
            {"sentence", conclusion.sentence},
            {"scope", scope(input)},
            {"facts", json_list(facts(conclusion), fact_json)},
            {"configuration", json_list(configuration(input), fact_json)},
            {"findings", json_list(conclusion.findings, finding_words_json, most_findings)},
            {"commands", json_list(conclusion.commands.lines, command_json)},
            {"coverage", coverage_json(coverage(history))},
            {"operations", latencies_json(history)},
            {"fault_bands", json_list(fault_bands(history), std::bind_front(band_json, std::cref(history)), most)},
            {"outages", json_list(conclusion.account().outages, outage_json, most_outages)}};
  json.update(nodes_json(input));
  json.update({{"pictures", Json::array()}, {"artefacts", Json::array()}});
  for (const auto& [cause, picture] : pictures_of_findings(conclusion))
    json["pictures"].push_back({{"cause", cause}, {"picture", json_of(picture_value(picture))}});
  if (input.run) {
    for (const auto& [name, hash] : input.run->artefacts)
      json["artefacts"].push_back({{"file", outside(name)}, {"sha256", outside(hash)}});
  }
  return json_text(json);
}

}  // namespace faultline
