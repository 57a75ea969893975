#include "accesses.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <set>

#include <faultline/text.hpp>

#include "input_error.hpp"
#include "models/plain.hpp"

namespace faultline::weak {
namespace {

// A kv in which "" is a value like any other, and nothing is appended.
bool is_register_of_texts(const History& history) {
  return std::ranges::count(history.functions(), "append") == 0 && use_of_empty_text(history) == EmptyTextUse::value;
}

class AccessReader {
 public:
  AccessReader(const History& history, std::string_view model, const CheckOptions& options)
      : history_(history),
        is_kv_(model == "kv" && !is_register_of_texts(history)),
        options_(options),
        read_{&history} {}

  // Whether the text that a cas of unknown outcome expects is taken to have existed.
  enum class Expected : std::uint8_t { if_proven, always };

  Result<Accesses> run(Expected expected) {
    std::map<Process, std::uint32_t> clients;
    std::map<Value, std::uint32_t> keys;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Operation operation = history_.operation(o);
      if (const Value& earlier = history_.extra(operation.invoked).get("continues");
          earlier.is_integer() && clients.contains(earlier.as_integer()))
        clients.try_emplace(operation.process, clients.at(earlier.as_integer()));
      read_.all.push_back({.client = clients.try_emplace(operation.process, o).first->second,
                           .key = keys.try_emplace(operation.key, o).first->second,
                           .is_ok = operation.is_ok()});
      if (operation.outcome == Outcome::fail || add(o, operation)) continue;
      return input_error(
          history_, operation.invoked,
          fmt::format("levels below linearizability cannot check {} {}", escape_controls(clip(operation.f, 40)),
                      clip(operation.input.to_string(), 60)),
          "they support read, get, write, put, delete, append TEXT and cas [from to]; record a refusal as fail");
    }
    for (const auto& [name, key] : keys) written(version(key, options_.initial), none);
    for (const auto& [place, id] : versions_) {
      if (!appends_.empty() && place.second.is_string() && !read_.writers[id].empty())
        bases_[{place.first, place.second.as_text()}] = id;
    }
    const bool is_eventual = options_.consistency == "eventual";
    if (!appends_.empty()) is_eventual ? compose_texts() : divide_texts(expected);
    if (is_eventual) drop_impossible_writes();
    for (auto& writers : read_.writers) std::ranges::sort(writers);
    return std::move(read_);
  }

 private:
  using Versions = std::map<std::pair<std::uint32_t, Value>, std::uint32_t>;

  std::uint32_t version(std::uint32_t key, const Value& value) {
    const auto [found, is_new] =
        versions_.try_emplace({key, is_kv_ && value.is_null() ? Value("") : value}, read_.writers.size());
    if (is_new) read_.writers.emplace_back();
    if (is_new && is_kv_ && found->first.second.is_string())
      texts_.emplace(found->second, found->first.second.as_text());
    return found->second;
  }
  void written(std::uint32_t version, OperationIndex by) {
    read_.writers[version].push_back(by);
    if (by != none) read_.all[by].writes = version;
  }

  bool add(OperationIndex o, const Operation& operation) {
    Accesses::Access& access = read_.all[o];
    const std::string_view f = operation.f;
    const Value& argument = operation.input.is_null() && operation.is_ok() ? operation.output : operation.input;
    if (!history_.operation_extra(o, "ttl").is_null()) return false;
    if (f == "read" || f == "get") {
      if (operation.is_ok() && (!operation.output.is_null() || options_.nil_read == NilRead::value))
        access.reads = version(access.key, operation.output);
    } else if (f == "delete") {
      written(version(access.key, {}), o);
    } else if (operation.is_ok() && operation.output == Value(false) && argument != Value(false)) {
      return false;
    } else if (f == "write" || f == "put") {
      written(version(access.key, argument), o);
    } else if (f == "cas" && argument.is_pair()) {
      access.reads = version(access.key, argument.as_list()[0]);
      if (const std::uint32_t to = version(access.key, argument.as_list()[1]); to != access.reads) written(to, o);
    } else {
      return f == "append" && is_kv_ && argument.is_string() && (add_append(o, argument.as_text()), true);
    }
    if (is_kv_) readers_.try_emplace(access.reads, o);
    if (is_kv_ && access.is_ok) witnesses_.try_emplace(access.reads, o);
    return true;
  }

