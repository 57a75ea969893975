// Sessions with timeouts, readers that lag far, and what the explanations of the weaker levels say.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>

namespace faultline::test {
namespace {

Verdict confirmed_at(const History& history, std::string_view model, const char* level) {
  const CheckOptions options{.certify = true, .consistency = level};
  Verdict verdict = check(history, model, options).value();
  EXPECT_EQ(verify(history, verdict, options).value().outcome, Verification::Outcome::confirmed) << verdict.reason;
  return verdict;
}

TEST(Sessions, ATimeoutDoesNotEndOne) {
  History events;
  events.ok(events.invoke(0, "write", 3));
  events.info(events.invoke(0, "write", 4));
  events.ok(events.invoke(0, "read"));
  const History records =
      read_history("client,start,end,op,value\nann,1,2,write,3\nann,3,,write,4\nann,5,6,read,\n").value().history;
  for (const char* level : {"sequential", "causal", "session"}) {
    EXPECT_EQ(confirmed_at(events, "register", level).kind, VerdictKind::invalid) << level;
    EXPECT_EQ(confirmed_at(records, "register", level).kind, VerdictKind::invalid) << level;
  }
}

// The proof orders the client's last read before its first write, as was allowed when a timeout ended a session.
TEST(Sessions, AStoredProofThatCutsThemIsConfirmedOnlyIfItsVerdictIsRight) {
  for (const char* key : {"other", "written"}) {
    History history;
    history.ok(history.invoke(0, "write", 3, "written"));
    history.info(history.invoke(0, "read", {}, "written"));
    history.ok(history.invoke(0, "read", {}, key));
    Certificate stored = make_certificate(history, "register", {}, VerdictKind::valid, {});
    stored.isolation = Isolation{"sequential", {{.level = "session-serializable", .order = {2, 0}}}};
    EXPECT_EQ(verify(history, stored).value().outcome == Verification::Outcome::confirmed, key == std::string("other"));
  }
}

// Both sides of a partition write one key and read their own writes. Then they converge on the first side's value.
History partitioned(int writes) {
  History history;
  for (int i = 0; i < writes; ++i) {
    history.ok(history.invoke(i % 2, "write", i));
    history.ok(history.invoke(2 + i % 2, "read"), i);
    history.ok(history.invoke(4, "read"), 0);
  }
  for (const Process client : {1, 3, 4}) history.ok(history.invoke(client, "read"), writes - 2);
  return history;
}

// The budget is counted in steps, and a quadratic search would spend it.
TEST(Sessions, ReadersThatLagByThousandsOfWritesAreDecidedAndAViolationBehindThemIsFound) {
  for (const char* level : {"causal", "session"}) {
    History history = partitioned(4000);
    EXPECT_EQ(confirmed_at(history, "register", level).kind, VerdictKind::valid) << level;
    history.ok(history.invoke(4, "read"), 2000);
    const Verdict verdict = confirmed_at(history, "register", level);
    ASSERT_EQ(verdict.kind, VerdictKind::invalid) << level;
    EXPECT_LT(verdict.anomalies.at(0).core.size(), 12U) << verdict.reason;
  }
}

TEST(WeakExplanations, NameTheReadThatShowsTheOrderOfAppends) {
  History history;
  for (const char* text : {"p", "q"}) history.ok(history.invoke(0, "append", text));
  const OperationIndex read = history.invoke(1, "get");
  history.ok(read, "qp");
  EXPECT_EQ(confirmed_at(history, "kv", "sequential").anomalies.at(0).core, (std::vector<OperationIndex>{0, 1, read}));
}

TEST(WeakExplanations, HintAtAnInitialValueAndAtATimeoutOnlyIfThatHelps) {
  History preloaded, timed_out, neither;
  preloaded.ok(preloaded.invoke(0, "read"), 9);
  timed_out.fail(timed_out.invoke(0, "write", 9), "deadline exceeded");
  timed_out.ok(timed_out.invoke(1, "read"), 9);
  neither.ok(neither.invoke(0, "write", 1));
  neither.ok(neither.invoke(0, "read"), 9);
  EXPECT_NE(confirmed_at(preloaded, "register", "causal").reason.find("--initial 9"), std::string::npos);
  EXPECT_NE(confirmed_at(timed_out, "register", "causal").reason.find("as info"), std::string::npos);
  EXPECT_EQ(confirmed_at(neither, "register", "causal").reason.find("--initial"), std::string::npos);
}

}  // namespace
}  // namespace faultline::test
