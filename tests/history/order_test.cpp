// Which came first: logs of several recorders in one file, or in several.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>

#include "random_values.hpp"
#include "support.hpp"

namespace faultline {
namespace {

std::string event(int time, std::string_view type, int process, std::string_view f, std::string_view value) {
  return R"({"type":")" + std::string(type) + R"(","process":)" + std::to_string(process) + R"(,"f":")" +
         std::string(f) + R"(","value":)" + std::string(value) + (time < 0 ? "" : ",\"time\":" + std::to_string(time)) +
         "}\n";
}

std::vector<std::string> shape(const History& history) {
  std::vector<std::string> events;
  for (EventIndex i = 0; i < history.size(); ++i)
    events.push_back(std::string(to_string(history.type(i))) + std::to_string(history.process(i)));
  return events;
}

const std::string writer = event(10, "invoke", 0, "write", "1") + event(20, "ok", 0, "write", "1") +
                           event(50, "invoke", 0, "write", "2") + event(60, "ok", 0, "write", "2");
const std::string reader = event(30, "invoke", 1, "read", "null") + event(40, "ok", 1, "read", "1");

TEST(Order, OfLogsOneAfterTheOtherIsThatOfTimesAndSaid) {
  const ReadResult read = read_ok(writer + reader);
  EXPECT_EQ(shape(read.history), (std::vector<std::string>{"invoke0", "ok0", "invoke1", "ok1", "invoke0", "ok0"}));
  EXPECT_EQ(read.history.line(2), 5U);
  const Remark* remark = find_remark(read, "ordered-by-time");
  ASSERT_NE(remark, nullptr);
  EXPECT_TRUE(holds(remark->text, "line 5 is earlier than the one before it"));
  EXPECT_EQ(find_remark(read, "time-backwards"), nullptr);
}

TEST(Order, IsThatOfLinesWhereTheyAreInOrderOrSaidToBe) {
  EXPECT_EQ(find_remark(read_ok(writer), "ordered-by-time"), nullptr);
  const std::vector<std::string> lines{"invoke0", "ok0", "invoke0", "ok0", "invoke1", "ok1"};
  const ReadResult asked = read_ok(writer + reader, {.order = LineOrder::lines});
  EXPECT_EQ(shape(asked.history), lines);
  EXPECT_NE(find_remark(asked, "time-backwards"), nullptr);
  std::string numbered;
  int index = 0;
  for (const char c : writer + reader) {
    numbered += c;
    if (c == '{') numbered += "\"index\":" + std::to_string(index++) + ",";
  }
  EXPECT_EQ(shape(read_ok(numbered).history), lines);
}

TEST(Order, IsRefusedWhereTimesDoNotTellIt) {
  const std::string jumps = event(10, "invoke", 0, "write", "1") + event(5, "ok", 0, "write", "1");
  EXPECT_TRUE(holds(read_error(jumps), "h:2: error: expected the times of process 0 to increase"));
  EXPECT_TRUE(holds(read_error(jumps), "--order lines"));
  EXPECT_TRUE(holds(read_error(writer + event(-1, "invoke", 2, "read", "null") + reader),
                    "h:5: error: expected a time, found none"));
}

TEST(Order, OfEqualTimesLetsOperationsOverlap) {
  const std::string late = event(20, "invoke", 1, "read", "null") + event(30, "ok", 1, "read", "null");
  EXPECT_EQ(shape(read_ok(writer + late).history),
            (std::vector<std::string>{"invoke0", "invoke1", "ok0", "ok1", "invoke0", "ok0"}));
  // A client that ends one operation and begins another at the same time does so before the others end theirs.
  const std::string busy = event(5, "invoke", 0, "a", "1") + event(7, "ok", 0, "a", "1") +
                           event(7, "invoke", 0, "b", "1") + event(9, "ok", 0, "b", "1");
  const ReadResult read = read_ok(busy + event(6, "invoke", 1, "c", "1") + event(7, "ok", 1, "c", "1"));
  EXPECT_EQ(shape(read.history), (std::vector<std::string>{"invoke0", "invoke1", "ok0", "invoke0", "ok1", "ok0"}));
  EXPECT_EQ(find_remark(read, "undecided-times"), nullptr);
  const std::string other = event(6, "invoke", 1, "c", "1") + event(7, "ok", 1, "c", "1") +
                            event(7, "invoke", 1, "d", "1") + event(8, "ok", 1, "d", "1");
  EXPECT_NE(find_remark(read_ok(busy + other), "undecided-times"), nullptr);
}

