#include "daemon.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <fstream>

#include <faultline/formats.hpp>

#include "history/value_parts.hpp"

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
    const std::string url = roster.url_of(place.addresses.peer_advertise);
    if (self.joins ? peers.contains(url) : place.index < founders)
      text += fmt::format("{}{}={}", text.empty() ? "" : ",", place.name, url);
  }
  return text;
}

bool samples_settings(const live::TargetOptions& options, const UserSettings& own) {
  return (options.mvcc || options.catch_up_entries) && !options.machines && own.empty();
}

Setting setting_of(const Value& value) { return {bare_text(value), value}; }

Settings identity_of(const live::TargetOptions& options, const live::NodePlace& self,
                     std::span<const live::NodePlace> all, const Roster& roster, bool has_client_tls) {
  const std::string client_url = (has_client_tls ? "https://" : "http://") + self.addresses.client.to_string();
  // etcd creates its data directory, with the rights that it wants.
  return {{"name", setting_of(self.name)},
          {"data-dir", setting_of((self.data_directory / "etcd").string())},
          {"listen-peer-urls", setting_of(roster.url_of(self.addresses.peer_listen))},
          {"initial-advertise-peer-urls", setting_of(roster.url_of(self.addresses.peer_advertise))},
          {"listen-client-urls", setting_of(client_url)},
          {"advertise-client-urls", setting_of(client_url)},
          {"initial-cluster", setting_of(initial_cluster(self, all, options.nodes, roster))},
          {"initial-cluster-state", setting_of(self.joins ? "existing" : "new")},
          {"initial-cluster-token", setting_of("faultline-" + options.run_id)}};
}

std::string file_text(const Settings& settings) {
  using Entries = std::vector<std::pair<Value, Value>>;
  Entries top, of_clients, of_peers;
  for (const auto& [name, setting] : settings) {
    constexpr std::string_view peer = "peer-";
    if (!name.ends_with("-file") && !name.ends_with("client-cert-auth")) {
      top.emplace_back(name, setting.in_file);
    } else if (name.starts_with(peer)) {
      of_peers.emplace_back(name.substr(peer.size()), setting.in_file);
    } else {
      of_clients.emplace_back(name, setting.in_file);
    }
  }
  if (!of_clients.empty()) top.emplace_back("client-transport-security", Value::map(std::move(of_clients)));
  if (!of_peers.empty()) top.emplace_back("peer-transport-security", Value::map(std::move(of_peers)));
  return to_json(Value::map(std::move(top))) + "\n";
}

}  // namespace

std::map<std::string, std::uint64_t> tuning_for(const live::TargetOptions& options, const UserSettings& own,
                                                Release release) {
  if (!samples_settings(options, own)) return {};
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
                           std::span<const live::NodePlace> all, const Roster& roster, Releases& releases,
                           Launch& launch) {
  const UserSettings& own = launch.own;
  // Of two settings with one name, the first holds.
  Settings settings = identity_of(options, self, all, roster, own.has_client_tls);
  settings.merge(launch.certificates.prepare(self, all));
  settings.insert_range(own.kept);
  const auto add = [&settings](const std::string& name, const Value& value) {
    settings.try_emplace(name, setting_of(value));
  };
  add("heartbeat-interval", options.heartbeat_interval / std::chrono::milliseconds(1));
  add("election-timeout", options.election_timeout / std::chrono::milliseconds(1));
  if (own.file.empty()) add("snapshot-count", static_cast<std::int64_t>(options.snapshot_entries));
  add("log-level", "info");
  if (self.forces_new_cluster) add("force-new-cluster", true);
  live::NodeSpec spec{.environment = clean_environment()};
  if (own.file.empty() && !samples_settings(options, own)) {
    for (const auto& [name, setting] : settings) spec.command.push_back(fmt::format("--{}={}", name, setting.text));
    return spec;
  }
  add("enable-grpc-gateway", true);  // Only as a flag is it on by default in every release.
  for (const auto& [name, value] : tuning_for(options, own, releases.of(self.version)))
    add(name, static_cast<std::int64_t>(value));
  const std::filesystem::path file = std::filesystem::absolute(self.log_file.parent_path() / "etcd.json");
  std::ofstream(file) << file_text(settings);  // or etcd says that it is missing
  spec.command.push_back("--config-file=" + file.string());
  return spec;
}

}  // namespace faultline::etcd
