// Sets whose elements come and go, with so many clients that the search cannot follow every order of the whole reads.
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include <array>
#include <cstdint>
#include <set>
#include <sstream>
#include <string>

#include "tests/bench/closed_loop.hpp"

namespace faultline {
namespace {

struct Members {
  std::set<std::int64_t> inside;

  static Event ask(Rng& rng) {
    const std::string f = std::array{"add", "remove", "contains", "read"}.at(rng.below(4));
    return f == "read" ? Event{.f = f} : Event{.f = f, .value = rng.between(11, 15)};
  }
  Value take_effect(const Event& event) {
    if (event.f == "read") return Value::list(inside, [](std::int64_t element) { return Value(element); });
    if (event.f == "contains") return inside.contains(event.value.as_integer());
    if (event.f == "add") inside.insert(event.value.as_integer());
    if (event.f == "remove") inside.erase(event.value.as_integer());
    return event.value;
  }
};

History busy_set(std::uint64_t seed) {
  std::ostringstream text;
  bench::ClosedLoop(Members(), 300, 40, seed, 0.02).write(text);
  return read_history(text.str()).value().history;
}

VerdictKind by_monitor(const History& history) {
  CheckOptions options;
  options.engine = "monitor";
  options.explain = false;
  // The first two attempts take fewer polls than that, and the last one is slow.
  options.cancelled = [polls = 0]() mutable { return ++polls > 12; };
  return check(history, "set", options).value().kind;
}

TEST(MembersMonitor, NeverRefutesAValidHistoryOfManyClients) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) EXPECT_NE(by_monitor(busy_set(seed)), VerdictKind::invalid) << seed;
}

TEST(MembersMonitor, RefutesALostElementAmongManyClients) {
  History history = busy_set(1);
  history.ok(history.invoke(1000, "add", 99), 99);
  history.ok(history.invoke(1000, "contains", 99), false);
  EXPECT_EQ(by_monitor(history), VerdictKind::invalid);
}

}  // namespace
}  // namespace faultline
