// A kv of any values, with everything that a kv can do. Models without short cuts: see plain.hpp.
//
// A key that was put with a time to live may be gone once that is over, and must not be before. It is taken to end when
// somebody notices: a get that finds nothing, a cas from nil that succeeds, a cas from its value that does not. Whatever
// may follow a key that is gone may follow one that may go at any moment, so nothing is lost by waiting; only an append
// could tell the two apart afterwards, and is refused where keys are mortal.
//
// An expiry shows that time has advanced, so no call that had returned earlier can follow it in the order.
#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include <algorithm>

#include "delete_answers.hpp"
#include "kv_register.hpp"
#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using models::shown;

namespace {

constexpr std::string_view timed_tag = "faultline/timed";

bool has_timing(const Value& value) {
  if (!value.is_tagged() || value.tag() != timed_tag || !value.tagged_value().is_list()) return false;
  const auto parts = value.tagged_value().as_list();
  return parts.size() == 4 && std::ranges::all_of(parts.first(3), &Value::is_integer);
}

// What a put or cas stores. A get has no use for its input.
const Value& stored_by(const Call& call) { return call.f == "cas" ? call.input.as_list()[1] : call.input; }

// What a call stores, with its timing if it has one.
struct TimedValue {
  Value value;
  std::int64_t invoked = INT64_MIN, returned = INT64_MAX, expires = INT64_MAX;

  explicit TimedValue(const Call& call) : value(stored_by(call)) {
    if (!has_timing(value)) return;
    const auto parts = stored_by(call).tagged_value().as_list();
    invoked = parts[0].as_integer();
    returned = parts[1].as_integer();
    expires = parts[2].as_integer();
    value = parts[3];
  }
};

struct Store {
  struct State {
    Value value;                       // nil if the key is missing
    std::int64_t expires = INT64_MAX;  // It lives until then at least.
    std::int64_t now = INT64_MIN;      // An expiry has shown that it is at least so late.
    friend bool operator==(const State&, const State&) = default;
  };

  Value initial;
  EmptyTextUse empty_text;

  static std::span<const FunctionSpec> functions() { return Kv::functions(); }
  [[nodiscard]] State init() const { return {.value = initial == Value("") ? Value() : initial}; }
  [[nodiscard]] std::optional<Value> kv_initial() const {
    return empty_text == EmptyTextUse::missing ? std::optional(init().value) : std::nullopt;
  }

  [[nodiscard]] Value as_held(const Value& value) const {
    return empty_text == EmptyTextUse::missing && value.is_string() && value.as_text().empty() ? Value() : value;
  }
  // Whether a call that read or expected `seen` may have found what the key holds.
  [[nodiscard]] bool may_show(const Value& seen, const Value& held) const {
    return as_held(seen) == held || (empty_text == EmptyTextUse::both && held.is_null() && seen == Value(""));
  }

  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    const TimedValue timed(call);
    if (call.result_known && timed.returned < state.now) return std::nullopt;
    std::optional<State> next = without_expiry(state, call, timed);
    if (!next && state.expires != INT64_MAX && state.expires <= timed.returned)
      next = without_expiry({.value = {}, .now = std::max(state.now, state.expires)}, call, timed);
    if (!next) return call.result_known ? std::nullopt : std::optional(state);
    // Whatever follows returns after this call began. Forgetting an earlier time keeps equal states equal.
    if (*next != state && next->now <= timed.invoked) next->now = INT64_MIN;
    return next;
  }
  // Nullopt also for an open call that would have no effect.
  [[nodiscard]] std::optional<State> without_expiry(const State& state, const Call& call,
                                                    const TimedValue& timed) const {
    const auto if_legal = [](bool is_legal, State next) {
      return is_legal ? std::optional(std::move(next)) : std::nullopt;
    };
    if (call.f == "get") return if_legal(!call.result_known || may_show(call.output, state.value), state);
    if (call.f == "append") return appended(state, call);
    State written{.value = as_held(timed.value), .expires = timed.expires, .now = state.now};
    if (call.f == "put") return if_legal(!has_deleted_value(call) || !state.value.is_null(), std::move(written));
    const Value& expected = call.input.as_list()[0];
    if (call.failed) return if_legal(as_held(expected) != state.value, state);
    return if_legal(may_show(expected, state.value), std::move(written));
  }
  [[nodiscard]] std::optional<State> appended(const State& state, const Call& call) const {
    if (!state.value.is_null() && !state.value.is_string()) return std::nullopt;
    const std::string before(state.value.is_null() ? std::string_view() : state.value.as_text());
    return State{.value = as_held(Value::string(before + std::string(call.input.as_text())))};
  }

  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    return mix64(state.value.hash() + static_cast<std::uint64_t>(state.expires)) +
           static_cast<std::uint64_t>(state.now);
  }
  [[nodiscard]] std::size_t weight(const State& state) const {
    return state.value.is_string() ? state.value.as_text().size() : 0;
  }
  // A get of a mortal key may be what finds it gone.
  [[nodiscard]] bool observer(const Call& call) const {
    if (call.f == "get") return !call.result_known || !is_timed(call) || !may_show(call.output, {});
    const bool conflates = empty_text == EmptyTextUse::missing;
    if (call.f == "append") return conflates && call.input.as_text().empty() && !call.result_known;
    if (call.f != "cas" || is_timed(call)) return false;
    const Value& expected = call.input.as_list()[0];
    return call.failed || (expected == stored_by(call) && (conflates || expected != Value("")));
  }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }

  [[nodiscard]] std::string describe(const State& state) const {
    if (state.value.is_null()) return empty_text == EmptyTextUse::missing ? "\"\"" : "nil";
    if (state.expires == INT64_MAX) return shown(state.value);
    return fmt::format("{} (until {} at least)", shown(state.value), to_text(Duration(state.expires)));
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (const std::int64_t returned = TimedValue(call).returned; returned < state.now) {
      return fmt::format("had returned at {}, but needs an expiry that cannot come before {}",
                         to_text(Duration(returned)), to_text(Duration(state.now)));
    }
    if (has_deleted_value(call)) return std::string(deleted_nothing);
    if (call.f == "append")
      return fmt::format("succeeded, but the key holds {}, which is not a string", describe(state));
    const Value& seen = call.f == "cas" ? call.input.as_list()[0] : call.output;
    const std::string_view did = call.failed ? "failed, having expected" : call.f == "cas" ? "replaced" : "returned";
    return fmt::format("{} {}, but the key holds {}", did, shown(as_held(seen)), describe(state));
  }
};

