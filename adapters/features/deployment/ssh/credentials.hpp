// The keys and certificates with which a user can log in, chosen and ordered as OpenSSH does it. Any thread.
#pragma once

#include <libssh/libssh.h>

#include <string>
#include <vector>

#include <faultline/live/ssh.hpp>

namespace faultline::live::ssh {

// A public key or certificate, and the means to sign for it. Keys are in the wire format of RFC 4253, section 6.6.
struct Credential {
  std::string public_key;
  std::string file;       // It has the private key. If it is empty, ssh-agent signs.
  std::string agent_key;  // The key as ssh-agent lists it, which may lack the certificate.
};

// Returns each once, in the order in which to offer them. It is bad input if Address::key cannot be used.
Result<std::vector<Credential>> credentials_of(const Address& address);

// Returns SSH_AUTH_….
int offer(ssh_session session, const Address& address, const Credential& credential);

}  // namespace faultline::live::ssh
