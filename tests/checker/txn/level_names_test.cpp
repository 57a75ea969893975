// Levels whose names databases use otherwise, and the levels that `bank-total` takes.
#include <gtest/gtest.h>

#include <faultline/checker.hpp>
#include <faultline/formats.hpp>

namespace faultline::test {
namespace {

Value json_of(const char* text) { return parse_json(text).value(); }

// Two concurrent transactions.
std::string reason_at(const char* level, const char* first, const char* second) {
  History history;
  const auto one = history.invoke(0, "txn", json_of(first)), other = history.invoke(1, "txn", json_of(second));
  history.ok(one, json_of(first));
  history.ok(other, json_of(second));
  const Verdict verdict = check(history, transactions_model, {.consistency = level}).value();
  EXPECT_EQ(verdict.kind, VerdictKind::invalid);
  return verdict.reason;
}

TEST(LevelNames, TheHintOnRepeatableReadComesOnlyIfSnapshotIsolationHolds) {
  const char* first = R"([["r",1,null],["r",2,null],["w",1,1]])";
  const char* skews = R"([["r",1,null],["r",2,null],["w",2,1]])";
  const char* overwrites = R"([["r",1,null],["w",1,2]])";
  EXPECT_NE(reason_at("repeatable-read", first, skews).find("PostgreSQL"), std::string::npos);
  EXPECT_EQ(reason_at("serializable", first, skews).find("PostgreSQL"), std::string::npos);
  EXPECT_EQ(reason_at("repeatable-read", first, overwrites).find("PostgreSQL"), std::string::npos);
}

TEST(LevelNames, TheTotalOfABankIsCheckedAtEveryLevelThatKeepsIt) {
  History history;
  history.ok(history.invoke(0, "read"), json_of("[10,10]"));
  history.ok(history.invoke(0, "read"), json_of("[10,9]"));
  for (const char* level : {"snapshot-isolation", "repeatable-read", "strict-serializable"})
    EXPECT_EQ(check(history, "bank-total", {.consistency = level}).value().kind, VerdictKind::invalid) << level;
  EXPECT_FALSE(check(history, "bank-total", {.consistency = "read-committed"}).ok());
}

}  // namespace
}  // namespace faultline::test
