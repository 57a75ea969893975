#include "doubts.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include "moments.hpp"
#include "read/mapping/vocabulary.hpp"
#include "shown.hpp"
#include "value_parts.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_names = 1000;

template <class Names>
bool holds(const Names& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

}  // namespace

void UnreadFields::look_at_name(std::string_view name) {
  if (is_usual_extra(name) || holds(unread_, name) || unread_.size() >= most_names) return;
  unread_.emplace_back(name);
}

void UnreadFields::look_at(const Value& extra) {
  if (!extra.is_map()) return;
  for (const auto& [name, field] : extra.as_map()) {
    if (name.is_string()) look_at_name(name.as_text());
  }
}

void UnreadFields::look_at_lasting(const Value& extra) {
  constexpr std::size_t most_places = 32;
  if (!extra.is_map()) return;
  for (const auto& [name, field] : extra.as_map()) {
    if (!name.is_string()) continue;
    const char* place = name.as_text().data();
    if (std::find(looked_at_.begin(), looked_at_.end(), place) != looked_at_.end()) continue;
    if (looked_at_.size() < most_places) looked_at_.push_back(place);
    look_at_name(name.as_text());
  }
}

namespace {

// Goes through the events of clients once and counts, for arguments, results and keys, whether the event's own field
// says any, and whether another one seems to.
class Search {
 public:
  Search(const History& history, const mapped::Mapping& mapping, const std::vector<std::string>& unread,
         Expected expected)
      : history_(history), mapping_(mapping), expected_(expected) {
    expected_.times = expected.times && !history.has_times() && !mapping.tells(mapped::Role::time);
    for (const std::string& name : unread) {
      const std::string_view field = looks_like(name);
      if (!field.empty()) candidates_.push_back({name, field});
    }
  }

  std::optional<Doubt> run(const std::vector<std::string>& unread) {
    if (candidates_.empty() && !expected_.values) return std::nullopt;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      if (history_.process(i) < 0) continue;
      if (!look_at(i)) return backwards(i);
    }
    std::vector<std::string_view> missing;
    std::vector<std::string_view> found;
    std::uint32_t line = 0;
    const auto miss = [&](mapped::Role field, const Place& place) {
      if (place.own || place.other.empty() || mapping_.tells(field)) return;
      missing.push_back(mapped::name_of(field));
      found.push_back(place.other);
      line = line == 0 ? place.line : std::min(line, place.line);
    };
    if (result_.other.empty() && elsewhere_.other != argument_.other) result_.other = elsewhere_.other;
    if (expected_.keys) miss(mapped::Role::key, key_);
    miss(mapped::Role::value, argument_);
    miss(mapped::Role::result, result_);
    if (!missing.empty()) return tell(line, missing, found);
    if (!expected_.values || !needs_values_ || mapping_.tells(mapped::Role::value)) return std::nullopt;
    return Doubt{
        0,
        fmt::format("expected operations with a value, found none; the file has the fields {} beside the usual ones",
                    clip(quoted(unread), 200)),
        "name the one that holds it, as --fields value=NAME; if there is none: --fields value=-"};
  }

 private:
  struct Candidate {
    std::string name;
    std::string_view field;
  };
  struct Place {
    bool own = false;        // some event says it where it belongs
    std::string_view other;  // the field that seems to say it
    std::uint32_t line = 0;  // where that was first
  };

  template <class Names>
  static std::string quoted(const Names& names) {
    std::string text;
    for (const auto& name : names) text += fmt::format("{}\"{}\"", text.empty() ? "" : ", ", escape_controls(name));
    return text;
  }

  // False if a field that looks like the time runs backwards.
  bool look_at(EventIndex i) {
    const OperationIndex o = history_.operation_of(i);
    const bool invoked = history_.type(i) == EventType::invoke;
    const bool asked = !history_.value(history_.invoked(o)).is_null();
    const bool has_value = !history_.value(i).is_null();
    const std::string& f = history_.functions()[history_.function(i)];
    constexpr std::array<std::string_view, 7> with_argument{"write", "put", "cas", "append", "add", "enqueue", "push"};
    constexpr std::array<std::string_view, 5> with_result{"read", "get", "dequeue", "pop", "generate"};
    const bool answers = history_.type(i) == EventType::ok && !asked && holds(with_result, f);
    key_.own = key_.own || history_.key_id(i) != 0;
    argument_.own = argument_.own || (invoked && has_value);
    result_.own = result_.own || (answers && has_value);
    needs_values_ = needs_values_ || holds(with_argument, f);
    const Value& extra = history_.extra(i);
    if (extra.is_null()) return true;
    for (const Candidate& candidate : candidates_) {
      const Value& field = extra.get(candidate.name);
      if (field.is_null()) continue;
      if (candidate.field == "key") take(key_, candidate, i);
      if (candidate.field == "value" && invoked && !has_value && holds(with_argument, f)) take(argument_, candidate, i);
      if (candidate.field == "result" && answers && !has_value) take(result_, candidate, i);
      if (candidate.field == "value" && answers && !has_value) take(elsewhere_, candidate, i);
      if (candidate.field == "time" && expected_.times && !in_time(candidate, field)) return false;
    }
    return true;
  }

