// The words with which a file says that the state refused an operation, although it records a failure: "empty", "held".
//
// A failure says only that nothing changed. A refusal also says what the state was, and can be wrong.
#pragma once

#include <faultline/checker.hpp>

#include "history/read/mapping/mapping.hpp"

namespace faultline::cli {

enum class StateRefusal : std::uint8_t { empty, full, held, mismatch, missing_key, nothing_to_remove };

// The operations of one name that failed with the same word, apart from the numbers in it.
struct FailureWord {
  std::string f;
  std::string path;     // It is empty for the error, whose entry needs none.
  std::string pattern;  // as an entry has it
  Value example;
  StateRefusal refusal;
  bool is_plain = false;  // The word, or an entry of the user's, leaves no doubt about it.
  std::vector<OperationIndex> operations = {};

  // "dequeue.absent=drained"
  [[nodiscard]] std::string entry(std::string_view outcome) const;
};

// In the order of their first operations. Empty unless a built-in model is checked for linearizability.
std::vector<FailureWord> failure_words(const History& history, const mapped::Mapping& mapping, std::string_view model,
                                       const CheckOptions& options);

// Makes an event of a failed operation that of the refusal.
void write_refusal(StateRefusal refusal, std::string_view model, Event& event);
// The history in which these failures are the refusals that the model checks.
History with_refusals(const History& history, std::span<const FailureWord> words, std::string_view model);

// Whether an error is about the cluster or the way to it, and so says nothing about the data.
bool is_about_service(const Value& error);

}  // namespace faultline::cli
