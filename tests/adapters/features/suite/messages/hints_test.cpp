#include "adapters/features/suite/messages/hints.hpp"

#include <gtest/gtest.h>

#include <faultline/formats.hpp>

#include "adapters/features/suite/messages/meanings.hpp"

namespace faultline::wire {
namespace {

bool has_more_chunks(const char* body) {
  Meanings meanings({});
  const WireMessage message{.name = "/install-snapshot", .body = parse_json(body).value()};
  const FoundFields fields = meanings.fields_of(message);
  const RaftMessage meaning = meanings.interpret(message, fields, std::nullopt);
  EXPECT_TRUE(meaning.is_request(RaftMessage::Kind::snapshot)) << body;
  return !HintFinder().hints_of(message, fields, meaning).is_last_chunk;
}

TEST(Hints, ASnapshotIsWholeUnlessItSaysThatItIsNotTheLastChunk) {
  EXPECT_TRUE(has_more_chunks(R"({"term":2,"offset":0,"done":false})"));
  EXPECT_TRUE(has_more_chunks(R"({"term":2,"chunk":{"is_last":false}})"));
  EXPECT_FALSE(has_more_chunks(R"({"term":2,"offset":512,"done":true})"));
  EXPECT_FALSE(has_more_chunks(R"({"term":2,"compressed":false,"last":0})"));
}

}  // namespace
}  // namespace faultline::wire
