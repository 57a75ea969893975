#include "meanings.hpp"

#include <faultline/rng.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace faultline::wire {
namespace {

using MessageKind = RaftMessage::Kind;

struct KindWords {
  MessageKind kind;
  std::string_view key;
  std::vector<std::string_view> words;  // A usual name contains one of them.
};

// The first that fits counts.
const std::vector<KindWords>& kind_words() {
  static const std::vector<KindWords> all{
      {MessageKind::pre_vote, "pre-vote", {"prevote"}},
      {MessageKind::vote, "vote", {"vote", "campaign"}},
      {MessageKind::snapshot, "snapshot", {"snap", "install", "chunk"}},
      {MessageKind::append, "append", {"append", "msgapp", "heartbeat", "logre", "requestlog", "replicate"}}};
  return all;
}

// An entry that was read back from a disk may have "" or nothing in the place of null, and 1.0 in that of 1.
std::uint64_t digest_of(const Value& value) {
  std::uint64_t digest = 0;
  if (value.is_map()) {
    for (const auto& [key, member] : value.as_map()) digest += digest_of(member) * (key.hash() | 1U);
  } else if (value.is_list()) {
    for (const Value& item : value.as_list()) digest = mix64(digest + 1 + digest_of(item));
  } else if (value.is_integer()) {
    digest = digest_of(static_cast<double>(value.as_integer()));
  } else if (value.is_string() ? !value.as_text().empty()
                               : !value.is_null() && value != Value(false) && value != Value(0.0)) {
    digest = value.hash();
  }
  return digest;
}

MessageKind kind_by_fields(const FoundFields& fields) {
  const bool is_vote = fields.has(Field::last_term) || fields.has(Field::granted);
  const bool is_append = fields.has(Field::previous_index);
  if (is_vote != is_append) return is_vote ? MessageKind::vote : MessageKind::append;
  return !is_vote && fields.has(Field::snapshot_index) ? MessageKind::snapshot : MessageKind::other;
}

}  // namespace

Meanings::Type Meanings::type_named(const std::string& name) {
  constexpr std::size_t most_cached = 256, longest_name = 200;
  if (name.size() > longest_name) return {};
  if (const auto cached = types_.find(name); cached != types_.end()) return cached->second;
  const std::string plain = plain_name(name.substr(0, name.find('?')));
  const auto contains = [&](std::string_view word) { return plain.find(word) != std::string::npos; };
  const auto is_ending = [&](std::string_view word) { return plain.ends_with(plain_name(word)); };
  Type type{.is_request = contains("request") || contains("appendentries")};
  for (const char* ending :
       {"res", "resp", "response", "reply", "result", "ok", "ack", "granted", "rejected", "denied"})
    type.is_reply = type.is_reply || is_ending(ending);
  for (const KindWords& row : kind_words()) {
    if (type.kind == MessageKind::other && std::ranges::any_of(row.words, contains)) type.kind = row.kind;
  }
  for (const KindWords& row : kind_words()) {
    const auto given = given_.find(row.key);
    if (given == given_.end() || std::ranges::none_of(given->second, is_ending)) continue;
    // "vote" is also the ending of "pre-vote".
    if (type.kind != MessageKind::pre_vote) type = {.kind = row.kind, .is_request = true};
    break;
  }
  if (types_.size() < most_cached) types_.emplace(name, type);
  return type;
}

Meanings::Type Meanings::type_of(const WireMessage& message, const FoundFields& fields) {
  Type type = type_named(message.name);
  bool is_reply = type.is_reply;
  for (auto name = fields.types.begin(); type.kind == MessageKind::other && name != fields.types.end(); ++name) {
    type = type_named(*name);
    is_reply = is_reply || type.is_reply;
  }
  if (type.kind == MessageKind::other) type.kind = kind_by_fields(fields);
  // Some programs have one structure for all messages, so a request may have `success` too.
  const bool has_answer = fields.has(Field::success) || fields.has(Field::granted);
  type.is_reply = is_reply || fields.number(Field::in_reply_to).value_or(0) != 0 || (has_answer && !type.is_request);
  if (type.is_reply && type.kind == MessageKind::other && fields.has(Field::success) && !fields.has(Field::granted))
    type.kind = MessageKind::append;
  if (type.kind == MessageKind::vote && fields.flag(Field::is_pre_vote) == true) type.kind = MessageKind::pre_vote;
  if (type.kind == MessageKind::vote && !type.is_reply && !fields.unknown_flag.empty() &&
      !given_.contains("is-pre-vote")) {
    type.kind = MessageKind::pre_vote;
    problem_ = fmt::format(R"(the flag `{0}` of a vote may mark a pre-vote; set is-pre-vote to "{0}" or to "none")",
                           clip(fields.unknown_flag, 40));
  }
  return type;
}

void Meanings::note_use(const FoundFields& fields, Field field) {
  constexpr std::size_t most_spellings = 4;
  auto& names = used_.at(static_cast<std::size_t>(field));
  const Value::Entry* found = fields.find(field);
  if (found != nullptr && !names.contains(found->first.as_text()) && names.size() < most_spellings)
    names.emplace(found->first.as_text());
}

std::optional<std::int64_t> Meanings::number(const FoundFields& fields, Field field) {
  note_use(fields, field);
  return fields.number(field);
}

RaftMessage Meanings::interpret(const WireMessage& message, const FoundFields& fields,
                                std::optional<MessageKind> answers) {
  if (answers) return as_reply(*answers, fields, message.is_error);
  if (!fields.has(Field::term)) return {};
  const Type type = type_of(message, fields);
  return type.is_reply ? as_reply(type.kind, fields, /*is_error=*/false) : as_request(type.kind, fields);
}

