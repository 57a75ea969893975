// Window: strict serializability while a history is recorded. Pure; one owner.
//
// It judges an excerpt again and again: what is in flight, what overlaps that, what overlaps those, and of each key the writes that may still be
// its newest. A shortest cycle lies within two such steps, or is a stale read. An excerpt keeps every level that holds, so what it finds is
// proved; what it misses is left to the check afterwards.
//
// Memory follows the concurrency, the keys used lately (10,000 at most), and writes to registers whose outcome is unknown.
#pragma once

#include <map>

#include "checker/online.hpp"

namespace faultline::txn {

class Window {
 public:
  explicit Window(OnlineOptions options) : options_(std::move(options)) {}

  // As those of OnlineChecker. There is one violation at most.
  std::optional<OnlineViolation> feed(const Event& event);
  std::optional<OnlineViolation> look();
  [[nodiscard]] OnlineStatus status() const;

 private:
  struct Transaction {
    EventIndex invoked = none, completed = none;
    EventType end = EventType::info;
    std::vector<Value> steps;
  };
  struct Key {
    std::vector<Transaction> writers;  // that have left the window, with their writes to this key alone
    Value longest;                     // list that was read
    EventIndex last_used = 0;
  };

  [[nodiscard]] bool reads_a_fork(const Transaction& txn);
  [[nodiscard]] History excerpt();
  void forget();
  void retire(const Transaction& txn);

  OnlineOptions options_;
  EventIndex next_event_ = 0;
  std::map<EventIndex, Transaction> recent_;  // by invocation
  std::map<Process, EventIndex> running_;
  std::map<Value, Key> by_key_;
  std::size_t unjudged_ = 0;
  OnlineViolation last_;
  OnlineStatus status_;
  bool is_over_ = false;
};

}  // namespace faultline::txn
