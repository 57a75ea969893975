// A history of Kafka's sends and polls, by key. The checker (log_check.cpp) and the verifier (log_verify.cpp) share this
// reading. Pure. docs/checking/logs.md has the definitions.
//
// A Refutation cites first the operation that got the wrong answer. Its `key` is the name of a Partition.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "weak.hpp"

namespace faultline::weak {

struct Log {
  using Offsets = std::map<std::string, std::int64_t>;  // by key
  struct Send {
    OperationIndex operation = none;
    Value message;
    bool is_ok = false;
    std::optional<std::int64_t> offset;  // only if it is ok: by its reply, or else by a poll
  };
  struct Record {
    OperationIndex operation = none;
    std::int64_t offset = 0;
    Value message;
  };
  // What one consumer polled while nothing else could move its position.
  struct Scan {
    std::optional<std::int64_t> from;  // the first offset that the consumer asked for, if that is known
    std::vector<Record> records;       // not empty
  };
  // An operation with an offset that need not hold a message.
  struct Position {
    OperationIndex operation = none;
    std::int64_t offset = 0;
  };
  struct Partition {
    std::vector<Send> sends;                       // that did not fail, by invocation; their messages differ
    std::map<Value, OperationIndex> failed_sends;  // by message
    std::vector<Scan> scans;
    // The committed offsets that assigns were told, as long as the result of every earlier poll is known.
    std::vector<Position> commits;
    // The poll that found nothing more at the end of the test, when every message had had its time to arrive.
    std::optional<Position> final_poll;
  };
  static constexpr std::int64_t beginning = INT64_MIN;
  static constexpr std::string_view committed_field = "committed-offsets";

  const History* history = nullptr;
  std::map<std::string, Partition> partitions;
  bool has_unanswered_poll = false;  // which may have consumed messages

  // Bad input: a function or value that the model does not know, or a message that was sent twice.
  static Result<Log> of(const History& history);
  // JSON has only strings as the keys of a map, so 3 and "3" are one key.
  static std::string name_of(const Value& word) {
    return word.is_string() || word.is_keyword() ? std::string(word.as_text()) : word.to_string();
  }
  // Empty unless the poll was invoked as [[poll {key offset}]].
  static Offsets requested_offsets(const Operation& poll);
  // Whether the operation is a successful assign that seeks to the beginning of its keys.
  [[nodiscard]] bool rewinds(const Operation& operation) const;
  // The keys of a successful assign; none for any other operation.
  static std::set<std::string> assigned_keys(const Operation& operation);
};

// The history as if only these messages of this key had existed. It has the culprit in any case.
std::vector<Event> log_excerpt(const Log& log, const std::string& key, const std::set<Value>& messages,
                               OperationIndex culprit);

Decision decide_log(const Log& log, const std::function<bool()>& stop);
// Why the proof does not hold; empty if it does.
std::string objection_to_log(const Log& log, const LevelProof& proof, const std::function<bool()>& stop);

}  // namespace faultline::weak
