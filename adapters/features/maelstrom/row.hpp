// Nodes that are written for Jepsen's Maelstrom, as a system under test. docs/your-store/maelstrom.md is the manual.
#pragma once

#include <faultline/live/target_row.hpp>

namespace faultline::maelstrom {

// The user names the program. The target needs settings of its own, so it is made by make_target() in target.hpp.
inline constexpr live::TargetRow row{.facts = {.name = "maelstrom", .models = "register|cas-register"},
                                     .start = nullptr};

}  // namespace faultline::maelstrom
