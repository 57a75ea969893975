// The faults that are a rule for the calls of a supervised disk: crash_point, io_error, fsync_error, enospc, slow_disk.
//
// A daemon that ends because of one stays down until it is healed.
#pragma once

#include <fmt/format.h>

#include <atomic>

#include <faultline/text.hpp>

#include "cluster/handler.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live {

// They are one text, since a list would count as a counter.
inline void add_calls(Fields& fields, const std::string& name, const std::vector<std::string>& calls) {
  for (const std::string& call : calls) {
    Value& text = fields[name];
    text = (text.is_null() ? "“" : std::string(text.as_text()) + ", “").append(call).append("”");
  }
}

inline void add_loss(Fields& fields, const LossReport& lost) {
  add_count(fields, "rolled_back_pages", lost.pages);
  add_count(fields, "undone_entries", lost.entries);
  if (!lost.torn_files.empty()) add_count(fields, "torn_files", lost.torn_files.size());
  add_calls(fields, "torn", lost.torn_files);
  add_calls(fields, "undone", lost.undone);
}

// Lists the data of a node on this machine, as its next start will find it.
inline void add_files_left(Fields& fields, const Cluster& cluster, std::size_t node) {
  constexpr std::size_t most_files = 16;
  if (!cluster.machines->can(Ability::open_logs, {})) return;
  const NodePlace& place = cluster.places[node];
  std::vector<std::string> files;
  std::error_code error, ignored;
  for (std::filesystem::recursive_directory_iterator at(place.data_directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->is_regular_file(ignored))
      files.push_back(
          fmt::format("{} ({})", at->path().lexically_relative(place.data_directory).string(), at->file_size(ignored)));
  }
  std::ranges::sort(files);
  if (const std::size_t count = files.size(); count > most_files) {
    files.resize(most_files);
    files.push_back(fmt::format("and {} more", count - most_files));
  }
  Value& text = fields["files_left"];
  const std::string earlier = text.is_null() ? "" : std::string(text.as_text()) + "; ";
  text = earlier + place.name + ": " + (files.empty() ? "no file" : escape_controls(join(files, ", ")));
}

inline Result<void> disks_are_supervised(const Cluster& cluster, const Fault& fault) {
  if (auto can = cluster.machines->can(Ability::supervised_disks, fault.kind); !can) return can;
  if (cluster.options.disks.supervised) return {};
  return Error::bad_input(
      "fault '" + fault.kind + "' needs disks that are supervised from the start of the nodes, and these are not",
      "name it with --nemesis when the run is started");
}

// {"affected":["n1"]}; healed: its counter, and {"restarted":{"n1":4811}}. For the call `any` also how many it has
// counted and the one that it hit: {"file_calls":3,"call":"rename snap/1.tmp"}.
class RuleHandler : public FaultHandler {
 public:
  Result<void> check() const override {
    if (!traits_.reads || cluster_.options.disks.reads) return disks_are_supervised(cluster_, fault_);
    return Error::bad_input("fault '" + fault_.kind + "' is about reads, which are not supervised in this run");
  }

  Result<Value> apply() override {
    std::vector<Value> hit;
    for (const std::size_t at : aimed_at()) {
      if (traits_.fails_calls) node(at).has_suffered = true;
      const auto added = add(at, rule_);
      if (!added) {
        skip(at, added.error().message);
        continue;
      }
      taken_.push_back(at);
      ids_.push_back(added.value());
      hit.emplace_back(name(at));
    }
    return applied(holds_any(), {{traits_.done, Value::list(std::move(hit))}});
  }

  Result<Value> heal() override {
    Failures failures;
    cluster_.await_starts(taken_);
    Rng rng = cluster_.draws_of_next_fault();
    for (std::size_t i = 0; i < taken_.size(); ++i) {
      const auto effect = node(taken_[i]).disk->remove(ids_[i]);
      if (!failures.check(effect)) continue;
      note_changes(effect.value());
      failures.check(removed(taken_[i], effect.value(), rng));
    }
    const auto back = cluster_.start_those_down(taken_);
    if (failures.check(back) && !back.value().empty()) did_["restarted"] = to_value(back.value());
    if (failures.any()) return failures.error();
    return to_value(did_);
  }

  void release() override {
    for (std::size_t i = 0; i < taken_.size(); ++i) (void)node(taken_[i]).disk->remove(ids_[i]).ok();
  }

 protected:
  struct Traits {
    const char* counter = "";
    const char* done = "affected";
    bool fails_calls = true;
    bool reads = false;
  };

  RuleHandler(Cluster& cluster, const Fault& fault, DiskRule rule, Traits traits)
      : FaultHandler(cluster, fault), rule_(std::move(rule)), traits_(traits) {}

  virtual Result<DiskSupervisor::RuleId> add(std::size_t at, DiskRule rule) {
    return node(at).disk->add(std::move(rule));
  }

  // Counts what the rule did to the node, and tries whether its disk works again.
  virtual Result<void> removed(std::size_t at, const DiskRuleEffect& effect, Rng&) {
    add_count(did_, traits_.counter, effect.count);
    if (effect.pages > 0) {
      add_count(did_, "dropped_pages", effect.pages);
      node(at).has_dropped_pages = true;
    }
    const auto is_under = [&](const char* kind) { return cluster_.is_under(kind, at); };
    if (std::ranges::any_of(std::array{fault_.kind.c_str(), "io_error", "fsync_error", "enospc"}, is_under)) return {};
    const auto probed = node(at).disk->probe();
    return probed ? probed : cluster_.node_error(at, probed.error().message);
  }

