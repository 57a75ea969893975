#include "libraries.hpp"

namespace faultline::wire::formats {

std::int64_t raft_number(std::uint64_t number) {
  if (number >> 62U != 0) unreadable("a term or an index is out of range");
  return static_cast<std::int64_t>(number);
}

void add_entry(RaftMessage& message, const RaftMessage::Entry& entry) {
  if (message.entries.size() == most_values) unreadable("a message has too many entries");
  message.entries.push_back(entry);
}

WireMessage library_message(std::string_view name, RaftMessage meaning) {
  // The keys are in order, which saves sorting them.
  std::vector<Value::Entry> fields;
  fields.reserve(5);
  const auto add = [&](const char* key, Value value) { fields.emplace_back(key, std::move(value)); };
  if (meaning.accepts) add("accepts", *meaning.accepts);
  if (meaning.answered_index) add("answered_index", *meaning.answered_index);
  if (meaning.commit) add("commit", *meaning.commit);
  if (meaning.is_request(RaftKind::append)) add("entries", std::ssize(meaning.entries));
  if (meaning.position) {
    add("log_index", meaning.position->index);
    add("log_term", meaning.position->term);
  }
  if (meaning.match) add("match", *meaning.match);
  if (meaning.term) add("term", *meaning.term);
  const Value body = fields.empty() ? Value() : Value::map(std::move(fields));
  return {.name = std::string(name), .body = body, .meaning = std::move(meaning)};
}

WireMessage call_message(std::uint64_t call, std::string_view name, RaftMessage meaning) {
  const Role role = meaning.is_reply ? Role::reply : Role::request;
  WireMessage message = library_message(name, std::move(meaning));
  message.role = role;
  message.call = call;
  return message;
}

WireMessage failed_call_message(std::uint64_t call, std::string_view name, RaftKind kind) {
  WireMessage message = call_message(call, name, {.kind = kind, .is_reply = true});
  message.is_error = true;
  return message;
}

}  // namespace faultline::wire::formats
