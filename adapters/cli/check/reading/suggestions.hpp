// The readings that a file suggests beside the one that was checked. other_readings.cpp checks them.
#pragma once

#include <functional>
#include <optional>

#include "check/checking.hpp"
#include "history/read/rewriting/copier.hpp"

namespace faultline::cli {

// A history with the verdict that it got as it was read. It refers to all of its arguments.
struct CheckedFile {
  CheckedFile(const Loaded& file, const Verdict& reached, const Request& given, const Limits& limits);

  [[nodiscard]] const Remark* remark(std::string_view kind) const;  // null if the reader made none
  [[nodiscard]] const std::string& f(OperationIndex o) const {
    return history.functions()[history.operation_function(o)];
  }
  // What a short check says of another reading.
  [[nodiscard]] VerdictKind verdict_on(const History& other) const;

  const Loaded& loaded;
  const History& history;
  const Verdict& verdict;
  const Request& asked;
  const CheckOptions options;
};

struct OtherReading {
  Error question = {};    // There is no verdict if this reading overturns it,
  std::string note = {};  // unless the reading is worth only this remark beside the verdict.
  // The history as it is then read. If this is empty, the reading is known to overturn the verdict.
  std::function<std::optional<History>()> history = {};
  std::vector<OtherReading> parts = {};  // If one of these overturns the verdict too, its question is the better one.
};
using OtherReadings = std::vector<OtherReading>;

// A copy in which `edit(operation, event)` has changed both events of each operation that `is_chosen`.
template <class Predicate, class Edit>
History edited(const History& history, Predicate is_chosen, Edit edit) {
  Copier copy(history);
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    if (o == none || !is_chosen(o)) {
      copy.copy(i);
      continue;
    }
    Event event = history.event(i);
    edit(o, event);
    copy.add(std::move(event));
  }
  return copy.take();
}

// For OtherReading::history: the chosen operations complete with this type and nil.
template <class Predicate>
auto completed_as(const History& history, EventType type, Predicate is_chosen) {
  return [&history, type, is_chosen] {
    return edited(history, is_chosen, [type](OperationIndex, Event& event) {
      if (event.type == EventType::invoke) return;
      event.type = type;
      event.value = {};
    });
  };
}

// The results refer to `file`. They are in the order in which they should be asked.
OtherReadings readings_against_pass(const CheckedFile& file);
OtherReadings readings_of_versions(const CheckedFile& file);  // also against a pass
OtherReadings readings_against_violation(const CheckedFile& file);

}  // namespace faultline::cli
