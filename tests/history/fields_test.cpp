// Fields under other names, fields that nobody reads, and keys that differ in their type alone.
#include "support.hpp"

namespace faultline {
namespace {

std::string line_with(std::string_view fields) { return "{" + std::string(fields) + "}\n"; }

const std::string elsewhere = line_with(R"("type":"invoke","process":0,"f":"write","arg":1)") +
                              line_with(R"("type":"ok","process":0,"f":"write")") +
                              line_with(R"("type":"invoke","process":1,"f":"read")") +
                              line_with(R"("type":"ok","process":1,"f":"read","ret":0)");

TEST(Fields, ThatHoldTheValuesUnderOtherNamesAreNamedAndRefused) {
  const std::string error = read_error(elsewhere);
  EXPECT_TRUE(holds(error, "h:1: error: expected the value of operations in \"value\""));
  EXPECT_TRUE(holds(error, "--fields value=arg,result=ret;"));
  const ReadResult read = read_ok(elsewhere, {.fields = {{"value", "arg"}, {"result", "ret"}}});
  EXPECT_EQ(read.history.value(0), Value(1));
  EXPECT_EQ(read.history.value(3), Value(0));
  EXPECT_EQ(find_remark(read, "unread-fields"), nullptr);
  EXPECT_TRUE(read_ok(elsewhere, {.fields = {{"value", "value"}, {"result", "value"}}}).history.value(0).is_null());
}

TEST(Fields, OfResultsAloneAreMissedToo) {
  const std::string results = line_with(R"("type":"invoke","process":0,"f":"write","value":1)") +
                              line_with(R"("type":"ok","process":0,"f":"write","value":1)") +
                              line_with(R"("type":"invoke","process":1,"f":"read","value":null)") +
                              line_with(R"("type":"ok","process":1,"f":"read","value":null,"output":0)");
  EXPECT_TRUE(holds(read_error(results), "h:4: error"));
  EXPECT_TRUE(holds(read_error(results), "--fields result=output;"));
  // One read that answers where it should shows that the field means something else.
  EXPECT_NE(find_remark(read_ok(results + line_with(R"("type":"invoke","process":1,"f":"read")") +
                                line_with(R"("type":"ok","process":1,"f":"read","value":1)")),
                        "unread-fields"),
            nullptr);
}

TEST(Fields, ThatHoldTheKeyOrTheValueUnderAnUnknownNameAreRefused) {
  const std::string keyed = line_with(R"("type":"invoke","process":0,"f":"write","value":1,"k":"a")") +
                            line_with(R"("type":"ok","process":0,"f":"write","value":1,"k":"a")");
  EXPECT_TRUE(
      holds(read_error(keyed), "expected the key of operations in \"key\", found none there, but the field \"k\""));
  EXPECT_EQ(read_ok(keyed, {.fields = {{"key", "k"}}}).history.key(0), Value("a"));
  const std::string odd = line_with(R"("type":"invoke","process":0,"f":"write","blob":1)");
  EXPECT_TRUE(holds(read_error(odd), "\"blob\""));
}

TEST(Fields, ThatEveryEventNeedsMayHaveOtherNames) {
  const std::string other = line_with(R"("event":"invoke","client":"c1","op":"write","arg":5)");
  EXPECT_TRUE(holds(read_error(other), "--fields type=event,process=client,f=op,value=arg"));
  const ReadResult read =
      read_ok(other, {.fields = {{"type", "event"}, {"process", "client"}, {"f", "op"}, {"value", "arg"}}});
  EXPECT_EQ(read.history.operation(0).f, "write");
  EXPECT_EQ(read.history.operation(0).input, Value(5));
  EXPECT_TRUE(holds(read_error("{:type :invoke :client 0 :f :read}"), "--fields process=client"));
}

TEST(Fields, ThatNobodyReadsAreListedOnceAndTravelAlong) {
  const std::string event = R"("type":"info","process":0,"f":"write","value":1,"latency":3,"node":"n1","error":"x")";
  const ReadResult read =
      read_ok(line_with(R"("type":"invoke","process":0,"f":"write","value":1,"region":"eu")") + line_with(event));
  const Remark* remark = find_remark(read, "unread-fields");
  ASSERT_NE(remark, nullptr);
  EXPECT_EQ(remark->count, 2U);
  EXPECT_TRUE(begins_with(remark->text, "\"region\", \"latency\""));
  EXPECT_EQ(read.history.extra(1).get("latency"), Value(3));
  const std::string usual =
      R"({"index":0,"time":1,"type":"invoke","process":0,"f":"write","value":1,"node":"n1","version":3,"member_id":"a","raft_term":2})";
  EXPECT_EQ(find_remark(read_ok(usual + "\n"), "unread-fields"), nullptr);
}

TEST(Fields, ThatLookLikeATimeAndRunBackwardsAreRefused) {
  const std::string text = line_with(R"("type":"invoke","process":0,"f":"read","ts":5)") +
                           line_with(R"("type":"invoke","process":1,"f":"read","ts":3)");
  EXPECT_TRUE(
      holds(read_error(text), "h:2: error: expected events in the order of time, found \"ts\" running backwards"));
  EXPECT_EQ(read_ok(text, {.fields = {{"time", "ts"}}}).history.process(0), 1);
  EXPECT_EQ(read_ok(text, {.order = LineOrder::lines}).history.process(0), 0);
}

TEST(Keys, ThatDifferInTheirTypeAloneAreNamed) {
  const auto keyed = [](std::string_view a, std::string_view b) {
    return line_with(R"("type":"invoke","process":0,"f":"read","key":)" + std::string(a)) +
           line_with(R"("type":"invoke","process":1,"f":"read","key":)" + std::string(b));
  };
  const ReadResult twins = read_ok(keyed("1", "\"1\""));
  ASSERT_NE(find_remark(twins, "twin-keys"), nullptr);
  EXPECT_TRUE(begins_with(find_remark(twins, "twin-keys")->text, "keys 1 and \"1\" are two keys"));
  EXPECT_NE(find_remark(read_ok(keyed("{\"$keyword\":\"a\"}", "\"a\"")), "twin-keys"), nullptr);
  EXPECT_NE(find_remark(read_ok(keyed("1.0", "1")), "twin-keys"), nullptr);
  EXPECT_EQ(find_remark(read_ok(keyed("1", "\"2\"")), "twin-keys"), nullptr);
}

TEST(Times, MayBeDatesOrSecondsAndDecideTheOrder) {
  const ReadResult read =
      read_ok(line_with(R"("type":"invoke","process":0,"f":"read","time":"2026-11-20T02:14:06.5Z")") +
              line_with(R"("type":"ok","process":0,"f":"read","time":"2026-11-20T02:14:07Z")") +
              line_with(R"("type":"invoke","process":1,"f":"read","time":"2026-11-20T03:14:06+01:00")"));
  EXPECT_EQ(read.history.process(0), 1);
  EXPECT_EQ(read.history.time(0), Instant{});
  EXPECT_EQ(read.history.time(1), Instant(std::chrono::milliseconds(500)));
  EXPECT_EQ(read_ok("{:type :invoke :process 0 :f :read :time 1.5}").history.time(0),
            Instant(std::chrono::milliseconds(1500)));
}

}  // namespace
}  // namespace faultline
