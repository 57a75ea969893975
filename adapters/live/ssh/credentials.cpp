// Keys, a few at a time. libssh would offer all of an agent's at once, and servers hang up after six; so it talks to a go-between that
// lists three. The agent's protocol is that of draft-miller-ssh-agent.
#include <arpa/inet.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <array>
#include <cstring>
#include <thread>

#include "handles.hpp"
#include "history/base/descriptor.hpp"

namespace faultline::live::ssh {
namespace {

constexpr std::string_view list_keys = "\x0b", no_keys{"\x0c\0\0\0\0", 5};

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

// Each is two strings, key and comment.
void add_keys_of_agent(std::vector<Credential>& all, const std::string& agent) {
  const std::string list = ask_agent(agent, list_keys);
  const auto behind = [&](std::size_t at) {
    std::uint32_t size = 0;
    list.copy(reinterpret_cast<char*>(&size), sizeof size, std::min(at, list.size()));
    return at + sizeof size + ntohl(size);
  };
  for (std::size_t at = no_keys.size(), n = 0; at < list.size(); at = behind(behind(at))) {
    if (n++ % 3 == 0) all.push_back({.of_agent = std::string(no_keys), .agent = agent});
    ++all.back().of_agent.append(list, at, behind(behind(at)) - at)[no_keys.size() - 1];
  }
}

KeyHandle key_in(const std::string& file) {
  const auto no_passphrase = [](const char*, char*, std::size_t, int, int, void*) { return -1; };
  ssh_key key = nullptr;
  return KeyHandle(
      ssh_pki_import_privkey_file(file.c_str(), nullptr, no_passphrase, nullptr, &key) == SSH_OK ? key : nullptr);
}

// False if the file holds no certificate.
bool attach_certificate(ssh_key key, const std::string& file) {
  ssh_key certificate = nullptr;
  if (key == nullptr || ssh_pki_import_cert_file(file.c_str(), &certificate) != SSH_OK) return false;
  const KeyHandle owned(certificate);
  return ssh_pki_copy_cert_to_privkey(certificate, key) == SSH_OK;
}

// The server checks the signature against the certificate, so a certificate of another key is only refused.
void add_key_file(std::vector<Credential>& all, const std::string& file, std::vector<std::string> certificates) {
  if (!key_in(file)) return;
  certificates.push_back(file + "-cert.pub");
  for (const std::string& certificate : certificates) {
    if (attach_certificate(key_in(file).get(), certificate)) all.push_back({.file = file, .certificate = certificate});
  }
  all.push_back({file});
}

}  // namespace

Result<std::vector<Credential>> credentials_of(const Address& address) {
  const std::string named = address.key;
  if (!named.empty() && ::access(named.c_str(), R_OK) != 0)
    return Error::bad_input(address.to_string() + ": cannot read the key file " + named + ": " + std::strerror(errno),
                            "name a readable private key");
  std::vector<std::string> files = named.empty() ? address.identities : std::vector{named};
  if (const char* home = std::getenv("HOME"); files.empty() && home != nullptr) {
    for (const char* kind : {"ed25519", "ecdsa", "rsa"}) files.push_back(std::string(home) + "/.ssh/id_" + kind);
  }
  std::vector<Credential> all;
  for (const std::string& file : files) add_key_file(all, file, address.certificates);
  if (named.empty() || all.empty()) add_keys_of_agent(all, agent_socket(address));
  if (named.empty() || !all.empty()) return all;
  return Error::bad_input(
      address.to_string() + ": the key file " + named + " is not a private key, or needs a passphrase",
      "with a passphrase, give it to ssh-agent first: ssh-add " + named);
}

int offer(ssh_session session, const Credential& credential) {
  if (!credential.file.empty()) {
    const KeyHandle key = key_in(credential.file);
    if (!credential.certificate.empty() && !attach_certificate(key.get(), credential.certificate))
      return SSH_AUTH_DENIED;
    return ssh_userauth_publickey(session, nullptr, key.get());
  }
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0) return SSH_AUTH_ERROR;
  const Descriptor ours(ends[0]), theirs(ends[1]);
  const std::jthread go_between([&] {
    for (std::string request; !(request = receive_packet(ours.get())).empty();)
      send_packet(ours.get(), request == list_keys ? credential.of_agent : ask_agent(credential.agent, request));
  });
  ssh_set_agent_socket(session, theirs.get());
  const int outcome = ssh_userauth_agent(session, nullptr);
  ssh_set_agent_socket(session, SSH_INVALID_SOCKET);
  ::shutdown(theirs.get(), SHUT_RDWR);
  return outcome;
}

}  // namespace faultline::live::ssh
