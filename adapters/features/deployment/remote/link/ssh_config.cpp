// The user's and the system's ssh_config, as OpenSSH itself reads them: `ssh -G` prints the settings for a host, and they
// are translated for libssh.
#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>

#include <faultline/live/leftovers.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/fnv.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "host_keys.hpp"
#include "node_link.hpp"

namespace faultline::live::remote {
namespace {

std::string variable_or_empty(const std::string& name) {
  const char* value = std::getenv(name.c_str());
  return value == nullptr ? "" : value;
}

struct LocalAccount {
  std::string name, home;
};

LocalAccount local_account() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(::getuid(), &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? LocalAccount() : LocalAccount{found->pw_name, found->pw_dir};
}

// The output of `ssh -G` for one host.
class SshSettings {
 public:
  SshSettings(const std::string& output, const std::string& alias, const std::string& home) : home_(home) {
    for (const std::string& line : split(output, '\n'))
      values_[line.substr(0, line.find(' '))].push_back(line.substr(line.find(' ') + 1));
    std::array<char, 256> buffer{};
    ::gethostname(buffer.data(), buffer.size() - 1);
    const std::string machine = buffer.data();
    tokens_ = {{'%', "%"},
               {'d', home},
               {'h', text("hostname")},
               {'i', std::to_string(::getuid())},
               {'k', text("hostkeyalias").empty() ? alias : text("hostkeyalias")},
               {'L', machine.substr(0, machine.find('.'))},
               {'l', machine},
               {'n', alias},
               {'p', text("port")},
               {'r', text("user")},
               {'u', local_account().name}};
  }

  [[nodiscard]] std::string text(const std::string& name) const {
    return values_.contains(name) ? values_.at(name).front() : "";
  }

  // With its tokens expanded; see TOKENS in ssh_config(5). `is_path`: also `~` and ${VARIABLE}.
  std::vector<std::string> expanded(const std::string& setting, bool is_path) {
    const std::string name = lower_case(setting);
    std::vector<std::string> all;
    for (const std::string& value : values_.contains(name) ? values_.at(name) : std::vector<std::string>()) {
      const bool is_at_home = is_path && value.starts_with("~/");
      std::string& result = all.emplace_back(is_at_home ? home_ : "");
      for (std::size_t at = is_at_home ? 1 : 0; at < value.size(); ++at) {
        if (const std::size_t end = value.find('}', at);
            is_path && value.compare(at, 2, "${") == 0 && end != value.npos) {
          result += variable_or_empty(value.substr(at + 2, end - at - 2));
          at = end;
        } else if (value[at] != '%') {
          result += value[at];
        } else if (tokens_.contains(value[++at])) {
          result += tokens_.at(value[at]);
        } else {
          unsupported.push_back(fmt::format("{} in {}", escape_controls(value.substr(at - 1, 2)), setting));
        }
      }
    }
    return all;
  }

  std::vector<std::string> unsupported;

