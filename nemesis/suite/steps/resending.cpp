// The steps in which a client loses the reply to its write, and sends the same request again.
#include <fmt/format.h>

#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {

void Scenario::write_and_lose_reply(const Node& leader) {
  using Request = composed::ClientRequest;
  needs_.resending_clients = needs_.patient_clients = true;
  need_clients(leader, 1);
  add([=](Stage& stage) {
    if (!stage.setting().do_clients_resend) return stage.rule_out("[client] has no `resend = true`");
    stage.tell(*leader + " is sent a write, whose reply is lost.");
    stage.state().resent_write = std::make_shared<composed::Receipt>();
    stage.clients().send({.kind = Request::Kind::append,
                          .key = stage.state().keys.emplace_back(stage.clients().fresh_key()),
                          .node = *leader,
                          .effort = Request::Effort::if_free,
                          .receipt = stage.state().resent_write,
                          .loses_reply_within = stage.elections(0.5)});
    stage.let_react(*leader);
  });
}

void Scenario::await_unanswered_write(const Node& leader) {
  add([=](Stage& stage) {
    stage.clients().send(
        {.key = stage.state().keys.back(), .node = *leader, .counts = composed::ClientRequest::Counts::value});
    stage.require([&stage] { return stage.clients().is_done(); }, stage.patience(4), *leader + " did not commit it");
  });
}

void Scenario::resend(const Node& node) {
  add([=](Stage& stage) {
    if (stage.state().resent_write->waiting == 0)
      return stage.miss("the client had given up before it was to send its write again; raise operation-timeout");
    stage.tell(fmt::format("The client sends the same request to {}.", *node));
    stage.clients().prompt_resend(*node);
  });
}

void Scenario::await_resent_write() {
  add([](Stage& stage) {
    const auto write = stage.state().resent_write;
    stage.await([write] { return write->waiting == 0; }, stage.patience(8),
                [write, &stage](bool) {
                  if (write->acknowledged == 0) return;
                  stage.see(Fact::write_resent);
                  stage.tell("The write is acknowledged.");
                });
  });
}

}  // namespace faultline::suite
