#include "mvcc_options.hpp"

#include "adapters/options/units.hpp"

namespace faultline::cli {
namespace {

void sample_option(Settings& settings, OptionName name, const std::vector<const char*>& words, const Rng& rng) {
  if (!settings.given(name)) settings.set(name, rng.fork(name).pick(words));
}

// Each fault that any machine can inject is included with even odds.
std::string sample_faults(const MvccSettings& sampled, bool is_one_node, const Rng& rng) {
  const std::pair<const char*, bool> faults[] = {{"partition", !is_one_node},
                                                 {"kill", true},
                                                 {"pause", true},
                                                 {"compact", sampled.compact_at_deletes},
                                                 {"defragment", true},
                                                 {"transfer", !is_one_node}};
  std::vector<std::string> names;
  for (const auto& [name, is_possible] : faults) {
    if (is_possible && rng.fork(name).chance(0.5)) names.emplace_back(name);
  }
  return names.empty() ? "kill" : join(names, ",");
}

// --set etcd.auto-compaction-retention=1, for one.
bool compacts_by_itself(const Settings& settings) {
  return settings.text("server-flags").find("auto-compaction") != std::string::npos;
}

// With etcd's defaults, a short run never sends a snapshot. The workload mvcc has settings of its own for that.
Result<void> settle_log_entries(Settings& settings) {
  const bool is_local_etcd = settings.text("target") == "etcd" && !settings.is_described() &&
                             !settings.given("endpoints") && !settings.given("inventory");
  const bool applies = is_local_etcd && !settings.given("server-flags") && settings.text("workload") != "mvcc";
  if (applies && settings.given("preset"))
    sample_option(settings, "log-entries", {"10", "10", "100", "5000"}, Rng(settings.number("seed")).fork("preset"));
  if (!settings.given("log-entries")) return {};
  if (settings.number("log-entries") == 0) return Error::bad_input("--log-entries must be at least 1", "try 10");
  if (applies) return {};
  return Error::bad_input(
      "--log-entries requires --target etcd on this machine, no --server-flags, and a workload other than mvcc",
      "remove it; mvcc has the settings snapshot-count and catch-up-entries");
}

}  // namespace

std::vector<std::string> server_flags(const Settings& settings) {
  std::vector<std::string> flags = split(settings.text("server-flags"), ' ');
  std::erase(flags, "");
  return flags;
}

Result<std::optional<MvccSettings>> settle_mvcc(Settings& settings, bool has_schedule) {
  if (auto settled = settle_log_entries(settings); !settled) return settled.error();
  if (settings.text("workload") != "mvcc") {
    if (!settings.given("mvcc") && !settings.given("avoid")) return std::optional<MvccSettings>();
    return Error::bad_input("--mvcc and --avoid require the workload mvcc", "add --workload mvcc, or remove them");
  }
  const bool is_shared = settings.given("endpoints") || settings.given("inventory");
  const bool is_etcd = !settings.is_described() && (settings.text("target") == "etcd" || settings.given("endpoints"));
  auto sampled = sample_mvcc_settings({.seed = settings.number("seed"),
                                       .pinned = settings.list("mvcc"),
                                       .avoided = settings.list("avoid"),
                                       .is_shared = is_shared,
                                       .sets_server = !is_shared && !settings.given("server-flags"),
                                       .is_etcd = is_etcd,
                                       .may_be_heavy = settings.given("preset")});
  if (!sampled) return sampled.error();
  sampled.value().others_compact |= compacts_by_itself(settings);
  settings.set("mvcc", join(pins_of(sampled.value()), ","));
  const Rng rng = Rng(settings.number("seed")).fork("mvcc options");
  sample_option(settings, "concurrency", {"12"}, rng);
  // A streamed range needs more than ten keys to have a second chunk.
  sample_option(settings, "keys", {"3", sampled.value().range_streams ? "24" : "10"}, rng);
  if (is_shared || settings.is_described()) return std::optional(sampled.value());
  sample_option(settings, "rate", {"15/s", "40/s", "100/s", "200/s"}, rng);
  sample_option(settings, "operation-timeout", {"2s"}, rng);
  if (!settings.given("nemesis") && !has_schedule) {
    sample_option(settings, "nodes", {"1", "3", "3"}, rng);
    settings.set("nemesis", sample_faults(sampled.value(), settings.number("nodes") == 1, rng.fork("nemesis")));
  }
  return std::optional(sampled.value());
}

}  // namespace faultline::cli
