// Cumulative models: those whose state depends on every earlier change, because no operation resets it. Private to
// checker/; the command line takes the names from here.
//
//   versioned-kv        put [version value] → "OK", "ErrVersion", "ErrNoKey" or "precondition-failed" (either error) ·
//                       get → [version value], with a nil version if none was recorded. A missing key has version 0.
//   counter-with-total  add n · inc [n] · dec [n] → the total after it · fetch_add [n] · fetch_sub [n] → the total before
//                       it · read → the total; 64 bits, wrapping around
//   program             whatever a model program says, see program/program.hpp
//   custom              whatever a C++ model of one's own says, see custom.hpp
//
// A counterexample of such a model has to hold all changes before the violation. Relaxing them would not shorten it, and
// would make it exponentially harder to confirm, so only reads are left out, and proof/sweep.hpp confirms the long core.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/checker.hpp>

namespace faultline {

inline constexpr std::string_view versioned_kv_model = "versioned-kv";
inline constexpr std::string_view counter_with_total_model = "counter-with-total";
inline constexpr std::string_view program_model = "program";
// Searches, explanations and the verifier take short cuts for the names of the catalogue. A user's "counter" may be
// something else, so they see every C++ model of one's own under this name.
inline constexpr std::string_view custom_model_name = "custom";
// The ones that make_model() knows beside model_names().
inline constexpr std::array<std::string_view, 2> cumulative_models{versioned_kv_model, counter_with_total_model};

constexpr bool is_own_model(std::string_view model) { return model == program_model || model == custom_model_name; }
constexpr bool is_cumulative(std::string_view model) {
  return model == versioned_kv_model || model == counter_with_total_model || is_own_model(model);
}
// The model if it is a cumulative one, else null.
inline const PlainModel* as_cumulative(const AnyModel& model) {
  const auto* held = std::get_if<PlainModel>(&model);
  return held != nullptr && is_cumulative(held->name) ? held : nullptr;
}

PlainModel make_versioned_kv();
PlainModel make_counter_with_total(std::int64_t initial);

// Whether the object has moved past a call for good: no later state accepts it or, if it is open, is changed by it.
using HasPassed = std::function<bool(const PlainModel::State&, const Call&)>;
HasPassed version_has_passed();
// It holds only for a total that never falls, so REQUIRES: only_grows() of all calls.
HasPassed total_has_passed();
bool only_grows(const Call& call);

// The rule for a search over these items, of which each has a `call`. Empty if the model has none.
template <class Items>
HasPassed passing_rule(const PlainModel& model, const Items& items) {
  if (model.name == versioned_kv_model) return version_has_passed();
  if (model.name != counter_with_total_model) return {};
  for (const auto& item : items) {
    if (!only_grows(item.call)) return {};
  }
  return total_has_passed();
}

// Whether a get that returned `read` saw the value `held`. Recorders write an empty value as nil or as "".
bool shows_value(const Value& read, const Value& held);

struct VersionedHistory {
  History history;
  std::vector<std::string> remarks;
};
// The same events with the arguments and results that versioned-kv takes, made of the fields `version` and `error`. It
// counts as part of reading the file, so the verifier uses it too. The error is bad_input: a put names no version.
Result<VersionedHistory> with_versions_in_values(const History& history, NilRead nil_read);

}  // namespace faultline