  void take(Place& place, const Candidate& candidate, EventIndex i) const {
    if (place.other.empty()) place = {place.own, candidate.name, history_.line(i)};
  }

  bool in_time(const Candidate& candidate, const Value& field) {
    const auto time = moments_.read(field, 0);
    const Instant* at = std::get_if<Instant>(&time);
    if (at == nullptr || (!clock_.empty() && clock_ != candidate.name)) return true;
    clock_ = candidate.name;
    return *at >= std::exchange(last_, *at);
  }

  [[nodiscard]] Doubt backwards(EventIndex i) const {
    return {
        history_.line(i),
        fmt::format("expected events in the order of time, found \"{}\" running backwards", escape_controls(clock_)),
        fmt::format("if that is the time, read the file with {}; if the order of lines is right, "
                    "with --order lines",
                    mapping_.advice("time=" + mapped::quoted_word(clock_)))};
  }

  [[nodiscard]] Doubt tell(std::uint32_t line, const std::vector<std::string_view>& missing,
                           const std::vector<std::string_view>& found) const {
    std::string pairs;
    std::string keep;
    for (std::size_t n = 0; n < missing.size(); ++n) {
      pairs += fmt::format("{}{}={}", n == 0 ? "" : ",", missing[n], mapped::quoted_word(found[n]));
      keep += fmt::format("{}{}={}", n == 0 ? "" : ",", missing[n], missing[n] == "key" ? "key" : "value");
    }
    const bool key = missing[0] == "key";
    return {line,
            fmt::format("expected the {} of operations in \"{}\", found none there, but the field{} {}",
                        key ? "key" : "value", key ? "key" : "value", found.size() == 1 ? "" : "s", quoted(found)),
            fmt::format("read the file with {}; if it is right as it is, with {}", mapping_.advice(pairs),
                        mapping_.advice(keep))};
  }

  const History& history_;
  const mapped::Mapping& mapping_;
  std::vector<Candidate> candidates_;
  Expected expected_;
  Place key_;
  Place argument_;
  Place result_;
  Place elsewhere_;  // a result in a field that looks like the one of arguments
  bool needs_values_ = false;
  Moments moments_;
  std::string clock_;  // the field that looks like the time
  Instant last_ = no_time;
};

// Where no read has a result, a field of any name is taken for it if only reads have it and it holds a written value.
std::optional<Doubt> results_elsewhere(const History& history, const mapped::Mapping& mapping) {
  const auto reads = [&](OperationIndex o) {
    return mapped::may_find_nothing(history.functions()[history.operation_function(o)]);
  };
  bool has_reads = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!reads(o) || history.outcome(o) != Outcome::ok) continue;
    if (!mapped::is_blank(history.value(history.completed(o)))) return std::nullopt;
    has_reads = true;
  }
  if (!has_reads) return std::nullopt;
  std::unordered_set<Value> arguments_seen;
  std::unordered_set<Value> other_fields;
  std::map<Value, std::uint32_t> lines;  // The first line in which a read has a written value, by field.
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    if (o == none) continue;
    if (!reads(o)) arguments_seen.insert(history.value(i));
    if (!history.extra(i).is_map()) continue;
    for (const auto& [name, field] : history.extra(i).as_map()) {
      if (mapped::is_blank(field) || (is_usual_extra(name.as_text()) && name != Value("found"))) continue;
      if (field == Value(0)) continue;  // Go writes that for a number that does not apply.
      // The two events of a record share its line.
      const bool is_at_end = history.completed(o) != none && history.line(history.completed(o)) == history.line(i);
      const bool is_plain = field.is_integer() || mapped::is_word(field);
      if (!reads(o) || !is_plain) other_fields.insert(name);
      if (is_at_end && history.outcome(o) == Outcome::ok && arguments_seen.contains(field))
        lines.try_emplace(name, history.line(i));
    }
  }
  for (const auto& [name, line] : lines) {
    if (other_fields.contains(name)) continue;
    const std::string path = mapped::quoted_word(name.as_text());
    return Doubt{
        line, fmt::format("expected the results of reads, found none, but written values in the field {}", shown(name)),
        fmt::format("read the file with {}; if it is right as it is, with {}", mapping.advice("result=" + path),
                    mapping.advice("ignore=" + path))};
  }
  return std::nullopt;
}

}  // namespace

