// Registers by key that are read and written together: a transaction, a snapshot or an assignment is one moment.
#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include <algorithm>
#include <map>

#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using models::shown;

namespace {

constexpr std::array multi_register_functions{
    FunctionSpec{.f = "txn",
                 .argument = Argument::restated,
                 .input = Shape::transaction,
                 .returns = true,
                 .output = Shape::transaction},
    FunctionSpec{.f = "read", .returns = true, .output = Shape::snapshot, .reads = true},
    FunctionSpec{.f = "write", .argument = Argument::restated, .input = Shape::assignment},
};

std::optional<bool> writes(const Value& word) {
  if (!word.is_string() && !word.is_keyword()) return std::nullopt;
  if (word.as_text() == "w" || word.as_text() == "write") return true;
  if (word.as_text() == "r" || word.as_text() == "read") return false;
  return std::nullopt;
}

}  // namespace

std::optional<std::vector<MicroOperation>> micro_operations(const Value& value, bool maps_write) {
  std::vector<MicroOperation> operations;
  if (value.is_map()) {
    for (const Value::Entry& entry : value.as_map()) {
      operations.push_back({.writes = maps_write, .key = name_of_key(entry.first), .value = entry.second});
    }
    return operations;
  }
  if (!value.is_list()) return std::nullopt;
  for (const Value& step : value.as_list()) {
    if (!step.is_list() || step.as_list().size() != 3) return std::nullopt;
    const auto parts = step.as_list();
    const std::optional<bool> written = writes(parts[0]);
    if (!written) return std::nullopt;
    operations.push_back({.writes = *written, .key = name_of_key(parts[1]), .value = parts[2]});
  }
  return operations;
}

bool answers_transaction(const Value& asked, const Value& answered) {
  const auto question = micro_operations(asked, false), answer = micro_operations(answered, false);
  return question && answer &&
         std::equal(question->begin(), question->end(), answer->begin(), answer->end(),
                    [](const MicroOperation& a, const MicroOperation& b) {
                      return a.writes == b.writes && a.key == b.key && (!a.writes || a.value == b.value);
                    });
}

Value without_nil_reads(const Value& answered) {
  if (answered.is_map()) {
    std::vector<Value::Entry> known(answered.as_map().begin(), answered.as_map().end());
    std::erase_if(known, [](const Value::Entry& entry) { return entry.second.is_null(); });
    return Value::map(std::move(known));
  }
  if (!answered.is_list()) return answered;
  std::vector<Value> known(answered.as_list().begin(), answered.as_list().end());
  std::erase_if(known, [](const Value& step) {
    return step.is_list() && step.as_list().size() == 3 && !writes(step.as_list()[0]).value_or(true) &&
           step.as_list()[2].is_null();
  });
  return Value::list(std::move(known));
}

namespace {

struct MultiRegister {
  using State = std::map<std::string, Value>;  // without the keys that hold the default

  Value initial;

  static std::span<const FunctionSpec> functions() { return multi_register_functions; }
  [[nodiscard]] State init() const {
    State state;
    if (!initial.is_map()) return state;
    const auto first = micro_operations(initial, true);
    for (const MicroOperation& one : *first) set(state, one);
    return state;
  }
  // An initial value that is no map is that of every key.
  [[nodiscard]] Value by_default() const { return initial.is_map() ? Value() : initial; }
  void set(State& state, const MicroOperation& one) const {
    if (one.value == by_default()) {
      state.erase(one.key);
    } else {
      state[one.key] = one.value;
    }
  }
  [[nodiscard]] Value get(const State& state, const std::string& key) const {
    const auto found = state.find(key);
    return found == state.end() ? by_default() : found->second;
  }
  // What a call does, with what it read if that is known.
  static std::vector<MicroOperation> parts(const Call& call) {
    const bool told = call.result_known && !call.output.is_null();
    if (call.f == "read" && !told) return {};
    return *micro_operations(call.f != "write" && told ? call.output : call.input, call.f == "write");
  }

  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    State next = state;
    for (const MicroOperation& one : parts(call)) {
      if (one.writes) {
        set(next, one);
      } else if (call.result_known && get(next, one.key) != one.value) {
        return std::nullopt;
      }
    }
    return next;
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    std::uint64_t hash = 0;
    for (const auto& [key, value] : state) hash = mix64(hash + Value::string(key).hash()) + value.hash();
    return mix64(hash);
  }
  [[nodiscard]] std::size_t weight(const State& state) const {
    constexpr std::size_t node = 96;
    return state.size() * node;
  }
  [[nodiscard]] bool observer(const Call& call) const {
    if (call.f == "read") return true;
    const auto all = parts(call);
    return std::none_of(all.begin(), all.end(), [](const MicroOperation& one) { return one.writes; });
  }
  // Neither touches a key that the other writes.
  [[nodiscard]] bool commute(const Call& a, const Call& b) const {
    std::vector<MicroOperation> one = parts(a);
    // By key, writes first.
    const auto place = [](const MicroOperation& step) {
      return std::pair<std::string_view, bool>(step.key, !step.writes);
    };
    std::ranges::sort(one, {}, place);
    return std::ranges::none_of(parts(b), [&](const MicroOperation& other) {
      const auto found = std::ranges::lower_bound(one, other.key, {}, &MicroOperation::key);
      return found != one.end() && found->key == other.key && (found->writes || other.writes);
    });
  }

  [[nodiscard]] std::string describe(const State& state) const {
    std::vector<Value::Entry> entries;
    for (const auto& [key, value] : state) entries.emplace_back(Value::string(key), value);
    return shown(Value::map(std::move(entries)));
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    State now = state;
    for (const MicroOperation& one : parts(call)) {
      if (one.writes) {
        set(now, one);
      } else if (call.result_known && get(now, one.key) != one.value) {
        return fmt::format("read {} for {}, which holds {}", shown(one.value), escape_controls(one.key),
                           shown(get(now, one.key)));
      }
    }
    return {};
  }
};

}  // namespace

PlainModel make_multi_register(const Value& initial) { return plain("multi-register", MultiRegister{initial}); }

}  // namespace faultline
