// LockProtocol: the rules by which a run takes and keeps the lock, which is one key in the cluster. Pure.
//
// A run works in rounds: it reads the key, and then writes the value that after_read() returns, if there is one. Not every
// store has compare-and-set, and any write may arrive late, so the rules are those of Fischer's lock:
//
// - A run *claims* the lock by a write that it then finds untouched for the time `claim`.
// - It *holds* the lock for that same time from each request that shows the key to be its own. After a longer gap it has
//   to claim the lock again. No claim of another run fits into the time in which it holds the lock, so no two hold it.
// - A value that stands still for the time `expiry` belongs to a run that has died. No two machines compare their clocks.
// - A run that has had the lock and finds another's value never holds it again.
//
// Version 0.5.0 has the same values and times. Its holder does not read the key, and relies on half of `expiry`.
#pragma once

#include <cstdint>
#include <optional>

#include <faultline/time.hpp>

namespace faultline::runner {

class LockProtocol {
 public:
  // A value has the owner and a counter, and fits a 32-bit column.
  static constexpr std::int64_t most_owners = 20'000'000, counts = 100;

  struct Options {
    std::int64_t owner = 1;  // from 1 to most_owners
    Duration claim{}, expiry{};
  };
  // A request has taken effect between these two.
  struct Span {
    Instant sent, answered;
  };

  explicit LockProtocol(const Options& options) : options_(options) {}

  // `seen` is zero for a missing key, and nothing after an error. Returns the value to write now.
  std::optional<std::int64_t> after_read(Span read, std::optional<std::int64_t> seen);
  // It is not called for a write that has failed or has no answer.
  void after_write(Span write);

  [[nodiscard]] bool is_own(std::int64_t value) const { return value / counts == options_.owner; }
  [[nodiscard]] bool has_written() const { return writes_ > 0; }
  // Whether it has ever held the lock.
  [[nodiscard]] bool was_taken() const { return was_taken_; }
  // Whether it has seen another run at work, before or after it took the lock. That is final.
  [[nodiscard]] bool has_met_other() const { return has_met_other_; }
  [[nodiscard]] Instant held_until() const { return held_until_; }

 private:
  struct Claim {
    std::int64_t value;
    Instant acknowledged;
  };

  [[nodiscard]] bool may_write(Span read, std::int64_t seen) const;
  [[nodiscard]] std::int64_t last_value() const { return options_.owner * counts + writes_ % counts; }

  Options options_;
  std::int64_t writes_ = 0;
  std::int64_t last_seen_ = 0;
  Instant last_read_sent_{}, unchanged_since_{};
  std::optional<Claim> claim_;
  Instant held_until_ = Instant::min();
  Instant unexpired_until_ = Instant::min();  // No other run can take its last write for that of a dead run until then.
  bool was_taken_ = false, has_met_other_ = false;
};

}  // namespace faultline::runner
