#include "calibration.hpp"

#include <algorithm>
#include <memory>

namespace faultline::suite {
namespace {

// The sizes of the messages between the leader and one follower.
struct Traffic {
  std::vector<std::size_t> requests, replies;
  std::size_t appends = 0;  // of the requests
  bool has_entries = false, has_acknowledgement = false;
};

std::shared_ptr<Traffic> listen_to(Stage& stage, const NodeName& leader, const NodeName& follower) {
  auto traffic = std::make_shared<Traffic>();
  stage.connect_all();
  stage.filter().set_rule({[traffic, leader, follower, &stage](const Message& message) {
    const SeenMessages& seen = stage.filter().seen();
    traffic->has_entries = traffic->has_entries || seen.is_of_kind(message, MessageKind::entries);
    traffic->has_acknowledgement =
        traffic->has_acknowledgement || seen.is_of_kind(message, MessageKind::acknowledgement);
    if (message.from == leader && message.to == follower) {
      traffic->requests.push_back(message.size);
      if (message.meaning() != nullptr && message.meaning()->is_request(RaftMessage::Kind::append)) ++traffic->appends;
    }
    if (message.from == follower && message.to == leader) traffic->replies.push_back(message.size);
    return Fate::pass;
  }});
  return traffic;
}

std::size_t median_of(std::vector<std::size_t> sizes) {
  std::ranges::sort(sizes);
  return sizes.empty() ? 0 : sizes[sizes.size() / 2];
}

constexpr const char* bypass_remedy = "; do the nodes use their peer addresses?";

// etcd packs an append so tightly that it is hardly larger than a heartbeat.
void measure_append(Stage& stage, const std::shared_ptr<Traffic>& traffic) {
  constexpr std::size_t least = 5, variation = 2;
  stage.send_writes(stage.setting().nodes.front(), 1, composed::ClientRequest::Effort::until_ok);
  stage.await([&stage] { return stage.clients().is_done(); }, stage.patience(1),
              [=, &stage, before = traffic->requests.size()](bool) {
                Calibration& known = stage.calibration();
                known.reads_messages = traffic->has_entries && traffic->has_acknowledgement;
                const auto largest = std::max_element(traffic->requests.begin() + static_cast<std::ptrdiff_t>(before),
                                                      traffic->requests.end());
                if (largest == traffic->requests.end() || *largest < known.request_size + least) return;
                known.least_payload = std::clamp(*largest - known.request_size - variation, least, known.least_payload);
              });
}

void note_bypass(Stage& stage, const NodeName& leader, const NodeName& follower) {
  const std::int64_t before = stage.commit(leader);
  stage.send_writes(leader, 1, composed::ClientRequest::Effort::until_ok);
  stage.await([&stage] { return stage.clients().is_done(); }, stage.elections(0.2));
  stage.let_react(follower, stage.elections(0.1));
  stage.then([=, &stage] {
    // A commit index that is inferred from messages lags, and so may rise without a new one.
    if (stage.calibration().bypass.empty() && stage.commit(follower) > before && stage.status(follower).applied &&
        stage.leads_term(leader, stage.term(follower)))
      stage.calibration().bypass = "a write reached " + follower + " past the gate" + bypass_remedy;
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

void measure_heartbeats(Stage& stage) {
  const auto traffic = listen_to(stage, stage.setting().nodes.front(), stage.setting().nodes.back());
  const auto has_enough = [traffic] { return traffic->requests.size() >= 5 && !traffic->replies.empty(); };
  stage.await(has_enough, stage.patience(6), [=, &stage](bool) {
    Calibration& known = stage.calibration();
    known.request_size = median_of(traffic->requests);
    known.reply_size = median_of(traffic->replies);
    known.are_heartbeats_appends = traffic->appends > 0 && traffic->appends == traffic->requests.size();
    measure_append(stage, traffic);
    known.bypass.clear();
    if (traffic->requests.empty())
      known.bypass = std::string("no message of the leader passed the gate") + bypass_remedy;
  });
}

void measure_reconnection(Stage& stage) {
  const NodeName leader = stage.setting().nodes.front(), follower = stage.setting().nodes.back();
  stage.calibration().knows_reconnection = true;
  for (const NodeName& node : stage.setting().nodes) stage.filter().set_link({node, follower}, Fate::wait);
  stage.look(leader);
  stage.then([=, &stage] { note_bypass(stage, leader, follower); });
  // Many a transport retries once at once, and backs off only then.
  for (int loss = 0; loss < 2; ++loss) {
    stage.await([=, &stage] { return stage.filter().has_waiting({leader, follower}); }, stage.elections(0.6),
                [&stage](bool) { stage.filter().lose_waiting(); });
  }
  stage.then([=, &stage] {
    const auto traffic = listen_to(stage, leader, follower);
    const auto has_reconnected = [traffic] { return !traffic->requests.empty(); };
    stage.await(has_reconnected, stage.elections(1), [=, &stage](bool is_in_time) {
      if (!is_in_time && stage.status(leader).leads()) stage.filter().spare_connections();
    });
    stage.await([=, &stage] { return has_reconnected() || !stage.status(leader).leads(); },
                stage.setting().recovery_limit);
  });
}

void measure_transfer(Stage& stage) {
  const Nodes& nodes = stage.setting().nodes;
  const Stage::Id request = stage.start_action("transfer", nodes.front());
  const auto has_new_term = [=, &stage, term = stage.term(nodes.front())] {
    return std::ranges::any_of(nodes, [&](const NodeName& node) { return stage.poll(node).term > term; });
  };
  const auto was_refused = [=, &stage] {
    return stage.nemesis().is_settled(request) && !stage.nemesis().has_succeeded(request);
  };
  stage.await([=, &stage] { return has_new_term() || stage.nemesis().is_settled(request); }, Duration::max());
  stage.await([=] { return has_new_term() || was_refused(); }, stage.patience(1),
              [=, &stage, began = stage.now()](bool) {
                Calibration& known = stage.calibration();
                if (has_new_term()) known.transfer_delay = stage.now() - began;
                known.transfer_failure = "the action transfer changed no leader, even without a fault";
                known.was_transfer_refused = was_refused();
                if (was_refused()) known.transfer_failure += "; the action failed: " + stage.nemesis().refusal(request);
              });
}

}  // namespace faultline::suite
