// Sets, counters, ids and lists that grow.
#include <faultline/assert.hpp>
#include <faultline/models.hpp>
#include <faultline/rng.hpp>

#include "set_answers.hpp"
#include "words.hpp"

namespace faultline {

using models::changing;
using models::elements_of;
using models::reading;
using models::shown;

namespace {

constexpr std::array set_functions{
    changing("add", Argument::invoked, Shape::anything),
    changing("remove", Argument::invoked, Shape::anything, Answer::presence),
    reading("read", Shape::elements),
    FunctionSpec{.f = "contains", .argument = Argument::invoked, .returns = true, .output = Shape::boolean},
    models::sizing,
};
constexpr std::array counter_functions{
    changing("add", Argument::invoked, Shape::integer),
    changing("inc", Argument::asked, Shape::optional_integer),
    changing("dec", Argument::asked, Shape::optional_integer),
    reading("read", Shape::integer),
};
constexpr std::array unique_ids_functions{
    FunctionSpec{.f = "generate", .returns = true},
};
constexpr std::array append_list_functions{
    changing("append", Argument::restated, Shape::anything),
    reading("read", Shape::optional_list),
};

// What a counter's call adds.
std::uint64_t amount(const Call& call) {
  const std::uint64_t n = call.input.is_null() ? 1 : static_cast<std::uint64_t>(call.input.as_integer());
  return call.f == "dec" ? 0 - n : n;
}

// The elements, or nothing if one occurs twice.
bool has_repetition(std::span<const Value> elements) {
  std::vector<Value> sorted(elements.begin(), elements.end());
  std::sort(sorted.begin(), sorted.end());
  return std::adjacent_find(sorted.begin(), sorted.end()) != sorted.end();
}

bool holds_exactly(const Bag& bag, std::span<const Value> elements) {
  if (bag.size() != elements.size()) return false;
  const bool all_there =
      std::all_of(elements.begin(), elements.end(), [&](const Value& element) { return bag.count(element) > 0; });
  return all_there && !has_repetition(elements);
}

}  // namespace

std::span<const FunctionSpec> Set::functions() { return set_functions; }

std::span<const FunctionSpec> Counter::functions() { return counter_functions; }

std::span<const FunctionSpec> UniqueIds::functions() { return unique_ids_functions; }

std::span<const FunctionSpec> AppendList::functions() { return append_list_functions; }

// --- set ---------------------------------------------------------------------------------------------------

std::optional<Bag> Set::step(const State& state, const Call& call) const {
  if (is_answered_change(call)) {
    const bool changes = (state.count(call.input) > 0) == (call.f == "remove");
    if (changes != call.output.as_boolean()) return std::nullopt;
  }
  if (call.f == "add") return state.count(call.input) > 0 ? state : state.with(call.input);
  if (call.f == "remove") return state.count(call.input) > 0 ? state.without(call.input) : state;
  if (!call.result_known) return state;
  if (call.f == "size") return call.output == Value(state.size()) ? std::optional(state) : std::nullopt;
  const bool agrees = call.f == "read" ? holds_exactly(state, elements_of(call.output))
                                       : (state.count(call.input) > 0) == call.output.as_boolean();
  return agrees ? std::optional(state) : std::nullopt;
}

bool Set::observer(const Call& call) const {
  return is_answered_change(call) ? !call.output.as_boolean() : call.f != "add" && call.f != "remove";
}
std::size_t Set::weight(const State& state) const { return state.weight(); }
bool Set::commute(const Call& a, const Call& b) const {
  const auto about_one = [](const Call& call) { return call.f != "read" && call.f != "size"; };
  const bool are_alike = a.f == b.f && !is_answered_change(a) && !is_answered_change(b);
  return are_alike || (observer(a) && observer(b)) || (about_one(a) && about_one(b) && a.input != b.input);
}
std::string Set::describe(const State& state) const { return shown(state.sorted(), '{', '}'); }

std::string Set::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.f == "size") return models::wrong_size(call, describe(state));
  if (call.f == "contains" || is_answered_change(call)) {
    return fmt::format("answered {} for {}, but the set is {}", shown(call.output), shown(call.input), describe(state));
  }
  const auto elements = elements_of(call.output);
  for (const Value& element : elements) {
    if (state.count(element) == 0)
      return fmt::format("returned {}, which is not in the set {}", shown(element), describe(state));
  }
  if (has_repetition(elements)) return "returned an element twice";
  for (const Value& element : state.sorted()) {
    if (std::find(elements.begin(), elements.end(), element) == elements.end()) {
      return fmt::format("did not return {}, which is in the set {}", shown(element), describe(state));
    }
  }
  FL_ASSERT(false && "a read of exactly the set was refused");
}

// --- counter -----------------------------------------------------------------------------------------------

std::optional<std::int64_t> Counter::step(State state, const Call& call) const {
  if (call.f != "read") return static_cast<std::int64_t>(static_cast<std::uint64_t>(state) + amount(call));
  if (call.result_known && call.output.as_integer() != state) return std::nullopt;
  return state;
}

std::uint64_t Counter::hash(State state) const { return mix64(static_cast<std::uint64_t>(state)); }
bool Counter::observer(const Call& call) const { return call.f == "read" || amount(call) == 0; }
bool Counter::commute(const Call& a, const Call& b) const { return (a.f == "read") == (b.f == "read"); }
std::string Counter::describe(State state) const { return fmt::format("{}", state); }

std::string Counter::explain(State state, const Call& call) const {
  if (step(state, call)) return {};
  return fmt::format("returned {}, but the counter is {}", shown(call.output), state);
}

// --- unique ids --------------------------------------------------------------------------------------------

std::optional<Bag> UniqueIds::step(const State& state, const Call& call) const {
  if (!call.result_known) return state;
  return state.count(call.output) > 0 ? std::nullopt : std::optional(state.with(call.output));
}

bool UniqueIds::observer(const Call& call) const { return !call.result_known; }
std::size_t UniqueIds::weight(const State& state) const { return state.weight(); }
std::string UniqueIds::describe(const State& state) const {
  return state.size() > 20 ? fmt::format("{} ids given out", state.size()) : shown(state.sorted(), '{', '}');
}

std::string UniqueIds::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  return fmt::format("returned {}, which was given out before", shown(call.output));
}

// --- append list -------------------------------------------------------------------------------------------

namespace {

// REQUIRES: fits(Shape::optional_list, value).
std::span<const Value> list_of(const Value& value) {
  return value.is_null() ? std::span<const Value>() : value.as_list();
}

}  // namespace

std::optional<Line> AppendList::step(const State& state, const Call& call) const {
  if (call.f == "append") return state.pushed(call.input);
  if (call.result_known && !(state == list_of(call.output))) return std::nullopt;
  return state;
}

bool AppendList::observer(const Call& call) const { return call.f == "read"; }
std::size_t AppendList::weight(const State& state) const { return state.weight(); }
bool AppendList::commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
std::string AppendList::describe(const State& state) const { return shown(state.items(), '[', ']'); }

std::string AppendList::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  return fmt::format("returned {}, but the list is {}", shown(list_of(call.output), '[', ']'), describe(state));
}

}  // namespace faultline
