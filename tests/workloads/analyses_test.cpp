
#include <gtest/gtest.h>

#include "workloads/analyses.hpp"

namespace faultline {
namespace {

// Of operations that follow each other on one key.
std::size_t writes_lost_in(const char* workload, const std::vector<std::pair<std::string, Value>>& operations) {
  History history;
  for (const auto& [f, value] : operations) {
    const bool reads = f == "read" || f == "get";
    EXPECT_TRUE(history.append({.process = 0, .f = f, .key = "k", .value = reads ? Value() : value}).ok());
    EXPECT_TRUE(history.append({.type = EventType::ok, .process = 0, .f = f, .key = "k", .value = value}).ok());
  }
  return lost_writes(find_workload(workload).value(), history).count;
}

TEST(LostWrites, AnAdditionIsLostIfNoFinalReadHasIt) {
  const Value first = Value::list({1}), both = Value::list({1, 2});
  EXPECT_EQ(writes_lost_in("set", {{"add", 1}, {"add", 2}, {"read", first}}), 1U);
  EXPECT_EQ(writes_lost_in("set", {{"add", 1}, {"add", 2}, {"read", first}, {"read", both}}), 0U);
  EXPECT_EQ(writes_lost_in("set", {{"add", 1}, {"read", Value::list({})}, {"add", 2}}), 0U) << "there is no final read";
}

TEST(LostWrites, AnAppendIsNotLostIfAPutMayHaveReplacedIt) {
  EXPECT_EQ(writes_lost_in("kv-append", {{"append", "2,"}, {"append", "12,"}, {"get", "12,"}}), 1U);
  EXPECT_EQ(writes_lost_in("kv-append", {{"put", "1,"}, {"append", "2,"}, {"get", "1,"}}), 0U);
  EXPECT_EQ(writes_lost_in("kv-append",
                           {{"put", "1,"}, {"append", "2,"}, {"get", "1,2,"}, {"append", "3,"}, {"get", "1,3,"}}),
            1U);
  EXPECT_EQ(writes_lost_in("kv-append", {{"append", "1,"}, {"get", "1,"}, {"put", "2,"}, {"get", "2,"}}), 0U);
}

TEST(LostWrites, AnAppendIsNotLostIfItsKeyWasDeleted) {
  EXPECT_EQ(writes_lost_in("kv-append", {{"append", "1,"}, {"get", "1,"}, {"delete", Value()}, {"get", ""}}), 0U);
  EXPECT_EQ(writes_lost_in("kv-append", {{"append", "1,"}, {"get", ""}}), 1U);
}

TEST(Analyses, DurabilityIsSeparateWhereTheLevelAllowsALoss) {
  const auto has_durability = [](const char* workload, const char* level) {
    return std::ranges::count(analyses_of(find_workload(workload).value(), level), Analysis::durability) == 1;
  };
  EXPECT_TRUE(has_durability("append", "serializable"));
  EXPECT_TRUE(has_durability("kv-append", "causal"));
  EXPECT_FALSE(has_durability("kv-append", ""));
  EXPECT_FALSE(has_durability("register", "causal"));
}

}  // namespace
}  // namespace faultline
