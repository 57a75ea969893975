// --upgrade-to for a described system: the next version starts as the first does, with another program.
#pragma once

#include <faultline/systems/description.hpp>

namespace faultline::cli {

// The absolute path of a file, or else of a program in PATH; empty if there is none.
std::string path_of_program(const std::string& name);

// The programs replace the description's own `upgrade`, if there are any. Bad input: one is missing or cannot be run.
Result<void> add_next_versions(systems::Description& system, const std::vector<std::string>& programs);

}  // namespace faultline::cli
