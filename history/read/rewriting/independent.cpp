#include "independent.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include <faultline/text.hpp>

#include "copier.hpp"
#include "keyless.hpp"
#include "read/mapping/vocabulary.hpp"

namespace faultline {
namespace {

bool takes_no_argument(std::string_view f) {
  constexpr std::array<std::string_view, 7> known{"read", "get", "dequeue", "pop", "drain", "acquire", "generate"};
  return std::ranges::count(known, f) > 0;
}

bool is_keyed(const Value& value) { return value.is_pair() && !value.as_list()[0].is_null(); }

bool is_keyed_transaction(const Value& key, const Value& steps) {
  return !key.is_list() && steps.is_list() && !steps.as_list().empty() &&
         std::ranges::all_of(steps.as_list(), &Value::is_list);
}

// Under another name than txn, only the steps themselves show a transaction.
bool has_keyed_steps(const Value& key, const Value& steps) {
  const auto is_step = [](const Value& item) {
    return item.as_list().size() == 3 &&
           mapped::is_listed(" r w read write append ", mapped::word_of(item.as_list()[0]));
  };
  return is_keyed_transaction(key, steps) && std::ranges::all_of(steps.as_list(), is_step);
}

}  // namespace

bool has_independent_keys(const History& history) {
  if (history.keys().size() > 1) return false;
  bool only_pairs = true, has_keyed_cas = false, has_keyed_read = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.packed(history.invoked(o)).empty()) return false;
    const Value& asked = history.value(history.invoked(o));
    only_pairs = only_pairs && is_keyed(asked);
    if (!is_keyed(asked)) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const Value &key = asked.as_list()[0], &value = asked.as_list()[1];
    if (f == "txn" ? is_keyed_transaction(key, value) : has_keyed_steps(key, value)) return true;
    has_keyed_read |= takes_no_argument(f) && value.is_null();
    // A read of the range [3 7] shows that [3 nil] is a range too. Some recorders copy the result to the invocation.
    const bool is_answered = history.outcome(o) == Outcome::ok;
    if (takes_no_argument(f) && !value.is_null() && is_answered && history.value(history.completed(o)) != asked) {
      const Value& answer = history.value(history.completed(o));
      if (!answer.is_pair() || answer.as_list()[0] != key) return false;
    }
    has_keyed_cas |= f == "cas" && !key.is_list() && value.is_pair();
  }
  return has_keyed_read || (only_pairs && has_keyed_cas);
}

std::variant<Rewritten, Doubt> split_into_keys(const History& history) {
  Copier copy(history);
  bool has_keyless = false;
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    if (o == none || !is_keyed(history.value(history.invoked(o)))) {
      has_keyless |= o != none;
      copy.copy(i);
      continue;
    }
    Event event = history.event(i);
    event.key = history.value(history.invoked(o)).as_list()[0];
    if (event.value.is_pair() && event.value.as_list()[0] == event.key) {
      event.value = history.value(i).as_list()[1];
    } else if (event.type == EventType::ok && !event.value.is_null()) {
      return Doubt{event.line,
                   fmt::format("expected the key {} of the invocation, found {}", clip(event.key.to_string(), 40),
                               clip(event.value.to_string(), 80)),
                   {}};
    }
    copy.add(std::move(event));
  }
  FL_ASSERT(!copy.refusal());
  Rewritten split{copy.take(), "values are read as [key value], as with --independent"};
  if (!has_keyless) return split;
  auto spread = with_every_key(split.history);
  if (auto* rewritten = std::get_if<Rewritten>(&spread)) rewritten->remark.insert(0, split.remark + "; ");
  return spread;
}

}  // namespace faultline
