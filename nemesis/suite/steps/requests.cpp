// The steps in which clients read and write.
#include <fmt/format.h>

#include <algorithm>

#include "election.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "requests.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

using Request = composed::ClientRequest;

std::shared_ptr<composed::Receipt> send_unawaited(Stage& stage, const NodeName& node, int count,
                                                  Request::Counts counts) {
  const int possible = std::min(count, static_cast<int>(stage.clients().free_clients(node)));
  if (possible > 0) stage.tell(fmt::format("{} is sent {}.", node, several(possible, "write")));
  auto receipt = stage.send_writes(node, possible, Request::Effort::backlog, counts);
  stage.await([&stage] { return stage.clients().has_sent_all(); }, stage.elections(1),
              [=, &stage](bool) {
                if (receipt->sent == count) return;
                stage.doubt(fmt::format(
                    "{} was to be sent {} at once, but got {}{}", node, several(count, "write"), receipt->sent,
                    stage.clients().are_programs() ? "; each needs a client program that has started" : ""));
              });
  stage.let_react(node, count * std::chrono::milliseconds(1));
  return receipt;
}

void offer_writes(Stage& stage, const NodeName& leader, int count, Request::Counts counts) {
  stage.look(leader);
  stage.then([=, &stage] {
    if (!stage.status(leader).leads()) return stage.miss(leader + " no longer led when it was to take a write");
    stage.state().commit_marks[leader] = stage.commit(leader);
    const auto receipt = send_unawaited(stage, leader, count, counts);
    stage.state().waiting_clients = receipt;
    stage.then([=, &stage] {
      if (receipt->taken() == count) return stage.see(Fact::write_taken);
      const bool has_refused = receipt->refused > 0;
      const int missing = has_refused ? receipt->refused : count - receipt->arrived();
      const std::string writes = count == 1 ? "its write" : fmt::format("{} of its {} writes", missing, count);
      stage.doubt(fmt::format("{} {} {}", leader, has_refused ? "refused" : "did not get", writes));
    });
  });
}

void require_write(Stage& stage, const Nodes& majority) {
  stage.demand_progress(majority, [=, &stage](bool has_committed) {
    if (!has_committed) return stage.miss(listed(majority) + " committed no write");
    stage.see(Fact::majority_committed);
  });
}

}  // namespace

// A leader that was cut off may step down at any moment, so the write follows the leadership.
void commit_within(Stage& stage, const Nodes& group, const Node& leader, int attempts) {
  *leader = stage.leader_of(group);
  if ((*leader).empty()) {
    const auto election = hold_election(stage, group);
    stage.then([=] { *leader = election->winner; });
  }
  stage.then([=, &stage] {
    stage.connect_only(group);
    stage.send_writes(*leader, 1, Request::Effort::until_ok);
  });
  const auto is_over = [=, &stage] { return stage.clients().is_done() || !stage.status(*leader).leads(); };
  stage.await(is_over, stage.patience(8), [=, &stage](bool is_in_time) {
    if (stage.clients().is_done()) {
      stage.clients().hang_up();
      stage.see(Fact::majority_committed);
      return stage.tell(
          fmt::format("Among {}, {} leads term {}, and commits a write.", listed(group), *leader, stage.term(*leader)),
          stage.as_leader(*leader));
    }
    stage.clients().give_up();
    if (!is_in_time || attempts == 1) return stage.miss_or_stall(group, listed(group) + " committed no write");
    commit_within(stage, group, leader, attempts - 1);
  });
}

std::shared_ptr<composed::Receipt> read_all_keys(Stage& stage, const NodeName& leader) {
  const auto is_done = [&stage] { return stage.clients().is_done(); };
  auto reads = std::make_shared<composed::Receipt>();
  stage.clients().send({.key = stage.state().keys.back(), .node = leader, .counts = Request::Counts::value});
  stage.await(is_done, stage.patience(4), [=, &stage](bool) {
    stage.clients().give_up();
    stage.tell(fmt::format("Clients read all keys at {}.", leader));
    stage.clients().send({.key = stage.setting().deleted_key, .node = leader, .receipt = reads});
    for (const std::uint64_t key : stage.state().keys)
      stage.clients().send({.key = key, .node = leader, .receipt = reads});
  });
  stage.require(is_done, stage.patience(8), leader + " did not serve its reads");
  return reads;
}

