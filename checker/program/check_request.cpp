#include "check_request.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "history/client_names.hpp"
#include "history/notes/fault_record.hpp"

namespace faultline::program {
namespace {

class CheckRequestWriter {
 public:
  CheckRequestWriter(const History& history, ValueStyle style)
      : history_(history), style_(style), faults_(fault_records(history)) {
    std::erase_if(faults_,
                  [](const FaultRecord& one) { return !one.start.error.empty() && !one.works_while_starting(); });
    for (EventIndex event = 0; event < history.size(); ++event) last_time_ = std::max(last_time_, history.time(event));
  }

  std::string write(std::string_view model) && {
    text_ = fmt::format(R"("ask":"check","model":{},"operations":[)", json(Value(model)));
    write_operations();
    text_ += R"(],"faults":[)";
    for (const FaultRecord& fault : faults_) write_fault(fault);
    text_ += R"(],"notes":[)";
    for (const EventIndex note : history_.notes()) write_note(note);
    text_ += ']';
    return std::move(text_);
  }

 private:
  [[nodiscard]] std::string json(const Value& value) const { return value_json(value, style_); }

  static std::string time_json(Instant time) {
    return time == no_time ? "null" : std::to_string(time.time_since_epoch().count());
  }

  // A fault may have an effect until its stop has completed. Without a stop this is `none`, the largest index.
  static EventIndex end_of(const FaultRecord& fault) {
    return fault.stop.is_complete() ? fault.stop.completed : fault.stop.invoked;
  }

  std::back_insert_iterator<std::string> next_element() {
    if (text_.back() != '[') text_ += ',';
    return std::back_inserter(text_);
  }

  // An interval that never ended lasts to the end of the history, so that a program can compare it like any other.
  [[nodiscard]] std::string interval(EventIndex start, EventIndex end) const {
    return fmt::format(R"("start":{},"end":{},"start_time":{},"end_time":{})", start,
                       std::min<std::size_t>(end, history_.size()), time_json(history_.time(start)),
                       time_json(end == none ? last_time_ : history_.time(end)));
  }

  // The completion's fields replace those of the invocation.
  [[nodiscard]] Value other_fields(const Operation& operation) const {
    std::vector<Value::Entry> fields;
    for (const EventIndex event : {operation.invoked, operation.completed}) {
      if (event == none || !history_.extra(event).is_map()) continue;
      for (const Value::Entry& field : history_.extra(event).as_map()) {
        const std::string_view name = field.first.is_string() ? field.first.as_text() : "";
        if (name != "node" && name != "error" && name != "process") fields.push_back(field);
      }
    }
    return Value::map(std::move(fields));
  }

  // Operations and faults are both in the order of their start. So an operation overlaps a fault exactly if it overlaps
  // the first one that had not ended before it began.
  void write_operations() {
    auto fault = faults_.begin();
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Operation operation = history_.operation(o);
      while (fault != faults_.end() && end_of(*fault) < operation.invoked) ++fault;
      const bool is_during_fault = fault != faults_.end() && fault->start.invoked < operation.completed;
      const Value& name = client_name(history_, operation.invoked);
      fmt::format_to(next_element(),
                     R"({{"id":{},"process":{},"node":{},"f":{},"key":{},"value":{},"type":"{}","result":{},)"
                     R"("error":{},{},"during_fault":{},"extra":{}}})",
                     o, json(name.is_null() ? Value(operation.process) : name),
                     json(history_.operation_extra(o, "node")), json(Value(operation.f)), json(operation.key),
                     json(operation.input), to_string(operation.is_open() ? Outcome::info : operation.outcome),
                     json(operation.output), json(history_.operation_extra(o, "error")),
                     interval(operation.invoked, operation.completed), is_during_fault, json(other_fields(operation)));
    }
  }

  void write_fault(const FaultRecord& fault) {
    std::vector<Value> nodes;
    nodes.reserve(fault.victims.size());
    for (const auto& [node, role] : fault.victims) nodes.emplace_back(node);
    fmt::format_to(next_element(), R"({{"kind":{},"nodes":{},{},"value":{}}})", json(Value(fault.kind_name)),
                   json(Value::list(std::move(nodes))), interval(fault.start.invoked, end_of(fault)),
                   json(fault.resolved.is_null() ? fault.asked : fault.resolved));
  }

  void write_note(EventIndex note) {
    fmt::format_to(next_element(), R"({{"index":{},"time":{},"type":"{}","f":{},"value":{}}})", note,
                   time_json(history_.time(note)), to_string(history_.type(note)),
                   json(Value(history_.functions()[history_.function(note)])), json(history_.value(note)));
  }

  const History& history_;
  const ValueStyle style_;
  std::vector<FaultRecord> faults_;
  Instant last_time_ = no_time;
  std::string text_;
};

}  // namespace

std::string check_request(const History& history, std::string_view model, ValueStyle style) {
  return CheckRequestWriter(history, style).write(model);
}

}  // namespace faultline::program
