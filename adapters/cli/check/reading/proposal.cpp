#include "proposal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/text.hpp>
#include <set>

#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "history/read/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

// The paths of a proposal, by what it says about them.
struct ProposedFields {
  std::vector<mapped::Entry> kept;
  std::set<std::string> open, ignored;
};

ProposedFields proposed_fields(const FileFields& unread, const Places& suggested,
                               const std::vector<OutcomeWord>& words) {
  using mapped::Role;
  const mapped::Layout& layout = unread.layout();
  ProposedFields fields{layout.implied, {}, {layout.unread.begin(), layout.unread.end()}};
  for (const mapped::Entry& entry : layout.implied) fields.ignored.erase(entry.path);
  for (const mapped::Entry& entry : layout.mapping.entries) {
    // Two entries for one field are alternatives, so an entry that a suggestion would replace is open again.
    const bool is_result = entry.role == Role::result && !suggested.result.empty();
    const bool is_replaced = is_result || (entry.role == Role::value && !suggested.argument.empty()) ||
                             (entry.role == Role::key && !suggested.key.empty());
    const std::string path = entry.path.substr(0, entry.path.rfind(".*"));
    if (!is_replaced || (!entry.operation.empty() && !mapped::may_find_nothing(entry.operation))) {
      fields.kept.push_back(entry);
    } else if (is_result && layout.results_are_outcomes) {
      fields.kept.push_back({.role = Role::status, .path = path});
    } else if (path != mapped::no_path) {
      fields.open.insert(path);
      // The former result may still say how changes ended.
      for (const std::string& f : unread.history().functions()) {
        if (is_result && !suggested.result.starts_with(path + ".") && mapped::is_listed(" put write append cas ", f))
          fields.kept.push_back({.role = Role::result, .operation = f, .path = path});
      }
    }
  }
  for (const OutcomeWord& word : words) {
    if (!word.path.empty()) fields.ignored.insert(word.path);
  }
  for (const auto& [path, column] : unread.columns()) {
    const bool is_flag = std::ranges::count(words, path, &OutcomeWord::path) > 0;
    const auto needs_role = [&](const FieldCell& cell) {
      if (cell.origin == FieldCell::Origin::wrapped && suggested.result.empty()) return false;
      if (cell.origin == FieldCell::Origin::assumed || cell.origin == FieldCell::Origin::answer) return false;
      return !is_flag || !cell.value.is_boolean();
    };
    if (std::ranges::any_of(column.cells, needs_role)) fields.open.insert(path);
  }
  for (const std::string& path : fields.open) fields.ignored.erase(path);
  std::ranges::stable_sort(fields.kept, {},
                           [](const mapped::Entry& entry) { return std::min(entry.role, Role::invoke); });
  return fields;
}

// An operation whose outcome is in doubt, a change, and a read with a result, as far as there are such.
std::vector<std::string> example_lines(const FileFields& unread, const Places& places,
                                       const std::vector<OutcomeWord>& words) {
  constexpr std::size_t wanted = 3;
  const History& history = unread.history();
  std::set<OperationIndex> in_doubt, chosen;
  for (const OutcomeWord& word : words) {
    if (word.outcome != mapped::Role::ok) in_doubt.insert(word.operations.begin(), word.operations.end());
  }
  if (!in_doubt.empty()) chosen.insert(*in_doubt.begin());
  std::set<bool> kinds;
  for (OperationIndex o = 0; o < history.operation_count() && kinds.size() < 2; ++o) {
    const bool reads = mapped::may_find_nothing(function_of(history, o));
    if (!mapped::is_blank(places.value_of(unread, o)) && kinds.insert(reads).second) chosen.insert(o);
  }
  for (OperationIndex o = 0; o < history.operation_count() && chosen.size() < wanted; ++o) chosen.insert(o);
  std::vector<std::string> lines{"# Operations are then read like these:"};
  for (const OperationIndex o : chosen) {
    const std::string& f = function_of(history, o);
    const EventIndex invoked = history.invoked(o);
    const Value key = places.key_of(unread, o);
    const Value value = f == "cas" && places.argument.empty() ? history.value(invoked) : places.value_of(unread, o);
    lines.push_back(fmt::format("#   line {}: client {}, {}{}, {} {}: {}", history.line(invoked),
                                client_text(history, invoked), escape_controls(f),
                                key.is_null() ? "" : ", key " + clip(key.to_string(), 60),
                                mapped::may_find_nothing(f) ? "result" : "value", clip(value.to_string(), 60),
                                in_doubt.contains(o) ? "OUTCOME" : to_string(history.outcome(o))));
  }
  return lines;
}

}  // namespace

std::string proposal_text(const FileFields& unread, const Places& suggested, const OutcomeContext& context) {
  // The suggested key may be a status after all, so its words are listed too.
  const std::vector<OutcomeWord> words = outcome_words(unread, {suggested.argument, suggested.result}, context);
  const ProposedFields fields = proposed_fields(unread, suggested, words);
  std::vector<std::string> lines{mapped::spelled(fields.kept)};
  if (!fields.open.empty())
    lines.emplace_back("# Replace FIELD with key, value, expected, cas.value or result, or else with ignore.");
  if (fields.open.size() > 1) lines.emplace_back("# A key in two fields is one entry: key=A+B.");
  if (const auto entries = suggested.entries(unread); !entries.empty())
    lines.push_back("# The values suggest " + join(entries, ","));
  for (const std::string& path : fields.open) lines.push_back("FIELD=" + mapped::quoted_word(path));
  if (!words.empty()) {
    lines.emplace_back(
        "# Replace OUTCOME with fail (it had no effect), mismatch (a cas saw another value), info (it may have");
    lines.emplace_back("# happened) or absent (the key is missing). Delete the line if its word means none of these.");
  }
  const History& history = unread.history();
  for (const OutcomeWord& word : words) {
    lines.push_back(fmt::format(
        "{}  # as in line {}{}", word.entry("OUTCOME"), history.line(history.completed(word.operations.front())),
        word.value == Value("*") ? "; narrow the pattern if it matches other outcomes too" : ""));
  }
  std::vector<std::string> ignored;
  std::ranges::transform(fields.ignored, std::back_inserter(ignored), mapped::quoted_word);
  if (!ignored.empty()) lines.push_back("ignore=" + join(ignored, "|") + "  # beyond what the lines above say");
  std::ranges::move(example_lines(unread, suggested, words), std::back_inserter(lines));
  return "save this mapping as a file, edit it, and pass --fields FILE:\n    " + join(lines, "\n    ");
}

}  // namespace faultline::cli
