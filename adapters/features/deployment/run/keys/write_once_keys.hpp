// WriteOnceKeys: keys that are written once beside the workload, and read back to count the lost writes. A workload
// overwrites its keys, so its history can be linearizable although a restore has dropped writes.
//
// One thread for each node writes, so that a member that hangs delays no other. At the plan's limit, all keys are read
// back and the older half is deleted. audit() is for any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <thread>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::runner {

// The result of reading back the keys that were written once.
struct WriteAudit {
  std::size_t acknowledged = 0, lost = 0;
  std::chrono::steady_clock::time_point first_lost = {}, last_lost = {};  // when they were acknowledged
  std::vector<std::string> examples = {};
  bool is_rollback = false;     // the lost ones were the last before an interruption of service
  bool is_lower_bound = false;  // the loss reaches back to keys that had been read and removed before
  std::string why_unread = {};  // empty if a member answered
};

class WriteOnceKeys {
 public:
  // `rate` is in keys a second, over all nodes. The target outlives it.
  WriteOnceKeys(live::RunningTarget& target, live::KeyPlan plan, double rate);

  void stop();
  // The result includes what earlier audits have found.
  WriteAudit audit();
  // The nodes whose writes have begun or ceased to fail since the last call, in order, each with its error or an empty text.
  // The writes are evenly spaced, so they notice a short restart that the workload misses.
  std::vector<std::pair<NodeName, std::string>> take_changes();

 private:
  struct Acknowledgement {
    std::chrono::steady_clock::time_point time;
    std::int64_t revision = 0;
  };
  using Keys = std::map<std::string, Acknowledgement>;  // in the order in which they were sent

  void write_through(const NodeName& node, Duration delay, Duration pause, const std::stop_token& stop);
  [[nodiscard]] Keys kept() const;
  Result<void> read_back(live::KeyClient& client, const Keys& expected, const std::function<bool()>& is_stopping);
  bool make_room(live::KeyClient& client, const std::function<bool()>& is_stopping);

  live::RunningTarget& target_;
  const live::KeyPlan plan_;
  std::atomic<std::uint64_t> sent_ = 0;

  mutable std::mutex mutex_;  // guards the next two
  Keys kept_;
  std::vector<std::pair<NodeName, std::string>> changes_;

  std::mutex auditing_;  // guards the next three
  Keys lost_;
  std::size_t deleted_ = 0;
  WriteAudit audit_;

  std::vector<std::jthread> writers_;
};

}  // namespace faultline::runner
