// Registers and key-value pairs.
#include <faultline/assert.hpp>
#include <faultline/models.hpp>
#include <faultline/rng.hpp>

#include "delete_answers.hpp"
#include "words.hpp"

namespace faultline {

using models::changing;
using models::reading;
using models::shown;

namespace {

const Value& cas_from(const Call& call) { return call.input.as_list()[0]; }
const Value& cas_to(const Call& call) { return call.input.as_list()[1]; }

constexpr FunctionSpec swapping{.f = "swap", .argument = Argument::asked, .returns = true, .sense = Sense::swaps};
constexpr std::array register_functions{
    reading("read", Shape::anything),
    changing("write", Argument::restated, Shape::anything, Answer::replaced),
    changing("delete", Argument::nothing, Shape::anything, Answer::presence, Sense::deletes),
    swapping,
};
constexpr std::array cas_register_functions{
    reading("read", Shape::anything),
    changing("write", Argument::restated, Shape::anything, Answer::replaced),
    changing("cas", Argument::restated, Shape::pair, Answer::replaced),
    changing("delete", Argument::nothing, Shape::anything, Answer::presence, Sense::deletes),
    changing("cad", Argument::asked, Shape::anything, Answer::done, Sense::compares_deletes),
    swapping,
};
constexpr std::array kv_functions{
    reading("get", Shape::anything),
    changing("put", Argument::restated, Shape::something, Answer::replaced),
    changing("append", Argument::restated, Shape::string),
    changing("cas", Argument::restated, Shape::pair, Answer::replaced),
    changing("delete", Argument::nothing, Shape::anything, Answer::presence, Sense::deletes),
    changing("cad", Argument::asked, Shape::anything, Answer::done, Sense::compares_deletes),
};

std::string cas_refusal(const Value& state, const Call& call) {
  if (call.failed) return fmt::format("failed, but the register holds {}, the value it expected", shown(state));
  if (only_finds_nothing(call)) return fmt::format("found nothing, but the register holds {}", shown(state));
  return fmt::format("expected {}, but the register holds {}", shown(cas_from(call)), shown(state));
}

}  // namespace

std::span<const FunctionSpec> Register::functions() { return register_functions; }

std::span<const FunctionSpec> CasRegister::functions() { return cas_register_functions; }

std::span<const FunctionSpec> Kv::functions() { return kv_functions; }

std::optional<Value> Register::step(const State& state, const Call& call) const {
  if (call.f == "write") return has_deleted_value(call) && state.is_null() ? std::nullopt : std::optional(call.input);
  if (call.f == "cas") return CasRegister{}.step(state, call);  // a swap
  if (call.result_known && call.output != state) return std::nullopt;
  return state;
}

bool Register::observer(const Call& call) const { return CasRegister{}.observer(call); }
bool Register::commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
std::string Register::describe(const State& state) const { return shown(state); }

std::string Register::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (has_deleted_value(call)) return std::string(deleted_nothing);
  if (only_finds_nothing(call)) return cas_refusal(state, call);
  const Value& seen = call.f == "cas" ? cas_from(call) : call.output;
  return fmt::format("returned {}, but the register holds {}", shown(seen), shown(state));
}

std::optional<Value> CasRegister::step(const State& state, const Call& call) const {
  if (call.f != "cas") return Register{}.step(state, call);
  const bool matches = state == cas_from(call);
  if (call.failed) return matches ? std::nullopt : std::optional(state);
  if (matches) return cas_to(call);
  return call.result_known ? std::nullopt : std::optional(state);
}

bool CasRegister::observer(const Call& call) const {
  return call.f == "read" || (call.f == "cas" && (call.failed || cas_from(call) == cas_to(call)));
}
bool CasRegister::commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
std::string CasRegister::describe(const State& state) const { return shown(state); }

std::string CasRegister::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  return call.f == "cas" ? cas_refusal(state, call) : Register{}.explain(state, call);
}

// --- kv ----------------------------------------------------------------------------------------------------

std::optional<Text> Kv::step(const State& state, const Call& call) const {
  if (call.f == "append") return state.appended(call.input);
  if (call.f == "put") return Text().appended(call.input);
  if (!call.result_known) return state;
  const std::string_view result = call.output.is_null() ? std::string_view() : call.output.as_text();
  return state == result ? std::optional(state) : std::nullopt;
}

bool Kv::observer(const Call& call) const {
  return call.f == "get" || (call.f == "append" && call.input.as_text().empty());
}
std::size_t Kv::weight(const State& state) const { return state.weight(); }
bool Kv::commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
std::string Kv::describe(const State& state) const { return shown(Value(state.to_string())); }

std::string Kv::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  return fmt::format("returned {}, but the key holds {}", shown(call.output), describe(state));
}

}  // namespace faultline