// The writes that stand for --initial say "" for a missing key, unless the rest of the history tells the two apart.
bool stores_empty_text(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Value& asked = history.value(history.invoked(o));
    const Value& stored = asked.is_pair() ? asked.as_list()[1] : asked;
    if (!stored.is_string() || !stored.as_text().empty() || history.outcome(o) == Outcome::fail) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    if (f == (asked.is_pair() ? "cas" : "put") && history.operation_extra(o, "process") != Value("initial"))
      return true;
  }
  return false;
}

}  // namespace

Call with_timing(Call call, const Timing& timing) {
  const auto ticks = [](Instant time) { return time.time_since_epoch().count(); };
  const Value timed = Value::tagged(
      timed_tag, Value::list({ticks(timing.invoked), ticks(timing.returned), ticks(timing.expires), stored_by(call)}));
  call.input = call.f == "cas" ? Value::list({call.input.as_list()[0], timed}) : timed;
  return call;
}

bool is_timed(const Call& call) { return has_timing(call.input.is_pair() ? call.input.as_list()[1] : call.input); }

EmptyTextUse use_of_empty_text(const History& history) {
  if (!stores_empty_text(history)) return EmptyTextUse::missing;
  EmptyTextUse use = EmptyTextUse::missing;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    if (operation.f == "get" && operation.is_ok() && operation.output.is_null()) return EmptyTextUse::value;
    const bool expects_nil =
        operation.f == "cas" && operation.input.is_pair() && operation.input.as_list()[0].is_null();
    const bool tells_presence = operation.f == "delete" && operation.is_ok() && !operation.output.is_null();
    if (expects_nil || tells_presence) use = EmptyTextUse::both;
  }
  return use;
}

Value deleted_text(const History& history) {
  const bool deletes =
      std::ranges::any_of(history.functions(), [](const std::string& f) { return f == "delete" || f == "cad"; });
  return deletes && use_of_empty_text(history) != EmptyTextUse::missing ? Value() : Value("");
}

PlainModel make_store(const Value& initial, EmptyTextUse empty_text) {
  return plain(Kv::name, Store{initial, empty_text});
}

std::optional<Value> kv_initial(const AnyModel& model) {
  if (const auto* texts = std::get_if<Kv>(&model)) return Value::string(texts->initial);
  const auto* store = std::get_if<PlainModel>(&model);
  return store == nullptr ? std::nullopt : PlainModel::Rules::of(*store).kv_initial();
}

bool kv_is_register(const Items& items) {
  return std::ranges::none_of(items, [](const Item& item) { return item.call.f == "append" || is_timed(item.call); });
}

bool kv_is_register(const History& history) {
  if (std::ranges::count(history.functions(), "append") > 0) return false;
  for (EventIndex event = 0; event < history.size(); ++event) {
    const Value& extra = history.extra(event);
    if (!extra.is_null() && !extra.get("ttl").is_null() && history.operation_of(event) != none) return false;
  }
  return true;
}

bool is_plain_kv(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.operation_extra(o, "ttl").is_null()) return false;
  }
  return use_of_empty_text(history) == EmptyTextUse::missing;
}

std::string_view kind_in(const AnyModel& model, const History& history) {
  const std::string_view kind = kind_of(model);
  if (!kind.empty()) return kind;
  if (std::get<PlainModel>(model).name == Set::name)
    return std::ranges::count(history.functions(), "size") > 0 ? kind : Set::name;
  return kv_initial(model) && kv_is_register(history) ? Kv::name : kind;
}

}  // namespace faultline
