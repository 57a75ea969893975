// Which data a node's service would run on, as the agent reports it during and after `takes-over`.
//
// An enabled service starts at every boot, so stopping it protects nothing. Instead, all nodes pass through `blocked`
// together, in both directions: no node has `copy` while another has `original`.
#pragma once

#include <nlohmann/json.hpp>

namespace faultline::live::agent {

enum class DataState : std::uint8_t {
  copy,     // or it is not known
  blocked,  // A file stands in the place of the data directory, so the service cannot start.
  original,
};
NLOHMANN_JSON_SERIALIZE_ENUM(DataState, {{DataState::copy, "copy"},
                                         {DataState::blocked, "blocked"},
                                         {DataState::original, "original"}})

}  // namespace faultline::live::agent
