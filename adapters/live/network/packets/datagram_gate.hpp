// DatagramGate: submits each UDP datagram between nodes in network namespaces to the gate.
//
// The datagram waits in a queue of the kernel (NFQUEUE) at its receiver, behind the rules of partitions and packet faults.
// So it outlives both its sender and a restart of its receiver. The rules vanish with their namespaces. It has its own thread.
#pragma once

#include <memory>
#include <thread>

#include "gate/gate.hpp"
#include "network/proxy/interception.hpp"
#include "queue_socket.hpp"

namespace faultline::live {

class DatagramGate {
 public:
  // The gate must outlive it. `names` and `nodes` are in the same order.
  DatagramGate(Gate& gate, std::vector<NodeName> names, std::vector<NodeNamespace> nodes)
      : gate_(gate), names_(std::move(names)), nodes_(std::move(nodes)) {}

  // `tool` is that of choose_queue_tool().
  Result<void> start(FilterTool tool);

 private:
  void read_queues(const std::stop_token& stop);
  void submit(std::size_t to, std::uint32_t id, std::string_view packet);

  Gate& gate_;
  const std::vector<NodeName> names_;
  const std::vector<NodeNamespace> nodes_;
  std::vector<std::shared_ptr<QueueSocket>> queues_;  // by receiver; shared with its waiting messages
  Descriptor stop_event_;
  std::jthread thread_;  // last, so that it ends first
};

}  // namespace faultline::live
