// StrikeLock: keeps two runs from striking one cluster at once, by a key in that cluster. LockProtocol has the rules.
//
// If the client is also a LeasedKeys, each write is a transaction under a lease. A late write then changes nothing, and
// the key of a killed run vanishes. The lock has a thread of its own; its functions are for any other.
#pragma once

#include <atomic>
#include <future>
#include <thread>

#include <faultline/time.hpp>

#include "adapters/features/deployment/members/running_target.hpp"
#include "adapters/live/leased_keys.hpp"
#include "lock_protocol.hpp"

namespace faultline::runner {

// Unlike the steady clock, this one also counts the time for which a laptop has slept.
Instant time_since_boot();

class StrikeLock {
 public:
  struct Options {
    std::string key;
    // Opens a client of the node with this index. After an error the lock turns to the next node.
    std::function<std::unique_ptr<live::KeyClient>(std::size_t node)> open;
    std::size_t nodes = 1;
    Duration renewal = std::chrono::milliseconds(500);
    Duration claim = std::chrono::seconds(2);  // all runs have to agree on this time and the next
    Duration expiry = std::chrono::seconds(15);
    std::function<Instant()> now = time_since_boot;  // measures `claim` and `expiry`
  };

  // Begins to take the lock. The destructor releases it.
  explicit StrikeLock(Options options);

  // Whether the lock was taken, or nothing if that is still open after `limit`. It does not wait for a living holder.
  [[nodiscard]] std::optional<Result<void>> outcome(Duration limit) const;
  // Whether it was renewed so recently that no other run can have taken it. After an outage it is held again.
  [[nodiscard]] bool is_held() const;
  // Whether another run has written the key since it was taken. It is then never held again.
  [[nodiscard]] bool is_lost() const { return is_lost_; }

 private:
  Result<void> take(const std::stop_token& stop);
  Result<void> play_round();
  Result<bool> write(std::int64_t value);
  void release();
  Result<void> remove_own_key();
  live::KeyClient& client();
  live::LeasedKeys* leased_keys() { return dynamic_cast<live::LeasedKeys*>(&client()); }
  void turn_to_next_node();

  const Options options_;
  const std::int64_t owner_;
  const live::LeasedKeys::Lease lease_;
  // These belong to its thread.
  LockProtocol protocol_;
  std::unique_ptr<live::KeyClient> client_;
  std::size_t node_ = 0;
  std::promise<Result<void>> taken_;

  const std::shared_future<Result<void>> outcome_ = taken_.get_future().share();
  std::atomic<Instant> held_until_ = Instant::min();
  std::atomic<bool> is_lost_ = false;
  std::jthread thread_;
};

}  // namespace faultline::runner
