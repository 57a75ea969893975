// Which premises are asked about a history, by its model.
#include "classify.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace faultline {

std::string stale_read_sentence(const Facts& facts, const Fact& read, const Fact& write) {
  return fmt::format("{}, although {} the read began.", capital(facts.saw(read)),
                     facts.had_completed_before(write, read));
}

std::string inversion_sentence(const Facts& facts, const Fact& newer, const Fact& older) {
  return fmt::format("{}; {} {} read the older {}{} ({}).", capital(facts.saw(newer)),
                     facts.apart(newer.returned, older.invoked, "later"), facts.who(older),
                     facts.text(older.call.output), facts.from_node(older), facts.where(older));
}

namespace {

// Premises speak of the functions they know; a model may have more.
bool knows_all(const Facts& facts, std::initializer_list<std::string_view> functions) {
  return std::all_of(facts.all().begin(), facts.all().end(), [&](const Fact& fact) {
    return fact.failed() || fact.call.failed ||
           std::find(functions.begin(), functions.end(), fact.call.f) != functions.end();
  });
}

// With appends the premises are about texts.
std::optional<Naming> classify_kv(const Facts& facts, const Value& initial) {
  const auto any = [&](auto&& property) {
    return std::any_of(facts.all().begin(), facts.all().end(),
                       [&](const Fact& fact) { return !fact.failed() && property(fact.call); });
  };
  const bool has_appends = any([](const Call& call) { return call.f == "append"; });
  auto as_register = has_appends ? std::nullopt : classify_register(facts, initial);
  if (!has_appends && !(as_register && as_register->name == "never-written")) return as_register;
  const bool other = any([](const Call& call) {
    const Value& text = call.f == "get" ? call.output : call.input;
    return call.f == "cas" || !(text.is_null() || text.is_string());
  });
  auto as_text = other ? std::nullopt : classify_append(facts, initial);
  // Appends that have all failed may still have made the text.
  return has_appends || (as_text && as_text->name == "failed-write") ? as_text : as_register;
}

std::optional<Naming> classify_by_model(const Facts& facts, const ModelView& view) {
  const std::string_view model = view.name;
  const Value& initial = view.initial;
  const auto known = [&](std::initializer_list<std::string_view> functions) { return knows_all(facts, functions); };
  if (model == "register" || model == "cas-register")
    return known({"read", "write", "cas"}) ? classify_register(facts, initial) : std::nullopt;
  if (model == "kv") return known({"get", "put", "append", "cas"}) ? classify_kv(facts, initial) : std::nullopt;
  if (model == "mutex") return known({"acquire", "release"}) ? classify_mutex(facts, initial) : std::nullopt;
  if (model == "set") return known({"add", "remove", "read", "contains"}) ? classify_set(facts, initial) : std::nullopt;
  if (model == "counter") return known({"add", "inc", "dec", "read"}) ? classify_counter(facts, initial) : std::nullopt;
  if (model == "stack") return known({"push", "pop"}) ? classify_stack(facts, initial) : std::nullopt;
  if (model.ends_with("-queue") && !known({"enqueue", "dequeue"})) return std::nullopt;
  if (model == "fifo-queue") return classify_fifo_queue(facts, initial);
  if (model == "unordered-queue") return classify_unordered_queue(facts, initial);
  if (model == "priority-queue") return classify_priority_queue(facts, view);
  if (model == "unique-ids") return classify_unique_ids(facts, initial);
  if (model == "append-list") return known({"append", "read"}) ? classify_append_list(facts, initial) : std::nullopt;
  if (model == "fenced-mutex") return classify_fenced_mutex(facts, initial);
  if (model == "fencing") return classify_tokens(facts, initial);
  if (model == "lease") return classify_lease(facts);
  return std::nullopt;
}

}  // namespace

std::optional<Naming> classify(const Facts& facts, const ModelView& model) {
  try {
    return classify_by_model(facts, model);
  } catch (const Facts::OutOfTime&) {
    return std::nullopt;
  }
}

}  // namespace faultline
