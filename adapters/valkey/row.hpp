// Valkey as a system under test: it is started and asked as Redis is.
#pragma once

#include <faultline/live/target_row.hpp>

namespace faultline::valkey {

std::unique_ptr<live::Target> make_target(live::TargetOptions options);

inline constexpr live::TargetRow row{.facts = {.name = "valkey",
                                               .program = "valkey-server",
                                               .package = "valkey-server",
                                               .fsync = "always|everysec|no",
                                               .models = "register|cas-register|set",
                                               .is_one_server = true,
                                               .speaks_as = "redis"},
                                     .start = make_target};

}  // namespace faultline::valkey
