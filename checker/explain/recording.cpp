#include "recording.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include <faultline/client_names.hpp>
#include <faultline/system_event.hpp>
#include <faultline/text.hpp>

#include "alike.hpp"
#include "engines.hpp"
#include "facts.hpp"
#include "models/concrete.hpp"
#include "recording_hints.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_tried = 64;  // failed operations, one by one

// Letters and digits only, in lower case: "Timed out", :timed-out and TimedOutException are one word.
std::string squeezed(std::string_view text) {
  std::string word;
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) word += c;
    if (c >= 'A' && c <= 'Z') word += static_cast<char>(c - 'A' + 'a');
  }
  return word;
}

bool tells_of_a_lost_answer(std::string_view text) {
  constexpr std::array<std::string_view, 33> signs{"timeout",
                                                   "timedout",
                                                   "deadline",
                                                   "connectionreset",
                                                   "resetby",
                                                   "econnreset",
                                                   "econnaborted",
                                                   "brokenpipe",
                                                   "epipe",
                                                   "unavailable",
                                                   "disconnect",
                                                   "connectionlost",
                                                   "lostconnection",
                                                   "connectionclosed",
                                                   "connectionisclosed",
                                                   "closedconnection",
                                                   "socketclosed",
                                                   "socketisclosed",
                                                   "closednetworkconnection",
                                                   "closedtheconnection",
                                                   "hangup",
                                                   "hungup",
                                                   "noresponse",
                                                   "noreply",
                                                   "indeterminate",
                                                   "unknownoutcome",
                                                   "unknownresult",
                                                   "leaderchanged",
                                                   "badgateway",
                                                   "interrupted",
                                                   "cancelled",
                                                   "canceled",
                                                   "transportclosing"};
  const std::string word = squeezed(text);
  const bool named = std::any_of(signs.begin(), signs.end(),
                                 [&](std::string_view sign) { return word.find(sign) != std::string::npos; });
  const bool eof = word == "eof" || text.find("EOF") != std::string_view::npos || word == "unexpectedeof";
  return named || eof || word == "unknown" || word == "502" || word == "503" || word == "504";
}

std::span<const FunctionSpec> functions_of(std::string_view name) {
  const auto model = make_model(name);
  if (!model.ok()) return {};  // one of one's own: nothing is known of its arguments
  return known_functions(model.value());
}

// Models see these under other words, as plain calls.
bool is_plain(std::string_view f) { return f != "try_acquire" && f != "delete" && f != "swap" && f != "cad"; }

class Recording {
 public:
  Recording(const History& history, const ModelView& model, const Items& items, const Items& core,
            const Anomaly& anomaly, const Engine& engine, const Budget& budget, const KeyExcerpt* excerpt)
      : history_(history),
        model_(model),
        items_(items),
        core_(core),
        anomaly_(anomaly),
        engine_(engine),
        budget_(budget),
        excerpt_(excerpt),
        functions_(functions_of(model.name)) {}

  struct Addition {
    std::string sentence = {};
    bool is_hint = false;
  };
  Addition remark() const {
    const std::uint64_t copy = items_.size() * sizeof(Item);
    if (copy > budget_.memory_limit / 2) return {};
    for (const auto part : {&Recording::types, &Recording::failures, &Recording::beginning, &Recording::other_read}) {
      if (budget_.stopped()) return {};
      if (const std::string text = (this->*part)(); !text.empty()) return {" " + text, part != &Recording::other_read};
    }
    return {};
  }

 private:
  struct Doubt {
    Item item;  // as if it had been recorded as info
    Value error;
  };

