// The parts of a file to which the mapping gives no meaning, as a table with one column for each path.
//
// A path only identifies its column. What a field may mean is decided from its values and from the user's entries, as far
// as those can tell.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "history/read/mapping/layout.hpp"

namespace faultline::cli {

inline const std::string& function_of(const History& history, OperationIndex operation) {
  return history.functions()[history.operation_function(operation)];
}

struct FieldCell {
  enum class Origin : std::uint8_t {
    request,  // an unread field of an invocation, or a member of the argument
    reply,    // an unread field of a completion or record, or a member of a write's result
    assumed,  // a status or flag whose word has no entry
    answer,   // the result of a write or cas
    wrapped   // a member of a read's result
  };
  OperationIndex operation = none;
  Origin origin = Origin::reply;
  Value value;
};

struct FieldColumn {
  std::vector<FieldCell> cells;  // in the order of operations
  bool is_answered = false;      // Some completion says more than its invocation did.

  // The operation's first value, or nil.
  [[nodiscard]] Value at(OperationIndex operation) const;
};

// It keeps references to the history and the layout.
class FileFields {
 public:
  FileFields(const History& history, const mapped::Layout& layout);

  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] const mapped::Layout& layout() const { return layout_; }
  [[nodiscard]] const std::map<std::string, FieldColumn>& columns() const { return columns_; }
  [[nodiscard]] bool has_records() const { return layout_.mapping.find(mapped::Role::call) != nullptr; }
  // Whether the events have Jepsen's types, in which ok means that the operation happened.
  [[nodiscard]] bool has_standard_types() const { return has_standard_types_; }

  // The path of an operation's field; empty if it has none. A result without an entry is where the argument is.
  [[nodiscard]] std::string path_of(mapped::Role role, std::string_view f) const;

 private:
  void add(const std::string& path, FieldCell cell);
  void add_extras(EventIndex event, FieldCell::Origin origin);
  void add_result(OperationIndex operation);

  const History& history_;
  const mapped::Layout& layout_;
  bool has_standard_types_;
  std::map<std::string, FieldColumn> columns_;
};

}  // namespace faultline::cli
