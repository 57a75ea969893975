// The protocol of model programs, with programs that are functions of this process.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>

#include "checker/program/program.hpp"
#include "checker/verdict_worth.hpp"
#include "function_channel.hpp"
#include "simulated.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

constexpr std::string_view register_declaration =
    R"({"state":null,"operations":{"read":"read","write":"write","cas":"write"}})";

Members register_step(const Value& request) {
  const Value& value = request.get("value");
  if (request.get("f") == Value("read")) return {{"result", request.get("state")}};
  if (request.get("f") == Value("write")) return {{"state", value}};
  if (request.get("state") != value.as_list()[0]) return {{"refused", "the value differs"}};
  return {{"state", value.as_list()[1]}};
}

History random_register_history(std::uint64_t seed) {
  const auto choose = [](const Value&, Rng& rng) -> Simulated {
    if (rng.chance(0.4)) return {.f = "read", .argument = {}};
    const std::int64_t value = rng.between(0, 3);
    if (rng.chance(0.5)) return {.f = "write", .argument = value};
    return {.f = "cas", .argument = Value::list({value, (value + rng.between(1, 3)) % 4})};
  };
  const auto perform = [](Value& state, const Simulated& operation) -> Value {
    if (operation.f == "read") return state;
    if (operation.f == "cas" && state != operation.argument.as_list()[0]) return false;
    state = operation.f == "cas" ? operation.argument.as_list()[1] : operation.argument;
    return {};
  };
  Rng rng(seed);
  auto operations = simulate({.initial = {}, .choose = choose, .perform = perform},
                             {.operations = 4 + seed % 37, .clients = 1 + seed % 5, .lost = 0.1}, rng);
  for (int i = 0; i < 2; ++i) {
    Simulated& changed = rng.pick(operations);
    if (changed.f == "read") changed.result = rng.between(0, 3);
    if (changed.f == "cas") changed.result = changed.result.is_null() ? Value(false) : Value();
  }
  return recorded(operations, [](const Simulated& operation, Event& event) {
    if (event.type != EventType::ok || operation.result != Value(false)) return;
    event.type = EventType::fail;
    event = event.with("error", "precondition-failed");
  });
}

History write_then_read(const Value& seen) {
  History history;
  history.ok(history.invoke(0, "write", 1));
  history.ok(history.invoke(0, "read"), seen);
  return history;
}

std::string error_of(const History& history, FunctionChannel& channel) {
  const auto checked = check_with_program(history, channel, {}, false);
  return checked ? "a verdict" : checked.error().message;
}

TEST(ModelProgram, ARegisterAgreesWithTheBuiltInOneOnRandomHistories) {
  const std::uint64_t seeds = scaled(600U);
  std::uint64_t invalid = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    const History history = random_register_history(seed);
    FunctionChannel channel(register_declaration, register_step);
    const VerifiedVerdict checked = check_with_program(history, channel, {}, true).value();
    // The built-in model takes a successful cas for evidence by itself, where a program's write may need a read.
    ASSERT_EQ(searched(checked.verdict), searched(check(history, "cas-register", {.explain = false}).value()));
    if (checked.verdict.kind == VerdictKind::unknown) continue;
    invalid += checked.verdict.kind == VerdictKind::invalid ? 1 : 0;
    ASSERT_TRUE(checked.certificate_verified);
    ASSERT_EQ(verify_with_program(history, stored(checked), channel).value().outcome, Verification::Outcome::confirmed);
  }
  EXPECT_GT(invalid, seeds / 4);
  EXPECT_LT(invalid, seeds * 3 / 4);
}

// Every other operation is a get. A long run of appends that nobody reads has exponentially many orders, for any search
// that knows nothing of the model.
TEST(ModelProgram, AThousandAppendsCostAFewRequestsEach) {
  const auto choose = [next = 0](const Value&, Rng&) mutable -> Simulated {
    if (++next % 2 == 0) return {.f = "get", .argument = {}};
    return {.f = "append", .argument = std::to_string(next) + ","};
  };
  const auto perform = [](Value& state, const Simulated& operation) -> Value {
    if (operation.f == "get") return state;
    state = std::string(state.as_text()).append(operation.argument.as_text());
    return {};
  };
  Rng rng(1);
  const auto operations =
      simulate({.initial = "", .choose = choose, .perform = perform}, {.operations = 2000, .clients = 5}, rng);
  FunctionChannel channel(R"({"state":"","operations":{"get":"read","append":"write"}})", [](const Value& request) {
    const std::string state(request.get("state").as_text());
    if (request.get("f") == Value("get")) return Members{{"result", state}};
    return Members{{"state", state + std::string(request.get("value").as_text())}};
  });
  EXPECT_EQ(check_with_program(recorded(operations, {}), channel, {}, false).value().verdict.kind, VerdictKind::valid);
  RecordProperty("requests", static_cast<int>(channel.requests));
  EXPECT_LT(channel.requests, 5 * operations.size());
}

