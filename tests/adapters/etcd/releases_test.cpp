// What depends on etcd's release: the note on a new one, and the known bugs.
#include <gtest/gtest.h>

#include "adapters/etcd/releases/release.hpp"
#include "adapters/etcd/row.hpp"

namespace faultline::etcd {
namespace {

TEST(EtcdReleases, AreReadWithAnySuffix) {
  EXPECT_EQ(Release::parse("3.5.16\nGit SHA: x\n"), (Release{5, 16}));
  EXPECT_EQ(Release::parse("3.10.0-rc.1"), (Release{10, 0}));
  for (const char* other : {"", "3.", "3.x", "3.99999999999", "unknown"})
    EXPECT_FALSE(Release::parse(other).is_known());
}

TEST(EtcdReleases, OnlyOneThatIsNewerThanTheKnownGetsANote) {
  EXPECT_EQ(describe_versions({"3.6.17", "3.7.99"}), (std::map<std::string, std::string>{{"etcd", "3.6.17, 3.7.99"}}));
  for (const char* newer : {"3.8.0", "3.10.1", "4.0.0"})
    EXPECT_TRUE(describe_versions({newer}).contains("note on the release"));
}

TEST(EtcdKnownBugs, MatchOnlyReleasesThatLackTheFix) {
  const live::Symptom missed{
      .cause = "watch-missed-compacted-delete", .sentence = "A delete is missing.", .follows_restart = true};
  for (const char* versions : {"3.4.23", "3.5.15", "3.5.15, 3.6.0"})
    EXPECT_EQ(match_known_bug(missed, versions).name, "etcd issue #18089");
  EXPECT_EQ(match_known_bug(missed, "3.4.23").fixed_in, "3.4.34, 3.5.16");
  for (const char* versions : {"3.4.34", "3.5.17"})
    EXPECT_TRUE(match_known_bug(missed, versions).name.starts_with("etcd issue #19179"));
  for (const char* versions : {"3.4.36", "3.5.18", "3.7.4", "unknown"})
    EXPECT_EQ(match_known_bug(missed, versions).name, "");
}

TEST(EtcdKnownBugs, AStaleReadMatchesOnlyIfItAskedAMajorityAfterAPause) {
  const live::Symptom paused{.cause = "deposed-leader", .is_confirmed_after_pause = true};
  EXPECT_EQ(match_known_bug(paused, "3.4.23").name, "etcd issue #20418");
  for (const char* versions : {"3.4.19", "3.4.42", "3.6.9", "3.7.0"})
    EXPECT_EQ(match_known_bug(paused, versions).name, "");
  EXPECT_EQ(match_known_bug({.cause = paused.cause, .follows_stall = true, .follows_fault = true}, "3.4.23").name, "");
}

TEST(EtcdKnownBugs, PanicsAroundASnapshotMatchOnlyAfterTheirTriggers) {
  live::Symptom page{.cause = "panic", .sentence = "assertion failed: Page expected to be: 5", .follows_fault = true};
  EXPECT_EQ(match_known_bug(page, "3.4.23").name, "");
  page.follows_defragmentation = true;
  EXPECT_EQ(match_known_bug(page, "3.4.23").name, "etcd issue #20271");
  EXPECT_EQ(match_known_bug(page, "3.6.5").name, "");
  live::Symptom gone{.cause = "panic", .sentence = "failed to open snapshot backend"};
  EXPECT_EQ(match_known_bug(gone, "3.7.5").name, "");
  gone.follows_fault = true;
  EXPECT_EQ(match_known_bug(gone, "3.7.5").name, "etcd issue #18055");
}

TEST(EtcdKnownBugs, AGapInTheLogMatchesTheSnapshotRaceOnlyFromTheReleaseThatHasIt) {
  const std::string lines[] = {
      "wal: slice bounds out of range, snapshot[Index: 51, Term: 2], current entry[Index: 752"};
  const live::Symptom gap{.cause = "fatal", .sentence = "n3 did not start.", .evidence = lines};
  for (const char* versions : {"3.7.0", "3.7.4", "3.6.17, 3.7.4"})
    EXPECT_TRUE(match_known_bug(gap, versions).name.starts_with("the snapshot race")) << versions;
  for (const char* versions : {"3.5.30", "3.6.17", "unknown"}) EXPECT_EQ(match_known_bug(gap, versions).name, "");
  const std::string others[] = {"failed to read WAL, cannot be repaired", "walpb: crc mismatch"};
  EXPECT_EQ(match_known_bug({gap.cause, gap.sentence, others}, "3.7.4").name, "");
}

TEST(EtcdKnownBugs, APanicInTheBackendMatchesOnlyAfterAFailedDefragmentation) {
  const std::string lines[] = {"failed to defragment the storage backend (write db.tmp.1: input/output error)"};
  const live::Symptom panic{
      "panic: runtime error: invalid memory address or nil pointer dereference in bbolt.(*Tx).Bucket", "n1 crashed.",
      lines};
  for (const char* versions : {"3.4.23", "3.5.16"})
    EXPECT_TRUE(match_known_bug(panic, versions).name.starts_with("etcd issue #18810")) << versions;
  for (const char* versions : {"3.4.35", "3.5.17", "3.6.0"}) EXPECT_EQ(match_known_bug(panic, versions).name, "");
  EXPECT_EQ(match_known_bug({panic.cause, panic.sentence}, "3.4.23").name, "");
  EXPECT_EQ(match_known_bug({"panic: another one", panic.sentence, lines}, "3.4.23").name, "");
}

TEST(EtcdKnownBugs, ARevisionThatFallsMatchesOnlyAfterARestartOfAReleaseWithoutTheFix) {
  live::Symptom fall{.cause = "revision-went-back", .sentence = "A put got revision 5.", .follows_restart = true};
  for (const char* versions : {"3.4.23", "3.5.13"})
    EXPECT_TRUE(match_known_bug(fall, versions).name.starts_with("etcd issue #17780")) << versions;
  for (const char* versions : {"3.4.32", "3.5.14", "3.6.0"}) EXPECT_EQ(match_known_bug(fall, versions).name, "");
  fall.follows_restart = false;
  EXPECT_EQ(match_known_bug(fall, "3.4.23").name, "");
}

TEST(EtcdKnownBugs, AnotherSymptomOfTheSameClassMatchesNone) {
  const std::string lines[] = {"failed to find database snapshot file"};
  const live::Symptom after_power_loss{
      .cause = "panic", .sentence = "n3 crashed.", .evidence = lines, .has_lost_power = true};
  EXPECT_EQ(match_known_bug({"panic", "n3 crashed.", lines}, "3.7.1").name, "");
  EXPECT_EQ(match_known_bug(after_power_loss, "3.5.35").name, "");
  EXPECT_TRUE(match_known_bug(after_power_loss, "3.7.1").name.starts_with("etcd issue #22340"));
  EXPECT_EQ(match_known_bug({.cause = "panic", .sentence = "n3 crashed.", .has_lost_power = true}, "3.7.1").name, "");
  EXPECT_EQ(match_known_bug({"refused-write-applied", "It took its other branch."}, "3.6.17").name, "");
  EXPECT_EQ(match_known_bug({"watch-wrong-prev-kv", "It is wrong."}, "3.7.4").name, "");
}

}  // namespace
}  // namespace faultline::etcd
