// The traffic and server settings of one run of the workload `mvcc`. Each seed samples its own settings, because a
// feature that is always on hides the bugs that need it off. mvcc/settings.cpp lists them. Plain data.
#pragma once

#include <faultline/generator.hpp>
#include <faultline/result.hpp>

#include <map>
#include <span>
#include <string>
#include <vector>

namespace faultline {

// An interval of zero is "off".
struct MvccSettings {
  // Requests, beside puts and ranges.
  bool kubernetes = false;  // its traffic instead: guarded writes, and watches that follow a list
  bool deletes = false, range_deletes = false, transactions = false, compares = false;
  bool old_ranges = false, old_ranges_in_writes = false, serializable = false, leases = false;
  bool fresh_keys = false;
  std::uint64_t value_bytes = 8;

  // Watches.
  std::uint64_t watches = 1;  // on one stream
  bool start_recent = false, start_compacted = false, start_future = false;
  bool progress = false, create_after_progress = false, notify = false, stalls = false;

  // Maintenance by clients.
  Duration compaction{}, defragmentation{};
  bool compact_newest = false, compact_at_deletes = false, physical = false;
  bool lull = false;  // no writes during maintenance

  // Servers and faults.
  std::uint64_t batch_limit = 1000, snapshot_count = 1000, catch_up_entries = 5000;
  Duration progress_interval{};
  Duration election_timeout = std::chrono::seconds(1), fault_interval = std::chrono::seconds(1);

  // Not sampled: the cluster has other clients.
  bool others_write = false, others_compact = false;

  // Forms of ranges that only a real etcd is asked for. Other runs neither sample nor record these two.
  bool is_etcd = false;
  bool keys_only = false, range_streams = false;
};

struct MvccChoices {
  std::uint64_t seed = 0;
  std::vector<std::string> pinned = {};   // "compaction=200ms"; the last one of a name wins
  std::vector<std::string> avoided = {};  // of avoidable_findings()
  bool is_shared = false;   // the cluster holds other data: nothing that could harm it is sampled or accepted
  bool sets_server = true;  // false: batch limit, catch-up entries and progress interval stay at the defaults
  bool is_etcd = false;
  bool may_be_heavy = false;  // a fifth of the seeds put the most pressure on the server in every way at once
  std::optional<Duration> election_timeout = {};  // if the server's own settings decide it
};

// Bad input: an unknown name, a malformed value, or a pinned value that the cluster or an avoided finding rules out.
Result<MvccSettings> sample_mvcc_settings(const MvccChoices& choices);
// Every setting, as it is pinned.
std::vector<std::string> pins_of(const MvccSettings& settings);

// What some settings need, to have an effect.
struct MvccRun {
  bool starts_server, starts_etcd;  // with the flags that Faultline chooses
  bool has_faults, has_random_faults;
};
// The names of the pins that ask for something that this run does not do, each with the reason. A pin that turns
// something off is never one.
std::map<std::string, std::string> idle_settings(const std::vector<std::string>& pinned, const MvccSettings& settings,
                                                 const MvccRun& run);

struct MvccSettingInfo {
  std::string_view name, meaning;
  std::string_view sampled;  // values, separated by spaces; a repeated one is more likely
};
std::vector<MvccSettingInfo> mvcc_setting_infos();

// A class of violation that known bugs of etcd cause, and the settings that keep a run away from them.
struct AvoidableFinding {
  std::string_view name;
  std::string_view pins;  // separated by spaces
};
std::span<const AvoidableFinding> avoidable_findings();

// Joins the clients and the nemesis, so that the clients also see the nemesis's events. `waits_for_recovery`: after a fault has ended, the
// next one waits until a write has succeeded, for 3 s at most.
Generator with_nemesis_in_view(Generator clients, Generator nemesis, bool waits_for_recovery);

}  // namespace faultline
