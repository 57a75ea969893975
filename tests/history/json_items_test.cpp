// JSON events that do not stand one to a line.
#include <faultline/rng.hpp>

#include "random_values.hpp"
#include "support.hpp"

namespace faultline {
namespace {

const std::string first_event = R"({"type":"invoke","process":0,"f":"write","value":[{"a":"]}"}]})";
const std::string second_event = R"({"type":"ok","process":0,"f":"write","value":[{"a":"]}"}]})";

TEST(JsonLists, AreReadInEveryLayout) {
  const History expected = read_ok(first_event + "\n" + second_event + "\n").history;
  for (const std::string& text :
       {"[" + first_event + "," + second_event + "]", first_event + ",\n" + second_event + "\n",
        "[\n  " + first_event + ",\n  " + second_event + "\n]\n",
        R"({"history":[)" + first_event + "," + second_event + "]}",
        R"({"seed":7,"events":[)" + first_event + "," + second_event + R"(],"x":{}})",
        "[" + first_event + "]\n[" + second_event + "]",
        "{\n\"type\":\"invoke\",\"process\":0,\n\"f\":\"write\",\"value\":[{\"a\":\"]}\"}]}\n" + second_event}) {
    const ReadResult read = read_ok(text);
    EXPECT_EQ(difference(expected, read.history), "") << text;
    EXPECT_EQ(read.format, Format::jsonl);
  }
  EXPECT_NE(find_remark(read_ok(R"({"seed":7,"events":[)" + first_event + "]}"), "beside-the-list"), nullptr);
  EXPECT_EQ(find_remark(read_ok(R"({"events":[)" + first_event + "]}"), "beside-the-list"), nullptr);
}

TEST(JsonLists, ErrorsNameLineAndColumnOfTheFile) {
  EXPECT_TRUE(begins_with(read_error("[" + first_event + ",\n  {\"type\":\"okay\",\"process\":0,\"f\":\"r\"}]"),
                          "h:2:11: error: expected a type"));
  EXPECT_TRUE(
      begins_with(read_error("[" + first_event + ", " + R"({"type":"ok","process":4,"f":"r"}])"),
                  "h:1:" + std::to_string(first_event.size() + 4) + ": error: expected an invocation of process 4"));
  EXPECT_TRUE(begins_with(read_error("[" + first_event + ",\n7]"), "h:2:1: error: expected a JSON object, found '7]'"));
}

TEST(JsonLists, EveryCutIsAnError) {
  const std::string whole = "[" + first_event + ",\n" + second_event + "]";
  for (std::size_t size = 3; size < whole.size(); ++size) {
    EXPECT_TRUE(holds(read_error(whole.substr(0, size)), "error: expected ")) << size;
  }
}

TEST(JsonLists, LongOnesStream) {
  History history;
  std::string list = "{\"history\": [";
  for (int i = 0; i < 20'000; ++i) {
    const Event event{.type = EventType::info, .process = -1, .f = "x", .value = Value(std::string(i % 90, '"'))};
    ASSERT_TRUE(history.append(event).ok());
    std::string line = native_line(static_cast<EventIndex>(i), event);
    line.pop_back();
    list += (i == 0 ? "" : i % 3 == 0 ? ",\n" : ", ") + line;
  }
  EXPECT_EQ(difference(history, read_ok(list + "]}").history), "");
}

}  // namespace
}  // namespace faultline
