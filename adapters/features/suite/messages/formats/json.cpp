#include "json.hpp"

#include <simdjson.h>

#include <array>

namespace faultline::wire::formats {
namespace {

using namespace std::string_view_literals;

Value value_of_element(simdjson::dom::element element, std::size_t depth, ValueBudget& budget) {
  using Type = simdjson::dom::element_type;
  budget.spend(1);
  switch (element.type()) {
    case Type::OBJECT: {
      check_depth(depth);
      const simdjson::dom::object object = element.get_object().value_unsafe();
      std::vector<Value::Entry> fields;
      fields.reserve(std::min(object.size(), most_values));
      for (const auto [key, value] : object) fields.emplace_back(key, value_of_element(value, depth + 1, budget));
      return Value::map(std::move(fields));
    }
    case Type::ARRAY: {
      check_depth(depth);
      const simdjson::dom::array array = element.get_array().value_unsafe();
      std::vector<Value> items;
      for (const auto item : array) items.push_back(value_of_element(item, depth + 1, budget));
      return Value::list(std::move(items));
    }
    case Type::INT64: return element.get_int64().value_unsafe();
    case Type::UINT64: return static_cast<std::int64_t>(element.get_uint64().value_unsafe());
    case Type::DOUBLE: return element.get_double().value_unsafe();
    case Type::STRING: return element.get_string().value_unsafe();
    case Type::BOOL: return element.get_bool().value_unsafe();
    default: return {};
  }
}

// simdjson refuses an integer of more than 64 bits, such as a UUID from Python. This turns each into a string.
std::string with_long_integers_quoted(std::string_view text) {
  std::string quoted;
  simdjson::dom::parser parser;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size();) {
    std::size_t size = text[at] == '\\' ? 2 : 1;
    if (text[at] == '"') is_in_string = !is_in_string;
    if (!is_in_string) size = std::max(size, text.substr(at).find_first_not_of("+-.0123456789eE"));
    const std::string_view token = text.substr(at, size);
    const bool is_long = token.size() >= 20 && parser.parse(token.data(), token.size()).error() != simdjson::SUCCESS;
    quoted += is_long ? '"' + std::string(token) + '"' : std::string(token);
    at += token.size();
  }
  return quoted;
}

bool separates_json(char byte) { return byte == '\n' || byte == '\r' || byte == ' ' || byte == '\t' || byte == '\0'; }

class JsonStream final : public Reader {
 public:
  explicit JsonStream(bool pairs_calls) : pairs_calls_(pairs_calls) {}
  [[nodiscard]] std::string_view format() const override { return "JSON"; }

 private:
  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    const auto [size, value] = scanners_[forth].next(bytes);
    if (value.is_null()) return size;
    decoded.messages.push_back(pairs_calls_ ? calls_.message_of(forth, value) : WireMessage{.body = value});
    return size;
  }

  bool pairs_calls_;
  Directions<JsonScanner> scanners_;
  JsonCalls calls_;
};

struct JsonFraming {
  std::string_view start;
  LengthPrefix prefix;
};
// A length of four bytes that begins and ends with 0 fits both byte orders; JsonFrames decides between them.
constexpr std::array<JsonFraming, 4> json_framings{{{"\0???{"sv, {4, true}},
                                                    {"???\0{"sv, {4, false}},
                                                    {"\0\0\0\0\0???{"sv, {8, true}},
                                                    {"???\0\0\0\0\0{"sv, {8, false}}}};

class JsonFrames final : public Reader {
 public:
  [[nodiscard]] std::string_view format() const override { return "JSON behind a length"; }

 private:
  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    if (!prefix_) prefix_ = prefix_of(bytes);
    const auto payload = prefix_ ? prefix_->payload(bytes) : std::nullopt;
    if (!payload) return 0;
    if (!payload->empty()) decoded.messages.push_back(calls_.message_of(forth, json_value(*payload)));
    return prefix_->header + payload->size();
  }

  static std::optional<LengthPrefix> prefix_of(std::string_view bytes) {
    // Of two possible lengths the smaller is tried, because a wrong one then shows as a problem and not as silence.
    if (match_start(bytes, "\0??\0{"sv) == Match::yes)
      return LengthPrefix{4, Cursor(bytes).big_endian(4) <= Cursor(bytes).little_endian(4)};
    for (const JsonFraming& framing : json_framings) {
      if (match_start(bytes, framing.start) == Match::yes) return framing.prefix;
    }
    return std::nullopt;
  }

  std::optional<LengthPrefix> prefix_;
  JsonCalls calls_;
};

}  // namespace