  VerdictKind judge(const Engine& engine, const Items& items) const {
    std::uint64_t polls = 0;
    const std::uint64_t limit = 200 + std::min<std::uint64_t>(items.size() / 10, 2'000) + items.size() / 100;
    const Budget step{.stop = [&] { return ++polls > limit || budget_.stopped(); },
                      .memory_limit = budget_.memory_limit,
                      .kind_only = true};
    return engine(items, step).kind;
  }
  VerdictKind judge(const Items& items) const { return judge(engine_, items); }

  // The verdict on all items of the key after a change. Those of a long key are made only now.
  VerdictKind judge_key(const Engine& engine, const std::function<Items(const Items&)>& changed) const {
    if (excerpt_ == nullptr) return judge(engine, changed(items_));
    if (!all_items_) all_items_ = excerpt_->all_items();
    return all_items_->empty() ? VerdictKind::unknown : judge(engine, changed(*all_items_));
  }
  VerdictKind judge_key_with(const std::vector<Doubt>& doubts) const {
    return judge_key(engine_, [&](const Items& items) { return with(items, doubts); });
  }

  // "the history has", "the operations on x have"
  std::string subject() const {
    return anomaly_.key.is_null() ? "the history has" : fmt::format("the operations on {} have", bare(anomaly_.key));
  }

  // --- answers that were lost ------------------------------------------------------------------------------

  // What a failed operation gives as the reason, if that does not prove that it had no effect.
  std::optional<Value> lost_answer(OperationIndex o) const {
    for (const std::string_view name : {"error", "exception", "reason", "message", "cause", "status", "code"}) {
      const Value& error = history_.extra(history_.completed(o)).get(name);
      if (proves_nothing(error)) return error;
    }
    const Value& answer = history_.value(history_.completed(o));
    const bool other = answer != history_.value(history_.invoked(o));
    return other && proves_nothing(answer) ? std::optional(answer) : std::nullopt;
  }

  // As the model takes it, by the rules of the catalogue, or else by the example of an operation that it has judged; none
  // if neither says that it can.
  std::optional<Value> argument_of(OperationIndex o) const {
    const FunctionId id = history_.operation_function(o);
    const std::string& f = history_.functions()[id];
    const Value& asked = history_.value(history_.invoked(o));
    if (const FunctionSpec* spec = find_function(functions_, f); spec != nullptr && is_plain(f)) {
      if (spec->argument == Argument::nothing) return Value();
      return fits(spec->input, asked) ? std::optional(asked) : std::nullopt;
    }
    const auto example = std::find_if(items_.begin(), items_.end(), [&](const Item& item) {
      return item.call.f == f && !item.call.failed && history_.operation_function(item.operation) == id;
    });
    if (example == items_.end()) return std::nullopt;
    const Value& known = example->call.input;
    if (known.is_null()) return Value();
    const bool same_shape =
        known.kind() == asked.kind() && (!known.is_list() || known.as_list().size() == asked.as_list().size());
    return same_shape ? std::optional(asked) : std::nullopt;
  }

  std::vector<Doubt> doubts() const {
    std::vector<Doubt> found;
    const std::uint32_t key = history_.operation_key_id(items_.front().operation);
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.outcome(o) != Outcome::fail || history_.operation_key_id(o) != key) continue;
      const auto error = lost_answer(o);
      if (!error) continue;
      const auto input = argument_of(o);
      if (!input) continue;
      const std::string& f = history_.functions()[history_.operation_function(o)];
      const EventIndex invoked = history_.invoked(o);
      const Call call{.f = f, .input = *input, .output = {}, .result_known = false};
      if (model_.observer(call)) continue;
      found.push_back({{.operation = o, .invoked = invoked, .completed = none, .call = call}, *error});
    }
    return found;
  }

  static Items with(const Items& items, std::span<const Doubt> doubts) {
    Items joined;
    const auto doubted = [&](const Item& item) {  // a failed cas that counts as an observation
      return std::any_of(doubts.begin(), doubts.end(),
                         [&](const Doubt& doubt) { return doubt.item.operation == item.operation; });
    };
    for (const Item& item : items) {
      if (!item.call.failed || !doubted(item)) joined.push_back(item);
    }
    for (const Doubt& doubt : doubts) joined.push_back(doubt.item);
    std::sort(joined.begin(), joined.end(), [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
    return joined;
  }

  // One of them, if that is enough to make the core legal; else without those that are not needed.
  std::vector<Doubt> fewest(const std::vector<Doubt>& all) const {
    for (std::size_t i = 0; i < std::min(all.size(), most_tried); ++i) {
      if (judge(with(core_, std::span(all).subspan(i, 1))) == VerdictKind::valid) return {all[i]};
    }
    std::vector<Doubt> few = all;
    for (std::size_t i = 0; i < few.size() && all.size() <= most_tried;) {
      std::vector<Doubt> fewer = few;
      fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
      if (judge(with(core_, fewer)) == VerdictKind::valid) {
        few = std::move(fewer);
      } else {
        ++i;
      }
    }
    return few;
  }

  std::string failures() const {
    const std::vector<Doubt> all = doubts();
    if (all.empty() || judge(with(core_, all)) != VerdictKind::valid) return "";
    std::vector<Doubt> named = fewest(all);
    VerdictKind whole = judge_key_with(named);
    if (whole != VerdictKind::valid && named.size() < all.size()) {
      whole = judge_key_with(all);
      if (whole == VerdictKind::valid) named = all;
    }
    const std::string_view advice = "record such outcomes as info";
    const std::string then = whole == VerdictKind::valid ? fmt::format("{}, and {} a legal order", advice, subject())
                             : whole == VerdictKind::invalid
                                 ? fmt::format("{}; but even then {} no legal order", advice, subject())
                                 : std::string(advice);
    return fmt::format("{}: {}.", what_failed(named), then);
  }

  std::string what_failed(const std::vector<Doubt>& doubts) const {
    constexpr std::size_t most_places = 5;
    const auto place_of = [&](const Doubt& doubt) { return place(history_, history_.completed(doubt.item.operation)); };
    const std::string error = shown(doubts.front().error);
    if (doubts.size() == 1) {
      return fmt::format("{} records {} as fail, but {} does not prove that it had no effect",
                         capital(place_of(doubts.front())), phrase(doubts.front().item.call), error);
    }
    std::string places;
    for (std::size_t i = 0; i < std::min(doubts.size(), most_places); ++i)
      places += (i == 0 ? "" : ", ") + place_of(doubts[i]);
    if (doubts.size() > most_places) places += ", …";
    return fmt::format(
        "{} operations are recorded as fail ({}), but errors like {} do not prove that they had no effect",
        doubts.size(), places, error);
  }

  // --- values of two types -----------------------------------------------------------------------------------

  // One that was seen, and one that was made or there at first: they look alike and differ.
  struct Pair {
    Value made, seen;
    const Item* maker = nullptr;  // null: it was there at first
    const Item* observer = nullptr;
  };

  bool is_register() const { return model_.name == "register" || model_.name == "cas-register"; }

  // What stands for all values that look like this one; the engine knows the initial ones as they are.
  Value recast(const Value& value) const {
    if (value.is_list()) {
      std::vector<Value> items;
      for (const Value& item : value.as_list()) items.push_back(recast(item));
      return Value::list(std::move(items));
    }
    const bool empty =
        value.is_string() && (value.as_text().empty() || value.as_text() == "nil" || value.as_text() == "null");
    const Value plain = is_register() && empty ? Value() : plainly(value);
    for (const Value& first : scalars(model_.initial)) {
      if (plainly(first) == plain) return first;
    }
    return plain;
  }

  static std::vector<Value> scalars(const Value& value) {
    const Value& inner = value.is_tagged() ? value.tagged_value() : value;
    if (!inner.is_list()) return {value};
    return {inner.as_list().begin(), inner.as_list().end()};
  }

  static std::vector<Value> seen_by(const Call& call) {
    if (call.f == "cas" && call.input.is_pair()) return {call.input.as_list()[0]};
    return call.result_known && !call.output.is_null() ? scalars(call.output) : std::vector<Value>();
  }
  template <class Visit>
  static void for_each_made(const Call& call, Visit visit) {
    const Value& input = call.f == "cas" && call.input.is_pair() ? call.input.as_list()[1] : call.input;
    const Value& inner = input.is_tagged() ? input.tagged_value() : input;
    if (input.is_null()) return;
    if (!inner.is_list()) return visit(input);
    for (const Value& item : inner.as_list()) visit(item);
  }

  // What the core saw, and what it looks like.
  struct Seen {
    Value value, like;
    const Item* observer;
  };
  std::vector<Seen> seen_by_core() const {
    constexpr std::size_t most_seen = 50;
    std::vector<Seen> all;
    for (const Item& item : core_) {
      if (item.completed == none) continue;
      for (const Value& value : seen_by(item.call)) {
        if (all.size() < most_seen) all.push_back({value, recast(value), &item});
      }
    }
    return all;
  }

  std::optional<Pair> confused() const {
    const std::vector<Seen> seen = seen_by_core();
    std::optional<Pair> pair;
    const auto compare = [&](const Value& made, const Item* maker) {
      for (const Seen& one : seen) {
        if (pair || made.kind() == one.value.kind() || recast(made) != one.like) continue;
        pair = Pair{made, one.value, maker, one.observer};
      }
    };
    for (const Value& first : scalars(model_.initial)) compare(first, nullptr);
    for (const Item& item : items_) {
      if (pair) break;
      for_each_made(item.call, [&](const Value& made) { compare(made, &item); });
    }
    return pair;
  }

  Items alike(const Items& items) const {
    Items same = items;
    for (Item& item : same) {
      const FunctionSpec* spec = find_function(functions_, item.call.f);
      if (spec == nullptr) continue;
      const Value input = recast(item.call.input), output = recast(item.call.output);
      if (spec->argument != Argument::nothing && fits(spec->input, input)) item.call.input = input;
      if (spec->returns && item.call.result_known && fits(spec->output, output)) item.call.output = output;
    }
    return same;
  }

  static std::string_view done(std::string_view f) {
    constexpr std::array<std::pair<std::string_view, std::string_view>, 11> words{{{"write", "written"},
                                                                                   {"put", "put"},
                                                                                   {"cas", "written"},
                                                                                   {"add", "added"},
                                                                                   {"append", "appended"},
                                                                                   {"enqueue", "enqueued"},
                                                                                   {"push", "pushed"},
                                                                                   {"read", "read"},
                                                                                   {"get", "read"},
                                                                                   {"dequeue", "dequeued"},
                                                                                   {"pop", "popped"}}};
    const auto* const found =
        std::find_if(words.begin(), words.end(), [&](const auto& word) { return word.first == f; });
    return found == words.end() ? "recorded" : found->second;
  }

  std::string place_of(const Item& item) const {
    return place(history_, item.completed != none ? item.completed : item.invoked);
  }

  std::string types() const {
    constexpr std::size_t most_initial = 100;  // each value is compared with them
    if (functions_.empty() || scalars(model_.initial).size() > most_initial) return "";
    const auto pair = confused();
    if (!pair) return "";
    const VerdictKind whole = judge_key(engine_, [this](const Items& items) { return alike(items); });
    if (whole != VerdictKind::valid && judge(alike(core_)) != VerdictKind::valid) return "";
    const std::string made =
        pair->maker == nullptr ? fmt::format("The initial value {}is {}",
                                             pair->made.is_null() ? "" : shown(pair->made) + " ", type_name(pair->made))
                               : fmt::format("{} was {} as {} ({})", shown(pair->made), done(pair->maker->call.f),
                                             type_name(pair->made), place_of(*pair->maker));
    const std::string_view looked = pair->observer->call.f == "cas" ? "expected" : done(pair->observer->call.f);
    return fmt::format("{}, {} was {} as {} ({}): if they mean the same, record them alike{}.", made, shown(pair->seen),
                       looked, type_name(pair->seen), place_of(*pair->observer),
                       whole == VerdictKind::valid ? fmt::format(", and {} a legal order", subject()) : "");
  }

  // --- an initial value that nobody named ----------------------------------------------------------------------

  std::string beginning() const {
    constexpr std::array<std::string_view, 4> classes{"never-written", "future-read", "failed-write", "cas-impossible"};
    const bool register_like = is_register() || model_.name == "kv";
    const bool missing = std::find(classes.begin(), classes.end(), anomaly_.name) != classes.end();
    if (!register_like || !missing || !model_.initial.is_null() || is_of_live_run(history_)) return "";
    for (const Item& item : items_) {
      if (item.operation != anomaly_.culprit && item.operation != anomaly_.contradicted) continue;
      for (const Value& value : seen_by(item.call)) {
        const auto model = make_model(model_.name, {.initial = value});
        if (value.is_null() || !model.ok()) continue;
        const auto engine = make_engine(model.value(), "auto");
        if (!engine.ok()) continue;
        if (excerpt_ != nullptr && judge(engine.value(), excerpt_->window) == VerdictKind::invalid) continue;
        if (judge_key(engine.value(), [](const Items& items) { return items; }) != VerdictKind::valid) continue;
        const std::string option = initial_option(value);
        return fmt::format("If {} was the initial value, pass {}: then {} a legal order.", shown(value), option,
                           subject());
      }
    }
    return "";
  }

  // The sentence blames one operation, but another read of the core may be the wrong one.
  std::string other_read() const {
    if (anomaly_.is_culprit_certain && !anomaly_.sources.empty()) return "";  // the versions have decided
    for (const Item& read : core_.size() <= most_tried ? std::span<const Item>(core_) : std::span<const Item>()) {
      const bool is_named = read.operation == anomaly_.culprit || read.operation == anomaly_.contradicted;
      if (is_named || read.completed == none || !model_.observer(read.call) || budget_.stopped()) continue;
      // A search of all of a long key would cost as much again as its verdict did.
      Items rest = excerpt_ == nullptr ? items_ : excerpt_->window;
      std::erase_if(rest, [&](const Item& item) { return item.operation == read.operation; });
      if (judge(rest) != VerdictKind::valid) continue;
      const std::string rest_has = excerpt_ == nullptr ? subject() : "the operations around the two have";
      return fmt::format("The {} by client {} ({}) may be the wrong one instead: without it, {} a legal order.",
                         escape_controls(read.call.f), client_text(history_, read.invoked), place_of(read), rest_has);
    }
    return "";
  }

  const History& history_;
  const ModelView& model_;
  const Items& items_;
  const Items& core_;
  const Anomaly& anomaly_;
  const Engine& engine_;
  const Budget& budget_;
  const KeyExcerpt* const excerpt_;
  mutable std::optional<Items> all_items_;  // of an excerpt's key, once a question has needed them
  const std::span<const FunctionSpec> functions_;
};

}  // namespace

