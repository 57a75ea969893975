// StrikeLock: keeps two runs from striking one cluster at once, by a key in that cluster.
//
// Not every store has compare-and-set or leases, so this is Fischer's lock: read that the key is free, write it, wait for
// longer than both took, and read it again. The holder keeps changing the value. A value that stands still belongs to a run
// that has died, and no two machines compare their clocks. The lock has a thread of its own; its functions are for any other.
#pragma once

#include <atomic>
#include <future>
#include <thread>

#include <faultline/live/running_target.hpp>
#include <faultline/time.hpp>

namespace faultline::runner {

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
  };

  // Begins to take the lock. The destructor releases it.
  explicit StrikeLock(Options options);

  // Whether the lock was taken, or nothing if that is still open after `limit`. It does not wait for a living holder.
  [[nodiscard]] std::optional<Result<void>> outcome(Duration limit) const;
  // Whether it was renewed so recently that no other run can have taken it.
  [[nodiscard]] bool is_held() const;

 private:
  using Clock = std::chrono::steady_clock;

  Result<void> take(const std::stop_token& stop);
  void keep(const std::stop_token& stop);
  void release();
  live::KeyClient& client();
  void turn_to_next_node();
  Result<std::int64_t> read();
  Result<std::int64_t> write();
  [[nodiscard]] bool is_own(std::int64_t value) const;

  const Options options_;
  const std::int64_t owner_;
  // These belong to its thread.
  std::unique_ptr<live::KeyClient> client_;
  std::size_t node_ = 0;
  std::int64_t writes_ = 0;
  std::promise<Result<void>> taken_;

  const std::shared_future<Result<void>> outcome_ = taken_.get_future().share();
  std::atomic<Clock::time_point> held_until_{};
  std::jthread thread_;
};

}  // namespace faultline::runner
