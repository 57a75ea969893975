// The fields of an operation that no entry of the mapping took, and what their names suggest.
#pragma once

#include <initializer_list>
#include <map>
#include <string>

#include "history/mapping/layout.hpp"

namespace faultline::cli {

using Fields = std::map<std::string, Value>;  // by path; the members of a map are fields of their own

inline const std::string& function_of(const History& history, OperationIndex operation) {
  return history.functions()[history.operation_function(operation)];
}

// A history with its layout. It keeps references to both.
class FileFields {
 public:
  FileFields(const History& history, const mapped::Layout& layout) : history_(history), layout_(layout) {}

  [[nodiscard]] const History& history() const { return history_; }
  [[nodiscard]] const mapped::Layout& layout() const { return layout_; }

  // The unread fields of both events, the members of an argument or result that was read whole, and a read's argument.
  [[nodiscard]] Fields of(OperationIndex operation) const;
  // Those that may be part of the answer. What an event knew at the invocation is not, but a record has all there.
  [[nodiscard]] Fields of_answer(OperationIndex operation) const;

  // The path of an operation's field; empty if it has none. A result without an entry is where the argument is.
  [[nodiscard]] std::string path_of(mapped::Role role, std::string_view f) const;
  [[nodiscard]] bool is_ignored(const std::string& path, std::string_view f) const;

 private:
  [[nodiscard]] Fields of_event(EventIndex event) const;

  const History& history_;
  const mapped::Layout& layout_;
};

// A value as one field, or its members if it is a map.
Fields fields_in(const std::string& path, const Value& value);
// Nil if there is no such field.
Value field_at(const Fields& fields, const std::string& path);

// Whether the last name of the path holds one of these texts, in any capitals.
bool name_has_part(const std::string& path, std::initializer_list<const char*> parts);
// Whether the name says where, when or how an operation ran, as "region" and "latency_ms" do.
bool names_circumstance(const std::string& path);

}  // namespace faultline::cli
