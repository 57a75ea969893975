// The host keys that OpenSSH would accept for a node. libssh reads one known-hosts file and knows neither HostKeyAlias,
// revocations nor host certificates, so OpenSSH's own programs look the keys up. Any thread.
#pragma once

#include <string>
#include <vector>

#include <faultline/live/ssh.hpp>
#include <faultline/result.hpp>

namespace faultline::live::remote {

struct KnownHost {
  std::vector<ssh::HostKey> keys;
  std::vector<std::string> files;  // those that have a key which is not revoked
  bool has_authority = false;      // a line with @cert-authority matches
};

// `name`: "host", "[host]:port" or a HostKeyAlias. Files that are missing count as empty.
KnownHost look_up_host(const std::string& name, const std::vector<std::string>& files);

// Lets OpenSSH decide whether it trusts the host, once in this process, and returns the key that it has accepted. It
// also logs in, since sshd penalises a connection that does not. The error says why another connection would fail too.
// `arguments`: for `ssh`, ending in the destination.
Result<ssh::HostKey> host_key_accepted_by_openssh(const ssh::Address& address,
                                                  const std::vector<std::string>& arguments);

}  // namespace faultline::live::remote
