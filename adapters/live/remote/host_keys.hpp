// The host keys that OpenSSH would accept for a node. libssh reads one known-hosts file and knows neither HostKeyAlias
// nor host certificates, so OpenSSH's own programs look the keys up. Any thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/live/ssh.hpp>

namespace faultline::live::remote {

struct KnownHost {
  std::vector<ssh::HostKey> keys;
  bool has_authority = false;  // a line with @cert-authority matches
};

// `name`: "host", "[host]:port" or a HostKeyAlias. Files that are missing count as empty.
KnownHost look_up_host(const std::string& name, const std::vector<std::string>& files);

// Lets OpenSSH connect without logging in, and returns the key of the host's certificate if it accepts that certificate.
// `arguments`: for `ssh`, ending in the destination.
std::optional<ssh::HostKey> certified_host_key(const std::vector<std::string>& arguments);

}  // namespace faultline::live::remote
