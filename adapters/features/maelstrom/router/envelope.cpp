#include "envelope.hpp"

#include <faultline/text.hpp>

#include <simdjson.h>

namespace faultline::maelstrom {
namespace {

// The fast parser refuses integers of more than 64 bits, which some nodes use as ids. The envelope does not depend on them.
std::string with_short_numbers(std::string line) {
  constexpr int most_digits = 18;
  int digits = 0;
  std::erase_if(line, [&](char c) {
    digits = c >= '0' && c <= '9' ? digits + 1 : 0;
    return digits > most_digits;
  });
  return line;
}

}  // namespace

struct EnvelopeReader::Parser {
  simdjson::dom::parser json;
};

EnvelopeReader::EnvelopeReader() : parser_(std::make_unique<Parser>()) {}
EnvelopeReader::~EnvelopeReader() = default;

Result<Envelope> EnvelopeReader::read(const std::string& line) {
  simdjson::dom::object message, body;
  const bool is_exact = parser_->json.parse(line).get(message) == simdjson::SUCCESS;
  if (!is_exact && parser_->json.parse(with_short_numbers(line)).get(message) != simdjson::SUCCESS)
    return Error::environment("it is not one JSON object");
  std::string_view source, destination;
  if (message["src"].get(source) != simdjson::SUCCESS) return Error::environment("it has no string `src`");
  if (message["dest"].get(destination) != simdjson::SUCCESS) return Error::environment("it has no string `dest`");
  if (message["body"].get(body) != simdjson::SUCCESS) return Error::environment("it has no object `body`");
  Envelope envelope{.source = std::string(source),
                    .destination = std::string(destination),
                    .body = is_exact ? simdjson::minify(body) : line,
                    .has_id = message["id"].error() == simdjson::SUCCESS};
  if (message.size() > (envelope.has_id ? 4U : 3U))
    return Error::environment("it has other keys than src, dest, body and id");
  if (std::string_view type; body["type"].get(type) == simdjson::SUCCESS) envelope.type = type;
  if (std::int64_t id = 0; body["in_reply_to"].get(id) == simdjson::SUCCESS) envelope.in_reply_to = id;
  return envelope;
}

std::string quoted_line(std::string_view line) { return escape_controls(clip(line, 300)); }

}  // namespace faultline::maelstrom
