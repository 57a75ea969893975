// The rules of revisions, on examples and against a twin that compares every pair of operations.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include <faultline/etcd/revisions.hpp>
#include <faultline/rng.hpp>

namespace faultline::etcd {
namespace {

using BrokenRules = std::set<std::string>;

struct Stamp {
  std::string f;
  Value key, value;
  std::int64_t revision = 0, version = 0;
  EventIndex invoked = none, completed = none;
};

void complete_with(History& history, Process process, const Stamp& stamp) {
  Event event{.type = EventType::ok, .process = process, .f = stamp.f, .key = stamp.key, .value = stamp.value};
  event = event.with("revision", stamp.revision).with("node", "n" + std::to_string(process + 1));
  FL_ASSERT(history.append(stamp.version > 0 ? event.with("version", stamp.version) : event).ok());
}

History one_after_another(std::initializer_list<Stamp> stamps) {
  History history;
  Process process = 0;
  for (const Stamp& stamp : stamps) {
    history.invoke(process, stamp.f, stamp.value, stamp.key);
    complete_with(history, process++, stamp);
  }
  return history;
}

BrokenRules broken_rules(const History& history, Reads reads = Reads::linearizable) {
  BrokenRules rules;
  for (const SystemEvent& event : revision_violations(history, reads)) rules.insert(event.what);
  return rules;
}

TEST(Revisions, ThatFallAcrossKeysAreReportedOnceWithBothReplies) {
  const History history = one_after_another({{"write", "a", 1, 9, 9}, {"write", "b", 1, 5, 5}, {"read", "b", 1, 6, 5}});
  const auto found = revision_violations(history, Reads::linearizable);
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(found[0].line,
            "n2 answered a write with revision 5, although n1 had answered with revision 9 before it began. "
            "2 replies break this rule");
  EXPECT_EQ(found[0].log, (std::vector<std::string>{R"(line 2, n1: ok write "a" 1, revision 9)",
                                                    R"(line 4, n2: ok write "b" 1, revision 5)"}));
}

TEST(Revisions, MayLagInSerializableReadsAndKeepalives) {
  const History read = one_after_another({{"write", "a", 1, 9, 9}, {"read", "a", {}, 8}});
  EXPECT_EQ(broken_rules(read), BrokenRules{"went back"});
  EXPECT_EQ(broken_rules(read, Reads::serializable), BrokenRules{});
  EXPECT_EQ(broken_rules(one_after_another({{"grant", "a", 1, 9}, {"keep", "a", {}, 8}})), BrokenRules{});
}

TEST(Revisions, AreTakenByTransactionsThatWriteAndNotByDeletesOfNothing) {
  const Value reads = Value::list({Value::list({"r", 1, nullptr})});
  const Value appends = Value::list({Value::list({"append", 1, 2})});
  EXPECT_EQ(broken_rules(one_after_another({{"txn", {}, appends, 9}, {"txn", {}, reads, 9}})), BrokenRules{});
  EXPECT_EQ(broken_rules(one_after_another({{"txn", {}, reads, 9}, {"txn", {}, appends, 9}})),
            BrokenRules{"went back"});
  EXPECT_EQ(broken_rules(one_after_another({{"write", "a", 1, 9, 9}, {"write", "b", {}, 9}})), BrokenRules{});
}

TEST(Revisions, OfAnAppendSayNothingOfTheWholeValue) {
  const Stamp append{"append", "a", "y", 9, 9}, get{"get", "a", "xy", 9, 9};
  EXPECT_EQ(broken_rules(one_after_another({append, get})), BrokenRules{});
  EXPECT_EQ(broken_rules(one_after_another({append, get, {"get", "a", "y", 9, 9}})), BrokenRules{"used twice"});
}

BrokenRules broken_by_a_pair(const std::vector<Stamp>& stamps, Reads reads) {
  BrokenRules rules;
  for (const Stamp& a : stamps) {
    for (const Stamp& b : stamps) {
      const bool b_writes = b.f == "write";
      const bool is_low = b_writes ? b.revision <= a.revision : reads == Reads::linearizable && b.revision < a.revision;
      if (a.completed < b.invoked && is_low) rules.insert("went back");
      if (&a != &b && a.version == b.version && ((a.f == "write" && b_writes) || a.key != b.key || a.value != b.value))
        rules.insert("used twice");
    }
  }
  return rules;
}

TEST(Revisions, AreJudgedAsByComparingEveryPair) {
  std::map<BrokenRules, int> seen;
  for (std::uint64_t seed = 0; seed < 3000; ++seed) {
    Rng rng(mix64(seed));
    History history;
    std::vector<Stamp> stamps;
    std::map<Process, Stamp> running;
    while (stamps.size() < 4) {
      const auto process = static_cast<Process>(rng.below(3));
      const auto event = static_cast<EventIndex>(history.size());
      if (const auto ended = running.extract(process)) {
        complete_with(history, process, ended.mapped());
        stamps.emplace_back(ended.mapped()).completed = event;
        continue;
      }
      Stamp stamp{rng.chance(0.5) ? "write" : "read", rng.between(0, 1), rng.between(0, 1), event + rng.between(1, 4)};
      stamp.version = stamp.f == "write" ? stamp.revision : rng.between(1, stamp.revision);
      stamp.invoked = event;
      history.invoke(process, stamp.f, stamp.value, stamp.key);
      running[process] = stamp;
    }
    const Reads reads = seed % 2 == 0 ? Reads::linearizable : Reads::serializable;
    ASSERT_EQ(broken_rules(history, reads), broken_by_a_pair(stamps, reads)) << seed;
    ++seen[broken_rules(history, reads)];
  }
  EXPECT_EQ(seen.size(), 4U);
}

}  // namespace
}  // namespace faultline::etcd
