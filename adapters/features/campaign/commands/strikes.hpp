// Whether the options of a run disrupt a cluster that is already running. Such a run is never repeated unasked.
#pragma once

#include <algorithm>

#include "adapters/options/request.hpp"

namespace faultline::cli {

inline bool names_faults_in_place(const Request& asked) {
  const auto is_fault = [](const std::string& name) { return name != "none"; };
  return asked.endpoints.is_given() && asked.nemesis.is_given() && std::ranges::any_of(asked.nemesis(), is_fault);
}

// By a command, actions or faults.
inline bool strikes_deployment(const Request& asked) {
  return asked.command.is_given() || asked.actions_file.is_given() || names_faults_in_place(asked);
}

}  // namespace faultline::cli
