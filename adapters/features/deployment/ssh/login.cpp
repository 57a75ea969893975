// From an address to a session that is logged in, with as few failures as possible.
//
// sshd's PerSourcePenalties and fail2ban count the connections that end without a login, and then shut out the whole
// machine, including the operator's own `ssh`. So all keys go over one connection, and a refusal is bad input, which
// callers do not retry.
#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <cerrno>
#include <deque>
#include <map>
#include <mutex>
#include <thread>

#include <faultline/text.hpp>

#include "credentials.hpp"
#include "handles.hpp"

namespace faultline::live::ssh {
namespace {

using Connected = Result<std::unique_ptr<Connection>>;

// The first connection through a proxy goes alone. Otherwise a jump host would count one refusal for each node.
struct ProxyTrial {
  std::mutex mutex;
  bool is_done = false;
  std::optional<Error> refusal;
};

// What this process has learnt from its logins. Any thread.
class LoginMemory {
 public:
  ProxyTrial& trial_of(const Address& address) {
    const std::lock_guard lock(mutex_);
    return trials_[address.proxy_name.empty() ? address.proxy_command : address.proxy_name];
  }
  std::string accepted_key(const Address& address) {
    const std::lock_guard lock(mutex_);
    return accepted_[address.to_string()];
  }
  void set_accepted_key(const Address& address, const std::string& key) {
    const std::lock_guard lock(mutex_);
    accepted_[address.to_string()] = key;
  }

