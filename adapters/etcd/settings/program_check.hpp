// Asks the programs of a run whether they take the user's settings, before any of them starts.
#pragma once

#include "adapters/etcd/releases/release.hpp"
#include "user_settings.hpp"

namespace faultline::etcd {

// Bad input: a release that is too old, or a flag that one of them refuses.
Result<void> check_programs(Releases& releases, const UserSettings& settings);
// etcd ignores a key of its file that it does not know. Returns a sentence about those, or nothing.
std::string unknown_keys_text(Releases& releases, const UserSettings& settings);

}  // namespace faultline::etcd
