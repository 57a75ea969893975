// TrialStore: the keys under the assignment that is being tried. It keeps their past, to undo changes. Pure.
#pragma once

#include <set>

#include "mvcc/log.hpp"

namespace faultline::mvcc {

struct TrialKey {
  Revision changed = 0;  // by a put or a delete
  Revision create = 0;   // These three are 0 while the key is absent.
  std::int64_t version = 0;
  LeaseId lease = 0;

  [[nodiscard]] bool exists() const { return version > 0; }
  [[nodiscard]] bool satisfies(const Condition& condition) const {
    if (!exists()) return condition.number == 0;
    return condition.number == (condition.is_on_version ? version : changed);
  }
  [[nodiscard]] TrialKey after_put(Revision at, LeaseId new_lease) const {
    return {at, exists() ? create : at, version + 1, new_lease};
  }
};

class TrialStore {
 public:
  explicit TrialStore(std::size_t keys) : states_(keys, {TrialKey()}) {}

  [[nodiscard]] const TrialKey& now(KeyId key) const { return states_[key].back(); }
  [[nodiscard]] const TrialKey& at(KeyId key, Revision revision) const {
    if (now(key).changed <= revision) return now(key);
    return *std::prev(std::ranges::upper_bound(states_[key], revision, {}, &TrialKey::changed));
  }
  [[nodiscard]] std::span<const TrialKey> past(KeyId key) const { return states_[key]; }
  [[nodiscard]] std::vector<KeyId> live_in(KeyRange keys) const {
    return {live_.lower_bound(keys.begin), live_.lower_bound(keys.end)};
  }
  [[nodiscard]] const std::map<LeaseId, std::size_t>& held_leases() const { return holders_; }
  [[nodiscard]] bool conditions_hold(std::span<const Condition> conditions, Revision revision) const {
    return std::ranges::all_of(conditions, [&](const Condition& one) { return at(one.key, revision).satisfies(one); });
  }

  void set(KeyId key, TrialKey state) {
    update_indexes(key, now(key), state);
    states_[key].push_back(state);
    trail_.push_back(key);
  }

  [[nodiscard]] std::size_t mark() const { return trail_.size(); }
  [[nodiscard]] std::span<const KeyId> changed_since(std::size_t mark) const { return std::span(trail_).subspan(mark); }
  void undo_to(std::size_t mark) {
    for (; trail_.size() > mark; trail_.pop_back()) {
      const KeyId key = trail_.back();
      const TrialKey undone = now(key);
      states_[key].pop_back();
      update_indexes(key, undone, now(key));
    }
  }

 private:
  void update_indexes(KeyId key, const TrialKey& from, const TrialKey& to) {
    if (to.exists() && !from.exists()) live_.insert(key);
    if (from.exists() && !to.exists()) live_.erase(key);
    if (to.lease != 0) ++holders_[to.lease];
    if (from.lease != 0 && --holders_[from.lease] == 0) holders_.erase(from.lease);
  }

  std::vector<std::vector<TrialKey>> states_;  // by key, oldest first
  std::vector<KeyId> trail_;
  std::set<KeyId> live_;
  std::map<LeaseId, std::size_t> holders_;
};

}  // namespace faultline::mvcc
