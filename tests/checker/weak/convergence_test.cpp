// Sets, counters, appends and queues that converge, against a twin that applies every choice of updates in every order.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include <faultline/certificate.hpp>
#include <faultline/rng.hpp>

#include "checker/weak/subset_sums.hpp"

namespace faultline::test {
namespace {

struct TinyUpdate {
  std::string f;
  Value value;
  bool is_ok = true;
};

Value applied(const Value& state, const TinyUpdate& update) {
  if (state.is_integer()) return state.as_integer() + update.value.as_integer();
  if (update.f == "put") return update.value;
  if (update.f == "append") return std::string(state.as_text()) + std::string(update.value.as_text());
  std::set<Value> elements(state.as_list().begin(), state.as_list().end());
  update.f == "add" ? void(elements.insert(update.value)) : void(elements.erase(update.value));
  return Value::list(std::vector(elements.begin(), elements.end()));
}

// With `is_final`, only after all acknowledged updates.
std::set<Value> reachable(const Value& state, const std::vector<TinyUpdate>& left, bool is_final) {
  std::set<Value> states;
  if (!is_final || std::ranges::none_of(left, &TinyUpdate::is_ok)) states.insert(state);
  for (std::size_t i = 0; i < left.size(); ++i) {
    std::vector<TinyUpdate> rest = left;
    rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(i));
    states.merge(reachable(applied(state, left[i]), rest, is_final));
  }
  return states;
}

TinyUpdate tiny_update(std::string_view model, std::size_t number, Rng& rng) {
  if (model == "counter") return {"add", rng.between(-3, 6)};
  if (model == "set") return {rng.chance(0.75) ? "add" : "remove", rng.between(1, 3)};
  const bool puts = rng.chance(0.2);
  return {puts ? "put" : "append", std::string(1, static_cast<char>((puts ? 'A' : 'a') + number))};
}

struct TinyConvergence {
  History history;
  bool holds = true, is_certain = true;
};

// Updates, one read while replicas may lag, and a final read by each of two clients.
TinyConvergence tiny_convergence(std::string_view model, const Value& initial, Rng& rng) {
  TinyConvergence made;
  std::vector<TinyUpdate> all, possible;
  for (const std::size_t count = 1 + rng.below(4); all.size() < count;) {
    TinyUpdate update = all.emplace_back(tiny_update(model, all.size(), rng));
    const OperationIndex o = made.history.invoke(0, update.f, update.value);
    const std::uint64_t dice = all.size() == 1 ? 9 : rng.below(10);
    dice == 0 ? made.history.fail(o) : dice == 1 ? made.history.info(o) : made.history.ok(o);
    update.is_ok = dice > 1;
    made.is_certain &= dice != 1;
    if (dice != 0) possible.push_back(update);
  }
  const std::set<Value> any = reachable(initial, all, false), lagging = reachable(initial, possible, false),
                        complete = reachable(initial, possible, true);
  const auto one_of = [&](const std::set<Value>& states) {
    return *std::next(states.begin(), rng.between(0, std::ssize(states) - 1));
  };
  const Value early = one_of(any), first = one_of(rng.chance(0.7) ? complete : any),
              second = rng.chance(0.8) ? first : one_of(complete);
  const char* read = model == "kv" ? "get" : "read";
  made.history.ok(made.history.invoke(1, read), early);
  made.history.ok(made.history.invoke(1, read), first);
  made.history.ok(made.history.invoke(2, read), second);
  made.holds = lagging.contains(early) && complete.contains(first) && first == second;
  return made;
}

bool confirms(const History& history, const Verdict& verdict, const CheckOptions& options) {
  const Certificate stored = parse_certificate(to_json(make_certificate(history, verdict, options))).value();
  return verify(history, stored).value().outcome == Verification::Outcome::confirmed;
}

TEST(Convergence, AgreesWithEveryOrderOfUpdatesAndTheOppositeIsNeverConfirmed) {
  const std::pair<std::string_view, Value> models[] = {
      {"set", Value::list({})}, {"counter", 10}, {"kv", ""}, {"kv", "0"}};
  for (const auto& [model, initial] : models) {
    const CheckOptions options{.initial = initial, .explain = false, .consistency = "eventual"};
    std::map<bool, Verdict> last;
    for (std::uint64_t seed = 0; seed < 600; ++seed) {
      Rng rng(mix64(seed));
      const auto [history, holds, is_certain] = tiny_convergence(model, initial, rng);
      const Verdict verdict = check(history, model, options).value();
      ASSERT_FALSE(last.contains(!holds) && confirms(history, last.at(!holds), options)) << model << ' ' << seed;
      if (verdict.kind == VerdictKind::unknown && !is_certain && !holds) continue;
      ASSERT_EQ(verdict.kind, holds ? VerdictKind::valid : VerdictKind::invalid)
          << model << ' ' << seed << verdict.reason;
      ASSERT_TRUE(confirms(history, verdict, options)) << model << ' ' << seed << verdict.reason;
      last[holds] = verdict;
    }
    EXPECT_EQ(last.size(), 2U) << model;
  }
}

TEST(Convergence, SubsetSumsAreThoseOfEverySubset) {
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    Rng rng(mix64(seed));
    const std::int64_t unit = rng.between(1, 3);
    weak::SubsetSums sums(unit);
    std::set<std::int64_t> every{0};
    for (int i = 0; i < 6; ++i) {
      const std::int64_t amount = unit * rng.between(-12, 12);
      sums.add(amount);
      for (const std::int64_t sum : std::set(every)) every.insert(sum + amount);
    }
    for (std::int64_t sum = -220; sum <= 220; ++sum) ASSERT_EQ(sums.may_contain(sum), every.contains(sum)) << seed;
  }
}

