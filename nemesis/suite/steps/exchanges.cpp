// The steps that single out one message.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/scenario.hpp"
#include "nemesis/suite/stage.hpp"

namespace faultline::suite {
namespace {

// The numbers in a heartbeat grow by a few digits.
constexpr std::size_t least_payload = 14;

}  // namespace

void Scenario::watch_exchange(int nth, bool keeps, const Exchange& exchange) {
  const Node from = exchange.from, to = exchange.to;
  const auto seen = std::make_shared<int>(0);
  add([=](Stage& stage) {
    const auto opens = [&stage, leads = stage.status(*from).leads()](const Message& message) {
      if (leads) return message.size >= stage.heartbeats().request + least_payload;
      const bool is_request = stage.filter().sees_replies() && !message.is_reply;
      return is_request || message.size >= stage.heartbeats().reply + least_payload;
    };
    stage.connect({*from, *to});
    stage.filter().set_rule({[=](const Message& message) {
      const bool is_forth = message.from == *from && message.to == *to;
      const bool is_back = message.from == *to && message.to == *from;
      const bool counts = *seen > 0 ? is_forth || is_back : is_forth && opens(message);
      if (!counts) return Fate::pass;
      ++*seen;
      if (keeps) return *seen == nth ? Fate::keep : Fate::pass;
      return *seen > nth ? Fate::wait : Fate::pass;
    }});
  });
  exchange.cause();
  add([=](Stage& stage) {
    stage.require([=] { return *seen >= std::max(nth, 1); }, stage.patience(6),
                  fmt::format("{} sent {} nothing but heartbeats", *from, *to));
  });
}

void Scenario::keep_message(int nth, const Exchange& exchange) {
  watch_exchange(nth, true, exchange);
  add([nth](Stage& stage) {
    const Message kept = stage.filter().kept().back();
    stage.filter().set_rule({});
    stage.tell(fmt::format("Message {} of that exchange is delayed: {} bytes from {} to {}.", nth, kept.size, kept.from,
                           kept.to));
  });
}

void Scenario::hold_after(int messages, const Exchange& exchange) {
  watch_exchange(messages, false, exchange);
  add([messages, from = exchange.from, to = exchange.to](Stage& stage) {
    stage.filter().set_link({*from, *to}, Fate::wait);
    stage.filter().set_link({*to, *from}, Fate::wait);
    stage.filter().set_rule({});
    stage.tell(
        fmt::format("After {} between {}, the rest is held.", several(messages, "message"), listed({*from, *to})));
    stage.let_react(*to);
  });
}

void Scenario::keep_next(const Group& senders, const Node& receiver) {
  add([=](Stage& stage) {
    const Nodes names = names_of(senders);
    for (const NodeName& from : names) stage.filter().set_link({from, *receiver}, Fate::keep);
    const auto has_sent = [=, &stage](const NodeName& from) {
      const auto is_on_link = [&](const Message& message) { return message.from == from && message.to == *receiver; };
      return std::ranges::any_of(stage.filter().kept(), is_on_link);
    };
    stage.require([=] { return std::ranges::all_of(names, has_sent); }, stage.patience(1),
                  fmt::format("{} sent nothing to {}", listed(names), *receiver));
    stage.then([=, &stage] {
      for (const NodeName& from : names) stage.filter().set_link({from, *receiver}, Fate::wait);
      stage.tell(fmt::format("The last messages from {} to {} are delayed.", listed(names), *receiver));
    });
  });
}

void Scenario::overtake(const Node& leader, const Node& follower) {
  talk({leader, follower});
  add([=](Stage& stage) {
    const Message kept = stage.filter().kept().back();
    const auto was_overtaken = std::make_shared<bool>(kept.connection == 0);
    stage.filter().set_rule({[=](const Message& message) {
      *was_overtaken = *was_overtaken || message.from == kept.from;
      return Fate::pass;
    }});
    stage.send_writes(*leader, 2, composed::ClientRequest::Effort::until_ok);
    stage.await([&stage] { return stage.clients().is_done(); }, stage.patience(3),
                [=, &stage](bool are_written) {
                  if (are_written) return stage.tell(fmt::format("{} commits 2 writes with {}.", *leader, *follower));
                  // Heartbeats may have a connection of their own, which keeps the leader in office.
                  if (*was_overtaken && !stage.status(*leader).leads()) return stage.miss(*leader + " was deposed");
                  stage.rule_out("no entry overtakes a delayed message, as on a single connection");
                });
  });
}

void Scenario::deliver() {
  add([](Stage& stage) {
    std::set<NodeName> receivers;
    for (const Message& message : stage.filter().kept()) receivers.insert(message.to);
    stage.filter().deliver();
    stage.tell(fmt::format("What was delayed now reaches {}.", listed({receivers.begin(), receivers.end()})));
    for (const NodeName& node : receivers) stage.let_react(node, stage.elections(0.1));
    stage.then([&stage] { stage.filter().end_delivery(); });
  });
}

}  // namespace faultline::suite