 private:
  std::mutex mutex_;
  std::map<std::string, ProxyTrial> trials_;
  std::map<std::string, std::string> accepted_;
};

LoginMemory& login_memory() {
  static LoginMemory memory;
  return memory;
}

Error about(const Address& address, Error error) {
  error.message = address.to_string() + ": " + error.message;
  return error;
}

bool set(ssh_session session, ssh_options_e option, const std::string& value) {
  return value.empty() || ssh_options_set(session, option, value.c_str()) == SSH_OK;
}

bool set_timeout(ssh_session session, Duration limit) {
  constexpr long longest = 86'400;  // libssh counts milliseconds in an int.
  const long seconds = std::clamp<long>(std::chrono::ceil<std::chrono::seconds>(limit).count(), 1, longest);
  return ssh_options_set(session, SSH_OPTIONS_TIMEOUT, &seconds) == SSH_OK;
}

bool configure(ssh_session session, const Address& address) {
  const bool no_config = false;
  const int port = address.port;
  return ssh_options_set(session, SSH_OPTIONS_PROCESS_CONFIG, &no_config) == SSH_OK &&
         set(session, SSH_OPTIONS_HOST, address.host) && ssh_options_set(session, SSH_OPTIONS_PORT, &port) == SSH_OK &&
         set(session, SSH_OPTIONS_USER, address.user) &&
         set(session, SSH_OPTIONS_KNOWNHOSTS, known_hosts_file(address)) &&
         set(session, SSH_OPTIONS_HOSTKEYS, host_key_algorithms(address));
}

// Returns a connection whose server is who it should be.
Connected shake_hands(const Address& address) {
  ProxyTrial& trial = login_memory().trial_of(address);
  std::unique_lock alone(trial.mutex);
  if (trial.refusal) return about(address, *trial.refusal);
  if (std::exchange(trial.is_done, true) || address.proxy_command.empty()) alone.unlock();

  auto connection = std::make_unique<Connection>();
  if (auto opened = connection->open(address); !opened) {
    const auto refusal = proxy_refusal(address, connection->proxy_errors());
    if (alone.owns_lock()) trial.refusal = refusal;
    return about(address, refusal.value_or(opened.error()));
  }
  if (auto known = check_host_key(connection->session(), address); !known) return known.error();
  return connection;
}

enum class Login { accepted, refused, incomplete, hung_up, broken };

// Offers keys from the front of the queue, and removes them from it.
Login offer_keys(ssh_session session, const Address& address, std::deque<Credential>& keys) {
  Login failure = Login::refused;
  for (bool is_first = true; !keys.empty(); is_first = false) {
    const Credential key = std::move(keys.front());
    keys.pop_front();
    const int outcome = offer(session, address, key);
    if (outcome == SSH_AUTH_SUCCESS) {
      login_memory().set_accepted_key(address, key.public_key);
      return Login::accepted;
    }
    // libssh 0.11 reports the disconnect at MaxAuthTries as a denial.
    if (outcome == SSH_AUTH_DENIED && !is_intact(session)) return Login::hung_up;
    if (outcome == SSH_AUTH_PARTIAL) {
      failure = Login::incomplete;
    } else if (outcome != SSH_AUTH_DENIED) {
      // libssh has no code for a disconnect by the server.
      const bool is_deliberate = std::string_view(ssh_get_error(session)).starts_with("Received SSH_MSG_DISCONNECT");
      return is_first && !is_deliberate ? Login::broken : Login::hung_up;
    }
    const auto methods = static_cast<unsigned>(ssh_userauth_list(session, nullptr));
    if (methods != 0 && (methods & SSH_AUTH_METHOD_PUBLICKEY) == 0) return Login::incomplete;
  }
  return failure;
}

Error refused_keys(const Address& address) {
  std::string keys = "any key of ssh-agent or ~/.ssh";
  if (address.identities_only) keys = "any key of IdentityFile, and IdentitiesOnly excludes the others";
  if (!address.key.empty()) keys = "the key " + address.key.string();
  return Error::bad_input(address.to_string() + ": refused key: the server does not accept " + keys,
                          "add the public key to ~/.ssh/authorized_keys on the node, or name another key or user");
}

// Since 9.8, sshd charges a failed login 5 s by default, and shuts the client out once the charges add up to 15 s.
void wait_out_penalty(ssh_session session) {
  if (ssh_get_openssh_version(session) >= SSH_VERSION_INT(9, 8, 0))
    std::this_thread::sleep_for(std::chrono::seconds(5));
}

bool is_same_socket(const Descriptor& socket, int other) {
  struct stat first{}, second{};
  return ::fstat(socket.get(), &first) == 0 && ::fstat(other, &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

}  // namespace

Result<void> Connection::open(const Address& address) {
  session_.reset(ssh_new());
  if (!session_) return Error::environment("no memory for an ssh session");
  if (!configure(session(), address))
    return Error::bad_input(std::string("unusable as an ssh address: ") + ssh_get_error(session()));
  auto socket = address.proxy_command.empty() ? connect_to(address) : proxy_.start(address);
  if (!socket) return socket.error();
  socket_ = std::move(socket).value();
  lent_socket_ = ::fcntl(socket_.get(), F_DUPFD_CLOEXEC, 0);
  if (lent_socket_ < 0) return Error::environment("cannot connect: " + errno_text(errno));
  ssh_options_set(session(), SSH_OPTIONS_FD, &lent_socket_);

  set_timeout(session(), address.connect_timeout.value_or(reply_limit(address)));
  if (ssh_connect(session()) == SSH_OK) {
    set_timeout(session(), reply_limit(address));
    return {};
  }
  const std::string reason = ssh_get_error(session());
  if (reason.starts_with("kex error"))
    return Error::bad_input("cannot connect: " + escape_controls(reason),
                            "let its sshd use an algorithm that libssh has");
  if (address.proxy_command.empty()) return Error::environment("cannot connect: " + escape_controls(reason));
  const std::string errors = proxy_.errors();
  return proxy_failure(address, errors.empty() || reason.starts_with("Timeout") ? errors + "\n" + reason : errors);
}

// libssh 0.9 closes the socket that it was given, 0.10 does so only after some errors, and 0.11 hardly ever. Another
// thread may have reused the number by now, so it is closed only if it still names this socket.
Connection::~Connection() {
  session_.reset();
  if (is_same_socket(socket_, lent_socket_)) ::close(lent_socket_);
}

Connected log_in(const Address& address) {
  const auto credentials = credentials_of(address);
  if (!credentials) return credentials.error();
  if (address.refusal) return about(address, *address.refusal);
  std::deque<Credential> keys(credentials.value().begin(), credentials.value().end());
  if (keys.empty()) {
    return Error::bad_input(refused_keys(address).message + " (there is no usable one)",
                            "name a private key, or load it with ssh-add if it has a passphrase");
  }
  const auto accepted = std::ranges::find(keys, login_memory().accepted_key(address), &Credential::public_key);
  if (accepted != keys.end()) std::rotate(keys.begin(), accepted, accepted + 1);

  // sshd hangs up after MaxAuthTries keys. Those that it has not seen get one more connection.
  for (const bool is_last : {false, true}) {
    auto connection = shake_hands(address);
    // A retry would offer the refused keys again.
    if (!connection && is_last) return Error::bad_input(connection.error().message, connection.error().remedy);
    if (!connection) return connection;
    ssh_session session = connection.value()->session();
    const Login outcome = offer_keys(session, address, keys);
    if (outcome == Login::accepted) return connection;
    if (outcome == Login::broken && !is_last)
      return about(address, Error::environment("cannot authenticate: " + escape_controls(ssh_get_error(session))));
    if (outcome == Login::incomplete) {
      return about(address, Error::bad_input("refused key: the server requires a password or a further factor",
                                             "name a user who can log in with a key alone"));
    }
    if (keys.empty()) return refused_keys(address);
    if (!is_last) wait_out_penalty(session);
  }
  return about(address, Error::bad_input("refused key: the server hung up after too many keys, with " +
                                             std::to_string(keys.size()) + " not offered",
                                         "name the right one with IdentityFile, and set IdentitiesOnly yes"));
}

}  // namespace faultline::live::ssh
