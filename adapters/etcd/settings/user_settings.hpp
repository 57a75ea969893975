// UserSettings: the configuration that the user has given for etcd, in its YAML file, in flags, or in both.
//
// It may come from production. So it keeps no name, address, path or certificate, and only says which of those it had.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>

#include <faultline/result.hpp>
#include <faultline/time.hpp>
#include <faultline/value.hpp>

namespace faultline::etcd {

struct Setting {
  std::string text;        // as a flag has it
  Value in_file;           // as a file has it: a duration, for one, is a number of nanoseconds there
  std::string place = {};  // "etcd.yaml:12"; empty for a flag
};
// By the names of the flags. A key of `peer-transport-security` begins with "peer-".
using Settings = std::map<std::string, Setting>;

struct Timeouts {
  Duration heartbeat_interval = std::chrono::milliseconds(100), election_timeout = std::chrono::seconds(1);
};

struct UserSettings {
  std::string file;  // empty if there are only flags
  Settings kept;
  std::set<std::string> replaced;
  bool has_client_tls = false, has_peer_tls = false;
  bool asks_clients_for_certificates = false;
  std::string token_signature;  // the method that signs JSON web tokens, such as "RS256"; empty without those
  // Absent if the run may choose them. With a file, what it leaves out is etcd's default.
  std::optional<Timeouts> timeouts;

  [[nodiscard]] bool empty() const { return file.empty() && kept.empty() && replaced.empty(); }
  // Empty if it is not set.
  [[nodiscard]] std::string text_of(const std::string& name) const {
    return kept.contains(name) ? kept.at(name).text : "";
  }
  [[nodiscard]] bool decides(const std::string& name) const { return !file.empty() || kept.contains(name); }
  // Whether the server compacts by itself.
  [[nodiscard]] bool compacts() const;
};

// Reads the file that --config-file names, if there is one, and lets the other flags override it. Bad input: a setting
// that no run can honour, or one that may name a path or a host and is not known.
Result<UserSettings> read_user_settings(std::span<const std::string> flags);

// The timeouts in the flags of a daemon on another machine, which gets those flags as they are.
std::optional<Timeouts> timeouts_in(std::span<const std::string> flags);

}  // namespace faultline::etcd
