#include "raft_status.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "history/faults/inferred_status.hpp"

namespace faultline::maelstrom {
namespace {

using Words = std::initializer_list<std::string_view>;

std::string plain_name(std::string_view name) {
  std::string plain;
  for (const unsigned char c : name) {
    if (std::isalnum(c) != 0) plain += static_cast<char>(std::tolower(c));
  }
  return plain;
}

// The fields of one message, by their plain names.
class NamedFields {
 public:
  explicit NamedFields(const std::vector<Field>& fields) {
    for (const Field& field : fields) {
      const std::string name = plain_name(field.name);
      fields_.emplace(name, &field);
      // Rust's enums are often written as {"AppendEntries":{…}}.
      if (field.value.is_map()) add_type(field.name);
      if (field.value.is_string() && (name.ends_with("type") || name == "kind" || name == "tag"))
        add_type(field.value.as_text());
    }
  }

  [[nodiscard]] const Field* find(Words names, Value::Kind kind) const {
    for (const std::string_view name : names) {
      const auto found = fields_.find(name);
      if (found != fields_.end() && found->second->value.kind() == kind) return found->second;
    }
    return nullptr;
  }
  [[nodiscard]] const Field* number(const std::string& given, Words usual) const {
    return given.empty() ? find(usual, Value::Kind::integer) : find({plain_name(given)}, Value::Kind::integer);
  }
  // Returns the type that is the given one, or else contains a usual word; an empty text if there is none.
  [[nodiscard]] std::string type(const std::string& given, Words usual) const {
    for (const auto& type : types_) {
      const auto is_part = [&](std::string_view word) { return type.first.find(word) != std::string::npos; };
      if (given.empty() ? std::ranges::any_of(usual, is_part) : type.first == plain_name(given)) return type.second;
    }
    return {};
  }
  [[nodiscard]] bool is_reply() const {
    const Field* request = find({"inreplyto"}, Value::Kind::integer);
    if (request != nullptr && request->value != Value(0)) return true;
    for (const char* ending :
         {"res", "resp", "response", "reply", "result", "ok", "ack", "granted", "rejected", "denied"}) {
      if (std::ranges::any_of(types_, [&](const auto& type) { return type.first.ends_with(ending); })) return true;
    }
    // Some programs have one structure for all messages, so a request may have `success` too.
    const bool is_named_as_request = !type("", {"request", "appendentries"}).empty();
    return !is_named_as_request && find({"success", "votegranted", "granted"}, Value::Kind::boolean) != nullptr;
  }

 private:
  void add_type(std::string_view type) { types_.emplace(plain_name(type), type); }

