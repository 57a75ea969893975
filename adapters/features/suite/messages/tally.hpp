// Tally counts how often one field of the messages had the value that Raft predicts. Pure.
//
// A field may be right by chance, as a commit index that equals the previous index. But the true value is somewhere in
// the message, so the tally also counts the *rivals*: the other numbers that had the predicted value.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "fields.hpp"

namespace faultline::wire {

class Tally {
 public:
  struct Trial {
    Field field;
    std::int64_t predicted = 0, value = 0;
    std::optional<Field> no_rival = {};  // If the prediction is wrong, this field may have it without being a rival.
  };

  void add(bool is_hit) { ++(is_hit ? hits_ : misses_); }
  void add(const Trial& trial, const FoundFields& fields);
  // One value has shown that the field means something else.
  void refute() { is_refuted_ = true; }

  [[nodiscard]] std::int64_t hits() const { return hits_; }
  [[nodiscard]] std::int64_t misses() const { return misses_; }
  [[nodiscard]] bool is_refuted() const { return is_refuted_; }
  // Messages cross and overtake each other, and the system may have a bug, so a few misses say nothing.
  [[nodiscard]] bool is_mostly_right() const { return !is_refuted_ && hits_ > 2 * misses_; }
  [[nodiscard]] bool is_mostly_wrong() const { return misses_ > 1 && misses_ > 2 * hits_; }
  [[nodiscard]] bool has_no_objection() const { return is_mostly_right() || (!is_refuted_ && misses_ == 0); }
  // Whether it was right clearly more often than each rival. A rival that is known to be another field does not count.
  [[nodiscard]] bool beats_rivals(const std::function<bool(Field)>& is_known) const;

 private:
  struct Rival {
    std::optional<Field> field = {};    // as which it is read
    bool may_always_agree = false;      // as the id 1 of the leader of term 1 does, or a second copy of the field
    std::int64_t ties = 0, losses = 0;  // It was right, and the field was right too, or was not.
  };

  std::int64_t hits_ = 0, misses_ = 0;
  bool is_refuted_ = false;
  std::map<std::string, Rival, std::less<>> rivals_;  // by key
};

}  // namespace faultline::wire
