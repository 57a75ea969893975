// Sets whose add and remove answer whether they changed the set: with true or false, as those of Java do, or with 1 or
// 0, as those of Redis do. Private to checker/.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include <faultline/history.hpp>
#include <faultline/model.hpp>

namespace faultline {

// What an add or remove would mean as such an answer, as a boolean. Null if it has none, or if it is the element.
inline Value set_answer(const History& history, OperationIndex o) {
  if (history.outcome(o) != Outcome::ok) return {};
  const Value &asked = history.value(history.invoked(o)), &answer = history.value(history.completed(o));
  if (asked.is_null()) return {};
  if (answer == Value(0) || answer == Value(1)) return answer == Value(1);
  return asked.is_boolean() || !answer.is_boolean() ? Value() : answer;
}

// The answers of a history, if it shows that they are of that kind. The history must outlive it.
class SetAnswers {
 public:
  SetAnswers() = default;  // There are none.
  explicit SetAnswers(const History& history) : history_(&history) {
    find_numbers();
    shown_by_ = find_evidence();
  }

  [[nodiscard]] bool exist() const { return shown_by_ != none; }
  // A boolean, or null.
  [[nodiscard]] Value of(OperationIndex o) const { return exist() ? candidate(o) : Value(); }
  // The first changes of one element, which show by themselves that the answers count. REQUIRES: exist().
  [[nodiscard]] std::vector<OperationIndex> evidence() const {
    std::vector<OperationIndex> changes;
    bool has_denial = false;
    for (OperationIndex o = 0; o < history_->operation_count(); ++o) {
      if (o > shown_by_ && (has_denial || f_of(shown_by_) == "remove")) break;
      const bool is_same =
          history_->operation_key_id(o) == history_->operation_key_id(shown_by_) && element(o) == element(shown_by_);
      if (!is_same || (f_of(o) != "add" && f_of(o) != "remove")) continue;
      changes.push_back(o);
      has_denial = has_denial || candidate(o) == Value(false);
    }
    return changes;
  }

 private:
  // The integers with which one function completed.
  struct Numbers {
    bool has_flag = false;   // a 0 or 1 that is not the element
    bool has_other = false;  // such as the element itself, or a size
    [[nodiscard]] bool are_flags() const { return has_flag && !has_other; }
  };

  [[nodiscard]] const std::string& f_of(OperationIndex o) const {
    return history_->functions()[history_->operation_function(o)];
  }
  [[nodiscard]] bool is_acknowledged_change(OperationIndex o) const {
    return history_->outcome(o) == Outcome::ok && (f_of(o) == "add" || f_of(o) == "remove");
  }
  [[nodiscard]] const Value& element(OperationIndex o) const { return history_->value(history_->invoked(o)); }
  [[nodiscard]] const Value& answer(OperationIndex o) const { return history_->value(history_->completed(o)); }

  void find_numbers() {
    bool has_sizes = false;
    for (OperationIndex o = 0; o < history_->operation_count(); ++o) {
      if (!is_acknowledged_change(o) || !answer(o).is_integer()) continue;
      Numbers& numbers = f_of(o) == "add" ? added_ : removed_;
      const bool is_flag = !set_answer(*history_, o).is_null();
      numbers.has_flag |= is_flag && answer(o) != element(o);
      numbers.has_other |= !is_flag;
      has_sizes |= !is_flag && !element(o).is_null() && answer(o) != element(o);
    }
    // If one function answers with the size of the set, the 0 or 1 of the other is a size too.
    if (has_sizes) added_.has_other = removed_.has_other = true;
  }

  [[nodiscard]] Value candidate(OperationIndex o) const {
    if (!is_acknowledged_change(o)) return {};
    const Numbers& numbers = f_of(o) == "add" ? added_ : removed_;
    return answer(o).is_integer() && !numbers.are_flags() ? Value() : set_answer(*history_, o);
  }

  // The answer of an add may only say whether it was performed, so this takes a remove that answers, or a denial for an
  // element that is added more than once. A 0 alone may be a status or a size, so numbers also take a 1.
  [[nodiscard]] OperationIndex find_evidence() const {
    std::map<std::pair<std::uint32_t, Value>, int> adds;  // of the elements that some add has denied adding
    bool has_added = false, has_removed_none = false;
    for (OperationIndex o = 0; o < history_->operation_count(); ++o) {
      const Value changed = candidate(o);
      if (changed.is_null()) continue;
      if (f_of(o) == "remove") {
        if (answer(o) != Value(0)) return o;
        has_removed_none = true;
      } else if (changed == Value(false)) {
        adds[{history_->operation_key_id(o), element(o)}] = 0;
      } else {
        has_added = true;
      }
    }
    if (has_removed_none || (added_.are_flags() && !has_added)) return none;
    for (OperationIndex o = 0; !adds.empty() && o < history_->operation_count(); ++o) {
      if (f_of(o) != "add") continue;
      const auto counted = adds.find({history_->operation_key_id(o), element(o)});
      if (counted != adds.end() && ++counted->second > 1) return o;
    }
    return none;
  }

  const History* history_ = nullptr;
  Numbers added_, removed_;
  OperationIndex shown_by_ = none;
};

inline bool has_set_answers(const History& history) { return SetAnswers(history).exist(); }

inline bool is_answered_change(const Call& call) {
  return (call.f == "add" || call.f == "remove") && call.result_known && call.output.is_boolean();
}

}  // namespace faultline