TEST(ModelProgram, AModelMayJudgeTheRecordedResult) {
  const auto verdict_on = [](std::int64_t second_id) {
    History history;
    history.ok(history.invoke(0, "next"), 5);
    history.info(history.invoke(1, "next"));
    history.ok(history.invoke(0, "next"), second_id);
    FunctionChannel channel(R"({"state":0,"operations":{"next":"update"}})", [](const Value& request) -> Members {
      const Value& id = request.get("result");
      if (id.is_null()) return {};
      if (id <= request.get("state")) return {{"refused", "ids grow"}};
      return {{"state", id}, {"accepted", true}};
    });
    return check_with_program(history, channel, {}, false).value().verdict;
  };
  EXPECT_EQ(verdict_on(9).kind, VerdictKind::valid);
  EXPECT_NE(verdict_on(4).reason.find("returned 4, but the model refuses that (ids grow) in the state 5"),
            std::string::npos);
}

TEST(ModelProgram, TheNameOfAnOperationMeansNothing) {
  const auto verdict_on = [](const Value& second_result) {
    History history;
    history.ok(history.invoke(0, "cas", "no pair"), 1);
    history.ok(history.invoke(0, "add", "no pair"), second_result);
    FunctionChannel channel(R"({"state":0,"operations":{"cas":"update","add":"update"}})", [](const Value& request) {
      const std::int64_t next = request.get("state").as_integer() + 1;
      return Members{{"state", next}, {"result", next}};
    });
    return check_with_program(history, channel, {}, false).value().verdict.kind;
  };
  EXPECT_EQ(verdict_on(2), VerdictKind::valid);
  EXPECT_EQ(verdict_on(3), VerdictKind::invalid);
}

TEST(ModelProgram, WritesAloneTestNothing) {
  History history;
  history.ok(history.invoke(0, "write", 1), 1);
  history.ok(history.invoke(0, "write", 2), 2);
  FunctionChannel channel(register_declaration, register_step);
  EXPECT_TRUE(untested(check_with_program(history, channel, {}, false).value().verdict));
}

TEST(ModelProgram, AnotherAnswerFromTheSecondProcessIsAnErrorForEitherVerdict) {
  for (const std::int64_t seen : {1, 2}) {
    FunctionChannel channel(register_declaration, {});
    channel.step = [&channel](const Value& request) {
      const bool differs = channel.restarts > 0 && request.get("f") == Value("read");
      return differs ? Members{{"result", 2}} : register_step(request);
    };
    EXPECT_TRUE(error_of(write_then_read(seen), channel).starts_with("the model program answered one request in two"));
  }
}

TEST(ModelProgram, AnswersThatWouldLetAnyResultPassAreErrors) {
  const std::vector<std::pair<Members, std::string>> mistakes{
      {{}, "it did not check the result"},
      {{{"reslt", 1}}, "unknown member \"reslt\""},
      {{{"accepted", false}}, "\"accepted\" must be true"},
      {{{"refused", false}}, "\"refused\" must be a text"},
      {{{"state", 7}, {"result", 2}}, "declares as a read changed the state"}};
  for (const auto& mistake : mistakes) {
    FunctionChannel channel(register_declaration, [&mistake](const Value& request) {
      return request.get("f") == Value("read") ? mistake.first : register_step(request);
    });
    const std::string error = error_of(write_then_read(2), channel);
    EXPECT_NE(error.find(mistake.second), std::string::npos) << error;
  }
}

TEST(ModelProgram, ACertificateIsRejectedByAModelThatDisagrees) {
  for (const std::int64_t seen : {1, 2}) {
    const History history = write_then_read(seen);
    FunctionChannel right(register_declaration, register_step);
    const Certificate certificate = stored(check_with_program(history, right, {}, true).value());
    FunctionChannel other(register_declaration, [](const Value& request) {
      return request.get("f") == Value("read") ? Members{{"result", 2}} : register_step(request);
    });
    EXPECT_EQ(verify_with_program(history, certificate, other).value().outcome, Verification::Outcome::rejected);
  }
}

}  // namespace
}  // namespace faultline::test
