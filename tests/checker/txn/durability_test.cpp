#include <gtest/gtest.h>

#include <faultline/checker.hpp>

#include "checker/durability.hpp"

namespace faultline::test {
namespace {

Value step_on(const char* kind, int key, Value value) {
  return Value::list({Value::list({kind, key, std::move(value)})});
}

struct Lists {
  History history;
  void append(int key, int element) {
    history.ok(history.invoke(0, "txn", step_on("append", key, element)), step_on("append", key, element));
  }
  void read(int key, Value list) {
    history.ok(history.invoke(1, "txn", step_on("r", key, {})), step_on("r", key, std::move(list)));
  }
};

TEST(LostAppends, AreCountedInAHistoryThatIsSerializable) {
  Lists lists;
  for (const int element : {1, 2, 3}) lists.append(7, element);
  lists.append(8, 1);
  lists.append(9, 1);  // never read
  lists.read(7, Value::list({1}));
  lists.read(8, {});
  ASSERT_EQ(check(lists.history, "txn", {.consistency = "serializable"}).value().kind, VerdictKind::valid);
  const LostAppends lost = lost_appends(lists.history);
  EXPECT_EQ(lost.count, 3U);
  EXPECT_EQ(lost.keys, (std::vector<Value>{7, 8}));
  EXPECT_EQ(lost.event.log.front(), "append 2 to key 7, acknowledged in line 4");
}

TEST(LostAppends, WhatAnyFinalReadShowsWasOnlyStale) {
  Lists lists;
  lists.append(7, 1);
  lists.read(7, {});
  lists.read(7, Value::list({1}));
  lists.read(7, {});
  EXPECT_EQ(lost_appends(lists.history).count, 0U);
}

TEST(LostAppends, AReadThatBeganBeforeTheLastWriteHadCompletedIsNotFinal) {
  Lists lists;
  const auto write = lists.history.invoke(0, "txn", step_on("append", 7, 1));
  const auto read = lists.history.invoke(1, "txn", step_on("r", 7, {}));
  lists.history.ok(write, step_on("append", 7, 1));
  lists.history.ok(read, step_on("r", 7, {}));
  EXPECT_EQ(lost_appends(lists.history).count, 0U);
}

TEST(LostAppends, AnAppendWithoutAnAcknowledgementMayBeMissing) {
  Lists lists;
  (void)lists.history.invoke(0, "txn", step_on("append", 7, 1));
  lists.read(7, {});
  EXPECT_EQ(lost_appends(lists.history).count, 0U);
}

}  // namespace
}  // namespace faultline::test
