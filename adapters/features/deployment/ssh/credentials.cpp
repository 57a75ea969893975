// libssh would offer all keys of ssh-agent, so it talks to a go-between that lists only the chosen one. The agent's
// protocol is that of draft-miller-ssh-agent.
#include "credentials.hpp"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <algorithm>
#include <array>
#include <cstring>
#include <thread>

#include "handles.hpp"
#include "history/base/descriptor.hpp"
#include "key_format.hpp"

namespace faultline::live::ssh {
namespace {

constexpr std::string_view list_keys = "\x0b", sign_request = "\x0d", list_of_one{"\x0c\0\0\0\1", 5};

void send_packet(int socket, std::string_view body) {
  const std::uint32_t size = htonl(static_cast<std::uint32_t>(body.size()));
  ::send(socket, &size, sizeof size, MSG_NOSIGNAL);
  ::send(socket, body.data(), body.size(), MSG_NOSIGNAL);
}

std::string receive_packet(int socket) {
  std::uint32_t size = 0;
  if (::recv(socket, &size, sizeof size, MSG_WAITALL) != sizeof size || ntohl(size) > 1 << 20) return {};
  std::string body(ntohl(size), '\0');
  return ::recv(socket, body.data(), body.size(), MSG_WAITALL) == std::ssize(body) ? body : "";
}

// Empty: there is none.
std::string agent_socket(const Address& address) {
  if (!address.agent.empty()) return address.agent == "none" ? "" : address.agent;
  const char* path = std::getenv("SSH_AUTH_SOCK");
  return path == nullptr ? "" : path;
}

std::string ask_agent(const std::string& path, std::string_view request) {
  if (path.empty()) return {};
  sockaddr_un address{.sun_family = AF_UNIX};
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  const Descriptor agent(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const timeval limit{.tv_sec = 30};
  ::setsockopt(agent.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
  if (::connect(agent.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return {};
  send_packet(agent.get(), request);
  return receive_packet(agent.get());
}

std::vector<std::string> keys_of_agent(const std::string& agent) {
  const std::string list = ask_agent(agent, list_keys);
  std::vector<std::string> keys;
  std::string_view rest = std::string_view(list).substr(std::min(list.size(), list_of_one.size()));
  // Each entry is two strings, the key and a comment.
  for (; !rest.empty(); rest = after_string(after_string(rest))) keys.emplace_back(first_string(rest));
  return keys;
}

KeyHandle key_in(const std::string& file) {
  const auto no_passphrase = [](const char*, char*, std::size_t, int, int, void*) { return -1; };
  ssh_key key = nullptr;
  return KeyHandle(
      ssh_pki_import_privkey_file(file.c_str(), nullptr, no_passphrase, nullptr, &key) == SSH_OK ? key : nullptr);
}

// An IdentityFile may be a private key, one with a passphrase, or only the public half.
Credential identity_in(const std::string& file) {
  if (const KeyHandle key = key_in(file)) return {.public_key = to_wire(key.get()), .file = file};
  return {.public_key = public_key_in(file)};
}

std::vector<std::string> identity_files(const Address& address) {
  if (!address.key.empty()) return {address.key.string()};
  return address.identities.empty() ? default_identities() : address.identities;
}

// Returns nothing if neither a file nor the agent has the private key.
std::optional<Credential> with_signer(const std::string& key, const std::vector<Credential>& identities,
                                      const std::vector<std::string>& agent_keys) {
  const auto signs = [&](const std::string& other) { return other == key || certifies(key, other); };
  const auto listed = std::ranges::find_if(agent_keys, signs);
  // libssh 0.11.0 to 0.11.3 cannot attach a certificate to an Ed25519 key from a file.
  if (listed != agent_keys.end() && is_certificate(key)) return Credential{.public_key = key, .agent_key = *listed};
  for (const Credential& identity : identities) {
    if (!identity.file.empty() && signs(identity.public_key))
      return Credential{.public_key = key, .file = identity.file};
  }
  if (listed == agent_keys.end()) return std::nullopt;
  return Credential{.public_key = key, .agent_key = *listed};
}

// The order of pubkey_prepare() in OpenSSH's sshconnect2.c: each CertificateFile, the identities that the agent has,
// the agent's other keys, and the other identities. A key may be in it twice.
std::vector<std::string> in_order_of_openssh(const Address& address, const std::vector<Credential>& identities,
                                             const std::vector<std::string>& agent_keys) {
  std::vector<std::string> keys;
  std::ranges::transform(address.certificates, std::back_inserter(keys), public_key_in);
  for (const std::string& key : agent_keys) {
    if (std::ranges::count(identities, key, &Credential::public_key) > 0) keys.push_back(key);
  }
  if (!address.identities_only && address.key.empty()) keys.insert(keys.end(), agent_keys.begin(), agent_keys.end());
  for (const Credential& identity : identities) keys.push_back(identity.public_key);
  return keys;
}

std::string reply_as_agent(const std::string& agent, const Credential& credential, std::string_view request) {
  if (!request.starts_with(sign_request))
    return std::string(list_of_one) + wire_string(credential.public_key) + wire_string("");
  const std::string data_and_flags(after_string(request.substr(sign_request.size())));
  return ask_agent(agent, std::string(sign_request) + wire_string(credential.agent_key) + data_and_flags);
}

// A blocking call would wait out its whole timeout if the server hangs up, as it does at MaxAuthTries.
int ask_if_acceptable(ssh_session session, ssh_key key, Duration limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  ssh_set_blocking(session, 0);
  int answer = ssh_userauth_try_publickey(session, nullptr, key);
  while (answer == SSH_AUTH_AGAIN && is_intact(session) && std::chrono::steady_clock::now() < until) {
    pollfd waiting{.fd = ssh_get_fd(session), .events = POLLIN, .revents = 0};
    ::poll(&waiting, 1, 20);
    answer = ssh_userauth_try_publickey(session, nullptr, key);
  }
  ssh_set_blocking(session, 1);
  return answer;
}

int sign_with_agent(ssh_session session, const std::string& agent, const Credential& credential) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return SSH_AUTH_ERROR;
  const Descriptor ours(ends[0]), theirs(ends[1]);
  const std::jthread go_between([&] {
    for (std::string request; !(request = receive_packet(ours.get())).empty();)
      send_packet(ours.get(), reply_as_agent(agent, credential, request));
  });
  ssh_set_agent_socket(session, theirs.get());
  const int outcome = ssh_userauth_agent(session, nullptr);
  ssh_set_agent_socket(session, SSH_INVALID_SOCKET);
  ::shutdown(theirs.get(), SHUT_RDWR);
  // An agent that declines to sign leaves the connection intact, and would decline on a new one too.
  return outcome == SSH_AUTH_ERROR && is_intact(session) ? SSH_AUTH_DENIED : outcome;
}

}  // namespace

std::vector<std::string> default_identities() {
  const char* home = std::getenv("HOME");
  if (home == nullptr) return {};
  const std::string start = std::string(home) + "/.ssh/id_";
  return {start + "rsa", start + "ecdsa", start + "ecdsa_sk", start + "ed25519", start + "ed25519_sk"};
}

Result<std::vector<Credential>> credentials_of(const Address& address) {
  const std::string named = address.key;
  if (!named.empty() && ::access(named.c_str(), R_OK) != 0)
    return Error::bad_input(address.to_string() + ": cannot read the key file " + named + ": " + std::strerror(errno),
                            "name a readable private key");
  std::vector<Credential> identities;
  for (const std::string& file : identity_files(address)) {
    identities.push_back(identity_in(file));
    if (address.certificates.empty()) identities.push_back({.public_key = public_key_in(file + "-cert")});
  }
  const bool needs_agent = named.empty() || identities.front().file.empty();
  const auto agent_keys = keys_of_agent(needs_agent ? agent_socket(address) : "");
  std::vector<Credential> all;
  for (const std::string& key : in_order_of_openssh(address, identities, agent_keys)) {
    if (key.empty() || std::ranges::count(all, key, &Credential::public_key) > 0) continue;
    if (const auto credential = with_signer(key, identities, agent_keys)) all.push_back(*credential);
  }
  if (named.empty() || !all.empty()) return all;
  return Error::bad_input(
      address.to_string() + ": the key file " + named + " is not a private key, or needs a passphrase",
      "with a passphrase, give it to ssh-agent first: ssh-add " + named);
}

int offer(ssh_session session, const Address& address, const Credential& credential) {
  const KeyHandle public_key = from_wire(credential.public_key);
  if (!public_key) return SSH_AUTH_DENIED;
  const int answer = ask_if_acceptable(session, public_key.get(), reply_limit(address));
  if (answer != SSH_AUTH_SUCCESS) return answer;
  if (credential.file.empty()) return sign_with_agent(session, agent_socket(address), credential);
  const KeyHandle key = key_in(credential.file);
  if (!key) return SSH_AUTH_DENIED;
  if (is_certificate(credential.public_key) && ssh_pki_copy_cert_to_privkey(public_key.get(), key.get()) != SSH_OK)
    return SSH_AUTH_DENIED;
  return ssh_userauth_publickey(session, nullptr, key.get());
}

}  // namespace faultline::live::ssh
