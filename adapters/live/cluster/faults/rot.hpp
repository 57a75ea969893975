// The faults that damage files while their daemon is down: bit_flip, truncate. A majority of the disks stays clean.
#pragma once

#include "cluster/handler.hpp"

namespace faultline::live {

// {"flipped_bits":3,"files":{"n1":"wal/1"}}; healed: {"restored":["n1"]}, "rejoined" or "changed_since".
class RotHandler : public FaultHandler {
 public:
  Result<Value> apply() override {
    Fields files, value;
    Rng rng = cluster_.draws_of_next_fault();
    for (const std::size_t at : aimed_at()) {
      if (!cluster_.may_rot(at) || node(at).state() != State::running) {
        skip(at, cluster_.may_rot(at) ? "does not run" : "a majority of clean disks must remain");
        continue;
      }
      const auto file = node(at).files->pick(rot_.file, node(at).pid(), rng);
      if (!file) {
        skip(at, "has no matching file");
        continue;
      }
      if (auto killed = node(at).daemon->kill(); !killed) return killed.error();
      node(at).has_suffered = node(at).has_rotten = true;
      node(at).has_lasting_damage = node(at).has_lasting_damage || is_lasting_;
      auto edits = node(at).files->rot(rot_, *file, rng);
      if (auto started = cluster_.start_those_down({at}); !started) return started.error();
      if (!edits) return cluster_.node_error(at, edits.error().message);
      for (const FileEdit& edit : edits.value()) add_count(value, counter_, rot_.cuts ? edit.before.size() : 1);
      files[name(at)] = edits.value().front().name;
      taken_.push_back(at);
      edits_.push_back(std::move(edits).value());
    }
    value["files"] = to_value(files);
    return applied(holds_any(), value);
  }

  // What the daemon has not changed since is put back while it is down. If it has changed some of it, it may have built on what was wrong: where
  // members can be changed it comes back as a new one, else its files stay as they are.
  Result<Value> heal() override {
    std::vector<Value> restored, rejoined, kept;
    for (std::size_t i = 0; i < taken_.size(); ++i) {
      const std::size_t at = taken_[i];
      cluster_.await_starts({at});
      if (node(at).standing != Standing::member || is_lasting_) continue;
      if (auto killed = node(at).daemon->kill(); !killed) return killed.error();
      bool whole = true;
      for (auto edit = edits_[i].rbegin(); edit != edits_[i].rend(); ++edit) {
        const auto back = node(at).files->take_back(*edit);
        if (!back) return cluster_.node_error(at, back.error().message);
        whole = whole && back.value();
      }
      if (!whole && cluster_.options.membership) {
        node(at).standing = Standing::in_doubt;
        const auto back = cluster_.bring_in(at, membership_step_limit);
        if (!back) return back.error();
        if (!back.value()) rejoined.emplace_back(name(at));  // else heal_all() tries again
        continue;
      }
      if (whole) node(at).has_rotten = node(at).has_lasting_damage;
      (whole ? restored : kept).emplace_back(name(at));
      if (auto back = cluster_.start_those_down({at}); !back) return back.error();
    }
    Fields value{{"restored", Value::list(std::move(restored))}};
    if (!rejoined.empty()) value["rejoined"] = Value::list(std::move(rejoined));
    if (!kept.empty()) value["changed_since"] = Value::list(std::move(kept));
    return to_value(value);
  }

 protected:
  RotHandler(Cluster& cluster, const Fault& fault, RotSpec rot, const char* counter, bool is_lasting)
      : FaultHandler(cluster, fault), rot_(std::move(rot)), counter_(counter), is_lasting_(is_lasting) {}

 private:
  RotSpec rot_;
  const char* counter_;
  bool is_lasting_;
  std::vector<std::vector<FileEdit>> edits_;  // of those taken
};

template <>
class Handler<action::BitFlip> final : public RotHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::BitFlip& asked)
      : RotHandler(cluster, fault, {.amount = asked.bits, .file = asked.file}, "flipped_bits", asked.is_lasting) {}
};

template <>
class Handler<action::Truncate> final : public RotHandler {
 public:
  Handler(Cluster& cluster, const Fault& fault, const action::Truncate& asked)
      : RotHandler(cluster, fault, {.cuts = true, .amount = asked.bytes, .file = asked.file}, "truncated_bytes",
                   asked.is_lasting) {}
};

}  // namespace faultline::live
