#include "initial_by_key.hpp"

#include <algorithm>
#include <map>

#include "checker/models/plain.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "history/read/rewriting/copier.hpp"

namespace faultline::cli {

namespace {

// JSON has only texts as keys, so 1, "1" and :1 name the same key.
std::map<std::string, Value> values_by_name(const Value& initial) {
  std::map<std::string, Value> values;
  for (const auto& [key, value] : initial.as_map()) values.emplace(mapped::word_of(key), value);
  return values;
}

}  // namespace

bool is_initial_by_key(const Value& initial, const History& history, std::string_view model) {
  if (!initial.is_map() || !is_register_model(model)) return false;
  const auto values = values_by_name(initial);
  const auto is_named = [&](const Value& key) { return values.contains(mapped::word_of(key)); };
  return std::ranges::any_of(history.keys().subspan(1), is_named);
}

History with_initial_writes(const Value& initial, const History& history, std::string_view model) {
  auto values = values_by_name(initial);
  const bool is_kv = model == "kv";
  const bool has_empty_texts = is_kv && use_of_empty_text(history) != EmptyTextUse::missing;
  Copier copy(history);
  Event write{.process = copy.new_process(),
              .f = "write",
              .time = history.time(0),
              .extra = Value::map({{"process", "initial"}})};
  for (const Value& key : history.keys().subspan(1)) {
    write.key = key;
    write.value = values[mapped::word_of(key)];
    const bool is_missing = is_kv && write.value.is_null();
    if (is_missing && !has_empty_texts) write.value = "";
    if (is_kv) write.f = is_missing && has_empty_texts ? "delete" : "put";
    for (const EventType type : {EventType::invoke, EventType::ok}) {
      write.type = type;
      copy.add(write);
    }
  }
  for (EventIndex i = 0; i < history.size(); ++i) copy.copy(i);
  return copy.take();
}

}  // namespace faultline::cli
