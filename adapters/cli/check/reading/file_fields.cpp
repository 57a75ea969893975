#include "file_fields.hpp"

#include <algorithm>

#include "history/mapping/vocabulary.hpp"
#include "history/recording/fields.hpp"

namespace faultline::cli {

Fields fields_in(const std::string& path, const Value& value) {
  constexpr std::size_t most_members = 40;  // A larger map is data.
  if (value.is_null()) return {};
  if (!value.is_map() || value.as_map().size() > most_members) return {{path, value}};
  Fields fields;
  for (const auto& [name, member] : value.as_map()) {
    if (mapped::is_word(name)) fields.merge(fields_in(path + "." + mapped::word_of(name), member));
  }
  return fields;
}

Value field_at(const Fields& fields, const std::string& path) {
  const auto found = fields.find(path);
  return found == fields.end() ? Value() : found->second;
}

Fields FileFields::of_event(EventIndex event) const {
  Fields fields;
  if (event == none || !history_.extra(event).is_map()) return fields;
  for (const auto& [name, value] : history_.extra(event).as_map()) {
    const std::string path = mapped::word_of(name);
    // In a home-made file, these two need not mean what they mean in Faultline's own.
    const bool is_own = layout_.is_mapped && (path == "lost" || path == "found");
    if ((is_usual_extra(path) && !is_own) || path == "ttl") continue;
    const bool is_renamed = layout_.is_mapped && path.starts_with("file:");
    fields.merge(fields_in(is_renamed ? path.substr(path.find(':') + 1) : path, value));
  }
  return fields;
}

Fields FileFields::of(OperationIndex operation) const {
  const EventIndex invoked = history_.invoked(operation), completed = history_.completed(operation);
  Fields fields = of_event(completed);
  fields.merge(of_event(invoked));
  for (const auto& [role, event] : {std::pair{mapped::Role::result, completed}, {mapped::Role::value, invoked}}) {
    if (event == none || !history_.packed(event).empty() || !history_.value(event).is_map()) continue;
    fields.merge(fields_in(path_of(role, function_of(history_, operation)), history_.value(event)));
  }
  const std::string& f = function_of(history_, operation);
  if (completed == none || !mapped::is_read(f) || layout_.mapping.find(mapped::Role::call) == nullptr) return fields;
  // The result of a record may be [value found], or a status beside the value.
  const Value &asked = history_.value(invoked), &answer = history_.value(completed);
  if (answer.is_pair() && answer.as_list()[1].is_boolean()) {
    for (const std::size_t i : {0, 1})
      fields.emplace(path_of(mapped::Role::result, f) + "." + std::to_string(i), answer.as_list()[i]);
  }
  if (!mapped::is_blank(asked) && !mapped::is_blank(answer) && asked != answer && !asked.is_map())
    fields.emplace(path_of(mapped::Role::value, f), asked);
  return fields;
}

Fields FileFields::of_answer(OperationIndex operation) const {
  Fields answered = of_event(history_.completed(operation));
  Fields asked = of_event(history_.invoked(operation));
  if (layout_.mapping.find(mapped::Role::call) != nullptr) {
    answered.merge(asked);
  } else {
    std::erase_if(answered, [&](const auto& field) { return field_at(asked, field.first) == field.second; });
  }
  return answered;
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

bool FileFields::is_ignored(const std::string& path, std::string_view f) const {
  return std::ranges::any_of(layout_.mapping.entries, [&](const mapped::Entry& entry) {
    const bool covers = path == entry.path || path.starts_with(entry.path + ".");
    return entry.role == mapped::Role::ignore && covers && (entry.operation.empty() || entry.operation == f);
  });
}

bool name_has_part(const std::string& path, std::initializer_list<const char*> parts) {
  const std::string name = mapped::squeezed(path.substr(path.rfind('.') + 1));
  return std::ranges::any_of(parts, [&](const char* part) { return name.find(part) != std::string::npos; });
}

bool names_circumstance(const std::string& path) {
  if (name_has_part(path, {"stat", "err", "code", "result",  "resp", "reply", "out", "fail", "succe", "wrong",
                           "not",  "val", "down", "exhaust", "key",  "ack",   "ok",  "lost", "chang", "replicated"}))
    return false;
  const std::string name = mapped::squeezed(path.substr(path.rfind('.') + 1));
  return mapped::is_listed(" seq sequence index idx term epoch round try ts dc az via port role mode target ", name) ||
         name_has_part(path, {"node",    "server",  "servedby", "replica", "host",   "endpoint",    "addr",
                              "leader",  "member",  "peer",     "region",  "zone",   "latency",     "duration",
                              "elapsed", "attempt", "tries",    "retried", "cached", "consistency", "timestamp"});
}

}  // namespace faultline::cli
