#include "log.hpp"

#include <fmt/format.h>

#include <set>

#include <faultline/text.hpp>

#include "input_error.hpp"
#include "updates.hpp"

namespace faultline::weak {
namespace {

class LogReader {
 public:
  explicit LogReader(const History& history) : history_(history), log_{&history} {}

  Result<Log> run() {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (auto added = add(history_.operation(o)); !added) return added.error();
    }
    for (auto& entry : log_.partitions) complete_offsets(entry.second);
    return std::move(log_);
  }

 private:
  struct Consumer {
    bool is_subscribed = false;
    std::set<std::string> rewound;
    std::map<std::string, std::size_t> scans;  // by key: the one that its next poll continues
  };

  static void complete_offsets(Log::Partition& partition) {
    std::map<Value, Log::Send*> unplaced;
    for (Log::Send& send : partition.sends) {
      if (send.is_ok && !send.offset) unplaced[send.message] = &send;
    }
    for (const Log::Scan& scan : partition.scans) {
      for (const Log::Record& record : scan.records) {
        if (const auto found = unplaced.extract(record.message)) found.mapped()->offset = record.offset;
      }
    }
  }

  static bool is_step(const Value& step, std::string_view f, std::size_t size) {
    return step.is_list() && step.as_list().size() == size && Log::name_of(step.as_list()[0]) == f;
  }

  [[nodiscard]] Error malformed(EventIndex event, std::string_view expected) const {
    return input_error(history_, event,
                       fmt::format("expected {}, found {}", expected, clip(history_.value(event).to_string(), 60)),
                       "docs/logs.md shows the operations of the model log");
  }

  Result<void> add(const Operation& operation) {
    if (!operation.key.is_null()) {
      return input_error(history_, operation.invoked, "the model log takes its keys from the value of an operation",
                         "remove the field key, or the option --independent");
    }
    if (operation.f == "send") return add_sends(operation);
    if (operation.f == "debug-topic-partitions") return {};
    Consumer& consumer = consumers_[history_.process(operation.invoked)];
    if (operation.f == "poll") return add_polls(operation, consumer);
    if (operation.f == "assign" || operation.f == "subscribe" || operation.f == "crash")
      return reposition(operation, consumer);
    return input_error(history_, operation.invoked,
                       "model log does not support " + escape_controls(clip(operation.f, 40)),
                       "it supports send, poll, assign, subscribe and crash, but no transactions");
  }

  Result<void> reposition(const Operation& operation, Consumer& consumer) const {
    if (operation.outcome == Outcome::fail) return {};
    const bool is_assigned = operation.f == "assign" && operation.is_ok();
    consumer = {.is_subscribed = !is_assigned && (consumer.is_subscribed || operation.f == "subscribe")};
    if (!is_assigned || history_.operation_extra(operation.index, "seek-to-beginning?") != Value(true)) return {};
    if (!operation.input.is_null() && !fits(Shape::elements, operation.input))
      return malformed(operation.invoked, "a list of keys");
    for (const Value& key : Updates::elements(operation.input)) consumer.rewound.insert(Log::name_of(key));
    return {};
  }

  Result<void> add_sends(const Operation& operation) {
    constexpr std::string_view request = "a list of [send key message]";
    constexpr std::string_view reply = "a list of [send key [offset message]] that matches the request";
    if (!operation.input.is_list()) return malformed(operation.invoked, request);
    const auto steps = operation.input.as_list();
    const Value& results = operation.is_ok() && !operation.output.is_null() ? operation.output : operation.input;
    if (!results.is_list() || results.as_list().size() != steps.size()) return malformed(operation.completed, reply);
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (!is_step(steps[i], "send", 3)) return malformed(operation.invoked, request);
      if (operation.outcome == Outcome::fail) continue;
      const std::string key = Log::name_of(steps[i].as_list()[1]);
      Log::Send send{operation.index, steps[i].as_list()[2], operation.is_ok()};
      if (!take_offset(results.as_list()[i], key, send)) return malformed(operation.completed, reply);
      if (!sent_.emplace(key, send.message).second) {
        return input_error(
            history_, operation.invoked,
            fmt::format("the message {} was sent to this key before", clip(send.message.to_string(), 40)),
            "send each message once, unless the earlier send failed");
      }
      log_.partitions[key].sends.push_back(std::move(send));
    }
    return {};
  }

  // Returns whether the step is the result of that send.
  static bool take_offset(const Value& step, const std::string& key, Log::Send& send) {
    if (!is_step(step, "send", 3) || Log::name_of(step.as_list()[1]) != key) return false;
    const Value& placed = step.as_list()[2];
    if (placed == send.message) return true;
    if (!placed.is_pair() || placed.as_list()[1] != send.message) return false;
    const Value& offset = placed.as_list()[0];
    if (offset.is_integer() && offset.as_integer() != -1) send.offset = offset.as_integer();
    return offset.is_integer() || offset.is_null();
  }

  Result<void> add_polls(const Operation& operation, Consumer& consumer) {
    constexpr std::string_view reply = "a list of [poll {key [[offset message] ...]}]";
    log_.has_unanswered_poll |= !operation.is_ok();
    if (!operation.is_ok()) {
      consumer = {.is_subscribed = consumer.is_subscribed};
      return {};
    }
    if (!operation.output.is_list()) return malformed(operation.completed, reply);
    for (const Value& step : operation.output.as_list()) {
      if (!is_step(step, "poll", 2)) return malformed(operation.completed, reply);
      const Value& by_key = step.as_list()[1];
      if (by_key.is_null()) continue;
      if (!by_key.is_map()) return malformed(operation.completed, reply);
      // A rebalance can move a subscriber between any two polls.
      if (consumer.is_subscribed) consumer.scans.clear();
      for (const auto& [key, pairs] : by_key.as_map()) {
        if (!add_records(operation.index, Log::name_of(key), pairs, consumer))
          return malformed(operation.completed, reply);
      }
    }
    return {};
  }

  bool add_records(OperationIndex poll, const std::string& key, const Value& pairs, Consumer& consumer) {
    if (!pairs.is_list()) return pairs.is_null();
    if (pairs.as_list().empty()) return true;
    std::vector<Log::Scan>& scans = log_.partitions[key].scans;
    const auto [scan, is_new] = consumer.scans.try_emplace(key, scans.size());
    if (is_new) scans.push_back({.is_from_beginning = consumer.rewound.contains(key)});
    for (const Value& pair : pairs.as_list()) {
      if (!pair.is_pair() || !pair.as_list()[0].is_integer()) return false;
      scans[scan->second].records.push_back({poll, pair.as_list()[0].as_integer(), pair.as_list()[1]});
    }
    return true;
  }

  const History& history_;
  Log log_;
  std::map<std::int64_t, Consumer> consumers_;  // by process
  std::set<std::pair<std::string, Value>> sent_;
};

}  // namespace

Result<Log> Log::of(const History& history) { return LogReader(history).run(); }

}  // namespace faultline::weak
