// Finds a thread or task that died of an exception while its process lived on. Pure.
//
// It knows the reports of Python's threads and asyncio, Ruby and the JVM. It can miss an asyncio task, because asyncio
// reports a dead task only when nothing refers to it any more.
#pragma once

#include <string>
#include <string_view>

#include "secrets/secrets.hpp"

namespace faultline::live {

// The exception and its function, as "KeyError: # in replicate (raft.py)"; empty if the log shows none. Faults end many
// handlers of connections, so a network error is returned only if there is no other.
std::string find_dead_thread(std::string_view log, const Secrets& secrets);

}  // namespace faultline::live
