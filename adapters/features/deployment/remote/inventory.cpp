#include <faultline/live/inventory.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/toml_table.hpp"

namespace faultline::live::remote {
namespace {

namespace fs = std::filesystem;

std::string with_home(const std::string& path) {
  if (!path.starts_with("~/")) return path;
  const char* home = std::getenv("HOME");
  return (home == nullptr ? std::string("~") : std::string(home)) + path.substr(1);
}

bool is_name(std::string_view text, std::string_view also) {
  return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || also.find(c) != std::string_view::npos;
  });
}

// The names in braces.
std::vector<std::string> placeholders(const std::string& text) {
  std::vector<std::string> names;
  for (std::size_t at = 0; (at = text.find('{', at)) != std::string::npos; ++at) {
    const auto end = text.find('}', at);
    if (end != std::string::npos) names.push_back(text.substr(at + 1, end - at - 1));
  }
  return names;
}

class InventoryReader {
 public:
  explicit InventoryReader(const fs::path& file) { inventory_.file = file; }

  Inventory read(TomlTable top) {
    read_nodes(top.table("nodes"), read_node(top, {}));
    inventory_.state = path(top, "state", inventory_.state);
    if (inventory_.state.starts_with("~/")) inventory_.state.erase(0, 2);
    inventory_.time_to_live = top.duration("time-to-live", inventory_.time_to_live);
    if (inventory_.time_to_live < std::chrono::seconds(1))
      top.complain("time-to-live", "time-to-live: expected at least 1s");
    TomlTable targets = top.table("targets");
    for (const std::string& name : targets.keys()) inventory_.targets[name] = read_target(targets.table(name));
    return inventory_;
  }

 private:
  static std::string text(TomlTable& keys, std::string_view key, const std::string& otherwise = {}) {
    const toml::node* node = keys.find(key);
    if (node != nullptr && node->value_exact<std::string>() == "") keys.complain(key, fmt::format("{} is empty", key));
    return keys.verbatim(key, otherwise);
  }

  static std::uint16_t port(TomlTable& keys, std::string_view key, std::uint16_t otherwise) {
    if (keys.find(key) == nullptr) return otherwise;
    const std::int64_t number = keys.find(key)->value_exact<std::int64_t>().value_or(0);
    if (number < 1 || number > 65535) keys.complain(key, fmt::format("{}: expected a port, 1 to 65535", key));
    return static_cast<std::uint16_t>(number);
  }

  // Only paths and patterns have placeholders. In commands, braces are the shell's.
  std::string path(TomlTable& keys, std::string_view key, const std::string& otherwise = {}) const {
    std::string given = text(keys, key, otherwise);
    check_placeholders(keys, key, given);
    return given;
  }

  void check_placeholders(TomlTable& keys, std::string_view key, const std::string& given) const {
    for (const std::string& name : placeholders(given)) {
      if (name == "node" || name == "address" || name == "client-port" || name == "peer-port") continue;
      const auto lacking = std::ranges::find_if(
          inventory_.nodes, [&name](const InventoryNode& node) { return !node.variables.contains(name); });
      if (lacking == inventory_.nodes.end()) continue;
      keys.complain(key, fmt::format("{{{}}} is not one of {{node}}, {{address}}, {{client-port}}, {{peer-port}} and "
                                     "the variables of {}",
                                     escape_controls(name), lacking->name));
    }
  }

  [[nodiscard]] fs::path beside_file(const std::string& name) const {
    const fs::path given = with_home(name);
    return given.is_absolute() || given.empty() ? given : inventory_.file.parent_path() / given;
  }

  // "raftd" and "build/bin/raftd" also mean the one that was built or installed with this program.
  [[nodiscard]] fs::path to_upload(const fs::path& given) const {
    std::error_code error;
    const fs::path ours = fs::read_symlink("/proc/self/exe", error).replace_filename(given.filename());
    const bool may_be_ours = !given.has_parent_path() || given.parent_path() == "build/bin";
    return may_be_ours && !fs::exists(beside_file(given), error) && fs::exists(ours, error) ? ours : beside_file(given);
  }

  // No message repeats a value.
  static void read_variables(TomlTable variables, bool are_secret, InventoryNode& node) {
    constexpr std::size_t shortest_secret = 4;
    for (const std::string& name : variables.keys()) {
      const std::string& value = node.variables[name] = variables.verbatim(name);
      if (!is_name(name, "_") || name.starts_with("FAULTLINE_"))
        variables.complain(name, fmt::format("'{}' cannot be the name of a variable", escape_controls(name)));
      if (!are_secret) continue;
      if (value.size() < shortest_secret)
        variables.complain(name, escape_controls(name) + ": too short to be masked; use at least 4 characters");
      node.secrets.push_back(value);
    }
  }

