#include "doubts.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_map>

#include "moments.hpp"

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
  Search(const History& history, const FieldNames& names, const std::vector<std::string>& unread, Expected expected)
      : history_(history), names_(names), expected_(expected) {
    expected_.times = expected.times && !history.has_times() && !names.tells("time");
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
    const auto miss = [&](std::string_view field, const Place& place) {
      if (place.own || place.other.empty() || names_.tells(field)) return;
      missing.push_back(field);
      found.push_back(place.other);
      line = line == 0 ? place.line : std::min(line, place.line);
    };
    if (result_.other.empty() && elsewhere_.other != argument_.other) result_.other = elsewhere_.other;
    if (expected_.keys) miss("key", key_);
    miss("value", argument_);
    miss("result", result_);
    if (!missing.empty()) return tell(line, missing, found);
    if (!expected_.values || !needs_values_ || names_.tells("value")) return std::nullopt;
    return Doubt{
        0,
        fmt::format("expected operations with a value, found none; the file has the fields {} beside the usual ones",
                    clip(quoted(unread), 200)),
        "name the one that holds it, as --fields value=NAME; if there is none: --fields value=value"};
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
        fmt::format("if that is the time, read the file with --fields {}time={}; if the order of lines is right, "
                    "with --order lines",
                    given(), clock_)};
  }

  [[nodiscard]] std::string given() const {
    std::string text;
    for (const FieldName& pair : names_.given()) text += fmt::format("{}={},", pair.field, pair.name);
    return text;
  }

  [[nodiscard]] Doubt tell(std::uint32_t line, const std::vector<std::string_view>& missing,
                           const std::vector<std::string_view>& found) const {
    std::string pairs = given();
    std::string keep = given();
    for (std::size_t n = 0; n < missing.size(); ++n) {
      pairs += fmt::format("{}{}={}", n == 0 ? "" : ",", missing[n], found[n]);
      keep += fmt::format("{}{}={}", n == 0 ? "" : ",", missing[n], missing[n] == "key" ? "key" : "value");
    }
    const bool key = missing[0] == "key";
    return {line,
            fmt::format("expected the {} of operations in \"{}\", found none there, but the field{} {}",
                        key ? "key" : "value", key ? "key" : "value", found.size() == 1 ? "" : "s", quoted(found)),
            fmt::format("read the file with --fields {}; if it is right as it is, with --fields {}", pairs, keep)};
  }

  const History& history_;
  const FieldNames& names_;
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

}  // namespace

std::optional<Doubt> misplaced_field(const History& history, const FieldNames& names,
                                     const std::vector<std::string>& unread, Expected expected) {
  if (unread.empty()) return std::nullopt;
  return Search(history, names, unread, expected).run(unread);
}

namespace {

// What is left of a key without its type.
std::string bare(const Value& key) {
  if (key.is_string() || key.is_keyword()) return std::string(key.as_text());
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
