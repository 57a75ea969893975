#include "nemesis/stage/message_filter.hpp"

#include <gtest/gtest.h>

#include <array>
#include <faultline/rng.hpp>

namespace faultline::suite {
namespace {

using Ids = std::vector<std::uint64_t>;

class Filter : public testing::Test {
 public:
  Filter() { filter.set_election_time(std::chrono::milliseconds(600)); }

  void send(const char* from, const char* to, std::uint64_t connection = 0) {
    filter.add({.id = ++last_id, .from = from, .to = to, .connection = connection, .arrived = now});
  }
  GateOrders after(std::int64_t milliseconds) {
    now += std::chrono::milliseconds(milliseconds);
    filter.advance(now, [this](const Message&, Instant since) { return sampled >= since; });
    return filter.take_orders();
  }

  MessageFilter filter;
  Instant now{std::chrono::seconds(1)}, sampled;
  std::uint64_t last_id = 0;
};

TEST_F(Filter, ARuleThatLooksAtTheSenderWaitsForANewerStatus) {
  filter.set_link({"a", "b"}, Fate::pass);
  filter.set_rule({[](const Message& message) { return message.is_unseen ? Fate::keep : Fate::pass; }, true});
  send("a", "b");
  EXPECT_EQ(after(10).pass, Ids());
  sampled = now;
  EXPECT_EQ(after(1).pass, Ids{1});
}

TEST_F(Filter, TheWaitForASenderThatGivesNoStatusIsBounded) {
  filter.set_link({"a", "b"}, Fate::pass);
  filter.set_rule({[](const Message& message) { return message.is_unseen ? Fate::pass : Fate::keep; }, true});
  send("a", "b");
  EXPECT_EQ(after(299).pass, Ids());
  EXPECT_EQ(after(1).pass, Ids{1});
}

TEST_F(Filter, AMessageOfACutLinkIsLostAlthoughTheLinkOpensAtOnce) {
  send("a", "b", 7);
  EXPECT_EQ(after(0).lose, Ids());
  filter.set_link({"a", "b"}, Fate::pass);
  EXPECT_EQ(after(0).lose, Ids{1});
}

TEST_F(Filter, ASparedConnectionIsHeldWhereADatagramIsLost) {
  filter.spare_connections();
  send("a", "b", 7);
  send("a", "b");
  after(0);
  EXPECT_EQ(after(5000).lose, Ids{2});
  filter.set_link({"a", "b"}, Fate::pass);
  EXPECT_EQ(after(0).pass, Ids{1});
}

TEST_F(Filter, AKeptMessageCrossesACutLinkWithTheRestOfItsConnection) {
  filter.set_link({"a", "b"}, Fate::keep);
  send("a", "b", 7);
  after(0);
  filter.cut_all();
  EXPECT_EQ(filter.lose_waiting(), 0U);
  filter.deliver();
  send("a", "b", 7);
  send("b", "a", 7);
  send("a", "b", 8);
  EXPECT_EQ(after(0).pass, (Ids{1, 2}));
}

TEST_F(Filter, ALinkIsFreeOnlyWhileItPassesAndThereIsNoRule) {
  filter.set_link({"a", "b"}, Fate::pass);
  filter.set_link({"b", "a"}, Fate::wait);
  EXPECT_EQ(after(0).free_links, std::set<Link>{Link("a", "b")});
  filter.set_rule({[](const Message&) { return Fate::pass; }});
  EXPECT_EQ(after(0).free_links, std::set<Link>());
}

TEST_F(Filter, EveryMessageGetsExactlyOneFateWhateverAScriptDoes) {
  constexpr std::array nodes{"a", "b", "c"};
  Rng rng(89);
  std::map<std::uint64_t, int> fates;
  const auto count = [&](const GateOrders& orders) {
    for (const std::uint64_t id : orders.pass) ++fates[id];
    for (const std::uint64_t id : orders.lose) ++fates[id];
  };
  const auto any_fate = [&](const Message&) { return static_cast<Fate>(rng.below(4)); };
  for (int step = 0; step < 5000; ++step) {
    const char *from = nodes.at(rng.below(3)), *to = nodes.at(rng.below(3));
    switch (rng.below(12)) {
      case 0: filter.cut_all(); break;
      case 1: filter.set_rule({any_fate, rng.chance(0.5)}); break;
      case 2: filter.freeze(); break;
      case 3: filter.deliver(); break;
      case 4: filter.lose_waiting(); break;
      case 5: filter.pass_waiting({from, to}); break;
      case 6:
      case 7: filter.set_link({from, to}, any_fate({})); break;
      default: send(from, to, rng.below(50));
    }
    if (rng.chance(0.7)) count(after(rng.between(0, 60)));
  }
  filter.finish();
  count(filter.take_orders());
  EXPECT_EQ(fates.size(), last_id);
  for (const auto& [id, times] : fates) EXPECT_EQ(times, 1) << id;
}

}  // namespace
}  // namespace faultline::suite
