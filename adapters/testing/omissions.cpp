#include "omissions.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

namespace faultline::detail {

bool has_overlap(const History& history) {
  // Operations are numbered by their invocations, so if any two overlap, two neighbours do.
  for (OperationIndex o = 1; o < history.operation_count(); ++o) {
    if (history.completed(o - 1) > history.invoked(o)) return true;
  }
  return false;
}

std::vector<std::string> unknown_outcomes(const History& history) {
  struct Count {
    std::size_t all = 0, unknown = 0;
  };
  std::vector<Count> counts(history.functions().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    Count& count = counts[history.operation_function(o)];
    ++count.all;
    if (history.outcome(o) == Outcome::info || history.outcome(o) == Outcome::open) ++count.unknown;
  }
  std::vector<std::string> sentences;
  for (std::size_t f = 0; f < counts.size(); ++f) {
    if (counts[f].unknown == 0 || 10 * counts[f].unknown < counts[f].all) continue;
    sentences.push_back(fmt::format(
        "the outcome of {} of {} calls of {} is unknown, so they were not checked; if an exception is an answer, such "
        "as \"empty\", catch it inside the call and return that answer",
        counts[f].unknown, counts[f].all, escape_controls(history.functions()[f])));
  }
  return sentences;
}

std::string mixed_keys(const History& history) {
  OperationIndex with_key = none, without_key = none;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::fail) continue;
    OperationIndex& first = history.key(history.invoked(o)).is_null() ? without_key : with_key;
    first = std::min(first, o);
  }
  if (with_key == none || without_key == none) return {};
  const auto name = [&](OperationIndex o) {
    return escape_controls(history.functions()[history.operation_function(o)]);
  };
  return fmt::format(
      "A call of {0} has no key, but one of {1} has. Each key is checked as an object of its own.\n"
      "If {0} is about one key, record it with record(f, input, key, call). If it is about all of them, record no call "
      "with a key, and give your own model the keys as arguments.\n",
      name(without_key), name(with_key));
}

}  // namespace faultline::detail