TEST(Convergence, AReadRefutesOnlyAfterReplicasHadTimeOrIfItIsMarkedFinal) {
  const auto verdict_with = [](Duration pause, bool is_marked) {
    History history;
    history.ok(history.invoke(0, "broadcast", 1, {}, Instant()), {}, Instant());
    const Event read{.process = 1, .f = "read", .time = Instant() + pause};
    FL_ASSERT(history.append(is_marked ? read.with("final?", true) : read).ok());
    history.ok(1, Value::list({}), read.time);
    return check(history, "broadcast").value().kind;
  };
  EXPECT_EQ(verdict_with(std::chrono::milliseconds(10), false), VerdictKind::unknown);
  EXPECT_EQ(verdict_with(std::chrono::milliseconds(10), true), VerdictKind::invalid);
  EXPECT_EQ(verdict_with(std::chrono::seconds(2), false), VerdictKind::invalid);
}

TEST(Convergence, ATotalQueueMayRepeatAndReorderButNotLoseOrInvent) {
  const auto judged = [](std::initializer_list<Value> delivered, bool has_timeout = false) {
    History history;
    for (const int element : {1, 2}) history.ok(history.invoke(0, "enqueue", element));
    if (has_timeout) history.info(history.invoke(2, "dequeue"));
    for (const Value& element : delivered) history.ok(history.invoke(1, "dequeue"), element);
    const Verdict verdict = check(history, "total-queue").value();
    EXPECT_EQ(confirms(history, verdict, {}), verdict.kind != VerdictKind::unknown);
    return verdict.anomalies.empty() ? std::string(to_string(verdict.kind)) : verdict.anomalies[0].name;
  };
  EXPECT_EQ(judged({2, nullptr, 1, 2}), "valid");
  EXPECT_EQ(judged({2, 2, nullptr}), "lost-write");
  EXPECT_EQ(judged({1, 2, 3}), "unwritten-read");
  EXPECT_EQ(judged({nullptr, 2}), "unknown");
  EXPECT_EQ(judged({2, nullptr}, true), "unknown");
}

}  // namespace
}  // namespace faultline::test
