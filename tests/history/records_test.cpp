// One record for each operation: as JSON, as a table, and back.
#include <faultline/rng.hpp>

#include <algorithm>

#include "random_values.hpp"
#include "support.hpp"
#include "tests/support/cases.hpp"
#include "tests/support/writers/writers.hpp"

namespace faultline {
namespace {

// "0 invoke write 1" for each event.
std::string told(const History& history) {
  std::string text;
  for (EventIndex i = 0; i < history.size(); ++i) {
    const Event event = history.event(i);
    text += std::to_string(event.process) + " " + std::string(to_string(event.type)) + " " + event.f;
    if (!event.key.is_null()) text += " " + event.key.to_string();
    text += " " + event.value.to_string() + "\n";
  }
  return text;
}

TEST(Records, BecomeEventsInOrderOfTime) {
  const ReadResult read = read_ok(
      R"({"client":1,"call":30,"return":40,"op":"get","key":"x","value":null,"output":"a"}
{"client":0,"call":10,"return":35,"op":"put","key":"x","value":"a","output":null}
{"client":2,"call":50,"return":null,"op":"put","key":"x","value":"b","output":null}
)");
  EXPECT_EQ(read.format, Format::records);
  EXPECT_EQ(told(read.history),
            "0 invoke put \"x\" \"a\"\n1 invoke get \"x\" nil\n0 ok put \"x\" nil\n1 ok get \"x\" \"a\"\n"
            "2 invoke put \"x\" \"b\"\n");
  EXPECT_EQ(read.history.line(0), 2U);
  EXPECT_EQ(read.history.time(3), Instant(Duration(40)));
  EXPECT_EQ(read.history.outcome(2), Outcome::open);
}

TEST(Records, AreTheSameAsJsonListOrTable) {
  const std::string expected =
      "0 invoke write 1\n0 ok write 1\n1 invoke read 0\n1 ok read 0\n0 invoke write 2\n0 info write 2\n";
  const std::vector<std::string> files{
      "start_ms,end_ms,client,op,value,status\n100,140,0,write,1,ok\n200,204,1,read,0,ok\n210,,0,write,2,timeout\n",
      "Run 7;;;;;\n;;;;;\nStart (ms);End (ms);Client;OPERATION;Value;Status\n200,5;204;1;Read;0;OK\n"
      "100;140,25;0;write;1;ok\n210;;0;write;2;Timed out\n",
      "invocation\tcompletion\tprocess\tf\targ\toutcome\n100\t140\t0\twrite\t1\tok\n200\t204\t1\tread\t0\tok\n"
      "210\t\t0\twrite\t2\tinfo\n",
      "\"call\",\"return\",\"thread\",\"method\",\"input\",\"success\"\n\"100\",\"140\",\"0\",\"write\",\"1\","
      "\"true\"\n"
      "\"200\",\"204\",\"1\",\"read\",\"0\",\"true\"\n\"210\",\"\",\"0\",\"write\",\"2\",\"unknown\"\n",
      R"([{"clientId":0,"start":100,"end":140,"f":"write","value":1,"status":"ok"},
          {"clientId":1,"start":200,"end":204,"f":"read","value":0,"status":"ok"},
          {"clientId":0,"start":210,"f":"write","value":2,"status":"timeout"}])",
      "begin,finish,worker,function,v,state\n2026-11-20 02:14:06.100+01:00,2026-11-20 02:14:06.140+01:00,0,write,1,ok\n"
      "2026-11-20 01:14:06.200Z,2026-11-20 02:14:06.204+01:00,1,read,0,ok\n2026-11-20 "
      "02:14:06.210+01:00,,0,write,2,info\n",
      "call,return,client,op,value,ok\n0.1,0.14,0,write,1,true\n0.2,0.204,1,read,0,true\n0.21,,0,write,2,info\n",
  };
  for (const std::string& file : files) {
    const ReadResult read = read_ok(file);
    EXPECT_EQ(told(read.history), expected) << file;
    EXPECT_EQ(read.format, Format::records);
  }
}

TEST(Records, NestedInputsAndOutputsAreUnfolded) {
  const ReadResult read = read_ok(
      R"({"ClientId":0,"Call":1,"Return":2,"Input":{"Op":"put","Key":"k","Value":"a"},"Output":{}}
{"ClientId":0,"Call":3,"Return":4,"Input":{"Op":"get","Key":"k"},"Output":{"Value":"a"}}
{"ClientId":0,"Call":5,"Return":6,"Input":{"Op":"cas","Key":"k","From":1,"To":2},"Output":{"Ok":false}}
)");
  EXPECT_EQ(told(read.history),
            "0 invoke put \"k\" \"a\"\n0 ok put \"k\" nil\n0 invoke get \"k\" nil\n0 ok get \"k\" \"a\"\n"
            "0 invoke cas \"k\" [1 2]\n0 fail cas \"k\" nil\n");
}

