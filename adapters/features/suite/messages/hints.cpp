#include "hints.hpp"

#include <algorithm>

namespace faultline::wire {
namespace {

using PlainNames = std::initializer_list<std::string_view>;

const Member* member_named(const FoundFields& fields, PlainNames names) {
  const auto is_named = [names](const Member& member) {
    return std::ranges::count(names, plain_name(member.entry->first.as_text())) > 0;
  };
  const auto found = std::ranges::find_if(fields.members, is_named);
  return found == fields.members.end() ? nullptr : &*found;
}

std::optional<bool> flag_named(const FoundFields& fields, PlainNames names) {
  const Member* member = member_named(fields, names);
  if (member == nullptr || !member->entry->second.is_boolean()) return std::nullopt;
  return member->entry->second.as_boolean();
}

std::optional<std::int64_t> number_named(const FoundFields& fields, PlainNames names) {
  const Member* member = member_named(fields, names);
  return member == nullptr ? std::nullopt : member->number();
}

bool speaks_of_members(const Value& text) {
  constexpr std::size_t longest_name = 40;
  if (!text.is_string() || text.as_text().size() > longest_name) return false;
  const std::string plain = plain_name(text.as_text());
  const PlainNames words{"conf", "member", "peers", "voters", "servers"};
  return std::ranges::any_of(words, [&plain](std::string_view word) { return plain.find(word) != std::string::npos; });
}

// Such an entry has a field like `config` that is not empty, or a type like "conf_change". It may be nested.
bool seems_to_change_members(const Value& entry, int levels = 2) {
  if (!entry.is_map()) return false;
  return std::ranges::any_of(entry.as_map(), [levels](const Value::Entry& field) {
    const auto& [key, value] = field;
    const bool is_filled = (value.is_map() && !value.as_map().empty()) || (value.is_list() && !value.as_list().empty());
    if (is_filled) return speaks_of_members(key) || (levels > 1 && seems_to_change_members(value, levels - 1));
    const std::string name = key.is_string() && value.is_string() ? plain_name(key.as_text()) : "";
    return (name.ends_with("type") || name == "kind") && speaks_of_members(value);
  });
}

}  // namespace

raft_check::MessageHints HintFinder::hints_of_chunk(const FoundFields& fields) {
  const std::optional<bool> is_last = flag_named(
      fields, {"done", "isdone", "last", "islast", "lastchunk", "islastchunk", "final", "isfinal", "finished", "eof"});
  const bool is_first = number_named(fields, {"offset", "chunkindex", "chunkid"}).value_or(0) == 0;
  has_last_flag_ = has_last_flag_ || is_last.has_value();
  return {.snapshot_index = number_named(fields, {"index", "lastindex", "lastlogindex", "snapindex"}),
          .is_first_chunk = is_first,
          .is_last_chunk = is_last.value_or(is_first && !has_last_flag_)};
}

raft_check::MessageHints HintFinder::hints_of(const WireMessage& message, const FoundFields& fields,
                                              const RaftMessage& meaning) {
  if (message.meaning) return {.is_first_chunk = message.is_first_chunk, .is_last_chunk = message.is_last_chunk};
  if (meaning.is_request(RaftMessage::Kind::snapshot)) return hints_of_chunk(fields);
  if (meaning.kind == RaftMessage::Kind::snapshot) return {.is_installed = flag_named(fields, {"installed"})};
  raft_check::MessageHints hints;
  if (!expects_changes_ || meaning.entries.empty()) return hints;
  const std::span<const Value> entries = fields.find(Field::entries)->second.as_list();
  for (std::size_t offset = 0; offset < entries.size(); ++offset) {
    if (seems_to_change_members(entries[offset])) hints.last_member_change = offset;
  }
  return hints;
}

}  // namespace faultline::wire
