// Histories as records: one JSON object for each operation, in order of invocation.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>

#include "history/read/json/json.hpp"
#include "history/read/records/records.hpp"
#include "history/unicode.hpp"
#include "history/words.hpp"
#include "writers.hpp"

namespace faultline {

namespace {

// Whether the times of events say their order: only then can records tell it by them.
bool times_tell_order(const History& history) {
  Instant last = no_time;
  bool last_completes = false;
  for (EventIndex i = 0; i < history.size(); ++i) {
    if (history.process(i) < 0) continue;
    const Instant time = history.time(i);
    const bool completes = history.type(i) != EventType::invoke;
    // Of events at the same time, invocations are read first, and each kind in the order of calls.
    if (time < Instant{} || time < last || (time == last && (last_completes || completes))) return false;
    last = time;
    last_completes = completes;
  }
  return true;
}

class RecordWriter {
 public:
  explicit RecordWriter(const History& history) : history_(history), times_(times_tell_order(history)) {}

  Result<Written> write() {
    if (!times_) {
      warn("the timestamps do not determine the order of events, so positions are written instead of times");
    }
    if (!history_.notes().empty()) warn("notes of the nemesis are not written");
    std::set<Process> retired;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Process process = history_.process(history_.invoked(o));
      if (retired.contains(process)) warn("clients that continued after an info are written as if they had not");
      if (history_.outcome(o) == Outcome::info) retired.insert(process);
      if (auto written = operation(o); !written) return written.error();
    }
    return std::move(written_);
  }

 private:
  void warn(const std::string& text) {
    if (warned_.insert(text).second) written_.warnings.push_back(text);
  }

  std::string& out() { return written_.text; }

  void field(std::string_view name, const Value& value) {
    out() += ',';
    append_json_string(out(), is_escaped_or_word(name) ? "$" + std::string(name) : std::string(name));
    out() += ':';
    append_json(out(), value);
  }

  Value time(EventIndex i) const {
    if (i == none) return {};
    return times_ ? Value(history_.time(i).time_since_epoch().count()) : Value(static_cast<std::int64_t>(i));
  }

  Result<void> operation(OperationIndex o) {
    const EventIndex invoked = history_.invoked(o);
    const EventIndex completed = history_.completed(o);
    const Event event = history_.event(invoked);
    if (Records::spelling(event.f) != event.f || event.f.empty() || !is_utf8(event.f)) {
      return Error::bad_input(
          fmt::format("event {}: records has no way to write the f {}", invoked, Value(event.f).to_string()),
          "write the history as jsonl");
    }
    const Value& name = event.extra.get("process");
    if (!name.is_null()) warn("named clients may be renumbered");
    out() += "{\"client\":";
    append_json(out(), name.is_null() ? Value(event.process) : name);
    field(times_ ? "call_ns" : "call", time(invoked));
    field(times_ ? "return_ns" : "return", time(completed));
    field("op", Value(event.f));
    if (!event.key.is_null()) field("key", event.key);
    const bool reads = Records::reads(event.f);
    if (reads && !event.value.is_null()) warn("values on the invocations of reads are not written");
    field("value", reads ? Value() : event.value);
    if (completed != none) completion(history_.event(completed));
    extras(event);
    out() += "}\n";
    return {};
  }

  void completion(const Event& event) {
    field("output", event.value);
    field("status", Value(to_string(event.type)));
    for (const auto& [name, value] : ordered_extras(event)) {
      if (name != "error") {
        warn(fmt::format("the field {} of completions is not written", Value(name).to_string()));
      } else if (value == Value("") || value == Value(false)) {
        warn("empty errors are not written");
      } else {
        field("error", value);
      }
    }
  }

  void extras(const Event& event) {
    for (const auto& [name, value] : ordered_extras(event)) {
      const std::array column{std::string(name)};
      if (value.is_null() || name.empty() || !is_utf8(name) || mapped::count_known_columns(column, {}) > 0) {
        warn(fmt::format("the field {} of invocations is not written", Value(name).to_string()));
      } else {
        field(name, value);
      }
    }
  }

  const History& history_;
  bool times_;
  Written written_;
  std::set<std::string> warned_;
};

}  // namespace

Result<Written> write_records(const History& history) { return RecordWriter(history).write(); }

}  // namespace faultline
