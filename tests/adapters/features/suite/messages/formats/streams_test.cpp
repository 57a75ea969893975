#include "adapters/features/suite/messages/formats/reader.hpp"
#include "history/unicode.hpp"
#include "reading.hpp"

namespace faultline::wire::captures {
namespace {

TEST(Recognition, TlsAndUnknownBytesGiveOneProblem) {
  EXPECT_EQ(read_forth("\x16\x03\x01\x00\xf0\x01"s), "problem: the connection is encrypted with TLS\n");
  for (const char* bytes : {"VOTE 1\n", "1 vote 3\n", "\x01\x81\xa5SeqNo\x01"}) {
    const auto formats = demo_formats();
    const auto decoder = formats->new_connection();
    EXPECT_TRUE(has(transcript(*decoder, {{true, bytes}}), "[messages] decoder"));
    EXPECT_EQ(transcript(*decoder, {{true, bytes}, {false, "{}"}}), "");
    EXPECT_EQ(decoder->format(), "");
  }
}

TEST(ByteStrings, DifferentBytesGiveDifferentValidText) {
  using formats::text_of_bytes;
  EXPECT_NE(text_of_bytes("\xff"), text_of_bytes("\\xff"));
  const std::string start = "a" + repeated("é", 5000);
  EXPECT_NE(text_of_bytes(start + "a"), text_of_bytes(start + "b"));
  EXPECT_TRUE(is_utf8(text_of_bytes(start)));
  EXPECT_LT(text_of_bytes(start).size(), 300U);
}

TEST(Json, AValueNeedsNoSeparator) {
  EXPECT_EQ(read_forth("{\"a\":\"\\\\\"}\r\n[1]{}"), "> {\"a\":\"\\\\\"}\n> [1]\n> {}\n");
  EXPECT_EQ(read_forth("{}"), "> {}\n");
}

TEST(Json, OtherBytesBetweenValuesAreAProblem) { EXPECT_TRUE(has(read_forth("{}\nOK\n"), "> {}\nproblem")); }

TEST(Json, AnIntegerBeyond64BitsBecomesText) {
  EXPECT_EQ(read_forth("[123456789012345678901234,1]"), "> [\"123456789012345678901234\",1]\n");
}

TEST(Json, NoLengthIsTakenForAnotherFormat) {
  const auto formats = demo_formats();
  for (std::size_t size = 2; size < 1100; ++size) {
    for (std::string length : {big_endian(size, 4), big_endian(size, 8)}) {
      for (int order = 0; order < 2; ++order, std::ranges::reverse(length)) {
        const std::string frame = length + "{" + std::string(size - 2, ' ') + "}";
        ASSERT_EQ(transcript(*formats->new_connection(), {{true, frame}, {false, frame}}), "> {}\n< {}\n") << size;
      }
    }
  }
}

TEST(JsonRpc, RepliesAreNotPairedByAnAmbiguousId) {
  const std::string request = R"({"method":"vote","params":{},"id":1})";
  EXPECT_TRUE(has(read_all({{true, request + request}, {false, R"({"id":1,"result":{}})"}}), "the same id"));
}

std::string posted(const std::string& body) {
  return fmt::format("POST /a HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", body.size(), body);
}

TEST(JsonRpc, OverHttpTheMethodIsPartOfTheName) {
  EXPECT_EQ(read_all({{true, posted(R"({"method":"vote","params":[7],"id":"x"})")},
                      {false, "HTTP/1.0 200 OK\r\n\r\n{\"id\":\"x\",\"result\":8}"}}),
            "> request 1 POST /a vote 7\n< reply 1 POST /a vote 8\n");
}

TEST(Http, JsonIsReturnedBeforeTheBodyEnds) {
  EXPECT_EQ(read_all({{true, "POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1;x=y\r\n[\r\n3\r\n1]"},
                      {false, "HTTP/1.0 409 Conflict\r\n\r\n[2]"}}),
            "> request 1 POST /a [1]\n< reply 1 POST /a error [2]\n");
}

TEST(Http, AnotherBodyIsNullAndNoProblem) {
  EXPECT_EQ(read_all({{true, posted("hello")}, {false, "HTTP/1.0 500 Error\r\n\r\n[n1] stopped"}}),
            "> request 1 POST /a null\n< reply 1 POST /a error null\n");
}

TEST(Http, AnUnreadableBodyIsAProblemAndTheNextIsRead) {
  EXPECT_TRUE(has(read_forth(posted("{\"a\":") + posted("{}")), "> request 2 POST /a {}\nproblem"));
  EXPECT_TRUE(has(read_forth("PUT / HTTP/1.1\r\nContent-Encoding: gzip\r\nContent-Length: 1\r\n\r\nx"), "compressed"));
  EXPECT_TRUE(has(read_all({{true, posted("")}, {false, "HTTP/1.1 101 Switching\r\n\r\n"}}), "another protocol"));
}

TEST(Limits, NestingIsBounded) {
  EXPECT_FALSE(has(read_forth(repeated("[", 64) + repeated("]", 64)), "problem"));
  EXPECT_TRUE(has(read_forth(repeated("[", 65)), "nested more than 64"));
  const std::string slice_of_itself = "\x09\x7f\x02\x01\x00\x01\xff\x80\x00\x00"s;
  EXPECT_TRUE(has(read_forth(slice_of_itself + "\x67\xff\x80\x00"s + repeated("\x01", 100)), "nested more than 64"));
}

TEST(Limits, AnAnnouncedSizeIsRefusedAtOnce) {
  EXPECT_TRUE(has(read_forth("\0\0\0\2{}\x7f\0\0\0"s), "larger than 16 MiB"));
  EXPECT_TRUE(has(read_forth("\0\x81\xa1k\xdb\x7f\0\0\0"s), "larger than 16 MiB"));
}

// If any of these were scanned again for each piece, the test would not end.
TEST(Limits, AnEndlessMessageInSmallPiecesReachesItsLimit) {
  for (const std::string& start : {"[\""s, "GET /"s, "\0\x81\xa1k\xdd\0\xff\0\0"s}) {
    const Capture capture{{true, start + std::string(largest_message, '\xbf')}};
    EXPECT_TRUE(has(transcript(*demo_formats()->new_connection(), capture, 100), "is larger than"));
  }
}

TEST(Limits, OpenCallsAreBounded) {
  EXPECT_TRUE(
      has(read_whole({{true, repeated("GET / HTTP/1.1\r\n\r\n", formats::most_open_calls + 1)}}), "open calls"));
}

TEST(Limits, GobTypesAndZeroFieldsAreBounded) {
  const auto frame = [](const std::string& bytes) { return "\xfe" + big_endian(bytes.size(), 2) + bytes; };
  const std::string wide_struct = "\x03\x01\x00\x01\xfe\x10\x00"s + repeated("\x02\x04\x00"s, 4096) + "\0\0"s;
  const std::string types = frame("\x7f" + wide_struct) + frame("\xff\x81\x02\x02\xff\x80\0\0"s);
  EXPECT_TRUE(has(read_forth(types + frame("\xff\x82\x00\x64"s + std::string(100, '\0'))), "too many values"));
  EXPECT_TRUE(has(read_forth(types + frame("\xff\x83" + wide_struct)), "too many types"));
}

}  // namespace
}  // namespace faultline::wire::captures
