// A trial login for a command that starts many runs. Each run would repeat a refused login, until sshd locks the
// operator's machine out. Any thread.
#pragma once

#include <faultline/live/inventory.hpp>
#include <faultline/result.hpp>

namespace faultline::live::remote {

// Fails if the login or the host key is refused. A node that cannot be reached passes, since it may come back.
Result<void> try_login(const InventoryNode& node);

}  // namespace faultline::live::remote
