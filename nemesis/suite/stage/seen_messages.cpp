#include "seen_messages.hpp"

#include <algorithm>
#include <array>

namespace faultline::suite {
namespace {

bool is_append_reply(const RaftMessage& part) { return part.is_reply && part.kind == RaftMessage::Kind::append; }

bool completes_snapshot(const RaftMessage& part) {
  return part.is_request(RaftMessage::Kind::snapshot) && !part.has_more_chunks;
}

}  // namespace

std::string_view noun_of(MessageKind kind) {
  static constexpr auto nouns = std::to_array<std::string_view>({
      "message that is not Raft's",
      "request for a vote",
      "append or heartbeat",
      "append with entries",
      "append with both old and new entries",
      "part of a snapshot",
      "complete snapshot",
      "acknowledgement",
      "refusal of an append",
      "reply to entries",
      "reply to a snapshot",
  });
  static_assert(nouns.size() == static_cast<std::size_t>(MessageKind::snapshot_reply) + 1);
  return nouns.at(static_cast<std::size_t>(kind));
}

void SeenMessages::note_sent(const GatedMessage& message) {
  if (is_of_kind(message, MessageKind::chunk)) ++links_[{message.from, message.to}].sent_chunks;
}

void SeenMessages::note_passed(const GatedMessage& message) {
  for (const RaftMessage& part : message.contents) {
    if (completes_snapshot(part)) links_[{message.from, message.to}].snapshot_end = part.last_index();
    if (part.entries.empty()) continue;
    OnLink& link = links_[{message.from, message.to}];
    link.highest_entry = std::max(link.highest_entry, part.last_index());
    link.append_end = part.last_index();
    link.append_connection = message.connection;
  }
}

bool SeenMessages::is_of_kind(const GatedMessage& message, MessageKind kind) const {
  if (kind == MessageKind::unread) return message.meaning() == nullptr;
  return std::ranges::any_of(message.contents,
                             [&](const RaftMessage& part) { return is_part_of_kind(message, part, kind); });
}

bool SeenMessages::is_part_of_kind(const GatedMessage& message, const RaftMessage& part, MessageKind kind) const {
  using Kind = RaftMessage::Kind;
  switch (kind) {
    case MessageKind::vote_request: return part.is_request(Kind::vote);
    case MessageKind::append: return part.is_request(Kind::append) || part.is_request(Kind::heartbeat);
    case MessageKind::entries: return !part.entries.empty();
    case MessageKind::overlapping_entries: {
      const std::int64_t known = last_passed_entry({message.from, message.to});
      return part.last_index() - std::ssize(part.entries) < known && known < part.last_index();
    }
    case MessageKind::chunk: return part.is_request(Kind::snapshot);
    case MessageKind::snapshot: return completes_snapshot(part);
    case MessageKind::acknowledgement: return is_append_reply(part) && part.accepts == true;
    case MessageKind::refusal: return is_append_reply(part) && part.accepts == false;
    case MessageKind::entries_reply: return answers_entries(message, part);
    case MessageKind::snapshot_reply: return answers_snapshot(message, part);
    case MessageKind::unread: break;
  }
  return false;
}

// The reply to a heartbeat may be under way too. It has another connection, or ends before those entries.
bool SeenMessages::answers_entries(const GatedMessage& message, const RaftMessage& reply) const {
  const OnLink requests = of({message.to, message.from});
  if (!is_append_reply(reply) || !requests.append_end) return false;
  if (message.is_reply && message.connection != requests.append_connection) return false;
  return reply.accepts == false || !reply.match || reply.match >= requests.append_end;
}

// etcd's library answers a snapshot as it does an append that ends there.
bool SeenMessages::answers_snapshot(const GatedMessage& message, const RaftMessage& reply) const {
  const std::optional<std::int64_t> end = of({message.to, message.from}).snapshot_end;
  if (!reply.is_reply || !end) return false;
  return reply.kind == RaftMessage::Kind::snapshot || (is_append_reply(reply) && *end > 0 && reply.match == end);
}

std::size_t SeenMessages::snapshots_from(const NodeName& node) const {
  std::size_t count = 0;
  for (const auto& [link, seen] : links_) count += link.first == node ? seen.sent_chunks : 0;
  return count;
}

std::size_t SeenMessages::snapshots_to(const NodeName& node) const {
  std::size_t count = 0;
  for (const auto& [link, seen] : links_) count += link.second == node ? seen.sent_chunks : 0;
  return count;
}

}  // namespace faultline::suite
