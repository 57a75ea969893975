// --initial as a map by key, for the models that check each key as a register. Those models take one initial value for
// all keys, so the history is given a first write of each key instead. `check` and `verify` must do that alike.
#pragma once

#include <faultline/history.hpp>

#include <string_view>

namespace faultline::cli {

inline bool is_register_model(std::string_view model) {
  return model == "register" || model == "cas-register" || model == "kv";
}

// Whether the model is such a one, and `initial` is a map that names a key of the history.
bool is_initial_by_key(const Value& initial, const History& history, std::string_view model);

// The history after a client named "initial" has written every key. A key that the map omits is written empty.
// REQUIRES: is_initial_by_key().
History with_initial_writes(const Value& initial, const History& history, std::string_view model);

}  // namespace faultline::cli
