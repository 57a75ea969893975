// Mapping: how the fields and words of a file become those of a history. It is the language of --fields, which
// docs/internals/history-files.md describes. Each entry has Faultline's word on the left and the file's on the right:
//
//   [OPERATION.]FIELD=PATH              key=input.key    cas.expected=args.0    value=input.*    key=-    key=table+id
//   [OPERATION.]OUTCOME[.PATH]=WORD     info=*timeout*   absent.output.found=false
//   f.OPERATION=WORD                    f.put=SET
//   skip=OPERATION, ignore=PATH, time-unit=UNIT, duration-unit=UNIT
//
// The right side may list alternatives between bars, each bare or as a JSON string. A reader adds its guesses as further
// entries, so a guess can be printed and overruled. Not installed.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/formats.hpp>

namespace faultline::mapped {

// What an entry defines.
// clang-format off
enum class Role : std::uint8_t {
  index, time, call, returned, type, status, process, f, key, value, expected, result, error, node, version, ttl, duration,
  invoke, ok, fail, info, absent, mismatch,
  skip, ignore, time_unit, duration_unit, operation_name
};
// clang-format on
inline bool is_field(Role role) { return role < Role::invoke; }
inline bool is_outcome(Role role) { return role >= Role::invoke && role <= Role::mismatch; }
std::string_view name_of(Role role);

// The path of a field that the file does not have.
inline constexpr std::string_view no_path = "-";

// One alternative of an entry.
struct Entry {
  Role role = Role::value;
  std::string operation = {};  // The entry applies only to this operation; if it is empty, to all.
  std::string path = {};
  std::string word = {};
  bool is_given = false;  // The user wrote it; otherwise it is a default or a guess.
  bool is_used = false;   // Some line of the file matched it.
};

struct Mapping {
  // The error is bad_input, and names the first entry that is wrong.
  static Result<Mapping> make(std::span<const FieldName> fields);

  // The first entry with this role that applies to all operations, or null.
  [[nodiscard]] const Entry* find(Role role) const;
  // Whether the user wrote an entry with this role, for any operation.
  [[nodiscard]] bool tells(Role role) const;
  // In nanoseconds, if there is an entry with this role: Role::time_unit or Role::duration_unit.
  [[nodiscard]] std::optional<std::int64_t> unit(Role role) const;
  // Whether all entries only confirm defaults, as key=key does.
  [[nodiscard]] bool is_standard() const;
  // The option to type: "--fields", the user's entries and `additions`, quoted for a shell.
  [[nodiscard]] std::string advice(std::string_view additions) const;

  std::vector<Entry> entries;
};

// The paths of an entry such as key=table+id; none for any other entry.
std::vector<std::string> key_parts(const Entry& entry);
// The key that several fields make, such as users/7. Different parts give different keys.
Value joined_key(std::span<const Value> parts);

// The items of a mapping in one line, which commas separate. In a line of a file, # begins a comment.
std::vector<std::string_view> split_items(std::string_view line, bool has_comments = false);
// One item, NAME=VALUE. The error is bad_input.
Result<FieldName> parse_item(std::string_view item);
// The text of a mapping file, in any encoding that histories may have. The error has its line (Error::at_line).
Result<std::vector<FieldName>> parse_file(std::string text);

// The entries as --fields takes them.
std::string spelled(std::span<const Entry> entries);
// A path or word as an entry has to spell it: in quotes if it holds a separator or a control character.
std::string quoted_word(std::string_view word);
// "--fields" and the text, quoted for a shell.
std::string as_option(std::string_view text);

}  // namespace faultline::mapped