  void compose_texts() {
    for (const auto& [id, reader] : readers_) {
      if (read_.is_ambiguous) return;  // No level can be decided then.
      if (texts_.contains(id)) compose(read_.all[reader].key, texts_.at(id));
    }
  }

  void divide_texts(Expected expected) {
    const auto& readers = expected == Expected::always ? readers_ : witnesses_;
    for (const auto& [place, id] : versions_) {
      if (readers.contains(id)) undivided_.push_back(readers.at(id));
    }
    for (; !undivided_.empty() && !read_.is_ambiguous; undivided_.pop_front()) divide(undivided_.front());
    for (OperationIndex o = 0; o < read_.all.size() && !read_.is_ambiguous; ++o) {
      if (is_doubtful_cas(read_.all[o])) read_.doubtful_cas.push_back(o);
    }
  }

  [[nodiscard]] bool is_doubtful_cas(const Accesses::Access& access) const {
    if (access.writes == none || divided_.contains(access.reads) || !texts_.contains(access.reads)) return false;
    const auto is_unseen = [&](const auto& end) { return read_.all[end.first].reads == none; };
    return std::ranges::any_of(ends_of(access.key, texts_.at(access.reads)), is_unseen);
  }

  // The level `eventual` orders nothing, but a cas still writes only if some replica can have held what it expects.
  void drop_impossible_writes() {
    std::vector<std::vector<std::uint32_t>> leads_to(read_.writers.size());
    std::vector<std::uint32_t> reached;
    for (std::uint32_t id = 0; id < read_.writers.size(); ++id) {
      for (const OperationIndex write : read_.writers[id]) {
        const bool is_blind = write == none || read_.all[write].reads == none;
        (is_blind ? reached : leads_to[read_.all[write].reads]).push_back(id);
      }
    }
    for (const auto& [id, parts] : read_.compositions) leads_to[parts.base].push_back(id);
    std::vector<bool> is_possible(read_.writers.size());
    while (!reached.empty()) {
      const std::uint32_t id = reached.back();
      reached.pop_back();
      if (!is_possible[id]) reached.insert(reached.end(), leads_to[id].begin(), leads_to[id].end());
      is_possible[id] = true;
    }
    const auto is_impossible = [&](OperationIndex write) {
      return write != none && read_.all[write].reads != none && !is_possible[read_.all[write].reads];
    };
    for (auto& writers : read_.writers) std::erase_if(writers, is_impossible);
    std::erase_if(read_.compositions, [&](const auto& text) { return !is_possible[text.second.base]; });
  }

  // Until somebody has seen it, it has written what nobody reads.
  void add_append(OperationIndex o, std::string_view text) {
    if (text.empty()) return;
    read_.is_ambiguous |= !appends_.try_emplace({read_.all[o].key, std::string(text)}, o).second;
    lengths_.insert(text.size());
    read_.writers.emplace_back();
    written(static_cast<std::uint32_t>(read_.writers.size() - 1), o);
  }

  // The appends that a text may end with, each with its length.
  std::vector<std::pair<OperationIndex, std::size_t>> ends_of(std::uint32_t key, std::string_view text) const {
    std::vector<std::pair<OperationIndex, std::size_t>> ends;
    for (auto length = lengths_.begin(); length != lengths_.upper_bound(text.size()); ++length) {
      if (const auto found = appends_.find({key, std::string(text.substr(text.size() - *length))});
          found != appends_.end())
        ends.emplace_back(found->second, *length);
    }
    return ends;
  }

  // A text that holds an append twice, or anything that nobody wrote, gets no composition.
  void compose(std::uint32_t key, std::string_view whole) {
    std::set<OperationIndex> used;
    for (std::string_view text = whole;;) {
      const auto ends = ends_of(key, text);
      const auto base = bases_.find({key, text});
      read_.is_ambiguous |= ends.size() > (base == bases_.end() ? 1U : 0U);
      if (base != bases_.end()) read_.compositions[version(key, whole)] = {base->second, {used.begin(), used.end()}};
      if (base != bases_.end() || ends.empty() || !used.insert(ends[0].first).second) return;
      text.remove_suffix(ends[0].second);
    }
  }

