#include "page_header.hpp"

#include <faultline/formats.hpp>

#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <ranges>
#include <unordered_map>
#include <unordered_set>

#include "history/client_names.hpp"
#include "json_text.hpp"
#include "properties/program_properties.hpp"
#include "run/faults.hpp"
#include "run/node_state.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {

namespace {

constexpr std::size_t max_verdicts = 100'000;
constexpr std::size_t max_anomalies = 200;
constexpr std::size_t max_anomaly_operations = 2'000;
constexpr std::size_t max_bands = 20'000;
constexpr std::size_t max_log_lines = 4'000;  // of one file
constexpr std::size_t log_line_limit = 300;
constexpr std::size_t reason_limit = 300;

// Positions of operations among those that the page carries.
class Carried {
 public:
  explicit Carried(const std::vector<bool>& carried) : position_(carried.size(), none) {
    std::uint32_t next = 0;
    for (std::size_t o = 0; o < carried.size(); ++o) {
      if (carried[o]) position_[o] = next++;
    }
  }
  [[nodiscard]] std::optional<std::uint32_t> operator()(OperationIndex o) const {
    if (o >= position_.size() || position_[o] == none) return std::nullopt;
    return position_[o];
  }

 private:
  std::vector<std::uint32_t> position_;
};

std::string short_name(std::string_view name) { return outside(name, 40); }
std::string key_name(const Value& key) { return key.is_null() ? "" : show_key(key, 80); }

// Of the clients that are not known by their number.
Value header_clients(const History& history, const Carried& carried) {
  std::unordered_set<Process> seen;
  std::vector<Value::Entry> names;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex invoked = history.invoked(o);
    if (!carried(o) || !seen.insert(history.process(invoked)).second) continue;
    const std::string number = std::to_string(history.process(invoked)), name = client_text(history, invoked);
    if (name != number) names.emplace_back(number, outside(name, 80));
  }
  return Value::map(std::move(names));
}

// A transaction has no key of its own. This lists those that touch each key: all of them, or those around the first anomaly.
Value header_transaction_keys(const ReportInput& input, const Carried& carried) {
  constexpr OperationIndex most_operations = 50'000;
  const History& history = *input.history;
  const Anomaly* anomaly = leading_anomaly(input);
  const OperationIndex centre = anomaly == nullptr || anomaly->core.empty() ? 0 : anomaly->core.back();
  const OperationIndex first =
      history.operation_count() <= most_operations ? 0 : centre - std::min(centre, most_operations / 2);
  std::map<Value, std::vector<std::uint32_t>> by_key;
  for (OperationIndex o = first; o < history.operation_count() && o - first < most_operations; ++o) {
    const auto position = carried(o);
    if (!position || history.functions()[history.operation_function(o)] != "txn") continue;
    const Operation txn = history.operation(o);
    const Value& steps = txn.is_ok() && txn.output.is_list() ? txn.output : txn.input;
    if (!steps.is_list()) continue;
    for (const Value& step : steps.as_list()) {
      if (!step.is_list() || step.as_list().size() < 2) continue;
      std::vector<std::uint32_t>& positions = by_key[step.as_list()[1]];
      if (positions.empty() || positions.back() != *position) positions.push_back(*position);
    }
  }
  return Value::list(by_key, [](const auto& entry) {
    return Value::list({show_key(entry.first, 80), Value::list(entry.second, std::identity())});
  });
}

Value header_faults(const History& history, const PageClock& clock) {
  std::vector<Value> faults;
  for (const FaultBand& band : fault_bands(history)) {
    if (!clock.knows(history, band.from) || faults.size() == max_bands) continue;
    const bool ends = band.to != none && clock.knows(history, band.to);
    faults.push_back(Value::map({{"label", harmless(band.label())},
                                 {"kind", harmless(band.kind_name)},
                                 {"from", clock.tick(history, band.from)},
                                 {"to", ends ? Value(clock.tick(history, band.to)) : Value()},
                                 {"nodes", Value::list(band.affected, short_name)}}));
  }
  return Value::list(std::move(faults));
}