bool proves_nothing(const Value& error) {
  switch (error.kind()) {
    case Value::Kind::integer: return error.as_integer() >= 502 && error.as_integer() <= 504;
    case Value::Kind::string:
    case Value::Kind::keyword: return tells_of_a_lost_answer(error.as_text());
    case Value::Kind::list: return std::any_of(error.as_list().begin(), error.as_list().end(), proves_nothing);
    case Value::Kind::map:
      return std::any_of(error.as_map().begin(), error.as_map().end(),
                         [](const Value::Entry& entry) { return proves_nothing(entry.second); });
    case Value::Kind::tagged: return proves_nothing(error.tagged_value());
    default: return false;
  }
}

bool is_of_live_run(const History& history) {
  return std::ranges::any_of(std::array{SystemEvent::Kind::status, SystemEvent::Kind::expectation}, [&](auto kind) {
    return std::ranges::count(history.functions(), to_note({.kind = kind}).f) > 0;
  });
}

Anomaly with_recording_remark(const History& history, const ModelView& model, const Items& items, const Items& core,
                              Anomaly anomaly, const Engine& engine, const Budget& budget, const KeyExcerpt* excerpt) {
  const auto [sentence, is_hint] = Recording(history, model, items, core, anomaly, engine, budget, excerpt).remark();
  anomaly.sentence += sentence;
  anomaly.has_recording_hint = is_hint;
  return anomaly;
}

}  // namespace faultline
