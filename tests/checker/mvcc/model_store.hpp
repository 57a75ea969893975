// ModelStore: a multi-version store that keeps a full copy of its keys for each revision, and performs the operations
// of docs/internals/etcd.md one at a time. It shares no code with the checker.
#pragma once

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include <faultline/event.hpp>

namespace faultline::testing {

inline std::int64_t number_at(const Value& object, std::string_view name) {
  return object.get(name).is_integer() ? object.get(name).as_integer() : 0;
}
inline std::span<const Value> list_at(const Value& object, std::string_view name) {
  return object.get(name).is_list() ? object.get(name).as_list() : std::span<const Value>();
}
inline Value with_field(const Value& object, std::string_view name, Value value) {
  std::vector<Value::Entry> entries(object.as_map().begin(), object.as_map().end());
  entries.emplace_back(name, std::move(value));
  return Value::map(std::move(entries));
}

class ModelStore {
 public:
  using Keys = std::map<Value, Value>;

  [[nodiscard]] std::int64_t revision() const { return std::ssize(states_); }
  // The events of all revisions; those of one revision in the order of their keys.
  [[nodiscard]] const std::vector<Value>& events() const { return events_; }
  // For long histories: old revisions cannot be read afterwards.
  void forget_old_keys() {
    if (states_.size() > 1) states_[states_.size() - 2].clear();
  }

  [[nodiscard]] std::set<std::int64_t> held_leases() const {
    std::set<std::int64_t> held;
    for (const auto& [key, kv] : states_.back()) held.insert(number_at(kv, "lease"));
    held.erase(0);
    return held;
  }
  // Another client writes to a key of its own.
  void add_foreign_revision() { states_.push_back(Keys(states_.back())); }

  // A transaction with several reasons to be refused may give any of them.
  [[nodiscard]] bool may_refuse(const Value& transaction, const Value& reply) const {
    Keys keys = states_.back();
    return std::ranges::any_of(list_at(transaction, holds_in(keys, transaction) ? "then" : "else"), [&](auto& item) {
      return item.get("range").is_map() && step(keys, "range", item.get("range")) == reply;
    });
  }

  // The reply. A refusal is {"refused":…}, and changes nothing.
  Value perform(const std::string& f, const Value& asked) {
    if (f == "compact") return compact(number_at(asked, "revision"));
    if (f == "grant") return leases_.insert(number_at(asked, "lease")), asked;
    Keys keys = states_.back();
    Value reply = f == "revoke"        ? revoke(keys, number_at(asked, "lease"))
                  : f == "transaction" ? transaction(keys, asked)
                                       : step(keys, f, asked);
    if (!reply.get("refused").is_null()) return reply;
    commit(std::move(keys));
    return with_field(reply, "revision", revision());
  }

 private:
  static Value refusal(const char* why) { return Value::map({{"refused", why}}); }

  static std::vector<Value> in_range(const Keys& keys, const Value& asked) {
    std::vector<Value> found;
    for (const auto& [key, kv] : keys) {
      if (asked.get("end").is_null() ? key == asked.get("key") : key >= asked.get("key") && key < asked.get("end"))
        found.push_back(kv);
    }
    return found;
  }

  Value compact(std::int64_t at) {
    if (at <= compacted_ || at > revision()) return refusal(at > revision() ? "future" : "compacted");
    compacted_ = at;
    return {};
  }

  Value revoke(Keys& keys, std::int64_t lease) {
    if (leases_.erase(lease) == 0) return refusal("lease");
    std::erase_if(keys, [&](const auto& entry) { return number_at(entry.second, "lease") == lease; });
    return Value::map({});
  }

  Value step(Keys& keys, std::string_view f, const Value& asked) const {
    if (f == "put") return put(keys, asked);
    const std::int64_t old = number_at(asked, "revision");
    if (old > revision() || (old > 0 && old < compacted_)) return refusal(old > revision() ? "future" : "compacted");
    std::vector<Value> found = in_range(old > 0 ? states_[static_cast<std::size_t>(old - 1)] : keys, asked);
    const std::int64_t count = std::ssize(found), limit = number_at(asked, "limit");
    if (limit > 0 && limit < count) found.resize(static_cast<std::size_t>(limit));
    for (const Value& kv : f == "delete" ? found : std::vector<Value>()) keys.erase(kv.get("key"));
    return Value::map({{f == "delete" ? "deleted" : "count", count}, {"kvs", Value::list(std::move(found))}});
  }

  Value put(Keys& keys, const Value& asked) const {
    const std::int64_t lease = number_at(asked, "lease");
    if (lease != 0 && !leases_.contains(lease)) return refusal("lease");
    Value& kv = keys[asked.get("key")];
    kv = Value::map({{"key", asked.get("key")},
                     {"value", asked.get("value")},
                     {"create", kv.is_null() ? Value(revision() + 1) : kv.get("create")},
                     {"mod", revision() + 1},
                     {"version", number_at(kv, "version") + 1},
                     {"lease", lease}});
    return Value::map({});
  }

  static bool holds_in(const Keys& keys, const Value& asked) {
    bool holds = true;
    for (const Value& condition : list_at(asked, "if")) {
      const auto kv = keys.find(condition.get("key"));
      const char* const field = condition.get("version").is_null() ? "mod" : "version";
      holds = holds && (kv == keys.end() ? 0 : number_at(kv->second, field)) == number_at(condition, field);
    }
    return holds;
  }

  Value transaction(Keys& keys, const Value& asked) const {
    const bool holds = holds_in(keys, asked);
    std::vector<Value> results;
    for (const Value& item : list_at(asked, holds ? "then" : "else")) {
      results.push_back(step(keys, item.as_map()[0].first.as_text(), item.as_map()[0].second));
      if (!results.back().get("refused").is_null()) return results.back();
    }
    return Value::map({{"succeeded", holds}, {"results", Value::list(std::move(results))}});
  }

  void commit(Keys keys) {
    if (keys == states_.back()) return;
    Keys changed;
    for (const auto& [key, kv] : states_.back()) {
      if (!keys.contains(key)) changed[key] = Value::map({{"key", key}, {"mod", revision() + 1}, {"deleted", true}});
    }
    for (const auto& [key, kv] : keys) {
      if (number_at(kv, "mod") > revision()) changed[key] = kv;
    }
    for (const auto& [key, event] : changed) events_.push_back(event);
    states_.push_back(std::move(keys));
  }

  std::vector<Keys> states_{Keys()};  // by revision, from 1
  std::vector<Value> events_;
  std::set<std::int64_t> leases_;
  std::int64_t compacted_ = 0;
};

}  // namespace faultline::testing
