#include "daemon.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <unistd.h>

#include <fstream>

namespace faultline::etcd {
namespace {

// Variables that the daemons must not inherit. etcd takes an empty variable for an unset one; Go's transport, which
// peers use, would send their traffic to a proxy named in the environment.
std::map<std::string, std::string> clean_environment() {
  std::map<std::string, std::string> clean{{"NO_PROXY", "*"}, {"no_proxy", "*"}};
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    // Upstream's etcd 3.4 does not start on arm64 without this one, which configures nothing else.
    if (text.starts_with("ETCD_UNSUPPORTED_ARCH=")) continue;
    if (text.starts_with("ETCD_")) clean.emplace(text.substr(0, text.find('=')), "");
  }
  return clean;
}

std::string initial_cluster(const live::NodePlace& self, std::span<const live::NodePlace> all, std::size_t founders,
                            const Roster& roster) {
  const std::set<std::string> peers = roster.get(self.name);
  std::string text;
  for (const live::NodePlace& place : all) {
    const std::string url = http_url(place.addresses.peer_advertise);
    if (self.joins ? peers.contains(url) : place.index < founders)
      text += fmt::format("{}{}={}", text.empty() ? "" : ",", place.name, url);
  }
  return text;
}

bool needs_config_file(const live::TargetOptions& options) {
  return (options.mvcc || options.catch_up_entries) && !options.machines && options.server_flags.empty();
}

}  // namespace

std::map<std::string, std::uint64_t> tuning_for(const live::TargetOptions& options, Release release) {
  if (!needs_config_file(options)) return {};
  // 3.6 refuses a setting under both of its names, and 3.7 silently ignores the old one.
  const bool has_stable_names = !release.is_known() || release.minor >= 6;
  const std::string prefix = has_stable_names ? "" : "experimental-";
  const std::uint64_t kept = options.mvcc ? options.mvcc->catch_up_entries : options.catch_up_entries.value_or(0);
  std::map<std::string, std::uint64_t> tuning;
  if (has_stable_names) {
    tuning["snapshot-catchup-entries"] = kept;
  } else {
    // Until a patch release of 3.5 gave it a key, this setting was read under the name of its field.
    if (release < Release{5, 16}) tuning["SnapshotCatchUpEntries"] = kept;
    if (release.minor == 5) tuning["experimental-snapshot-catch-up-entries"] = kept;
  }
  if (!options.mvcc) return tuning;
  tuning[prefix + "compaction-batch-limit"] = options.mvcc->batch_limit;
  const bool has_interval = has_stable_names || release >= Release{4, 11};
  if (has_interval && options.mvcc->progress_interval > Duration())
    tuning[prefix + "watch-progress-notify-interval"] =
        static_cast<std::uint64_t>(options.mvcc->progress_interval.count());
  return tuning;
}

live::NodeSpec daemon_spec(const live::TargetOptions& options, const live::NodePlace& self,
                           std::span<const live::NodePlace> all, const Roster& roster, Releases& releases) {
  nlohmann::ordered_json settings{
      {"name", self.name},
      {"data-dir", (self.data_directory / "etcd").string()},  // created by etcd, with the rights it wants
      {"listen-peer-urls", http_url(self.addresses.peer_listen)},
      {"initial-advertise-peer-urls", http_url(self.addresses.peer_advertise)},
      {"listen-client-urls", http_url(self.addresses.client)},
      {"advertise-client-urls", http_url(self.addresses.client)},
      {"initial-cluster", initial_cluster(self, all, options.nodes, roster)},
      {"initial-cluster-state", self.joins ? "existing" : "new"},
      {"initial-cluster-token", "faultline-" + options.run_id},
      {"heartbeat-interval", options.heartbeat_interval / std::chrono::milliseconds(1)},
      {"election-timeout", options.election_timeout / std::chrono::milliseconds(1)},
      {"snapshot-count", options.snapshot_entries},
      {"log-level", "info"}};
  live::NodeSpec spec{.environment = clean_environment()};
  if (self.forces_new_cluster) settings["force-new-cluster"] = true;
  if (needs_config_file(options)) {
    settings["enable-grpc-gateway"] = true;
    for (const auto& [name, value] : tuning_for(options, releases.of(self.version))) settings[name] = value;
    const std::filesystem::path file = std::filesystem::absolute(self.log_file.parent_path() / "etcd.json");
    std::ofstream(file) << settings.dump(2, ' ', false, nlohmann::json::error_handler_t::replace)
                        << '\n';  // or etcd says that it is missing
    spec.command.push_back("--config-file=" + file.string());
    return spec;
  }
  for (const auto& setting : settings.items()) {
    const auto& value = setting.value();
    spec.command.push_back(
        fmt::format("--{}={}", setting.key(), value.is_string() ? value.get<std::string>() : value.dump()));
  }
  return spec;
}

}  // namespace faultline::etcd
