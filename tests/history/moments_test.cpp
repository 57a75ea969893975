// Times of one file, in every way that files write them.
#include "history/read/recording/moments.hpp"

#include <faultline/rng.hpp>

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <vector>

namespace faultline {
namespace {

std::int64_t read(Moments& moments, const Value& time) {
  const auto read = moments.read(time, 0);
  if (const auto* complaint = std::get_if<Complaint>(&read)) {
    ADD_FAILURE() << complaint->text;
    return -1;
  }
  return std::get<Instant>(read).time_since_epoch().count();
}

bool refused(Moments& moments, const Value& time) { return std::holds_alternative<Complaint>(moments.read(time, 0)); }

TEST(Moments, IntegersStayNanosecondsWhateverTheirSize) {
  Moments moments;
  for (const std::int64_t time : {std::int64_t{0}, std::int64_t{7}, std::int64_t{1'734'512'345'000}, INT64_MAX})
    EXPECT_EQ(read(moments, time), time);
  EXPECT_EQ(read(moments, -5), -5);
  EXPECT_TRUE(refused(moments, 1.5));
  EXPECT_TRUE(refused(moments, Value::tagged("bigint", "99999999999999999999")));
}

TEST(Moments, FractionsAreSecondsAndKeepEveryDigitOfText) {
  Moments run;
  EXPECT_EQ(read(run, 0), 0);
  EXPECT_EQ(read(run, 0.25), 250'000'000);
  EXPECT_EQ(read(run, 2), 2'000'000'000);
  Moments shell;
  EXPECT_EQ(read(shell, "1734512345.123456789"), 0);
  EXPECT_EQ(read(shell, "1734512345.123456790"), 1);
  EXPECT_EQ(read(shell, "1734512344.123456789"), -1'000'000'000);
  Moments millis;
  EXPECT_EQ(read(millis, 1734512345123.5), 0);
  EXPECT_EQ(read(millis, 1734512345124.0), 500'000);
}

TEST(Moments, DatesCountFromTheFirstAcrossZonesAndSpellings) {
  Moments moments;
  EXPECT_EQ(read(moments, "2026-11-20T02:14:06.123+01:00"), 0);
  for (const char* same :
       {"2026-11-20 02:14:06,123+01:00", "2026-11-20T01:14:06.123Z", "2026-11-20 01:14:06.123 UTC",
        "2026-11-19T20:14:06.123-0500", "2026-11-20 02:14:06.123 +0100 CET m=+0.01", " 2026-11-20T02:14:06.123+01 "}) {
    EXPECT_EQ(read(moments, same), 0) << same;
  }
  EXPECT_EQ(read(moments, Value::tagged("inst", "2026-11-20T01:14:06.124Z")), 1'000'000);
  EXPECT_TRUE(refused(moments, "2026-11-20T02:14:06"));  // no zone, unlike the first
  EXPECT_TRUE(refused(moments, 5));
}

TEST(Moments, DatesFollowTheCalendar) {
  Moments moments;
  EXPECT_EQ(read(moments, "2024-02-28T23:59:59Z"), 0);
  EXPECT_EQ(read(moments, "2024-02-29T00:00:00Z"), 1'000'000'000);
  EXPECT_EQ(read(moments, "2024-03-01T00:00:00Z"), 86'401'000'000'000);
  EXPECT_EQ(read(moments, "2100-03-01T00:00:00Z") - read(moments, "2100-02-28T00:00:00Z"), 86'400'000'000'000);
  for (const char* bad :
       {"2023-02-29T00:00:00Z", "2024-13-01T00:00:00Z", "2024-01-01T24:00:00Z", "2024-01-01T10:60Z", "01/02/2024 10:00",
        "2024-01-01", "10:00:00", "2024-01-01T10:00:00.Z", "2024-01-01T10:00+1", "soon"}) {
    Moments fresh;
    EXPECT_TRUE(refused(fresh, bad)) << bad;
  }
}

TEST(Moments, EveryDayOfFourCenturiesIsOneDayAfterTheLast) {
  Moments moments;
  std::int64_t last = read(moments, "1901-01-01T00:00Z");
  int days = 0;
  for (int year = 1901; year < 2190; ++year) {
    for (int month = 1; month <= 12; ++month) {
      for (int day = 1; day <= 31; ++day) {
        char text[48];
        std::snprintf(text, sizeof text, "%04d-%02d-%02dT00:00Z", year, month, day);
        const auto parsed = moments.read(text, 0);
        const auto* instant = std::get_if<Instant>(&parsed);
        if (instant == nullptr) continue;
        const std::int64_t now = instant->time_since_epoch().count();
        if (days++ > 0) {
          ASSERT_EQ(now - last, 86'400'000'000'000) << text;
        }
        last = now;
      }
    }
  }
  EXPECT_EQ(days, 289 * 365 + 71);  // leap years from 1904 to 2188 without 2100
}

TEST(Moments, OrderIsKeptForRandomFractions) {
  Rng rng(3);
  std::vector<double> times;
  for (int i = 0; i < 5000; ++i) times.push_back(1.7e9 + rng.unit() * 0.001);
  std::sort(times.begin(), times.end());
  Moments moments;
  std::int64_t last = 0;
  for (const double time : times) {
    const std::int64_t now = read(moments, time);
    EXPECT_GE(now, last);
    last = now;
  }
}

TEST(Moments, NothingIsNoTime) {
  Moments moments;
  EXPECT_EQ(std::get<Instant>(moments.read({}, 0)), no_time);
  EXPECT_EQ(std::get<Instant>(moments.read(" ", 0)), no_time);
}

}  // namespace
}  // namespace faultline
