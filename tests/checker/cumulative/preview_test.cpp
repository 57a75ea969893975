// Model programs that would have too many states: previews, merged states, and what the search does without them.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "function_channel.hpp"
#include "simulated.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

bool says_merged(const VerifiedVerdict& checked) {
  return std::ranges::any_of(checked.warnings, [](const std::string& warning) {
    return warning.find("rests on the model program's merging") != std::string::npos;
  });
}

// A text of unique pieces. `put` replaces it, `append` adds to it, and `get` returns it.
SimulatedObject text_object(double gets, bool has_puts = true) {
  const auto choose = [gets, has_puts, next = 0](const Value&, Rng& rng) mutable -> Simulated {
    if (rng.chance(gets)) return {.f = "get", .argument = {}};
    return {.f = ++next % 40 == 3 && has_puts ? "put" : "append", .argument = std::to_string(next) + ","};
  };
  const auto perform = [](Value& state, const Simulated& operation) -> Value {
    if (operation.f == "get") return state;
    state = std::string(operation.f == "put" ? "" : state.as_text()).append(operation.argument.as_text());
    return {};
  };
  return {.initial = "", .choose = choose, .perform = perform};
}

enum class Merging : std::uint8_t { off, right, forgets_too_much, allows_too_much };

// Its merged state is "?", for every text with which no get begins.
struct TextProgram {
  explicit TextProgram(Merging how)
      : merging(how),
        channel(std::string(R"({"state":"","operations":{"get":"read","put":"write","append":"write"},"preview":)") +
                    (how == Merging::off ? "false}" : "true}"),
                [this](const Value& request) { return answer(request); }) {}

  Members answer(const Value& request) {
    if (request.get("ask") == Value("preview")) {
      previews_after_restart += channel.restarts > 0 ? 1 : 0;
      seen.clear();
      for (const Value& operation : request.get("operations").as_list()) {
        if (operation.get("f") == Value("get")) seen.emplace(operation.get("result").as_text());
      }
      return {};
    }
    const std::string state(request.get("f") == Value("put") ? "" : request.get("state").as_text());
    if (request.get("f") == Value("get"))
      return merging == Merging::allows_too_much && state == "?" ? Members{{"accepted", true}}
                                                                 : Members{{"result", state}};
    const std::string next = state + std::string(request.get("value").as_text());
    const auto longer = seen.lower_bound(next);
    const bool is_seen =
        merging == Merging::forgets_too_much ? seen.contains(next) : longer != seen.end() && longer->starts_with(next);
    return {{"state", request.get("merge") == Value(true) && !is_seen ? "?" : next}};
  }

  Merging merging;
  std::set<std::string> seen;
  std::size_t previews_after_restart = 0;
  FunctionChannel channel;
};

// A queue whose program refuses to put an element behind one that is received later, and skips the unanswered sends of
// elements that nobody received.
struct QueueProgram {
  Members preview(std::span<const Value> operations) {
    receives.clear();
    for (const Value& operation : operations) {
      if (!operation.get("result").is_null()) receives.emplace(operation.get("result"), operation);
    }
    std::vector<Value> skipped;
    for (const Value& operation : operations) {
      const bool is_open_send = operation.get("type") == Value("info") && operation.get("f") == Value("send");
      if (is_open_send && !receives.contains(operation.get("value"))) skipped.push_back(operation.get("id"));
    }
    return {{"skip", Value::list(std::move(skipped))}};
  }

  Members answer(const Value& request) {
    if (request.get("ask") == Value("preview")) return preview(request.get("operations").as_list());
    Value state = request.get("state");
    const Simulated call{.f = std::string(request.get("f").as_text()), .argument = request.get("value")};
    const auto is_received_later = [&](const Value& ahead) {
      return receives.contains(ahead) && receives.contains(call.argument) &&
             receives.at(call.argument).get("end") < receives.at(ahead).get("start");
    };
    if (request.get("merge") == Value(true) && std::ranges::any_of(state.as_list(), is_received_later))
      return {{"refused", "it is received before an element that is ahead of it"}};
    const Value result = perform(state, call);
    return call.f == "send" ? Members{{"state", state}} : Members{{"state", state}, {"result", result}};
  }

  static Value perform(Value& state, const Simulated& operation) {
    std::vector<Value> queue(state.as_list().begin(), state.as_list().end());
    Value received;
    if (operation.f == "send") {
      queue.push_back(operation.argument);
    } else if (!queue.empty()) {
      received = queue.front();
      queue.erase(queue.begin());
    }
    state = Value::list(std::move(queue));
    return received;
  }

  static SimulatedObject object() {
    const auto choose = [next = 0](const Value&, Rng& rng) mutable -> Simulated {
      return rng.chance(0.5) ? Simulated{.f = "send", .argument = ++next} : Simulated{.f = "receive", .argument = {}};
    };
    return {.initial = Value::list({}), .choose = choose, .perform = perform};
  }

