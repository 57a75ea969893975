// Refuting a register by counting: the engine, the explanation and the verifier's own count.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "checker/explain/alternation.hpp"
#include "checker/explain/classes/classify.hpp"
#include "checker/prepare.hpp"
#include "checker/proof/counting/register_returns.hpp"
#include "checker/register/counting/shortage.hpp"
#include "oracle.hpp"

namespace faultline {
namespace {

using registers::Counted;

Value from_to(std::int64_t from, std::int64_t to) { return Value::list({from, to}); }

std::optional<registers::Shortage> shortage_of(const RegisterProblem& problem, Counted counted) {
  const Budget unlimited;
  registers::Meter meter(unlimited, [] { return 0; });
  return find_shortage(problem, counted, meter);
}

Items items_of_register(const History& history) {
  const AnyModel model = make_model("cas-register", {.initial = 0}).value();
  return prepare(history, rules_of(model), {}).value().keys.at(0).items;
}

// Random operations on three values, of which changes often time out. Reads return anything.
History arbitrary_history(Rng& rng, std::int64_t operations) {
  History history;
  std::vector<std::pair<OperationIndex, bool>> in_flight;  // With whether it is a read.
  const double overlap = rng.chance(0.5) ? 0.1 : 0.4;
  for (Process process = 0; process < operations || !in_flight.empty();) {
    if (process < operations && (in_flight.empty() || rng.chance(overlap))) {
      if (rng.chance(0.55)) {
        in_flight.emplace_back(history.invoke(process++, "read"), true);
        continue;
      }
      const bool is_cas = rng.chance(0.6);
      const std::int64_t first = rng.between(0, 2);  // compilers evaluate the arguments of a call in different orders
      const Value argument = is_cas ? from_to(first, rng.between(0, 2)) : Value(first);
      const auto change = history.invoke(process++, is_cas ? "cas" : "write", argument);
      if (rng.chance(0.4)) in_flight.emplace_back(change, false);
      continue;
    }
    std::swap(rng.pick(in_flight), in_flight.back());
    history.ok(in_flight.back().first, in_flight.back().second ? Value(rng.between(0, 1)) : Value());
    in_flight.pop_back();
  }
  return history;
}

TEST(Counting, RefutesOnlyWhatHasNoOrder) {
  std::size_t by_values = 0, only_by_sets = 0, from_start = 0, by_verifier = 0, legal = 0;
  constexpr std::uint64_t seeds = 10'000, with_other_initial = 2'000;
  for (std::uint64_t seed = 0; seed < seeds + with_other_initial; ++seed) {
    Rng rng(seed);
    const History history = arbitrary_history(rng, 8);
    const Value initial = seed < seeds ? 0 : rng.between(1, 3);
    const RegisterProblem problem = compile(history, {.initial = initial});
    const auto single = shortage_of(problem, Counted::single_values);
    const auto sets = shortage_of(problem, Counted::sets_of_values);
    const bool is_counted_out = value_returns_too_often(items_of_register(history), "cas-register", initial);
    const bool is_legal = oracle::linearizable(problem);
    ASSERT_FALSE(is_legal && (single || sets || is_counted_out)) << "seed " << seed;
    for (const auto& found : {single, sets}) {
      if (!found) continue;
      from_start += found->returns.size() > 1 && found->returns.front().away == none ? 1 : 0;
      const EventIndex end = problem.operations[found->returns.back().back].completed;
      ASSERT_FALSE(oracle::linearizable(oracle::cut_after(problem, end))) << "seed " << seed;
    }
    by_values += single ? 1 : 0;
    only_by_sets += sets && !single ? 1 : 0;
    by_verifier += is_counted_out ? 1 : 0;
    legal += is_legal ? 1 : 0;
  }
  EXPECT_GT(std::min({by_values, by_verifier, legal}), seeds / 10);
  EXPECT_GT(std::min(only_by_sets, from_start), 0U);
}

// With a single step, the verifier's search cannot help its count.
TEST(Counting, TheVerifierCountsOutEveryCoreThatCountingMakes) {
  const ModelView view = view_of(make_model("cas-register", {.initial = 0}).value(), "cas-register", 0);
  const Engine engine = [](const Items& items, const Budget& budget) { return search_register(items, 0, budget); };
  std::size_t explained = 0, from_start = 0;
  for (std::uint64_t seed = 0; seed < 3'000; ++seed) {
    Rng rng(seed);
    const History history = arbitrary_history(rng, 40);
    const auto anomaly = explain_alternation(history, view, items_of_register(history), engine, {});
    if (!anomaly) continue;
    ++explained;
    from_start += anomaly->sentence.find("the initial value was") != std::string::npos ? 1 : 0;
    const Certificate certificate =
        make_certificate(history, "cas-register", {.initial = 0}, VerdictKind::invalid, {proof_of(*anomaly)});
    const Verification verified = verify(history, certificate, {.max_steps = 1}).value();
    ASSERT_EQ(verified.outcome, Verification::Outcome::confirmed) << "seed " << seed << ": " << verified.reason;
  }
  EXPECT_GT(explained, 40U);
  EXPECT_GT(from_start, 0U);
}

struct SplitBrain {
  std::string write = "write", read = "read";
  std::int64_t sides = 2, reads = 400;
};

// Eight writes of each of five values, and two cas from each to each other, time out. Then the reads go round.
History split_brain(const SplitBrain& shape) {
  History history;
  history.ok(history.invoke(0, shape.write, 4));
  Process process = 1;
  for (std::int64_t to = 0; to < 5; ++to) {
    for (int i = 0; i < 8; ++i) history.info(history.invoke(process++, shape.write, to));
    for (std::int64_t i = 0; i < 8; ++i)
      history.info(history.invoke(process++, "cas", from_to((to + 1 + i % 4) % 5, to)));
  }
  for (std::int64_t i = 0; i < shape.reads; ++i) history.ok(history.invoke(0, shape.read), i % shape.sides);
  return history;
}

TEST(Counting, ASplitBrainAmongTimeoutsGetsAConfirmedVerdict) {
  const std::vector<std::pair<std::string, SplitBrain>> kinds{
      {"cas-register", {}}, {"cas-register", {.sides = 3}}, {"kv", {.write = "put", .read = "get"}}};
  for (const auto& [model, shape] : kinds) {
    const History history = split_brain(shape);
    const VerifiedVerdict checked = check_and_verify(history, model, {}, true).value();
    ASSERT_EQ(checked.verdict.kind, VerdictKind::invalid) << model;
    EXPECT_EQ(checked.verdict.anomalies.at(0).name, "alternating-values");
    EXPECT_TRUE(checked.verdict.reason.starts_with("On 17 occasions, clients saw the register change to ") &&
                checked.verdict.reason.find(", but only 16 operations can have written ") != std::string::npos)
        << checked.verdict.reason;
    Certificate certificate = parse_certificate(to_json(checked.certificate.value_or(Certificate()))).value();
    EXPECT_EQ(verify(history, certificate).value().outcome, Verification::Outcome::confirmed);

    // A proof must neither leave a timeout out of the count, nor stop after a few reads.
    KeyProof fewer_timeouts = certificate.keys.at(0), fewer_reads = certificate.keys.at(0);
    fewer_timeouts.context.erase(fewer_timeouts.context.begin());
    fewer_reads.core.resize(4);
    for (const KeyProof& forged : {fewer_timeouts, fewer_reads}) {
      const Certificate forgery = make_certificate(history, model, {}, VerdictKind::invalid, {forged});
      EXPECT_NE(verify(history, forgery, {.max_steps = 20'000}).value().outcome, Verification::Outcome::confirmed);
    }
  }
}

// The reads go 1, 2, 1, 2 after one of nil, and 1 is seen once more than it is written.
History one_write_short(std::int64_t reads_of_each, const SplitBrain& words = {}) {
  History history;
  for (std::int64_t i = 1; i < 2 * reads_of_each; ++i)
    history.info(history.invoke(static_cast<Process>(i), words.write, 1 + i % 2));
  history.ok(history.invoke(0, words.read));
  for (std::int64_t i = 0; i < 2 * reads_of_each; ++i) history.ok(history.invoke(0, words.read), 1 + i % 2);
  return history;
}

TEST(Counting, TheChangeFromTheInitialValueNeedsAWriteToo) {
  const CheckOptions from_seven{.initial = 7, .nil_read = NilRead::unknown};
  EXPECT_TRUE(check(one_write_short(3), "register", from_seven)
                  .value()
                  .reason.starts_with("On 3 occasions, clients saw the register change to 1, but only 2 operations can "
                                      "have written 1 at those times, including 2 whose outcome is unknown. The first "
                                      "time, the initial value was 7 and then client 0 read 1 (event 13). "));
  const std::vector<std::pair<std::string, SplitBrain>> kinds{{"register", {}},
                                                              {"kv", {.write = "put", .read = "get"}}};
  for (const auto& [model, words] : kinds) {
    const History history = one_write_short(8, words);
    for (const CheckOptions& options : {from_seven, CheckOptions{.nil_read = NilRead::unknown}}) {
      const VerifiedVerdict checked = check_and_verify(history, model, options, false).value();
      EXPECT_TRUE(checked.verdict.reason.starts_with("On 8 occasions")) << checked.verdict.reason;
      EXPECT_TRUE(checked.certificate_verified) << model;
    }

    // The same core proves nothing if the register holds 1 from the start.
    const CheckOptions from_one{.initial = 1, .nil_read = NilRead::unknown};
    EXPECT_EQ(check(history, model, from_one).value().kind, VerdictKind::valid);
    const KeyProof proof = proof_of(check(history, model, from_seven).value().anomalies.at(0));
    const auto outcome = [&](const std::string& name, const CheckOptions& options) {
      const Certificate claim = make_certificate(history, name, options, VerdictKind::invalid, {proof});
      return verify(history, claim, {.max_steps = 1}).value().outcome;
    };
    EXPECT_EQ(outcome(model, from_seven), Verification::Outcome::confirmed);
    EXPECT_NE(outcome(model, from_one), Verification::Outcome::confirmed);
  }
}

TEST(Counting, ALongAlternationIsCountedAfterShrinkingHasUsedUpTheTime) {
  const ModelView view = view_of(make_model("cas-register", {.initial = 0}).value(), "cas-register", 0);
  const Engine engine = [](const Items& items, const Budget& budget) { return search_register(items, 0, budget); };
  const History history = split_brain({});
  const Budget spent{.stop = [] { return true; }};
  EXPECT_TRUE(explain_alternation(history, view, items_of_register(history), engine, spent));
}

TEST(Counting, LookingForTheClassOfALargeCoreEndsWhenTheTimeIsUp) {
  const ModelView view = view_of(make_model("cas-register", {.initial = 0}).value(), "cas-register", 0);
  // Only the last pair of reads shows the inversion, so that every other pair is tried first.
  const auto class_of = [&](int earlier_reads, const Stop& stop) {
    History history;
    for (Process process = 1; process <= 4; ++process) history.info(history.invoke(process, "write", process));
    history.info(history.invoke(5, "write", 1));
    history.info(history.invoke(6, "write", 2));
    Facts::Core core;
    const auto read = [&](std::int64_t value) {
      core.operations.push_back(history.invoke(0, "read"));
      history.ok(core.operations.back(), value);
    };
    for (int i = 0; i < earlier_reads; ++i) read(1 + i % 2);
    for (const std::int64_t value : {3, 4, 3}) read(value);
    return classify(Facts(history, items_of_register(history), core), view, stop).value_or(Naming()).name;
  };
  int polls = 0;
  const Stop is_late = [&] { return ++polls > 0; };
  EXPECT_EQ(class_of(120, {}), "inversion");
  EXPECT_EQ(class_of(4, is_late), "inversion");
  EXPECT_EQ(class_of(120, is_late), "");
  EXPECT_EQ(polls, 1);
}

TEST(Counting, AnEarlyReturnThatATimeoutExplainsIsLeftOut) {
  History history;
  for (Process process = 1; process <= 8; ++process) history.info(history.invoke(process, "write", process % 2));
  history.ok(history.invoke(0, "write", 0));
  history.ok(history.invoke(0, "read"), 1);
  for (const std::int64_t value : {2, 1}) history.ok(history.invoke(0, "write", value));
  history.ok(history.invoke(0, "read"), 1);
  const std::size_t first_of_split = history.operation_count();
  for (int i = 0; i < 10; ++i) {
    history.ok(history.invoke(0, "write", 2));
    history.ok(history.invoke(0, "read"), 1);
  }
  const auto found =
      shortage_of(compile(history, RegisterRules{}), Counted::single_values).value_or(registers::Shortage());
  ASSERT_EQ(found.returns.size(), 5U);
  EXPECT_EQ(found.returns.front().away, first_of_split);
}

TEST(Counting, AsManyReturnsAsWritesAreLegal) {
  const History history = split_brain({.reads = 16});
  const RegisterProblem problem = compile(history, RegisterRules{});
  EXPECT_FALSE(shortage_of(problem, Counted::single_values) || shortage_of(problem, Counted::sets_of_values));
  EXPECT_EQ(search_register(problem, {}).kind, VerdictKind::valid);
}

TEST(Counting, ACasCountsOnlyAsOftenAsItsExpectedValueIsWritten) {
  History history;
  Process process = 1;
  for (int i = 0; i < 10; ++i) {
    history.info(history.invoke(process++, "write", 0));
    history.info(history.invoke(process++, "cas", from_to(2, 1)));
    if (i < 2) history.info(history.invoke(process++, "write", 2));
  }
  for (std::int64_t i = 0; i < 8; ++i) history.ok(history.invoke(0, "read"), i % 2);
  const VerifiedVerdict checked = check_and_verify(history, "cas-register", {}, false).value();
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_EQ(checked.verdict.reason,
            "On 3 occasions, clients saw the register change to 1, but only 2 operations can have led there at those "
            "times, including 2 whose outcome is unknown: by writing 1, or by writing 2 for a cas to go on from. The "
            "first time, client 0 read 0 (event 45) and then client 0 read 1 (event 47). The last time, client 0 read "
            "0 (event 53) and then client 0 read 1 (event 55).");
}

}  // namespace
}  // namespace faultline