  Fields did_;

 private:
  void note_changes(const DiskRuleEffect& effect) {
    if (effect.changes == 0) return;
    add_count(did_, "file_calls", effect.changes);
    if (effect.count == 0) return;
    did_["call"] = effect.last_change;
    add_calls(did_, "earlier_calls", effect.earlier_changes);
  }

  DiskRule rule_;
  Traits traits_;
  std::vector<DiskSupervisor::RuleId> ids_;  // of those taken
};

template <>
class Handler<action::IoError> final : public RuleHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::IoError& asked)
      : RuleHandler(cluster, fault,
                    ErrorRule{asked.call == DiskCall::read, asked.error.number, asked.probability, asked.file,
                              asked.nth_change},
                    {.counter = "io_errors", .reads = asked.call == DiskCall::read}) {}
};

template <>
class Handler<action::FsyncError> final : public RuleHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::FsyncError& asked)
      : RuleHandler(cluster, fault, SyncErrorRule{asked.error.number, asked.drops_pages, asked.nth, asked.file},
                    {.counter = "failed_syncs"}) {}
};

template <>
class Handler<action::FullDisk> final : public RuleHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::FullDisk& asked)
      : RuleHandler(cluster, fault, SpaceRule{asked.bytes}, {.counter = "refused_writes"}) {}
};

template <>
class Handler<action::SlowDisk> final : public RuleHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::SlowDisk& asked)
      : RuleHandler(cluster, fault, SlowRule{asked.latency}, {.counter = "slowed_calls", .fails_calls = false}),
        asked_(asked) {}

 private:
  Result<DiskSupervisor::RuleId> add(std::size_t at, DiskRule rule) override {
    if (asked_.nth_change == 0 && !asked_.snapshot_call) return RuleHandler::add(at, std::move(rule));
    const auto due = ends_of_holds_.emplace_back(std::make_shared<std::atomic<Instant>>());
    return RuleHandler::add(at, WatchRule{.call = asked_.snapshot_call.value_or(DiskCall::write),
                                          .nth = asked_.snapshot_call ? 1 : asked_.nth_change,
                                          .file = {},
                                          .seen = [due, latency = asked_.latency] { *due = steady_now() + latency; },
                                          .holds = [due] { return steady_now() < due->load(); },
                                          .at_any_change = !asked_.snapshot_call,
                                          .is_of_new_snapshot = asked_.snapshot_call.has_value()});
  }

  Result<void> removed(std::size_t at, const DiskRuleEffect& effect, Rng& rng) override {
    for (const auto& due : ends_of_holds_) *due = Instant();
    return RuleHandler::removed(at, effect, rng);
  }

  action::SlowDisk asked_;
  std::vector<std::shared_ptr<std::atomic<Instant>>> ends_of_holds_;
};

// {"armed":["n1"]}; healed: {"crashed":{"n1":4711}} and what the disks lost.
template <>
class Handler<action::CrashPoint> final : public RuleHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::CrashPoint& asked)
      : RuleHandler(cluster, fault, CrashRule{asked.call, asked.nth, asked.after, asked.file, {}, asked.at_any_change},
                    {.done = "armed", .fails_calls = false, .reads = asked.call == DiskCall::read}),
        loss_(asked.loss) {}

 private:
  Result<DiskSupervisor::RuleId> add(std::size_t at, DiskRule rule) override {
    const bool awaits_return = fault_.parameters.get("until_caught_up") == Value(true) && cluster_.is_under("kill", at);
    if (node(at).state() == State::down && !awaits_return) return Error::environment(node(at).why_idle());
    auto& point = std::get<CrashRule>(rule);
    point.crash = [daemon = node(at).daemon.get()] { (void)daemon->kill().ok(); };
    const Value& hold = fault_.parameters.get("hold");
    const bool is_from_snapshot = fault_.parameters.get("from_snapshot") == Value(true);
    if (hold.is_null() && !is_from_snapshot) return RuleHandler::add(at, std::move(rule));
    WatchRule held = after_holding(point, hold.is_null() ? Duration() : parse_duration(hold.as_text()).value());
    held.is_of_new_snapshot = is_from_snapshot;
    return RuleHandler::add(at, std::move(held));
  }

  // The call never returns. A late look at it must not kill the daemon that healing has started.
  WatchRule after_holding(const CrashRule& point, Duration hold) const {
    const auto due = std::make_shared<std::atomic<Instant>>();
    const auto holds = [due, is_healed = is_healed_, crash = point.crash] {
      if (steady_now() >= due->load() && !*is_healed) crash();
      return true;
    };
    return {point.call, point.nth,          point.after, point.file, [due, hold] { *due = steady_now() + hold; },
            holds,      point.at_any_change};
  }

  Result<void> removed(std::size_t at, const DiskRuleEffect& effect, Rng& rng) override {
    *is_healed_ = true;
    if (effect.count == 0) return {};
    crashed_[name(at)] = node(at).pid();
    did_["crashed"] = to_value(crashed_);
    if (auto killed = node(at).daemon->kill(); !killed) return killed;
    const auto lost = node(at).disk->lose(loss_, rng);
    if (!lost) return lost.error();
    add_loss(did_, lost.value());
    add_files_left(did_, cluster_, at);
    return {};
  }

  DiskLoss loss_;
  Fields crashed_;
  std::shared_ptr<std::atomic<bool>> is_healed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace faultline::live