  std::map<Value, Value> receives;  // By element.
  FunctionChannel channel{R"({"state":[],"operations":{"send":"write","receive":"update"},"preview":true})",
                          [this](const Value& request) { return answer(request); }};
};

// Two operations with results exchange them, which often leaves no legal order.
template <class Program, class Make>
void expect_the_verdicts_of_brute_force(const SimulatedObject& object, std::string_view reader, Make make_program) {
  const std::uint64_t seeds = scaled(400U);
  std::uint64_t invalid = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Rng rng(seed);
    auto operations = simulate(SimulatedObject(object), {.operations = 9, .clients = 1 + seed % 4, .lost = 0.1}, rng);
    for (int i = 0; i < 4; ++i) {
      Simulated &one = rng.pick(operations), &other = rng.pick(operations);
      if (one.f == reader && other.f == reader && !one.is_lost && !other.is_lost) std::swap(one.result, other.result);
    }
    Program program = make_program();
    const auto checked = check_with_program(recorded(operations, {}), program.channel, {}, false);
    ASSERT_TRUE(checked.ok()) << checked.error().message;
    const bool is_invalid = checked.value().verdict.kind == VerdictKind::invalid;
    ASSERT_EQ(is_invalid, !has_legal_order(object, object.initial, operations));
    ASSERT_TRUE(!is_invalid || (checked.value().certificate_verified && !says_merged(checked.value())));
    invalid += is_invalid ? 1 : 0;
  }
  EXPECT_GT(invalid, seeds / 10);
  EXPECT_LT(invalid, seeds * 9 / 10);
}

TEST(Preview, MergedTextsGiveTheVerdictsOfBruteForce) {
  expect_the_verdicts_of_brute_force<TextProgram>(text_object(0.5), "get", [] { return TextProgram(Merging::right); });
}

TEST(Preview, EarlyRefusalsAndSkipsGiveTheVerdictsOfBruteForce) {
  expect_the_verdicts_of_brute_force<QueueProgram>(QueueProgram::object(), "receive", [] { return QueueProgram(); });
}

std::vector<Simulated> many_overlapping_appends() {
  Rng rng(1);
  return simulate(text_object(0.3), {.operations = 300, .clients = 8}, rng);
}

TEST(Preview, AnOrderIsVerifiedByAProcessThatHasSeenNoPreview) {
  TextProgram program(Merging::right);
  const auto checked = check_with_program(recorded(many_overlapping_appends(), {}), program.channel, {}, false).value();
  EXPECT_EQ(checked.verdict.kind, VerdictKind::valid);
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_FALSE(program.seen.empty());
  EXPECT_EQ(program.previews_after_restart, 0U);
  EXPECT_FALSE(says_merged(checked));
}

TEST(Preview, AViolationAmongTooManyStatesSaysThatItRestsOnTheMerging) {
  auto operations = many_overlapping_appends();
  const auto is_answered_get = [](const Simulated& operation) { return operation.f == "get"; };
  const auto wrong = std::find_if(operations.begin() + 100, operations.end(), is_answered_get);
  wrong->result = "nobody wrote this";
  const History history = recorded(operations, {});
  TextProgram program(Merging::right);
  const auto checked = check_with_program(history, program.channel, {}, true).value();
  ASSERT_EQ(checked.verdict.kind, VerdictKind::invalid);
  EXPECT_EQ(checked.verdict.anomalies.at(0).culprit, static_cast<OperationIndex>(wrong - operations.begin()));
  EXPECT_TRUE(says_merged(checked));
  for (const PrefixStep& step : checked.verdict.anomalies.at(0).prefix)
    EXPECT_EQ(step.state.find('?'), std::string::npos);
  const Verification verified = verify_with_program(history, stored(checked), program.channel).value();
  EXPECT_EQ(verified.outcome, Verification::Outcome::confirmed);
  EXPECT_NE(verified.reason.find("rests on the model program's merging"), std::string::npos);
}

TEST(Preview, TheVerifierOfALongCoreWaitsForFewAnswersSingly) {
  Rng rng(1);
  auto operations = simulate(text_object(0.3), {.operations = 600, .clients = 4}, rng);
  const auto is_get = [](const Simulated& operation) { return operation.f == "get"; };
  std::find_if(operations.begin() + 550, operations.end(), is_get)->result = "nobody wrote this";
  TextProgram program(Merging::right);
  const auto checked = check_with_program(recorded(operations, {}), program.channel, {}, false).value();
  EXPECT_EQ(checked.verdict.kind, VerdictKind::invalid);
  EXPECT_TRUE(checked.certificate_verified);
  EXPECT_LT(program.channel.awaited_after_restart, program.channel.requests / 20);
}

// Two appends overlap, and the one that was invoked later takes effect first if the get returns "b,a,".
History two_appends_then_get(const Value& seen) {
  History history;
  const auto a = history.invoke(0, "append", "a,");
  history.ok(history.invoke(1, "append", "b,"));
  history.ok(a);
  history.ok(history.invoke(0, "get"), seen);
  return history;
}

