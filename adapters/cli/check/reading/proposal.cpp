#include "proposal.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/client_names.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "history/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

class ProposalWriter {
 public:
  ProposalWriter(const FileFields& unread, const MappingProposal& proposal)
      : unread_(unread),
        history_(unread.history()),
        proposal_(proposal),
        key_parts_(mapped::key_parts({.role = mapped::Role::key, .path = proposal.places.key})),
        entries_(unread.layout().mapping.entries),
        ignored_(unread.layout().unread.begin(), unread.layout().unread.end()) {}

  std::string text() {
    std::ranges::copy(unread_.layout().implied, std::back_inserter(entries_));
    for (const mapped::Entry& entry : unread_.layout().implied) ignored_.erase(entry.path);
    move_result();
    move_argument();
    if (!key_parts_.empty())
      std::erase_if(entries_, [](const mapped::Entry& entry) { return entry.role == Role::key; });
    std::ranges::stable_sort(entries_, {},
                             [](const mapped::Entry& entry) { return std::min(entry.role, Role::invoke); });
    lines_.push_back(mapped::spelled(entries_));
    write_choice_of_key();
    write_open_fields();
    write_outcomes();
    write_ignored();
    lines_.emplace_back("# Operations are then read like these:");
    for (const OperationIndex o : examples()) lines_.push_back("#   " + operation_line(o));
    return "save this mapping as a file, edit it, and pass --fields FILE:\n    " + join(lines_, "\n    ");
  }

 private:
  using Role = mapped::Role;

  void replace(Role role, const std::string& path) {
    std::erase_if(entries_, [&](const mapped::Entry& entry) {
      if (entry.role != role || !(entry.operation.empty() || mapped::may_find_nothing(entry.operation))) return false;
      if (entry.path != mapped::no_path) ignored_.insert(entry.path.substr(0, entry.path.rfind(".*")));
      return true;
    });
    entries_.push_back({.role = role, .path = path});
    ignored_.erase(path);
  }

  // The former field may still say how operations ended.
  void move_result() {
    const std::string& path = proposal_.places.result;
    if (path.empty()) return;
    replace(Role::result, path);
    const mapped::Entry* former = unread_.layout().mapping.find(Role::result);
    if (former == nullptr || path.starts_with(unread_.path_of(Role::result, "") + ".")) return;
    if (unread_.layout().results_are_outcomes) {
      entries_.push_back({.role = Role::status, .path = former->path});
      ignored_.erase(former->path);
      return;
    }
    for (const std::string& f : history_.functions()) {
      if (mapped::is_listed(" put write append cas ", f))
        entries_.push_back({.role = Role::result, .operation = f, .path = former->path});
    }
  }

  // The former field may hold the results of reads.
  void move_argument() {
    if (proposal_.places.argument.empty()) return;
    replace(Role::value, proposal_.places.argument);
    const std::string former = unread_.path_of(Role::value, "");
    if (!former.empty() && std::ranges::count(entries_, Role::result, &mapped::Entry::role) == 0)
      replace(Role::result, former);
  }

  void write_choice_of_key() {
    if (key_parts_.empty()) return;
    const std::string former = unread_.path_of(Role::key, "");
    lines_.emplace_back("# Replace FIELD with key in the line that names the whole key, and delete the other line.");
    lines_.push_back("FIELD=" + mapped::quoted_word(proposal_.places.key));
    lines_.push_back("FIELD=" + mapped::quoted_word(former.empty() ? std::string(mapped::no_path) : former));
  }

  void write_open_fields() {
    if (proposal_.open_fields.empty()) return;
    lines_.emplace_back("# Replace FIELD with key, value, expected, cas.value or result, or with ignore.");
    if (proposal_.open_fields.size() > 1) lines_.emplace_back("# A key in two fields is one entry: key=A+B.");
    for (const std::string& path : proposal_.open_fields) lines_.push_back("FIELD=" + mapped::quoted_word(path));
  }

