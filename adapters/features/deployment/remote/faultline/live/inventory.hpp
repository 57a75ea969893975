// Inventory: which remote nodes there are, how to reach them, and how a system under test is driven on them. A TOML file,
// whose keys docs/your-store/remote-hosts.md lists.
//
// Reading reports every problem at once, each as FILE:LINE:COLUMN, and never a value of variables or secrets.
#pragma once

#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include <faultline/fault.hpp>
#include <faultline/live/ssh.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>

namespace faultline::live::remote {

struct InventoryNode {
  NodeName name;
  std::string address;
  ssh::Address ssh;
  bool sudo = false;
  bool settable_clock = false;
  std::uint16_t client_port = 2379;
  std::uint16_t peer_port = 2380;
  std::map<std::string, std::string> variables;  // with the secrets
  std::vector<std::string> secrets;              // values that must not be shown
  bool names_port = false;                       // of ssh
  bool names_host_key_check = false;
  bool names_client_port = false, names_peer_port = false;
};

struct InventoryTarget {
  std::string binary, upload, setup, teardown, start, stop, kill, pid_file, pattern, data_directory;
  std::vector<std::string> log_files;
  bool takes_over = false;

  // Its daemon is not the process that `start` began.
  [[nodiscard]] bool is_found_after_start() const { return !pid_file.empty() || !pattern.empty(); }
};

struct Inventory {
  std::filesystem::path file;
  std::string state = ".faultline";
  Duration time_to_live = std::chrono::seconds(15);
  std::vector<InventoryNode> nodes;                // in the order of the file
  std::map<std::string, InventoryTarget> targets;  // by the target's name
};

Result<Inventory> read_inventory(const std::filesystem::path& file);
// The same from text; `file` is for messages and relative paths.
Result<Inventory> parse_inventory(const std::string& text, const std::filesystem::path& file);

// The text with {node}, {VARIABLE}, … of the node filled in. REQUIRES: it comes from an inventory that was read.
std::string fill_in(const std::string& text, const InventoryNode& node);

}  // namespace faultline::live::remote
