// Models that users write themselves.
#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>

#include <faultline/report.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include "reports/causes.hpp"

namespace faultline {
namespace {

// Every function stores its argument, and returns what was there.
struct Exchanger {
  using State = Value;
  std::string name = "cell";
  [[nodiscard]] State init() const { return {}; }
  [[nodiscard]] std::optional<State> step(const State& held, const Call& call) const {
    if (call.result_known && call.output != held) return std::nullopt;
    return call.input;
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
};

// Every function adds its argument, or 1, and returns the total. It has no hash.
struct RunningTotal {
  using State = std::int64_t;
  [[nodiscard]] State init() const { return 0; }
  [[nodiscard]] std::optional<State> step(State total, const Call& call) const {
    total += call.input.is_null() ? 1 : call.input.as_integer();
    return !call.result_known || call.output == Value(total) ? std::optional(total) : std::nullopt;
  }
  [[nodiscard]] bool equal(State a, State b) const { return a == b; }
};

History one_after_another(std::string_view f, std::initializer_list<Value::Entry> calls) {
  History history;
  for (const auto& [input, output] : calls) history.ok(history.invoke(0, f, input), output);
  return history;
}

TEST(OwnModel, ItsCasMayHaveAnyArguments) {
  const Value first = Value::list({7, 0, 1});
  const auto verdict_after = [&](const Value& returned) {
    return check_linearizable(Exchanger(), one_after_another("cas", {{first, {}}, {Value::list({7, 1, 2}), returned}}))
        .kind;
  };
  EXPECT_EQ(verdict_after(first), VerdictKind::valid);
  EXPECT_EQ(verdict_after(Value::list({7, 0, 9})), VerdictKind::invalid);
}

TEST(OwnModel, ANullArgumentStaysNull) {
  for (const char* f : {"exchange", "put", "write", "get"}) {
    EXPECT_EQ(check_linearizable(Exchanger{}, one_after_another(f, {{7, {}}, {{}, 7}, {{}, 7}})).kind,
              VerdictKind::invalid)
        << f;
    EXPECT_EQ(check_linearizable(Exchanger{}, one_after_another(f, {{7, {}}, {{}, 7}, {{}, {}}})).kind,
              VerdictKind::valid)
        << f;
  }
  EXPECT_EQ(check_linearizable(RunningTotal{}, one_after_another("inc", {{{}, 1}, {{}, 2}})).kind, VerdictKind::valid);
}

TEST(OwnModel, AWriteMayStillHaveItsArgumentOnlyInItsCompletion) {
  struct Own : Exchanger {
    [[nodiscard]] std::optional<State> step(const State& held, const Call& call) const {
      if (call.f == "write") return call.input;
      return call.output == held ? std::optional(held) : std::nullopt;
    }
  };
  History history = one_after_another("write", {{{}, 5}});
  history.ok(history.invoke(1, "read"), 5);
  EXPECT_TRUE(check_and_verify(history, Own{}).value().certificate_verified);
  EXPECT_EQ(check_linearizable(Own{}, history).kind, VerdictKind::valid);
}

TEST(OwnModel, TheAnswersOfChangesCountAsATest) {
  EXPECT_EQ(check_linearizable(RunningTotal{}, one_after_another("add", {{2, 2}, {3, 5}})).kind, VerdictKind::valid);
}

TEST(OwnModel, PointersAndUnsignedNumbersKeepTheirIdentity) {
  int a = 0, b = 0;
  EXPECT_EQ(check_linearizable(Exchanger{}, one_after_another("swap", {{&a, {}}, {&a, &b}})).kind,
            VerdictKind::invalid);
  EXPECT_EQ(check_linearizable(Exchanger{}, one_after_another("swap", {{&a, {}}, {&b, &a}})).kind, VerdictKind::valid);
  EXPECT_EQ(Value(static_cast<int*>(nullptr)), Value());
  EXPECT_EQ(Value(std::string("text").data()), Value("text"));
  EXPECT_EQ(Value(std::size_t{7}), Value(7U));
  EXPECT_NE(Value(UINT64_MAX), Value(-1));
  EXPECT_EQ(Value(UINT64_MAX).as_unsigned(), UINT64_MAX);
}

TEST(OwnModel, AClassThatOverridesABuiltInModelIsNotReplacedByIt) {
  struct Forgetful : Register {
    [[nodiscard]] std::optional<State> step(const State& held, const Call& call) const {
      return call.f == "write" ? std::optional(held) : Register::step(held, call);
    }
  };
  History history = one_after_another("write", {{1, {}}});
  history.ok(history.invoke(0, "read"), 1);
  EXPECT_EQ(check_linearizable(Forgetful{}, history).kind, VerdictKind::invalid);
}

TEST(OwnModel, ATimeLimitNeedsNoClock) {
  // All subsets of the indeterminate additions have different sums, and none is negative.
  History history;
  for (int bit = 0; bit < 50; ++bit) history.invoke(bit, "add", std::int64_t{1} << bit);
  history.ok(history.invoke(50, "add", 0), -1);
  const Verdict verdict = check_linearizable(RunningTotal{}, history, {.time_limit = std::chrono::milliseconds(50)});
  EXPECT_EQ(verdict.kind, VerdictKind::unknown);
  EXPECT_NE(verdict.reason.find(stopped_by_time), std::string::npos) << verdict.reason;
}

TEST(OwnModel, ALongOrderIsVerifiedWithoutKeepingItsStates) {
  struct Counted : RunningTotal {
    std::size_t* comparisons = nullptr;
    [[nodiscard]] bool equal(State a, State b) const {
      ++*comparisons;
      return a == b;
    }
  };
  constexpr unsigned count = 5000;
  History history;
  std::vector<OperationIndex> order;
  for (unsigned i = 1; i <= count; ++i) history.ok(order.emplace_back(history.invoke(0, "inc")), i);
  const Certificate claim =
      make_certificate(history, "custom", {}, VerdictKind::valid, {{.kind = VerdictKind::valid, .order = order}});
  std::size_t comparisons = 0;
  EXPECT_EQ(verify(Counted{{}, &comparisons}, history, claim).value().outcome, Verification::Outcome::confirmed);
  EXPECT_LT(comparisons, 100 * count);
}

TEST(OwnModel, AVerdictKnowsItsModelWhenItIsVerified) {
  const CheckOptions options{.certify = true};
  for (const int second : {1, 3}) {
    const History history = one_after_another("put", {{1, {}}, {2, second}});
    const Verdict verdict = check(history, detail::erased(Exchanger{.name = "kv"}), options).value();
    EXPECT_EQ(verdict.kind, second == 1 ? VerdictKind::valid : VerdictKind::invalid);
    EXPECT_EQ(verify(history, verdict, options).value().outcome, Verification::Outcome::confirmed);
  }
}

TEST(OwnModel, EveryWayToCheckKeepsATimeLimit) {
  const History history = one_after_another("write", {{1, {}}});
  const CheckOptions options{.time_limit = Duration()};
  for (const auto& verdict : {check(history, "register", options), check(history, AnyModel(Register{}), options),
                              check(history, detail::erased(Exchanger{}), options)})
    EXPECT_NE(verdict.value().reason.find(stopped_by_time), std::string::npos) << verdict.value().reason;
}

TEST(OwnModel, ItsCertificateHoldsOnlyForItsRules) {
  const History history = one_after_another("exchange", {{1, {}}, {2, 1}});
  const Certificate stored =
      parse_certificate(to_json(*check_and_verify(history, Exchanger{}, {}, true).value().certificate)).value();
  EXPECT_EQ(stored.model, "cell");
  EXPECT_EQ(verify(Exchanger{}, history, stored).value().outcome, Verification::Outcome::confirmed);
  EXPECT_FALSE(verify(Exchanger{.name = "other"}, history, stored).ok());
  CustomModel impostor = detail::erased(RunningTotal{});
  impostor.name = "cell";
  EXPECT_EQ(verify(impostor, history, stored).value().outcome, Verification::Outcome::rejected);
}

TEST(OwnModel, ALongViolationIsExplainedAndConfirmed) {
  History history;
  for (int round = 0; round < 1500; ++round) {
    const OperationIndex first = history.invoke(0, "inc"), second = history.invoke(1, "inc");
    history.ok(first, 2 * round + 2);
    history.ok(second, 2 * round + (round == 1400 ? 2 : 1));
  }
  const VerifiedVerdict checked = check_and_verify(history, RunningTotal{}).value();
  ASSERT_EQ(checked.verdict.kind, VerdictKind::invalid);
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_EQ(checked.verdict.anomalies.front().culprit / 2, 1400U);
}

// Earlier releases relaxed the changes of a core too, and claimed the prefix with the most operations.
TEST(OwnModel, AStoredCoreWithRelaxedChangesAndALongerPrefixIsConfirmed) {
  History history;
  const OperationIndex relaxed = history.invoke(0, "exchange", 9), early = history.invoke(1, "exchange", 1);
  const OperationIndex second = history.invoke(2, "exchange", 2), third = history.invoke(3, "exchange", 3),
                       fourth = history.invoke(4, "exchange", 4);
  history.ok(early, {});
  history.ok(second, {});
  history.ok(third, 2);
  history.ok(fourth, 3);
  history.ok(relaxed, 4);
  const KeyProof proof{.kind = VerdictKind::invalid,
                       .order = {second, third, fourth},
                       .core = {early, second, third, fourth},
                       .context = {relaxed}};
  const Certificate stored = make_certificate(history, "cell", {}, VerdictKind::invalid, {proof});
  const Verification verified = verify(Exchanger{}, history, stored).value();
  EXPECT_EQ(verified.outcome, Verification::Outcome::confirmed) << verified.reason;
}

History random_exchanges(Rng& rng, std::string_view f) {
  const auto some_value = [&rng] { return rng.below(2) == 0 ? Value() : Value(rng.below(2)); };
  History history = one_after_another(f, {{0, {}}});
  while (history.operation_count() < 6) {
    const auto client = static_cast<Process>(rng.below(3));
    if (const OperationIndex open = history.open_operation(client); open != none) {
      history.ok(open, some_value());
    } else {
      history.invoke(client, f, some_value());
    }
  }
  return history;
}

// An operation that never returned can always come last, so each permutation may hold all of them.
bool has_legal_permutation(const History& history) {
  std::vector<OperationIndex> order(history.operation_count());
  std::iota(order.begin(), order.end(), 0);
  const auto is_legal = [&] {
    Value held;
    EventIndex latest_invocation = 0;
    for (const OperationIndex o : order) {
      const EventIndex completed = history.completed(o);
      if (completed != none && (completed < latest_invocation || history.value(completed) != held)) return false;
      latest_invocation = std::max(latest_invocation, history.invoked(o));
      held = history.value(history.invoked(o));
    }
    return true;
  };
  while (!is_legal()) {
    if (!std::ranges::next_permutation(order).found) return false;
  }
  return true;
}

TEST(OwnModel, AgreesWithEveryPermutationWhateverItIsCalled) {
  const std::pair<const char*, const char*> names[] = {
      {"cell", "exchange"}, {"register", "write"}, {"kv", "put"},       {"set", "add"},          {"counter", "add"},
      {"stack", "push"},    {"mutex", "acquire"},  {"program", "read"}, {"versioned-kv", "put"}, {"none", "get"}};
  Rng rng(5);
  std::size_t violations = 0;
  for (std::size_t round = 0; round < 300; ++round) {
    const auto [name, f] = names[round % std::size(names)];
    const History history = random_exchanges(rng, f);
    auto checked = check_and_verify(history, Exchanger{.name = name});
    ASSERT_TRUE(checked.ok()) << round << checked.error().to_string();
    Verdict& verdict = checked.value().verdict;
    ASSERT_EQ(verdict.kind != VerdictKind::invalid, has_legal_permutation(history)) << round;
    EXPECT_EQ(verdict.model, name);
    if (verdict.kind != VerdictKind::invalid) continue;
    ++violations;
    EXPECT_TRUE(checked.value().certificate_verified) << round;
    name_lost_data(history, verdict, {});
    EXPECT_EQ(verdict.anomalies.front().name, "no-legal-order") << round;
    EXPECT_EQ(render_terminal({.history = &history, .verdict = verdict}, {}).find("--model"), std::string::npos);
  }
  EXPECT_GT(violations, 50U);
  EXPECT_LT(violations, 280U);
}

}  // namespace
}  // namespace faultline
