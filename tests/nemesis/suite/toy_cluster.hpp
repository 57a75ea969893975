// ToyCluster: a cluster that is only positions and roles, on a virtual clock, for the Player to play against.
#pragma once

#include <gtest/gtest.h>

#include "nemesis/suite/player/player.hpp"
#include "workloads/addressed.hpp"

namespace faultline::composed {

class ToyCluster {
 public:
  Duration election = std::chrono::milliseconds(300), catching_up = std::chrono::milliseconds(50);
  std::int64_t kept_entries = 20;  // of the log
  std::int64_t file_calls = 3;     // of every transition
  bool has_status = true, has_digests = false;
  Availability::Level serving = Availability::Level::everywhere;  // as the first probe has seen it
  bool shows_heartbeats = false;                                  // to the gate, whose orders change nothing
  bool shows_replies = false;                                     // to those heartbeats
  int stale_reads = 0;                                            // So many reads after each write find nothing.
  std::string refused_kind;
  Value kill_report;                     // the `done` of each kill
  std::int64_t overwritten_entries = 0;  // n3 has applied so many, and stands still once the leader has passed them
  bool loses_restarted_nodes = false;    // they never catch up again

  // Every episode has ended after this long, whatever the cluster does.
  static constexpr Duration longest_episode = std::chrono::minutes(2);

  History play(const std::vector<ComposedEpisode>& episodes) {
    service::ServiceWatch watch({.nodes = {"n1", "n2", "n3"}, .before = {serving, serving}});
    // No held heartbeat causes an election here, so the suite would measure in vain.
    Player player({.episodes = episodes, .election_time = shows_heartbeats ? election : Duration()},
                  {.nodes = {"n1", "n2", "n3"},
                   .spares = {"n4"},
                   .workload = find_workload("kv-append").value(),
                   .deletes = true,
                   .compares_digests = has_digests},
                  watch);
    History history;
    const auto record = [&](Event event) {
      event.time = now_;
      watch.see(event);
      const auto appended = history.append(event);
      EXPECT_TRUE(appended.ok()) << appended.error().message;
      return event;
    };
    for (; !player.is_done() && now_ < Instant(longest_episode * std::ssize(episodes)); now_ += election / 10) {
      watch.advance(now_);
      elect_and_replicate();
      player.observe(views());
      for (const char* node : {"n1", "n2", "n3"}) {
        if (!shows_heartbeats || !has_fault(node, {"gate"}) || node == leader_) continue;
        player.see_message({.from = leader_, .to = node, .size = 10, .arrived = now_});
        if (shows_replies)
          player.see_message({.from = node, .to = leader_, .is_reply = true, .size = 5, .arrived = now_});
      }
      for (const Event& event : player.advance(now_)) {
        if (record(event).type != EventType::invoke) continue;
        player.complete(record(player.as_recorded(event.process == nemesis_process ? perform(event) : serve(event))));
      }
    }
    EXPECT_TRUE(player.is_done());
    return history;
  }

  [[nodiscard]] std::size_t faults_in_force() const { return faults_.size(); }

 private:
  struct Replica {
    std::int64_t applied = 0;
    Instant last_away{-std::chrono::hours(1)};
    bool was_killed = false;
  };

  [[nodiscard]] bool has_fault(const NodeName& node, std::initializer_list<std::string_view> kinds) const {
    return std::ranges::any_of(faults_, [&](const auto& entry) {
      const Fault& fault = entry.second;
      const bool is_isolated = fault.grudge.contains(node) && fault.grudge.at(node).size() > 1;
      return std::ranges::count(kinds, fault.kind) > 0 && (is_isolated || std::ranges::count(fault.nodes, node) > 0);
    });
  }
  [[nodiscard]] bool is_away(const NodeName& node) const {
    return has_fault(node, {"partition", "clog", "pause", "kill"});
  }

  void elect_and_replicate() {
    if (!is_away(leader_)) last_heartbeat_ = now_;
    for (auto& [name, replica] : replicas_) {
      replica.was_killed = replica.was_killed || has_fault(name, {"kill"});
      if (is_away(name)) replica.last_away = now_;
      if (now_ - replica.last_away < catching_up || (loses_restarted_nodes && replica.was_killed)) continue;
      replica.applied = name == "n3" && overwritten_entries > 0 ? overwritten_entries : index_;
      if (now_ - last_heartbeat_ < election || name == "n4") continue;
      leader_ = name;
      last_heartbeat_ = now_;
      ++term_;
    }
  }

  [[nodiscard]] std::vector<NodeView> views() const {
    std::vector<NodeView> all;
    for (const auto& [name, replica] : replicas_) {
      all.push_back({.name = name, .is_up = !has_fault(name, {"kill"}), .sampled = now_});
      if (!has_status || has_fault(name, {"kill", "pause"})) continue;
      all.back().status = {.role = name == leader_ ? "leader" : "follower",
                           .term = term_,
                           .applied = replica.applied,
                           .snapshot = replica.applied - kept_entries};
    }
    return all;
  }

  Event serve(Event event) {
    const bool is_served = !is_away(leader_) && !is_away(std::string(event.extra.get(addressee_field).as_text()));
    event.type = is_served ? EventType::ok : EventType::info;
    if (is_served && event.f != "get") ++index_;
    reads_since_write_ = event.f == "get" ? reads_since_write_ + 1 : 0;
    if (is_served && reads_since_write_ > stale_reads) event.value = "1,";
    return event;
  }

  Event perform(Event event) {
    event.type = EventType::info;
    if (event.f == find_leaders_f) {
      event.value = Value::list({leader_});
      return event;
    }
    if (event.f == await_replicas_f) {
      const auto is_lost = [this](const auto& one) {
        return (loses_restarted_nodes && one.second.was_killed) ||
               (overwritten_entries > 0 && overwritten_entries < index_);
      };
      event.value = Value::map({{std::ranges::any_of(replicas_, is_lost) ? "behind" : "caught_up", Value::list({})}});
      return event;
    }
    const Fault fault = fault_from_value(event.value).value();
    if (fault.kind == refused_kind) return event.with("error", "refused");
    const std::int64_t id = event.extra.get("decision").as_integer();
    EXPECT_TRUE(event.f.starts_with("start-") ? faults_.emplace(id, fault).second : faults_.erase(id) == 1);
    if (fault.kind == "kill" && !kill_report.is_null()) event.value = Value::map({{"done", kill_report}});
    if (const Value nth = fault.parameters.get("nth"); nth.is_integer()) {
      const Value call = nth.as_integer() <= file_calls ? Value("write") : Value();
      event.value =
          Value::map({{"done", Value::map({{"call", call}, {"file_calls", std::min(nth.as_integer(), file_calls)}})}});
    }
    return event;
  }

  Instant now_{}, last_heartbeat_{};
  std::map<NodeName, Replica> replicas_{{"n1", {}}, {"n2", {}}, {"n3", {}}, {"n4", {}}};
  std::map<std::int64_t, Fault> faults_;
  NodeName leader_ = "n2";
  int reads_since_write_ = 0;
  std::int64_t index_ = 0, term_ = 1;
};

}  // namespace faultline::composed
