// Whether the options of a run disrupt a cluster that is already running. Such a run is never repeated unasked.
#pragma once

#include <algorithm>

#include "adapters/options/settings.hpp"

namespace faultline::cli {

inline bool names_faults_in_place(const Settings& settings) {
  const auto is_fault = [](const std::string& name) { return name != "none"; };
  return settings.given("endpoints") && settings.given("nemesis") &&
         std::ranges::any_of(settings.list("nemesis"), is_fault);
}

// By a command, actions or faults.
inline bool strikes_deployment(const Settings& settings) {
  return settings.given("command") || settings.given("actions-file") || names_faults_in_place(settings);
}

}  // namespace faultline::cli