Value header_verdicts(const ReportInput& input) {
  if (!input.verdict) return Value::list({});
  std::unordered_map<Value, std::size_t> ids;
  const auto keys = input.history->keys();
  for (std::size_t id = 0; id < keys.size(); ++id) ids.emplace(keys[id], id);
  return Value::list(input.verdict->by_key | std::views::take(max_verdicts), [&](const KeyVerdict& key) {
    const bool is_one_key = ids.contains(key.key) || !key.key.is_list();
    std::vector<Value> key_ids;
    for (const Value& one : is_one_key ? std::span(&key.key, 1) : key.key.as_list()) {
      if (const auto found = ids.find(one); found != ids.end()) key_ids.emplace_back(found->second);
    }
    return Value::list({key.key.is_null() ? "(all)" : key_name(key.key), static_cast<int>(key_verdict(input, key)),
                        key.operations, key.longest_prefix, short_name(key.engine), outside(key.reason, reason_limit),
                        Value::list(std::move(key_ids))});
  });
}

Value carried_positions(const std::vector<OperationIndex>& operations, const Carried& carried) {
  std::vector<Value> positions;
  for (const OperationIndex operation : operations | std::views::take(max_anomaly_operations)) {
    if (const auto position = carried(operation)) positions.emplace_back(*position);
  }
  return Value::list(std::move(positions));
}

Value header_anomaly(const Anomaly& anomaly, const Carried& carried) {
  std::vector<Value> prefix;
  for (const PrefixStep& step : anomaly.prefix | std::views::take(max_anomaly_operations)) {
    if (const auto position = carried(step.operation)) prefix.push_back(Value::list({*position, outside(step.state)}));
  }
  std::vector<Value::Entry> fields{{"key", key_name(anomaly.key)},
                                   {"name", short_name(anomaly.name)},
                                   {"sentence", spoken(anomaly.sentence)},
                                   {"core", carried_positions(anomaly.core, carried)},
                                   {"context", carried_positions(anomaly.context, carried)},
                                   {"prefix", Value::list(std::move(prefix))}};
  if (const auto position = carried(anomaly.culprit)) fields.emplace_back("culprit", *position);
  if (const auto position = carried(anomaly.contradicted)) fields.emplace_back("contradicted", *position);
  return Value::map(std::move(fields));
}

Value header_anomalies(const ReportInput& input, const Carried& carried) {
  std::vector<const Anomaly*> anomalies = ordered_anomalies(input);
  std::deque<Anomaly> of_program;
  for (const Finding& finding : input.observed) {
    if (finding.operations.empty()) continue;
    const bool leads = &finding == leading_node_finding(input);
    anomalies.insert(leads ? anomalies.begin() : anomalies.end(), &of_program.emplace_back(as_anomaly(finding)));
  }
  return Value::list(anomalies | std::views::take(max_anomalies),
                     [&](const Anomaly* anomaly) { return header_anomaly(*anomaly, carried); });
}

std::int64_t tick_of(const Moment& moment, const History& history, const PageClock& clock) {
  return moment.event == none ? clock.tick(moment.since) : clock.tick(history, moment.event);
}

Value header_offsets(const History& history, const PageClock& clock) {
  if (!clock.timed()) return Value::list({});
  return Value::list(clock_offsets(history), [&](const ClockOffset& offset) {
    const std::string name = short_name(offset.node) + (offset.wall ? "" : " mono");
    return Value::list({name, clock.tick(offset.time.time_since_epoch()), json_seconds(offset.seconds)});
  });
}

// The lines nearest to the first contradiction, else the last ones.
std::size_t first_line_shown(const std::vector<LogLine>& lines, std::optional<Duration> centre) {
  if (lines.size() <= max_log_lines) return 0;
  const std::size_t last_start = lines.size() - max_log_lines;
  if (!centre) return last_start;
  const auto near = std::lower_bound(lines.begin(), lines.end(), *centre,
                                     [](const LogLine& line, Duration t) { return line.since < t; });
  const auto at = static_cast<std::size_t>(near - lines.begin());
  return std::min(last_start, at - std::min(at, max_log_lines * 3 / 4));
}

// A line of an event log as its event and text; what else it holds is its time. Any other line as it is.
std::string as_read(const std::string& line) {
  if (!line.starts_with("{\"wall\":")) return line;
  const auto parsed = parse_json(line);
  if (!parsed || !parsed.value().get("event").is_string() || !parsed.value().get("text").is_string()) return line;
  return std::string(parsed.value().get("event").as_text()) + ": " + std::string(parsed.value().get("text").as_text());
}