Value json_value(std::string_view text) {
  // A parser keeps buffers of many times the size of its largest text, so only small texts share one.
  thread_local simdjson::dom::parser shared;
  std::optional<simdjson::dom::parser> own;
  simdjson::dom::parser& parser = text.size() < 65536 ? shared : own.emplace();
  auto parsed = parser.parse(text.data(), text.size());
  if (parsed.error() != simdjson::SUCCESS) parsed = parser.parse(with_long_integers_quoted(text));
  if (parsed.error() != simdjson::SUCCESS) unreadable("a message is not valid JSON");
  ValueBudget budget(text.size());
  return value_of_element(parsed.value_unsafe(), 1, budget);
}

JsonScanner::Piece JsonScanner::next(std::string_view bytes) {
  const char* const text = bytes.data();
  if (separates_json(*text)) return {.size = 1};
  if (*text != '{' && *text != '[') unreadable("other bytes stand between the JSON messages");
  for (const std::size_t size = std::min(bytes.size(), largest_message); scanned_ < size;) {
    const char byte = text[scanned_++];
    if (byte == '"') {
      is_in_string_ = !is_in_string_;
    } else if (is_in_string_) {
      if (byte == '\\') ++scanned_;
    } else if (byte == '{' || byte == '[') {
      check_depth(++depth_);
    } else if ((byte == '}' || byte == ']') && --depth_ == 0) {
      const std::size_t end = std::exchange(scanned_, 0);
      return {end, json_value({text, end})};
    }
  }
  checked_size(bytes.size());
  return {};
}

WireMessage JsonCalls::message_of(bool forth, const Value& value) {
  const Value& method = value.get("method");
  if (method.is_string()) {
    const Value& id = value.get("id");
    const Value& params = value.get("params");
    if (value.get("jsonrpc").is_null() && (id.is_null() || params.is_null())) return {.body = value};
    WireMessage request{.name = text_of_bytes(method.as_text()), .body = params};
    if (params.is_list() && params.as_list().size() == 1) request.body = params.as_list().front();
    if (id.is_null()) return request;
    request.role = Role::request;
    request.call = ++calls_;
    const auto [call, is_new] = open_[forth].try_emplace(id.hash(), Call{request.call, request.name});
    call->second.is_ambiguous = !is_new;
    check_open_calls(open_[forth].size());
    return request;
  }
  if (open_[!forth].empty()) return {.body = value};
  const auto call = open_[!forth].extract(value.get("id").hash());
  if (call.empty()) return {.body = value};
  if (call.mapped().is_ambiguous) unreadable("two open JSON-RPC calls have the same id");
  const Value& error = value.get("error");
  const bool is_error = !error.is_null() && error != Value("");
  const Value& result = value.get("result");
  return {Role::reply, call.mapped().number, call.mapped().name, result.is_null() ? value : result, is_error};
}

Match match_json(std::string_view bytes) {
  constexpr std::size_t most_spaces = 64;
  const std::size_t start = bytes.substr(0, most_spaces).find_first_not_of(" \t\r\n");
  if (start == std::string_view::npos) return bytes.size() < most_spaces ? Match::undecided : Match::no;
  return bytes[start] == '{' || bytes[start] == '[' ? Match::yes : Match::no;
}

Match match_json_frames(std::string_view bytes) {
  // These are whole values, which must not wait for more bytes.
  if (bytes.starts_with("{}") || bytes.starts_with("[]")) return Match::no;
  Match best = Match::no;
  for (const JsonFraming& framing : json_framings) best = std::max(best, match_start(bytes, framing.start));
  return best;
}

std::unique_ptr<Reader> new_json_reader() { return std::make_unique<JsonStream>(true); }
std::unique_ptr<Reader> new_json_body_reader() { return std::make_unique<JsonStream>(false); }
std::unique_ptr<Reader> new_json_frames_reader() { return std::make_unique<JsonFrames>(); }

}  // namespace faultline::wire::formats
