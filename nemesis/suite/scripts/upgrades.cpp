// The tests of a rolling upgrade to another version of the server.
#include "topics.hpp"

namespace faultline::suite {
namespace {

void store_data(Scenario& t, const Node& leader) {
  const Node a = t.other({leader}), b = t.other({leader, a});
  t.write_each_kind(leader);
  t.settle();
  if (t.has("snapshot")) t.write_for_snapshot(leader, {leader, a, b});
}

// The follower changes its version while a majority has the last writes only in the follower's log. A leader would repair
// whatever that version fails to read. In the end the follower leads.
void change_as_only_copy(Scenario& t, const Node& leader, const Node& follower, void (Scenario::*change)(const Node&)) {
  const Node third = t.other({leader, follower});
  t.talk({leader, follower});
  t.write_each_kind(leader);
  t.talk({follower, third});
  (t.*change)(follower);
  t.read_keys(t.carry_on({follower, third}));
  t.lead_and_read(follower);
  t.ask_each_node();
}

// The follower misses writes, and gets them from the other version. Then it shows what it has.
void catch_up_across_versions(Scenario& t, const Node& leader, const Node& follower) {
  t.talk({leader, t.other({leader, follower})});
  t.write_each_kind(leader);
  // A follower that timed out meanwhile could depose the leader, and be brought up to date by its own version.
  t.kill(follower);
  if (t.has("snapshot")) t.outgrow(leader, follower);
  t.lose_held();
  t.talk_all();
  t.start(follower);
  t.lead_and_read(follower);
  t.ask_each_node();
}

void rolling_upgrade(Scenario& t) {
  const auto [leader, first, second] = t.cluster();
  t.require_first_version();
  store_data(t, leader);
  change_as_only_copy(t, leader, first, &Scenario::upgrade);
  catch_up_across_versions(t, first, second);
  catch_up_across_versions(t, second, first);
  change_as_only_copy(t, first, second, &Scenario::upgrade);
  change_as_only_copy(t, second, leader, &Scenario::upgrade);
  t.upgrade_to_last_version();
  t.restart_all(/*cuts_power=*/false);
}

void rollback(Scenario& t) {
  const auto [leader, first, second] = t.cluster();
  t.require_first_version();
  store_data(t, leader);
  for (const Node& node : t.all()) {
    t.settle();
    t.upgrade(node);
  }
  store_data(t, t.lead_and_read(leader));
  change_as_only_copy(t, leader, first, &Scenario::roll_back);
  change_as_only_copy(t, first, second, &Scenario::roll_back);
  change_as_only_copy(t, second, leader, &Scenario::roll_back);
}

}  // namespace

Topic upgrade_tests() {
  const std::vector<Test> tests{
      {.name = "upgrade",
       .title = "A rolling upgrade keeps the data and the service",
       .failure = {"A rolling upgrade led to wrong data", wrong_data()},
       .story = "The nodes move to the next version one by one. Meanwhile each version leads, and brings the other up "
                "to date. Then all restart.",
       .source = "the system's own promise",
       .advice = "Look at what has changed in the formats of the log, the snapshots and the messages.",
       .variants = {"snapshot", "plain"},
       .script = rolling_upgrade,
       .harms = any_harm()},
      {.name = "rollback",
       .title = "An upgrade can be rolled back",
       .failure = {"An upgrade and its rollback led to wrong data", wrong_data()},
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