std::string message_of(const History& history, FunctionChannel& channel) {
  const auto checked = check_with_program(history, channel, {}, false);
  return checked ? "a verdict" : checked.error().message;
}

TEST(Preview, MergingThatAllowsTooMuchIsAnErrorAndNoPass) {
  TextProgram program(Merging::allows_too_much);
  EXPECT_EQ(message_of(two_appends_then_get("c,"), program.channel),
            "the model program merges states wrongly: an order that is legal on merged states is not legal on unmerged "
            "ones\n  get by client 0 (event 5) returned \"c,\", but the model returns \"b,a,\" in the state \"b,a,\"");
}

TEST(Preview, MergingThatForgetsTooMuchIsAnErrorAndNoViolation) {
  TextProgram program(Merging::forgets_too_much);
  const History history = two_appends_then_get("b,a,");
  EXPECT_EQ(message_of(history, program.channel),
            "the model program merges states wrongly: its unmerged states allow an order of the operations, but its "
            "merged states allow none");
  EXPECT_EQ(check_with_program(history, program.channel, {.engine = "generic"}, false).value().verdict.kind,
            VerdictKind::valid);
}

TEST(Preview, OnlyAnOperationOfUnknownOutcomeCanBeSkipped) {
  for (const Value& id : {Value(2), Value(3), Value(-1), Value("0")}) {
    TextProgram program(Merging::right);
    program.channel.step = [&](const Value& request) {
      return request.get("ask") == Value("preview") ? Members{{"skip", Value::list({id})}} : program.answer(request);
    };
    EXPECT_NE(message_of(two_appends_then_get("c,"), program.channel).find("which is no operation of the type info"),
              std::string::npos);
  }
}

TEST(WithoutPreview, ReadsShowTheOrderOfOverlappingAppends) {
  TextProgram program(Merging::off);
  Rng rng(1);
  const auto operations = simulate(text_object(0.3, /*has_puts=*/false), {.operations = 300, .clients = 8}, rng);
  EXPECT_EQ(check_with_program(recorded(operations, {}), program.channel, {}, false).value().verdict.kind,
            VerdictKind::valid);
  EXPECT_LT(program.channel.requests, 10 * operations.size());
}

// Each `clear` never completes, and empties the register only while it holds that value. The last one is invoked first.
History clears_that_wait(std::int64_t rounds, const Value& last_read) {
  History history;
  history.invoke(1, "clear", rounds);
  for (std::int64_t value = 1; value <= rounds; ++value) {
    history.ok(history.invoke(0, "write", value));
    if (value < rounds) history.invoke(static_cast<Process>(1 + value), "clear", value);
    history.ok(history.invoke(0, "read"), value < rounds ? Value() : last_read);
  }
  return history;
}

Members clearing_step(const Value& request) {
  if (request.get("f") == Value("read")) return {{"result", request.get("state")}};
  if (request.get("f") == Value("write")) return {{"state", request.get("value")}};
  return request.get("state") == request.get("value") ? Members{{"state", Value()}} : Members{};
}

TEST(WithoutPreview, AnOpenOperationThatWasLongIdleCanStillTakeEffect) {
  for (const Value& last_read : {Value(), Value(1)}) {
    FunctionChannel channel(R"({"state":null,"operations":{"read":"read","write":"write","clear":"write"}})",
                            clearing_step);
    EXPECT_EQ(check_with_program(clears_that_wait(30, last_read), channel, {}, false).value().verdict.kind,
              last_read.is_null() ? VerdictKind::valid : VerdictKind::invalid);
  }
}

// The frontier leaves nothing out. A value that comes back needs a `clear` that has been idle for a while.
TEST(WithoutPreview, LeavingOutIdleOperationsChangesNoVerdict) {
  const std::uint64_t seeds = scaled(200U);
  std::uint64_t invalid = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Rng rng(seed);
    History history;
    for (Process process = 1; process <= 20; ++process) history.invoke(process, "clear", std::int64_t{process});
    for (int round = 0; round < 16; ++round) {
      const Value value = rng.between(1, 20);
      history.ok(history.invoke(0, "write", value));
      history.ok(history.invoke(0, "read"), rng.chance(0.35) ? Value() : value);
    }
    FunctionChannel channel(R"({"state":null,"operations":{"read":"read","write":"write","clear":"write"}})",
                            clearing_step);
    const VerdictKind kind = check_with_program(history, channel, {}, false).value().verdict.kind;
    ASSERT_EQ(kind, check_with_program(history, channel, {.engine = "frontier"}, false).value().verdict.kind) << seed;
    invalid += kind == VerdictKind::invalid ? 1 : 0;
  }
  EXPECT_GT(invalid, seeds / 10);
  EXPECT_LT(invalid, seeds * 9 / 10);
}

}  // namespace
}  // namespace faultline::test
