#include "workloads/padding.hpp"

#include <gtest/gtest.h>

#include <faultline/formats.hpp>

namespace faultline {
namespace {

TEST(Padding, EveryKindOfValueComesBackAsItWas) {
  for (const char* text : {"7", "-3", "[1,2]", R"("12,13,")", "null"}) {
    const Value value = parse_json(text).value();
    for (const std::size_t size : {1, 5, 100, 70'000}) {
      EXPECT_EQ(unpadded(padded("write", value, size)), value) << text;
      EXPECT_TRUE(value.is_null() || to_json(padded("write", value, size)).size() > size) << text;
    }
  }
}

TEST(Padding, ATransactionKeepsItsKeys) {
  const Value steps = parse_json(R"([["append",4,9],["r",4,null]])").value();
  const Value sent = padded("txn", steps, 64);
  EXPECT_EQ(sent.as_list()[0].as_list()[1], Value(4));
  EXPECT_EQ(sent.as_list()[0].as_list()[2].as_text().size(), 64U);
  EXPECT_EQ(unpadded(sent), steps);
}

TEST(Padding, NoFlippedBitAndNoCutGivesANumber) {
  const std::string whole(padded("write", 42, 48).as_text());
  for (std::size_t bit = 0; bit < 8 * whole.size(); ++bit) {
    std::string damaged = whole;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(unpadded(damaged).is_integer()) << bit;
    EXPECT_FALSE(unpadded(whole.substr(0, bit / 8)).is_integer()) << bit;
  }
}

}  // namespace
}  // namespace faultline
