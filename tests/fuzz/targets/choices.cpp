// Some choices for each option, so that the reader of settings can be fuzzed without compiling every room that has a table.
#include "adapters/options/choices.hpp"

namespace faultline::cli {

Choices live_choices() {
  return {"raft|etcd", "register|cas-register|set", "partition|kill|pause|packet|power|clock|none"};
}
Choices simulated_choices() { return live_choices(); }
std::vector<std::string>& simulated_names() {
  static std::vector<std::string> names{"raft"};
  return names;
}
std::string reads_choices() { return "index|lease|linearizable|serializable"; }
std::string fsync_choices() { return "always|off"; }
std::string preset_choices() { return "default"; }
std::string language_choices() { return "python|http"; }
std::string level_choices() { return "serializable"; }
std::string model_choices() { return "register"; }
bool is_model_name(std::string_view name) { return name == "register"; }
std::string maelstrom_choices() { return "echo"; }
std::string fsync_by_target() { return ""; }
std::string cluster_targets(std::string_view) { return ""; }

}  // namespace faultline::cli
