// Redis as a system under test: one server that is started here, with its append-only file on, or one that is running already.
#pragma once

#include <faultline/live/target_row.hpp>

namespace faultline::redis {

// One node, n1, with an empty data directory and no configuration file: what an acknowledgement is worth when the power goes is a matter
// of `fsync`. It is ready once it answers PING, after having read its file; it always leads. It listens at its own address alone.
std::unique_ptr<live::Target> make_target(live::TargetOptions options);
// One URL: "host:port" or "redis://host:port". A password without a user is that of all.
Result<std::unique_ptr<live::RunningTarget>> make_endpoint_target(live::EndpointsOptions options);

inline constexpr live::TargetRow row{.facts = {.name = "redis",
                                               .program = "redis-server",
                                               .package = "redis-server",
                                               .fsync = "always|everysec|no",
                                               .models = "register|cas-register|set",
                                               .is_one_server = true,
                                               .scheme = "redis://",
                                               .password_variable = "REDISCLI_AUTH",
                                               .has_password_without_user = true},
                                     .start = make_target,
                                     .reach = make_endpoint_target};

}  // namespace faultline::redis