Value header_logs(const ReportInput& input, const PageClock& clock) {
  if (!input.run || !clock.timed()) return Value::list({});
  std::optional<Duration> centre;
  if (const Finding* finding = leading_node_finding(input); finding != nullptr && finding->time != no_time)
    centre = finding->time.time_since_epoch();
  if (const Anomaly* anomaly = leading_anomaly(input)) {
    const OperationIndex culprit = anomaly->culprit;
    if (culprit < input.history->operation_count())
      centre = input.history->time(input.history->invoked(culprit)).time_since_epoch();
  }
  const auto of_line = [&](const LogLine& line) {
    return Value::list({clock.tick(line.since), outside(as_read(line.text), log_line_limit)});
  };
  return Value::list(input.run->logs, [&](const NodeLog& log) {
    const auto shown =
        std::span(log.lines).subspan(first_line_shown(log.lines, centre), std::min(log.lines.size(), max_log_lines));
    return Value::map({{"node", short_name(log.node)},
                       {"file", outside(log.file)},
                       {"left_out", log.lines.size() - shown.size()},
                       {"bytes_left_out", log.bytes_left_out},
                       {"lines", Value::list(shown, of_line)}});
  });
}

}  // namespace

PageClock::PageClock(const History& history, std::int64_t unit) : unit_(unit), timed_(history.has_times()) {
  std::int64_t last = std::numeric_limits<std::int64_t>::min();
  first_ = std::numeric_limits<std::int64_t>::max();
  for (EventIndex e = 0; e < history.size() && timed_; ++e) {
    if (history.time(e) == no_time) {
      timed_ = history.operation_of(e) == none;
      continue;
    }
    first_ = std::min<std::int64_t>(first_, history.time(e).time_since_epoch().count());
    last = std::max<std::int64_t>(last, history.time(e).time_since_epoch().count());
  }
  timed_ = timed_ && last > first_;
  if (!timed_) first_ = 0;
  last_ = timed_ ? (last - first_) / unit_ : static_cast<std::int64_t>(history.size()) - 1;
}

std::string page_header_json(const ReportInput& input, const PageClock& clock, const PageHeader& header) {
  const History& history = *input.history;
  const Carried carried(*header.carried);
  const Terms terms = terms_seen(input);
  const auto of_term = [&](const TermPoint& p) {
    return Value::list({tick_of(p.at, history, clock), p.term, harmless(p.leader)});
  };
  const auto of_node_term = [&](const NodeTerm& p) {
    return Value::list({harmless(p.node), tick_of(p.at, history, clock), p.term, harmless(p.role)});
  };
  const Value columns = Value::list({"kind", "index", "time", "lane", "line", "process", "f", "key", "node", "error",
                                     "input", "output", "input2", "output2"});
  return to_json(Value::map({{"schema", 1},
                             {"unit", clock.unit()},
                             {"timed", clock.timed()},
                             {"origin", clock.origin()},
                             {"last", clock.last()},
                             {"total", history.operation_count()},
                             {"carried", header.operations},
                             {"stride", header.stride},
                             {"lanes", header.lane_count},
                             {"lines", header.lines},
                             {"observers", Value::list(history.functions(), only_observes)},
                             {"functions", Value::list(history.functions(), short_name)},
                             {"keys", Value::list(history.keys(), key_name)},
                             {"nodes", Value::list(header.nodes, std::identity())},
                             {"errors", Value::list(header.errors, std::identity())},
                             {"values", Value::list(header.values, std::identity())},
                             {"columns", columns},
                             {"clients", header_clients(history, carried)},
                             {"transaction_keys", header_transaction_keys(input, carried)},
                             {"faults", header_faults(history, clock)},
                             {"verdicts", header_verdicts(input)},
                             {"anomalies", header_anomalies(input, carried)},
                             {"terms", Value::list(terms.overall, of_term)},
                             {"node_terms", Value::list(terms.by_node, of_node_term)},
                             {"offsets", header_offsets(history, clock)},
                             {"logs", header_logs(input, clock)}}));
}

}  // namespace faultline::reports
