// NodeWait: the supervisor's wait for a state of the nodes, such as readiness. Private to adapters/live.
//
// It only measures: it keeps an Expectation up to date with the polls and with the time that was lost to starvation, and
// service::judge() decides. It is used under the cluster's lock.
#pragma once

#include <functional>

#include "overload.hpp"
#include "workloads/service/expectation.hpp"

namespace faultline::live {

class NodeWait {
 public:
  // The limit begins now.
  NodeWait(const Cluster& cluster, Duration limit);

  // The result after the poll that followed the last pause.
  WaitResult judge(service::Poll poll);
  // Calls `sleep`, which should take `length`. If it takes much longer, that time does not count against the limit.
  void pause(Duration length, const std::function<void()>& sleep);
  [[nodiscard]] bool has_lost_much_time() const { return expectation_.lost > expectation_.duty->limit / 10; }
  // The note of a wait that was met. One that was not is recorded as a finding, or as `inconclusive`.
  [[nodiscard]] SystemEvent note_of_success(const char* property, const char* awaited, service::NodeNames nodes) const;

 private:
  service::Expectation expectation_;
  CpuWait cpu_wait_;
};

}  // namespace faultline::live