  // From its end. An append that was seen after another text does not count again, so nobody has written this one.
  void divide(OperationIndex reader) {
    const std::uint32_t key = read_.all[reader].key;
    for (std::uint32_t whole = read_.all[reader].reads; whole != none && divided_.insert(whole).second;) {
      // The only writer of what was seen has happened, and so it has found what it expects.
      if (const auto& writers = read_.writers[whole]; writers.size() == 1 && writers[0] != none)
        undivided_.push_back(writers[0]);
      if (!texts_.contains(whole)) return;
      const std::string_view text = texts_.at(whole);
      const auto ends = ends_of(key, text);
      read_.is_ambiguous |= ends.size() > (read_.writers[whole].empty() ? 1U : 0U);
      if (ends.empty() || read_.all[ends[0].first].reads != none) return;
      written(whole, ends[0].first);
      read_.all[ends[0].first].shown_by = reader;
      whole = read_.all[ends[0].first].reads = version(key, text.substr(0, text.size() - ends[0].second));
    }
  }

  const History& history_;
  const bool is_kv_;
  const CheckOptions& options_;
  Accesses read_;
  Versions versions_;
  std::map<std::pair<std::uint32_t, std::string>, OperationIndex> appends_;
  std::set<std::size_t> lengths_;
  std::map<std::uint32_t, OperationIndex> readers_;    // by version: the first
  std::map<std::uint32_t, OperationIndex> witnesses_;  // by version: the first reader that was acknowledged
  std::map<std::uint32_t, std::string_view> texts_;    // by version; they point into versions_
  std::deque<OperationIndex> undivided_;               // operations that have happened
  std::set<std::uint32_t> divided_;
  std::map<std::pair<std::uint32_t, std::string_view>, std::uint32_t> bases_;  // the texts that were put
};

}  // namespace

Result<Accesses> Accesses::of(const History& history, std::string_view model, const CheckOptions& options) {
  if (options.returns != Returns::ignored || options.failed_cas != FailedCas::drop)
    return Error::bad_input("--returns and --failed-cas apply only to linearizability", "remove them or --consistency");
  auto read = AccessReader(history, model, options).run(AccessReader::Expected::if_proven);
  if (read && !read.value().doubtful_cas.empty()) {
    read.value().if_formed =
        std::make_shared<Accesses>(AccessReader(history, model, options).run(AccessReader::Expected::always).value());
  }
  return read;
}

Accesses Accesses::for_refutation() const {
  Accesses relaxed = *this;
  for (const OperationIndex cas : doubtful_cas) relaxed.all[cas].reads = none;
  relaxed.doubtful_cas.clear();
  relaxed.if_formed.reset();
  return relaxed;
}

std::optional<OperationIndex> Accesses::source(OperationIndex read, const Sources& chosen) const {
  if (all[read].reads == none) return std::nullopt;
  if (candidates(read).size() == 1) return candidates(read)[0];
  return chosen.contains(read) ? std::optional(chosen.at(read)) : std::nullopt;
}

Accesses::Composition Accesses::composition(OperationIndex read) const {
  const auto found = compositions.find(all[read].reads);
  return found != compositions.end() ? found->second : Composition{.base = all[read].reads};
}

Accesses Accesses::with_sessions_cut() const {
  Accesses cut = *this;
  const auto formed = if_formed ? std::make_shared<Accesses>(*if_formed) : nullptr;
  cut.if_formed = formed;
  std::map<Process, std::uint32_t> clients;
  for (OperationIndex o = 0; o < all.size(); ++o) {
    const Process process = history->process(history->invoked(o));
    cut.all[o].client = clients.try_emplace(process, o).first->second;
    if (formed) formed->all[o].client = cut.all[o].client;
    if (!all[o].is_ok && history->outcome(o) != Outcome::fail) clients.erase(process);
  }
  return cut;
}

EventIndex Accesses::quiet_since() const {
  EventIndex last = last_fault_note(*history);
  for (OperationIndex o = 0; o < all.size(); ++o) {
    if (all[o].writes != none)
      last = std::max(last, history->completed(o) == none ? history->invoked(o) : history->completed(o));
  }
  return last;
}

