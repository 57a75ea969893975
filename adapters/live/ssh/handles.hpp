// The handles of libssh, owned.
#pragma once

#include <libssh/libssh.h>

#include <memory>
#include <string>
#include <type_traits>

#include <faultline/live/ssh.hpp>

namespace faultline::live::ssh {

template <auto free>
struct Freer {
  template <class T>
  void operator()(T* handle) const {
    free(handle);
  }
};

inline void end_session(ssh_session session) {
  ssh_disconnect(session);
  ssh_free(session);
}
inline void end_channel(ssh_channel channel) {
  ssh_channel_close(channel);
  ssh_channel_free(channel);
}

using SessionHandle = std::unique_ptr<std::remove_pointer_t<ssh_session>, Freer<end_session>>;
using ChannelHandle = std::unique_ptr<std::remove_pointer_t<ssh_channel>, Freer<end_channel>>;
using KeyHandle = std::unique_ptr<std::remove_pointer_t<ssh_key>, Freer<ssh_key_free>>;

struct Session::Impl {
  Address address;
  SessionHandle session;

  [[nodiscard]] std::string last_error() const { return ssh_get_error(session.get()); }
  [[nodiscard]] Error failed(const std::string& what) const {
    return Error::environment(address.to_string() + ": " + what + ": " + last_error());
  }
  Result<ChannelHandle> start(const std::string& command);
};

// A TCP connection within the limit; the kernel ends it after that silence.
Result<int> connect_to(const Address& address);
// Compares the server's key with known_hosts.
Result<void> check_host_key(ssh_session session, const Address& address);
// The algorithms to offer for the host key, with those of Address::host_keys first; empty: libssh's choice.
std::string host_key_algorithms(const Address& address);
// The file that the address means.
std::string known_hosts_file(const Address& address);

// One way in: a key file, or some keys of ssh-agent as that lists them.
struct Credential {
  std::string file, of_agent;
  std::string certificate;  // of the key in `file`
  std::string agent;        // the socket that lists `of_agent`
};
// In the order in which they are to be tried. Bad input: the key that is named cannot be used.
Result<std::vector<Credential>> credentials_of(const Address& address);
// SSH_AUTH_….
int offer(ssh_session session, const Credential& credential);

}  // namespace faultline::live::ssh
