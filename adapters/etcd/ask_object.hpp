// Blocking requests whose reply is read as JSON. Private to adapters/etcd. Thread rules: see probe.hpp.
#pragma once

#include <faultline/etcd/access.hpp>

#include "codec/reply.hpp"

namespace faultline::etcd {

// The error is the server's own message, if it sent one.
Result<Document> ask_object(const Gateway& gateway, const Request& request, Duration limit);
// The store's revision, by a linearizable read of the keys under the prefix.
Result<std::int64_t> ask_revision(const Gateway& gateway, const std::string& prefix, Duration limit);

}  // namespace faultline::etcd
