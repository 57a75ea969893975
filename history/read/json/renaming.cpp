#include "renaming.hpp"

#include <algorithm>

#include "read/mapping/vocabulary.hpp"
#include "words.hpp"

namespace faultline {
namespace {

// Whether JSON and a mapping both take the text literally.
bool is_literal(std::string_view text) {
  constexpr std::string_view plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_- ";
  return !text.empty() && text != mapped::no_path && text.find_first_not_of(plain) == std::string_view::npos;
}

bool only_renames(const mapped::Mapping& mapping, const mapped::Entry& entry) {
  using mapped::Role;
  if (entry.role == Role::operation_name) return true;
  if (!entry.operation.empty()) return false;
  if (parse_event_type(name_of(entry.role))) {
    const bool is_own_word =
        !parse_event_type(entry.word) && std::ranges::count(mapping.entries, entry.word, &mapped::Entry::word) == 1;
    return entry.path.empty() && is_literal(entry.word) && is_own_word;
  }
  if (!is_literal(entry.path) || std::ranges::count(mapping.entries, entry.path, &mapped::Entry::path) > 1)
    return false;
  const bool is_event_field =
      mapped::is_listed(" index time type process f key value result error ", name_of(entry.role));
  return entry.role == Role::ignore || (is_event_field && mapping.find(entry.role) == &entry);
}

}  // namespace

Renaming Renaming::of(const mapped::Mapping& mapping) {
  Renaming renaming;
  for (const mapped::Entry& entry : mapping.entries) {
    if (!only_renames(mapping, entry)) return {};
    if (!entry.is_used) continue;
    if (!entry.path.empty()) renaming.names.push_back({'"' + entry.path + "\":", entry.role});
    if (const auto type = parse_event_type(name_of(entry.role)))
      renaming.types.push_back({'"' + entry.word + '"', *type});
  }
  return renaming;
}

}  // namespace faultline
