// Redis as a system under test: one server that is started here, with its append-only file on.
#pragma once

#include <faultline/live/cluster_target.hpp>

namespace faultline::redis {

// One node, n1, with an empty data directory and no configuration file: what an acknowledgement is worth when the power goes is a matter
// of `fsync`. It is ready once it answers PING, after having read its file; it always leads. It listens at its own address alone.
std::unique_ptr<live::Target> make_target(live::TargetOptions options);

}  // namespace faultline::redis