 private:
  std::string home_;
  std::map<std::string, std::vector<std::string>> values_;
  std::map<char, std::string> tokens_;
};

// ssh expands the tokens in the values of its options.
std::string with_literal_percents(const std::string& command) {
  std::string escaped;
  for (const char c : command) escaped.append(c == '%' ? 2 : 1, c);
  return escaped;
}

// The arguments for a hop of ProxyJump, `[user@]host[:port]` or a URL. A URL could not have an `@` in its user.
std::string destination_of(std::string hop) {
  if (hop.starts_with("ssh://")) return "-- " + shell_word(hop);
  std::string options;
  if (const std::size_t at = hop.rfind('@'); at != std::string::npos) {
    options += "-l " + shell_word(hop.substr(0, at)) + " ";
    hop.erase(0, at + 1);
  }
  if (const std::size_t colon = hop.rfind(':'); colon != std::string::npos && !hop.ends_with(']')) {
    options += "-p " + shell_word(hop.substr(colon + 1)) + " ";
    hop.erase(colon);
  }
  if (hop.starts_with('[') && hop.ends_with(']')) hop = hop.substr(1, hop.size() - 2);
  return options + "-- " + shell_word(hop);
}

// Each hop is the ProxyCommand of the next. With -J, ssh would not pass BatchMode on, and could prompt.
std::string jump_command(const std::vector<std::string>& hops, const std::vector<std::string>& config,
                         const ssh::Address& to) {
  std::string start = "ssh";
  for (const std::string& word : config) start += " " + shell_word(word);
  start += " -o BatchMode=yes -o LogLevel=info -o ServerAliveInterval=2";
  std::string route;
  for (std::size_t hop = 0; hop + 1 < hops.size(); ++hop) {
    route = " -o " + shell_word(fmt::format("ProxyCommand={} -W '[%h]:%p' {}", with_literal_percents(start + route),
                                            with_literal_percents(destination_of(hops[hop]))));
  }
  return fmt::format("{}{} -W {} {}", start, route, shell_word(fmt::format("[{}]:{}", to.host, to.port)),
                     destination_of(hops.back()));
}

void set_route(ssh::Address& to, SshSettings& settings, const std::vector<std::string>& config) {
  const auto jumps = settings.expanded("ProxyJump", false), commands = settings.expanded("ProxyCommand", false);
  if (!jumps.empty()) {
    const std::vector<std::string> hops = split(jumps.front(), ',');
    to.proxy_command = jump_command(hops, config, to);
    to.proxy_name = (hops.size() == 1 ? "the jump host " : "the jump hosts ") + join(hops, ", ");
  } else if (!commands.empty()) {
    to.proxy_command = commands.front();
    to.proxy_name = "the ProxyCommand `" + settings.text("proxycommand") + "`";
  }
  // It is "none" if it is not set.
  const auto timeout = parse_duration(settings.text("connecttimeout") + "s");
  if (timeout && timeout.value() > Duration::zero())
    to.connect_timeout = std::min<Duration>(timeout.value(), std::chrono::days(1));
}

void set_credentials(ssh::Address& to, SshSettings& settings) {
  to.identities = settings.expanded("IdentityFile", true);
  to.identities_only = settings.text("identitiesonly") == "yes";
  to.certificates = settings.expanded("CertificateFile", true);
  for (const std::string& agent : settings.expanded("IdentityAgent", true)) {
    if (agent != "SSH_AUTH_SOCK") to.agent = agent.starts_with('$') ? variable_or_empty(agent.substr(1)) : agent;
  }
  if (!settings.text("pkcs11provider").empty()) settings.unsupported.emplace_back("PKCS11Provider (use ssh-add -s)");
  if (settings.text("proxyusefdpass") == "yes") settings.unsupported.emplace_back("ProxyUseFdpass");
  // Many distributions turn it on for everybody.
  if (settings.text("gssapiauthentication") == "yes" && !variable_or_empty("KRB5CCNAME").empty())
    settings.unsupported.emplace_back("GSSAPIAuthentication");
}

// The options with which `ssh` takes the same route and keys as libssh.
std::vector<std::string> login_options(const ssh::Address& to, const std::string& home) {
  std::vector<std::string> options, keys;
  if (!to.proxy_command.empty()) options.push_back("ProxyCommand=" + with_literal_percents(to.proxy_command));
  if (!to.key.empty()) {
    options.emplace_back("IdentitiesOnly=yes");
    keys = {to.key.string()};
  } else if (home != local_account().home) {
    // OpenSSH would look for them in the home of /etc/passwd.
    keys = to.identities.empty() ? ssh::default_identities() : to.identities;
  }
  for (const std::string& key : keys) options.push_back("IdentityFile=\"" + with_literal_percents(key) + '"');
  return options;
}

// Whether a setting adds to the rule that a host is trusted if its key is listed.
bool has_further_trust_settings(const SshSettings& settings) {
  static const SshSettings defaults = [] {
    const auto said = run_checked({"ssh", "-G", "-F", "/dev/null", "host"}, "", "");
    return SshSettings(said ? said.value() : "", "", "");
  }();
  constexpr std::array names{"revokedhostkeys",   "knownhostscommand", "verifyhostkeydns",
                             "hostkeyalgorithms", "requiredrsasize",   "nohostauthenticationforlocalhost"};
  return settings.text("checkhostip") == "yes" ||
         std::ranges::any_of(names, [&](const char* name) { return settings.text(name) != defaults.text(name); });
}

std::vector<std::string> known_hosts_of_user(const SshSettings& settings, const std::string& home) {
  std::vector<std::string> files = split(settings.text("userknownhostsfile"), ' ');
  if (files.empty() || files.front() == "none") return {"/dev/null"};
  // OpenSSH takes its default from the home in /etc/passwd, not from $HOME.
  const std::string usual = local_account().home + "/.ssh/known_hosts";
  if (home != local_account().home && files == std::vector{usual, usual + "2"})
    files.insert(files.begin(), {home + "/.ssh/known_hosts", home + "/.ssh/known_hosts2"});
  return files;
}

// The value of StrictHostKeyChecking where nobody can be asked.
std::string strictness_of(const InventoryNode& node, const SshSettings& settings) {
  if (!node.ssh.check_host_key) return "no";
  if (node.names_host_key_check || !node.ssh.known_hosts.empty()) return "yes";
  const std::string setting = settings.text("stricthostkeychecking");
  if (setting == "false") return "no";
  return setting == "accept-new" ? setting : "yes";
}

// Whether the keys that are listed under the host's name settle what ssh would do.
bool do_listed_keys_suffice(const KnownHost& known, const ssh::Address& to, const std::string& strictness,
                            const std::vector<std::string>& files) {
  if (strictness == "no") return true;
  if (known.has_authority) return false;
  if (strictness == "accept-new" && known.files.empty() && !known.keys.empty()) return false;
  if (to.known_name() == lower_case(to.host) || !to.host_key_alias.empty()) return true;
  // ssh may also look for the host without its port.
  const KnownHost without_port = look_up_host(lower_case(to.host), files);
  const auto is_listed = [&](const ssh::HostKey& key) {
    return std::ranges::contains(known.keys, key.key, &ssh::HostKey::key);
  };
  return !without_port.has_authority && std::ranges::all_of(without_port.keys, is_listed);
}

// `arguments`: for `ssh`, ending in "--" and the destination.
void set_host_keys(InventoryNode& node, const SshSettings& settings, std::vector<std::string> arguments,
                   const std::string& home) {
  ssh::Address& to = node.ssh;
  const std::string strictness = strictness_of(node, settings);
  std::vector<std::string> files =
      to.known_hosts.empty() ? known_hosts_of_user(settings, home) : std::vector{to.known_hosts.string()};
  to.known_hosts = files.front();
  // ssh records a new key in the first file.
  arguments.insert(arguments.begin(),
                   {"-o", "StrictHostKeyChecking=" + strictness, "-o",
                    "UserKnownHostsFile=/dev/null \"" + with_literal_percents(join(files, "\" \"")) + '"'});
  for (const std::string& file : split(settings.text("globalknownhostsfile"), ' ')) files.push_back(file);
  to.host_key_alias = settings.text("hostkeyalias");
  const KnownHost known = look_up_host(to.known_name(), files);
  to.host_key_files = known.files;
  to.has_all_host_keys = true;
  if (!has_further_trust_settings(settings) && do_listed_keys_suffice(known, to, strictness, files)) {
    to.host_keys = known.keys;
    to.check_host_key = strictness == "yes" || (strictness == "accept-new" && !known.keys.empty());
    return;
  }
  for (const std::string& option : login_options(to, home)) arguments.insert(arguments.end() - 2, {"-o", option});
  to.check_host_key = true;
  if (const auto key = host_key_accepted_by_openssh(to, arguments)) {
    to.host_keys = {key.value()};
  } else {
    to.refusal = key.error();
  }
}

// The arguments with which ssh reads the user's and the system's settings. By itself it does not look at $HOME, and -F
// takes one file only.
Result<std::vector<std::string>> configuration_arguments(const std::string& home) {
  const std::string own = home + "/.ssh/config", usual = local_account().home + "/.ssh/config";
  std::error_code ignored;
  if (own == usual || !std::filesystem::exists(own, ignored)) return std::vector<std::string>();
  const auto directory = leftovers_directory();
  if (!directory) return directory.error();
  const std::filesystem::path file = directory.value() / fmt::format("ssh_config-{:x}", fnv1a(home));
  std::filesystem::create_directories(directory.value(), ignored);
  const auto written = write_file(file, fmt::format("Include \"{}\" \"{}\" /etc/ssh/ssh_config\n", own, usual));
  if (!written) return written.error();
  return std::vector<std::string>{"-F", file.string()};
}

// libssh alone would take a revoked key.
Result<InventoryNode> without_openssh(InventoryNode node, const std::string& home) {
  const std::string own = node.ssh.known_hosts.empty() ? home + "/.ssh/known_hosts" : node.ssh.known_hosts.string();
  for (const std::string& file :
       std::vector<std::string>{own, "/etc/ssh/ssh_known_hosts", home + "/.ssh/config", "/etc/ssh/ssh_config"}) {
    const auto text = read_file(file);
    if (text && (text.value().contains("@revoked") || lower_case(text.value()).contains("revokedhostkeys")))
      return Error::environment(file + " revokes host keys, which only `ssh` can check", "install openssh-client");
  }
  return node;
}

}  // namespace

Result<InventoryNode> with_ssh_config(InventoryNode node) {
  const std::string home = variable_or_empty("HOME").empty() ? local_account().home : variable_or_empty("HOME");
  if (!find_program("ssh")) return without_openssh(std::move(node), home);
  const auto config = configuration_arguments(home);
  if (!config) return config.error();
  ssh::Address& to = node.ssh;
  std::vector<std::string> arguments = config.value();
  if (node.names_port) arguments.insert(arguments.end(), {"-p", std::to_string(to.port)});
  arguments.insert(arguments.end(), {"--", to.user.empty() ? to.host : to.user + "@" + to.host});
  std::vector<std::string> command{"ssh", "-G"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const auto said = run_checked(command, "", "");
  if (!said) return Error::bad_input(said.error().message, "correct the inventory, or the configuration of ssh");
  SshSettings settings(said.value(), to.host, home);
  if (node.address == to.host) node.address = settings.text("hostname");
  to.host = settings.text("hostname");
  to.user = settings.text("user");
  to.port = static_cast<std::uint16_t>(std::stoi(settings.text("port")));
  set_route(to, settings, config.value());
  set_credentials(to, settings);
  set_host_keys(node, settings, arguments, home);
  to.unsupported = join(settings.unsupported, ", ");
  return node;
}

}  // namespace faultline::live::remote
