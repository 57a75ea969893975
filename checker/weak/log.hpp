// A history of Kafka's sends and polls, by key. The checker (log_check.cpp) and the verifier (log_verify.cpp) share this
// reading. Pure. docs/logs.md has the definitions.
//
// A Refutation cites first the operation that got the wrong answer. Its `key` is the name of a Partition.
#pragma once

#include <map>
#include <set>

#include "weak.hpp"

namespace faultline::weak {

struct Log {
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
    bool is_from_beginning = false;
    std::vector<Record> records;  // not empty
  };
  struct Partition {
    std::vector<Send> sends;  // that did not fail, by invocation; their messages differ
    std::vector<Scan> scans;
  };

  const History* history = nullptr;
  std::map<std::string, Partition> partitions;
  bool has_unanswered_poll = false;  // which may have consumed messages

  // Bad input: a function or value that the model does not know, or a message that was sent twice.
  static Result<Log> of(const History& history);
  // JSON has only strings as the keys of a map, so 3 and "3" are one key.
  static std::string name_of(const Value& word) {
    return word.is_string() || word.is_keyword() ? std::string(word.as_text()) : word.to_string();
  }
};

// The history as if only these messages of this key had existed.
std::vector<Event> log_excerpt(const Log& log, const std::string& key, const std::set<Value>& messages);

Decision decide_log(const Log& log, const std::function<bool()>& stop);
// Why the proof does not hold; empty if it does.
std::string objection_to_log(const Log& log, const LevelProof& proof, const std::function<bool()>& stop);

}  // namespace faultline::weak
