#include "accesses.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include <faultline/text.hpp>

namespace faultline::weak {
namespace {

class AccessReader {
 public:
  AccessReader(const History& history, std::string_view model, const CheckOptions& options)
      : history_(history), is_kv_(model == "kv"), options_(options), read_{&history} {}

  Result<Accesses> run() {
    std::map<Process, std::uint32_t> clients;
    std::map<Value, std::uint32_t> keys;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Operation operation = history_.operation(o);
      read_.all.push_back({.client = clients.try_emplace(operation.process, o).first->second,
                           .key = keys.try_emplace(operation.key, o).first->second,
                           .is_ok = operation.is_ok()});
      if (operation.is_open()) clients.erase(operation.process);
      if (operation.outcome == Outcome::fail || add(o, operation)) continue;
      return Error::bad_input(
          fmt::format("line {}: levels below linearizability cannot judge {} {}", history_.line(operation.invoked),
                      escape_controls(clip(operation.f, 40)), clip(operation.input.to_string(), 60)),
          "they know read, get, write, put, delete, append TEXT and cas [from to]; record a refusal as fail");
    }
    for (const auto& [name, key] : keys) written(version(key, options_.initial), none);
    for (const auto& [place, id] : appends_.empty() ? Versions() : versions_) {
      if (read_versions_.contains(id) && place.second.is_string()) divide(place.first, place.second.as_text());
    }
    for (auto& writers : read_.writers) std::ranges::sort(writers);
    return std::move(read_);
  }

 private:
  using Versions = std::map<std::pair<std::uint32_t, Value>, std::uint32_t>;

  std::uint32_t version(std::uint32_t key, const Value& value) {
    const auto [found, is_new] =
        versions_.try_emplace({key, is_kv_ && value.is_null() ? Value("") : value}, read_.writers.size());
    if (is_new) read_.writers.emplace_back();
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
    if (is_kv_) read_versions_.insert(access.reads);
    return true;
  }

  // Until somebody has seen it, it has written what nobody reads.
  void add_append(OperationIndex o, std::string_view text) {
    if (text.empty()) return;
    read_.is_ambiguous |= !appends_.try_emplace({read_.all[o].key, std::string(text)}, o).second;
    lengths_.insert(text.size());
    read_.writers.emplace_back();
    written(static_cast<std::uint32_t>(read_.writers.size() - 1), o);
  }

  // From its end. An append that was seen after another text does not count again, so nobody has written this one.
  void divide(std::uint32_t key, std::string_view text) {
    for (std::uint32_t whole = version(key, text); divided_.insert(whole).second;) {
      std::vector<std::pair<OperationIndex, std::size_t>> ends;
      for (auto length = lengths_.begin(); length != lengths_.upper_bound(text.size()); ++length) {
        if (const auto found = appends_.find({key, std::string(text.substr(text.size() - *length))});
            found != appends_.end())
          ends.emplace_back(found->second, *length);
      }
      read_.is_ambiguous |= ends.size() > (read_.writers[whole].empty() ? 1U : 0U);
      if (ends.empty() || read_.all[ends[0].first].reads != none) return;
      written(whole, ends[0].first);
      text.remove_suffix(ends[0].second);
      whole = read_.all[ends[0].first].reads = version(key, text);
    }
  }

  const History& history_;
  const bool is_kv_;
  const CheckOptions& options_;
  Accesses read_;
  Versions versions_;
  std::map<std::pair<std::uint32_t, std::string>, OperationIndex> appends_;
  std::set<std::size_t> lengths_;
  std::set<std::uint32_t> read_versions_, divided_;
};

}  // namespace

Result<Accesses> Accesses::of(const History& history, std::string_view model, const CheckOptions& options) {
  if (options.returns != Returns::ignored || options.failed_cas != FailedCas::drop)
    return Error::bad_input("--returns and --failed-cas are for linearizability", "leave them out, or --consistency");
  return AccessReader(history, model, options).run();
}

std::optional<OperationIndex> Accesses::source(OperationIndex read, const Sources& chosen) const {
  if (all[read].reads == none) return std::nullopt;
  if (candidates(read).size() == 1) return candidates(read)[0];
  return chosen.contains(read) ? std::optional(chosen.at(read)) : std::nullopt;
}

EventIndex Accesses::quiet_since() const {
  EventIndex last = history->notes().empty() ? 0 : history->notes().back();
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
  std::map<std::pair<std::uint32_t, std::uint32_t>, Process> sessions;
  for (OperationIndex o = 0; o < count; ++o) {
    const Accesses::Access& access = accesses.all[o];
    std::vector<Value> steps;
    const auto add = [&](const char* kind, OperationIndex value) {
      steps.push_back(
          Value::list({kind, std::int64_t{access.key}, value == none ? Value() : Value(std::int64_t{value})}));
    };
    if (happened[o] && access.reads != none) {
      const auto source = accesses.candidates(o).empty() ? count : accesses.source(o, chosen);
      source ? add("r", *source) : made.undecided.push_back(o);
    }
    if (access.writes != none) add("w", o);
    Event event{
        .process =
            sessions.try_emplace({access.client, level == "session" ? access.key : 0}, sessions.size()).first->second,
        .f = "txn",
        .value = Value::list(std::move(steps))};
    FL_ASSERT(made.history.append(event).ok());
    event.type = happened[o] ? EventType::ok : EventType::fail;
    FL_ASSERT(made.history.append(std::move(event)).ok());
  }
  return made;
}

}  // namespace faultline::weak
