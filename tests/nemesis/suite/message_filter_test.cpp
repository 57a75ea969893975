#include "nemesis/suite/stage/message_filter.hpp"

#include <gtest/gtest.h>

#include <array>
#include <faultline/rng.hpp>

namespace faultline::suite {
namespace {

using Ids = std::vector<std::uint64_t>;

using Kind = RaftMessage::Kind;

RaftMessage append_after(std::int64_t previous, std::size_t entries) {
  return {.kind = Kind::append,
          .term = 1,
          .position = LogPosition{1, previous},
          .entries = std::vector<RaftMessage::Entry>(entries)};
}

RaftMessage chunk_up_to(std::int64_t index, bool has_more) {
  return {.kind = Kind::snapshot, .term = 1, .position = LogPosition{1, index}, .has_more_chunks = has_more};
}

RaftMessage acknowledgement_of(std::optional<std::int64_t> match) {
  return {.kind = Kind::append, .is_reply = true, .term = 1, .accepts = true, .match = match};
}

class Filter : public testing::Test {
 public:
  Filter() { filter.set_election_time(std::chrono::milliseconds(600)); }

  void send(const char* from, const char* to, std::uint64_t connection = 0) {
    filter.add({.id = ++last_id, .from = from, .to = to, .connection = connection, .arrived = now});
  }
  void send(const char* from, const char* to, const RaftMessage& meaning, std::uint64_t connection = 0) {
    filter.add({.id = ++last_id,
                .from = from,
                .to = to,
                .connection = connection,
                .is_reply = meaning.is_reply && connection != 0,
                .arrived = now,
                .contents = {meaning}});
  }
  void connect_and_keep(const Link& link, MessageKind kind) {
    filter.set_link({"a", "b"}, Fate::pass);
    filter.set_link({"b", "a"}, Fate::pass);
    filter.select(link, kind, Fate::keep);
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

TEST_F(Filter, EveryCopyOfASelectedSnapshotIsKeptUntilItsDeliveryWhateverTheLinksDo) {
  connect_and_keep({"a", "b"}, MessageKind::snapshot);
  send("a", "b", chunk_up_to(9, /*has_more=*/true));
  send("a", "b", chunk_up_to(9, /*has_more=*/false));
  send("a", "b", append_after(9, 0));
  send("a", "b");
  EXPECT_EQ(after(0).pass, (Ids{1, 3, 4}));
  filter.cut_all();
  send("a", "b", chunk_up_to(9, /*has_more=*/false));
  EXPECT_EQ(after(5000).pass, Ids());
  filter.deliver();
  send("a", "b", chunk_up_to(9, /*has_more=*/false));
  EXPECT_EQ(after(0).pass, (Ids{2, 5}));
  EXPECT_EQ(after(5000).lose, Ids{6});
}

TEST_F(Filter, HeldMessagesOfAKindGetTheFateOfTheirLinkWhenTheyAreNoLongerSelected) {
  filter.set_link({"b", "a"}, Fate::pass);
  filter.select({"b", "a"}, MessageKind::acknowledgement, Fate::wait);
  send("b", "a", acknowledgement_of(3));
  send("b", "a", {.kind = Kind::append, .is_reply = true, .accepts = false});
  EXPECT_EQ(after(0).pass, Ids{2});
  filter.set_rule({});
  EXPECT_EQ(after(0).pass, Ids());
  EXPECT_TRUE(filter.unselect({"b", "a"}, MessageKind::acknowledgement));
  EXPECT_EQ(after(0).pass, Ids{1});
}

TEST_F(Filter, TheReplyToAHeartbeatIsNotTakenForThatToEntries) {
  connect_and_keep({"b", "a"}, MessageKind::entries_reply);
  send("b", "a", acknowledgement_of(4));
  send("a", "b", append_after(4, 2), 7);
  send("b", "a", acknowledgement_of(4));
  send("b", "a", acknowledgement_of(std::nullopt), 8);
  send("b", "a", acknowledgement_of(std::nullopt), 7);
  send("b", "a", acknowledgement_of(6));
  EXPECT_EQ(after(0).pass, (Ids{1, 2, 3, 4}));
}

TEST_F(Filter, OnlyTheLastChunkHasTheReplyToASnapshotWhichMayBeAnAcknowledgement) {
  const RaftMessage reply{.kind = Kind::snapshot, .is_reply = true};
  connect_and_keep({"b", "a"}, MessageKind::snapshot_reply);
  send("a", "b", chunk_up_to(9, /*has_more=*/true));
  send("b", "a", reply);
  send("a", "b", chunk_up_to(9, /*has_more=*/false));
  send("b", "a", acknowledgement_of(4));
  send("b", "a", reply);
  send("b", "a", acknowledgement_of(9));
  EXPECT_EQ(after(0).pass, (Ids{1, 2, 3, 4}));
}

TEST_F(Filter, AnAppendOverlapsOnlyIfItRepeatsAnEntryAndBringsANewOne) {
  connect_and_keep({"a", "b"}, MessageKind::overlapping_entries);
  send("a", "b", append_after(4, 1));
  send("a", "b", append_after(4, 1));
  send("a", "b", append_after(5, 1));
  send("a", "b", append_after(5, 2));
  EXPECT_EQ(after(0).pass, (Ids{1, 2, 3}));
}

TEST_F(Filter, ALinkIsNotFreeWhileItsMessagesMustBeSeenAndALostSnapshotIsSeenToo) {
  connect_and_keep({"a", "b"}, MessageKind::entries);
  filter.set_link({"a", "c"}, Fate::pass);
  filter.set_link({"c", "a"}, Fate::pass);
  filter.watch("c");
  EXPECT_EQ(after(0).free_links, std::set<Link>{Link("c", "a")});
  filter.cut_all();
  send("a", "c", chunk_up_to(9, /*has_more=*/true));
  EXPECT_EQ(filter.seen().snapshots_from("a"), 1U);
  EXPECT_EQ(filter.seen().snapshots_to("c"), 1U);
  EXPECT_EQ(filter.seen().snapshots_to("b"), 0U);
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
    switch (rng.below(14)) {
      case 0: filter.cut_all(); break;
      case 1: filter.set_rule({any_fate, rng.chance(0.5)}); break;
      case 2: filter.freeze(); break;
      case 3: filter.deliver(); break;
      case 4: filter.lose_waiting(); break;
      case 5: filter.pass_waiting({from, to}); break;
      case 6:
      case 7: filter.set_link({from, to}, any_fate({})); break;
      case 8: filter.select({from, to}, MessageKind::unread, any_fate({})); break;
      case 9: filter.unselect({from, to}, MessageKind::unread); break;
      default: send(from, to, rng.below(50));
    }
    if (rng.chance(0.7)) count(after(rng.between(0, 60)));
  }
  filter.finish();
  count(filter.take_orders());
  EXPECT_EQ(fates.size(), last_id);
  for (const auto& [id, times] : fates) EXPECT_EQ(times, 1) << id;
}

TEST_F(Filter, OnlyTheOldestHeldMessageOfAKindPasses) {
  filter.set_link({"b", "a"}, Fate::wait);
  EXPECT_FALSE(filter.pass_oldest({"b", "a"}, MessageKind::acknowledgement));
  send("b", "a");
  for (const std::int64_t match : {1, 2}) send("b", "a", acknowledgement_of(match));
  after(1);
  EXPECT_TRUE(filter.pass_oldest({"b", "a"}, MessageKind::acknowledgement));
  EXPECT_EQ(after(1).pass, Ids{2});
}

TEST_F(Filter, KeptEntriesCanArriveBeforeAKeptSnapshot) {
  connect_and_keep({"a", "b"}, MessageKind::snapshot);
  filter.select({"a", "b"}, MessageKind::entries, Fate::keep);
  send("a", "b", chunk_up_to(5, false), 1);
  send("a", "b", append_after(4, 2), 2);
  after(1);
  filter.deliver({"a", "b"}, MessageKind::entries);
  send("a", "b", chunk_up_to(5, false), 3);
  EXPECT_EQ(after(1).pass, Ids{2});
  EXPECT_EQ(filter.kept().size(), 2U);
}

}  // namespace
}  // namespace faultline::suite
