// A history of sets, counters or queues as updates that must arrive, and reads that show whether they did. The checker
// (convergence.cpp) and the verifier (convergence_verify.cpp) share this reading. Pure. docs/checking/consistency.md has the definitions.
//
// A Refutation cites the read first, then the update that it lacks or the read that it differs from. Its `key` holds
// the element, if it is about one.
#pragma once

#include <faultline/checker.hpp>

namespace faultline::weak {

// Whether the model is a set, a counter, or one of the convergence_models.
bool has_updates(std::string_view model);

struct Updates {
  enum Kind : std::uint8_t { set, counter, queue };
  struct Update {
    OperationIndex operation = none;
    Value value;  // an element, or a signed amount
    bool removes = false, is_ok = false;
    bool is_undone = false;  // of the only add of an element: a client that had seen it has removed it
  };
  struct FinalRead {
    OperationIndex operation = none;
    bool is_settled = false;  // the replicas had time to converge, so it can refute
  };
  // One key.
  struct Object {
    std::vector<Update> updates;         // that did not fail, by invocation
    std::vector<OperationIndex> reads;   // that were answered, by completion; of a queue: that delivered an element
    std::vector<FinalRead> final_reads;  // of a queue: the dequeue that found it drained
    std::size_t indeterminate_dequeues = 0;
    bool has_unknown_final_read = false;  // one returned a nil that may stand for anything
    std::int64_t unit = 1;                // of a counter: divides every amount
  };

  const History* history = nullptr;
  Kind kind = set;
  Value initial;
  std::vector<Object> objects;
  // As in Jepsen's set-full, the one final read is the read that began last. It must hold what was acknowledged or read
  // before it began, and later additions are not checked.
  bool ends_with_last_read = false;

  // Bad input: a function, value or option that the model does not know.
  static Result<Updates> of(const History& history, std::string_view model, const CheckOptions& options);

  [[nodiscard]] std::string_view level() const;
  // Whether a pass would say anything about this key.
  [[nodiscard]] bool is_tested(const Object& object) const;
  // A counter whose key is missing reads as nil, and is 0.
  [[nodiscard]] const Value& result(OperationIndex read) const {
    static const Value zero(0);
    const Value& answer = history->value(history->completed(read));
    return answer.is_null() && kind == counter ? zero : answer;
  }
  // How far a counter was from its initial value; beyond every sum if that overflows.
  [[nodiscard]] std::int64_t count(OperationIndex read) const;
  // Of a list or a set; none of nil.
  static std::span<const Value> elements(const Value& collection);
};

// A proof, or else why there is none.
struct Convergence {
  std::optional<LevelProof> proof;
  std::string doubt;
};
Convergence decide_convergence(const Updates& updates, const std::function<bool()>& stop);
Anomaly explain_convergence(const Updates& updates, const Refutation& refutation);
// Why the claim is not proved; empty if it is.
std::string objection_to_convergence(const Updates& updates, const Isolation& claim, VerdictKind kind,
                                     const std::function<bool()>& stop);

}  // namespace faultline::weak
