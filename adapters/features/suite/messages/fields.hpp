// Finds the fields of Raft's messages by their names. Pure.
//
// Names are compared without case and punctuation, so leader_commit is leaderCommit. A field may be in a nested object.
#pragma once

#include <faultline/value.hpp>

#include <optional>

#include "adapters/description/message_settings.hpp"

namespace faultline::wire {

enum class Field : std::uint8_t {
  // These have a key in name_keys. A user who names those up to `success` vouches for the whole reading.
  term,
  last_index,
  last_term,
  granted,
  previous_index,
  previous_term,
  entries,
  commit,
  success,
  match,
  entry_term,
  is_pre_vote,
  snapshot_index,
  group,
  // These have only their usual names.
  outcome,  // `ok`, which a transport may say as well as a voter or a follower
  type,
  message_id,
  in_reply_to,
  node_id,
  is_transfer,
  local_state,  // of an entry, which differs from node to node
};
inline constexpr std::size_t field_count = static_cast<std::size_t>(Field::local_state) + 1;

std::string plain_name(std::string_view name);
// The JSON of protobuf, and a query, have numbers as text.
std::optional<std::int64_t> as_number(const Value& value);

// A number, a text or a flag in a message, with all that its name may mean.
struct Member {
  const Value::Entry* entry = nullptr;
  std::uint32_t meanings = 0;  // a bit for each Field

  [[nodiscard]] bool means(Field field) const { return (meanings >> static_cast<unsigned>(field) & 1U) != 0; }
  // Whether its name says that it identifies a node or a message.
  [[nodiscard]] bool is_id() const {
    return means(Field::node_id) || means(Field::message_id) || means(Field::in_reply_to);
  }
  [[nodiscard]] std::optional<std::int64_t> number() const;
};

// The fields of one body, which must outlive it. Of several with one meaning, the outermost counts.
struct FoundFields {
  std::array<const Value::Entry*, field_count> by_meaning = {};
  std::vector<std::string> types;  // the values of fields such as `type`, and then the keys of nested objects
  std::vector<Member> members;
  bool has_unknown_number = false, has_unknown_list = false;
  std::string_view unknown_flag;  // the key of one that is true

  [[nodiscard]] const Value::Entry* find(Field field) const { return by_meaning.at(static_cast<std::size_t>(field)); }
  [[nodiscard]] bool has(Field field) const { return find(field) != nullptr; }
  [[nodiscard]] std::optional<std::int64_t> number(Field field) const;
  [[nodiscard]] std::optional<bool> flag(Field field) const;
};

class FieldFinder {
 public:
  explicit FieldFinder(const Names& given);

  FoundFields find_in(const Value& body);
  [[nodiscard]] bool means(const Value& key, Field field);

 private:
  using Meanings = std::uint32_t;  // a bit for each Field
  Meanings meanings_of(const Value& key);

  std::map<std::string, Meanings> by_plain_name_;
  std::map<std::string, Meanings, std::less<>> by_key_;  // a cache
};

}  // namespace faultline::wire
