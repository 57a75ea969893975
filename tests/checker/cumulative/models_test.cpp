// The models versioned-kv and counter-with-total, against brute force and on long histories.
#include <gtest/gtest.h>

#include "checker/verdict_worth.hpp"
#include "simulated.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

// The state is [version value]. A put's argument is the same pair, and so is the result of a get.
SimulatedObject versioned_store(std::int64_t values) {
  const auto choose = [values](const Value& state, Rng& rng) -> Simulated {
    if (rng.chance(0.4)) return {.f = "get", .argument = {}};
    const std::int64_t version = state.as_list()[0].as_integer() + (rng.chance(0.8) ? 0 : rng.between(-1, 1));
    return {.f = "put", .argument = Value::list({version, rng.between(1, values)})};
  };
  const auto perform = [](Value& state, const Simulated& operation) -> Value {
    if (operation.f == "get") return state;
    const std::int64_t version = state.as_list()[0].as_integer();
    if (operation.argument.as_list()[0] != Value(version)) return version == 0 ? "ErrNoKey" : "ErrVersion";
    state = Value::list({version + 1, operation.argument.as_list()[1]});
    return "OK";
  };
  return {.initial = Value::list({0, nullptr}), .choose = choose, .perform = perform};
}

void record_versioned(const Simulated& operation, Event& event) {
  const bool is_invocation = event.type == EventType::invoke;
  if (event.type == EventType::info) {
    event = event.with("error", "ErrMaybe");
  } else if (is_invocation == (operation.f == "put")) {
    const Value pair = event.value;
    event.value = pair.as_list()[1];
    event = event.with("version", pair.as_list()[0]);
  } else if (operation.f == "put" && operation.result != Value("OK")) {
    event.type = EventType::fail;
    event = event.with("error", std::exchange(event.value, {}));
  }
}

void corrupt_versioned(Simulated& operation, Rng& rng) {
  const std::vector<Value> answers{"OK", "ErrVersion", "ErrNoKey"};
  const std::int64_t version = rng.between(0, 3);
  const Value seen = Value::list({version, version == 0 ? Value() : Value(rng.between(1, 2))});
  operation.result = operation.f == "put" ? rng.pick(answers) : seen;
}

SimulatedObject counter_of(std::int64_t least, std::int64_t most) {
  const auto choose = [=](const Value&, Rng& rng) -> Simulated {
    if (rng.chance(0.25)) return {.f = "read", .argument = {}};
    if (rng.chance(0.2)) return {.f = least < 0 ? "dec" : "inc", .argument = {}};
    return {.f = "add", .argument = rng.between(least, most)};
  };
  const auto perform = [](Value& state, const Simulated& operation) {
    if (operation.f == "add") state = state.as_integer() + operation.argument.as_integer();
    if (operation.f == "inc") state = state.as_integer() + 1;
    if (operation.f == "dec") state = state.as_integer() - 1;
    return state;
  };
  return {.initial = 0, .choose = choose, .perform = perform};
}

void corrupt_total(Simulated& operation, Rng& rng) { operation.result = rng.between(-1, 7); }

struct Twin {
  std::string_view model;
  SimulatedObject object;
  std::function<void(const Simulated&, Event&)> record;
  std::function<void(Simulated&, Rng&)> corrupt;
};

VerifiedVerdict confirmed_verdict(const History& history, std::string_view model) {
  VerifiedVerdict checked = check_and_verify(history, model, {}, true).value();
  if (checked.verdict.kind == VerdictKind::unknown) return checked;
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_EQ(verify(history, stored(checked)).value().outcome, Verification::Outcome::confirmed);
  return checked;
}

