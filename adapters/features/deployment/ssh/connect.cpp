// From an address to a connection whose server is who it should be.
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <faultline/text.hpp>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>

#include "handles.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "key_format.hpp"

namespace faultline::live::ssh {
namespace {

using Clock = std::chrono::steady_clock;

int milliseconds(Duration duration) {
  return static_cast<int>(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

// 0, or the errno.
int connect_within(int socket, const addrinfo& to, Duration limit) {
  if (::connect(socket, to.ai_addr, to.ai_addrlen) == 0) return 0;
  if (errno != EINPROGRESS) return errno;
  pollfd waiting{.fd = socket, .events = POLLOUT, .revents = 0};
  const int ready = ::poll(&waiting, 1, milliseconds(limit));
  if (ready == 0) return ETIMEDOUT;
  if (ready < 0) return errno;
  int error = 0;
  socklen_t size = sizeof error;
  return ::getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

template <class T>
void set_option(int socket, int level, int name, T value) {
  ::setsockopt(socket, level, name, &value, sizeof value);
}

// Whatever was sent and is not acknowledged, and a probe every second that is not answered, end the connection.
void limit_silence(int socket, Duration limit) {
  const int seconds = std::max(1, milliseconds(limit) / 1000);
  set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  set_option(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, static_cast<unsigned>(milliseconds(limit)));
  set_option(socket, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(socket, IPPROTO_TCP, TCP_KEEPIDLE, 1);
  set_option(socket, IPPROTO_TCP, TCP_KEEPINTVL, 1);
  set_option(socket, IPPROTO_TCP, TCP_KEEPCNT, seconds);
}

std::string fingerprint(ssh_session session) {
  ssh_key raw = nullptr;
  if (ssh_get_server_publickey(session, &raw) != SSH_OK) return "unknown";
  const KeyHandle key(raw);
  unsigned char* hash = nullptr;
  std::size_t size = 0;
  if (ssh_get_publickey_hash(key.get(), SSH_PUBLICKEY_HASH_SHA256, &hash, &size) != 0) return "unknown";
  char* text = ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, size);
  ssh_clean_pubkey_hash(&hash);
  const std::string found = text == nullptr ? "unknown" : text;
  ssh_string_free_char(text);
  return found;
}

HostKey key_of_server(ssh_session session) {
  ssh_key raw = nullptr;
  if (ssh_get_server_publickey(session, &raw) != SSH_OK) return {};
  const KeyHandle key(raw);
  return {.type = std::string(first_string(to_wire(key.get()))), .key = to_base64(key.get())};
}

Error wrong_host_key(ssh_session session, const Address& address, const std::vector<std::string>& files) {
  std::vector<std::string> commands;
  commands.reserve(files.size());
  for (const std::string& file : files)
    commands.push_back("ssh-keygen -R " + shell_word(address.known_name()) + " -f " + shell_word(file));
  return Error::bad_input(
      address.to_string() + ": wrong host key: the server shows " + fingerprint(session) + ", " + join(files, " and ") +
          (files.size() == 1 ? " has another" : " have another"),
      "this may be a man-in-the-middle attack; if the node was reinstalled, remove the old key with: " +
          join(commands, " && "));
}

// The advice is not ssh-keyscan, which knows neither aliases nor jump hosts, and whose connections sshd penalises.
Error unknown_host_key(ssh_session session, const Address& address) {
  const HostKey shown = key_of_server(session);
  const std::string file = known_hosts_file(address), line = address.known_name() + " " + shown.type + " " + shown.key;
  return Error::bad_input(
      address.to_string() + ": unknown host key " + fingerprint(session) + ", which is not in " + file,
      "if that is its key, run: echo " + shell_word(line) + " >> " + shell_word(file));
}

}  // namespace

std::string host_key_algorithms(const Address& address) {
  std::string algorithms;
  for (const HostKey& known : address.host_keys) {
    if (!known.is_revoked) algorithms += (known.type == "ssh-rsa" ? "rsa-sha2-512,rsa-sha2-256" : known.type) + ",";
  }
  if (algorithms.empty()) return {};
  return algorithms +
         "ssh-ed25519,ecdsa-sha2-nistp256,ecdsa-sha2-nistp384,ecdsa-sha2-nistp521,rsa-sha2-512,rsa-sha2-256";
}

std::string Address::to_string() const { return (user.empty() ? "" : user + "@") + host + ":" + std::to_string(port); }

std::string Address::known_name() const {
  if (!host_key_alias.empty()) return host_key_alias;
  const std::string name = lower_case(host);
  return port == 22 ? name : "[" + name + "]:" + std::to_string(port);
}

Result<Descriptor> connect_to(const Address& address) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(address.host.c_str(), std::to_string(address.port).c_str(), &hints, &found);
      error != 0) {
    return Error::environment("cannot look up " + address.host + ": " + ::gai_strerror(error),
                              "check the address of the node in the inventory");
  }
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> all(found, ::freeaddrinfo);
  int error = EHOSTUNREACH;
  for (const addrinfo* each = found; each != nullptr; each = each->ai_next) {
    const int socket = ::socket(each->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (socket < 0) {
      error = errno;
      continue;
    }
    error = connect_within(socket, *each, address.connect_timeout.value_or(address.connect_limit));
    if (error == 0) {
      limit_silence(socket, address.silence_limit);
      return Descriptor(socket);
    }
    ::close(socket);
  }
  return Error::environment("cannot connect: " + errno_text(error),
                            "check that the node is up and its sshd listens there");
}

Result<void> check_host_key(ssh_session session, const Address& address) {
  if (!address.check_host_key) return {};
  const std::string shown = key_of_server(session).key, shown_fingerprint = fingerprint(session);
  bool is_listed = false;
  for (const HostKey& known : address.host_keys) {
    if (known.key.empty() || (known.key != shown && known.key != shown_fingerprint)) continue;
    if (known.is_revoked)
      return Error::bad_input(address.to_string() + ": its host key " + shown_fingerprint + " is marked @revoked",
                              "give the node a new host key");
    is_listed = true;
  }
  if (is_listed) return {};
  if (!address.host_key_files.empty()) return wrong_host_key(session, address, address.host_key_files);
  // For an alias, libssh would look for the host's own name.
  if (address.has_all_host_keys || !address.host_key_alias.empty()) return unknown_host_key(session, address);
  const std::string file = known_hosts_file(address);
  switch (ssh_session_is_known_server(session)) {
    case SSH_KNOWN_HOSTS_OK: return {};
    case SSH_KNOWN_HOSTS_CHANGED:
    case SSH_KNOWN_HOSTS_OTHER: return wrong_host_key(session, address, {file});
    case SSH_KNOWN_HOSTS_NOT_FOUND:
    case SSH_KNOWN_HOSTS_UNKNOWN: return unknown_host_key(session, address);
    case SSH_KNOWN_HOSTS_ERROR: break;
  }
  return Error::bad_input(
      address.to_string() + ": cannot compare its host key with " + file + ": " + ssh_get_error(session),
      "make the file readable");
}

std::string known_hosts_file(const Address& address) {
  if (!address.known_hosts.empty()) return address.known_hosts.string();
  const char* home = std::getenv("HOME");
  return std::string(home == nullptr ? "~" : home) + "/.ssh/known_hosts";
}

}  // namespace faultline::live::ssh
