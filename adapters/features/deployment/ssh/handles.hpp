// The handles of libssh, owned.
#pragma once

#include <libssh/libssh.h>

#include <algorithm>
#include <memory>
#include <string>
#include <type_traits>

#include <faultline/live/ssh.hpp>

#include "history/base/descriptor.hpp"
#include "proxy.hpp"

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

// A session of libssh, with the socket and the proxy that carry it.
class Connection {
 public:
  Connection() = default;
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  // Connects and exchanges keys. It does not check the host key. REQUIRES: it has not been called before.
  Result<void> open(const Address& address);
  [[nodiscard]] ssh_session session() const { return session_.get(); }
  [[nodiscard]] std::string proxy_errors() const { return proxy_.errors(); }

 private:
  ProxyProcess proxy_;
  Descriptor socket_;
  int lent_socket_ = -1;  // libssh's duplicate of socket_
  SessionHandle session_;
};

struct Session::Impl {
  Address address;
  std::unique_ptr<Connection> connection;

  [[nodiscard]] std::string last_error() const { return ssh_get_error(connection->session()); }
  [[nodiscard]] Error failed(const std::string& what) const {
    return Error::environment(address.to_string() + ": " + what + ": " + last_error());
  }
  Result<ChannelHandle> start(const std::string& command);
};

inline bool is_intact(ssh_session session) { return (ssh_get_status(session) & (SSH_CLOSED | SSH_CLOSED_ERROR)) == 0; }

// The limit for each reply after the handshake. ConnectTimeout can lengthen it, but not shorten it.
inline Duration reply_limit(const Address& address) {
  return std::max(address.connect_limit * 3, address.connect_timeout.value_or(Duration::zero()));
}

// A TCP connection within the limit; the kernel ends it after that silence.
Result<Descriptor> connect_to(const Address& address);
// Compares the server's key with known_hosts.
Result<void> check_host_key(ssh_session session, const Address& address);
// The algorithms to offer for the host key, with those of Address::host_keys first; empty: libssh's choice.
std::string host_key_algorithms(const Address& address);
// The file that the address means.
std::string known_hosts_file(const Address& address);

// Connects, checks the host key, and authenticates the user.
Result<std::unique_ptr<Connection>> log_in(const Address& address);

}  // namespace faultline::live::ssh
