// Reads the tables of a description that are about the run rather than one node: needs, sizes, defaults, actions
// and messages.
#pragma once

#include "requests.hpp"

namespace faultline::systems {

std::vector<Need> read_needs(Section section);
// `nodes` at the top.
std::vector<std::size_t> read_sizes(Section& top);
// Of [defaults] if `workload` is empty, else of that workload's table.
std::vector<OptionDefault> read_defaults(Section& section, std::string_view workload, const std::string& file);
std::vector<Action> read_actions(Section section, const ProbeScope& scope, bool knows_leader);
wire::MessageSettings read_messages(Section section, const std::filesystem::path& directory);

}  // namespace faultline::systems