std::optional<Doubt> wrapped_results(const History& history, const mapped::Mapping& mapping) {
  if (mapping.tells(mapped::Role::result)) return std::nullopt;
  std::vector<EventIndex> answers;
  std::vector<EventIndex> writes;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = history.functions()[history.operation_function(o)];
    if (!history.packed(history.invoked(o)).empty()) return std::nullopt;
    if (f == "write" || f == "put") writes.push_back(history.invoked(o));
    if (!mapped::is_read(f) || history.outcome(o) != Outcome::ok || history.value(history.completed(o)).is_null())
      continue;
    if (!history.value(history.completed(o)).is_map()) return std::nullopt;
    answers.push_back(history.completed(o));
  }
  if (answers.empty()) return std::nullopt;
  std::unordered_set<Value> arguments_seen;
  for (const EventIndex write : writes) {
    const Value& argument = history.value(write);
    if (argument.is_map() || argument.is_list() || argument.is_null()) return std::nullopt;
    arguments_seen.insert(argument);
  }
  const mapped::Entry* source = mapping.find(mapped::Role::result);
  if (source == nullptr) source = mapping.find(mapped::Role::value);
  const std::string whole = source == nullptr ? "value" : source->path;
  for (const EventIndex answer : answers) {
    for (const auto& [name, member] : history.value(answer).as_map()) {
      if (!mapped::is_word(name) || !arguments_seen.contains(member)) continue;
      const std::string path = fmt::format("{}.{}", whole.substr(0, whole.rfind(".*")), name.as_text());
      return Doubt{history.line(answer),
                   fmt::format("expected a read to return a plain value as it was written, found {}",
                               shown(history.value(answer))),
                   fmt::format("read the file with {}; if it is right as it is, with {}",
                               mapping.advice("result=" + mapped::quoted_word(path)),
                               mapping.advice("result=" + mapped::quoted_word(whole)))};
    }
  }
  return std::nullopt;
}

namespace {

// The first member of a map that has one of these names and is not nil; empty if there is none.
std::string member_among(const Value& map, std::string_view names) {
  for (const auto& [name, member] : entries_in(map)) {
    if (mapped::is_word(name) && !member.is_null() && mapped::is_listed(names, mapped::squeezed(name.as_text())))
      return std::string(name.as_text());
  }
  return {};
}

// The members of the maps that the operations of a history carry.
struct MapMembers {
  std::string key, value, expected, replacement, result;
  std::string read;  // the name of that operation
  bool has_plain_results = false;

  // False if the operation names no key, or names it differently.
  bool look_at(const History& history, OperationIndex o) {
    const auto keep = [](std::string& member, const Value& map, std::string_view names) {
      if (member.empty()) member = member_among(map, names);
    };
    const Value& asked = history.value(history.invoked(o));
    const std::string its_key = member_among(asked, " key k id name path register ");
    if (its_key.empty() || (!key.empty() && its_key != key)) return false;
    key = its_key;
    const std::string& f = history.functions()[history.operation_function(o)];
    keep(value, asked, " value val v data ");
    if (f == "cas") keep(expected, asked, " from old expect expected prev ");
    if (f == "cas") keep(replacement, asked, " to new next value val v ");
    if (!mapped::is_read(f)) return true;
    read = f;
    if (history.outcome(o) != Outcome::ok) return true;
    const Value& answer = history.value(history.completed(o));
    keep(result, answer, " value val v data result ");
    has_plain_results |= !answer.is_map() && !answer.is_null();
    return true;
  }
};

// Changes of [key value] on several keys, and reads whose argument is one of those keys.
std::optional<Doubt> reads_of_pair_keys(const History& history, const mapped::Mapping& mapping) {
  std::set<Value> keys;
  EventIndex keyed_read = none;
  bool answers_pair = false;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.packed(history.invoked(o)).empty()) return std::nullopt;
    const Value& asked = history.value(history.invoked(o));
    const bool reads = mapped::is_read(history.functions()[history.operation_function(o)]);
    if (reads ? asked.is_null() || asked.is_list() : !asked.is_pair()) return std::nullopt;
    answers_pair |= reads && history.outcome(o) == Outcome::ok && history.value(history.completed(o)).is_pair();
    if (!reads) keys.insert(asked.as_list()[0]);
    if (reads && keyed_read == none && keys.contains(asked)) keyed_read = history.invoked(o);
  }
  if (keyed_read == none || keys.size() < 2 || mapping.tells(mapped::Role::value)) return std::nullopt;
  // No mapping takes the key from an invocation's value if the completion has the result there.
  const std::string keyed = answers_pair ? "read the file with " + mapping.advice("key=value.0|value,value=value.1")
                                         : std::string("record each key in a field named key");
  return Doubt{history.line(keyed_read),
               fmt::format("expected a read without an argument, found {}, which other operations have as [key value]",
                           shown(history.value(keyed_read))),
               fmt::format("{}; if it is about one object, read it with {}", keyed, mapping.advice("key=key"))};
}

}  // namespace

