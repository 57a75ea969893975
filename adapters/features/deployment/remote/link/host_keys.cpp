#include "host_keys.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <sstream>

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
  for (const char* option : {"BatchMode=yes", "StrictHostKeyChecking=yes", "PreferredAuthentications=publickey",
                             "ControlPath=none", "ClearAllForwardings=yes", "FingerprintHash=sha256",
                             "RemoteCommand=none", "PermitLocalCommand=no", "UpdateHostKeys=no", "AddKeysToAgent=no"})
    command.insert(command.end(), {"-o", option});
  const Duration limit = address.connect_timeout.value_or(std::chrono::seconds(10));
  command.insert(command.end(), {"-o", "ConnectTimeout=" + std::to_string(limit / std::chrono::seconds(1))});
  command.insert(command.end(), arguments.begin(), arguments.end());
  command.emplace_back("true");
  return run_command(command, "", "", limit + std::chrono::seconds(20));
}

std::optional<Error> refusal_by_node(const ssh::Address& address, const std::string& log) {
  const ssh::Refusal refusal = ssh::refusal_in(log.substr(0, log.find("Authenticated to ")));
  // If the host has a listed key, libssh's own connection finds out whether that has changed or is revoked.
  if (refusal == ssh::Refusal::host_key && address.host_keys.empty()) {
    return Error::bad_input("unknown host key: it has no valid certificate of a @cert-authority, and is not in " +
                                address.known_hosts.string(),
                            "renew the host's certificate, or log in to it with `ssh` and verify its key");
  }
  if (refusal != ssh::Refusal::login) return std::nullopt;
  return Error::bad_input("refused key: the server does not accept any key that `ssh` offers",
                          "add the public key to ~/.ssh/authorized_keys on the node, or name another key or user");
}

std::optional<ssh::HostKey> certified_key_in(const std::string& log) {
  std::optional<ssh::HostKey> shown;
  for (const std::string& line : split(log, '\n')) {
    constexpr std::string_view certificate = "debug1: Server host certificate: ";
    if (!shown && line.starts_with(certificate)) {
      ssh::HostKey& key = shown.emplace();
      std::istringstream(line.substr(certificate.size())) >> key.type >> key.key;
      key.type = key.type.substr(0, key.type.find("-cert-"));
      key.key = key.key.substr(0, key.key.find(','));
    }
    if (line.starts_with("debug1: Host '") && line.find("' is known and matches the ") != line.npos) return shown;
  }
  return std::nullopt;
}

}  // namespace

CertificateCheck check_host_certificate(const ssh::Address& address, const std::vector<std::string>& arguments) {
  static std::mutex mutex;
  static std::map<std::vector<std::string>, ssh::HostKey> certified;
  static std::map<std::string, Error> refusing_proxies;
  const std::lock_guard lock(mutex);
  if (certified.contains(arguments)) return {.key = certified.at(arguments)};
  if (refusing_proxies.contains(address.proxy_name)) return {.refusal = refusing_proxies.at(address.proxy_name)};

  const auto ran = log_in_with_openssh(address, arguments);
  if (!ran) return {};
  CertificateCheck check{certified_key_in(ran.value().output), refusal_by_node(address, ran.value().output)};
  if (check.refusal) return check;
  if (check.key) {
    certified.emplace(arguments, *check.key);
  } else if (!address.proxy_command.empty()) {
    check.refusal = ssh::proxy_refusal(address, ran.value().errors);
    if (check.refusal) refusing_proxies.emplace(address.proxy_name, *check.refusal);
  }
  return check;
}

}  // namespace faultline::live::remote
