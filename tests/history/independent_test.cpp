// Values that are [key value] are recognised; transactions in JSON need no f; advice about fields works.
#include "support.hpp"

namespace faultline {
namespace {

// Two lines of EDN.
std::string edn_operation(const std::string& f, const std::string& asked, const std::string& answered) {
  return "{:type :invoke :process 0 :f :" + f + " :value " + asked + "}\n{:type :ok :process 0 :f :" + f + " :value " +
         answered + "}\n";
}

TEST(IndependentKeys, AreRecognisedAndReadAsWithTheOption) {
  for (const std::string& text :
       {edn_operation("write", "[:a 1]", "[:a 1]") + edn_operation("read", "[:b nil]", "[:b 2]"),
        edn_operation("write", "[4 1]", "[4 1]") + edn_operation("cas", "[5 [1 2]]", "[5 [1 2]]"),
        edn_operation("add", "[4 1]", "nil") + edn_operation("read", "[4 nil]", "[4 #{1}]") +
            edn_operation("read", "nil", "{4 #{1}}"),
        edn_operation("txn", "[4 [[:r :x nil]]]", "[4 [[:r :x 1]]]")}) {
    const ReadResult read = read_ok(text);
    EXPECT_NE(find_remark(read, "independent"), nullptr) << text;
    EXPECT_EQ(to_jsonl(read.history), to_jsonl(read_ok(text, {.independent = true}).history));
    EXPECT_EQ(read_ok(text, {.fields = {{"key", "key"}}}).history.keys().size(), 1U) << text;
  }
}

TEST(IndependentKeys, OtherPairsStayValues) {
  for (const std::string& text : {edn_operation("write", "[1 2]", "[1 2]") + edn_operation("read", "nil", "[1 2]"),
                                  edn_operation("cas", "[1 2]", "[1 2]"), edn_operation("cas", "[[1 2] [3 4]]", "nil"),
                                  edn_operation("txn", "[[:r :x nil] [:w :x 1]]", "[[:r :x nil] [:w :x 1]]")})
    EXPECT_EQ(read_ok(text).history.keys().size(), 1U) << text;
}

TEST(IndependentKeys, AMixtureIsReadAsPlainValuesWithARemarkThatNamesTheLine) {
  const ReadResult read =
      read_ok(edn_operation("read", "[4 nil]", "[4 1]") + edn_operation("read", "[4 nil]", "[5 1]"));
  EXPECT_EQ(read.history.keys().size(), 1U);
  ASSERT_NE(find_remark(read, "mixed-pairs"), nullptr);
  EXPECT_TRUE(holds(find_remark(read, "mixed-pairs")->text, "line 4"));
}

TEST(JsonEvents, OnlyTransactionsNeedNoF) {
  const History history = read_ok(R"({"type":"invoke","process":0,"value":[["w",1,2]]})"
                                  "\n"
                                  R"({"type":"info","process":0})"
                                  "\n")
                              .history;
  EXPECT_EQ(history.operation(0).f, "txn");
  EXPECT_TRUE(holds(read_error(R"({"type":"invoke","process":0,"value":[1,2]})"), R"(the field "f")"));
}

TEST(JsonEvents, AdviceAboutFieldsWorksOrSaysWhatIsLeftToFillIn) {
  const std::string line = R"({"action":"invoke","worker":0,"cmd":"read"})";
  EXPECT_TRUE(holds(read_error(line), "--fields type=action,process=worker,f=cmd"));
  EXPECT_EQ(read_ok(line, {.fields = {{"type", "action"}, {"process", "worker"}, {"f", "cmd"}}}).history.size(), 1U);
  EXPECT_TRUE(holds(read_error(R"({"kind":"begin","worker":0,"cmd":"read"})"),
                    "start from --fields type=kind,invoke=begin,ok=WORD,process=worker,f=cmd and fill in"));
  EXPECT_TRUE(
      holds(read_error(R"({"type":"invoke","process":0,"op":3})"), "start from --fields f=op,f.NAME=3 and fill in"));
}

TEST(JsonValues, ASyntaxErrorHasItsLineAndNoAdviceAboutHistories) {
  const Error error = parse_json("{\"a\": [1,\n 2,\n x]}").error();
  EXPECT_EQ(error.line, 3U);
  EXPECT_EQ(error.remedy, "");
}

TEST(EtcdReports, AreReadAsOperationsOnSingleKeys) {
  const auto operation = [](int call, const std::string& input, const std::string& output) {
    return R"({"ClientId":3,"Call":)" + std::to_string(call) + R"(,"Return":)" + std::to_string(call + 5) +
           R"(,"Input":)" + input + R"(,"Output":)" + output + "}\n";
  };
  const std::string txn =
      R"({"Type":"txn","Txn":{"OperationsOnSuccess":[{"Type":"put-operation","Put":{"Key":"a","Value":{"Value":"v"}}}],)"
      R"("OperationsOnFailure":[{"Type":"delete-operation","Delete":{"Key":"b"}}]}})";
  const History history =
      read_ok(operation(10, txn, R"({"Txn":{"Failure":true,"Results":[{}]}})") +
              operation(20, R"({"Type":"range","Range":{"Start":"a","Revision":2}})", R"({"Range":{}})") +
              operation(30, R"({"Type":"range","Range":{"Start":"a","End":"z"}})",
                        R"({"Range":{"KVs":[{"Key":"c","Value":{"Hash":77}}]}})") +
              operation(40, txn, R"({"Error":"context deadline exceeded"})"))
          .history;
  std::string told;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation one = history.operation(o);
    told += one.f + " " + std::string(one.key.as_text()) +
            (one.is_open() ? " open; " : " " + one.output.to_string() + "; ");
  }
  EXPECT_EQ(told, "delete b nil; get c 77; put a open; delete b open; ");
}

}  // namespace
}  // namespace faultline