TEST(Records, EqualTimesOverlapAlsoWithinOneClientAndThatIsSaid) {
  const ReadResult read = read_ok("call,return,client,op,value\n1,2,0,write,1\n2,3,0,read,1\n2,2,1,read,1\n");
  EXPECT_EQ(told(read.history),
            "0 invoke write 1\n2 invoke read 1\n1 invoke read 1\n0 ok write 1\n1 ok read 1\n2 ok read 1\n");
  EXPECT_NE(find_remark(read, "equal-times"), nullptr);
}

TEST(Records, AClientWhoseOperationsOverlapIsSeveral) {
  const ReadResult read = read_ok("call,return,client,op,value\n1,9,c,write,1\n2,3,c,read,1\n4,5,c,read,1\n");
  EXPECT_EQ(read.history.operation_count(), 3U);
  EXPECT_EQ(find_remark(read, "overlapping-client")->count, 1U);  // two at a time are enough for all three
  const ReadResult nameless = read_ok("call,return,op,value\n1,9,write,1\n2,3,read,1\n");
  EXPECT_NE(find_remark(nameless, "no-clients"), nullptr);
  EXPECT_EQ(nameless.history.operation_count(), 2U);
}

TEST(Records, ASuccessWithoutReturnEndsLastAndAFailureAtOnce) {
  const ReadResult read =
      read_ok("call,return,client,op,value,status\n1,,0,write,1,ok\n2,,1,write,2,fail\n3,4,2,read,1,ok\n");
  EXPECT_EQ(told(read.history),
            "0 invoke write 1\n1 invoke write 2\n1 fail write 2\n2 invoke read 1\n2 ok read 1\n0 ok write 1\n");
}

TEST(Records, CellsAreNumbersWordsListsOrText) {
  const ReadResult read = read_ok(
      "call,return,op,value\n1,2,w,7\n3,4,w,\"7\"\n5,6,w,-1.5\n7,8,w,TRUE\n9,10,w,nil\n11,12,w,\n13,14,w,\"[1,2]\"\n"
      "15,16,w,[1 2]\n17,18,w,\"a, \"\"b\"\"\nc\"\n19,20,w,007\n21,22,w,\"{\"\"a\"\":1}\"\n");
  const std::vector<Value> expected{7,
                                    "7",
                                    -1.5,
                                    true,
                                    {},
                                    {},
                                    Value::list({1, 2}),
                                    Value::list({1, 2}),
                                    "a, \"b\"\nc",
                                    "007",
                                    Value::map({{"a", 1}})};
  for (std::size_t i = 0; i < expected.size(); ++i)
    EXPECT_EQ(read.history.value(static_cast<EventIndex>(2 * i)), expected[i]) << i;
  EXPECT_EQ(read.history.line(18), 12U);  // after the cell with a line break
}

TEST(Records, ColumnsThatAreMissingOrTwiceThereAreRefusedWithTheFieldsThatHelp) {
  const std::string missing = read_error("who,t1,t2,what,arg\nc1,1,2,read,5\nc1,3,4,read,5\n");
  EXPECT_TRUE(holds(missing, "found only who, t1, t2, what, arg"));
  EXPECT_TRUE(holds(missing, "--fields call=COLUMN,return=COLUMN"));
  const ReadOptions named{
      .fields = {{"process", "who"}, {"call", "t1"}, {"return", "t2"}, {"f", "what"}, {"value", "arg"}}};
  EXPECT_EQ(told(read_ok("who,t1,t2,what,arg\n3,1,2,read,5\n", named).history), "3 invoke read 5\n3 ok read 5\n");
  const std::string twice = read_error("call,return,op,value,input\n1,2,read,5,6\n");
  EXPECT_TRUE(holds(twice, "found value, input"));
  EXPECT_TRUE(holds(twice, "--fields value=value"));
  EXPECT_TRUE(holds(read_error("call,return,op\n1,2,read\n", {.fields = {{"f", "verb"}}}), "the column verb"));
}

TEST(Records, WhatMakesNoSenseIsRefusedAtItsLine) {
  EXPECT_TRUE(begins_with(read_error("call,return,op,value\n5,4,read,1\n"), "h:2:1: error: expected a return after"));
  EXPECT_TRUE(
      begins_with(read_error("call,return,op,value\n,4,read,1\n"), "h:2:1: error: expected the time of the call"));
  EXPECT_TRUE(begins_with(read_error("call,return,op,status\n1,4,read,odd\n"), "h:2:10: error: expected ok, fail"));
  EXPECT_TRUE(begins_with(read_error("call,return,op,value\n1,4,w,1,2\n"), "h:2:9: error: expected 4 cells"));
  EXPECT_TRUE(begins_with(read_error("call,return,op,value\n1,4,w,1\n5,6"), "h:3:3: error: expected 4 cells"));
  EXPECT_TRUE(holds(read_error("call;return;op\n987;990;w\n1.234;1.250;w\n"), "separate thousands"));
  EXPECT_TRUE(
      holds(read_error("call,return,op\n1,2,w\n2026-01-01T10:00Z,2026-01-01T10:00Z,w\n"), "like the first one"));
  EXPECT_TRUE(
      holds(read_error("{\"call\":1,\"return\":2,\"op\":3}\n"), "expected the name of the operation as text, found 3"));
}