TEST(Order, ByTimeAlsoSortsLinesThatAreInNoOrderAtAll) {
  const std::string text = event(20, "ok", 0, "write", "1") + event(30, "invoke", 1, "read", "null") +
                           event(10, "invoke", 0, "write", "1") + event(40, "ok", 1, "read", "1");
  EXPECT_TRUE(holds(read_error(text), "--order time"));
  EXPECT_EQ(shape(read_ok(text, {.order = LineOrder::time}).history),
            (std::vector<std::string>{"invoke0", "ok0", "invoke1", "ok1"}));
  EXPECT_TRUE(holds(read_error(event(-1, "invoke", 0, "read", "null"), {.order = LineOrder::time}),
                    "expected a time, found none"));
}

TEST(Order, ByTimeIsNotAdvisedWhereItDoesNotHelp) {
  const std::string error = read_error(writer + event(70, "ok", 0, "write", "3"));
  EXPECT_TRUE(holds(error, "h:5:1: error"));
  EXPECT_EQ(error.find("--order"), std::string::npos) << error;
}

// The dumb twin: the history as it happened.
TEST(Order, OfWholeClientsLogsInAnySequenceIsTheOneTheyHappenedIn) {
  for (std::uint64_t seed = 0; seed < 300; ++seed) {
    Rng rng(seed);
    const History history = random_history(rng, {.times = false, .extras = false, .notes = false});
    std::map<Process, std::string> logs;
    std::string in_order;
    for (EventIndex i = 0; i < history.size(); ++i) {
      Event event = history.event(i);
      event.time = Instant(Duration(1000 + 7 * i));
      std::string line = native_line(i, event);
      line.replace(1, line.find(','), "");  // without its index
      logs[event.process] += line;
      in_order += line;
    }
    std::vector<std::string> parts;
    for (const auto& [process, log] : logs) parts.push_back(log);
    for (std::size_t i = parts.size(); i > 1; --i) std::swap(parts[i - 1], parts[rng.below(i)]);
    std::string shuffled;
    for (const std::string& part : parts) shuffled += part;
    ASSERT_EQ(difference(read_ok(in_order).history, read_ok(shuffled).history), "") << "seed " << seed;
  }
}

class Files {
 public:
  Files() {
    std::string name = (std::filesystem::temp_directory_path() / "faultline-order-XXXXXX").string();
    EXPECT_NE(::mkdtemp(name.data()), nullptr);
    folder_ = name;
  }
  ~Files() { std::filesystem::remove_all(folder_); }
  Files(const Files&) = delete;
  Files& operator=(const Files&) = delete;
  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(folder_ / name) << text;
    return (folder_ / name).string();
  }

 private:
  std::filesystem::path folder_;
};

TEST(Together, FilesAreOneHistoryInWhichNumbersAreOfTheirFile) {
  const Files files;
  const std::string a = files.write("a.jsonl", writer);
  const std::string b =
      files.write("b.jsonl", event(15, "invoke", 0, "read", "null") + event(55, "ok", 0, "read", "1") +
                                 event(56, "invoke", 4, "read", "null"));
  const std::vector<std::string> paths{a, b};
  const auto read = read_history_files(paths);
  ASSERT_TRUE(read.ok()) << read.error().to_string();
  const History& h = read.value().history;
  ASSERT_EQ(h.size(), 7U);
  EXPECT_EQ(h.operation_count(), 4U);
  EXPECT_EQ(h.process(0), 0);
  EXPECT_NE(h.process(1), 0);
  EXPECT_EQ(h.extra(1).get("process"), Value("0 in " + b));
  EXPECT_EQ(h.process(5), 4);
  EXPECT_NE(find_remark(read.value(), "ordered-by-time"), nullptr);
}

TEST(Together, ANameIsTheSameClientInEveryFileAndTimesAreNeeded) {
  const Files files;
  const std::string a = files.write("a.edn", "{:type :invoke :process :x :f :read :time 1}");
  const std::string b = files.write("b.edn", "{:type :ok :process :x :f :read :time 2 :value 3}");
  const auto read = read_history_files(std::vector<std::string>{a, b});
  ASSERT_TRUE(read.ok()) << read.error().to_string();
  EXPECT_EQ(read.value().history.operation(0).output, Value(3));
  const std::string c = files.write("c.edn", "{:type :invoke :process 1 :f :read}");
  const auto without = read_history_files(std::vector<std::string>{a, b, c});
  ASSERT_FALSE(without.ok());
  EXPECT_TRUE(holds(without.error().to_string(), "expected a time, found none"));
}

}  // namespace
}  // namespace faultline
