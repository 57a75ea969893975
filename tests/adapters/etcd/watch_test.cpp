// Watch messages as a history has them, and their encoding for gRPC.
#include <gtest/gtest.h>

#include <faultline/etcd/watch.hpp>
#include <faultline/formats.hpp>

#include "adapters/etcd/grpc/messages.hpp"

namespace faultline::etcd {
namespace {

Event watch_poll(std::string_view json) { return {.f = "watch", .value = parse_json(json).value()}; }

// Watches 1 and 2 are created, and 3 is asked for.
WatchStream three_watches() {
  WatchStream stream("p/");
  stream.requests(watch_poll(
      R"({"requests":[{"create":{"watch":1,"key":"a"}},{"create":{"watch":2,"key":"a"}},{"create":{"watch":3,"key":"a"}}]})"));
  for (const std::string id : {"1", "2"})
    stream.receive(R"({"result":{"header":{"revision":"4"},"created":true,"watch_id":")" + id + "\"}}\n");
  stream.complete({});
  return stream;
}

TEST(WatchStream, FragmentsAreJoinedHoweverTheBytesArrive) {
  const std::string bytes =
      R"({"result":{"watch_id":"1","fragment":true,"events":[{"kv":{"key":"cC9h","value":"Ny4uLg==","mod_revision":"5"}}]}})"
      "\n"
      R"({"result":{"watch_id":"1","events":[{"type":"DELETE","kv":{"key":"cC9i","mod_revision":"5"}}]}})"
      "\n";
  WatchStream stream = three_watches();
  for (const char byte : bytes) stream.receive({&byte, 1});
  EXPECT_EQ(stream.complete({}).value, parse_json(R"({"responses":[{"watch":1,"n":1,"events":[
      {"key":"a","value":7,"mod":5,"create":0,"version":0},{"key":"b","mod":5,"deleted":true}]}]})")
                                           .value());
}

TEST(WatchStream, OnlyWatchesThatAreCreatedAndNotBeingCancelledReceive) {
  WatchStream stream = three_watches();
  stream.requests(watch_poll(R"({"requests":[{"cancel":1}]})"));
  stream.receive(R"({"result":{"watch_id":"1","events":[{"kv":{"key":"cC9h","mod_revision":"5"}}]}})"
                 "\n");
  stream.receive(R"({"result":{"header":{"revision":"9"},"watch_id":"-1"}})"
                 "\n");
  EXPECT_EQ(stream.complete({}).value,
            parse_json(R"({"responses":[{"watch":2,"n":1,"progress":9,"requested":true}]})").value());
}

TEST(WatchStream, AnErrorOrGarbageClosesItAndNothingIsDueThen) {
  for (const char* message : {R"({"error":{"code":14,"message":"no leader"}})", "<html>",
                              R"({"result":{"watch_id":"8"}})", R"({"result":{"watch_id":"1","events":[{"kv":7}]}})"}) {
    WatchStream stream = three_watches();
    stream.receive(std::string(message) + "\n");
    const Value value = stream.complete(watch_poll(R"({"due":{"revision":9,"watches":[1]}})")).value;
    EXPECT_TRUE(value.get("closed").is_string()) << message;
    EXPECT_EQ(value.get("responses"), Value::list({})) << message;
  }
}

TEST(WatchStream, SequentialIdsAreTranslatedBothWaysAndAMadeUpRevisionIsDropped) {
  WatchStream stream("p/", WatchStream::Ids::sequential);
  stream.requests(watch_poll(R"({"requests":[{"create":{"watch":70,"key":"a"}},{"create":{"watch":90,"key":"a"}}]})"));
  stream.receive(R"({"result":{"header":{"revision":"300"},"created":true,"watch_id":"1"}})"
                 "\n");
  stream.receive(R"({"result":{"header":{"revision":"4","member_id":"5"},"created":true}})"
                 "\n");
  EXPECT_EQ(stream.complete(watch_poll(R"({"due":{"revision":9,"watches":[70]}})")).value,
            parse_json(R"({"responses":[{"watch":90,"n":0,"created":0},{"watch":70,"n":0,"created":4},
                {"watch":70,"n":1,"due":9}]})")
                .value());
  EXPECT_EQ(stream.requests(watch_poll(R"({"requests":[{"cancel":90}]})")).at(0),
            R"({"cancel_request":{"watch_id":"1"}})");
}

TEST(GrpcMessages, TheChunksOfARangeAreMergedInOrder) {
  const auto chunk = [](std::string_view json) {
    const std::string range = grpc::encode(grpc::method_at("/v3/kv/range")->response, json);
    return std::string{'\x0a', static_cast<char>(range.size())} + range;
  };
  std::vector chunks{chunk(R"({"kvs":[{"key":"YQ=="}]})"), chunk(R"({"kvs":[{"key":"Yg=="}],"count":2})")};
  EXPECT_EQ(grpc::decode_range_stream(chunks).value(),
            R"({"chunks":2,"kvs":[{"key":"YQ=="},{"key":"Yg=="}],"count":"2"})");
  chunks.back().pop_back();
  EXPECT_FALSE(grpc::decode_range_stream(chunks).ok());
}

TEST(GrpcMessages, AComparisonWithZeroKeepsItsFieldAndListsKeepTheirOrder) {
  const grpc::Message& type = grpc::method_at("/v3/kv/txn")->request;
  const std::string encoded = grpc::encode(type, R"({"compare":[{"mod_revision":"0","target":"MOD"},{"version":-1}]})");
  EXPECT_EQ(encoded, std::string("\x0a\x04\x30\x00\x10\x02\x0a\x0b\x20\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", 19));
  EXPECT_EQ(grpc::decode(type, encoded).value(), R"({"compare":[{"target":"2","mod_revision":"0"},{"version":"-1"}]})");
}

TEST(GrpcMessages, AnyBytesGiveJsonOrAnError) {
  int errors = 0, objects = 0;
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    Rng rng(seed);
    std::string bytes(rng.below(10), '\0');
    for (char& byte : bytes)
      byte = static_cast<char>(rng.chance(0.5) ? rng.below(4) : rng.below(12) << 3U | 2 * rng.below(2));
    const auto json = grpc::decode(grpc::method_at(watch_path)->response, bytes);
    ++(json ? objects : errors);
    EXPECT_TRUE(!json || parse_json(json.value()).ok()) << json.value();
  }
  EXPECT_GT(std::min(errors, objects), 300);
}

}  // namespace
}  // namespace faultline::etcd
