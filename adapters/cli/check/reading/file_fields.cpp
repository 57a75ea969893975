#include "file_fields.hpp"

#include <algorithm>

#include "history/read/mapping/vocabulary.hpp"
#include "history/read/recording/fields.hpp"

namespace faultline::cli {

Value FieldColumn::at(OperationIndex operation) const {
  const auto found = std::ranges::lower_bound(cells, operation, {}, &FieldCell::operation);
  return found != cells.end() && found->operation == operation ? found->value : Value();
}

FileFields::FileFields(const History& history, const mapped::Layout& layout)
    : history_(history),
      layout_(layout),
      has_standard_types_(!has_records() && !layout.mapping.tells(mapped::Role::ok) &&
                          !layout.mapping.tells(mapped::Role::invoke)) {
  using enum FieldCell::Origin;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex invoked = history.invoked(o), completed = history.completed(o);
    add_extras(invoked, has_records() ? reply : request);
    if (history.packed(invoked).empty() && history.value(invoked).is_map())
      add(path_of(mapped::Role::value, function_of(history, o)), {o, request, history.value(invoked)});
    if (completed == none) continue;
    add_extras(completed, reply);
    if (history.packed(completed).empty()) add_result(o);
  }
}

void FileFields::add(const std::string& path, FieldCell cell) {
  // A file that exceeds these limits has data in the names of its fields.
  constexpr std::size_t most_members = 40, most_columns = 200;
  for (const mapped::Entry& entry : layout_.mapping.entries) {
    if (entry.role != mapped::Role::ignore || entry.path != path) continue;
    if (entry.operation.empty() || entry.operation == function_of(history_, cell.operation)) return;
  }
  if (cell.value.is_map() && cell.value.as_map().size() <= most_members) {
    for (const auto& [name, member] : cell.value.as_map()) {
      if (mapped::is_word(name)) add(path + "." + mapped::word_of(name), {cell.operation, cell.origin, member});
    }
  } else if (!path.empty() && (columns_.size() < most_columns || columns_.contains(path))) {
    FieldColumn& column = columns_[path];
    if (!column.is_answered && cell.origin != FieldCell::Origin::request)
      column.is_answered = cell.value.is_null() || column.at(cell.operation) != cell.value;
    column.cells.push_back(std::move(cell));
  }
}

void FileFields::add_extras(EventIndex event, FieldCell::Origin origin) {
  // Models and reports read these without an entry. The mapper adds "file:" where an entry has overruled that.
  constexpr std::string_view understood =
      " error node process version revision mod_revision ttl final? continues client-number file:node file:version "
      "file:ttl file:found ";
  if (!history_.extra(event).is_map()) return;
  const OperationIndex o = history_.operation_of(event);
  const bool has_usual_extras = !layout_.is_mapped || (has_standard_types_ && layout_.has_indices);
  for (const auto& [name, value] : history_.extra(event).as_map()) {
    const std::string path = mapped::word_of(name);
    if (layout_.is_mapped && path == mapped::assumed_outcome) {
      for (const auto& [flag, word] : value.as_map()) add(mapped::word_of(flag), {o, FieldCell::Origin::assumed, word});
    } else if (!mapped::is_listed(understood, path) && !(has_usual_extras && is_usual_extra(path))) {
      const bool is_renamed = layout_.is_mapped && path.starts_with("file:");
      add(is_renamed ? path.substr(path.find(':') + 1) : path, {o, origin, value});
    }
  }
}

void FileFields::add_result(OperationIndex operation) {
  using enum FieldCell::Origin;
  const std::string& f = function_of(history_, operation);
  const std::string path = path_of(mapped::Role::result, f);
  const Value& result = history_.value(history_.completed(operation));
  if (f == "cas" || (layout_.is_mapped && mapped::is_listed(" put write append delete ", f))) {
    const bool is_echo = result == history_.value(history_.invoked(operation));
    if (!is_echo || (!result.is_map() && !layout_.results_are_outcomes && path != path_of(mapped::Role::value, f)))
      add(path, {operation, result.is_map() ? reply : answer, result});
  }
  if (mapped::may_find_nothing(f) && result.is_map()) add(path, {operation, wrapped, result});
  if (!mapped::is_read(f) || !has_records()) return;
  // The result of a record may be [value found], or a status beside the value.
  if (result.is_pair() && result.as_list()[1].is_boolean()) {
    add(path + ".0", {operation, wrapped, result.as_list()[0]});
    add(path + ".1", {operation, wrapped, result.as_list()[1]});
  }
  const Value& argument = history_.value(history_.invoked(operation));
  if (!mapped::is_blank(argument) && !mapped::is_blank(result) && argument != result && !argument.is_map())
    add(path_of(mapped::Role::value, f), {operation, wrapped, argument});
}

std::string FileFields::path_of(mapped::Role role, std::string_view f) const {
  for (const std::string_view scope : {f, std::string_view()}) {
    for (const mapped::Entry& entry : layout_.mapping.entries) {
      if (entry.role != role || entry.operation != scope) continue;
      return entry.path == mapped::no_path ? "" : entry.path.substr(0, entry.path.rfind(".*"));
    }
  }
  return role == mapped::Role::result ? path_of(mapped::Role::value, f) : "";
}

}  // namespace faultline::cli
