// The requests of openraft as adapters/features/stores/examples/openraft sends them: lines of JSON, answered in order.
//
// openraft may elect several leaders in a term, and orders them by their node ids. So what Raft calls a term is the
// pair of both, and it is reported as one number: term 3 of node 2 is 3002. The log begins at index 0.
#include <algorithm>
#include <list>

#include "adapters/features/suite/messages/formats/json.hpp"
#include "libraries.hpp"

namespace faultline::wire::formats {
namespace {

std::int64_t openraft_number(const Value& value, std::int64_t limit = std::int64_t{1} << 50U) {
  if (!value.is_integer() || value.as_integer() < 0 || value.as_integer() >= limit)
    unreadable("a message of openraft has no valid term, index or node id below 1000");
  return value.as_integer();
}

std::int64_t openraft_term(const Value& vote_or_log_id) {
  constexpr std::int64_t node_ids = 1000;
  const Value& leader = vote_or_log_id.get("leader_id");
  return openraft_number(leader.get("term")) * node_ids + openraft_number(leader.get("node_id"), node_ids);
}

LogPosition openraft_position(const Value& log_id) {
  if (log_id.is_null()) return {.term = 0, .index = -1};
  return {openraft_term(log_id), openraft_number(log_id.get("index"))};
}

RaftMessage openraft_request(std::string_view name, const Value& request) {
  const std::int64_t term = openraft_term(request.get("vote"));
  if (name == "Vote")
    return {.kind = RaftKind::vote, .term = term, .position = openraft_position(request.get("last_log_id"))};
  if (name == "Snapshot")
    return {.kind = RaftKind::snapshot,
            .term = term,
            .position = openraft_position(request.get("meta").get("last_log_id"))};
  if (name != "Append" || !request.get("entries").is_list()) unreadable(unknown_format);
  RaftMessage append{.kind = RaftKind::append, .term = term, .position = openraft_position(request.get("prev_log_id"))};
  if (const Value& commit = request.get("leader_commit"); !commit.is_null())
    append.commit = openraft_position(commit).index;
  for (const Value& entry : request.get("entries").as_list()) {
    const LogPosition position = openraft_position(entry.get("log_id"));
    const Value& payload = entry.get("payload");
    // The first entry names the initial members.
    const bool changes_members = position.index > 0 && !payload.get("Membership").is_null();
    add_entry(append, {position.term, payload.hash(), changes_members});
  }
  return append;
}

class OpenraftReader final : public Reader {
 public:
  [[nodiscard]] std::string_view format() const override { return "openraft"; }

 private:
  struct Call {
    std::uint64_t number;
    std::string name;
    RaftKind kind;
    std::optional<std::int64_t> term;
    bool ends_snapshot;
  };

  std::size_t step(bool forth, std::string_view bytes, Decoded& decoded) override {
    const auto [size, value] = scanners_[forth].next(bytes);
    if (!value.is_null()) decoded.messages.push_back(forth ? request(value) : reply(value.get("Ok")));
    return size;
  }

  WireMessage request(const Value& value) {
    if (!value.is_map() || value.as_map().size() != 1) unreadable(unknown_format);
    const auto& [name, fields] = value.as_map().front();
    RaftMessage meaning = openraft_request(name.as_text(), fields);
    // openraft 0.9 sends a snapshot in chunks.
    const bool is_last = fields.get("done") != Value(false);
    open_.push_back({++calls_, std::string(name.as_text()), meaning.kind, meaning.term, name == "Snapshot" && is_last});
    check_open_calls(open_.size());
    WireMessage message = call_message(calls_, name.as_text(), std::move(meaning));
    message.is_first_chunk = !fields.get("offset").is_integer() || fields.get("offset").as_integer() == 0;
    message.is_last_chunk = is_last;
    return message;
  }

  WireMessage reply(const Value& result) {
    if (open_.empty()) unreadable("a reply has no request");
    const Call call = std::move(open_.front());
    open_.pop_front();
    if (result.is_null()) return failed_call_message(call.number, call.name, call.kind);
    RaftMessage meaning{.kind = call.kind, .is_reply = true};
    if (call.kind != RaftKind::append) {
      meaning.term = openraft_term(result.get("vote"));
      if (call.kind == RaftKind::vote) meaning.accepts = result.get("vote_granted") == Value(true);
      if (call.ends_snapshot && meaning.term == call.term) meaning.accepts = true;
    } else if (result == "Success" || result == "Conflict") {
      meaning.term = call.term;  // Both say that the follower has accepted the leader's vote.
      meaning.accepts = result == "Success";
    } else {
      meaning.term = openraft_term(result.get("HigherVote"));
      meaning.accepts = false;
    }
    return call_message(call.number, call.name, std::move(meaning));
  }

  Directions<JsonScanner> scanners_;
  std::list<Call> open_;
  std::uint64_t calls_ = 0;
};

}  // namespace

Match match_openraft(std::string_view bytes) {
  return std::max({match_start(bytes, R"({"Append":{"vote":{"leader_id":)"),
                   match_start(bytes, R"({"Vote":{"vote":{"leader_id":)"),
                   match_start(bytes, R"({"Snapshot":{"vote":{"leader_id":)")});
}

std::unique_ptr<Reader> new_openraft_reader() { return std::make_unique<OpenraftReader>(); }

}  // namespace faultline::wire::formats
