// Registers whose values are [version value], as Jepsen's tests of etcd record them. Private to history/.
#pragma once

#include "rewritten.hpp"

namespace faultline {

// Recognised by the invocations of read, write and cas, which cannot know a version: theirs is nil, while completions
// have one. Values may be [key [version value]] still; the key is unwrapped then, too. nullopt: these are no such values.
std::optional<Rewritten> without_versions(const History& history);

}  // namespace faultline
