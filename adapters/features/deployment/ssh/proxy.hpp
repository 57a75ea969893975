// ProxyProcess: a ProxyCommand, or the `ssh` to a jump host, whose input and output are the connection.
//
// libssh can run such a command too, but it discards the standard error, which has the reason for a failure.
// Thread rules: one owner thread. The destructor ends the process.
#pragma once

#include <string>

#include <faultline/live/ssh.hpp>

#include "adapters/platform/child.hpp"

namespace faultline::live::ssh {

class ProxyProcess {
 public:
  ~ProxyProcess();

  // Returns the socket that leads to the node. REQUIRES: it has not been called before.
  Result<Descriptor> start(const Address& address);
  // Returns the end of the command's standard error so far.
  [[nodiscard]] std::string errors() const { return last_bytes(errors_, 8192); }

 private:
  Child child_;
  Descriptor errors_;
};

// Names the proxy, and quotes the last lines of its standard error.
Error proxy_failure(const Address& address, const std::string& errors);

}  // namespace faultline::live::ssh
