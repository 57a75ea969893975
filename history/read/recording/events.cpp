#include "events.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "notes/faults/fault_names.hpp"
#include "numbers.hpp"
#include "read/mapping/vocabulary.hpp"
#include "shown.hpp"
#include "words.hpp"

namespace faultline::mapped {

namespace {

bool may_invoke(const Value& value) {
  return is_word(value) && is_listed(" invoke invocation call begin start request send ", squeezed(value.as_text()));
}

Complaint lacking(Mapper& mapper, const RawEvent& raw, Role role) {
  std::vector<std::string_view> missing;
  for (const Role field : {Role::type, Role::process, Role::f, Role::key, Role::value}) {
    if (mapper.find(field) == nullptr) missing.push_back(name_of(field));
  }
  const Entry* entry = mapper.mapping().find(role);
  const std::string path = escape_controls(entry == nullptr ? name_of(role) : entry->path);
  return {raw.at, fmt::format("expected an event with the field \"{}\", found none", path),
          starting_advice(mapper.mapping(), raw.fields.as_map(), missing)};
}

std::optional<Complaint> map_type(Mapper& mapper, RawEvent& raw) {
  const Value* type = mapper.find(Role::type);
  const std::optional<Role> stated = mapper.meaning_of(type);
  const bool says_invoke = type != nullptr && !stated && squeezed(word_of(*type)) == "invoke";
  if (says_invoke || stated == Role::invoke || mapper.is_flagged(Role::invoke)) {
    raw.event.type = EventType::invoke;
    return std::nullopt;
  }
  raw.event.type = EventType::ok;
  if (type == nullptr || is_blank(*type)) {
    const Entry* invoke = mapper.mapping().find(Role::invoke);
    const bool flags_invocations = invoke != nullptr && !invoke->path.empty();
    return flags_invocations ? std::nullopt : std::optional(lacking(mapper, raw, Role::type));
  }
  const std::optional<Role> role = stated ? stated : usual_outcome(*type);
  if (role == Role::info) raw.event.type = EventType::info;
  if (role) return std::nullopt;
  return Complaint{raw.at, fmt::format(R"(expected a type "invoke", "ok", "fail" or "info", found {})", shown(*type)),
                   type_advice(mapper.mapping(), *type)};
}

std::optional<Complaint> map_process(Mapper& mapper, RawEvent& raw) {
  const Value process = mapper.field(Role::process);
  if (process.is_null() && raw.event.type == EventType::info) {
    raw.unnamed = true;
    return std::nullopt;
  }
  if (process.is_null()) {
    // Only the reader of EDN allows events without a process, and marks them all as unnamed.
    raw.unnamed = raw.unnamed && !mapper.mapping().tells(Role::process);
    for (const auto& [name, value] : raw.fields.as_map()) {
      if (looks_like(name.as_text()) == "process" && !value.is_null()) raw.unnamed = false;
    }
    return raw.unnamed ? std::nullopt : std::optional(lacking(mapper, raw, Role::process));
  }
  raw.unnamed = false;
  if (process.is_integer() && process.as_integer() >= nemesis_process) {
    raw.event.process = process.as_integer();
  } else if (process.is_integer() || is_big_integer(process) || is_fraction(process)) {
    return Complaint{raw.at, fmt::format("expected an integer >= -1 or a name as process, found {}", shown(process)),
                     "-1 is the nemesis, clients count from 0"};
  } else {
    raw.process_name = process;
  }
  return std::nullopt;
}

// The fields of a note are not those of an operation, so they are kept as they are.
void map_note(Mapper& mapper, RawEvent& raw) {
  const Value* mapped_f = mapper.find(Role::f);
  const Value* mapped_value = mapper.find(Role::value);
  const bool has_own_value = mapped_value == nullptr || !raw.fields.get("value").is_null();
  const Value& f = mapped_f == nullptr ? raw.fields.get("f") : *mapped_f;
  raw.event.f = composed_nemesis_name(f).value_or(word_of(f));
  raw.event.value = has_own_value ? raw.fields.get("value") : *mapped_value;
  raw.has_f = true;
  raw.has_value = false;
  std::vector<Value::Entry> extras;
  for (const Value::Entry& field : raw.fields.as_map()) {
    if (!is_field_name(field.first.as_text())) extras.push_back(field);
  }
  if (const Value& name = raw.event.extra.get("process"); !name.is_null()) extras.emplace_back("process", name);
  if (!extras.empty()) raw.event.extra = Value::map(std::move(extras));
}

void fill_event(Content content, RawEvent& raw) {
  Event& event = raw.event;
  const bool completes = event.type != EventType::invoke;
  if (completes) event.type = content.outcome.value_or(content.error.is_null() ? EventType::ok : EventType::info);
  event.key = std::move(content.key);
  event.value = completes && content.has_result ? std::move(content.result) : std::move(content.value);
  raw.has_value = content.has_value;
  if (!content.error.is_null()) content.extras.emplace_back("error", content.error);
  if (const Value& name = event.extra.get("process"); !name.is_null()) content.extras.emplace_back("process", name);
  event.extra = content.extras.empty() ? Value() : Value::map(std::move(content.extras));
}

struct Leaf {
  std::string path;
  std::string_view looks_like;
  Value value;
};

// The fields of an event, and after them the members of those that are maps.
std::vector<Leaf> leaves_of(Members members) {
  std::vector<Leaf> leaves;
  for (const auto& [name, value] : members) {
    if (!value.is_map()) leaves.push_back({word_of(name), looks_like(word_of(name)), value});
  }
  for (const auto& [name, value] : members) {
    if (!value.is_map()) continue;
    for (const auto& [inner, member] : value.as_map())
      leaves.push_back({word_of(name) + "." + word_of(inner), looks_like(word_of(inner)), member});
    leaves.push_back({word_of(name), looks_like(word_of(name)), value});
  }
  return leaves;
}

bool may_hold(const Leaf& leaf, std::string_view field) {
  const bool is_type = may_invoke(leaf.value) || parse_event_type(word_of(leaf.value)).has_value();
  if (field == "type") return may_invoke(leaf.value) || (is_type && leaf.looks_like == field);
  if (field != "f") return leaf.looks_like == field;
  const bool is_name = is_word(leaf.value) || leaf.value.is_integer();
  return is_name && !is_type && (leaf.looks_like == "f" || leaf.looks_like == "type");
}

}  // namespace

Mapping with_event_defaults(Mapping mapping) {
  for (const Role role :
       {Role::index, Role::time, Role::type, Role::process, Role::f, Role::key, Role::value, Role::error}) {
    const std::string name(name_of(role));
    const auto claims_name = [&](const Entry& entry) {
      const bool shares_value = entry.role == Role::result && role == Role::value;
      return !is_outcome(entry.role) && entry.operation.empty() && entry.path == name && !shares_value;
    };
    if (mapping.find(role) == nullptr && std::ranges::none_of(mapping.entries, claims_name))
      mapping.entries.push_back({.role = role, .path = name});
  }
  return mapping;
}

Value fields_of(const RawEvent& raw) {
  const Event& event = raw.event;
  const bool is_nemesis = event.process < 0 || word_of(raw.process_name) == "nemesis";
  const bool holds_error = raw.may_be_error && !is_nemesis;
  std::vector<Value::Entry> fields{{"type", to_string(event.type)},
                                   {"process", raw.process_name.is_null() ? Value(event.process) : raw.process_name},
                                   {"f", event.f},
                                   {holds_error ? "error" : "value", event.value}};
  if (!event.error().is_null()) fields.emplace_back("error", event.error());
  return Value::map(std::move(fields));
}

std::optional<Complaint> map_envelope(Mapper& mapper, RawEvent& raw) {
  raw.at_index = raw.at_time = raw.at_process = raw.at_f = raw.at_key = raw.at_value = raw.at;
  raw.may_be_error = false;
  mapper.begin(raw.fields.as_map());
  raw.time = mapper.field(Role::time);
  // Jepsen writes -1 for an index that was never assigned.
  if (const Value index = mapper.field(Role::index); !index.is_null() && index != Value(-1)) {
    if (!index.is_integer() || index.as_integer() < 0)
      return Complaint{raw.at, fmt::format("expected an integer >= 0 as index, found {}", shown(index)), {}};
    raw.index = index.as_integer();
  }
  if (auto complaint = map_type(mapper, raw)) return complaint;
  return map_process(mapper, raw);
}

std::variant<bool, Complaint> map_content(Mapper& mapper, RawEvent& raw, const History& history) {
  Event& event = raw.event;
  mapper.begin(raw.fields.as_map());
  if (event.process < 0) {
    map_note(mapper, raw);
    return true;
  }
  for (const Role read_before : {Role::index, Role::time, Role::type, Role::process}) mapper.find(read_before);
  const bool invokes = event.type == EventType::invoke;
  const OperationIndex open = invokes ? none : history.open_operation(event.process);
  const Value f = mapper.field(Role::f);
  raw.has_f = true;
  if (is_blank(f) && open != none) {
    event.f = history.functions()[history.operation_function(open)];
  } else if (const auto name = mapper.renamed(f)) {
    event.f = *name;
  } else if (is_blank(f)) {
    if (invokes && !mapper.field(Role::value).is_list()) return lacking(mapper, raw, Role::f);
    raw.has_f = !invokes;  // The recorder recognises a transaction, and refuses a completion without invocation.
  } else if (is_word(f) || f.is_tagged()) {
    event.f = word_of(f);
  } else {
    return mapper.unnamed(f);
  }
  mapper.operation(event.f);
  if (invokes && mapper.skips()) return false;
  auto mapped = mapper.content(invokes ? LineKind::invocation : LineKind::completion);
  if (auto* complaint = std::get_if<Complaint>(&mapped)) return std::move(*complaint);
  Content& content = std::get<Content>(mapped);
  // Some files give the result a field of its own only for some operations. Where that is nil, the value stands in for
  // it, unless it only repeats the invocation's or is the map around the result.
  if (open != none && content.result.is_null() && !mapper.discards(Role::result)) {
    const bool is_placeholder = may_find_nothing(event.f) && mapper.mapping().tells(Role::result) &&
                                content.value == history.value(history.invoked(open));
    const Entry* result = mapper.mapping().find(Role::result);
    const Entry* value = mapper.mapping().find(Role::value);
    const bool is_wrapper = result != nullptr && value != nullptr && result->path.starts_with(value->path + ".");
    content.has_result = (content.has_result && is_placeholder) || (is_wrapper && content.value.is_map());
  }
  fill_event(std::move(content), raw);
  return true;
}

std::string type_advice(const Mapping& mapping, const Value& type) {
  const std::string word = quoted_word(clip(word_of(type), 80));
  if (may_invoke(type))
    return fmt::format("if that is an invocation, read the file with {}", mapping.advice("invoke=" + word));
  return fmt::format("say what it means with {}, where OUTCOME is one of the four", mapping.advice("OUTCOME=" + word));
}

std::string starting_advice(const Mapping& mapping, Members others, std::span<const std::string_view> missing) {
  const std::vector<Leaf> leaves = leaves_of(others);
  std::vector<std::string> entries;
  bool is_complete = true;
  for (const std::string_view field : missing) {
    const auto found = std::ranges::find_if(leaves, [&](const Leaf& leaf) { return may_hold(leaf, field); });
    if (found == leaves.end()) {
      if (field != "type" && field != "process" && field != "f") continue;
      entries.push_back(fmt::format("{}=PATH", field));
      is_complete = false;
      continue;
    }
    entries.push_back(fmt::format("{}={}", field, quoted_word(clip(found->path, 80))));
    const std::string word = quoted_word(word_of(found->value));
    const bool has_own_types = field == "type" && may_invoke(found->value) && squeezed(word) != "invoke";
    const bool has_numbers = field == "f" && found->value.is_integer();
    if (has_own_types) entries.push_back(fmt::format("invoke={},ok=WORD", word));
    if (has_numbers) entries.push_back("f.NAME=" + word);
    is_complete = is_complete && !has_own_types && !has_numbers;
  }
  constexpr std::string_view needs = "an event needs type, process, f and value";
  if (leaves.empty() || entries.empty()) return std::string(needs);
  const std::string option = mapping.advice(fmt::format("{}", fmt::join(entries, ",")));
  if (is_complete) return "if they have other names, read the file with " + option;
  const bool may_be_record = std::ranges::count(entries, "type=PATH") > 0;
  return fmt::format("{}; start from {} and fill in the capitals{}", needs, option,
                     may_be_record ? ", or name call=PATH,return=PATH if each JSON object is a whole operation" : "");
}

}  // namespace faultline::mapped
