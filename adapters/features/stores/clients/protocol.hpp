// What a client is asked and answers, as lines of JSON or as HTTP, and what of it goes into the history. Pure.
//
// A wrong `fail` invents violations, and a wrong `info` only weakens a test: whatever is not understood is `info`.
#pragma once

#include <faultline/event.hpp>
#include <faultline/systems/description.hpp>

#include "adapters/live/http/reply.hpp"

namespace faultline::systems {

struct Question {
  std::string f, key;
  Value value;
  Objects objects = Objects::values;
  Process process = 0;
  Value revision;         // of a `cas` over HTTP, as a read has fetched it
  bool is_probe = false;  // it is no operation, and its answer may have any value
  // A model program has proposed it, so its name means nothing here. It says whether the operation only reads.
  bool is_proposed = false, is_proposed_read = false;
  std::int64_t sequence = 0;       // counts the operations of the process from 1; 0: requests are not numbered
  std::string avoids = {};         // a node to which no redirection is followed
  bool is_proposed_write = false;  // a table then looks for no result
};

struct Answer {
  EventType type = EventType::info;
  Value value;
  std::string error;
  std::vector<Value::Entry> extra;  // revision, version, token
  bool is_own = false;              // the client or its server said so, rather than falling silent
  std::string mistake;              // how the client broke the protocol: nothing that it says can be trusted
  Value revision;                   // at Mapping::revision
  std::string served_by, redirect;  // a node's name or address: the one that answered, and a better one to ask next
  bool is_unsent = false;           // a `cas` by revision was not sent, because the read before it found another value
  bool is_fatal = false;            // asking again would not help, as after a refused login
  bool was_redirected = false;      // `served_by` was reached by following an HTTP redirection
  std::string location = {};        // the "host:port" of an HTTP redirection that leads to no node's client port
  std::string pathless_location = {};  // of an HTTP redirection without a path, which was followed with the old one
  bool is_starting = false;            // the client program has not read any request yet, and will never get this one
  bool is_listed_refusal = false;      // It matches `certainly-not` of the description.
  enum class Unreadable : std::uint8_t { no, unclear, damaged };
  Unreadable unreadable = Unreadable::no;  // see unreadable.hpp

  [[nodiscard]] bool is_ok() const { return type == EventType::ok; }
  // Whether the node has dealt with the operation, if only by refusing it on its merits.
  [[nodiscard]] bool is_served() const { return is_ok() || error == "precondition-failed" || error == "conflict"; }
  [[nodiscard]] bool is_unsupported() const { return error == "unsupported"; }
};

// With its newline.
std::string line_of(std::int64_t id, const Question& question, std::string_view node);
// `said`: the line as JSON, an object with an id.
Answer answer_of(const Value& said, const Question& question);
// Whether the status tells a deletion without an `absent` of its own what it tells a read of the same path.
bool is_absent_as_for_read(unsigned status, const Mapping& deletion, const ClientDescription& client);

struct HttpRequest {
  std::string method, path;
  std::string own_host;  // the header Host, if the description has one
  std::string rest;      // what follows that header

  [[nodiscard]] std::string bytes(std::string_view host) const;
};
// `values`: of the placeholders that are not the question's.
HttpRequest request_of(const Mapping& mapping, const Question& question, Texts values);
Answer answer_of(const http::Reply& reply, const Question& question, const Mapping& mapping,
                 const std::set<unsigned>& certainly_not);

// The request of [client.lines], without its newline.
std::string text_request_of(const Mapping& mapping, const Question& question, Texts values);
// Stores keep text, and all workloads but that of `get` write numbers.
Value as_written(const Value& value);

// Whether the error has the words with which a well-known server refuses a login.
bool reads_like_a_refused_login(std::string_view error);

// RFC 6901; "json" is the whole.
std::optional<Value> pointed_at(Value json, std::string_view pointer);

// Returns the key of a send or a poll of the workload `log`, and the message or the first offset.
Value::Entry log_arguments(const Event& invocation);

// Whether it changes nothing: a read, or a transaction of reads.
bool is_read_only(const Question& question);
// Whether its answer has a value.
bool has_result(const Question& question);
// `asked`, `answered`: since any moment that is the same for all clients.
Event completion_of(Event invocation, const Question& question, Answer answer, Duration asked, Duration answered);

}  // namespace faultline::systems