std::optional<Doubt> keys_in_values(const History& history, const mapped::Mapping& mapping) {
  if (history.keys().size() > 1 || mapping.tells(mapped::Role::key)) return std::nullopt;
  if (auto doubt = reads_of_pair_keys(history, mapping)) return doubt;
  MapMembers members;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!history.packed(history.invoked(o)).empty() || !members.look_at(history, o)) return std::nullopt;
  }
  if (members.read.empty()) return std::nullopt;
  const mapped::Entry* source = mapping.find(mapped::Role::value);
  const std::string whole = source == nullptr ? "value" : source->path;
  const auto path = [&](const std::string& member) { return mapped::quoted_word(whole + "." + member); };
  std::string entries =
      fmt::format("key={},value={}", path(members.key), path(members.value.empty() ? "NAME" : members.value));
  if (!members.expected.empty() && !members.replacement.empty())
    entries += fmt::format(",cas.expected={},cas.value={}", path(members.expected), path(members.replacement));
  if (members.has_plain_results) {
    entries += fmt::format(",{}.result={}", members.read, mapped::quoted_word(whole));
  } else if (!members.result.empty() && members.result != members.value) {
    entries += ",result=" + path(members.result);
  }
  const EventIndex first = history.invoked(0);
  return Doubt{history.line(first),
               fmt::format("expected the key of an operation beside its value, found it inside: {}",
                           shown(history.value(first))),
               fmt::format("read the file with {}; if it is about one object, with {}", mapping.advice(entries),
                           mapping.advice("key=key"))};
}

bool is_flat_cas(std::string_view f, const Value& value) {
  return f == "cas" && value.is_list() && value.as_list().size() == 3;
}

std::optional<Doubt> find_flat_cas(const History& history, const mapped::Mapping& mapping) {
  EventIndex first = none;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Value& asked = history.value(history.invoked(o));
    const bool is_flat = is_flat_cas(history.functions()[history.operation_function(o)], asked);
    if (!is_flat && !asked.is_pair() && !asked.is_null()) return std::nullopt;
    if (is_flat && first == none && history.outcome(o) != Outcome::fail) first = history.invoked(o);
  }
  if (first == none) return std::nullopt;
  return Doubt{history.line(first), fmt::format("expected [key [from to]], found {}", shown(history.value(first))),
               "if that is [key from to], read the file with " + mapping.advice(flat_cas_mapping)};
}

std::optional<Doubt> misplaced_field(const History& history, const mapped::Mapping& mapping,
                                     const std::vector<std::string>& unread, Expected expected) {
  if (unread.empty()) return std::nullopt;
  if (auto doubt = Search(history, mapping, unread, expected).run(unread)) return doubt;
  return mapping.tells(mapped::Role::result) ? std::nullopt : results_elsewhere(history, mapping);
}

namespace {

// What is left of a key without its type.
std::string bare(const Value& key) {
  if (is_word(key)) return std::string(key.as_text());
  if (key.is_tagged() && key.tagged_value().is_string()) return std::string(key.tagged_value().as_text());
  std::string text = key.to_string();
  if (key.is_real() && text.ends_with(".0")) text.resize(text.size() - 2);
  return text;
}

}  // namespace

std::optional<std::string> twin_keys(const History& history) {
  const auto keys = history.keys().subspan(1);
  if (keys.empty() || std::all_of(keys.begin(), keys.end(), [&](const Value& k) { return k.kind() == keys[0].kind(); }))
    return std::nullopt;
  std::unordered_map<std::string, const Value*> by_text;
  for (const Value& key : keys) {
    const auto [other, first] = by_text.try_emplace(bare(key), &key);
    if (first) continue;
    return fmt::format("keys {} and {} are two keys: a client that writes one and reads the other finds nothing",
                       clip(other->second->to_string(), 40), clip(key.to_string(), 40));
  }
  return std::nullopt;
}

}  // namespace faultline
