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

// Under the names of 3.4, 3.5 and 3.6; each version skips those of the others.
void add_sampled_settings(nlohmann::ordered_json& settings, const MvccSettings& sampled) {
  settings["enable-grpc-gateway"] = true;
  for (const char* name :
       {"SnapshotCatchUpEntries", "experimental-snapshot-catch-up-entries", "snapshot-catchup-entries"})
    settings[name] = sampled.catch_up_entries;
  settings["experimental-compaction-batch-limit"] = sampled.batch_limit;
  if (sampled.progress_interval > Duration())
    settings["experimental-watch-progress-notify-interval"] = sampled.progress_interval.count();
}

}  // namespace

live::NodeSpec daemon_spec(const live::TargetOptions& options, const live::NodePlace& self,
                           std::span<const live::NodePlace> all, const Roster& roster) {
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
  if (options.mvcc && !options.machines && options.server_flags.empty()) {
    add_sampled_settings(settings, *options.mvcc);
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
