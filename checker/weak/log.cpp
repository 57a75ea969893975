#include "log.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include <faultline/system_event.hpp>
#include <faultline/text.hpp>

#include "input_error.hpp"
#include "updates.hpp"

namespace faultline::weak {
namespace {

bool is_log_step(const Value& step, std::string_view f, std::size_t size) {
  return step.is_list() && step.as_list().size() == size && Log::name_of(step.as_list()[0]) == f;
}

Log::Offsets offsets_in(const Value& by_key) {
  Log::Offsets offsets;
  if (!by_key.is_map()) return offsets;
  for (const auto& [key, offset] : by_key.as_map()) {
    if (offset.is_integer()) offsets[Log::name_of(key)] = offset.as_integer();
  }
  return offsets;
}

class LogReader {
 public:
  explicit LogReader(const History& history) : history_(history), log_{&history} {}

  Result<Log> run() {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (auto added = add(history_.operation(o)); !added) return added.error();
    }
    for (auto& entry : consumers_) forget_positions(entry.second);
    for (auto& [key, partition] : log_.partitions) {
      complete_offsets(partition);
      drop_undecidable_commits(key, partition);
      partition.final_poll = final_poll_of(key, partition);
    }
    return std::move(log_);
  }

 private:
  // The position of one consumer in one key.
  struct Cursor {
    std::optional<std::size_t> scan;   // the one that its next poll continues
    std::optional<std::int64_t> from;  // where its next scan begins
    OperationIndex rewind = none;
    std::optional<Log::Position> last_poll;
    OperationIndex last_delivery = none;
    std::int64_t reached = Log::beginning;
  };
  struct Consumer {
    bool is_subscribed = false;
    std::map<std::string, Cursor> cursors;
    OperationIndex last_poll_of_all_keys = none;
  };

  void forget_positions(Consumer& consumer, const std::set<std::string>& except = {}) {
    for (auto& [key, cursor] : consumer.cursors) {
      if (except.contains(key) || cursor.rewind == none) continue;
      const OperationIndex last = cursor.last_poll ? cursor.last_poll->operation : cursor.rewind;
      if (consumer.last_poll_of_all_keys != none && consumer.last_poll_of_all_keys > last)
        cursor.last_poll = Log::Position{consumer.last_poll_of_all_keys, Log::beginning};
      if (cursor.last_poll) rereads_[key].push_back(cursor);
    }
    std::erase_if(consumer.cursors, [&](const auto& entry) { return !except.contains(entry.first); });
  }

  // Maelstrom gives messages ten seconds to become visible.
  [[nodiscard]] bool is_settled(OperationIndex poll, EventIndex last_send) const {
    if (history_.operation_extra(poll, "final?") == Value(true)) return true;
    const EventIndex quiet = std::max(last_send, last_fault_);
    const Instant began = history_.time(history_.invoked(poll));
    const bool had_time = began == no_time || began - std::chrono::seconds(10) >= history_.time(quiet);
    return history_.invoked(poll) > quiet && had_time;
  }

  // Only the consumers that got furthest count, because another one may have asked a replica that lags.
  std::optional<Log::Position> final_poll_of(const std::string& key, const Log::Partition& partition) {
    EventIndex last_send = 0;
    for (const Log::Send& send : partition.sends) {
      if (send.is_ok) last_send = std::max(last_send, history_.completed(send.operation));
    }
    std::vector<Cursor>& rereads = rereads_[key];
    std::erase_if(rereads, [&](const Cursor& cursor) { return history_.invoked(cursor.rewind) < last_send; });
    std::int64_t furthest = Log::beginning;
    for (const Cursor& cursor : rereads) furthest = std::max(furthest, cursor.reached);
    for (const Cursor& cursor : rereads) {
      const OperationIndex poll = cursor.last_poll->operation;
      if (cursor.reached == furthest && poll != cursor.last_delivery && is_settled(poll, last_send))
        return cursor.last_poll;
    }
    return std::nullopt;
  }

  // A poll is also unsuccessful if only its commit timed out, and then the history does not say what was committed.
  void drop_undecidable_commits(const std::string& key, Log::Partition& partition) const {
    EventIndex known_until = first_unsuccessful_poll_;
    if (const auto own = first_unsuccessful_by_key_.find(key); own != first_unsuccessful_by_key_.end())
      known_until = std::min(known_until, own->second);
    std::erase_if(partition.commits,
                  [&](const Log::Position& commit) { return history_.completed(commit.operation) > known_until; });
  }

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

