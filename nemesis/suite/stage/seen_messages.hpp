// SeenMessages tells the kind of a message, which may depend on those that have passed before it. Pure; one thread.
#pragma once

#include <map>

#include "message_kinds.hpp"
#include "nemesis/gated_message.hpp"

namespace faultline::suite {

class SeenMessages {
 public:
  void note_sent(const GatedMessage& message);
  void note_passed(const GatedMessage& message);

  // Whether any of its contents is of that kind.
  [[nodiscard]] bool is_of_kind(const GatedMessage& message, MessageKind kind) const;
  // The highest index of an entry that has passed on the link; 0 if none has.
  [[nodiscard]] std::int64_t last_passed_entry(const Link& link) const { return of(link).highest_entry; }
  // These two count each chunk, whatever its fate was.
  [[nodiscard]] std::size_t snapshots_from(const NodeName& node) const;
  [[nodiscard]] std::size_t snapshots_to(const NodeName& node) const;

 private:
  struct OnLink {
    std::size_t sent_chunks = 0;
    std::int64_t highest_entry = 0;
    // The last append with entries that has passed ends at this index, and came on this connection.
    std::optional<std::int64_t> append_end;
    std::uint64_t append_connection = 0;
    std::optional<std::int64_t> snapshot_end;  // 0 if the snapshot has passed without naming its index
  };

  [[nodiscard]] OnLink of(const Link& link) const { return links_.contains(link) ? links_.at(link) : OnLink(); }
  [[nodiscard]] bool is_part_of_kind(const GatedMessage& message, const RaftMessage& part, MessageKind kind) const;
  [[nodiscard]] bool answers_entries(const GatedMessage& message, const RaftMessage& reply) const;
  [[nodiscard]] bool answers_snapshot(const GatedMessage& message, const RaftMessage& reply) const;

  std::map<Link, OnLink> links_;
};

}  // namespace faultline::suite
