#include "host_keys.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <optional>
#include <sstream>

#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::remote {

KnownHost look_up_host(const std::string& name, const std::vector<std::string>& files) {
  KnownHost known;
  for (const std::string& file : files) {
    if (std::error_code unseen; !std::filesystem::is_regular_file(file, unseen)) continue;
    const auto found = run_checked({"ssh-keygen", "-F", name, "-f", file}, "", "");
    for (const std::string& line : split(found ? found.value() : "", '\n')) {
      std::istringstream words(line);
      std::string marker, hosts;
      ssh::HostKey key;
      if (line.starts_with('@')) words >> marker;
      if (line.starts_with('#') || !(words >> hosts >> key.type >> key.key)) continue;
      key.is_revoked = marker == "@revoked";
      marker == "@cert-authority" ? void(known.has_authority = true) : known.keys.push_back(key);
      if (marker.empty() && std::ranges::count(known.files, file) == 0) known.files.push_back(file);
    }
  }
  return known;
}

namespace {

// The log goes to standard output, apart from that of a jump host's ssh. ssh can open it by name only as a pipe.
Result<CommandResult> log_in_with_openssh(const ssh::Address& address, const std::vector<std::string>& arguments) {
  std::vector<std::string> command{"/bin/sh", "-c", R"("$@" | cat)", "sh", "ssh", "-v", "-aTx", "-E", "/dev/stdout"};
  for (const char* option : {"BatchMode=yes", "PreferredAuthentications=publickey", "ControlPath=none",
                             "ClearAllForwardings=yes", "FingerprintHash=sha256", "RemoteCommand=none",
                             "PermitLocalCommand=no", "UpdateHostKeys=no", "AddKeysToAgent=no"})
    command.insert(command.end(), {"-o", option});
  const Duration limit = address.connect_timeout.value_or(std::chrono::seconds(10));
  command.insert(command.end(), {"-o", "ConnectTimeout=" + std::to_string(limit / std::chrono::seconds(1))});
  command.insert(command.end(), arguments.begin(), arguments.end());
  command.emplace_back("true");
  return run_command(command, "", "", limit + std::chrono::seconds(20));
}

// What the log of `ssh -v` shows.
struct Handshake {
  std::optional<ssh::HostKey> key;  // that the host has shown; of a certificate, the key in it
  bool is_trusted = false;
  std::string complaint;
};

// ssh takes the new session keys into use only after it has verified the host's key.
Handshake handshake_in(const std::string& log) {
  constexpr std::size_t quoted_lines = 3;
  Handshake handshake;
  std::vector<std::string> complaints;
  for (std::string& line : split(log, '\n')) {
    if (line.ends_with('\r')) line.pop_back();
    for (const std::string_view start : {"debug1: Server host key: ", "debug1: Server host certificate: "}) {
      if (handshake.key || !line.starts_with(start)) continue;
      ssh::HostKey& key = handshake.key.emplace();
      std::istringstream(line.substr(start.size())) >> key.type >> key.key;
      key.type = key.type.substr(0, key.type.find("-cert-"));
      key.key = key.key.substr(0, key.key.find(','));
    }
    handshake.is_trusted = line == "debug1: SSH2_MSG_NEWKEYS received";
    if (handshake.is_trusted) break;
    if (line.empty() || line.starts_with("debug") || line.starts_with("OpenSSH_") || line.starts_with('@')) continue;
    complaints.push_back(escape_controls(line));
    if (complaints.size() > quoted_lines) complaints.erase(complaints.begin());
  }
  handshake.complaint = join(complaints, " ");
  return handshake;
}

Result<ssh::HostKey> accepted_key_in(const std::string& log) {
  const Handshake handshake = handshake_in(log);
  const ssh::Refusal refusal = ssh::refusal_in(log.substr(0, log.find("Authenticated to ")));
  if (refusal == ssh::Refusal::login)
    return Error::bad_input("refused key: the server does not accept any key that `ssh` offers",
                            "add the public key to ~/.ssh/authorized_keys on the node, or name another key or user");
  if (handshake.is_trusted && handshake.key) return *handshake.key;
  if (handshake.is_trusted)
    return Error::bad_input("`ssh` trusts it without a host key, which libssh cannot do",
                            "turn GSSAPIKeyExchange off for it");
  if (handshake.key || refusal != ssh::Refusal::none)
    return Error::bad_input("`ssh` does not trust its host key: " + handshake.complaint,
                            "log in to it with `ssh` and verify its key, or renew its key or certificate");
  return Error::environment("cannot connect: " + handshake.complaint,
                            "check that the node is up and its sshd listens there");
}

}  // namespace

Result<ssh::HostKey> host_key_accepted_by_openssh(const ssh::Address& address,
                                                  const std::vector<std::string>& arguments) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, ssh::HostKey> accepted;
  static std::map<std::string, Error> refusing_proxies;
  const std::lock_guard lock(mutex);
  if (accepted.contains(arguments)) return accepted.at(arguments);
  if (refusing_proxies.contains(address.proxy_name)) return refusing_proxies.at(address.proxy_name);

  const auto ran = log_in_with_openssh(address, arguments);
  if (!ran) return ran.error();
  auto key = accepted_key_in(ran.value().output);
  if (key) {
    accepted.emplace(arguments, key.value());
  } else if (const auto refusal =
                 address.proxy_command.empty() ? std::nullopt : ssh::proxy_refusal(address, ran.value().errors)) {
    return refusing_proxies.emplace(address.proxy_name, *refusal).first->second;
  }
  return key;
}

}  // namespace faultline::live::remote
