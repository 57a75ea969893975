// A kv of any values, with everything that a kv can do. Models without short cuts: see plain.hpp.
//
// Nil is the missing key, and "" the same. A key that was put with a time to live may be gone once that is over, and must
// not be before. It is taken to end when somebody notices: a get that finds nothing, a cas from nil that succeeds, a cas
// from its value that does not. Whatever may follow a key that is gone may follow one that may go at any moment, so
// nothing is lost by waiting; only an append could tell the two apart afterwards, and is refused where keys are mortal.
#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include <algorithm>

#include "delete_answers.hpp"
#include "kv_register.hpp"
#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using models::shown;

Value until(Instant time, const Value& value) {
  return Value::tagged("until", Value::list({time.time_since_epoch().count(), value}));
}
Value by(Instant time, const Value& value) {
  return Value::tagged("by", Value::list({time.time_since_epoch().count(), value}));
}

namespace {

// A value with the time that goes with it, if one does.
struct Timed {
  Value value;  // nil for ""
  std::int64_t time = INT64_MAX;

  Timed(const Value& given, std::string_view tag) : value(given) {
    if (given.is_tagged() && given.tag() == tag) {
      time = given.tagged_value().as_list()[0].as_integer();
      value = given.tagged_value().as_list()[1];
    }
    if (value.is_string() && value.as_text().empty()) value = {};
  }
};

struct Store {
  struct State {
    Value value;
    std::int64_t least = INT64_MAX;  // it lives until then at least
    friend bool operator==(const State&, const State&) = default;
    [[nodiscard]] bool may_be_gone(const Timed& seen) const { return least <= seen.time && least != INT64_MAX; }
  };

  Value initial;

  static std::span<const FunctionSpec> functions() { return Kv::functions(); }
  [[nodiscard]] State init() const { return written(initial); }
  [[nodiscard]] static State written(const Value& input) {
    const Timed given(input, "until");
    return {.value = given.value, .least = given.time};
  }

  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    if (has_deleted_value(call) && state.value.is_null()) return std::nullopt;
    if (call.f == "put") return written(call.input);
    if (call.f == "append") return appended(state, call);
    if (call.f == "cas") return compared(state, call);
    if (!call.result_known) return state;
    const Timed seen(call.output, "by");
    if (seen.value == state.value) return state;
    return seen.value.is_null() && state.may_be_gone(seen) ? std::optional(State{}) : std::nullopt;
  }
  [[nodiscard]] static std::optional<State> appended(const State& state, const Call& call) {
    if (!state.value.is_null() && !state.value.is_string())
      return call.result_known ? std::nullopt : std::optional(state);
    const std::string before(state.value.is_null() ? std::string_view() : state.value.as_text());
    return written(Value::string(before + std::string(call.input.as_text())));
  }
  [[nodiscard]] static std::optional<State> compared(const State& state, const Call& call) {
    const Timed from(call.input.as_list()[0], "by");
    const bool matches = from.value == state.value;
    if (call.failed) {
      if (!matches) return state;
      return !from.value.is_null() && state.may_be_gone(from) ? std::optional(State{}) : std::nullopt;
    }
    if (matches || (from.value.is_null() && state.may_be_gone(from))) return written(call.input.as_list()[1]);
    return call.result_known ? std::nullopt : std::optional(state);
  }

  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    return mix64(state.value.hash() + static_cast<std::uint64_t>(state.least));
  }
  [[nodiscard]] std::size_t weight(const State& state) const {
    return state.value.is_string() ? state.value.as_text().size() : 0;
  }
  // A get of a mortal key may be what finds it gone.
  [[nodiscard]] bool observer(const Call& call) const {
    if (call.f == "get") return !call.result_known || !call.output.is_tagged() || call.output.tag() != "by";
    if (call.f == "append") return call.input.as_text().empty() && !call.result_known;
    if (call.f != "cas") return false;
    const Value& from = call.input.as_list()[0];
    const bool timed = from.is_tagged() && from.tag() == "by";
    return !timed && (call.failed || from == call.input.as_list()[1]);
  }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }

  [[nodiscard]] std::string describe(const State& state) const {
    if (state.value.is_null()) return "\"\"";
    if (state.least == INT64_MAX) return shown(state.value);
    return fmt::format("{} (until {} at least)", shown(state.value), to_text(Duration(state.least)));
  }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (has_deleted_value(call)) return std::string(deleted_nothing);
    if (call.f == "append")
      return fmt::format("succeeded, but the key holds {}, which is not a string", describe(state));
    const Timed seen(call.f == "cas" ? call.input.as_list()[0] : call.output, "by");
    const std::string_view did = call.failed ? "failed, having expected" : call.f == "cas" ? "replaced" : "returned";
    return fmt::format("{} {}, but the key holds {}", did, shown(seen.value), describe(state));
  }
};

// A time travels as a tag on a value, or on either value of a cas.
bool may_carry_time(const Value& value) {
  return value.is_tagged() || (value.is_pair() && (value.as_list()[0].is_tagged() || value.as_list()[1].is_tagged()));
}

}  // namespace

PlainModel make_store(const Value& initial) { return plain(Kv::name, Store{initial}); }

std::optional<Value> kv_initial(const AnyModel& model) {
  if (const auto* texts = std::get_if<Kv>(&model)) return Value::string(texts->initial);
  const auto* store = std::get_if<PlainModel>(&model);
  if (store == nullptr || store->name != Kv::name) return std::nullopt;
  const PlainModel::State first = store->init();
  return static_cast<const Store::State*>(first.get())->value;
}

bool kv_is_register(const Items& items) {
  return std::ranges::none_of(items, [](const Item& item) {
    return item.call.f == "append" || may_carry_time(item.call.input) || may_carry_time(item.call.output);
  });
}

bool kv_is_register(const History& history) {
  if (std::ranges::count(history.functions(), "append") > 0) return false;
  for (EventIndex event = 0; event < history.size(); ++event) {
    const Value& extra = history.extra(event);
    const bool has_ttl = !extra.is_null() && !extra.get("ttl").is_null();
    if ((has_ttl || may_carry_time(history.value(event))) && history.operation_of(event) != none) return false;
  }
  return true;
}

std::string_view kind_in(const AnyModel& model, const History& history) {
  const std::string_view kind = kind_of(model);
  if (!kind.empty()) return kind;
  if (std::get<PlainModel>(model).name == Set::name)
    return std::ranges::count(history.functions(), "size") > 0 ? kind : Set::name;
  return kv_initial(model) && kv_is_register(history) ? Kv::name : kind;
}

}  // namespace faultline
