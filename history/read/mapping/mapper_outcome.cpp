// How an operation ended. A flag overrules the error, the error overrules the status, and the status the type.
#include <fmt/format.h>

#include <algorithm>

#include "mapper.hpp"
#include "shown.hpp"
#include "vocabulary.hpp"
#include "words.hpp"

namespace faultline::mapped {
namespace {

// The argument stays.
void answer_with(Value result, Content& content) {
  content.outcome = EventType::ok;
  content.error = {};
  content.result = std::move(result);
  content.has_result = true;
}

}  // namespace

std::optional<Role> Mapper::meaning_of(const Value* word) {
  if (word == nullptr || word->is_null()) return std::nullopt;
  for (Entry* entry : selected_->outcomes) {
    if (!matches(entry->word, *word)) continue;
    if (!entry->path.empty() && row_.find(entry->path) != word) continue;
    // info=* is meant for all remaining errors, and must not take the successes with it.
    const bool is_wildcard = entry->word.find('*') != std::string::npos;
    if (is_wildcard && (usual_outcome(*word) == Role::ok || says_no_error(*word) || word_of(*word) == "invoke"))
      continue;
    entry->is_used = true;
    return entry->role;
  }
  return std::nullopt;
}

bool Mapper::is_flagged(Role role) {
  for (Entry* entry : entries(role)) {
    if (entry->path.empty()) continue;
    const Value* found = row_.find(entry->path);
    if (!matches(entry->word, found == nullptr ? Value() : *found)) continue;
    // As in a status, * is meant for the errors and not for a word that says there was none.
    const bool takes_all_errors =
        entry->word == "*" && (role == Role::fail || role == Role::info || role == Role::mismatch);
    if (takes_all_errors && found != nullptr &&
        (says_no_error(*found) || (is_word(*found) && usual_outcome(*found) == Role::ok)))
      continue;
    entry->is_used = true;
    return true;
  }
  return false;
}

// These are the answers of MIT 6.5840's key-value server.
std::optional<Role> Mapper::outcome_of_put(const Value& word) const {
  if (f_ != "put" || !is_word(word)) return std::nullopt;
  if (word.as_text() == "ErrVersion" || word.as_text() == "ErrNoKey") return Role::fail;
  if (word.as_text() == "ErrMaybe") return Role::info;
  return std::nullopt;
}

std::optional<Role> Mapper::flagged_outcome() {
  for (const Role role : {Role::info, Role::mismatch, Role::fail, Role::ok}) {
    if (is_flagged(role)) return role;
  }
  return std::nullopt;
}

std::variant<Mapper::Stated, Complaint> Mapper::stated_by(Role field, LineKind kind) {
  const Value* word = find(field);
  if (word == nullptr || is_blank(*word)) return Stated{};
  std::optional<Role> role = meaning_of(word);
  if (!role && is_read(f_) && squeezed(word_of(*word)) == "false") ++account_.false_reads;
  if (!role) role = usual_outcome(*word);
  if (!role) role = outcome_of_put(*word);
  if (!role && kind == LineKind::record && !missing_key_text(*word).empty()) role = Role::absent;
  if (role && role != Role::invoke) return Stated{role, word};
  if (word_of(*word).find_first_not_of(" _-:") == std::string::npos) return Stated{};
  return Complaint{
      0, fmt::format("expected ok, fail, info or timeout as the end of an operation, found {}", shown(*word)),
      fmt::format("say what it means with {}, where OUTCOME is ok, fail (it certainly had no effect), info (that is "
                  "unknown), mismatch (a cas saw another value) or absent (the key is missing)",
                  mapping_.advice("OUTCOME=" + quoted_word(clip(word_of(*word), 80))))};
}

std::variant<Mapper::Stated, Complaint> Mapper::stated_by_status(LineKind kind) {
  auto by_type = stated_by(Role::type, kind);
  auto by_status = stated_by(Role::status, kind);
  const Stated* type = std::get_if<Stated>(&by_type);
  const Stated* status = std::get_if<Stated>(&by_status);
  if (type == nullptr) return by_type;
  if (status == nullptr) return by_status;
  const bool has_returned = type->role.value_or(Role::ok) == Role::ok;
  if (status->role && (status->role != Role::ok || has_returned)) return by_status;
  // An event of a type such as "return" says only that an answer came, which may be an error.
  const bool is_neutral =
      kind == LineKind::completion && type->role == Role::ok && squeezed(word_of(*type->word)) != "ok";
  return is_neutral ? Stated{} : *type;
}

std::variant<Mapper::Stated, Complaint> Mapper::read_outcome(Content& content, LineKind kind) {
  const Value* error = find(Role::error);
  if (error != nullptr && (is_blank(*error) || *error == Value(false))) error = nullptr;
  if (kind == LineKind::invocation) {
    if (error != nullptr) content.error = *error;
    return Stated{};
  }
  auto by_status = stated_by_status(kind);
  if (std::holds_alternative<Complaint>(by_status)) return by_status;
  Stated stated = std::get<Stated>(by_status);

  std::optional<Role> by_error = meaning_of(error);
  if (error != nullptr && !by_error) {
    const bool is_guessed = kind == LineKind::record && is_read(f_);
    if (is_guessed && !missing_key_text(*error).empty()) by_error = Role::absent;
    if (!stated.role && says_no_error(*error)) by_error = Role::ok;
    if (!stated.role && !by_error) by_error = outcome_of_put(*error);
  }
  if (error != nullptr && by_error != Role::ok) content.error = *error;
  if (by_error && by_error != Role::ok) stated = {by_error, error};
  return with_flags(stated, error != nullptr && !by_error);
}

Mapper::Stated Mapper::with_flags(const Stated& stated, bool has_unknown_error) {
  // A client that got no answer leaves its flags at false. Beside an error, they prove neither a refusal nor a missing key.
  const std::optional<Role> flagged = flagged_outcome();
  const bool is_unanswered =
      stated.role == Role::info || (!stated.role && (has_unknown_error || (flagged && !has_returned())));
  const bool is_absent_by_default = stated.role == Role::absent && stated.word->is_boolean() && has_unknown_error;
  if (flagged == Role::info || is_absent_by_default) return Stated{Role::info};
  // A word or code for a missing key is the answer of a read, whatever its status.
  for (const Entry* entry : entries(Role::absent)) {
    const bool is_unsuccessful_read = may_find_nothing(f_) && stated.role.value_or(Role::ok) != Role::ok;
    const Value* word = is_unsuccessful_read && !entry->path.empty() ? row_.find(entry->path) : nullptr;
    const bool is_reason = word != nullptr && !word->is_boolean() && !is_blank(*word) && *word != Value(0);
    if (is_reason && matches(entry->word, *word)) return Stated{Role::absent, word};
  }
  const auto is_explicit = [&](const Entry* entry) {
    const Value* found = entry->role == flagged ? row_.find(entry->path) : nullptr;
    return found != nullptr && !is_blank(*found) && *found != Value(false) && matches(entry->word, *found);
  };
  const bool has_answer = !is_unanswered || std::ranges::any_of(selected_->flags, is_explicit);
  // A flag that was only guessed may be left at false by a call that failed for another reason.
  if (flagged == Role::mismatch && stated.role == Role::fail && !mapping_.tells(Role::mismatch))
    return Stated{Role::fail};
  if (flagged && flagged != Role::ok && has_answer) return Stated{flagged};
  if (stated.role) return stated;
  if (flagged == Role::ok && has_answer) return Stated{Role::ok};

  // Where a flag marks the successes, the outcome of a line without it is unknown.
  const auto marks_success = [](const Entry* entry) { return entry->role == Role::ok; };
  const bool lacks_mark = std::ranges::any_of(selected_->flags, marks_success);
  const bool found_nothing = may_find_nothing(f_) && std::ranges::any_of(selected_->flags, [&](const Entry* entry) {
                               return marks_success(entry) && meaning_of(row_.find(entry->path)) == Role::absent;
                             });
  if (found_nothing) return Stated{Role::ok};
  return lacks_mark ? Stated{Role::info} : Stated{};
}

void Mapper::apply_outcome(const Stated& stated, Content& content) {
  if (!stated.role) return;
  switch (*stated.role) {
    case Role::ok: content.outcome = EventType::ok; break;
    case Role::fail:
      content.outcome = EventType::fail;
      // The model versioned-kv checks why a put was refused.
      if (stated.word != nullptr && outcome_of_put(*stated.word) == Role::fail) content.error = *stated.word;
      break;
    case Role::mismatch:
      if (may_answer_false(f_)) return answer_with(false, content);
      content.outcome = EventType::fail;
      content.error = "precondition-failed";
      break;
    case Role::absent: {
      // A read has its answer and a delete has nothing to do. Any other operation was refused.
      const bool is_done = may_find_nothing(f_) || f_ == "delete";
      content.outcome = is_done ? EventType::ok : EventType::fail;
      content.error = is_done ? Value() : *stated.word;
      if (!is_done && !is_listed(" cas cad remove ", f_))
        account_.dropped_answers.add(fmt::format("{} answered {}", f_, word_of(*stated.word)));
      if (!is_done) break;
      content.value = content.result = {};
      account_.absent_words.add(word_of(*stated.word));
      break;
    }
    default: content.outcome = EventType::info;
  }
}

// Of an operation that counts as a success: what its flags say beyond that. Returns whether a delete found its key.
std::optional<bool> Mapper::read_flags(const Stated& stated, const Content& content) {
  if (content.outcome.value_or(EventType::ok) != EventType::ok || !content.error.is_null()) return std::nullopt;
  std::optional<bool> has_deleted;
  if (f_ == "delete" && stated.role == Role::absent) has_deleted = false;
  const Value& answer = content.result.is_null() ? content.value : content.result;
  for (const Entry* entry : entries(Role::absent)) {
    const Value* flag = entry->path.empty() ? nullptr : row_.find(entry->path);
    if (flag == nullptr || !flag->is_boolean()) continue;
    const bool says_absent = matches(entry->word, *flag);
    if (is_read(f_) && !says_absent && is_blank(answer)) account_.found_blanks.add(entry->path);
    const bool has_value = is_read(f_) && !is_blank(answer) && answer != Value(0);
    if (f_ == "delete") has_deleted = !says_absent;
    account_.fills_in_flags |= f_ == "put" || f_ == "write";
    if (f_ == "remove" || (says_absent && (has_value || f_ == "cas")))
      account_.dropped_answers.add(
          fmt::format("{} answered {}{}={}", f_, has_value ? "a value with " : "", entry->path, word_of(*flag)));
  }
  return has_deleted;
}

void Mapper::note_success(const std::string& path, const Value& word) {
  auto& by_operation = account_.successes[path];
  if (!by_operation.contains(f_)) by_operation.emplace(f_, word);
}

// Whether the entries for the flag's path say what this word means. One for true or false implies its opposite.
bool Mapper::is_settled(const Entry& flag, const Value& word) {
  if (word.is_map()) return true;
  for (const Entry& other : mapping_.entries) {
    if (other.path != flag.path || (!other.operation.empty() && other.operation != f_)) continue;
    if (!is_outcome(other.role) || matches(other.word, word)) return true;
    if (other.word == "true" && other.role != Role::ok && (word == Value(false) || is_blank(word))) return true;
    if (other.word == "false" && other.role != Role::ok && word == Value(true)) {
      note_success(flag.path, word);
      return true;
    }
  }
  return false;
}

// The content of the extra field `assumed_outcome`.
std::vector<Value::Entry> Mapper::assumptions(const Stated& stated, const Content& content) {
  std::vector<Value::Entry> assumed;
  // These words say that an operation did not succeed, but not that it had no effect.
  const bool is_vague_failure = stated.role == Role::fail && stated.word != nullptr && !meaning_of(stated.word) &&
                                is_listed(" false no failed failure ", squeezed(word_of(*stated.word)));
  const bool is_success = content.outcome ? content.outcome == EventType::ok : content.error.is_null();
  for (const Role role : {Role::type, Role::status}) {
    for (const Entry* entry : entries(role)) {
      const Value* word = row_.find(entry->path);
      const bool is_missing = word == nullptr || is_blank(*word);
      if (is_vague_failure && word == stated.word) assumed.emplace_back(entry->path, *word);
      if (!is_success || stated.role == Role::absent) continue;
      if (!is_missing) note_success(entry->path, *word);
      if (is_missing && is_blank(field(role)) && !is_flagged(Role::ok))
        assumed.emplace_back(entry->path, word == nullptr ? Value() : *word);
    }
  }
  if (!is_success) return assumed;
  // Where answers are maps, a line without one may have got no answer.
  for (const Entry* result : entries(Role::result)) {
    const std::string parent = result->path.substr(0, result->path.find('.'));
    if (stated.role || result->is_given || parent == result->path) continue;
    if (const Value* answer = row_.find(parent); answer != nullptr && !answer->is_null()) {
      note_success(parent, "*");
    } else {
      assumed.emplace_back(parent, Value());
    }
  }
  for (const Entry* flag : selected_->flags) {
    if (flag->role == Role::absent || flag->role == Role::invoke) continue;
    const Value* found = row_.find(flag->path);
    const Value word = found == nullptr ? Value() : *found;
    if (!is_settled(*flag, word)) assumed.emplace_back(flag->path, word);
  }
  return assumed;
}

// A flag or a result can say that nothing was there, but not that the operation succeeded.
void Mapper::apply_absence(bool is_flagged_absent, LineKind kind, Content& content) {
  if (content.outcome.value_or(EventType::ok) != EventType::ok) return;
  if (f_ == "swap" && is_flagged_absent && content.error.is_null()) {
    answer_with({}, content);
    if (kind == LineKind::completion) content.value = {};  // There it may stand in for the result.
  }
  if (!may_find_nothing(f_)) return;
  const Value& answer = content.result.is_null() ? content.value : content.result;
  bool is_absent = is_flagged_absent;
  for (Entry* entry : entries(Role::absent)) {
    if (is_absent || answer.is_null()) break;
    if (!entry->path.empty() || !matches(entry->word, answer)) continue;
    is_absent = entry->is_used = true;
    account_.absent_words.add(word_of(answer));
  }
  if (is_absent) content.value = content.result = {};
}

}  // namespace faultline::mapped
