// ~/.ssh/config, as OpenSSH itself reads it.
#include <fmt/format.h>

#include "adapters/live/local/spawn.hpp"
#include "history/base/phrases.hpp"
#include "node_link.hpp"

namespace faultline::live::remote {

Result<InventoryNode> with_ssh_config(InventoryNode node) {
  const char* home = std::getenv("HOME");
  const std::string config = fmt::format("{}/.ssh/config", home == nullptr ? "" : home);
  if (std::error_code unseen; home == nullptr || !std::filesystem::exists(config, unseen) || !find_program("ssh"))
    return node;
  ssh::Address& to = node.ssh;
  const auto said =
      run_checked({"ssh", "-G", "-F", config, "--", to.user.empty() ? to.host : to.user + "@" + to.host}, "", "");
  if (!said) return Error::bad_input(said.error().message, "correct " + config);
  std::map<std::string, std::string> option;
  for (const std::string& line : split(said.value(), '\n')) {
    const std::string name = line.substr(0, line.find(' ')), text = option[name] = line.substr(line.find(' ') + 1);
    if (name == "identityfile") to.identities.push_back(text.starts_with("~/") ? home + text.substr(1) : text);
  }
  if (node.address == to.host) node.address = option["hostname"];
  to.host = option["hostname"];
  to.user = option["user"];
  if (!node.names_port) to.port = static_cast<std::uint16_t>(std::stoi(option["port"]));
  // OpenSSH takes its default from the home in /etc/passwd, not from $HOME.
  if (const std::string& files = option["userknownhostsfile"];
      to.known_hosts.empty() && !files.ends_with("known_hosts2"))
    to.known_hosts = files.substr(0, files.find(' '));
  to.proxy_command = option["proxycommand"];
  if (const std::string& jumps = option["proxyjump"]; !jumps.empty()) {
    const std::size_t last = jumps.rfind(',') + 1;
    to.proxy_command = fmt::format(
        "ssh -F {} -o BatchMode=yes -o LogLevel=error -o ServerAliveInterval=2 {} -W {} {}", shell_quoted(config),
        last == 0 ? "" : "-J " + shell_quoted(jumps.substr(0, last - 1)),
        shell_quoted(fmt::format("[{}]:{}", to.host, to.port)), shell_quoted("ssh://" + jumps.substr(last)));
  }
  return node;
}

}  // namespace faultline::live::remote
