#include "plain_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <faultline/text.hpp>

#include "check/initial_by_key.hpp"
#include "failure_words.hpp"
#include "file_fields.hpp"
#include "history/base/parse_number.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "suggestions.hpp"

namespace faultline::cli {
namespace {

// Nullopt if no operation is chosen.
template <class Predicate, class Edit>
std::optional<Rewritten> rewritten(const History& history, std::string remark, Predicate is_chosen, Edit edit) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (is_chosen(o)) return Rewritten{edited(history, is_chosen, edit), std::move(remark)};
  }
  return std::nullopt;
}

bool has_succeeded(const History& history, OperationIndex o, std::string_view names) {
  return history.outcome(o) == Outcome::ok && mapped::is_listed(names, function_of(history, o));
}

std::optional<Rewritten> with_puts_and_gets(const History& history) {
  return rewritten(
      history, "the keys have a ttl, so write and read are checked as put and get of the model kv",
      [&](OperationIndex o) { return function_of(history, o) == "read" || function_of(history, o) == "write"; },
      [](OperationIndex, Event& event) { event.f = event.f == "read" ? "get" : "put"; });
}

std::optional<Rewritten> with_plain_refusals(const History& history, const mapped::Layout& layout,
                                             std::string_view model, const CheckOptions& options) {
  std::vector<FailureWord> words = failure_words(history, layout.mapping, model, options);
  std::erase_if(words, [](const FailureWord& word) { return !word.is_plain; });
  if (words.empty()) return std::nullopt;
  return Rewritten{with_refusals(history, words, model),
                   fmt::format("a {} that failed with {} is checked as a refusal", words[0].f,
                               clip(words[0].example.to_string(), 60))};
}

// Go leaves a flag at false where it does not apply, so false counts only if writes lack the flag or some delete has true.
std::optional<Rewritten> with_answered_deletes(const History& history, const mapped::Layout& layout) {
  const auto drops_answers = [](const mapped::Entry& entry) {
    return entry.operation == "delete" && entry.role == mapped::Role::result && entry.path == mapped::no_path;
  };
  if (!std::ranges::contains(history.functions(), "delete") ||
      std::ranges::any_of(layout.mapping.entries, drops_answers))
    return std::nullopt;
  const auto found = [&](OperationIndex o) {
    if (!has_succeeded(history, o, " delete ")) return Value();
    const Value& extra = history.extra(history.completed(o));
    return extra.get(extra.get(mapped::found_key).is_null() ? "found" : mapped::found_key);
  };
  bool is_meant = !layout.fills_in_flags;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (has_succeeded(history, o, " put write ") && history.operation_extra(o, "found").is_boolean()) is_meant = false;
  }
  for (OperationIndex o = 0; !is_meant && o < history.operation_count(); ++o) is_meant = found(o) == Value(true);
  return rewritten(
      history, "whether a delete found its key is checked as its answer",
      [&](OperationIndex o) {
        return is_meant && found(o).is_boolean() && !history.value(history.completed(o)).is_boolean();
      },
      [&](OperationIndex o, Event& event) {
        if (event.type == EventType::ok) event.value = found(o);
      });
}

// The answers of a lock in the order of their calls; none if all only repeat the argument.
std::vector<Value> answers_of_lock(const History& history) {
  std::vector<Value> answers;
  bool says_more = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!has_succeeded(history, o, " acquire try_acquire ")) continue;
    answers.push_back(history.value(history.completed(o)));
    says_more |= !answers.back().is_boolean() && answers.back() != history.value(history.invoked(o));
  }
  return says_more ? answers : std::vector<Value>();
}

bool are_ones_and_zeros(const std::vector<Value>& answers) {
  return std::ranges::all_of(answers, [](const Value& answer) { return answer == Value(0) || answer == Value(1); });
}

