// Mapper: applies a Mapping to the lines of one file, whatever its format. Private to history/.
//
// A reader calls begin() with the fields of a line, takes the times and the client with field(), then operation(), and
// last content(), which counts what is left in the Account.
#pragma once

#include <array>
#include <optional>
#include <string>
#include <variant>

#include "account.hpp"
#include "read/bytes/complaint.hpp"
#include "row.hpp"

namespace faultline::mapped {

// What a line holds: a whole operation, or one of its two events.
enum class LineKind : std::uint8_t { record, invocation, completion };

struct Content {
  Value key;
  Value value;  // For a cas it is [from to].
  Value result;
  Value error;
  std::optional<EventType> outcome;  // It is empty if the line does not say how the operation ended.
  bool has_value = false;            // The line has the field, even if it is nil.
  bool has_result = false;
  std::vector<Value::Entry> extras;
  std::vector<Value::Entry> result_extras;  // In a record, these are the fields beside a nested result.
};

class Mapper {
 public:
  // REQUIRES: the account outlives the mapper.
  Mapper(Mapping mapping, Account& account) : mapping_(std::move(mapping)), account_(account) {}

  // A reader may change it before the first line, and add guesses between two lines.
  [[nodiscard]] Mapping& mapping() { return mapping_; }
  [[nodiscard]] const Mapping& mapping() const { return mapping_; }

  // REQUIRES: the members outlive all further calls about this line.
  void begin(Members members);
  // The first alternative that is not nil or empty; null if the line has none of them.
  const Value* find(Role role);
  Value field(Role role);
  // Whether the mapping says that the selected operation does not have the field.
  [[nodiscard]] bool discards(Role role) const;

  // The name that the mapping gives to an operation of the file, if any.
  std::optional<std::string_view> renamed(const Value& f);
  // The complaint about an operation that has neither a name nor an entry that gives it one.
  [[nodiscard]] Complaint unnamed(const Value& f) const;
  // Selects the entries for this operation. REQUIRES: the name outlives all further calls about this line.
  void operation(std::string_view f);
  // Whether the mapping leaves the selected operation out. Call it once for each operation, because it counts them.
  bool skips();

  // The meaning of a type, status or error of this line by the mapping's entries, if one matches.
  std::optional<Role> meaning_of(const Value* word);
  // Whether an entry with this role and a path of its own matches the line.
  bool is_flagged(Role role);
  // False for a record whose end is missing, or is a mark such as 0 or "never".
  bool has_returned();
  std::variant<Content, Complaint> content(LineKind kind);

 private:
  // The entries that apply to one operation, each list in the order of the mapping.
  struct Resolved {
    std::array<std::vector<Entry*>, static_cast<std::size_t>(Role::operation_name) + 1> by_role;
    std::vector<Entry*> outcomes;
    std::vector<Entry*> flags;   // the outcomes with a path
    std::vector<Entry*> others;  // the flags, the ignored fields, and those that become extras
  };
  Resolved resolve(std::string_view f);
  [[nodiscard]] const std::vector<Entry*>& entries(Role role) const {
    return selected_->by_role[static_cast<std::size_t>(role)];
  }
  const Value* find_joined_key(Entry& entry);
  std::optional<Value> field_or_rest(Role role);
  void keep_unused(Content& content, LineKind kind);

  // The outcome that the line states, and the field that states it.
  struct Stated {
    std::optional<Role> role;
    const Value* word = nullptr;
  };
  std::variant<Stated, Complaint> stated_by(Role field, LineKind kind);
  std::variant<Stated, Complaint> stated_by_status(LineKind kind);
  [[nodiscard]] std::optional<Role> outcome_of_put(const Value& word) const;
  std::optional<Role> flagged_outcome();
  std::variant<Stated, Complaint> read_outcome(Content& content, LineKind kind);
  Stated with_flags(const Stated& stated, bool has_unknown_error);
  void apply_outcome(const Stated& stated, Content& content);
  std::optional<bool> read_flags(const Stated& stated, const Content& content);
  std::vector<Value::Entry> assumptions(const Stated& stated, const Content& content);
  bool is_settled(const Entry& flag, const Value& word);
  void note_success(const std::string& path, const Value& word);
  void apply_absence(bool is_flagged_absent, LineKind kind, Content& content);

  Mapping mapping_;
  Account& account_;
  Row row_;
  Value joined_key_;
  bool lacks_key_part_ = false;  // in this line
  std::string_view f_;
  std::size_t resolved_entries_ = SIZE_MAX;  // the size of the mapping when these were made
  Resolved general_;
  std::map<std::string, Resolved, std::less<>> by_operation_;
  const Resolved* selected_ = nullptr;
};

}  // namespace faultline::mapped
