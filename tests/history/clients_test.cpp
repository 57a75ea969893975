// Who did it: clients with names, numbers that clash, and what no client did.

#include "history/client_names.hpp"
#include "random_values.hpp"
#include "support.hpp"
#include "tests/support/writers/writers.hpp"

namespace faultline {
namespace {

// "PROCESS TYPE F VALUE", blanks between; the process as JSON spells it.
std::string event(std::string_view process, std::string_view type, std::string_view f, std::string_view value) {
  return R"({"type":")" + std::string(type) + R"(","process":)" + std::string(process) + R"(,"f":")" + std::string(f) +
         R"(","value":)" + std::string(value) + "}\n";
}

TEST(Clients, WithNamesAreNumberedInOrderOfAppearance) {
  const ReadResult read = read_ok(event("\"b\"", "invoke", "write", "1") + event("\"a\"", "invoke", "read", "null") +
                                  event("\"b\"", "ok", "write", "1") + event("\"a\"", "ok", "read", "0"));
  const History& h = read.history;
  ASSERT_EQ(h.operation_count(), 2U);
  EXPECT_TRUE(h.notes().empty());
  EXPECT_EQ(h.process(0), 0);
  EXPECT_EQ(h.process(1), 1);
  EXPECT_EQ(h.operation(0).outcome, Outcome::ok);
  EXPECT_EQ(h.operation(1).output, Value(0));
  EXPECT_EQ(client_name(h, 0), Value("b"));
  EXPECT_EQ(client_text(h, 1), "a");
}

TEST(Clients, MayBeCalledByTextKeywordsAndWholeNumbersWithAFraction) {
  const ReadResult json = read_ok(event("\"1\"", "invoke", "read", "null") + event("1.0", "invoke", "read", "null") +
                                  event("1", "invoke", "read", "null"));
  EXPECT_EQ(json.history.operation_count(), 3U);
  EXPECT_EQ(client_text(json.history, 0), "\"1\"");
  EXPECT_EQ(client_text(json.history, 1), "1.0");
  const ReadResult edn = read_ok("{:process :w1 :type :invoke :f :write :value 1}{:process :w1 :type :ok :f :write}");
  EXPECT_EQ(edn.history.operation_count(), 1U);
  EXPECT_EQ(client_text(edn.history, 0), ":w1");
  const ReadResult table = read_ok(":w1\t:invoke\t:write\t1\n\"w 2\"\t:invoke\t:read\tnil\n:w1\t:ok\t:write\t1\n");
  EXPECT_EQ(table.history.operation_count(), 2U);
  EXPECT_EQ(read_ok("INFO  jepsen.util - :w1\t:invoke\t:read\tnil\n").history.operation_count(), 1U);
}

TEST(Clients, KeepTheirNumberUnlessANameHasItAlready) {
  const ReadResult read =
      read_ok(event("7", "invoke", "read", "null") + event("\"x\"", "invoke", "read", "null") +
              event("8", "invoke", "read", "null") + event("8", "ok", "read", "3") + event("\"x\"", "ok", "read", "4"));
  const History& h = read.history;
  ASSERT_EQ(h.operation_count(), 3U);
  EXPECT_EQ(h.process(0), 7);
  EXPECT_NE(h.process(1), h.process(2));
  EXPECT_EQ(h.operation(1).output, Value(4));
  EXPECT_EQ(h.operation(2).output, Value(3));
  EXPECT_EQ(client_text(h, 2), "8");
}

TEST(Clients, AreNotThoseWhoseInfoEndsNothing) {
  const ReadResult read = read_ok(event("\"nemesis\"", "invoke", "kill", "null") + event("-1", "info", "kill", "null") +
                                  event("\"killer\"", "info", "kill", "null") + event("-1.0", "info", "kill", "null"));
  EXPECT_EQ(read.history.notes().size(), 4U);
  EXPECT_EQ(read.history.operation_count(), 0U);
  EXPECT_EQ(read.history.extra(2).get("process"), Value("killer"));
}

TEST(Clients, ThatCompleteWhatTheyNeverInvokedAreAnErrorByName) {
  EXPECT_TRUE(holds(read_error(event("\"c\"", "ok", "read", "1")), "expected an invocation of process \"c\" first"));
  EXPECT_TRUE(holds(read_error(event("\"c\"", "invoke", "read", "null") + event("\"c\"", "invoke", "read", "null")),
                    "expected process c to complete its read from line 1 first"));
}

TEST(Clients, KeepTheirNamesInEveryFormatThatCanSayThem) {
  const ReadResult read = read_ok(event("\"b\"", "invoke", "write", "1") + event("3", "invoke", "read", "null") +
                                  event("1.0", "invoke", "read", "null") + event("\"b\"", "info", "write", "1") +
                                  event("1", "invoke", "read", "null"));
  for (const Format format : {Format::jsonl, Format::jepsen_edn}) {
    const auto written = write_history(read.history, format);
    ASSERT_TRUE(written.ok());
    EXPECT_TRUE(written.value().warnings.empty());
    EXPECT_EQ(difference(read.history, read_ok(written.value().text).history), "") << written.value().text;
  }
  const auto table = write_history(read.history, Format::jepsen_tsv);
  ASSERT_TRUE(table.ok());
  EXPECT_EQ(read_ok(table.value().text).history.operation_count(), 4U);
}

// Renaming clients changes nothing but their names and numbers, so it changes no verdict either.
TEST(Clients, WithOtherNamesMakeTheSameOperations) {
  const std::vector<std::string> names{"client-1", "2", "0", "w", "reader one"};
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Rng rng(seed);
    const History history = random_history(rng, {.extras = false, .named_notes = false});
    std::string renamed;
    for (EventIndex i = 0; i < history.size(); ++i) {
      Event event = history.event(i);
      if (event.process >= 0) {
        const auto process = static_cast<std::size_t>(event.process);
        const std::string name = names[process % names.size()] + "/" + std::to_string(process / names.size());
        if (process % 3 != 0) event = event.with("process", name);
      }
      renamed += native_line(i, event);
    }
    const ReadResult read = read_ok(renamed);
    ASSERT_EQ(read.history.size(), history.size()) << seed;
    for (EventIndex i = 0; i < history.size(); ++i) {
      EXPECT_EQ(read.history.operation_of(i), history.operation_of(i)) << "seed " << seed << "\n" << renamed;
      EXPECT_EQ(read.history.value(i), history.value(i));
    }
  }
}

}  // namespace
}  // namespace faultline
