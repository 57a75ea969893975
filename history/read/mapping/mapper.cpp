#include "mapper.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/lower_case.hpp"
#include "shown.hpp"
#include "vocabulary.hpp"
#include "words.hpp"

namespace faultline::mapped {

namespace {

constexpr std::string_view rest_suffix = ".*";

// The name under which an unused field is kept in its event. Models and reports find theirs at any depth.
std::string extra_name(const std::string& path) {
  const std::string last = lower_case(path.substr(path.rfind('.') + 1));
  if (last == "version") return last;
  if (path.ends_with(last) && is_listed(" ttl node revision mod_revision final? ", last)) return last;
  return is_field_name(path) || path == "error" ? "file:" + path : path;
}

// EDN that was converted to JSON may keep the colons of its keywords, as in [":w", 1, 5].
Value without_step_colons(const Value& transaction) {
  const auto has_colon = [](const Value& step) {
    return step.is_list() && !step.as_list().empty() && step.as_list()[0].is_string() &&
           is_listed(" :r :read :w :write :append ", step.as_list()[0].as_text());
  };
  if (!transaction.is_list() || std::ranges::none_of(transaction.as_list(), has_colon)) return transaction;
  std::vector<Value> steps(transaction.as_list().begin(), transaction.as_list().end());
  for (Value& step : steps) {
    if (!has_colon(step)) continue;
    std::vector<Value> parts(step.as_list().begin(), step.as_list().end());
    parts[0] = std::string(parts[0].as_text().substr(1));
    step = Value::list(std::move(parts));
  }
  return Value::list(std::move(steps));
}

}  // namespace

void Mapper::begin(Members members) {
  row_.reset(members);
  f_ = {};
  lacks_key_part_ = false;
  selected_ = &general_;
  if (std::exchange(resolved_entries_, mapping_.entries.size()) == mapping_.entries.size()) return;
  general_ = resolve({});
  by_operation_.clear();
  for (const Entry& entry : mapping_.entries) {
    if (!entry.operation.empty() && !by_operation_.contains(entry.operation))
      by_operation_.emplace(entry.operation, resolve(entry.operation));
  }
}

Mapper::Resolved Mapper::resolve(std::string_view f) {
  Resolved resolved;
  for (Entry& entry : mapping_.entries) {
    const Role role = entry.role;
    if (role != Role::operation_name && !entry.operation.empty() && entry.operation != f) continue;
    resolved.by_role[static_cast<std::size_t>(role)].push_back(&entry);
    const bool is_flag = is_outcome(role) && !entry.path.empty();
    if (is_outcome(role)) resolved.outcomes.push_back(&entry);
    if (is_flag) resolved.flags.push_back(&entry);
    if (is_flag || role == Role::ignore || role == Role::node || role == Role::version || role == Role::ttl)
      resolved.others.push_back(&entry);
  }
  // The paths of a field for one operation replace those for all.
  const auto is_general = [](const Entry* entry) { return entry->operation.empty(); };
  for (std::vector<Entry*>& paths : resolved.by_role) {
    if (!std::ranges::all_of(paths, is_general) && is_field(paths.front()->role)) std::erase_if(paths, is_general);
  }
  return resolved;
}

void Mapper::operation(std::string_view f) {
  f_ = f;
  const auto own = by_operation_.find(f);
  selected_ = own == by_operation_.end() ? &general_ : &own->second;
}

const Value* Mapper::find(Role role) {
  static const Value nothing;
  const Value* best = nullptr;
  for (Entry* entry : entries(role)) {
    const Value* found = entry->path == no_path ? &nothing : row_.find(entry->path);
    if (found == nullptr && role == Role::key) {
      if (const Value* joined = find_joined_key(*entry)) return joined;
    }
    if (found == nullptr) continue;
    entry->is_used = true;
    row_.take(found);
    if (!is_blank(*found)) return found;
    if (best == nullptr || best->is_null()) best = found;
  }
  return best;
}

const Value* Mapper::find_joined_key(Entry& entry) {
  std::vector<Value> parts;
  bool has_all = true;
  for (const std::string& path : key_parts(entry)) {
    const Value* found = row_.find(path);
    has_all = has_all && found != nullptr;
    if (found != nullptr) row_.take(found);
    parts.push_back(found == nullptr || is_blank(*found) ? Value() : *found);
  }
  if (std::ranges::all_of(parts, &Value::is_null)) return nullptr;
  // An entry with a misspelt part stays unused, and is refused at the end.
  entry.is_used = entry.is_used || has_all;
  lacks_key_part_ = std::ranges::any_of(parts, &Value::is_null);
  joined_key_ = joined_key(parts);
  return &joined_key_;
}

Value Mapper::field(Role role) {
  const Value* found = find(role);
  return found == nullptr ? Value() : *found;
}

bool Mapper::discards(Role role) const { return std::ranges::count(entries(role), no_path, &Entry::path) > 0; }

std::optional<Value> Mapper::field_or_rest(Role role) {
  if (const Value* found = find(role)) return *found;
  for (Entry* entry : entries(role)) {
    const std::string_view path = entry->path;
    if (!path.ends_with(rest_suffix)) continue;
    if (const Value* parent = row_.find(path.substr(0, path.size() - rest_suffix.size()))) {
      entry->is_used = true;
      return row_.take_rest(parent);
    }
  }
  return std::nullopt;
}

std::optional<std::string_view> Mapper::renamed(const Value& f) {
  for (Entry* entry : entries(Role::operation_name)) {
    if (!matches(entry->word, f) && lower_case(entry->word) != lower_case(word_of(f))) continue;
    entry->is_used = true;
    return entry->operation;
  }
  return std::nullopt;
}

Complaint Mapper::unnamed(const Value& f) const {
  if (is_blank(f)) {
    return {0, "expected the name of the operation, found none",
            fmt::format("if it is in another field, name that: {}", mapping_.advice("f=PATH"))};
  }
  const bool is_nested = f.is_map() || f.is_list();
  const std::string entry = is_nested ? "f=PATH" : "f.NAME=" + quoted_word(word_of(f));
  return {0, fmt::format("expected the name of the operation as text, found {}", shown(f)),
          fmt::format("give each operation its name, such as read, write or cas: {}", mapping_.advice(entry))};
}

bool Mapper::skips() {
  for (Entry* entry : entries(Role::skip)) {
    if (lower_case(entry->word) != lower_case(f_)) continue;
    entry->is_used = true;
    account_.skipped_operations.add(std::string(f_));
    return true;
  }
  return false;
}

bool Mapper::has_returned() {
  const bool has_duration = mapping_.find(Role::duration) != nullptr;
  if (mapping_.find(Role::returned) == nullptr) return !has_duration || !says_never(field(Role::duration));
  const Value end = field(Role::returned);
  if (end != Value(0) && end != Value(-1)) return !says_never(end);
  const Value call = field(Role::call);
  return call == end || word_of(call).starts_with('-');
}

std::variant<Content, Complaint> Mapper::content(LineKind kind) {
  Content content;
  content.key = field(Role::key);
  // A completion that repeats only a part of its key has that of its invocation.
  if (lacks_key_part_ && kind == LineKind::completion) content.key = {};
  for (Entry* entry : selected_->others) {
    const bool is_extra = is_field(entry->role);
    const bool is_flag = is_outcome(entry->role);
    if (entry->path == no_path) entry->is_used = true;
    const Value* found = row_.find(entry->path);
    if (found == nullptr) continue;
    row_.take(found);
    if (!is_flag || !entry->is_given) entry->is_used = true;
    if (is_extra && !found->is_null()) content.extras.emplace_back(name_of(entry->role), *found);
  }
  auto stated = read_outcome(content, kind);
  if (auto* complaint = std::get_if<Complaint>(&stated)) return std::move(*complaint);

  // A path that ends with .* takes what the others left, so the argument and the result come last.
  const bool is_cas = f_ == "cas" || f_.starts_with("compare");
  const Value* expected = is_cas ? find(Role::expected) : nullptr;
  const auto value = field_or_rest(Role::value);
  const auto result = field_or_rest(Role::result);
  content.has_value = value.has_value();
  content.has_result = result.has_value();
  content.value = value.value_or(Value());
  content.result = result.value_or(Value());
  if (f_ == "txn" || f_.empty()) {
    content.value = without_step_colons(content.value);
    content.result = without_step_colons(content.result);
  }
  // A pair is already [from to], unless the user has said where the expected value is.
  const bool is_whole = content.value.is_pair() && !mapping_.tells(Role::expected);
  const bool is_repeated = kind != LineKind::completion || (expected != nullptr && !expected->is_null());
  if (expected != nullptr && !is_whole && is_repeated) content.value = Value::list({*expected, content.value});

  apply_outcome(std::get<Stated>(stated), content);
  if (kind != LineKind::invocation) {
    auto& extras = kind == LineKind::record ? content.result_extras : content.extras;
    if (const auto found = read_flags(std::get<Stated>(stated), content)) extras.emplace_back(found_key, *found);
    if (auto assumed = assumptions(std::get<Stated>(stated), content); !assumed.empty())
      extras.emplace_back(assumed_outcome, Value::map(std::move(assumed)));
    apply_absence(is_flagged(Role::absent), kind, content);
  }
  keep_unused(content, kind);
  return content;
}

void Mapper::keep_unused(Content& content, LineKind kind) {
  const Entry* result = kind == LineKind::record ? mapping_.find(Role::result) : nullptr;
  for (auto& [path, value] : row_.unused()) {
    // A history that Faultline has written may have one from the reading of its source.
    if (path == assumed_outcome || path == found_key) continue;
    const std::string name = extra_name(path);
    if (!is_listed(" ttl node final? continues client-number ", name)) account_.unused_fields.add(path);
    const std::string_view parent = std::string_view(path).substr(0, path.find('.') + 1);
    const bool is_beside_result = result != nullptr && !parent.empty() && result->path.starts_with(parent);
    auto& extras = is_beside_result ? content.result_extras : content.extras;
    // Of two extras with one name the last is kept, and that must be the one that the mapping names.
    const bool is_mapped = (name == "node" && mapping_.tells(Role::node)) ||
                           (name == "ttl" && mapping_.tells(Role::ttl)) ||
                           (name == "version" && mapping_.tells(Role::version));
    for (const Role role : {Role::node, Role::version, Role::ttl}) {
      if (!is_mapped && name == name_of(role)) account_.implied.try_emplace(path, role);
    }
    extras.emplace_back(is_mapped ? "file:" + path : name, std::move(value));
  }
}

}  // namespace faultline::mapped