  std::map<std::string, const Field*, std::less<>> fields_;
  std::map<std::string, std::string> types_;  // by plain name
};

}  // namespace

RaftStatus::RaftStatus(const Nodes& nodes, RaftNames names) : given_(std::move(names)) {
  for (const NodeName& name : nodes) nodes_.push_back({.name = name});
}

std::optional<RaftMessage> RaftStatus::recognise(const std::vector<Field>& fields) {
  using enum RaftMessage::Kind;
  const NamedFields named(fields);
  const Field* term = named.number(given_.term, {"term", "currentterm", "leaderterm", "candidateterm", "termid"});
  if (term == nullptr) return std::nullopt;
  seen_.term = term->name;
  RaftMessage message{.term = term->value.as_integer(), .is_reply = named.is_reply()};
  const std::string of_leader =
      named.type(given_.leader, {"append", "msgapp", "heartbeat", "snap", "logre", "replicate"});
  const std::string of_candidate = named.type(given_.candidate, {"vote"});
  const Field* pre_vote_flag = named.find({"prevote", "isprevote"}, Value::Kind::boolean);
  if (!named.type("", {"prevote"}).empty() || (pre_vote_flag != nullptr && pre_vote_flag->value.as_boolean())) {
    message.kind = pre_vote;
  } else if (message.is_reply) {
    const Field* success = named.find({"success", "ok", "accepted"}, Value::Kind::boolean);
    message.kind = reply;
    message.accepts_entries =
        success != nullptr ? success->value.as_boolean() && of_candidate.empty() : !of_leader.empty();
  } else if (!of_candidate.empty()) {
    message.kind = vote_request;
    seen_.candidate = of_candidate;
  } else if (!of_leader.empty()) {
    message.kind = entries;
    seen_.leader = of_leader;
    const Field* commit =
        named.number(given_.commit, {"leadercommit", "leadercommitindex", "leadercommitidx", "commitindex", "commitidx",
                                     "commitlength", "committedindex", "commit"});
    if (commit == nullptr) return message;
    message.commit = commit->value.as_integer();
    seen_.commit = commit->name;
  }
  return message;
}

void RaftStatus::sent(std::size_t node, const RaftMessage& message, Instant now) {
  using enum RaftMessage::Kind;
  Node& sender = nodes_[node];
  // A pre-vote carries a term that no node has yet.
  if (message.kind == pre_vote) {
    if (!message.is_reply) change(node, "pre-candidate", sender.term, now);
    return;
  }
  if (message.term < sender.term) return;
  const bool is_new_term = message.term > sender.term;
  if (message.accepts_entries) sender.commit = std::max(sender.commit, sender.offered_commit);
  if (message.kind == entries) {
    sender.commit = message.commit.value_or(sender.commit);
    change(node, "leader", message.term, now);
  } else if (message.kind == vote_request) {
    if (is_new_term || sender.role != "leader") change(node, "candidate", message.term, now);
  } else if (is_new_term) {
    change(node, "follower", message.term, now);
  }
}

// A deposed leader may say nothing for a long time. A request for a vote may be ignored, so only its answer counts.
void RaftStatus::received(std::size_t node, const RaftMessage& message, Instant now) {
  using enum RaftMessage::Kind;
  Node& receiver = nodes_[node];
  if (message.term < receiver.term || (message.kind != entries && message.kind != reply)) return;
  receiver.offered_commit = message.commit.value_or(receiver.offered_commit);
  const bool has_lost_election = message.kind == entries && receiver.role != "leader";
  if (message.term > receiver.term || has_lost_election) change(node, "follower", message.term, now);
}

void RaftStatus::started(std::size_t node) {
  nodes_[node] = {.name = nodes_[node].name, .start = nodes_[node].start + 1};
}

void RaftStatus::change(std::size_t node, const char* role, std::int64_t term, Instant now) {
  constexpr std::size_t most_samples = 1000;
  Node& changed = nodes_[node];
  if (changed.role == role && changed.term == term) return;
  changed.role = role;
  changed.term = term;
  if (const auto known = status(node); known && samples_.size() < most_samples)
    samples_.push_back({.kind = SystemEvent::Kind::status,
                        .nodes = {changed.name},
                        .time = now,
                        .what = inferred_status,
                        .status = *known,
                        .start = changed.start});
}

std::optional<NodeStatus> RaftStatus::status(std::size_t node) const {
  if (seen_.leader.empty() && seen_.candidate.empty()) return std::nullopt;
  NodeStatus status{.role = nodes_[node].role, .term = nodes_[node].term};
  if (!seen_.commit.empty()) status.commit = nodes_[node].commit;
  return status;
}

std::string RaftStatus::recognised() const {
  const auto part = [](const char* key, const std::string& name, const char* placeholder) {
    return name.empty() ? fmt::format("no {0} (--set maelstrom.{0}={1})", key, placeholder)
                        : fmt::format("{} by `{}`", key, clip(name, 40));
  };
  return join({part("leader", seen_.leader, "TYPE"), part("candidate", seen_.candidate, "TYPE"),
               part("term", seen_.term, "FIELD"), part("commit", seen_.commit, "FIELD")},
              ", ");
}

}  // namespace faultline::maelstrom