std::map<std::uint32_t, std::vector<OperationIndex>> Accesses::last_reads() const {
  const EventIndex quiet = quiet_since();
  std::map<std::pair<std::uint32_t, Value>, OperationIndex> by_replica;
  std::set<std::uint32_t> written;
  for (OperationIndex o = 0; o < all.size(); ++o) {
    if (all[o].is_ok && all[o].writes != none) written.insert(all[o].key);
    if (!all[o].is_ok || all[o].reads == none || history->invoked(o) <= quiet || !written.contains(all[o].key))
      continue;
    const Value& node = history->operation_extra(o, "node");
    by_replica[{all[o].key, node.is_null() ? Value(std::int64_t{history->process(history->invoked(o))}) : node}] = o;
  }
  std::map<std::uint32_t, std::vector<OperationIndex>> by_key;
  for (const auto& [place, read] : by_replica) by_key[place.first].push_back(read);
  return by_key;
}

bool Accesses::had_time(OperationIndex read, EventIndex quiet) const {
  const Instant began = history->time(history->invoked(read));
  return began == no_time || began - std::chrono::seconds(1) >= history->time(quiet);
}

namespace {

// Where an operation stands in the translation's sessions.
struct SessionPlace {
  Process process = 0;
  OperationIndex after = none;  // of an indeterminate operation with a process of its own: its session's last one
  bool is_awaited = false;      // it is the `after` of another
};

std::vector<SessionPlace> session_places(const Accesses& accesses, bool by_key, const std::vector<bool>& happened) {
  std::map<std::uint32_t, OperationIndex> last_of_client;
  for (OperationIndex o = 0; o < accesses.all.size(); ++o) last_of_client[accesses.all[o].client] = o;
  std::map<std::pair<std::uint32_t, std::uint32_t>, std::pair<Process, OperationIndex>> sessions;  // with the last ok
  std::vector<SessionPlace> places(accesses.all.size());
  Process next = 0;
  for (OperationIndex o = 0; o < accesses.all.size(); ++o) {
    const Accesses::Access& access = accesses.all[o];
    const auto [found, is_new] = sessions.try_emplace({access.client, by_key ? access.key : 0}, next, none);
    next += is_new ? 1 : 0;
    auto& [process, last_ok] = found->second;
    places[o].process = process;
    if (access.is_ok) last_ok = o;
    if (access.is_ok || !happened[o] || last_of_client[access.client] == o) continue;
    places[o] = {.process = next++, .after = last_ok};
    if (last_ok != none) places[last_ok].is_awaited = true;
  }
  return places;
}

}  // namespace

Translation translate(const Accesses& accesses, std::string_view level, const Sources& chosen) {
  // The four guarantees of a session are causality for each key by itself.
  Translation made{.level = find_level(level == "sequential" ? "session-serializable" : "causal")};
  const auto count = static_cast<OperationIndex>(accesses.all.size());
  std::vector<bool> happened(count);
  for (OperationIndex first = 0; first < count; ++first) {
    for (OperationIndex o = accesses.all[first].is_ok ? first : none; o != none && !happened[o];
         o = accesses.source(o, chosen).value_or(none))
      happened[o] = true;
  }
  const std::vector<SessionPlace> places = session_places(accesses, level == "session", happened);
  for (OperationIndex o = 0; o < count; ++o) {
    const Accesses::Access& access = accesses.all[o];
    std::vector<Value> steps;
    const auto add = [&](const char* kind, std::int64_t key, OperationIndex value) {
      steps.push_back(Value::list({kind, key, value == none ? Value() : Value(std::int64_t{value})}));
    };
    if (happened[o] && access.reads != none) {
      const auto source = accesses.candidates(o).empty() ? count : accesses.source(o, chosen);
      source ? add("r", access.key, *source) : made.undecided.push_back(o);
    }
    if (access.writes != none) add("w", access.key, o);
    // A key that nothing else uses carries the order from a session to its indeterminate operation.
    if (places[o].after != none) add("r", std::int64_t{count} + places[o].after, places[o].after);
    if (places[o].is_awaited) add("w", std::int64_t{count} + o, o);
    Event event{.process = places[o].process, .f = "txn", .value = Value::list(std::move(steps))};
    FL_ASSERT(made.history.append(event).ok());
    event.type = happened[o] ? EventType::ok : EventType::fail;
    FL_ASSERT(made.history.append(std::move(event)).ok());
  }
  return made;
}

}  // namespace faultline::weak