void Scenario::write(const Node& node, int count) {
  add([=](Stage& stage) {
    stage.send_writes(*node, count, Request::Effort::until_ok);
    const auto is_over = [=, &stage] { return stage.clients().is_done() || !stage.status(*node).leads(); };
    stage.await(is_over, stage.patience(8), [=, &stage](bool is_in_time) {
      if (stage.clients().is_done())
        return stage.tell(fmt::format("{} acknowledges {}.", *node, several(count, "write")));
      if (is_in_time) return stage.miss(*node + " was deposed before it had committed a write");
      stage.miss_or_stall(stage.connected_to(*node), *node + " committed no write");
    });
  });
}

void Scenario::require_deletes() {
  add([](Stage& stage) {
    if (stage.clients().can_delete()) return;
    stage.rule_out(stage.clients().are_programs()
                       ? R"(no key is deleted; if the client supports `delete`, add cold-keys = "delete" to [defaults])"
                       : "no key is deleted, which takes a description with `delete` among its requests");
  });
}

void Scenario::write_each_kind(const Node& leader) {
  add([=](Stage& stage) {
    const auto send = [=, &stage](Request::Kind kind, std::uint64_t key) {
      const auto effort = kind == Request::Kind::swap ? Request::Effort::once : Request::Effort::until_ok;
      stage.then([=, &stage] { stage.clients().send({kind, key, *leader, effort}); });
      stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(8), *leader + " committed no write");
    };
    std::vector<std::uint64_t>& keys = stage.state().keys;
    const std::size_t first = keys.size();
    for (const auto kind : {Request::Kind::put, Request::Kind::remove, Request::Kind::swap, Request::Kind::append}) {
      send(Request::Kind::put, keys.emplace_back(stage.clients().fresh_key()));
      send(kind, keys.back());
    }
    send(Request::Kind::swap, keys[first]);  // Its condition does not hold.
    stage.then([=, &stage] { stage.tell(*leader + " acknowledges writes of each kind."); });
  });
}

void Scenario::overwrite_keys(const Node& leader) {
  add([=](Stage& stage) {
    for (const std::uint64_t key : stage.state().keys) stage.clients().send({Request::Kind::put, key, *leader});
    stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(8), *leader + " committed no write");
    stage.then([=, &stage] { stage.tell(*leader + " acknowledges a new value for each key."); });
  });
}

// If a node fails, the test ends here, and its audit asks the same of the cluster as it is.
void Scenario::ask_each_node() {
  add([](Stage& stage) {
    const std::uint64_t written = stage.state().keys.back();
    for (const NodeName& node : stage.setting().nodes) {
      if (stage.setting().do_followers_read)
        stage.clients().send({.key = written, .node = node, .counts = Request::Counts::value});
      if (stage.setting().do_followers_write)
        stage.clients().send({Request::Kind::put, stage.clients().fresh_key(), node});
    }
    stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(12),
                  "not every node served its clients");
  });
}

void Scenario::read_keys(const Node& leader) {
  add([=](Stage& stage) { read_all_keys(stage, *leader); });
}

void Scenario::offer(const Node& leader, int count) {
  need_clients(leader, count);
  add([=](Stage& stage) { offer_writes(stage, *leader, count, Request::Counts::acknowledgement); });
}

void Scenario::offer_and_wait(const Node& leader, int count) {
  need_clients(leader, count);
  add([=](Stage& stage) { offer_writes(stage, *leader, count, Request::Counts::any_answer); });
}

// A leader may also answer its clients when it steps down. A timeout says nothing about that.
void Scenario::check_clients_wait(const Node& deposed) {
  needs_.patient_clients = true;
  add([=](Stage& stage) {
    const composed::Receipt& clients = *stage.state().waiting_clients;
    const bool is_unaware = stage.status(*deposed).leads() && stage.term(*deposed) < stage.last_led_term();
    if (clients.waiting > 0 || (clients.timed_out == 0 && !is_unaware)) stage.see(Fact::client_waited);
  });
}

