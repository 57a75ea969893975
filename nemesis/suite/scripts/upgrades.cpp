// The tests of a rolling upgrade to another version of the server.
#include "topics.hpp"

namespace faultline::suite {
namespace {

// Each node has some writes only in a snapshot, and later ones in its log.
void store_data(Scenario& t, const Node& leader) {
  const Node a = t.other({leader}), b = t.other({leader, a});
  t.write(leader, 6);
  t.settle();
  if (t.has("snapshot")) t.write_for_snapshot(leader, {leader, a, b});
  t.write(leader, 3);
}

// The follower misses writes, and gets them from the other version. Then it shows what it has.
void catch_up_across_versions(Scenario& t, const Node& leader, const Node& follower) {
  t.talk({leader, t.other({leader, follower})});
  t.write(leader, 3);
  // A follower that timed out meanwhile could depose the leader, and be brought up to date by its own version.
  t.kill(follower);
  if (t.has("snapshot")) t.outgrow(leader, follower);
  t.lose_held();
  t.talk_all();
  t.start(follower);
  t.lead_and_read(follower);
}

// A node is read right after its upgrade, since a snapshot from another one would repair it.
void rolling_upgrade(Scenario& t) {
  const auto [leader, first, second] = t.cluster();
  t.require_first_version();
  store_data(t, leader);
  t.upgrade(first);
  t.lead_and_read(first);
  catch_up_across_versions(t, first, second);
  catch_up_across_versions(t, second, first);
  for (const Node& node : {leader, second}) {
    t.upgrade(node);
    t.lead_and_read(node);
  }
  t.upgrade_to_last_version();
  t.restart_all(/*cuts_power=*/false);
}

void rollback(Scenario& t) {
  const Node leader = t.cluster().front();
  t.require_first_version();
  store_data(t, leader);
  for (const Node& node : t.all()) t.upgrade(node);
  store_data(t, t.lead_and_read(leader));
  for (const Node& node : t.all()) {
    t.roll_back(node);
    t.lead_and_read(node);
  }
}

}  // namespace

Topic upgrade_tests() {
  const std::vector<Test> tests{
      {.name = "upgrade",
       .title = "A rolling upgrade keeps the data and the service",
       .story = "The nodes move to the next version one by one. Meanwhile each version leads, and brings the other up "
                "to date. Then all restart.",
       .source = "the system's own promise",
       .advice = "Look at what has changed in the formats of the log, the snapshots and the messages.",
       .variants = {"snapshot", "plain"},
       .script = rolling_upgrade,
       .harms = any_harm()},
      {.name = "rollback",
       .title = "An upgrade can be rolled back",
       .story = "All nodes are upgraded and store data. Then they return to the old version one by one.",
       .source = "the system's own promise",
       .advice = "Look at whether the old version can read what the new one stores.",
       .variants = {"snapshot", "plain"},
       .script = rollback,
       .harms = any_harm(),
       .relies_on = {"upgrade"}},
  };
  return {"Upgrades", tests};
}

}  // namespace faultline::suite
