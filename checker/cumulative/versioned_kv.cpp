// The store of MIT 6.5840's labs: a put names the version that it expects, and raises it by one.
#include <fmt/format.h>

#include "cumulative.hpp"
#include "models/plain.hpp"
#include "models/words.hpp"

namespace faultline {

namespace {

constexpr std::array versioned_functions{models::reading("get", Shape::anything),
                                         FunctionSpec{"put", Argument::asked, Shape::token_and_value, true}};

struct VersionedKv {
  struct State {
    std::int64_t version = 0;  // It is 0 while the key is missing.
    Value value;
    friend bool operator==(const State&, const State&) = default;
  };

  static std::int64_t expected_version(const Call& put) { return put.input.as_list()[0].as_integer(); }
  static bool is_refused(const Call& put) { return put.result_known && put.output.as_text() != "OK"; }

  static bool is_seen(const State& state, const Value& result) {
    const Value& version = result.as_list()[0];
    return (version.is_null() || version.as_integer() == state.version) &&
           shows_value(result.as_list()[1], state.value);
  }

  static std::string_view answer_to(const State& state, const Call& put) {
    if (expected_version(put) == state.version) return "OK";
    return state.version == 0 ? "ErrNoKey" : "ErrVersion";
  }

  static std::span<const FunctionSpec> functions() { return versioned_functions; }
  [[nodiscard]] State init() const { return {}; }

  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const {
    if (call.f == "get") {
      if (call.result_known && !is_seen(state, call.output)) return std::nullopt;
      return state;
    }
    const bool matches = expected_version(call) == state.version;
    if (call.result_known) {
      const std::string_view answer = call.output.as_text();
      const bool is_some_refusal = answer == "precondition-failed" && !matches;
      if (answer != answer_to(state, call) && !is_some_refusal) return std::nullopt;
    }
    return matches ? State{.version = state.version + 1, .value = call.input.as_list()[1]} : state;
  }

  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    return state.value.hash() + static_cast<std::uint64_t>(state.version);
  }
  [[nodiscard]] bool observer(const Call& call) const { return call.f == "get" || is_refused(call); }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }

  [[nodiscard]] std::string describe(const State& state) const {
    if (state.version == 0) return "missing";
    return fmt::format("{} at version {}", models::shown(state.value), state.version);
  }

  [[nodiscard]] std::string explain(const State& state, const Call& call) const {
    if (step(state, call)) return {};
    if (call.f == "put") {
      const std::string ending = is_refused(call) ? fmt::format("was answered {}", call.output.as_text()) : "succeeded";
      return fmt::format("expected version {} and {}, but the key is {}", expected_version(call), ending,
                         describe(state));
    }
    const Value& version = call.output.as_list()[0];
    const Value& value = call.output.as_list()[1];
    if (version == Value(0) && shows_value(value, {})) return "found no key, but the key is " + describe(state);
    const std::string at = version.is_null() ? "" : " at version " + version.to_string();
    return fmt::format("returned {}{}, but the key is {}", models::shown(value), at, describe(state));
  }
};

}  // namespace

bool shows_value(const Value& read, const Value& held) {
  const auto is_empty = [](const Value& value) {
    return value.is_null() || (value.is_string() && value.as_text().empty());
  };
  return read == held || (is_empty(read) && is_empty(held));
}

PlainModel make_versioned_kv() { return plain(versioned_kv_model, VersionedKv{}); }

HasPassed version_has_passed() {
  return [](const PlainModel::State& state, const Call& call) {
    const std::int64_t current = static_cast<const VersionedKv::State*>(state.get())->version;
    if (call.f == "put") return !VersionedKv::is_refused(call) && current > VersionedKv::expected_version(call);
    if (!call.result_known) return false;
    const Value& seen = call.output.as_list()[0];
    return seen.is_integer() && current > seen.as_integer();
  };
}

}  // namespace faultline
