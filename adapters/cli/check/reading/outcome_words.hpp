// The words of a file that may give operations another outcome than the one they were read with.
//
// Any word may do so, unless there is evidence that it means success: it says so, as "OK" does; a read that returned a
// value has it too; or it is the only word that is left for the successes.
#pragma once

#include "misplaced.hpp"

namespace faultline::cli {

// The operations of one name that have one word in one field.
struct OutcomeWord {
  std::string f;
  std::string path;  // It is empty for a status or error, whose entry needs none.
  Value value;       // "*" stands for the values of a field that has many.
  std::vector<OperationIndex> operations = {};
  mapped::Role outcome = mapped::Role::ok;  // The most lenient plausible meaning: info, absent, or ok if not in doubt.
  bool may_be_refusal = false;              // If so, the word can overturn a pass too.
  bool has_default = false;                 // A complete mapping settles the word without naming it.

  // The entry that gives the word this meaning: "cas.fail.applied=false".
  [[nodiscard]] std::string entry(std::string_view meaning) const;
};

struct OutcomeContext {
  std::string model;
  Value initial = {};
  bool has_capacity = false;
  bool checks_answers = false;  // The model, or --returns, gives the results of changes a meaning.

  // Whether a correct system may answer the operation with "no".
  [[nodiscard]] bool is_refusable(const std::string& f) const;
};

// The words in doubt, and the other words of their fields.
std::vector<OutcomeWord> outcome_words(const FileFields& unread, const Places& places, const OutcomeContext& context);

}  // namespace faultline::cli
