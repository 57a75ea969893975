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
  std::vector<std::string> files;  // those that have a key which is not revoked
  bool has_authority = false;      // a line with @cert-authority matches
};

// `name`: "host", "[host]:port" or a HostKeyAlias. Files that are missing count as empty.
KnownHost look_up_host(const std::string& name, const std::vector<std::string>& files);

struct CertificateCheck {
  std::optional<ssh::HostKey> key;  // the key in the host's certificate, if OpenSSH accepts that
  std::optional<Error> refusal;     // why another connection would fail too
};

// Lets OpenSSH verify the host's certificate, once in this process. It also logs in, since sshd penalises a connection
// that does not. `arguments`: for `ssh`, ending in the destination.
CertificateCheck check_host_certificate(const ssh::Address& address, const std::vector<std::string>& arguments);

}  // namespace faultline::live::remote
