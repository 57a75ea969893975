// The steps in which a value is written for a second time.
//
// Some stores answer a write once its value shows in their state, or skip one that would change nothing. New values never
// meet that shortcut.
#include <fmt/format.h>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

void put_repeated_key(Stage& stage, const NodeName& leader, const std::shared_ptr<composed::Receipt>& receipt,
                      const char* what) {
  stage.clients().send({.kind = composed::ClientRequest::Kind::put,
                        .key = stage.state().repeated_key,
                        .node = leader,
                        .receipt = receipt});
  stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(8), leader + " committed no write");
  stage.then([=, &stage] { stage.tell(fmt::format("{} acknowledges {}.", leader, what)); });
}

}  // namespace

void Scenario::write_value_to_repeat(const Node& leader) {
  add([=](Stage& stage) {
    TestState& state = stage.state();
    state.repeated_key = state.keys.emplace_back(stage.clients().fresh_key());
    state.repeated_write = std::make_shared<composed::Receipt>();
    put_repeated_key(stage, *leader, state.repeated_write, "a value for a new key");
  });
}

void Scenario::overwrite_repeated_value(const Node& leader) {
  add([=](Stage& stage) { put_repeated_key(stage, *leader, nullptr, "another value for that key"); });
}

void Scenario::repeat_value(const Node& node, bool is_current) {
  using Request = composed::ClientRequest;
  need_clients(node, 1);
  add([=](Stage& stage) {
    const bool claims_to_lead = stage.status(*node).leads();
    const auto receipt = stage.state().waiting_clients = std::make_shared<composed::Receipt>();
    stage.tell(*node + " is sent the first value of that key again.");
    stage.clients().send({.kind = Request::Kind::put,
                          .key = stage.state().repeated_key,
                          .node = *node,
                          .effort = Request::Effort::if_free,
                          .receipt = receipt,
                          .stays = true,
                          .counts = is_current ? Request::Counts::no_answer : Request::Counts::acknowledgement,
                          .repeats = stage.state().repeated_write->written});
    stage.let_react(*node, stage.elections(0.1));
    stage.then([=, &stage] {
      if (claims_to_lead && receipt->arrived() > 0) stage.see(Fact::value_repeated);
      if (receipt->acknowledged > 0) stage.tell(*node + " acknowledges that write.");
    });
  });
}

}  // namespace faultline::suite
