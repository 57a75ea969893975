#include "adapters/features/suite/messages/formats/built_in.hpp"
#include "adapters/features/suite/messages/formats/grpc/protobuf.hpp"
#include "fuzz.hpp"
#include "history/unicode.hpp"
#include "tests/adapters/features/suite/messages/formats/capture.hpp"

namespace faultline::fuzz {
namespace {

std::string transcript_in_pieces(std::string_view bytes, std::size_t piece) {
  constexpr std::string_view service = R"(package demo;
    message M { sint64 a = 1; repeated M b = 2; repeated float c = 3; map<int32, M> d = 4; bytes e = 5; }
    service Raft { rpc Append(M) returns (M); })";
  ProtoSchema schema;
  if (bytes.find("PRI") != std::string_view::npos)
    require(parse_proto("a.proto", service, schema) && wire::formats::resolve_types(schema), "the schema is valid",
            service);
  const auto formats = wire::formats::built_in_formats(std::move(schema));
  return transcript(*formats->new_connection(), wire::captures::parse_capture(bytes), piece);
}

}  // namespace

void connection(std::string_view bytes) {
  const std::string whole = transcript_in_pieces(bytes, SIZE_MAX);
  const std::string cut = transcript_in_pieces(bytes, 1 + bytes.size() % 7);
  require(whole == cut, "the messages do not depend on how the stream is cut", whole + "----\n" + cut);
  require(is_utf8(whole) && whole.find(R"({"$bytes":)") == std::string::npos, "text is valid UTF-8", whole);
}

// The bytes behind the first 0 are a message, which each declared type reads.
void proto(std::string_view bytes) {
  const std::size_t end = bytes.find('\0');
  ProtoSchema schema;
  const auto parsed = parse_proto("a.proto", bytes.substr(0, end), schema);
  if (const Result<void> resolved = parsed ? wire::formats::resolve_types(schema) : parsed.error(); !resolved) {
    const Error& error = resolved.error();
    return require(error.message.starts_with("a.proto:") && !error.remedy.empty(),
                   "an error names the file and a remedy", error.to_string());
  }
  for (const auto& [name, type] : schema.types) {
    try {
      if (!type->fields.empty()) wire::formats::protobuf_value(*type, bytes.substr(end + 1));
    } catch (const wire::formats::Unreadable& error) {
      require(is_utf8(error.problem), "text is valid UTF-8", error.problem);
    }
  }
}

}  // namespace faultline::fuzz
