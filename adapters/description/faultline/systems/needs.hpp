// Finds what the [needs] of a description name on this machine. It installs nothing.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::systems {

// The path of the program or file. The error's message is what is missing, and its remedy the package.
Result<std::string> find_need(const Need& need);

// Where the nodes of a run are: daemons on this machine, containers or remote daemons, or a cluster that already runs.
enum class NodesAre : std::uint8_t { here, elsewhere, running };

// The description with its `paths` filled in. Unless the nodes are here, only what the commands on this machine name is
// looked for. The error lists everything that is missing.
Result<Description> with_needs(Description system, NodesAre nodes);

// {name} and {name.directory} of each need.
Texts need_values(const Description& system);

}  // namespace faultline::systems
