// The pure parts of the target maelstrom, and the log of messages.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/raft_invariants.hpp>

#include <unistd.h>

#include "adapters/features/maelstrom/codec.hpp"
#include "adapters/features/maelstrom/figures.hpp"
#include "adapters/features/maelstrom/router/links.hpp"
#include "adapters/features/maelstrom/router/services.hpp"
#include "adapters/live/message_log.hpp"
#include "adapters/run/account/messages.hpp"
#include "adapters/run/record/node_logs.hpp"

namespace faultline::maelstrom {
namespace {

using namespace std::chrono_literals;

Value json(std::string_view text) { return parse_json(text).value(); }

Event after_error(const char* f, int code) {
  return completion_for(find_workload("lin-kv").value(), {.f = f, .key = "r0"},
                        Value::map({{"type", "error"}, {"code", code}}))
      .value();
}

TEST(Codec, OnlyADefiniteErrorFailsAWrite) {
  for (const int code : {1, 10, 11, 12, 14, 20, 21, 22, 30})
    EXPECT_EQ(after_error("write", code).type, EventType::fail) << code;
  for (const int code : {0, 13, 15, 1000}) EXPECT_EQ(after_error("write", code).type, EventType::info) << code;
}

TEST(Codec, AMissingKeyIsAnObservation) {
  EXPECT_EQ(after_error("read", 20).type, EventType::ok);
  EXPECT_EQ(after_error("cas", 20).error(), Value("precondition-failed"));
}

TEST(Codec, DifferentKeysGetDifferentNumbers) {
  std::set<Value> numbers;
  for (const char* key : {"r0", "r2000", "r02000", "probe0", "probe2000"})
    EXPECT_TRUE(
        numbers.insert(request_for(find_workload("lin-kv").value(), {.f = "read", .key = key}).get("key")).second);
}

TEST(Codec, ATransactionMustComeBackWithItsOwnSteps) {
  const auto takes = [](const char* steps) {
    return completion_for(find_workload("txn-list-append").value(), {.f = "txn", .value = json(R"([["r",1,null]])")},
                          Value::map({{"type", "txn_ok"}, {"txn", json(steps)}}))
        .ok();
  };
  EXPECT_TRUE(takes(R"([["r",1,[3]]])"));
  for (const char* steps : {"[]", "7", "[7]", R"([["r",2,[3]]])", R"([["r",1,3]])"})
    EXPECT_FALSE(takes(steps)) << steps;
}

TEST(Codec, APollKeepsKeysThatWereNotRequestedButDoesNotCommitThem) {
  const Event poll{.f = "poll", .value = json(R"([["poll",{"1":0}]])")};
  const Value reply = json(R"({"type":"poll_ok","msgs":{"1":[[0,5]],"2":[[3,6]],"2000000000":[[0,1]]}})");
  const Event completion = completion_for(find_workload("kafka").value(), poll, reply).value();
  EXPECT_EQ(completion.value, json(R"([["poll",{"1":[[0,5]],"2":[[3,6]]}]])"));
  EXPECT_EQ(commit_after(poll, completion).value().value, json(R"({"1":0})"));
}

TEST(Codec, CommittedOffsetsMustBeIntegersByKey) {
  const auto takes = [](const char* offsets) {
    const Value reply = Value::map({{"type", "list_committed_offsets_ok"}, {"offsets", json(offsets)}});
    return completion_for(find_workload("kafka").value(), {.f = "assign"}, reply).ok();
  };
  for (const char* offsets : {"null", "{}", R"({"1":4})"}) EXPECT_TRUE(takes(offsets)) << offsets;
  for (const char* offsets : {"4", "[4]", R"({"1":"4"})"}) EXPECT_FALSE(takes(offsets)) << offsets;
}

TEST(Topology, EachShapeHasItsNeighbours) {
  const auto of_n2 = [](const std::string& shape) {
    const Options options = read_options({"topology=" + shape}).value();
    return options.neighbours(options.node_names(7)).get("n2");
  };
  EXPECT_EQ(of_n2("grid"), Value::list({"n1", "n5"}));
  EXPECT_EQ(of_n2("line"), Value::list({"n1", "n3"}));
  EXPECT_EQ(of_n2("tree"), Value::list({"n0", "n5", "n6"}));
  EXPECT_EQ(of_n2("tree4"), Value::list({"n0"}));
  EXPECT_EQ(of_n2("total").as_list().size(), 6U);
}

// n0 writes 1, 2, 3, …, and the reader reads after each write. Returns how often that was stale, and how often it went back.
std::pair<int, int> stale_and_backward_reads(const char* service, const char* reader) {
  Services services{Rng(1)};
  std::pair counts(0, 0);
  Value last;
  for (int n = 1; n <= 200; ++n) {
    services.answer(service, "n0", Value::map({{"type", "write"}, {"key", 0}, {"value", n}}));
    const Value read = services.answer(service, reader, json(R"({"type":"read","key":0})")).get("value");
    counts.first += read != Value(n) ? 1 : 0;
    counts.second += read < std::exchange(last, read) ? 1 : 0;
  }
  return counts;
}

TEST(Services, EachStoreIsAsWeakAsItsNameAndNoWeaker) {
  EXPECT_EQ(stale_and_backward_reads("lin-kv", "n1"), std::pair(0, 0));
  EXPECT_EQ(stale_and_backward_reads("seq-kv", "n0"), std::pair(0, 0));
  EXPECT_GT(stale_and_backward_reads("seq-kv", "n1").first, 0);
  EXPECT_EQ(stale_and_backward_reads("seq-kv", "n1").second, 0);
  EXPECT_GT(stale_and_backward_reads("lww-kv", "n0").second, 0);
}

TEST(Links, APartitionDropsWhatWasSentBeforeItInItsDirectionOnly) {
  Links links({.mean = 10ms}, Rng(1));
  links.send({.from = "n0", .to = "n1"}, Instant());
  links.send({.from = "n1", .to = "n0"}, Instant());
  EXPECT_FALSE(links.take(Instant(9ms)));
  links.cut({{"n1", {"n0"}}});
  EXPECT_TRUE(links.take(Instant(10ms)).value().is_lost);
  EXPECT_FALSE(links.take(Instant(10ms)).value().is_lost);
}

TEST(Links, AMessageWithAClientAsItsSourceCrossesAPartitionAtOnce) {
  Links links({.mean = 10ms}, Rng(1));
  links.cut({{"n1", {"n0"}}});
  links.send({.from = "n0", .to = "n1", .source = "c3"}, Instant());
  EXPECT_FALSE(links.take(Instant()).value().is_lost);
}

TEST(Links, AClogHoldsABoundedAmountAndReleasesItInOrder) {
  Links links({}, Rng(1));
  links.shape({{{"n0", "n1"}, {.clogs = {live::Clog()}}}}, Instant());
  for (const char* type : {"a", "b", "c"})
    links.send({.from = "n0", .to = "n1", .line = std::string(Links::most_bytes / 2, ' '), .type = type}, Instant());
  EXPECT_FALSE(links.take(Instant(1s)));
  links.shape({}, Instant(2s));
  for (const char* type : {"a", "b"}) EXPECT_EQ(links.take(Instant(2s)).value().type, type);
  EXPECT_EQ(links.overflows(), 1);
}

TEST(Figures, AnElementIsStableAfterTheLastReadWithoutIt) {
  History history;
  const auto perform = [&](Duration at, const char* f, const char* value) {
    for (const EventType type : {EventType::invoke, EventType::ok})
      ASSERT_TRUE(history.append({.type = type, .f = f, .value = json(value), .time = Instant(at)}).ok());
  };
  for (const char* element : {"1", "2", "3"}) perform(1s, "add", element);
  perform(2s, "read", "[1,2,3]");
  perform(5s, "read", "[1]");
  perform(9s, "read", "[1,2]");
  EXPECT_EQ(stable_latencies(history), (std::vector<Duration>{0s, 4s}));
}

TEST(MessageLog, ItKeepsBothEndsOfALongRunAndThePageGetsThoseBeforeItsFinding) {
  namespace fs = std::filesystem;
  using Fate = live::MessageLog::Fate;
  const fs::path directory = fs::temp_directory_path() / ("faultline-messages-" + std::to_string(::getpid()));
  fs::create_directory(directory);
  ASSERT_TRUE(runner::write_run_clock(directory, runner::run_clock({})).ok());
  const auto began = std::chrono::steady_clock::now();
  live::MessageLog log(directory, 8000);
  for (int n = 1; n <= 1000; ++n)
    log.record({"n1", "n2", began + n * 1min, began + n * 1min, n == 2 ? Fate::lost : Fate::delivered, "vote",
                "\"" + std::to_string(n)});
  log.flush();
  std::uintmax_t bytes = 0;
  for (const char* name : live::message_files) bytes += fs::file_size(directory / name);
  EXPECT_LE(bytes, 8000U);
  std::vector<std::string> bodies;
  for (const auto& message :
       runner::messages_around(directory, {.steps = {{.time = Instant()}, {.time = Instant(999min + 30s)}}}))
    bodies.push_back(message.body);
  ASSERT_GE(bodies.size(), 4U);
  EXPECT_EQ((std::vector{bodies[0], bodies[1], bodies[bodies.size() - 2], bodies.back()}),
            (std::vector<std::string>{"\"1", "\"2", "\"998", "\"999"}));
  fs::remove_all(directory);
}

}  // namespace
}  // namespace faultline::maelstrom