TEST(Records, TextMustBeUtf8AndIsKeptAsItStands) {
  EXPECT_TRUE(begins_with(read_error("call,return,op,value\n1,2,write,No\xebl\n"), "h:2:13: error: expected UTF-8"));
  const std::string engineer = "\U0001f468\u200d\U0001f527";  // one character, made with a joiner
  EXPECT_EQ(read_ok("call,return,op,value\n1.0E+02,2.5E+02,write," + engineer + "\n").history.value(0),
            Value(engineer));
}

TEST(Records, ATableWithoutHeaderIsNotTakenForOne) {
  EXPECT_TRUE(holds(read_error("1,2,write,5\n3,4,read,5\n"), "expected a header that names the columns"));
}

TEST(Records, ResultsThatOnlySayHowItEndedAreNoAnswers) {
  const ReadResult read = read_ok("call,return,op,value,result\n1,2,write,1,OK\n3,4,read,1,ok\n5,9,write,2,timeout\n");
  EXPECT_EQ(told(read.history),
            "0 invoke write 1\n0 ok write 1\n0 invoke read 1\n0 ok read 1\n0 invoke write 2\n0 info write 2\n");
}

TEST(Records, ATableOfEventsIsReadInItsOrder) {
  const ReadResult read = read_ok(
      "time,type,process,f,value\n10,invoke,0,write,1\n20,ok,0,write,1\n30,invoke,1,cas,\"[1,2]\"\n40,fail,1,cas,\"[1,"
      "2]\"\n");
  EXPECT_EQ(told(read.history), "0 invoke write 1\n0 ok write 1\n1 invoke cas [1 2]\n1 fail cas [1 2]\n");
  EXPECT_EQ(read.history.time(2), Instant(Duration(30)));
}

TEST(Records, HistoriesOfRandomOperationsComeBackInAnyOrderOfRows) {
  int exactly = 0;
  for (std::uint64_t seed = 0; seed < scaled(300U); ++seed) {
    Rng rng(seed);
    const History random = random_history(
        rng, {.functions = {"write", "cas", "txn"}, .keys = rng.chance(0.5), .extras = false, .notes = false});
    History history;
    for (EventIndex i = 0; i < random.size(); ++i) {
      Event event = random.event(i);
      if (event.type == EventType::invoke) event.extra = {};  // errors
      ASSERT_TRUE(history.append(event).ok());
    }
    const auto written = write_history(history, Format::records);
    ASSERT_TRUE(written.ok()) << written.error().to_string();
    const bool exact = written.value().warnings.empty();
    exactly += exact ? 1 : 0;
    std::vector<std::string> lines;
    for (std::size_t at = 0; at < written.value().text.size();) {
      const std::size_t end = written.value().text.find('\n', at) + 1;
      lines.push_back(written.value().text.substr(at, end - at));
      at = end;
    }
    std::string shuffled;
    while (!lines.empty()) {
      const std::size_t pick = rng.below(lines.size());
      shuffled += lines[pick];
      lines.erase(lines.begin() + static_cast<std::ptrdiff_t>(pick));
    }
    for (const std::string& text : {written.value().text, shuffled}) {
      const auto read = read_history(text, {.format = Format::records}, "h");
      ASSERT_TRUE(read.ok()) << "seed " << seed << "\n" << read.error().to_string();
      ASSERT_EQ(read.value().history.size(), history.size()) << "seed " << seed;
      if (exact) {
        ASSERT_EQ(difference(history, read.value().history), "") << "seed " << seed << "\n" << text;
      }
    }
  }
  EXPECT_GT(exactly, scaled(200));
}

TEST(Records, OverlapIsWhatTheTimesSay) {  // against the definition, on random rows
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    Rng rng(seed);
    std::vector<std::pair<std::int64_t, std::int64_t>> spans;
    std::string text = "call,return,client,op,value\n";
    for (int i = 0; i < 12; ++i) {
      const std::int64_t call = rng.between(0, 15);
      spans.emplace_back(call, call + rng.between(0, 6));
      text += std::to_string(call) + "," + std::to_string(spans.back().second) + "," + std::to_string(rng.below(3)) +
              ",write," + std::to_string(i) + "\n";
    }
    const History history = read_ok(text).history;
    ASSERT_EQ(history.operation_count(), 12U);
    for (OperationIndex a = 0; a < 12; ++a) {
      for (OperationIndex b = 0; b < 12; ++b) {
        const auto first = static_cast<std::size_t>(history.value(history.invoked(a)).as_integer());
        const auto second = static_cast<std::size_t>(history.value(history.invoked(b)).as_integer());
        EXPECT_EQ(history.completed(a) < history.invoked(b), spans[first].second < spans[second].first) << text;
      }
    }
  }
}

}  // namespace
}  // namespace faultline