// A node may answer with a timeout because of what it hears, and has then been tested. Its status tells the two apart.
void Scenario::reconnect_while_clients_wait(const Node& deposed) {
  check_clients_wait(deposed);
  add([=, reconnecting = take_steps_of([&] { talk_all(); })](Stage& stage) {
    const auto clients = stage.state().waiting_clients;
    const auto has_heard = [=, &stage, term = stage.term(*deposed), commit = stage.commit(*deposed)] {
      return stage.poll(*deposed).term > term || stage.commit(*deposed) > commit;
    };
    const auto has_timed_out = [=, before = clients->timed_out] { return clients->timed_out > before; };
    take(reconnecting, stage);
    if (clients->waiting == 0 || !stage.status(*deposed).term) return;
    stage.await([=] { return has_heard() || has_timed_out(); }, stage.patience(12),
                [=, &stage](bool) {
                  if (!has_timed_out()) return;
                  stage.look(*deposed);
                  stage.then([=, &stage] {
                    if (!has_heard())
                      stage.doubt("a client timed out before " + *deposed + " had heard of its successor");
                  });
                });
  });
}

void Scenario::while_clients_wait(const Node& deposed, const std::function<void()>& steps) {
  add([=](Stage& stage) { stage.let_react(*deposed); });  // Answers to the steps before may be on their way.
  add([=, taken = take_steps_of(steps)](Stage& stage) {
    const auto clients = stage.state().waiting_clients;
    const int before = clients->timed_out;
    take(taken, stage);
    stage.then([=, &stage] {
      if (clients->timed_out > before) stage.doubt("a client that waited at " + *deposed + " timed out too early");
    });
  });
}

void Scenario::expect_no_acknowledgement() {
  add([](Stage& stage) {
    if (stage.state().waiting_clients->acknowledged == 0) return;
    stage.doubt("a write was acknowledged without a majority, but no harm showed");
    stage.state().seems_broken = true;
  });
}

void Scenario::await_acknowledgement(const Node& leader) {
  add([=](Stage& stage) {
    const auto offer = stage.state().waiting_clients;
    stage.await([offer] { return offer->waiting == 0; }, stage.patience(2));
    stage.require([offer] { return offer->acknowledged > 0; }, {}, *leader + " did not acknowledge its last write");
    stage.then([=, &stage] { stage.tell(*leader + " acknowledges its last write."); });
  });
}

void Scenario::hang_up() {
  add([](Stage& stage) { stage.clients().hang_up(); });
}

void Scenario::try_write(const Node& node, int count) {
  need_clients(node, count);
  add([=](Stage& stage) { send_unawaited(stage, *node, count, Request::Counts::acknowledgement); });
}

void Scenario::write_and_wait(const Node& node, int count) {
  need_clients(node, count);
  add([=](Stage& stage) { send_unawaited(stage, *node, count, Request::Counts::any_answer); });
}

void Scenario::write_large_value(const Node& node) {
  needs_.large_values = true;
  add([=](Stage& stage) {
    const std::size_t size = stage.setting().large_value_size;
    if (size == 0) return stage.rule_out("[client] has no largest-value");
    stage.tell(fmt::format("{} is sent a value of {} bytes.", *node, size));
    const auto receipt = std::make_shared<composed::Receipt>();
    stage.clients().send({.kind = Request::Kind::put,
                          .key = stage.state().keys.emplace_back(stage.clients().fresh_key()),
                          .node = *node,
                          .effort = Request::Effort::if_free,
                          .value_size = static_cast<std::int64_t>(size),
                          .receipt = receipt});
    stage.state().large_keys.push_back(stage.state().keys.back());
    stage.await([receipt] { return receipt->sent > receipt->waiting; }, stage.patience(2));
  });
}