  [[nodiscard]] Error malformed(EventIndex event, std::string_view expected) const {
    return input_error(history_, event,
                       fmt::format("expected {}, found {}", expected, clip(history_.value(event).to_string(), 60)),
                       "docs/checking/logs.md shows the operations of the model log");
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

  Result<void> reposition(const Operation& operation, Consumer& consumer) {
    if (operation.outcome == Outcome::fail) return {};
    const bool rewinds = log_.rewinds(operation);
    if (rewinds && !operation.input.is_null() && !fits(Shape::elements, operation.input))
      return malformed(operation.invoked, "a list of keys");
    const std::set<std::string> keys = Log::assigned_keys(operation);
    forget_positions(consumer, rewinds || consumer.is_subscribed ? std::set<std::string>() : keys);
    const bool is_assigned = operation.f == "assign" && operation.is_ok();
    consumer.is_subscribed = !is_assigned && (consumer.is_subscribed || operation.f == "subscribe");
    if (rewinds) {
      for (const std::string& key : keys) consumer.cursors[key] = {.from = Log::beginning, .rewind = operation.index};
    }
    for (const auto& [key, offset] : offsets_in(history_.operation_extra(operation.index, Log::committed_field))) {
      if (keys.contains(key)) log_.partitions[key].commits.push_back({operation.index, offset});
    }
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
      if (!is_log_step(steps[i], "send", 3)) return malformed(operation.invoked, request);
      const std::string key = Log::name_of(steps[i].as_list()[1]);
      if (operation.outcome == Outcome::fail) {
        log_.partitions[key].failed_sends.try_emplace(steps[i].as_list()[2], operation.index);
        continue;
      }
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
    if (!is_log_step(step, "send", 3) || Log::name_of(step.as_list()[1]) != key) return false;
    const Value& placed = step.as_list()[2];
    if (placed == send.message) return true;
    if (!placed.is_pair() || placed.as_list()[1] != send.message) return false;
    const Value& offset = placed.as_list()[0];
    if (offset.is_integer() && offset.as_integer() != -1) send.offset = offset.as_integer();
    return offset.is_integer() || offset.is_null();
  }

  void add_unsuccessful_poll(const Operation& operation, const Log::Offsets& requested, Consumer& consumer) {
    if (requested.empty()) first_unsuccessful_poll_ = std::min(first_unsuccessful_poll_, operation.invoked);
    for (const auto& entry : requested) first_unsuccessful_by_key_.try_emplace(entry.first, operation.invoked);
    if (operation.outcome == Outcome::fail) return;
    log_.has_unanswered_poll = true;
    forget_positions(consumer);
  }

  Result<void> add_polls(const Operation& operation, Consumer& consumer) {
    constexpr std::string_view reply = "a list of [poll {key [[offset message] ...]}]";
    const Log::Offsets requested = Log::requested_offsets(operation);
    if (!operation.is_ok()) {
      add_unsuccessful_poll(operation, requested, consumer);
      return {};
    }
    if (requested.empty()) consumer.last_poll_of_all_keys = operation.index;
    if (!operation.output.is_list()) return malformed(operation.completed, reply);
    for (const auto& [key, offset] : requested) {
      Cursor& cursor = consumer.cursors[key];
      cursor.scan.reset();
      cursor.from = offset;
      cursor.last_poll = Log::Position{operation.index, offset};
    }
    for (const Value& step : operation.output.as_list()) {
      if (is_log_step(step, "poll", 1)) {
        return input_error(history_, operation.completed, "this poll is ok, but has no result",
                           "Maelstrom writes the results of its final polls only to history.txt, so keep that file "
                           "beside history.edn; record an empty result as [poll {}]");
      }
      if (!is_log_step(step, "poll", 2)) return malformed(operation.completed, reply);
      const Value& by_key = step.as_list()[1];
      if (by_key.is_null()) continue;
      if (!by_key.is_map()) return malformed(operation.completed, reply);
      for (const auto& [name, pairs] : by_key.as_map()) {
        const std::string key = Log::name_of(name);
        // A rebalance can move a subscriber between any two polls, and a key that was not requested has no position.
        const bool has_position = requested.empty() ? !consumer.is_subscribed : requested.contains(key);
        Cursor anywhere;
        if (!add_records(operation.index, key, pairs, has_position ? consumer.cursors[key] : anywhere))
          return malformed(operation.completed, reply);
      }
    }
    return {};
  }

  bool add_records(OperationIndex poll, const std::string& key, const Value& pairs, Cursor& cursor) {
    if (!pairs.is_list()) return pairs.is_null();
    if (pairs.as_list().empty()) return true;
    std::vector<Log::Scan>& scans = log_.partitions[key].scans;
    if (!cursor.scan) {
      cursor.scan = scans.size();
      scans.push_back({.from = cursor.from});
    }
    for (const Value& pair : pairs.as_list()) {
      if (!pair.is_pair() || !pair.as_list()[0].is_integer()) return false;
      cursor.reached = pair.as_list()[0].as_integer();
      scans[*cursor.scan].records.push_back({poll, cursor.reached, pair.as_list()[1]});
    }
    cursor.last_delivery = poll;
    return true;
  }

  const History& history_;
  Log log_;
  std::map<std::int64_t, Consumer> consumers_;  // by process
  std::set<std::pair<std::string, Value>> sent_;
  std::map<std::string, std::vector<Cursor>> rereads_;  // by key: where the consumers that had rewound it stopped
  EventIndex first_unsuccessful_poll_ = none;           // among the polls that name no keys
  std::map<std::string, EventIndex> first_unsuccessful_by_key_;
  const EventIndex last_fault_ = last_fault_note(history_);
};

}  // namespace

Result<Log> Log::of(const History& history) { return LogReader(history).run(); }

Log::Offsets Log::requested_offsets(const Operation& poll) {
  if (!poll.input.is_list() || poll.input.as_list().size() != 1) return {};
  const Value& step = poll.input.as_list()[0];
  return is_log_step(step, "poll", 2) ? offsets_in(step.as_list()[1]) : Offsets();
}

bool Log::rewinds(const Operation& operation) const {
  return operation.f == "assign" && operation.is_ok() &&
         history->operation_extra(operation.index, "seek-to-beginning?") == Value(true);
}

std::set<std::string> Log::assigned_keys(const Operation& operation) {
  std::set<std::string> keys;
  if (operation.f != "assign" || !operation.is_ok() || !fits(Shape::elements, operation.input)) return keys;
  for (const Value& key : Updates::elements(operation.input)) keys.insert(name_of(key));
  return keys;
}

}  // namespace faultline::weak
