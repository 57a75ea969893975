// nlohmann's parser says where a text is no JSON. It is slower than simdjson, and runs only when that has refused a line.
#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "json.hpp"

namespace faultline {

namespace {

// The parser stops at a number that it cannot hold, although that is JSON. A long double has room for 4,932 digits.
using ScannedJson =
    nlohmann::basic_json<std::map, std::vector, std::string, bool, std::int64_t, std::uint64_t, long double>;

Complaint no_json(std::string_view text, std::size_t at, std::string_view reason) {
  return {at, fmt::format("expected JSON, found {} ({})", found(text.substr(at)), reason),
          "every line of a jsonl history is one JSON object"};
}

// Takes the parser's events, and keeps only its error.
struct SyntaxErrorFinder {
  std::string_view text;
  std::optional<Complaint> complaint = {};

  static bool null() { return true; }
  static bool boolean(bool) { return true; }
  static bool number_integer(std::int64_t) { return true; }
  static bool number_unsigned(std::uint64_t) { return true; }
  static bool number_float(long double, const std::string&) { return true; }
  static bool string(std::string&) { return true; }
  static bool binary(ScannedJson::binary_t&) { return true; }
  static bool key(std::string&) { return true; }
  static bool start_object(std::size_t) { return true; }
  static bool end_object() { return true; }
  static bool start_array(std::size_t) { return true; }
  static bool end_array() { return true; }

  bool parse_error(std::size_t bytes_read, const std::string&, const ScannedJson::exception& error) {
    // A message has the form "[ID] PLACE - REASON; last read: 'TOKEN'", and the token may be of any length.
    std::string_view reason = error.what();
    const std::size_t dash = reason.find(" - ");
    reason = dash == std::string_view::npos ? "number overflow" : reason.substr(dash + 3);
    complaint = no_json(text, std::min(bytes_read - 1, text.size()), reason.substr(0, reason.find("; last read")));
    return false;
  }
};

}  // namespace

std::optional<Complaint> scan_json(std::string_view text) {
  if (auto complaint = bad_utf8(text)) return complaint;
  SyntaxErrorFinder finder{text};
  if (!ScannedJson::sax_parse(text, &finder)) return finder.complaint;
  // The parser takes a zero byte for the end of the text.
  const std::size_t zero = text.find('\0');
  return zero == std::string_view::npos ? std::nullopt : std::optional(no_json(text, zero, "expected end of input"));
}

}  // namespace faultline
