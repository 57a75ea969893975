#include "detect.hpp"

#include <faultline/text.hpp>

#include <algorithm>
#include <array>
#include <cctype>

#include "read/bytes/ascii.hpp"
#include "read/bytes/complaint.hpp"
#include "read/jepsen/edn.hpp"
#include "read/jepsen/jepsen_lines.hpp"
#include "read/json/json_items.hpp"
#include "read/records/record_columns.hpp"
#include "read/records/records.hpp"
#include "read/records/table.hpp"

namespace faultline {

namespace {

constexpr std::string_view unknown_format_remedy =
    "the formats are jsonl, jepsen-edn, jepsen-log, jepsen-tsv, kv-log and records (JSON or CSV with a header); name "
    "one with --format, or convert the file to jsonl";

std::string_view first_line(std::string_view text) { return text.substr(0, text.find('\n')); }

// Past the comments that may stand before an EDN history.
std::string_view after_comments(std::string_view text) {
  text = ascii::after_separators(text);
  while (text.starts_with(';')) {
    text.remove_prefix(first_line(text).size());
    text = ascii::after_separators(text);
  }
  return text;
}

Error unrecognised(std::string_view head, std::string_view rest, std::string_view file, std::string_view seen) {
  const std::string_view before = head.substr(0, head.size() - rest.size());
  const auto line_number = static_cast<std::uint64_t>(std::count(before.begin(), before.end(), '\n')) + 1;
  const std::size_t line_start = before.rfind('\n') == std::string_view::npos ? 0 : before.rfind('\n') + 1;
  const std::string_view line = first_line(head.substr(line_start));
  return located(
      {file, line_number, before.size() - line_start + 1, line, 0},
      {0, "expected a history in a known format, found " + std::string(seen), std::string(unknown_format_remedy)});
}

// A kv-log is EDN maps whose first has a string key and one of the three functions.
bool is_kv_event(std::string_view text) {
  const auto event = first_edn_value(text);
  if (!event || !event->is_map()) return false;
  bool key = false;
  bool function = false;
  for (const auto& [name, value] : event->as_map()) {
    if (!name.is_keyword()) continue;
    if (name.as_text() == "key") key = value.is_string();
    if (name.as_text() == "f" && value.is_keyword()) {
      function = value.as_text() == "get" || value.as_text() == "put" || value.as_text() == "append";
    }
  }
  return key && function;
}

bool looks_like_log(std::string_view head) {
  const std::string_view line = first_line(head);
  for (const std::string_view level : {"INFO", "WARN", "ERROR", "DEBUG", "TRACE", "FATAL"}) {
    if (line.starts_with(level) && line.size() > level.size() &&
        (line[level.size()] == ' ' || line[level.size()] == '\t'))
      return true;
  }
  return false;
}

bool any_jepsen_line(std::string_view head) {
  while (!head.empty()) {
    const std::string_view line = first_line(head);
    if (jepsen_log_content(line)) return true;
    head.remove_prefix(std::min(line.size() + 1, head.size()));
  }
  return false;
}

struct Magic {
  std::string_view bytes;
  std::string_view name;
  std::string_view remedy;
};
constexpr std::array<Magic, 5> other_files{
    {{"PK\x03\x04", "a spreadsheet or a zip archive", "save the sheet as CSV, or unpack the archive"},
     {"BZh", "a file compressed with bzip2", "decompress it first; gzip and zstd are read directly"},
     {"\xfd"
      "7zXZ",
      "a file compressed with xz", "decompress it first; gzip and zstd are read directly"},
     {"\x04\x22\x4d\x18", "a file compressed with lz4", "decompress it first; gzip and zstd are read directly"},
     {"\x1f\x8b", "a compressed file within a compressed file", "decompress it first"}}};

// Does the first object describe a whole operation, not an event?
bool begins_with_record(std::string_view head, const mapped::Mapping& given) {
  if (head.starts_with("{\"index\":0,\"time\":")) return false;  // as the native writer begins
  const auto names = first_json_names(head);
  return !names.invokes && describes_operations(names.names, given);
}

Detected json(std::string_view head, const mapped::Mapping& given) {
  const bool items = has_json_items(head);
  const std::string where = !items                                           ? "the first line is a JSON object"
                            : ascii::after_separators(head).starts_with('[') ? "it is one JSON list of objects"
                                                                             : "it begins with a JSON object";
  if (begins_with_record(ascii::after_separators(head), given))
    return {Format::records, where + " with the times of a call and its return"};
  return {Format::jsonl, where};
}

}  // namespace

Error unrecognised_format(std::string_view head, std::string_view file) {
  const std::string_view start = after_comments(head);
  for (const Magic& magic : other_files) {
    if (!head.starts_with(magic.bytes)) continue;
    return located({.file = file, .line = {}},
                   {0, "expected a history, found " + std::string(magic.name), std::string(magic.remedy)});
  }
  return unrecognised(head, start, file, found(start));
}

Result<Detected> detect_format(std::string_view head, std::string_view file, const mapped::Mapping& given) {
  if (head.starts_with("\xef\xbb\xbf")) head.remove_prefix(3);
  const std::string_view start = after_comments(head);
  if (start.empty()) return Detected{Format::jsonl, "it is empty"};
  if (start.starts_with('{')) {
    const std::string_view inside = ascii::after_separators(start.substr(1));
    if (inside.empty() || inside.front() == '"' || inside.front() == '}') return json(head, given);
    if (is_kv_event(start)) return Detected{Format::kv_log, "the first event gets, puts or appends a string key"};
    return Detected{Format::jepsen_edn, "it begins with an EDN map"};
  }
  if (start.starts_with('[') || start.starts_with('(')) {
    const std::string_view inside = after_comments(start.substr(1));
    if (has_json_items(start)) return json(head, given);
    if (inside.empty() || inside.starts_with('{') || inside.starts_with('#') || inside.starts_with(']') ||
        inside.starts_with(')')) {
      return Detected{Format::jepsen_edn, "it begins with an EDN list"};
    }
  }
  if (start.starts_with('#') && start.size() > 1 &&
      (start[1] == '_' || start[1] == ':' || std::isalpha(static_cast<unsigned char>(start[1])) != 0)) {
    return Detected{Format::jepsen_edn, "it begins with an EDN tag"};
  }
  if (is_tsv_line(first_line(start)))
    return Detected{Format::jepsen_tsv, "the first line is process, type, f and value between tabs"};
  if (any_jepsen_line(head)) return Detected{Format::jepsen_log, "there are lines of the logger jepsen.util"};
  if (looks_like_log(start)) return Detected{Format::jepsen_log, "the first line is a log line"};
  if (head.contains("jepsen.core") && head.contains("Running test"))
    return Detected{Format::jepsen_log, "there are lines of the logger jepsen.core"};
  if (head.find('\0') == std::string_view::npos) {
    if (const auto header = find_header(head, given)) {
      if (header->is_missing) return Detected{Format::records, "it is a table without a header"};
      return Detected{Format::records, header->type_column ? "it is a table with a header, an event to a row"
                                                           : "it is a table with a header, an operation to a row"};
    }
  }
  return unrecognised_format(head, file);
}

}  // namespace faultline
