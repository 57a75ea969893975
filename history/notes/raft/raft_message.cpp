#include "raft_message.hpp"

#include <fmt/format.h>

namespace faultline {
namespace {

std::string reply_label(const RaftMessage& reply) {
  using enum RaftMessage::Kind;
  const std::string term = reply.term ? fmt::format(", term {}", *reply.term) : "";
  if (!reply.accepts) return "reply" + term;
  if (!*reply.accepts) return "refused" + term;
  if (reply.kind == pre_vote) return "pre-vote granted";
  if (reply.kind == vote) return "granted" + term;
  return (reply.match ? fmt::format("has up to {}", *reply.match) : "accepted") + term;
}

std::string append_label(const RaftMessage& append) {
  const std::int64_t previous = append.position.value_or(LogPosition()).index;
  const std::string commit = append.commit ? fmt::format(", commit {}", *append.commit) : "";
  if (append.entries.empty())
    return fmt::format("Heartbeat after {}, term {}{}", previous, append.term.value_or(0), commit);
  std::string label = fmt::format("Append {}", previous + 1);
  if (append.entries.size() > 1) label += fmt::format("–{}", append.last_index());
  const auto first = append.entries.front().term, last = append.entries.back().term;
  if (first && last)
    label += first == last ? fmt::format(" of term {}", *last) : fmt::format(" of terms {}–{}", *first, *last);
  return label + commit;
}

}  // namespace

std::string label_of(const RaftMessage& message) {
  using enum RaftMessage::Kind;
  if (message.kind != other && message.is_reply) return reply_label(message);
  const std::int64_t term = message.term.value_or(0);
  switch (message.kind) {
    case pre_vote: return fmt::format("PreVote, term {}", term);
    case vote: return fmt::format("RequestVote, term {}", term);
    case append: return append_label(message);
    case heartbeat:
      return fmt::format("Heartbeat, term {}", term) +
             (message.commit ? fmt::format(", commit {}", *message.commit) : "");
    case snapshot:
      return fmt::format("Snapshot{}, term {}", message.position ? fmt::format(" up to {}", message.last_index()) : "",
                         term);
    case other: break;
  }
  return {};
}

}  // namespace faultline
