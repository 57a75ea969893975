// The features of this program. Main thread only.
#pragma once

#include "feature_hooks.hpp"

namespace faultline::cli {

// All of main(): `run`, `check` and `verify`, with whatever these features add.
int run_with_features(int argc, char** argv, std::vector<Feature> features);

const std::vector<const FeatureHooks*>& feature_hooks();

// Calls the hook of each feature, up to the first error.
template <class Hook, class... Arguments>
Result<void> call_hooks(Hook hook, Arguments&&... arguments) {
  for (const FeatureHooks* hooks : feature_hooks()) {
    if (auto done = (hooks->*hook)(arguments...); !done) return done;
  }
  return {};
}

// By this, a feature uses another one that it can do without: it declares a port, which the other's hooks implement.
template <class Port>
const Port* find_port() {
  for (const FeatureHooks* hooks : feature_hooks()) {
    if (const auto* const port = dynamic_cast<const Port*>(hooks)) return port;
  }
  return nullptr;
}

// If the program lacks the feature, the launcher builds it and repeats the command. Without a launcher, that is an error.
// REQUIRES: the command has had no side effect yet.
Result<void> require_feature(std::string_view name);
// The same for all that these options of `run` or `doctor` need.
Result<void> require_features(const Settings& settings);

// FeatureHooks::confirm() of each feature.
Result<bool> confirm_run(const runner::RunConfig& config, bool says_yes, Console& console);

// Whether the option of `run` differs from its default. A run.toml gives every default too.
bool is_chosen(const Settings& settings, std::string_view name);

}  // namespace faultline::cli