  // The top of the file has the defaults of these keys.
  [[nodiscard]] InventoryNode read_node(TomlTable& keys, InventoryNode node) const {
    node.ssh.user = text(keys, "user", node.ssh.user);
    if (keys.find("key") != nullptr) node.ssh.key = beside_file(text(keys, "key"));
    if (keys.find("known-hosts") != nullptr) node.ssh.known_hosts = beside_file(text(keys, "known-hosts"));
    node.ssh.check_host_key = keys.flag("check-host-key", node.ssh.check_host_key);
    node.ssh.port = port(keys, "port", node.ssh.port);
    node.sudo = keys.flag("sudo", node.sudo);
    node.settable_clock = keys.flag("settable-clock", node.settable_clock);
    node.client_port = port(keys, "client-port", node.client_port);
    node.peer_port = port(keys, "peer-port", node.peer_port);
    node.names_host_key_check |= keys.find("check-host-key") != nullptr;
    node.names_port |= keys.find("port") != nullptr;
    node.names_client_port |= keys.find("client-port") != nullptr;
    node.names_peer_port |= keys.find("peer-port") != nullptr;
    read_variables(keys.table("secrets"), true, node);
    read_variables(keys.table("variables"), false, node);
    return node;
  }

  void read_nodes(TomlTable nodes, const InventoryNode& defaults) {
    std::vector<std::string> names = nodes.keys();
    if (names.empty()) nodes.complain("", "there are no nodes: write [nodes.n1] with address = \"10.0.0.1\"");
    std::ranges::stable_sort(names, [&nodes](const std::string& a, const std::string& b) {
      return nodes.find(a)->source().begin < nodes.find(b)->source().begin;
    });
    for (const std::string& name : names) {
      TomlTable keys = nodes.table(name);
      InventoryNode node = read_node(keys, defaults);
      node.name = name;
      node.address = text(keys, "address");
      node.ssh.host = text(keys, "ssh-address", node.address);
      if (!is_name(name, "-_")) nodes.complain(name, "the name of a node has only letters, digits, - and _");
      if (node.address.empty()) {
        nodes.complain(name, "this node has no address; write address = \"10.0.0.1\"");
      } else if (std::ranges::count(inventory_.nodes, node.address, &InventoryNode::address) > 0) {
        keys.complain("address", "another node has this address too; faults identify nodes by their addresses");
      }
      inventory_.nodes.push_back(std::move(node));
    }
  }

  [[nodiscard]] std::vector<std::string> log_files(TomlTable& keys) const {
    const toml::node* given = keys.find("log-files");
    if (given == nullptr) return {};
    std::vector<std::string> files;
    if (const toml::array* list = given->as_array()) {
      for (const toml::node& file : *list) files.push_back(file.value_or(std::string()));
    }
    if (!given->is_array() || std::ranges::count(files, "") > 0)
      keys.complain("log-files", "log-files: expected a list of paths");
    for (const std::string& file : files) check_placeholders(keys, "log-files", file);
    return files;
  }

  [[nodiscard]] InventoryTarget read_target(TomlTable keys) const {
    InventoryTarget target{.binary = path(keys, "binary"),
                           .upload = text(keys, "upload"),
                           .setup = text(keys, "setup"),
                           .teardown = text(keys, "teardown"),
                           .start = text(keys, "start"),
                           .stop = text(keys, "stop"),
                           .kill = text(keys, "kill"),
                           .pid_file = path(keys, "pid-file"),
                           .pattern = path(keys, "pattern"),
                           .data_directory = path(keys, "data-directory"),
                           .log_files = log_files(keys),
                           .takes_over = keys.flag("takes-over")};
    if (!target.upload.empty()) target.upload = to_upload(target.upload);
    const bool finds_process = !target.pid_file.empty() || !target.pattern.empty();
    if (target.takes_over && (target.data_directory.empty() || target.stop.empty() || !finds_process))
      keys.complain("", "takes-over needs start, stop, data-directory, and pid-file or pattern");
    if (!target.binary.empty() && !target.upload.empty())
      keys.complain("", "give either binary (on the node) or upload (from this machine), not both");
    if (!target.pid_file.empty() && !target.pattern.empty())
      keys.complain("", "give either pid-file or pattern, not both");
    if (target.start.empty() && (!target.stop.empty() || !target.kill.empty() || finds_process))
      keys.complain("", "stop, kill, pid-file and pattern require start");
    return target;
  }

  Inventory inventory_;
};

}  // namespace

Result<Inventory> parse_inventory(const std::string& text, const fs::path& file) {
  TomlProblems problems;
  return problems.collect(file.string(), [&]() -> Result<Inventory> {
    const toml::table top = parse_toml(text, file.string());
    return InventoryReader(file).read({&top, problems});
  });
}

Result<Inventory> read_inventory(const fs::path& file) {
  const auto text = read_file(file);
  if (!text && text.error().kind == ErrorKind::bad_input) return text.error();
  if (!text) {
    return Error::bad_input(fmt::format("{}: no such inventory, or it cannot be read", file.string()),
                            "--inventory names a TOML file with [nodes.NAME] tables");
  }
  return parse_inventory(text.value(), file);
}

std::string fill_in(const std::string& text, const InventoryNode& node) {
  std::string out;
  for (std::size_t at = 0; at < text.size();) {
    const auto end = text[at] == '{' ? text.find('}', at) : std::string::npos;
    if (end == std::string::npos) {
      out += text[at++];
      continue;
    }
    const std::string name = text.substr(at + 1, end - at - 1);
    const auto variable = node.variables.find(name);
    if (name == "node")
      out += node.name;
    else if (name == "address")
      out += node.address;
    else if (name == "client-port")
      out += std::to_string(node.client_port);
    else if (name == "peer-port")
      out += std::to_string(node.peer_port);
    else
      out += variable == node.variables.end() ? text.substr(at, end + 1 - at) : variable->second;
    at = end + 1;
  }
  return out;
}

}  // namespace faultline::live::remote
