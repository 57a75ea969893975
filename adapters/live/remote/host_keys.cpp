#include "host_keys.hpp"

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
    }
  }
  return known;
}

// The log goes to standard output, apart from that of a jump host's ssh. ssh can open it by name only as a pipe.
std::optional<ssh::HostKey> certified_host_key(const std::vector<std::string>& arguments) {
  std::vector<std::string> command{"/bin/sh", "-c", R"("$@" | cat)", "sh", "ssh", "-v", "-T", "-E", "/dev/stdout"};
  for (const char* option :
       {"BatchMode=yes", "StrictHostKeyChecking=yes", "PreferredAuthentications=none", "ControlPath=none",
        "ClearAllForwardings=yes", "FingerprintHash=sha256", "ConnectTimeout=10"})
    command.insert(command.end(), {"-o", option});
  command.insert(command.end(), arguments.begin(), arguments.end());
  const auto ran = run_command(command, "", "", std::chrono::seconds(30));
  std::optional<ssh::HostKey> shown;
  for (const std::string& line : split(ran ? ran.value().output : "", '\n')) {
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

}  // namespace faultline::live::remote
