#include "fields.hpp"

#include <bit>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"

namespace faultline::wire {
namespace {

// By Field. Those that end with "index" may end with "idx" too. A length is the index in a log that begins at 1.
constexpr std::array<std::string_view, field_count> usual_names{
    "term currentterm leaderterm candidateterm termid",
    "lastlogindex lastindex lastentryindex loglength loglen candidatelastlogindex",
    "lastlogterm lastterm lastentryterm logterm candidatelastlogterm",
    "votegranted granted vote voted grant",
    "prevlogindex previndex previouslogindex previousindex prelogindex preindex preventry prefixlen prefixlength "
    "baseindex",
    "prevlogterm prevterm previouslogterm previousterm prelogterm preterm prefixterm baseterm",
    "entries logentries suffix logs",
    "leadercommit leadercommitindex commitindex commitlength commitlen committedindex lastcommit commit",
    "success accepted succeeded",
    "matchindex match ack acklen",
    "term t",
    "prevote isprevote pre",
    "lastincludedindex snapshotindex",
    "group groupid shard shardid rangeid regionid partition partitionid",
    "ok result",
    "type kind tag",
    "msgid",
    "inreplyto",
    "from to src dest leader sender receiver candidate follower voter node peer source",
    "transfer istransfer leadertransfer leadershiptransfer force forced disrupt disruptleader",
    "committed commited iscommitted applied isapplied replicated persisted acks responses",
};

bool fits_field(Field field, const Value& value) {
  switch (field) {
    case Field::granted:
    case Field::success:
    case Field::outcome:
    case Field::is_pre_vote: return value.is_boolean();
    case Field::entries: return value.is_list() || value.is_null();
    case Field::group:
    case Field::type: return value.is_integer() || value.is_string();
    default: return as_number(value).has_value();
  }
}

constexpr std::uint32_t bit_of(Field field) { return 1U << static_cast<unsigned>(field); }

}  // namespace

std::string plain_name(std::string_view name) {
  std::string plain;
  for (const unsigned char c : name) {
    if (std::isalnum(c) != 0 || c >= 0x80) plain += static_cast<char>(std::tolower(c));
  }
  return plain;
}

std::optional<std::int64_t> as_number(const Value& value) {
  if (value.is_integer()) return value.as_integer();
  return value.is_string() ? parse_number<std::int64_t>(value.as_text()) : std::nullopt;
}

std::optional<std::int64_t> Member::number() const { return as_number(entry->second); }

std::optional<std::int64_t> FoundFields::number(Field field) const {
  return has(field) ? as_number(find(field)->second) : std::nullopt;
}

std::optional<bool> FoundFields::flag(Field field) const {
  return has(field) ? std::optional(find(field)->second.as_boolean()) : std::nullopt;
}

FieldFinder::FieldFinder(const Names& given) {
  for (std::size_t index = 0; index < field_count; ++index) {
    const auto field = static_cast<Field>(index);
    const auto own = field <= Field::group ? given.find(name_keys.at(index)) : given.end();
    for (const std::string& name : own != given.end() ? own->second : split(usual_names.at(index), ' ')) {
      by_plain_name_[plain_name(name)] |= bit_of(field);
      if (own == given.end() && name.ends_with("index"))
        by_plain_name_[name.substr(0, name.size() - 5) + "idx"] |= bit_of(field);
    }
  }
}

FieldFinder::Meanings FieldFinder::meanings_of(const Value& key) {
  constexpr std::size_t most_cached = 1024, longest_name = 64;
  if (!key.is_string() || key.as_text().size() > longest_name) return 0;
  if (const auto cached = by_key_.find(key.as_text()); cached != by_key_.end()) return cached->second;
  const std::string plain = plain_name(key.as_text());
  Meanings meanings = by_plain_name_.contains(plain) ? by_plain_name_.at(plain) : 0;
  if (plain.ends_with("type")) meanings |= bit_of(Field::type);
  if (plain.ends_with("id")) meanings |= bit_of(Field::node_id);
  if (by_key_.size() < most_cached) by_key_.emplace(key.as_text(), meanings);
  return meanings;
}

bool FieldFinder::means(const Value& key, Field field) { return (meanings_of(key) & bit_of(field)) != 0; }

FoundFields FieldFinder::find_in(const Value& body) {
  constexpr std::size_t most_objects = 8, most_members = 64;
  FoundFields found;
  std::vector<const Value::Entry*> nested;
  for (std::size_t next = 0; next <= nested.size() && body.is_map(); ++next) {
    const std::span<const Value::Entry> members = (next == 0 ? body : nested[next - 1]->second).as_map();
    found.members.reserve(found.members.size() + std::min(members.size(), most_members));
    for (const Value::Entry& member : members.first(std::min(members.size(), most_members))) {
      const Value& value = member.second;
      if (value.is_map() && member.first.is_string() && nested.size() < most_objects) nested.push_back(&member);
      const Meanings all = meanings_of(member.first);
      if (member.first.is_string() && !value.is_map() && !value.is_list()) found.members.push_back({&member, all});
      if (all == 0 && value.is_integer()) found.has_unknown_number = true;
      if (all == 0 && member.first.is_string() && value == Value(true)) found.unknown_flag = member.first.as_text();
      if (all == 0 && value.is_list() && !value.as_list().empty()) found.has_unknown_list = true;
      for (Meanings left = all; left != 0; left &= left - 1) {
        const auto field = static_cast<Field>(std::countr_zero(left));
        if (!fits_field(field, value)) continue;
        if (field == Field::type)
          found.types.emplace_back(value.is_string() ? std::string(value.as_text()) : value.to_string());
        if (!found.has(field)) found.by_meaning.at(static_cast<std::size_t>(field)) = &member;
      }
    }
  }
  // Rust's enums are often written as {"AppendEntries":{…}}, and so is a `oneof` of protobuf.
  for (const Value::Entry* object : nested) found.types.emplace_back(object->first.as_text());
  return found;
}

}  // namespace faultline::wire