  void write_outcomes() {
    bool is_explained = false;
    for (const OutcomeField& field : proposal_.outcomes) {
      const bool is_open = field.kind != OutcomeField::Kind::missing_key;
      if (is_open && !std::exchange(is_explained, true)) {
        lines_.emplace_back(
            "# Replace OUTCOME with fail (it had no effect), mismatch (a cas saw another value), info (it may have");
        lines_.emplace_back(
            "# happened) or absent (the key is missing). Delete the line if its word means none of these.");
      }
      for (const OutcomeWord& word : field.words) {
        std::string& line = lines_.emplace_back(field.entry(is_open ? "OUTCOME" : "absent", word));
        if (!word.operations.empty())
          line += fmt::format("  # as in line {}", history_.line(history_.completed(word.operations.front())));
      }
      if (!field.path.empty()) ignored_.insert(field.path);
    }
  }

  void write_ignored() {
    // The members of an ignored map are named too, unless they are so many that they must be data.
    constexpr std::size_t most_members = 40;
    std::set<std::string> members;
    for (OperationIndex o = 0; o < history_.operation_count() && members.size() <= most_members; ++o) {
      for (const auto& [path, value] : unread_.of(o)) {
        const bool is_placed = path == proposal_.places.argument || path == proposal_.places.result;
        if (!is_placed && ignored_.contains(path.substr(0, path.find('.')))) members.insert(path);
      }
    }
    if (members.size() <= most_members) ignored_.merge(members);
    std::vector<mapped::Entry> entries;
    for (const std::string& path : ignored_) {
      if (!proposal_.open_fields.contains(path)) entries.push_back({.role = Role::ignore, .path = path});
    }
    if (!entries.empty()) lines_.push_back(mapped::spelled(entries) + "  # beyond what the lines above say");
  }

  // An operation whose outcome is in doubt, a change, and a read with a result, as far as there are such.
  [[nodiscard]] std::set<OperationIndex> examples() const {
    constexpr std::size_t wanted = 3;
    std::set<OperationIndex> chosen;
    for (const OutcomeField& field : proposal_.outcomes) {
      if (chosen.empty())
        chosen.insert(std::ranges::max_element(field.words, {}, &OutcomeWord::doubt)->operations.front());
    }
    for (const bool reads : {false, true}) {
      for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
        if (mapped::may_find_nothing(function_of(history_, o)) != reads) continue;
        if (reads && mapped::is_blank(operation_with(unread_, proposal_.places, o).output)) continue;
        chosen.insert(o);
        break;
      }
    }
    for (OperationIndex o = 0; o < history_.operation_count() && chosen.size() < wanted; ++o) chosen.insert(o);
    return chosen;
  }

  // line 3: client 1, get, key "a", result "p": ok
  [[nodiscard]] std::string operation_line(OperationIndex o) const {
    Operation operation = operation_with(unread_, proposal_.places, o);
    std::string outcome(to_string(operation.outcome));
    for (const OutcomeField& field : proposal_.outcomes) {
      for (const OutcomeWord& word : field.words) {
        if (word.doubt == OutcomeWord::Doubt::unlikely || std::ranges::count(word.operations, o) == 0) continue;
        if (field.kind == OutcomeField::Kind::missing_key) {
          operation.output = {};
        } else {
          outcome = "OUTCOME";
        }
      }
    }
    const auto part = [](const char* name, const Value& value) {
      return fmt::format(", {} {}", name, clip(value.to_string(), 60));
    };
    const EventIndex invoked = history_.invoked(o);
    const std::string key = operation.key.is_null() ? "" : part("key", operation.key);
    const std::string value =
        mapped::may_find_nothing(operation.f) ? part("result", operation.output) : part("value", operation.input);
    return fmt::format("line {}: client {}, {}{}{}: {}", history_.line(invoked), client_text(history_, invoked),
                       escape_controls(operation.f), key, value, outcome);
  }

  const FileFields& unread_;
  const History& history_;
  const MappingProposal& proposal_;
  const std::vector<std::string> key_parts_;
  std::vector<mapped::Entry> entries_;
  std::set<std::string> ignored_;
  std::vector<std::string> lines_;
};

}  // namespace

std::string proposal_text(const FileFields& unread, const MappingProposal& proposal) {
  return ProposalWriter(unread, proposal).text();
}

}  // namespace faultline::cli