RaftMessage Meanings::as_reply(MessageKind kind, const FoundFields& fields, bool is_error) {
  // Where replies travel as requests of their own, the transport's answer is only a receipt.
  const bool is_receipt = !fields.has(Field::term) && !fields.has(Field::granted) && !fields.has(Field::success);
  if (kind == MessageKind::other || is_receipt) return {.is_reply = true};
  RaftMessage reply{.kind = kind, .is_reply = true, .term = number(fields, Field::term)};
  const Field own = kind <= MessageKind::vote ? Field::granted : Field::success;
  for (const Field field : {own, Field::success, Field::outcome}) {
    if (reply.accepts || !fields.has(field) || kind == MessageKind::snapshot) continue;
    reply.accepts = fields.flag(field);
    used_.at(static_cast<std::size_t>(own)).emplace(fields.find(field)->first.as_text());
  }
  // JSON may leave out what is false.
  if (!reply.accepts && !is_error && kind <= MessageKind::append && was_used(own)) reply.accepts = false;
  if (kind > MessageKind::vote && reply.accepts != false) reply.match = number(fields, Field::match);
  return reply;
}

RaftMessage Meanings::as_request(MessageKind kind, const FoundFields& fields) {
  if (kind == MessageKind::other) return {};
  RaftMessage request{.kind = kind, .term = number(fields, Field::term)};
  if (fields.has(Field::group)) request.group = fields.find(Field::group)->second.to_string();
  if (kind == MessageKind::append) {
    read_append(request, fields);
  } else if (kind == MessageKind::snapshot) {
    if (const auto index = number(fields, Field::snapshot_index)) request.position = {.index = *index};
  } else {
    const LogPosition end{number(fields, Field::last_term).value_or(0), number(fields, Field::last_index).value_or(0)};
    has_later_vote_ =
        has_later_vote_ || (kind == MessageKind::vote && was_used(Field::previous_term) && fields.has_unknown_number);
    // JSON may leave out what is zero. A pre-vote need not name a log at all.
    const bool names_log = kind == MessageKind::vote || fields.has(Field::last_term);
    if (names_log && was_used(Field::last_term) && was_used(Field::last_index)) request.position = end;
  }
  return request;
}

void Meanings::read_append(RaftMessage& append, const FoundFields& fields) {
  append.commit = number(fields, Field::commit);
  note_use(fields, Field::entries);
  const Value entries = fields.has(Field::entries) ? fields.find(Field::entries)->second : Value();
  const bool has_entries = entries.is_list() && !entries.as_list().empty();
  auto previous = number(fields, Field::previous_index);
  if (!previous && has_entries && (!fields.has_unknown_number || was_used(Field::previous_index))) previous = 0;
  if (!previous && has_entries)
    problem_ = "an append's previous index was not found; name its field by `previous-index`";
  if (!was_used(Field::entries) && fields.has_unknown_list)
    problem_ = "an append's entries were not found; name their field by `entries`";
  // Nothing is committed before the first append.
  if (previous && !commit_offset_) commit_offset_ = previous == -1 && append.commit.value_or(0) == 0 ? 1 : 0;
  if (append.commit >= 0) append.commit = append.commit.value_or(0) - commit_offset_.value_or(0);
  if (!previous) {
    append.kind = MessageKind::heartbeat;
    return;
  }
  append.position = {number(fields, Field::previous_term).value_or(0), *previous};
  if (!has_entries) return;
  append.entries.reserve(entries.as_list().size());
  for (const Value& entry : entries.as_list()) append.entries.push_back(read_entry(entry));
}

RaftMessage::Entry Meanings::read_entry(const Value& entry) {
  RaftMessage::Entry read;
  if (!entry.is_map()) return read;
  read.contents = entry;
  for (const auto& [key, value] : entry.as_map()) {
    if (const auto term = finder_.means(key, Field::entry_term) ? as_number(value) : std::nullopt) {
      read.term = *term;
    } else if (!finder_.means(key, Field::local_state)) {
      read.digest += digest_of(value) * (key.hash() | 1U);
    }
  }
  return read;
}

std::string Meanings::missing_field() const {
  for (std::size_t index = 0; was_used(Field::term) && index <= static_cast<std::size_t>(Field::success); ++index) {
    const auto field = static_cast<Field>(index);
    const bool may_have_been_zero = (field == Field::last_index || field == Field::last_term) && !has_later_vote_;
    if (was_used(field) || may_have_been_zero) continue;
    const std::string_view key = name_keys.at(index);
    return fmt::format("no message has a field for `{}`; {}", key,
                       given_.contains(key) ? "check its name" : "name it by that key");
  }
  return {};
}

bool Meanings::is_vouched_for(Field field) const {
  // The messages are then those of a known library.
  if (!was_used(Field::term)) return true;
  const bool names_replies = given_.contains("granted") || given_.contains("success");
  if (names_replies && guessed_names().empty()) return true;
  // Names for the term and the commit index alone only serve to infer a status, as they did in version 0.4.
  if (!names_replies && (field == Field::term || field == Field::commit)) return false;
  return given_.contains(name_keys.at(static_cast<std::size_t>(field)));
}

Names Meanings::guessed_names() const {
  Names guessed;
  for (std::size_t field = 0; field <= static_cast<std::size_t>(Field::success); ++field) {
    const std::string key(name_keys.at(field));
    if (!given_.contains(key) && !used_.at(field).empty())
      guessed[key] = {used_.at(field).begin(), used_.at(field).end()};
  }
  return guessed;
}

}  // namespace faultline::wire
