// WriteOnceKeys: keys that are written once beside the workload, and read back to count the lost writes. A workload
// overwrites its keys, so its history can be linearizable although a restore has dropped writes. Private to adapters/etcd.
//
// One thread for each node writes, so that a member that hangs delays no other. When there are 5,000 keys, all are read
// back and the older half is deleted. audit() is for any thread.
#pragma once

#include <set>
#include <thread>

#include <faultline/etcd/access.hpp>
#include <faultline/etcd/client_gate.hpp>

namespace faultline::etcd {

class WriteOnceKeys {
 public:
  using Route = std::function<Gateway()>;

  // `rate` is in keys a second, over all routes. Nothing is written while the gate is closed.
  WriteOnceKeys(std::string prefix, std::vector<Route> routes, std::shared_ptr<ClientGate> gate, double rate);

  void stop();
  // The result includes what earlier audits have found.
  live::WriteAudit audit();

 private:
  struct Acknowledgement {
    std::chrono::steady_clock::time_point time;
    std::int64_t revision = 0;
  };
  using Keys = std::map<std::string, Acknowledgement>;  // in the order in which they were sent

  void write_through(const Route& route, Duration delay, Duration pause, const std::stop_token& stop);
  [[nodiscard]] Keys kept() const;
  Result<void> read_back(const Gateway& gateway, const Keys& expected);
  bool make_room(const Gateway& gateway);

  const std::string prefix_;
  const std::vector<Route> routes_;
  const std::shared_ptr<ClientGate> gate_;
  std::atomic<std::uint64_t> sent_ = 0;

  mutable std::mutex mutex_;  // guards the next one
  Keys kept_;

  std::mutex auditing_;  // guards the next three
  Keys lost_;
  std::size_t deleted_ = 0;
  live::WriteAudit audit_;

  std::vector<std::jthread> writers_;
};

}  // namespace faultline::etcd
