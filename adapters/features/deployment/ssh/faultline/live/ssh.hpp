// Session: one ssh connection to one node, with commands and channels of lines over it (libssh).
//
// The server's host key must be in known_hosts: an unknown or another key fails, naming the remedy, unless the check is switched off. The
// user is authenticated by the key file, or by ssh-agent and the usual key files where none is named; nothing ever asks for a password or
// a passphrase. What ssh_config says must be filled in by the caller. Keys are read, used and never shown: messages
// hold addresses, paths and fingerprints only.
//
// A connection that stays silent is given up after silence_limit: the kernel then ends it, and the call under way fails.
//
// Errors: bad_input is what another attempt would not change (host key, refused key, unreadable key file); environment may be worth one.
// Never retry after bad_input: sshd shuts out a machine whose logins keep failing.
// Thread rules: one owner thread; every call blocks, bounded by its limit or by the silence of the node. Channels go before their session.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

namespace faultline::live::ssh {

struct HostKey {
  std::string type;  // "ssh-ed25519"
  std::string key;   // in base64, or its fingerprint: "SHA256:…"
  bool is_revoked = false;
};

struct Address {
  std::string host;  // name or address
  std::uint16_t port = 22;
  std::string user;                   // empty: the one who runs this
  std::filesystem::path key;          // the only key to offer; empty: `identities` and ssh-agent
  std::filesystem::path known_hosts;  // empty: ~/.ssh/known_hosts
  bool check_host_key = true;
  std::vector<std::string> identities;  // IdentityFile; empty: default_identities()
  std::string proxy_command;            // for $SHELL, whose input and output are the connection; empty: TCP
  Duration connect_limit = std::chrono::seconds(3);  // for the connection alone; the handshake gets three times that
  Duration silence_limit = std::chrono::seconds(5);
  std::vector<std::string> certificates;  // CertificateFile; empty: KEY-cert.pub
  std::string agent;                      // the socket of ssh-agent, or "none"; empty: $SSH_AUTH_SOCK
  std::vector<HostKey> host_keys;         // consulted before known_hosts
  std::string unsupported;                // settings of ssh_config that libssh cannot follow; a failed login names them

  bool identities_only = false;             // ssh-agent only signs for `identities`, and adds no keys of its own
  std::optional<Duration> connect_timeout;  // replaces both limits of connect_limit
  std::string proxy_name;                   // "the jump host bastion"; equal for the nodes that share it
  std::string host_key_alias;
  std::vector<std::string> host_key_files;  // the known-hosts files that list a key for this host
  bool has_all_host_keys = false;           // no key beside `host_keys` is trusted
  std::optional<Error> refusal;             // OpenSSH has already been refused, so connect() does not try again

  // "root@10.0.0.1:22".
  [[nodiscard]] std::string to_string() const;
  // The host's name in known_hosts: "host", "[host]:2222" or its alias.
  [[nodiscard]] std::string known_name() const;
};

// Returns OpenSSH's ~/.ssh/id_*, whether they exist or not.
std::vector<std::string> default_identities();

// A failure of OpenSSH's `ssh` that another attempt would repeat. It exits with 255 for all, so only its log tells.
enum class Refusal { none, host_key, login, algorithms };
Refusal refusal_in(const std::string& log);
// Returns the error to report if the standard error of the address's proxy shows such a failure.
std::optional<Error> proxy_refusal(const Address& address, const std::string& errors);

struct CommandResult {
  int status = 0;              // -1: the command did not say, e.g. because a signal ended it
  std::string output, errors;  // at most 1 MiB of each
};

// A command on the node, its stdin and stdout as lines.
class Channel {
 public:
  ~Channel();
  Channel(Channel&&) noexcept;
  Channel& operator=(Channel&&) noexcept;

  // REQUIRES: no newline in it.
  Result<void> send(std::string_view line);
  // Without its newline; at most 16 MiB. The error, when the command has ended, quotes what it said on stderr.
  Result<std::string> read(Duration limit);

 private:
  friend class Session;
  struct Impl;
  explicit Channel(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

class Session {
 public:
  static Result<std::unique_ptr<Session>> connect(const Address& address);
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Runs it by the user's shell, to its end. A status other than 0 is not an error.
  Result<CommandResult> run(const std::string& command, Duration limit, std::string_view input = {});
  Result<Channel> open(const std::string& command);

 private:
  struct Impl;
  explicit Session(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace faultline::live::ssh
