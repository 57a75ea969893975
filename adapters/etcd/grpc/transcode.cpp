// Messages from JSON to protobuf and back.
#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <protozero/pbf_reader.hpp>
#include <protozero/pbf_writer.hpp>

#include <algorithm>

#include <faultline/assert.hpp>

#include "codec/text.hpp"
#include "messages.hpp"

namespace faultline::etcd::grpc {
namespace {

using Type = Field::Type;

std::span<const Field> fields_of(const Message& type) { return {type.fields, type.count}; }

std::string encode_object(const Message& type, const nlohmann::json& object);

// A zero is written too: in a `oneof` it says which field is meant.
void encode_field(protozero::pbf_writer& out, const Field& field, const nlohmann::json& value) {
  const std::string word = value.is_string() ? value.get<std::string>() : value.is_number() ? value.dump() : "";
  switch (field.type) {
    case Type::int64: return out.add_int64(field.number, std::stoll(word));
    case Type::uint64: return out.add_uint64(field.number, std::stoull(word));
    case Type::boolean: return out.add_bool(field.number, value.get<bool>());
    case Type::bytes: return out.add_bytes(field.number, from_base64(word).value_or(""));
    case Type::text: return out.add_string(field.number, word);
    case Type::message: return out.add_message(field.number, encode_object(field.message, value));
    case Type::enumeration: {
      const auto found = std::ranges::find(field.words, word);
      FL_ASSERT(found != field.words.end());
      return out.add_enum(field.number, static_cast<std::int32_t>(found - field.words.begin()));
    }
  }
}

std::string encode_object(const Message& type, const nlohmann::json& object) {
  std::string encoded;
  protozero::pbf_writer out(encoded);
  for (const auto& item : object.items()) {
    const auto field = std::ranges::find(fields_of(type), item.key(), &Field::name);
    FL_ASSERT(field != fields_of(type).end());
    if (!field->is_repeated) {
      encode_field(out, *field, item.value());
      continue;
    }
    for (const nlohmann::json& element : item.value()) encode_field(out, *field, element);
  }
  return encoded;
}

void decode_object(std::string& json, const Message& type, protozero::pbf_reader in);

void decode_field(std::string& json, const Field& field, protozero::pbf_reader& in) {
  const bool has_length = field.type == Type::bytes || field.type == Type::text || field.type == Type::message;
  if (!in.has_wire_type(has_length ? protozero::pbf_wire_type::length_delimited : protozero::pbf_wire_type::varint))
    throw protozero::unknown_pbf_wire_type_exception();
  switch (field.type) {
    case Type::int64:
    case Type::enumeration: json += fmt::format(R"("{}")", in.get_int64()); return;
    case Type::uint64: json += fmt::format(R"("{}")", in.get_uint64()); return;
    case Type::boolean: json += in.get_uint64() != 0 ? "true" : "false"; return;
    case Type::bytes: json += '"' + to_base64(in.get_bytes()) + '"'; return;
    case Type::text:
      json += nlohmann::json(in.get_string()).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
      return;
    case Type::message: return decode_object(json, field.message, in.get_message());
  }
}

// Field by field, because the elements of a list need not be adjacent. For a single field the last value holds.
void decode_object(std::string& json, const Message& type, protozero::pbf_reader in) {
  json += '{';
  for (const Field& field : fields_of(type)) {
    const std::size_t begin = json.size();
    for (protozero::pbf_reader each = in; each.next(field.number);) {
      if (!field.is_repeated) json.resize(begin);
      if (json.size() == begin) json += fmt::format(R"("{}":{})", field.name, field.is_repeated ? "[" : "");
      decode_field(json, field, each);
      json += ',';
    }
    if (field.is_repeated && json.size() > begin) json.insert(json.size() - 1, "]");
  }
  if (json.back() == ',') json.pop_back();
  json += '}';
}

}  // namespace

std::string encode(const Message& type, std::string_view json) {
  return encode_object(type, nlohmann::json::parse(json));
}

Result<std::string> decode(const Message& type, std::string_view encoded) {
  std::string json;
  try {
    decode_object(json, type, protozero::pbf_reader(encoded.data(), encoded.size()));
  } catch (const protozero::exception& error) {
    return Error::environment(fmt::format("the reply is not a protobuf message of its type: {}", error.what()));
  }
  return json;
}

// Each chunk wraps a RangeResponse, and protobuf merges messages by concatenation.
Result<std::string> decode_range_stream(std::span<const std::string> chunks) {
  std::string merged;
  try {
    for (const std::string& chunk : chunks) {
      for (protozero::pbf_reader in(chunk); in.next(1, protozero::pbf_wire_type::length_delimited);)
        merged += in.get_bytes();
    }
  } catch (const protozero::exception& error) {
    return Error::environment(fmt::format("a chunk of the reply is not a protobuf message: {}", error.what()));
  }
  auto json = decode(method_at(range_stream_path)->response, merged);
  if (json && json.value() != "{}") json.value().insert(1, fmt::format(R"("chunks":{},)", chunks.size()));
  return json;
}

}  // namespace faultline::etcd::grpc
