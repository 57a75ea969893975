// The assertion and the manual's example of it.
#include <filesystem>
#include <fstream>
#include <sstream>

#include "manual_example.hpp"
#include "tests/support/paths.hpp"

namespace faultline {
namespace {

using ::testing::IsSubstring;

std::string text_of_file(const std::filesystem::path& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

History three_permits() {
  History history;
  for (Process client = 0; client < 3; ++client) history.ok(history.invoke(client, "try_take"), true);
  return history;
}

TEST(Assertion, PrintsWhatTheManualShows) {
  const AssertionOutcome outcome = check_assertion(three_permits(), PermitsModel{.count = 2});
  EXPECT_FALSE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "```text\n" + outcome.message + "```",
                      text_of_file(source_path("docs/checking/library.md")));
}

TEST(Assertion, AFailureWritesAPageThatIsNamedAfterTheTest) {
  const std::filesystem::path page = "faultline-Assertion.AFailureWritesAPageThatIsNamedAfterTheTest.html";
  std::filesystem::remove(page);
  EXPECT_TRUE(is_linearizable(PermitsModel{.count = 3}, three_permits()));
  EXPECT_FALSE(std::filesystem::exists(page));
  const auto result = is_linearizable(PermitsModel{.count = 2}, three_permits());
  EXPECT_FALSE(result);
  EXPECT_PRED_FORMAT2(IsSubstring, "report: " + std::filesystem::absolute(page).string(), result.message());
  const std::string html = text_of_file(page);
  EXPECT_PRED_FORMAT2(IsSubstring, "permits model", html);
  EXPECT_EQ(html.find("faultline check"), std::string::npos);  // That command has neither the model nor the history.
  std::filesystem::remove(page);
}

TEST(Assertion, APageThatCannotBeWrittenDoesNotHideTheViolation) {
  const auto outcome = check_assertion(three_permits(), PermitsModel{.count = 2},
                                       {.page = "no/such/directory/page.html", .test_command = "./my_test"});
  EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", outcome.message);
  EXPECT_PRED_FORMAT2(IsSubstring, "cannot write no/such/directory/page.html: No such file", outcome.message);
  EXPECT_PRED_FORMAT2(IsSubstring, "repro:  ./my_test", outcome.message);
}

TEST(Assertion, OnlyAVerifiedPassPasses) {
  EXPECT_FALSE(check_assertion(History(), PermitsModel{}).passed);
  const AssertionOutcome unsupported = check_assertion(three_permits(), "fifo-queue");
  EXPECT_FALSE(unsupported.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "try_take", unsupported.message);
  const auto late = check_assertion(three_permits(), PermitsModel{.count = 3}, {.check = {.time_limit = Duration()}});
  EXPECT_FALSE(late.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "raise CheckOptions::time_limit", late.message);
}

TEST(Assertion, AResultThatTheModelDoesNotCheckIsNoPass) {
  History tickets;
  for (const int ticket : {1, 2, 2}) tickets.ok(tickets.invoke(0, "add", 1), ticket);
  tickets.ok(tickets.invoke(0, "read"), 3);
  const AssertionOutcome outcome = check_assertion(tickets, "counter");
  EXPECT_FALSE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "The model counter does not check every result: 2 adds", outcome.message);
  EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", check_assertion(tickets, "counter-with-total").message);
}

TEST(Assertion, ARecordedNullIsTheArgumentWhateverTheCallReturns) {
  struct Cell {
    using State = Value;
    [[nodiscard]] State init() const { return 7; }
    [[nodiscard]] std::optional<State> step(const State& held, const Call& call) const {
      if (call.f == "put") return call.input;
      return !call.result_known || call.output == held ? std::optional(held) : std::nullopt;
    }
    [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  };
  for (const Value& seen : {Value(), Value(true)}) {
    HistoryRecorder recorder;
    auto& client = recorder.client();
    client.record("put", nullptr, [] { return true; });
    client.record("get", [&] { return seen; });
    EXPECT_EQ(check_assertion(recorder.history(), Cell{}).passed, seen.is_null());
  }
}

TEST(Assertion, APassSaysThatNoCallsOverlappedOrThatManyOutcomesAreUnknown) {
  History history;
  history.ok(history.invoke(0, "push", 1), true);
  history.ok(history.invoke(0, "pop"), 1);
  ::testing::internal::CaptureStdout();
  EXPECT_TRUE(is_linearizable("fifo-queue", history));
  EXPECT_PRED_FORMAT2(IsSubstring, "warning: no two calls overlapped", ::testing::internal::GetCapturedStdout());

  const OperationIndex slow = history.invoke(1, "push", 2);
  history.ok(history.invoke(0, "pop"));
  history.ok(slow);
  EXPECT_EQ(check_assertion(history, "fifo-queue").warnings, std::vector<std::string>());

  history.info(history.invoke(0, "pop"), "exception");
  const AssertionOutcome outcome = check_assertion(history, "fifo-queue");
  EXPECT_TRUE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "1 of 3 calls of pop is unknown", outcome.warnings.at(0));
}

TEST(Assertion, ACallWithoutAKeyAmongCallsWithKeysIsRefused) {
  HistoryRecorder recorder;
  auto& client = recorder.client();
  client.record("put", 5, "k", [] {});
  client.record("delete", "k", [] {});
  client.record("get", nullptr, "k", [] { return 5; });
  const AssertionOutcome outcome = check_assertion(recorder.history(), "kv");
  EXPECT_FALSE(outcome.passed);
  EXPECT_PRED_FORMAT2(IsSubstring, "A call of delete has no key, but one of put has", outcome.message);
}

TEST(Assertion, NoMessageIsACommandOfACiRunner) {
  const std::string markup = "\n::error::x ##[error]x ##vso[x]";
  History history;
  history.ok(history.invoke(0, "write", 1));
  history.ok(history.invoke(0, "read"), markup);
  for (const std::string& model : {std::string("register"), markup}) {
    const std::string message = check_assertion(history, model, {.test_command = markup}).message;
    for (const char* command : {"\n::", "##[", "##vso["})
      EXPECT_PRED_FORMAT2(::testing::IsNotSubstring, command, message);
  }
}

TEST(Assertion, ABuiltInModelBeginsAsItsObjectSays) {
  History history;
  history.ok(history.invoke(0, "read"), 4);
  history.ok(history.invoke(0, "write", 5));
  history.ok(history.invoke(0, "read"), 5);
  const AssertionOutcome outcome = check_assertion(history, Register{4});
  EXPECT_TRUE(outcome.passed) << outcome.message;
  EXPECT_PRED_FORMAT2(IsSubstring, "Not linearizable", check_assertion(history, Register{3}).message);

  History pops;
  pops.ok(pops.invoke(0, "pop"), 2);
  pops.ok(pops.invoke(0, "pop"), 1);
  EXPECT_TRUE(check_assertion(pops, make_model("stack", {.initial = Value::list({1, 2})}).value()).passed);
  EXPECT_FALSE(check_assertion(pops, make_model("stack", {.initial = Value::list({2, 1})}).value()).passed);
}

}  // namespace
}  // namespace faultline
