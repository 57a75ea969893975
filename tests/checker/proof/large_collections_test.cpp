// Violations in sets of many elements, and in priority queues that return the least: few operations prove them.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include "checker/explain.hpp"
#include "tests/support/cases.hpp"

namespace faultline {
namespace {

void perform(History& history, const std::string& f, const Value& argument, const Value& result) {
  history.ok(history.invoke(0, f, argument), result);
}

std::vector<Value> add_numbers(History& history, std::int64_t count) {
  std::vector<Value> added;
  for (std::int64_t n = 0; n < count; ++n) perform(history, "add", n, added.emplace_back(n));
  return added;
}

VerifiedVerdict checked(const History& history, std::string_view model, const CheckOptions& options = {}) {
  return check_and_verify(history, model, options, /*wants_certificate=*/true).value();
}

void expect_small_proof(const History& history, std::string_view model, std::string_view name,
                        const CheckOptions& options = {}) {
  const VerifiedVerdict result = checked(history, model, options);
  ASSERT_EQ(result.verdict.anomalies.size(), 1U);
  const Anomaly& anomaly = result.verdict.anomalies[0];
  EXPECT_EQ(anomaly.name, name) << anomaly.sentence;
  EXPECT_TRUE(result.certificate_verified);
  const History minimal = minimal_history(history, anomaly);
  EXPECT_LE(minimal.operation_count(), 4U);
  EXPECT_EQ(checked(minimal, model, options).verdict.anomalies.at(0).name, name);
  const Certificate stored = parse_certificate(to_json(*result.certificate)).value();
  EXPECT_EQ(verify(history, stored).value().outcome, Verification::Outcome::confirmed);
}

TEST(LargeSet, AReadThatIsWrongAboutOneElementIsProvedByThatElement) {
  for (const bool removes : {false, true}) {
    History begun;
    std::vector<Value> elements = add_numbers(begun, 5'000);
    if (removes) perform(begun, "remove", elements.back(), elements.back());
    if (removes) elements.pop_back();
    const auto with_read = [&](std::vector<Value> shown) {
      History history = begun;
      perform(history, "read", {}, Value::list(std::move(shown)));
      return history;
    };
    expect_small_proof(with_read({elements.begin() + 1, elements.end()}), "set", "lost-element");
    elements.emplace_back(-1);
    expect_small_proof(with_read(elements), "set", "unexpected");
    elements.back() = 7;
    expect_small_proof(with_read(elements), "set", "duplicate");
  }
}

TEST(LargeSet, TwoReadsThatDisagreeAreProvedByTwoElements) {
  History history;
  const std::vector<Value> elements = add_numbers(history, 5'000);
  history.invoke(1, "add", -1);
  history.invoke(2, "add", -2);
  const OperationIndex reads[] = {history.invoke(3, "read"), history.invoke(4, "read")};
  for (const int i : {0, 1}) {
    std::vector<Value> shown = elements;
    shown.emplace_back(-1 - i);
    history.ok(reads[i], Value::list(std::move(shown)));
  }
  expect_small_proof(history, "set", "fractured-read");
}

TEST(LargeSet, ACertificateCannotHideTheRemovalOfAnInitialElement) {
  History history;
  perform(history, "remove", 1, 1);
  perform(history, "read", {}, Value::list({}));
  const CheckOptions options{.initial = Value::list({1})};
  for (const std::vector<Value>& elements : {std::vector<Value>{}, std::vector<Value>{1}}) {
    const KeyProof lie{.kind = VerdictKind::invalid, .order = {}, .core = {1}, .context = {}, .elements = elements};
    const auto result = verify(history, make_certificate(history, "set", options, VerdictKind::invalid, {lie}));
    EXPECT_EQ(result.value().outcome, Verification::Outcome::rejected);
  }
}

// Three clients of a set with up to `values` elements. About one result in the history is wrong if `is_flawed`.
History random_set_history(Rng& rng, std::int64_t values, int operations, bool answers, bool is_flawed) {
  History history;
  std::set<Value> set;
  std::map<Process, std::pair<OperationIndex, Value>> in_flight;
  for (Process spare = 3; operations > 0 || !in_flight.empty();) {
    const auto client = static_cast<Process>(rng.below(3));
    if (const auto done = in_flight.extract(client)) {
      history.ok(done.mapped().first, done.mapped().second);
      continue;
    }
    if (operations-- <= 0) continue;
    const std::string f = std::array{"add", "add", "add", "remove", "contains", "read"}[rng.below(6)];
    const Value element = rng.between(2, 1 + values);
    const bool lies = is_flawed && rng.below(static_cast<std::uint64_t>(values) * 2) == 0;
    const bool was_there = set.contains(element) != lies;
    if (f == "add" && !lies) set.insert(element);
    if (f == "remove" && !lies) set.erase(element);
    Value result = f == "contains" ? Value(was_there) : element;
    if (answers && (f == "add" || f == "remove")) result = was_there == (f == "remove");
    if (f == "read") result = Value::list({set.begin(), set.end()});
    const bool stays_open = rng.chance(0.03);
    const OperationIndex operation = history.invoke(stays_open ? spare++ : client, f, f == "read" ? Value() : element);
    if (!stays_open) in_flight[client] = {operation, result};
  }
  return history;
}

// The verifier rejects a proof of a legal history, and checked() then fails.
TEST(LargeSet, RandomViolationsAreConfirmedAndTheirMinimalHistoriesInvalid) {
  int invalid = 0, restricted = 0;
  for (std::uint64_t seed = 0; seed < scaled(200U); ++seed) {
    Rng rng(seed);
    const bool is_large = seed % 2 == 0;
    const History history = random_set_history(rng, is_large ? 60 : 2, is_large ? 120 : 12, seed % 4 < 2, true);
    const VerifiedVerdict result = checked(history, "set");
    if (result.verdict.kind != VerdictKind::invalid) continue;
    ++invalid;
    const Anomaly& anomaly = result.verdict.anomalies.at(0);
    restricted += anomaly.elements ? 1 : 0;
    EXPECT_TRUE(result.certificate_verified) << "seed " << seed;
    EXPECT_LT(anomaly.core.size() + anomaly.context.size(), 15U) << "seed " << seed;
    // Too few answers may be left to show that they are answers.
    if (seed % 4 >= 2) {
      EXPECT_EQ(checked(minimal_history(history, anomaly), "set").verdict.kind, VerdictKind::invalid) << seed;
    }
  }
  EXPECT_GT(invalid, scaled(60));
  EXPECT_GT(restricted, scaled(10));
}

TEST(LargeSet, NoProofOfALegalHistoryIsConfirmed) {
  for (std::uint64_t seed = 0; seed < scaled(3'000U); ++seed) {
    Rng rng(seed);
    const History history = random_set_history(rng, 3, 8, seed % 2 == 0, false);
    KeyProof lie{.kind = VerdictKind::invalid, .order = {}, .core = {}, .context = {}};
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      if (rng.chance(0.6)) (history.outcome(o) == Outcome::ok && rng.chance(0.7) ? lie.core : lie.context).push_back(o);
    }
    if (rng.chance(0.5)) lie.elements = {Value(rng.between(2, 4)), Value(rng.between(2, 4))};
    const auto result = verify(history, make_certificate(history, "set", {}, VerdictKind::invalid, {lie}));
    ASSERT_EQ(result.value().outcome, Verification::Outcome::rejected) << "seed " << seed;
  }
}

TEST(LeastFirst, ALongHistoryNeedsNoSearchAndItsViolationIsNamed) {
  History history;
  for (std::int64_t n = 0; n < 2'000; ++n) perform(history, "enqueue", n, n);
  for (std::int64_t n = 0; n < 1'000; ++n) perform(history, "dequeue", {}, n);
  const CheckOptions options{.least_first = true};
  const Verdict verdict = checked(history, "priority-queue", options).verdict;
  EXPECT_EQ(verdict.kind, VerdictKind::valid);
  EXPECT_EQ(verdict.engine, "priority-queue");
  perform(history, "dequeue", {}, 1'500);
  expect_small_proof(history, "priority-queue", "out-of-order", options);
}

}  // namespace
}  // namespace faultline
