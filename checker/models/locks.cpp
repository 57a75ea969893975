// Locks that are held until they are released. See leases.cpp for those that end by themselves.
#include <faultline/assert.hpp>
#include <faultline/models.hpp>
#include <faultline/rng.hpp>

#include "words.hpp"

namespace faultline {

using models::changing;
using models::reading;
using models::shown;

namespace {

constexpr FunctionSpec trying(Shape output) {
  return {.f = "try_acquire", .returns = true, .output = output, .sense = Sense::tries};
}
constexpr std::array mutex_functions{
    changing("acquire", Argument::nothing, Shape::anything),
    changing("release", Argument::nothing, Shape::anything),
    trying(Shape::optional_boolean),
};
constexpr std::array fenced_mutex_functions{
    FunctionSpec{.f = "acquire", .returns = true, .output = Shape::integer},
    changing("release", Argument::asked, Shape::optional_integer),
    changing("write", Argument::restated, Shape::token_and_value),
    trying(Shape::token_or_false),
};

}  // namespace

std::span<const FunctionSpec> Mutex::functions() { return mutex_functions; }

std::span<const FunctionSpec> FencedMutex::functions() { return fenced_mutex_functions; }

std::optional<bool> Mutex::step(State held, const Call& call) const {
  if (call.failed) return held ? std::optional(held) : std::nullopt;
  const bool acquires = call.f == "acquire";
  if (acquires != held) return acquires;
  return call.result_known ? std::nullopt : std::optional(held);
}

std::string Mutex::describe(State held) const { return held ? "held" : "free"; }

std::string Mutex::explain(State held, const Call& call) const {
  if (step(held, call)) return {};
  if (call.failed) return "was refused, but the lock is free";
  return held ? "succeeded, but the lock is held" : "succeeded, but the lock is free";
}

// --- fenced mutex ------------------------------------------------------------------------------------------

bool FencedMutex::State::may_be(std::int64_t asked) const {
  switch (newest) {
    case Newest::nothing: return false;
    case Newest::exactly: return asked == token;
    case Newest::at_least: return asked >= token;
    case Newest::anything: return true;
  }
  FL_ASSERT(false && "unknown knowledge of a token");
}

bool FencedMutex::State::may_be_followed_by(std::int64_t next) const {
  if (newest == Newest::anything) return next > INT64_MIN;
  return newest == Newest::nothing || next > token;
}

FencedMutex::State FencedMutex::init() const {
  if (!initial) return {};
  return {.held = false, .newest = State::Newest::exactly, .token = *initial};
}

std::optional<FencedMutex::State> FencedMutex::step(const State& state, const Call& call) const {
  using enum State::Newest;
  if (call.failed) return state.held ? std::optional(state) : std::nullopt;
  const std::optional<State> unchanged = call.result_known ? std::nullopt : std::optional(state);
  if (call.f == "acquire") {
    if (state.held) return unchanged;
    if (call.result_known) {
      const std::int64_t token = call.output.as_integer();
      if (!state.may_be_followed_by(token)) return std::nullopt;
      return State{.held = true, .newest = exactly, .token = token};
    }
    if (state.newest == nothing || state.newest == anything) return State{.held = true, .newest = anything};
    if (state.token == INT64_MAX) return state;
    return State{.held = true, .newest = at_least, .token = state.token + 1};
  }
  if (call.f == "release") {
    if (!state.held) return unchanged;
    if (call.input.is_null()) return State{.held = false, .newest = state.newest, .token = state.token};
    const std::int64_t token = call.input.as_integer();
    if (!state.may_be(token)) return unchanged;
    return State{.held = false, .newest = exactly, .token = token};
  }
  if (!call.result_known) return state;
  const std::int64_t token = call.input.as_list()[0].as_integer();
  if (!state.may_be(token)) return std::nullopt;
  return State{.held = state.held, .newest = exactly, .token = token};
}

std::uint64_t FencedMutex::hash(const State& state) const {
  return mix64(static_cast<std::uint64_t>(state.token) * 8 + static_cast<std::uint64_t>(state.newest) * 2 +
               (state.held ? 1 : 0));
}

bool FencedMutex::observer(const Call& call) const { return call.failed || (call.f == "write" && !call.result_known); }

std::string FencedMutex::describe(const State& state) const {
  const std::string_view is = state.held ? "held" : "free";
  switch (state.newest) {
    case State::Newest::nothing: return std::string(is);
    case State::Newest::exactly: return fmt::format("{}, last token {}", is, state.token);
    case State::Newest::at_least: return fmt::format("{}, last token at least {}", is, state.token);
    case State::Newest::anything: return fmt::format("{}, last token not known", is);
  }
  FL_ASSERT(false && "unknown knowledge of a token");
}

std::string FencedMutex::explain(const State& state, const Call& call) const {
  if (step(state, call)) return {};
  if (call.failed) return fmt::format("was refused, but the lock is {}", describe(state));
  if (call.f == "write") {
    return fmt::format("with token {} succeeded, but the lock is {}", shown(call.input.as_list()[0]), describe(state));
  }
  if (call.f == "acquire") return fmt::format("got token {}, but the lock is {}", shown(call.output), describe(state));
  return fmt::format("succeeded, but the lock is {}", describe(state));
}

}  // namespace faultline
