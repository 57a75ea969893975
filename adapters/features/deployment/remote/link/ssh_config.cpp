// ~/.ssh/config, as OpenSSH itself reads it: `ssh -G` prints the settings for a host, and they are translated for libssh.
#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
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

// Each hop is the ProxyCommand of the next. With -J, ssh would not pass BatchMode on, and could prompt.
std::string jump_command(const std::vector<std::string>& hops, const std::string& config, const ssh::Address& to) {
  const std::string start =
      "ssh -F " + shell_word(config) + " -o BatchMode=yes -o LogLevel=info -o ServerAliveInterval=2";
  std::string command, route;
  for (const std::string& hop : hops) {
    command = fmt::format("{}{} {}", start, route, shell_word(hop.starts_with("ssh://") ? hop : "ssh://" + hop));
    route = " -o " + shell_word("ProxyCommand=" + with_literal_percents(command) + " -W '[%h]:%p'");
  }
  return command + " -W " + shell_word(fmt::format("[{}]:{}", to.host, to.port));
}

void set_route(ssh::Address& to, SshSettings& settings, const std::string& config) {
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
  if (!settings.text("knownhostscommand").empty()) settings.unsupported.emplace_back("KnownHostsCommand");
  if (settings.text("proxyusefdpass") == "yes") settings.unsupported.emplace_back("ProxyUseFdpass");
  if (settings.text("gssapiauthentication") == "yes") settings.unsupported.emplace_back("GSSAPIAuthentication");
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

// `arguments`: for `ssh`, ending in "--" and the destination.
void set_host_keys(InventoryNode& node, SshSettings& settings, std::vector<std::string> arguments,
                   const std::string& home) {
  ssh::Address& to = node.ssh;
  // OpenSSH takes its default from the home in /etc/passwd, not from $HOME.
  std::vector<std::string> files = split(settings.text("userknownhostsfile"), ' ');
  if (const std::string usual = local_account().home + "/.ssh/known_hosts";
      files.empty() || files == std::vector{usual, usual + "2"})
    files = {home + "/.ssh/known_hosts", home + "/.ssh/known_hosts2"};
  const bool is_named = !to.known_hosts.empty();
  if (is_named) files = {to.known_hosts};
  to.known_hosts = files.front();
  arguments.insert(arguments.begin(), {"-o", "UserKnownHostsFile=\"" + join(files, "\" \"") + '"'});
  for (const std::string& file : split(settings.text("globalknownhostsfile"), ' ')) files.push_back(file);
  to.host_key_alias = settings.text("hostkeyalias");
  const KnownHost known = look_up_host(to.known_name(), files);
  to.host_key_files = known.files;
  to.host_keys = known.keys;
  const std::string strictness = settings.text("stricthostkeychecking");
  if (!node.names_host_key_check && !is_named &&
      (strictness == "false" || (strictness == "accept-new" && known.keys.empty() && !known.has_authority)))
    to.check_host_key = false;
  if (!known.has_authority || !to.check_host_key) return;
  for (const std::string& option : login_options(to, home)) arguments.insert(arguments.end() - 2, {"-o", option});
  const CertificateCheck check = check_host_certificate(to, arguments);
  to.refusal = check.refusal;
  if (check.key)
    to.host_keys.insert(to.host_keys.begin(), *check.key);
  else if (!check.refusal)
    settings.unsupported.emplace_back("@cert-authority, since ssh did not accept a certificate of this host");
}

}  // namespace

Result<InventoryNode> with_ssh_config(InventoryNode node) {
  const std::string home = variable_or_empty("HOME");
  if (home.empty() || !find_program("ssh")) return node;
  std::error_code unseen;
  const bool has_config = std::filesystem::exists(home + "/.ssh/config", unseen);
  const std::string config = has_config ? home + "/.ssh/config" : "/dev/null";
  ssh::Address& to = node.ssh;
  std::vector<std::string> arguments{"-F", config, "--", to.user.empty() ? to.host : to.user + "@" + to.host};
  if (node.names_port) arguments.insert(arguments.begin(), {"-p", std::to_string(to.port)});
  std::vector<std::string> command{"ssh", "-G"};
  command.insert(command.end(), arguments.begin(), arguments.end());
  const auto said = has_config ? run_checked(command, "", "") : std::string();
  if (!said) return Error::bad_input(said.error().message, "correct " + config);
  SshSettings settings(said.value(), to.host, home);
  if (has_config) {
    if (node.address == to.host) node.address = settings.text("hostname");
    to.host = settings.text("hostname");
    to.user = settings.text("user");
    to.port = static_cast<std::uint16_t>(std::stoi(settings.text("port")));
    set_route(to, settings, config);
    set_credentials(to, settings);
  }
  set_host_keys(node, settings, arguments, home);
  to.unsupported = join(settings.unsupported, ", ");
  return node;
}

}  // namespace faultline::live::remote
