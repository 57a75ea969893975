#include "node_wait.hpp"

#include <algorithm>

namespace faultline::live {

NodeWait::NodeWait(const Cluster& cluster, Duration limit) : cpu_wait_(cluster) {
  const service::Duty duty{.kind = service::Duty::Kind::recovery, .limit = limit, .is_promised = true};
  expectation_.subject.need = service::Need::state;
  expectation_.duty = std::make_shared<service::Duty>(duty);
  expectation_.since = expectation_.last_poll_began = steady_now();
}

WaitResult NodeWait::judge(service::Poll poll) {
  const Instant now = steady_now();
  // This thread and a daemon may have lost the same time.
  expectation_.lost = std::min(expectation_.lost + cpu_wait_.take_starved_time(), now - expectation_.since);
  expectation_.last_poll = poll;
  return service::judge(expectation_, now);
}

void NodeWait::pause(Duration length, const std::function<void()>& sleep) {
  constexpr Duration usual_delay = std::chrono::milliseconds(200);
  const Instant due = steady_now() + length;
  sleep();
  const Instant now = steady_now();
  if (now - due > usual_delay) expectation_.lost += now - due;
  expectation_.last_poll_began = now;
}

SystemEvent NodeWait::note_of_success(const char* property, const char* awaited, service::NodeNames nodes) const {
  return {.kind = SystemEvent::Kind::expectation,
          .nodes = std::move(nodes),
          .time = expectation_.since,
          .what = property,
          .line = awaited,
          .waited = steady_now() - expectation_.since,
          .result = WaitResult::met,
          .limit = expectation_.duty->limit};
}

}  // namespace faultline::live
