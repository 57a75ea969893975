// The words of a file that may give operations another outcome than the one they were read with.
#pragma once

#include "misplaced.hpp"

namespace faultline::cli {

struct OutcomeWord {
  // How likely the word is to mean another outcome.
  enum class Doubt : std::uint8_t { unlikely, possible, likely };

  Value value;  // "*" stands for any text of a field that has many.
  std::vector<OperationIndex> operations = {};
  Doubt doubt = Doubt::unlikely;
};

// The words of one field in the operations with one name. At least one of them is in doubt.
struct OutcomeField {
  enum class Kind : std::uint8_t {
    unread,      // No entry speaks of the field, and the operations count as successes.
    unsettled,   // Entries or defaults speak of its other words, and the operations count as successes.
    failure,     // The statuses and errors of operations that are assumed to have had no effect.
    missing_key  // The results of reads, which count as values.
  };

  Kind kind = Kind::unread;
  std::string f;
  std::string path;  // It is empty where an entry needs none.
  std::vector<OutcomeWord> words = {};
  bool may_be_refusal = false;  // If so, the field can overturn a pass too.

  // The entry that gives a word this outcome: "cas.fail.applied=false".
  [[nodiscard]] std::string entry(std::string_view outcome, const OutcomeWord& word) const;
};

struct OutcomeContext {
  std::string model;
  Places places = {};
  Value initial = {};
  bool has_capacity = false;
  bool checks_answers = false;  // The model, or --returns, gives the results of changes a meaning.
  bool is_violation = false;

  // Whether a correct system may answer the operation with "no".
  [[nodiscard]] bool is_refusable(const std::string& f) const;
};

// Linear in the history.
std::vector<OutcomeField> doubtful_outcomes(const FileFields& unread, const OutcomeContext& context);

}  // namespace faultline::cli
