// Duties: what each operation of a history obliges a correct object to have done; derived from the history alone.
//
// This is the verifier's own reading of the rules; it shares nothing with what prepares operations for the engines, so
// that a mistake there cannot confirm itself:
//   ok                 must: took effect once, between invocation and completion, with this result
//   fail               nothing: no effect; but a failed cas that counts as an observation must: "the value was not it"
//   info, unfinished   may: took effect once, at any time after its invocation, with any result, or never
// The argument is what the invocation says; an ok completion's value only where the invocation has none and nil would mean
// nothing. Otherwise that value is an answer: no duty, unless the certificate says that answers hold the value before
// (`returns`), or how much a queue holds (`capacity`), or it says whether a delete or a change of a set found
// something to do. A nil read constrains nothing (`may`) if the certificate says that
// nil stands for any result. Otherwise the nil of a set, counter or bank says that it holds nothing.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/certificate.hpp>
#include <faultline/models.hpp>

#include "models/set_answers.hpp"

namespace faultline {

enum class Obligation : std::uint8_t { nothing, must, may };

struct Duty {
  Obligation obligation = Obligation::nothing;
  EventIndex invoked = 0;
  EventIndex returned = none;  // none unless `must`
  Call call;                   // as recorded; for `may` without result
};

// Refers to both arguments, which must outlive it.
class Duties {
 public:
  Duties(const History& history, const Certificate& certificate, std::span<const FunctionSpec> functions);

  // Why the model cannot judge this history at all; none if it can. Call it before anything else.
  [[nodiscard]] std::optional<std::string> objection() const;
  [[nodiscard]] Duty of(OperationIndex operation) const;
  [[nodiscard]] std::uint32_t key_id(OperationIndex operation) const {
    return history_.key_id(history_.invoked(operation));
  }
  // "write by client 3 (line 17)"
  [[nodiscard]] std::string name(OperationIndex operation) const;

 private:
  [[nodiscard]] const FunctionSpec* spec(OperationIndex operation) const;
  [[nodiscard]] Value argument(OperationIndex operation) const;
  [[nodiscard]] const Value& answer(OperationIndex operation) const;  // nil unless it is ok
  [[nodiscard]] bool tells_replaced(OperationIndex operation) const;
  [[nodiscard]] bool tells_full(OperationIndex operation) const;
  [[nodiscard]] bool was_denied(OperationIndex operation) const;
  [[nodiscard]] Call recorded(OperationIndex operation) const;
  [[nodiscard]] Call meant(OperationIndex operation) const;
  [[nodiscard]] Call timed(Call call, OperationIndex operation) const;
  [[nodiscard]] std::optional<std::string> untimed() const;
  [[nodiscard]] bool observed_failure(OperationIndex operation) const;

  const History& history_;
  const Certificate& certificate_;
  const SetAnswers set_answers_;
  const Value deleted_;                     // what a delete writes
  std::vector<const FunctionSpec*> specs_;  // by function id
  bool mortal_ = false;                     // some keys of a kv have a time to live
};

// The same call without its result: it may have returned anything.
[[nodiscard]] Call without_result(Call call);

}  // namespace faultline
