// Keys of a kv store that are used as registers go to the register engines.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include "checker/consistency.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

// Three clients with random requests, answers and outcomes.
History random_kv_history(Rng& rng) {
  const std::vector<Value> values{Value(""), Value("a"), rng.chance(0.5) ? Value(1) : Value("ab")};
  const auto value_or_nil = [&] { return rng.chance(0.25) ? Value() : rng.pick(values); };
  std::vector<std::string> functions{"get", "put", "cas", "delete"};
  functions.resize(2 + rng.below(3));
  History history;
  std::vector<OperationIndex> in_flight(3, none);
  for (Process process = 0; process < 14; ++process) {
    OperationIndex& operation = rng.pick(in_flight);
    if (operation == none) {
      const std::string& f = rng.pick(functions);
      Value argument = f == "put" ? rng.pick(values) : Value();
      if (f == "cas") argument = Value::list({value_or_nil(), value_or_nil()});
      operation = history.invoke(process, f, argument);
      continue;
    }
    if (rng.chance(0.15)) {
      history.info(operation);
    } else if (rng.chance(0.2)) {
      history.fail(operation, "precondition-failed");
    } else {
      history.ok(operation, history.operation(operation).f == "get" ? value_or_nil() : Value());
    }
    operation = none;
  }
  return history;
}

// In each round 128 clients overlap, and take effect in a random order. Every put has a new value, from 1 on.
History wide_kv_history(int rounds, bool has_deletes) {
  Rng rng(1);
  History history;
  std::int64_t puts = 1;
  Value held = puts;
  history.ok(history.invoke(0, "put", held));
  for (int round = 0; round < rounds; ++round) {
    std::vector<OperationIndex> in_flight;
    for (Process client = 0; client < 128; ++client) {
      const char* const other = has_deletes && rng.chance(0.2) ? "delete" : "get";
      in_flight.push_back(rng.chance(0.5) ? history.invoke(client, "put", ++puts) : history.invoke(client, other));
    }
    std::vector<std::pair<OperationIndex, Value>> answers;
    for (; !in_flight.empty(); in_flight.pop_back()) {
      std::swap(rng.pick(in_flight), in_flight.back());
      const Operation operation = history.operation(in_flight.back());
      if (operation.f != "get") held = operation.input;
      answers.emplace_back(in_flight.back(), held);
    }
    std::sort(answers.begin(), answers.end());
    for (const auto& [operation, answer] : answers) history.ok(operation, answer);
  }
  return history;
}

TEST(KvRegister, AgreesWithTheGeneralSearchAndTheVerifier) {
  int valid = 0, invalid = 0;
  for (std::uint64_t seed = 0; seed < scaled(2000U); ++seed) {
    Rng rng(seed);
    const History history = random_kv_history(rng);
    const auto shown = [&] { return to_jsonl(history); };
    CheckOptions options;
    if (rng.chance(0.3)) options.initial = rng.chance(0.5) ? Value("a") : Value(1);
    if (rng.chance(0.2)) options.nil_read = NilRead::unknown;
    const auto checked = check_and_verify(history, "kv", options);
    ASSERT_TRUE(checked.ok()) << seed << checked.error().to_string() << shown();
    const VerdictKind kind = checked.value().verdict.kind;
    options.engine = "generic";
    options.explain = false;
    ASSERT_EQ(kind, check(history, "kv", options).value().kind) << seed << shown();
    valid += kind == VerdictKind::valid;
    invalid += kind == VerdictKind::invalid;
  }
  EXPECT_GT(valid, scaled(200));
  EXPECT_GT(invalid, scaled(200));
}

TEST(KvRegister, ManyClientsAreDecidedAndExplainedInSixteenMegabytes) {
  CheckOptions options;
  options.memory_limit = 16 << 20;
  for (const bool has_deletes : {false, true}) {
    History history = wide_kv_history(20, has_deletes);
    EXPECT_EQ(check_and_verify(history, "kv", options).value().verdict.kind, VerdictKind::valid);
    history.ok(history.invoke(0, "get"), 1);
    const VerifiedVerdict stale = check_and_verify(history, "kv", options).value();
    ASSERT_EQ(stale.verdict.anomalies.size(), 1U) << stale.verdict.reason;
    EXPECT_LE(stale.verdict.anomalies[0].core.size() + stale.verdict.anomalies[0].context.size(), 4U);
    EXPECT_TRUE(stale.certificate_verified);
  }
}

// The search polls after a fixed number of steps, so this bounds its work without a clock.
TEST(KvRegister, AVeryStaleReadIsNotMovedPastOneWriteAtATime) {
  History history;
  history.ok(history.invoke(1, "put", 0));
  for (std::int64_t value = 1; value <= 10'000; ++value) history.ok(history.invoke(0, "put", value));
  history.ok(history.invoke(0, "get"), 0);
  int polls = 0;
  CheckOptions options;
  options.cancelled = [&] { return ++polls > 50; };
  options.consistency = "sequential";
  EXPECT_EQ(check(history, "kv", options).value().kind, VerdictKind::valid);
}

}  // namespace
}  // namespace faultline::test