void Scenario::forward(const Node& follower) {
  need_clients(follower, 1);
  add([=](Stage& stage) {
    if (!stage.setting().do_followers_write) return stage.rule_out("followers do not forward writes");
    const auto receipt = send_unawaited(stage, *follower, 1, Request::Counts::any_answer);
    stage.then([=, &stage] {
      if (receipt->waiting == 0)
        stage.miss(*follower + " answered its write without waiting for a message of the leader");
    });
  });
}

// Without appends, a write that is applied twice shows only if it undoes a later one.
void Scenario::overwrite(const Node& leader) {
  add([=](Stage& stage) {
    if (stage.clients().has_appends()) return;
    const std::uint64_t key = stage.state().keys.back();
    for (const Request::Kind kind : {Request::Kind::read, Request::Kind::put}) {
      stage.then([=, &stage] { stage.clients().send({kind, key, *leader}); });
      stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(4), *leader + " served no request");
    }
    stage.then([=, &stage] { stage.tell(fmt::format("A client of {} reads that key, and overwrites it.", *leader)); });
  });
}

void Scenario::write_steadily(const Node& node, double elections) {
  constexpr int batches = 10;
  need_clients(node, 3);
  add([=](Stage& stage) {
    stage.tell(*node + " is sent a stream of writes.");
    for (int batch = 0; batch < batches; ++batch) {
      stage.then([=, &stage] { stage.send_writes(*node, 3, Request::Effort::if_free); });
      stage.sleep(stage.elections(elections / batches));
    }
  });
}

void Scenario::await_answers(const Node& node) {
  add([=](Stage& stage) {
    for (const Stage::Id change : stage.state().member_changes) stage.await_fault(change);
    stage.require([=, &stage] { return stage.clients().in_flight(*node, Request::Kind::append) == 0; },
                  stage.setting().recovery_limit, "clients still waited for " + *node + "; shorten their timeout");
  });
}

void Scenario::let_answer(const Node& node, double elections) {
  add([=](Stage& stage) {
    const auto has_answered = [=, &stage] {
      const composed::EpisodeClients& clients = stage.clients();
      return clients.in_flight(*node, Request::Kind::append) + clients.in_flight(*node, Request::Kind::put) == 0;
    };
    stage.await(has_answered, stage.elections(elections));
  });
}

void Scenario::read(const Node& node) {
  need_clients(node, 1);
  needs_.basics.insert(Basic::reads);
  add([=](Stage& stage) {
    stage.tell(*node + " is sent a read.");
    const auto receipt = std::make_shared<composed::Receipt>();
    stage.clients().send(
        {.key = stage.state().keys.back(), .node = *node, .effort = Request::Effort::if_free, .receipt = receipt});
    stage.let_react(*node);
    stage.then([=, &stage] {
      if (receipt->arrived() == 0) return;
      stage.see(Fact::read_arrived);
      if (!stage.status(*node).leads()) return;
      stage.see(stage.term(*node) < stage.last_led_term() ? Fact::read_at_deposed_leader : Fact::read_at_leader);
    });
  });
}

void Scenario::read_at_follower(const Node& follower) {
  needs_.follower_reads = true;
  read(follower);
}

Node Scenario::carry_on(const Group& group) {
  needs_.basics.insert(Basic::failover);
  Node leader;
  add([=](Stage& stage) { commit_within(stage, names_of(group), leader, 3); });
  return leader;
}

void Scenario::replace_if_acknowledged(const Node& leader, const Group& others) {
  needs_.basics.insert(Basic::failover);
  add([=](Stage& stage) {
    const bool is_acknowledged = stage.state().waiting_clients->acknowledged > 0;
    if (is_acknowledged) stage.tell(*leader + " acknowledges the write, which no other node has.");
    commit_within(stage, is_acknowledged ? names_of(others) : Nodes{*leader, *others.front()}, Node(), 3);
  });
}

void Scenario::require_progress_of(const Group& majority) {
  add([=](Stage& stage) { require_write(stage, names_of(majority)); });
}

void Scenario::require_progress_without(const Node& node) {
  add([=](Stage& stage) {
    Nodes majority = stage.setting().nodes;
    std::erase(majority, *node);
    require_write(stage, majority);
  });
}

}  // namespace faultline::suite
