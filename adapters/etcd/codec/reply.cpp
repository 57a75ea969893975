#include "reply.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/parse_number.hpp"
#include "text.hpp"

namespace faultline::etcd {
namespace {

// Absent means zero.
template <class Number>
std::optional<Number> number_in_json(std::optional<Json> json) {
  if (!json) return Number{0};
  if (std::int64_t n = 0; json->get(n) == simdjson::SUCCESS) {
    return std::in_range<Number>(n) ? std::optional(static_cast<Number>(n)) : std::nullopt;
  }
  if (std::uint64_t n = 0; json->get(n) == simdjson::SUCCESS) {
    return std::in_range<Number>(n) ? std::optional(static_cast<Number>(n)) : std::nullopt;
  }
  const auto text = as_text(*json);
  return text ? parse_number<Number>(*text) : std::nullopt;
}

// What the last document of this thread was read with: its buffers serve the next one.
Document::Parser& spare_parser() {
  thread_local Document::Parser parser;
  return parser;
}

std::string lower_camel(std::string_view snake_case) {
  std::string camel;
  for (std::size_t i = 0; i < snake_case.size(); ++i) {
    if (snake_case[i] == '_' && i + 1 < snake_case.size()) {
      camel += static_cast<char>(snake_case[++i] - 'a' + 'A');
    } else {
      camel += snake_case[i];
    }
  }
  return camel;
}

// The errors after which a write certainly is not done: refused before it was proposed, or by the transaction that would
// have done it. Everything else leaves it open, among it three that look definite:
//   14 "request timed out", "leader changed", …: the proposal may be in the leader's log and commit later.
//    2 "context deadline exceeded": likewise.
//    8 "mvcc: database space exceeded": said before proposing, but also by the quota check around the state machine,
//      after the write was applied. On 3.4.23, of 724 puts refused so in a race of 32 clients, 12 were there afterwards.
struct DefiniteError {
  std::int64_t code;
  std::string_view message;
  bool is_prefix = false;
};
constexpr DefiniteError definite_errors[] = {
    {3, "etcdserver: key is not provided"},
    {3, "etcdserver: key not found"},
    {3, "etcdserver: duplicate key given in txn request"},
    {3, "etcdserver: too many operations in txn request"},
    {3, "etcdserver: request is too large"},
    // The gateway could not read the body: Go's base64, encoding/json (3.4, 3.5) and protojson (3.6).
    {3, "illegal base64 data", true},
    {3, "invalid character", true},
    {3, "unexpected EOF"},
    {3, "unexpected end of JSON input"},
    {3, "json: cannot unmarshal", true},
    {3, "proto:", true},
    {3, "etcdserver: user name is empty"},
    {3, "etcdserver: revision of auth store is old"},
    {5, "etcdserver: requested lease not found"},
    // The server sends the client's form of this error, which has lost the code of its definition.
    {2, "etcdserver: too many requests"},
    {8, "etcdserver: too many requests"},
    {9, "etcdserver: lease already exists"},
    {9, "etcdserver: not leader"},
    {9, "etcdserver: bad leader transferee"},
    {11, "etcdserver: mvcc: required revision has been compacted"},
    {11, "etcdserver: mvcc: required revision is a future revision"},
    {11, "etcdserver: too large lease TTL"},
    {16, "etcdserver: invalid auth token"},
};
constexpr std::int64_t unimplemented = 12;

}  // namespace

Document::~Document() {
  if (parser_) spare_parser() = std::move(parser_);
}

std::optional<Document> parse_object(std::string_view body) {
  Document::Parser parser = std::move(spare_parser());
  if (!parser) parser = std::make_unique<simdjson::dom::parser>();
  Json root;
  const auto error = parser->parse(body.data(), body.size()).get(root);
  Document document(std::move(parser), root);
  if (error != simdjson::SUCCESS || !root.is_object()) return std::nullopt;
  return document;
}

std::optional<Json> field(Json object, std::string_view snake_case) {
  Json found;
  auto error = object[snake_case].get(found);
  if (error != simdjson::SUCCESS && snake_case.find('_') != snake_case.npos) {
    error = object[lower_camel(snake_case)].get(found);
  }
  return error != simdjson::SUCCESS || found.is_null() ? std::nullopt : std::optional(found);
}

std::optional<std::string_view> as_text(Json json) {
  std::string_view text;
  return json.get(text) == simdjson::SUCCESS ? std::optional(text) : std::nullopt;
}

std::optional<std::int64_t> integer_field(Json object, std::string_view name) {
  return number_in_json<std::int64_t>(field(object, name));
}

std::optional<std::uint64_t> id_field(Json object, std::string_view name) {
  return number_in_json<std::uint64_t>(field(object, name));
}

std::optional<bool> bool_field(Json object, std::string_view name) {
  const auto json = field(object, name);
  bool value = false;
  return !json || json->get(value) == simdjson::SUCCESS ? std::optional(value) : std::nullopt;
}

std::optional<std::string> bytes_field(Json object, std::string_view name) {
  const auto json = field(object, name);
  if (!json) return std::string();
  const auto text = as_text(*json);
  return text ? from_base64(*text) : std::nullopt;
}

std::optional<std::vector<Json>> list_field(Json object, std::string_view name) {
  const auto json = field(object, name);
  std::vector<Json> items;
  if (!json) return items;
  simdjson::dom::array array;
  if (json->get(array) != simdjson::SUCCESS) return std::nullopt;
  for (const Json item : array) items.push_back(item);
  return items;
}

std::optional<Json> only_response(Json object) {
  const auto responses = list_field(object, "responses");
  if (!responses || responses->size() != 1 || !responses->front().is_object()) return std::nullopt;
  return responses->front();
}

std::optional<Header> parse_header(Json object) {
  const auto json = field(object, "header");
  if (!json || !json->is_object()) return std::nullopt;
  const auto member_id = id_field(*json, "member_id");
  const auto raft_term = integer_field(*json, "raft_term");
  const auto revision = integer_field(*json, "revision");
  if (!member_id || !raft_term || !revision) return std::nullopt;
  Header header;
  if (*member_id != 0) header.member_id = member_id;
  if (*raft_term != 0) header.raft_term = raft_term;
  if (*revision != 0) header.revision = revision;
  return header;
}

Completion with_header(Completion completion, const Header& header) {
  completion.member_id = header.member_id;
  completion.raft_term = header.raft_term;
  completion.revision = header.revision;
  return completion;
}

std::string ServerError::to_string() const { return fmt::format("{} {}", code, clip(message, 300)); }

std::optional<ServerError> parse_error(Json object) {
  const auto error = field(object, "error");
  const Json body = error && error->is_object() ? *error : object;
  auto code_field = field(body, "code");
  if (!code_field) code_field = field(body, "grpc_code");
  if (!code_field) return std::nullopt;
  const auto code = number_in_json<std::int64_t>(code_field);
  auto message = field(body, "message");
  if (!message) message = error;
  const auto text = message ? as_text(*message) : std::nullopt;
  if (!code || *code == 0 || !text) return std::nullopt;
  return ServerError{*code, std::string(*text)};
}

std::optional<ServerError> error_in(const Reply& reply) {
  const auto object = parse_object(reply.body);
  return object ? parse_error(object->root()) : std::nullopt;
}

Fate fate_of(const ServerError& error) {
  if (error.code == unimplemented) return Fate::not_this_api;
  for (const DefiniteError& row : definite_errors) {
    if (row.code != error.code) continue;
    if (row.is_prefix ? error.message.starts_with(row.message) : error.message == row.message) return Fate::not_done;
  }
  return Fate::unknown;
}

bool is_foreign(const Reply& reply) {
  return (reply.status == 404 || reply.status == 405) && reply.content_type.starts_with("text/plain");
}

std::string describe(const Reply& reply) {
  return fmt::format("HTTP {} {} '{}'", reply.status, escape_controls(clip(reply.content_type, 60)),
                     escape_controls(clip(reply.body, 120), '\''));
}

}  // namespace faultline::etcd
