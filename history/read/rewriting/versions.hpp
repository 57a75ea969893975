// Registers whose values are [version value], as Jepsen's tests of etcd record them. Private to history/.
#pragma once

#include "rewritten.hpp"

namespace faultline {

// Recognised by the invocations of read, write and cas, which cannot know a version: theirs is nil, while their
// completions have one. Completions alone are no evidence, since a set of two elements looks the same. If
// `may_have_keys`, values may be [key [version value]] still; the key is unwrapped then, too. nullopt: these are no such values.
std::optional<Rewritten> without_versions(const History& history, bool may_have_keys);

}  // namespace faultline
