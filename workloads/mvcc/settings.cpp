#include <faultline/mvcc_settings.hpp>

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>
#include <variant>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "history/base/unknown_word.hpp"

namespace faultline {
namespace {

using S = MvccSettings;

struct Setting {
  std::string_view name, meaning;
  std::variant<bool S::*, std::uint64_t S::*, Duration S::*> member;
  std::string_view sampled;           // one of these words, each as likely as the others
  std::uint64_t least = 0, most = 0;  // of a number; of a duration in milliseconds, where 0 allows "off"
  bool needs_etcd = false;
};

constexpr std::string_view rarely_on = "on off off off off off", half_on = "on off", mostly_on = "on on on off";

constexpr Setting all_settings[] = {
    {"kubernetes",
     "Kubernetes' traffic instead of random requests: writes guarded by the mod revision, a list in pages, then a "
     "watch from the next revision",
     &S::kubernetes, rarely_on},
    {"deletes", "Deletes of single keys", &S::deletes, mostly_on},
    {"range-deletes", "Deletes of ranges", &S::range_deletes, half_on},
    {"transactions", "Transactions with several writes", &S::transactions, half_on},
    {"compares", "Transactions with comparisons", &S::compares, half_on},
    {"old-ranges", "Reads of old revisions", &S::old_ranges, half_on},
    {"old-ranges-in-writes", "Transactions that put a key and read an old revision", &S::old_ranges_in_writes,
     rarely_on},
    {"serializable", "Reads from one member alone", &S::serializable, half_on},
    {"keys-only", "Ranges that ask for no values; etcd only", &S::keys_only, half_on, 0, 0, true},
    {"range-streams", "Ranges by `RangeStream`, where the member serves it; etcd only", &S::range_streams, half_on, 0,
     0, true},
    {"leases", "Puts with leases, and revocations", &S::leases, half_on},
    {"fresh-keys", "The set of keys in use changes during the run", &S::fresh_keys, "on off off"},
    {"value-bytes", "The size of values", &S::value_bytes, "8 8 2000", 1, 100'000},
    {"watches", "The number of watches on one stream", &S::watches, "1 8 8 40", 1, 1000},
    {"start-recent", "Watches may start at a recent revision, besides now and the newest revision", &S::start_recent,
     mostly_on},
    {"start-compacted", "Watches may start at the compaction point", &S::start_compacted, mostly_on},
    {"start-future", "Watches may start at a future revision", &S::start_future, half_on},
    {"progress", "Progress requests", &S::progress, half_on},
    {"create-after-progress", "Watches are also created after a progress request on their stream",
     &S::create_after_progress, half_on},
    {"notify", "Periodic progress notifications", &S::notify, half_on},
    {"stalls", "A stream is not read for up to 3 s", &S::stalls, half_on},
    {"compaction", "The mean time between compactions by clients", &S::compaction, "off off 100ms 200ms 500ms 1s", 0,
     3'600'000},
    {"compact-newest", "Compact at the newest revision, not at a recent one", &S::compact_newest, half_on},
    {"compact-at-deletes", "`off`: compact only at revisions of puts, and do not sample the fault `compact`",
     &S::compact_at_deletes, "on"},
    {"physical", "The reply to a compaction waits for the removal", &S::physical, half_on},
    {"defragmentation", "The mean time between defragmentations by clients", &S::defragmentation,
     "off off off off 30ms 300ms 2s", 0, 3'600'000},
    {"lull", "No reads or writes during a compaction, defragmentation or action, for up to 1 s", &S::lull, half_on},
    {"batch-limit", "etcd's compaction batch limit", &S::batch_limit, "1 1 2 10 1000", 1, 1'000'000},
    {"snapshot-count", "etcd's number of entries between snapshots", &S::snapshot_count, "10 100 100000", 1,
     1'000'000'000},
    {"catch-up-entries", "The entries that etcd keeps after a snapshot. With few, a lagging member gets a snapshot",
     &S::catch_up_entries, "10 10 5000", 1, 1'000'000'000},
    {"progress-interval", "The interval of periodic notifications; `off` is etcd's default", &S::progress_interval,
     "100ms off", 0, 3'600'000},
    {"election-timeout", "etcd's election timeout", &S::election_timeout, "200ms 300ms 500ms", 50, 50'000},
    {"fault-interval", "The mean duration of a fault", &S::fault_interval, "300ms 1s 2s", 10, 3'600'000},
};

// A queue overflows only if it is filled fast and drained slowly. Settings that are sampled one by one rarely do both.
constexpr std::string_view heavy_pins =
    "watches=40 stalls=on compaction=100ms batch-limit=1 snapshot-count=10 catch-up-entries=10";

constexpr AvoidableFinding avoidable[] = {
    {"refused-write-applied", "old-ranges-in-writes=off"},
    {"revision-went-back", "batch-limit=1000"},
    {"watch-missed-event", "stalls=off"},
    {"watch-missed-compacted-delete", "compact-at-deletes=off"},
    {"watch-out-of-order", "catch-up-entries=5000"},
    {"watch-event-before-start", "catch-up-entries=5000"},
    {"progress-before-events", "progress=off"},
    {"progress-went-back", "progress=off"},
    {"progress-before-start", "progress=off notify=off"},
    {"progress-overtaken", "create-after-progress=off"},
};

// Each returns what it expected, or nothing if the text is such a value.
std::string read_setting(bool& value, const Setting&, std::string_view text) {
  value = text == "on";
  return value || text == "off" ? "" : "on or off";
}
std::string read_setting(std::uint64_t& value, const Setting& row, std::string_view text) {
  value = parse_number<std::uint64_t>(text).value_or(0);  // No setting may be 0.
  return value >= row.least && value <= row.most ? ""
                                                 : fmt::format("a whole number from {} to {}", row.least, row.most);
}
std::string read_setting(Duration& value, const Setting& row, std::string_view text) {
  using std::chrono::milliseconds;
  const milliseconds least(std::max<std::uint64_t>(row.least, 1)), most(row.most);
  const auto parsed = parse_duration(text);
  value = parsed ? std::chrono::floor<milliseconds>(parsed.value()) : Duration();
  if ((value >= least && value <= most) || (text == "off" && row.least == 0)) return "";
  return fmt::format("{}a duration from {} to {}", row.least == 0 ? "off, or " : "", to_text(least), to_text(most));
}

std::string setting_text(bool value) { return value ? "on" : "off"; }
std::string setting_text(std::uint64_t value) { return std::to_string(value); }
std::string setting_text(Duration value) {
  return value == Duration() ? "off" : fmt::format("{}ms", value / std::chrono::milliseconds(1));
}

std::string pin_of(const MvccSettings& settings, const Setting& row) {
  return fmt::format("{}={}", row.name,
                     std::visit([&](auto member) { return setting_text(settings.*member); }, row.member));
}

Result<const Setting*> apply_pin(MvccSettings& settings, std::string_view pin) {
  const std::size_t equals = std::min(pin.find('='), pin.size());
  const auto row = row_named(all_settings, "mvcc setting", pin.substr(0, equals));
  if (!row) return row;
  const std::string_view text = pin.substr(std::min(equals + 1, pin.size()));
  const std::string expected =
      std::visit([&](auto member) { return read_setting(settings.*member, *row.value(), text); }, row.value()->member);
  if (expected.empty()) return row;
  return Error::bad_input(fmt::format("mvcc setting {}: expected {}", escape_controls(clip(pin, 80)), expected),
                          "`faultline reference settings` lists them");
}

// Settings that must hold, and why.
struct Constraint {
  std::string_view pins;
  std::string reason, remedy;
};

Result<std::vector<Constraint>> constraints_of(const MvccChoices& choices) {
  std::vector<Constraint> constraints;
  if (choices.is_shared) {
    constraints.push_back({"compaction=off defragmentation=off old-ranges-in-writes=off",
                           "could harm a cluster that holds other data",
                           "let faultline start the cluster on this machine"});
  }
  if (!choices.sets_server) {
    constraints.push_back({"batch-limit=1000 catch-up-entries=5000 progress-interval=off",
                           "needs a daemon on this machine, without flags of your own",
                           "give it as a flag of the server"});
  }
  if (!choices.is_etcd) constraints.push_back({"keys-only=off range-streams=off", "needs etcd", "add --target etcd"});
  for (const std::string& name : choices.avoided) {
    const auto finding = row_named(avoidable, "finding", name);
    if (!finding) return finding.error();
    constraints.push_back({finding.value()->pins, "contradicts --avoid " + name, "remove one of them"});
  }
  return constraints;
}

constexpr std::string_view not_in_kubernetes =
    "range-deletes transactions old-ranges old-ranges-in-writes serializable leases watches start-recent "
    "start-compacted start-future create-after-progress";

// No sampled setting may keep a pinned one from having an effect.
void make_room_for(const std::vector<std::string>& pins, MvccSettings& sampled) {
  for (const std::string& pin : pins) {
    if (pin.ends_with("=off")) continue;
    const std::string name = pin.substr(0, pin.find('='));
    if (std::ranges::contains(split(not_in_kubernetes, ' '), name)) sampled.kubernetes = false;
    if (name == "create-after-progress") sampled.progress = true;
    if ((name == "compact-newest" || name == "physical") && sampled.compaction == Duration())
      sampled.compaction = std::chrono::milliseconds(500);
  }
}

}  // namespace

std::vector<MvccSettingInfo> mvcc_setting_infos() {
  std::vector<MvccSettingInfo> infos;
  for (const Setting& row : all_settings) infos.push_back({row.name, row.meaning, row.sampled});
  return infos;
}

std::span<const AvoidableFinding> avoidable_findings() { return avoidable; }

Result<MvccSettings> sample_mvcc_settings(const MvccChoices& choices) {
  MvccSettings settings{
      .others_write = choices.is_shared, .others_compact = choices.is_shared, .is_etcd = choices.is_etcd};
  const Rng rng = Rng(choices.seed).fork("mvcc settings");
  for (const Setting& row : all_settings) {
    const std::vector<std::string> words = split(row.sampled, ' ');
    const auto sampled = apply_pin(settings, fmt::format("{}={}", row.name, rng.fork(row.name).pick(words)));
    FL_ASSERT(sampled.ok());
  }
  if (choices.may_be_heavy && rng.fork("heavy").chance(0.2)) {
    for (const std::string& pin : split(heavy_pins, ' ')) {
      const auto applied = apply_pin(settings, pin);
      FL_ASSERT(applied.ok());
    }
  }
  if (choices.is_shared) {  // light on its memory, unless the user pins more
    settings.value_bytes = 8;
    settings.watches = std::min<std::uint64_t>(settings.watches, 8);
    settings.stalls = false;
  }
  if (choices.election_timeout) {
    // The sampled durations suit the sampled timeouts.
    const auto suited = settings.fault_interval / std::chrono::milliseconds(1) * *choices.election_timeout / 300;
    settings.fault_interval =
        std::max<Duration>(settings.fault_interval, std::chrono::floor<std::chrono::milliseconds>(suited));
  }
  make_room_for(choices.pinned, settings);
  std::map<const Setting*, std::string> pinned;
  for (const std::string& pin : choices.pinned) {
    const auto row = apply_pin(settings, pin);
    if (!row) return row.error();
    pinned[row.value()] = pin_of(settings, *row.value());
  }
  settings.election_timeout = choices.election_timeout.value_or(settings.election_timeout);
  const auto constraints = constraints_of(choices);
  if (!constraints) return constraints.error();
  for (const Constraint& constraint : constraints.value()) {
    for (const std::string& pin : split(constraint.pins, ' ')) {
      const auto own = pinned.find(apply_pin(settings, pin).value());
      if (own != pinned.end() && own->second != pin)
        return Error::bad_input(fmt::format("mvcc setting {} {}", own->second, constraint.reason), constraint.remedy);
    }
  }
  return settings;
}

std::map<std::string, std::string> idle_settings(const std::vector<std::string>& pinned, const MvccSettings& settings,
                                                 const MvccRun& run) {
  const auto is_pinned = [&](std::string_view name) {
    return std::ranges::any_of(pinned, [&](const auto& pin) { return pin.starts_with(fmt::format("{}=", name)); });
  };
  const std::tuple<std::string_view, bool, const char*> needs[] = {
      {"snapshot-count", run.starts_server, "needs a built-in target on this machine"},
      {"batch-limit catch-up-entries progress-interval", run.starts_etcd, "needs --target etcd on this machine"},
      {"election-timeout", run.starts_server || run.has_faults, "needs a built-in target on this machine, or faults"},
      {"fault-interval", run.has_random_faults, "needs faults that come from neither --preset nor --schedule"},
      {"compact-newest physical", settings.compaction > Duration(),
       "has no effect, since no client compacts in this run"},
      {"create-after-progress", settings.progress, "has no effect with progress=off"},
      {not_in_kubernetes, !settings.kubernetes, "has no effect with kubernetes=on"}};
  const std::vector<std::string> values = pins_of(settings);
  std::map<std::string, std::string> idle;
  for (const auto& [names, is_met, reason] : needs) {
    for (const std::string& name : split(names, ' ')) {
      if (!is_met && is_pinned(name) && !std::ranges::contains(values, fmt::format("{}=off", name)))
        idle.emplace(name, reason);
    }
  }
  return idle;
}

std::vector<std::string> pins_of(const MvccSettings& settings) {
  std::vector<std::string> pins;
  for (const Setting& row : all_settings) {
    if (settings.is_etcd || !row.needs_etcd) pins.push_back(pin_of(settings, row));
  }
  return pins;
}

}  // namespace faultline
