// NodeSurvey: the requests that only look at a node. One owner.
//
//   listen   address ports             accepts connections on those that are free, until the keeper ends; {"is_local"}: the address is the node's
//   probe    targets limit_ns [open]   {"silent":[…]}: of [host, port], those that do not answer; with `open`, that do not accept
//   logs     folder files              {"files":[[path, size], …]}: those of the folder, and those of these that exist
//   read     file offset               {"hex"}: up to 1 MiB
//   zone     [TZ]                      {"zone_seconds","wall_ns"}
#pragma once

#include <filesystem>
#include <optional>
#include <vector>

#include <nlohmann/json.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live::agent {

class NodeSurvey {
 public:
  // Nothing: it is another's request.
  std::optional<nlohmann::json> perform(const std::string& what, const nlohmann::json& request);

 private:
  std::vector<Descriptor> listeners_;
};

// A line that says so if the end of the log does, also above a long stack trace; else nothing.
std::string word_of_full_disk(const std::filesystem::path& log);

}  // namespace faultline::live::agent
