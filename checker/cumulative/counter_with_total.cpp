// A counter whose changes return the total after them, as Redis's INCRBY does, or before them, as fetch_add does.
#include <fmt/format.h>

#include "cumulative.hpp"
#include "models/plain.hpp"
#include "models/words.hpp"

namespace faultline {

namespace {

constexpr std::array total_functions{
    FunctionSpec{"add", Argument::asked, Shape::integer, true, Shape::optional_integer},
    FunctionSpec{"inc", Argument::asked, Shape::optional_integer, true, Shape::optional_integer},
    FunctionSpec{"dec", Argument::asked, Shape::optional_integer, true, Shape::optional_integer},
    FunctionSpec{"fetch_add", Argument::asked, Shape::optional_integer, true, Shape::integer},
    FunctionSpec{"fetch_sub", Argument::asked, Shape::optional_integer, true, Shape::integer},
    models::reading("read", Shape::integer)};

// Unsigned, so that it wraps around.
std::uint64_t change_by(const Call& call) {
  if (call.f == "read") return 0;
  const auto amount = static_cast<std::uint64_t>(call.input.is_null() ? 1 : call.input.as_integer());
  return call.f == "dec" || call.f == "fetch_sub" ? 0 - amount : amount;
}

std::int64_t total_after(std::int64_t total, const Call& call) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(total) + change_by(call));
}

std::int64_t right_result(std::int64_t total, const Call& call) {
  return call.f.starts_with("fetch_") ? total : total_after(total, call);
}

// An add, inc or dec may return nothing.
bool has_total(const Call& call) { return call.result_known && !call.output.is_null(); }

struct CounterWithTotal {
  using State = std::int64_t;
  std::int64_t initial = 0;

  static std::span<const FunctionSpec> functions() { return total_functions; }
  [[nodiscard]] State init() const { return initial; }
  [[nodiscard]] std::optional<State> step(State total, const Call& call) const {
    if (has_total(call) && call.output.as_integer() != right_result(total, call)) return std::nullopt;
    return total_after(total, call);
  }
  [[nodiscard]] bool equal(State a, State b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(State total) const { return static_cast<std::uint64_t>(total); }
  [[nodiscard]] bool observer(const Call& call) const { return change_by(call) == 0; }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
  [[nodiscard]] std::string describe(State total) const { return std::to_string(total); }
  [[nodiscard]] std::string explain(State total, const Call& call) const {
    if (step(total, call)) return {};
    if (call.f == "read" || call.f.starts_with("fetch_"))
      return fmt::format("returned {}, but the total is {}", call.output.as_integer(), total);
    return fmt::format("returned {} instead of {}: the total is {}", call.output.as_integer(), total_after(total, call),
                       total);
  }
};

}  // namespace

PlainModel make_counter_with_total(std::int64_t initial) {
  return plain(counter_with_total_model, CounterWithTotal{initial});
}

// A history has fewer than 2³¹ operations, so such changes add up to less than 2⁶².
bool only_grows(const Call& call) { return change_by(call) <= INT32_MAX; }

HasPassed total_has_passed() {
  return [](const PlainModel::State& state, const Call& call) {
    constexpr std::int64_t may_wrap_from = std::int64_t{1} << 62;
    const std::int64_t total = *static_cast<const std::int64_t*>(state.get());
    return has_total(call) && total < may_wrap_from && right_result(total, call) > call.output.as_integer();
  };
}

}  // namespace faultline