// A certificate that keeps every answered operation in its core lets the verifier judge the whole history by itself.
Verification::Outcome verified_as_invalid(const History& history, const std::vector<Simulated>& operations,
                                          std::string_view model) {
  KeyProof proof{.key = {}, .kind = VerdictKind::invalid};
  for (OperationIndex o = 0; o < operations.size(); ++o) {
    std::vector<OperationIndex>& part = operations[o].is_lost ? proof.context : proof.core;
    part.push_back(o);
  }
  return verify(history, make_certificate(history, model, {}, VerdictKind::invalid, {proof})).value().outcome;
}

void expect_agreement(const Twin& twin) {
  const std::uint64_t seeds = scaled(1500U);
  std::uint64_t legal_ones = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    auto operations = simulate(twin.object, {.operations = 3 + seed % 6, .clients = 1 + seed % 4, .lost = 0.25}, rng);
    if (rng.chance(0.7)) twin.corrupt(rng.pick(operations), rng);
    const History history = recorded(operations, twin.record);
    const bool is_legal = has_legal_order(twin.object, twin.object.initial, operations);
    legal_ones += is_legal ? 1 : 0;
    ASSERT_EQ(searched(confirmed_verdict(history, twin.model).verdict),
              is_legal ? VerdictKind::valid : VerdictKind::invalid);
    ASSERT_EQ(verified_as_invalid(history, operations, twin.model),
              is_legal ? Verification::Outcome::rejected : Verification::Outcome::confirmed);
  }
  EXPECT_GT(legal_ones, seeds / 4);
  EXPECT_LT(legal_ones, seeds * 3 / 4);
}

// The last answer with a state in it is replaced by the first one, long out of date.
void expect_long_history_decided(const Twin& twin, std::string_view read, double lost) {
  Rng rng(1);
  auto operations = simulate(twin.object, {.operations = 6000, .clients = 8, .lost = lost}, rng);
  EXPECT_EQ(confirmed_verdict(recorded(operations, twin.record), twin.model).verdict.kind, VerdictKind::valid);
  const auto is_read = [read](const Simulated& one) { return one.f == read && !one.is_lost; };
  std::find_if(operations.rbegin(), operations.rend(), is_read)->result =
      std::ranges::find_if(operations, is_read)->result;
  const Verdict verdict = confirmed_verdict(recorded(operations, twin.record), twin.model).verdict;
  ASSERT_EQ(verdict.kind, VerdictKind::invalid);
  EXPECT_GT(verdict.anomalies.front().prefix.size(), 2000U);
}

Twin versioned_twin(std::int64_t values) {
  return {"versioned-kv", versioned_store(values), record_versioned, corrupt_versioned};
}
Twin total_twin(std::int64_t least, std::int64_t most) {
  return {"counter-with-total", counter_of(least, most), {}, corrupt_total};
}

TEST(VersionedKv, SearchAndVerifierAgreeWithBruteForce) { expect_agreement(versioned_twin(2)); }

TEST(VersionedKv, ALongHistoryWithLostAnswersIsDecidedAndConfirmed) {
  expect_long_history_decided(versioned_twin(1000), "get", 0.1);
}

TEST(CounterWithTotal, SearchAndVerifierAgreeWithBruteForceWhereTheTotalGrows) { expect_agreement(total_twin(0, 3)); }

TEST(CounterWithTotal, SearchAndVerifierAgreeWithBruteForceWhereItAlsoFalls) { expect_agreement(total_twin(-2, 2)); }

TEST(CounterWithTotal, ALongHistoryWithLostAnswersIsDecidedAndConfirmed) {
  expect_long_history_decided(total_twin(1, 1), "read", 0.02);
}

TEST(CounterWithTotal, ATotalThatWrapsAroundIsNotTakenForOneThatHasPassed) {
  History history;
  history.info(history.invoke(0, "add", 1));
  history.info(history.invoke(1, "add", 1));
  history.ok(history.invoke(2, "read"), INT64_MIN);
  const auto verdict = check(history, "counter-with-total", {.initial = INT64_MAX - 1});
  EXPECT_EQ(verdict.value().kind, VerdictKind::valid);
}

}  // namespace
}  // namespace faultline::test