std::optional<Rewritten> with_lock_flags(const History& history) {
  const std::vector<Value> answers = answers_of_lock(history);
  const bool counts = are_ones_and_zeros(answers) && std::ranges::contains(answers, Value(1));
  const auto is_chosen = [&](OperationIndex o) {
    if (counts) return has_succeeded(history, o, " acquire try_acquire ");
    return answers.empty() && has_succeeded(history, o, " try_acquire ") &&
           !fits(Shape::optional_boolean, history.value(history.completed(o)));
  };
  const char* const remark = counts ? "the answers 1 and 0 of a lock are read as true and false"
                                    : "a try_acquire that repeats its argument has got the lock";
  return rewritten(history, remark, is_chosen, [counts](OperationIndex, Event& event) {
    event.f = "try_acquire";
    if (event.type == EventType::ok) event.value = !counts || event.value == Value(1);
  });
}

// SQL returns a sum as a decimal, and a table with blanks is saved with 1.0 for 1.
Value with_integers(const Value& value) {
  constexpr double most_exact = 9e15;
  if (value.is_real() && std::trunc(value.as_real()) == value.as_real() && std::abs(value.as_real()) < most_exact)
    return static_cast<std::int64_t>(value.as_real());
  if (value.is_tagged() && value.tag() == "decimal" && value.tagged_value().is_string()) {
    const std::string_view digits = value.tagged_value().as_text();
    const std::size_t point = std::min(digits.find('.'), digits.size());
    const auto whole = parse_number<std::int64_t>(digits.substr(0, point));
    return whole && digits.find_first_not_of('0', point + 1) == std::string_view::npos ? Value(*whole) : value;
  }
  if (!value.is_map()) return value;
  std::vector<Value::Entry> entries;
  for (const auto& [name, member] : value.as_map()) entries.emplace_back(name, with_integers(member));
  return Value::map(std::move(entries));
}

bool has_other_number(const Value& value) {
  if (!value.is_map()) return (value.is_real() || value.is_tagged()) && with_integers(value).is_integer();
  return std::ranges::any_of(value.as_map(), has_other_number, &Value::Entry::second);
}

std::optional<Rewritten> with_whole_numbers(const History& history) {
  const auto is_chosen = [&](OperationIndex o) {
    return has_other_number(history.value(history.invoked(o))) ||
           (history.completed(o) != none && has_other_number(history.value(history.completed(o))));
  };
  return rewritten(history, "whole numbers such as 3.0 and 3M are read as integers", is_chosen,
                   [](OperationIndex, Event& event) { event.value = with_integers(event.value); });
}

}  // namespace

bool has_expiring_keys(const History& history, const mapped::Layout& layout, std::string_view model) {
  const bool has_ttl = layout.mapping.tells(mapped::Role::ttl) || std::ranges::contains(layout.unread, "ttl") ||
                       std::ranges::contains(layout.implied, mapped::Role::ttl, &mapped::Entry::role);
  if (!has_ttl || !is_register_model(model) || !history.has_times() ||
      std::ranges::contains(history.functions(), "swap"))
    return false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.operation_extra(o, "ttl").is_null()) return true;
  }
  return false;
}

bool has_tokens(const History& history) {
  const std::vector<Value> answers = answers_of_lock(history);
  const bool may_rise = answers.size() < 2 || answers == std::vector<Value>{0, 1};
  return std::ranges::any_of(answers, &Value::is_integer) && (may_rise || !are_ones_and_zeros(answers));
}

std::optional<Rewritten> in_words_of_model(const History& history, const mapped::Layout& layout, std::string_view model,
                                           const CheckOptions& options) {
  std::optional<Rewritten> result;
  const auto current = [&]() -> const History& { return result ? result->history : history; };
  const auto take = [&](std::optional<Rewritten> next) {
    if (next && result) next->remark.insert(0, result->remark + "; ");
    if (next) result = std::move(next);
  };
  if (model == "kv" && has_expiring_keys(history, layout, model)) take(with_puts_and_gets(history));
  if (model == "mutex") take(with_lock_flags(current()));
  if (model.contains("counter") || model.starts_with("bank")) take(with_whole_numbers(current()));
  const bool checks_deletes =
      options.returns == Returns::ignored && (options.consistency.empty() || options.consistency == "linearizable");
  if (is_register_model(model) && checks_deletes) take(with_answered_deletes(current(), layout));
  take(with_plain_refusals(current(), layout, model, options));
  return result;
}

}  // namespace faultline::cli
