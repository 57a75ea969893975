#include "order.hpp"

#include <algorithm>
#include <deque>
#include <span>
#include <unordered_map>

namespace faultline {

namespace {

// Events of one time. Invocations come first, completions last, except where a client completes one operation and begins
// another: then that completion comes as soon as everything that could be invoked before it has been.
//
// Two clients of which each does so cannot both be served: the first operation of one would have to overlap the second
// of the other, and the other way round. Such completions are counted.
class Tie {
 public:
  Tie(std::unordered_map<Process, bool>& busy, TimeOrder& order) : busy_(busy), order_(order) {}

  void settle(std::span<const Stamp> stamps) {
    for (const Stamp& stamp : stamps) {
      if (stamp.process < 0) {
        order_.events.push_back(stamp.event);
        continue;
      }
      const auto [found, inserted] = slots_.try_emplace(stamp.process, clients_.size());
      if (inserted) clients_.push_back({stamp.process, {}, {}});
      Client& client = clients_[found->second];
      (stamp.type == EventType::invoke ? client.invocations : client.completions).push_back(stamp.event);
    }
    for (Client& client : clients_) begin(client);
    std::uint64_t going_on = 0;
    for (Client& client : clients_) {
      const bool again = !client.invocations.empty();
      going_on += again ? 1 : 0;
      while (!client.invocations.empty()) {
        end(client);
        if (!begin(client)) break;
      }
    }
    if (going_on > 1) order_.undecided += going_on;
    for (Client& client : clients_) {
      while (end(client)) {
      }
      for (const std::uint32_t event : client.invocations) order_.events.push_back(event);  // does not fit: told later
    }
  }

 private:
  struct Client {
    Process process;
    std::deque<std::uint32_t> invocations;
    std::deque<std::uint32_t> completions;
  };

  bool take(std::deque<std::uint32_t>& events) {
    if (events.empty()) return false;
    order_.events.push_back(events.front());
    events.pop_front();
    return true;
  }
  bool begin(Client& client) {
    bool& busy = busy_[client.process];
    if (busy || !take(client.invocations)) return false;
    return busy = true;
  }
  bool end(Client& client) {
    if (!take(client.completions)) return false;
    busy_[client.process] = false;
    return true;
  }

  std::unordered_map<Process, bool>& busy_;  // clients with an open operation
  TimeOrder& order_;
  std::unordered_map<Process, std::size_t> slots_;
  std::vector<Client> clients_;
};

}  // namespace

TimeOrder order_by_time(std::vector<Stamp> stamps) {
  std::stable_sort(stamps.begin(), stamps.end(), [](const Stamp& a, const Stamp& b) { return a.time < b.time; });
  TimeOrder order;
  order.events.reserve(stamps.size());
  std::unordered_map<Process, bool> busy;
  for (std::size_t begin = 0, end = 0; begin < stamps.size(); begin = end) {
    while (end < stamps.size() && stamps[end].time == stamps[begin].time) ++end;
    if (end - begin > 1) {
      Tie(busy, order).settle(std::span(stamps).subspan(begin, end - begin));
      continue;
    }
    const Stamp& only = stamps[begin];
    if (only.process >= 0) busy[only.process] = only.type == EventType::invoke;
    order.events.push_back(only.event);
  }
  return order;
}

}  // namespace faultline
