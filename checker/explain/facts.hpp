// Facts: all operations of one key as a class of anomaly looks at them, failed ones included, and the words for them.
//
// Sentences are rendered here once for all formats. Values, keys and nodes come from a system that may be broken or
// hostile: they are escaped and clipped to 200 bytes.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/history.hpp>

#include "problem.hpp"
#include "proof/brute_force.hpp"

namespace faultline {

struct Fact {
  OperationIndex operation = none;
  Process process = 0;
  Outcome outcome = Outcome::open;
  EventIndex invoked = 0;
  EventIndex returned = none;  // none unless it certainly took effect (or was observed to fail)
  Call call;
  bool kept = false;  // of the core
  bool is_context = false;

  // It certainly took effect, or is the observation of a failed cas.
  [[nodiscard]] bool certain() const { return returned != none; }
  // It certainly had no effect.
  [[nodiscard]] bool failed() const { return outcome == Outcome::fail && !call.failed; }
};

class Facts {
 public:
  struct Core {
    std::vector<OperationIndex> operations;
    OperationIndex since = none;               // where it begins, see certificate.hpp
    std::vector<OperationIndex> context = {};  // sorted
    // See original.hpp. It is empty unless the core was searched: no legal order, but legal ones without any single
    // operation.
    std::function<bool(OperationIndex read, EventIndex by)> was_right_before = {};
    Stop stop = {};  // see all()
  };
  struct OutOfTime {};

  // `items`: everything prepared for the key.
  Facts(const History& history, const Items& items, const Core& core);

  // A premise passes over all facts a few times for each pair of operations of the core, which is cubic for a large core.
  // So this throws OutOfTime once `stop` says so. The first passes are free, so that a small core gets its class although
  // shrinking has used up the time.
  [[nodiscard]] const std::vector<Fact>& all() const;
  // REQUIRES: it is an operation of this key.
  [[nodiscard]] const Fact& of(OperationIndex operation) const;
  // The core's, in order of their return.
  [[nodiscard]] std::vector<const Fact*> core() const;

  // Whether the core is a proof, and the recorded changes allow the read's result before that event.
  [[nodiscard]] bool was_right_before(const Fact& read, EventIndex by) const {
    return was_right_before_ && was_right_before_(read.operation, by);
  }
  // Where the core begins, or null.
  [[nodiscard]] const Fact* since() const;

  // "3"; a long value is shown where it differs from the others of the core.
  [[nodiscard]] std::string text(const Value& value) const;
  // "x = 3", or "3" for a history about one object
  [[nodiscard]] std::string key_is(const Value& value) const;
  // "x", or what to call it in a history about one object.
  [[nodiscard]] std::string key_name(std::string_view otherwise) const;
  // " from n1", or nothing if the node is not known
  [[nodiscard]] std::string from_node(const Fact& fact) const;
  [[nodiscard]] std::optional<std::string> node(const Fact& fact) const;
  // "client 3"
  [[nodiscard]] std::string who(const Fact& fact) const;
  // "line 12": where it returned, or where it was asked for if it never did.
  [[nodiscard]] std::string where(const Fact& fact) const;
  // "write 2 by client 1 (line 4)"
  [[nodiscard]] std::string act(const Fact& fact) const;
  // "client 1 read x = 2 from n1 (line 6)"
  [[nodiscard]] std::string saw(const Fact& read) const;
  // "write 2 by client 1 (line 4) had failed ("timeout")"
  [[nodiscard]] std::string had_failed(const Fact& fact) const;
  // "write 2 by client 1 (line 4) had completed 412 ms before". REQUIRES: it returned before the other was invoked.
  [[nodiscard]] std::string had_completed_before(const Fact& fact, const Fact& other) const;
  // From one event to a later one, in front of "before" or "later": "412 ms before"; "before" without usable times.
  [[nodiscard]] std::string apart(EventIndex earlier, EventIndex later, std::string_view word) const;
  [[nodiscard]] std::optional<Duration> duration(EventIndex earlier, EventIndex later) const;
  [[nodiscard]] const History& history() const { return history_; }

 private:
  const History& history_;
  Value key_;
  std::size_t difference_;  // see difference.hpp
  OperationIndex since_;
  std::function<bool(OperationIndex, EventIndex)> was_right_before_;
  Stop stop_;
  mutable std::size_t passes_ = 0;
  std::vector<Fact> facts_;  // by invocation
};

// "3", clipped so that the byte at `difference` stays visible.
std::string shown(const Value& value, std::size_t difference = 0);
// As a name: a string without its quotes.
std::string bare(const Value& value);
// "write 5", "cas 3→5", "enqueue 1", "read"
std::string phrase(const Call& call, std::size_t difference = 0);
// The same as it was recorded: a model may see other words for it, a `delete` as a write of nil.
std::string phrase_of(const History& history, EventIndex invoked, const Call& call, std::size_t difference = 0);
// "line 17", or "event 16" if the history was not read from a file.
std::string place(const History& history, EventIndex event);
// "client 3": what the client of an event is called. Every sentence has it from here.
std::string client(const History& history, EventIndex event);
// With a capital letter in front.
std::string capital(std::string text);

}  // namespace faultline
