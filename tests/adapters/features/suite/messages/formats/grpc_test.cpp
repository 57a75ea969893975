#include <unistd.h>

#include "adapters/features/suite/messages/formats/grpc/protobuf.hpp"
#include "reading.hpp"

namespace faultline::wire::captures {
namespace {

enum Http2Frame : std::uint8_t { data_frame = 0, headers_frame = 1, reset_frame = 3, continuation_frame = 9 };
enum Http2Flag : std::uint8_t { no_flag = 0, end_headers = 4, padded = 8 };

std::string http2_frame(Http2Frame type, Http2Flag flag, const std::string& content) {
  return big_endian(content.size(), 3) + big_endian(type, 1) + big_endian(flag, 1) + big_endian(1, 4) + content;
}

std::string grpc_start(const std::string& path) {
  return "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + http2_frame(headers_frame, no_flag, "\x04" + big_endian(path.size(), 1)) +
         http2_frame(continuation_frame, end_headers, path);
}

std::string grpc_data(const std::string& message) {
  return http2_frame(data_frame, padded, "\2" + big_endian(message.size(), 5) + message + "\0\0"s);
}

TEST(Grpc, AnUnknownMethodAsksForItsProtoFile) {
  EXPECT_TRUE(has(read_forth(grpc_start("/a.B/C") + grpc_data("")), "name the .proto file in [messages] proto"));
  EXPECT_FALSE(has(read_forth(grpc_start("/grpc.health.v1.Health/Check") + grpc_data("")), "problem"));
}

TEST(Grpc, TheJsonCodecNeedsNoProtoFile) {
  EXPECT_EQ(read_forth(grpc_start("/a.B/C") + grpc_data("{}")), "> request 1 a.B/C {}\n");
}

TEST(Grpc, AReplyThatCrossesTheCancellationIsRead) {
  const std::string cancelled =
      grpc_start("/demo.Raft/Append") + grpc_data("") + http2_frame(reset_frame, no_flag, big_endian(8, 4));
  EXPECT_TRUE(has(read_all({{true, cancelled}, {false, grpc_data("")}}), "< reply 1 demo.Raft/Append {"));
}

TEST(Grpc, CompressionAndAnotherSchemaAreProblems) {
  const std::string start = grpc_start("/demo.Raft/Append");
  EXPECT_TRUE(has(read_forth(start + http2_frame(data_frame, no_flag, "\1\0\0\0\1x"s)), "compressed"));
  EXPECT_TRUE(has(read_forth(start + grpc_data("\x0a\x01x")), "the field term is not sent with its declared type"));
}

class ProtoFiles : public testing::Test {
 protected:
  void SetUp() override { create_directories(directory_ / "api"); }
  void TearDown() override { remove_all(directory_); }

  std::filesystem::path write(const std::string& name, const std::string& text) {
    std::ofstream(directory_ / name) << text;
    return directory_ / name;
  }

  // The bytes as a message of the type p.M, or the error.
  std::string decoded(const std::string& text, const std::string& bytes = "") {
    const auto schema = formats::load_protos({write("api/a.proto", text)});
    return schema ? to_json(formats::protobuf_value(*schema.value().types.at(".p.M"), bytes))
                  : schema.error().to_string();
  }

 private:
  std::filesystem::path directory_ = testing::TempDir() + "protos-" + std::to_string(::getpid());
};

TEST_F(ProtoFiles, OnlyFieldsWithoutPresenceAreFilledIn) {
  EXPECT_EQ(decoded(R"(package p; enum E { option allow_alias = true; NONE = 0; ZERO = 0; }
    message M { E a = 1; optional int32 b = 2; oneof c { bool d = 3; } M e = 4; map<int32, E> f = 5; })"),
            R"({"a":"NONE","f":{}})");
}

TEST_F(ProtoFiles, NumbersKeepTheirSignsPackedOrNot) {
  EXPECT_EQ(decoded("package p; message M { repeated sint64 a = 1; int32 b = 0x2; sfixed32 c = 3; float d = 4; }",
                    "\x0a\x02\x01\x04\x08\x03\x10" + repeated("\xff", 9) + "\x01\x1d\xfe\xff\xff\xff\x25\0\0\xc0\x3f"s),
            R"({"a":[-1,2,-2],"b":-1,"c":-2,"d":1.5})");
}

TEST_F(ProtoFiles, CommentsOptionsAndWindowsTextAreSkipped) {
  EXPECT_EQ(decoded("\xef\xbb\xbfsyntax = 'proto3';\r\npackage p; // }\r\noption (a).b = { c: \"};\" };\r\n"
                    "message M { /* ; */ reserved 2 to 4; string message = 1 [(x) = { y: 1 }]; };"),
            R"({"message":""})");
}

TEST_F(ProtoFiles, MessagesBehindALengthAreReadByTheOnlyEnvelope) {
  const auto read = [this](const std::string& envelopes, const Capture& capture) {
    const std::string parts = "message Vote { uint64 term = 1; } message Append { uint64 term = 1; } ";
    const auto formats = Formats::open({.protos = {write("api/a.proto", parts + envelopes)}}).value();
    std::string whole = transcript(*formats->new_connection(), capture);
    EXPECT_EQ(whole, transcript(*formats->new_connection(), capture, 1));
    return whole;
  };
  const std::string one = "message Any { oneof of { Vote vote = 1; Append append = 2; } }";
  const std::string reply = "message AnyReply { Vote grant = 1; Append ack = 2; }", payload = "\x12\x02\x08\x07";
  for (const std::string& length : {"\0\0\0\4"s, "\4\0\0\0"s}) {
    EXPECT_TRUE(has(read(one, {{true, length + payload}}), R"({"append":{"term":7}})"));
    EXPECT_TRUE(has(read(one + reply, {{false, length + payload}}), R"({"ack":{"term":7}})"));
  }
  const std::string rival = "message Other { Vote a = 1; Append b = 2; }";
  EXPECT_TRUE(has(read(one + rival, {{true, "\0\0\0\4"s + payload}}), "the format is unknown"));
}

TEST_F(ProtoFiles, ImportsAreFoundAndMayFormACycle) {
  write("api/b.proto", "package q; import 'a.proto'; message N { enum E { X = 0; } }");
  EXPECT_EQ(decoded("package p; import public 'api/b.proto'; import 'unused.proto'; message M { q.N.E a = 1; }"),
            R"({"a":"X"})");
}

TEST_F(ProtoFiles, AnErrorNamesTheFileAndTheLine) {
  EXPECT_TRUE(has(decoded("message M {\n int32 a 1; }"), "a.proto:2: error: expected `=`, found `1`"));
  EXPECT_TRUE(has(decoded("message M {\n\n N a = 1; }"), "a.proto:3: error: the type N is not declared\n  add"));
  EXPECT_TRUE(has(decoded(repeated("message M {", 1000)), "nested more than 64"));
  EXPECT_EQ(Formats::open({.protos = {"missing.proto"}}).error().kind, ErrorKind::bad_input);
}

}  // namespace
}  // namespace faultline::wire::captures
