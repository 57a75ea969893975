// The steps in which clients send writes that depend on the value of their key.
#include <fmt/format.h>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

struct OperationRow {
  composed::ClientRequest::Kind kind;
  std::string_view function, one, many;
};

OperationRow row_of(KeyOperation operation) {
  using Kind = composed::ClientRequest::Kind;
  if (operation == KeyOperation::cas) return {Kind::swap, "cas", "a compare-and-set", "compare-and-sets"};
  if (operation == KeyOperation::append) return {Kind::append, "append", "an append", "appends"};
  return {Kind::remove, "", "a delete", "deletes"};
}

// Concurrent operations excuse each other's answers: a cas may be refused because another has won. So every other round
// has a single one.
Nodes receivers_in_round(const Stage& stage, const NodeName& leader, std::size_t round) {
  constexpr std::size_t concurrent = 6;
  const Nodes serving = stage.setting().do_followers_write ? stage.setting().nodes : Nodes{leader};
  Nodes receivers;
  for (std::size_t n = 0; n < (round % 2 == 0 ? 1 : concurrent); ++n)
    receivers.push_back(serving[(round / 2 + n) % serving.size()]);
  return receivers;
}

}  // namespace

void Scenario::require_operation(KeyOperation operation) {
  if (operation == KeyOperation::remove) return require_deletes();
  needs_.function = row_of(operation).function;
  add([operation](Stage& stage) {
    const bool is_known = operation == KeyOperation::cas ? stage.clients().has_swaps() : stage.clients().has_appends();
    if (!is_known) stage.rule_out(fmt::format("the workload has no `{}`", row_of(operation).function));
  });
}

void Scenario::contend(KeyOperation operation, const Node& leader) {
  using Request = composed::ClientRequest;
  constexpr std::size_t rounds = 12;
  if (operation == KeyOperation::cas) needs_.basics.insert(Basic::reads);  // A refusal is a read.
  need_clients(leader, 3);
  add([=](Stage& stage) {
    stage.tell(fmt::format("{} acknowledges one write after the other, and clients follow each with {} of its key.",
                           *leader, row_of(operation).many));
    const auto receipt = std::make_shared<composed::Receipt>();
    const auto is_done = [&stage] { return stage.clients().is_done(); };
    for (std::size_t round = 0; round < rounds; ++round) {
      stage.then([=, &stage] { stage.send_writes(*leader, 1, Request::Effort::until_ok); });
      stage.require(is_done, stage.patience(8), *leader + " committed no write");
      stage.then([=, &stage] {
        for (const NodeName& node : receivers_in_round(stage, *leader, round)) {
          stage.clients().send({.kind = row_of(operation).kind,
                                .key = stage.state().keys.back(),
                                .node = node,
                                .effort = Request::Effort::once,
                                .receipt = receipt});
        }
      });
      stage.require(is_done, stage.patience(8), "not every node answered its clients");
    }
    stage.then([=, &stage] {
      if (receipt->acknowledged > static_cast<int>(rounds / 2)) stage.see(Fact::concurrent_writes);
    });
  });
}

void Scenario::ask_stale_node(KeyOperation operation, const Node& node) {
  using Request = composed::ClientRequest;
  needs_.basics.insert(Basic::reads);  // A system that allows stale reads may also refuse by them.
  need_clients(node, 1);
  add([=](Stage& stage) {
    const auto takes_writes = [=, &stage] { return stage.setting().do_followers_write || stage.status(*node).leads(); };
    if (!takes_writes()) return;
    stage.tell(
        fmt::format("{} is sent {}, and has not applied the last write of that key.", *node, row_of(operation).one));
    const auto receipt = std::make_shared<composed::Receipt>();
    stage.clients().send({.kind = row_of(operation).kind,
                          .key = stage.state().keys.back(),
                          .node = *node,
                          .effort = Request::Effort::if_free,
                          .receipt = receipt,
                          .counts = Request::Counts::timely_answer});
    stage.let_react(*node, stage.elections(0.05));
    stage.then([=, &stage] {
      if (receipt->arrived() > 0 && takes_writes()) stage.see(Fact::stale_node_asked);
    });
  });
}

}  // namespace faultline::suite
