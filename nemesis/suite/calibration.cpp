#include "calibration.hpp"

#include <algorithm>
#include <memory>

namespace faultline::suite {
namespace {

// The sizes of the messages between the leader and one follower.
struct Traffic {
  std::vector<std::size_t> requests, replies;
};

std::shared_ptr<Traffic> listen_to(Stage& stage, const NodeName& leader, const NodeName& follower) {
  auto traffic = std::make_shared<Traffic>();
  stage.connect_all();
  stage.filter().set_rule({[traffic, leader, follower](const Message& message) {
    if (message.from == leader && message.to == follower) traffic->requests.push_back(message.size);
    if (message.from == follower && message.to == leader) traffic->replies.push_back(message.size);
    return Fate::pass;
  }});
  return traffic;
}

std::size_t median_of(std::vector<std::size_t> sizes) {
  std::ranges::sort(sizes);
  return sizes.empty() ? 0 : sizes[sizes.size() / 2];
}

void measure_reconnection(Stage& stage, const NodeName& leader, const NodeName& follower) {
  stage.filter().set_link({leader, follower}, Fate::wait);
  // Many a transport retries once at once, and backs off only then.
  for (int loss = 0; loss < 2; ++loss) {
    stage.await([=, &stage] { return stage.filter().has_waiting({leader, follower}); }, stage.elections(0.6),
                [&stage](bool) { stage.filter().lose_waiting(); });
  }
  stage.then([=, &stage] {
    const auto traffic = listen_to(stage, leader, follower);
    const auto has_reconnected = [traffic] { return !traffic->requests.empty(); };
    stage.await(has_reconnected, stage.elections(1), [&stage](bool is_in_time) {
      if (!is_in_time) stage.filter().spare_connections();
    });
    stage.await([=, &stage] { return has_reconnected() || !stage.status(leader).leads(); },
                stage.setting().recovery_limit);
  });
}

}  // namespace

void measure_election(Stage& stage, const std::function<void(Duration)>& report) {
  const Nodes& nodes = stage.setting().nodes;
  for (const NodeName& follower : nodes) stage.filter().set_link({nodes.front(), follower}, Fate::wait);
  const auto has_new_term = [&stage, term = stage.term(nodes.front())](const NodeName& node) {
    return stage.poll(node).term > term;
  };
  stage.await([=] { return std::ranges::any_of(nodes, has_new_term); }, stage.setting().failover_limit,
              [&stage, report, began = stage.now()](bool has_begun) {
                if (has_begun) report(stage.now() - began);
              });
}

void measure_transport(Stage& stage) {
  const NodeName leader = stage.setting().nodes.front(), follower = stage.setting().nodes.back();
  const auto traffic = listen_to(stage, leader, follower);
  stage.await([traffic] { return traffic->requests.size() >= 5; }, stage.patience(3),
              [=, &stage](bool) {
                if (traffic->requests.empty())
                  return stage.miss("no message of the leader passed the gate; do the nodes use their peer addresses?");
                stage.heartbeats() = {median_of(traffic->requests), median_of(traffic->replies)};
                measure_reconnection(stage, leader, follower);
              });
}

}  // namespace faultline::suite
