// The steps in which several clients work at once.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

constexpr int writes_at_once = 3;

// Each write has a key of its own, which the audit reads.
void send_burst(Stage& stage, const std::shared_ptr<composed::Receipt>& receipt, bool reads) {
  using Request = composed::ClientRequest;
  constexpr std::size_t most_waiting = 6;
  const std::uint64_t last_key = stage.state().keys.back();
  for (const NodeName& node : stage.setting().nodes) {
    if (reads && stage.clients().in_flight(node, Request::Kind::read) < most_waiting)
      stage.clients().send({Request::Kind::read, last_key, node, Request::Effort::if_free});
    if (!stage.status(node).leads() || stage.clients().in_flight(node, Request::Kind::append) >= most_waiting) continue;
    for (int n = 0; n < writes_at_once; ++n) {
      stage.clients().send({.kind = Request::Kind::append,
                            .key = stage.state().keys.emplace_back(stage.clients().fresh_key()),
                            .node = node,
                            .effort = Request::Effort::if_free,
                            .receipt = receipt,
                            .counts = Request::Counts::acknowledgement});
    }
  }
}

void read_at_each_node(Stage& stage) {
  using Request = composed::ClientRequest;
  constexpr std::size_t most_waiting = 24;
  for (const NodeName& node : stage.voters()) {
    if (!stage.is_down(node) && stage.clients().in_flight(node, Request::Kind::read) < most_waiting)
      stage.clients().send({Request::Kind::read, stage.clients().last_written_key(), node, Request::Effort::if_free});
  }
}

// Each write that stays indeterminate doubles the states that a check must keep for its key, so a new key follows them.
std::function<void()> steady_writer(Stage& stage) {
  using Request = composed::ClientRequest;
  return [&stage, key = std::uint64_t{0}, receipt = std::shared_ptr<composed::Receipt>()]() mutable {
    for (const NodeName& node : stage.voters()) {
      if (!stage.status(node).leads() || stage.clients().in_flight(node, Request::Kind::put) > 1) continue;
      if (!receipt || receipt->taken() - receipt->acknowledged > 2) {
        key = stage.state().keys.emplace_back(stage.clients().fresh_key());
        receipt = std::make_shared<composed::Receipt>();
      }
      stage.clients().send({.kind = Request::Kind::put,
                            .key = key,
                            .node = node,
                            .effort = Request::Effort::if_free,
                            .receipt = receipt});
    }
  };
}

}  // namespace

// It ends with writes in flight, for the next step to strike.
void Scenario::load(double elections, bool reads) {
  constexpr double between_bursts = 0.15;
  if (reads) needs_.basics.insert(Basic::reads);
  need_clients(Node(), reads ? writes_at_once + 1 : writes_at_once);
  add([=](Stage& stage) {
    stage.tell(reads ? "Several clients write and read." : "Several clients write.");
    const auto receipt = std::make_shared<composed::Receipt>();
    for (int burst = 0; burst * between_bursts < elections; ++burst) {
      stage.sleep(stage.elections(between_bursts));
      stage.then([=, &stage] { send_burst(stage, receipt, reads); });
    }
    stage.sleep(std::chrono::milliseconds(1));
    stage.then([=, &stage] {
      if (receipt->acknowledged > 1) stage.see(Fact::concurrent_writes);
    });
  });
}

void Scenario::race_reads(const Node& leader, const Group& readers) {
  using Request = composed::ClientRequest;
  constexpr int rounds = 8, writers = 3;
  needs_.basics.insert(Basic::reads);
  need_clients(leader, writers + 1);
  add([=](Stage& stage) {
    stage.tell(
        fmt::format("Several clients write one key at {}, and read it at {}.", *leader, listed(names_of(readers))));
    const std::uint64_t key = stage.state().keys.emplace_back(stage.clients().fresh_key());
    const auto reads = std::make_shared<composed::Receipt>();
    for (int round = 0; round < rounds; ++round) {
      stage.then([=, &stage] {
        for (const Node& reader : readers)
          stage.clients().send({.key = key, .node = *reader, .effort = Request::Effort::if_free, .receipt = reads});
        for (int n = 0; n < writers; ++n) stage.clients().send({Request::Kind::append, key, *leader});
      });
      stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(8), *leader + " committed no write");
    }
    stage.then([=, &stage] {
      if (reads->acknowledged > 0) stage.see(Fact::read_arrived);
    });
  });
}

// A leader may refuse reads until its first commit, and serve them from then on while it is still applying its log.
void Scenario::read_through_first_commit(const Node& leader, const Group& voters) {
  using Request = composed::ClientRequest;
  constexpr int readers = 3, served_reads = 12, most_reads = 2000;
  needs_.basics.insert(Basic::reads);
  need_clients(leader, readers + 1);
  add([=](Stage& stage) {
    Nodes group = names_of(voters);
    stage.tell(fmt::format("{} can talk to {}, and is sent one read after the other.", *leader, listed(group)));
    group.push_back(*leader);
    const auto reads = std::make_shared<composed::Receipt>();
    const auto keep_sending = [=, &stage, key = stage.state().keys.back()] {
      const int missing = stage.clients().has_sent_all() && reads->sent < most_reads ? readers - reads->waiting : 0;
      for (int n = 0; n < missing; ++n)
        stage.clients().send({.key = key, .node = *leader, .effort = Request::Effort::if_free, .receipt = reads});
      return reads->acknowledged >= served_reads;
    };
    stage.await(keep_sending, stage.elections(0.03));
    stage.then([=, &stage] { stage.connect_only(group); });
    // A leader that writes no entry of its own has nothing to commit until it is sent one.
    stage.await(keep_sending, stage.elections(1), [=, &stage](bool are_served) {
      if (!are_served) stage.send_writes(*leader, 1, Request::Effort::if_free);
    });
    stage.await(keep_sending, stage.patience(3), [=, &stage](bool) {
      if (reads->acknowledged > 0 && stage.status(*leader).leads()) stage.see(Fact::read_at_leader);
    });
  });
}

void Scenario::read_everywhere() {
  needs_.basics.insert(Basic::reads);
  add([](Stage& stage) {
    stage.tell("Each node is sent a read.");
    read_at_each_node(stage);
    stage.sleep(stage.elections(0.08));
  });
}

void Scenario::keep_reading() {
  need_clients(Node(), 2);
  needs_.basics.insert(Basic::reads);
  add([](Stage& stage) {
    stage.tell("From now on, clients keep reading at each node.");
    stage.state().background.emplace_back([&stage] { read_at_each_node(stage); });
  });
}

void Scenario::keep_writing() {
  need_clients(Node(), 2);
  add([](Stage& stage) {
    stage.tell("From now on, clients keep writing at each node that claims to lead.");
    stage.state().background.push_back(steady_writer(stage));
  });
}

void Scenario::stop_clients() {
  add([](Stage& stage) { stage.state().background.clear(); });
}

}  // namespace faultline::suite
