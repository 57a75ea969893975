#include "bypass.hpp"

namespace faultline::live {

std::optional<BypassDetector::Caller> BypassDetector::direct_caller(const LoopbackSocket& socket) const {
  for (std::size_t node = 0; node < ports_.size(); ++node) {
    if (ports_[node] != socket.local_port && ports_[node] != socket.remote_port) continue;
    const Caller caller(node, ports_[node] == socket.local_port ? socket.remote_port : socket.local_port);
    if (!own_.contains(caller)) return caller;
  }
  return std::nullopt;
}

void BypassDetector::partition_begins(const std::vector<LoopbackSocket>& sockets) {
  held_.clear();
  earlier_.clear();
  for (const LoopbackSocket& socket : sockets) {
    if (const auto caller = direct_caller(socket)) earlier_.insert(*caller);
  }
}

std::optional<BypassDetector::Link> BypassDetector::find(const std::vector<LoopbackSocket>& sockets,
                                                         const std::set<Link>& cut, const Owner& owner,
                                                         bool only_peers_connect) const {
  const auto is_cut = [&](std::size_t a, std::size_t b) { return cut.contains({a, b}) || cut.contains({b, a}); };
  std::set<Caller> unattributed, attributed;
  for (const LoopbackSocket& socket : sockets) {
    const auto caller = direct_caller(socket);
    if (!caller) continue;
    const bool is_open_at_caller = socket.inode != 0 && socket.local_port == caller->second;
    const auto from = is_open_at_caller ? owner(socket.inode) : std::nullopt;
    if (from && is_cut(*from, caller->first)) return Link(*from, caller->first);
    if (from) attributed.insert(*caller);
    if (!earlier_.contains(*caller)) unattributed.insert(*caller);
  }
  if (!only_peers_connect) return std::nullopt;
  for (const Caller& caller : unattributed) {
    const std::size_t to = caller.first;
    for (std::size_t from = 0; from < ports_.size() && !attributed.contains(caller); ++from) {
      if (is_cut(from, to) && !held_.contains({from, to})) return Link(from, to);
    }
  }
  return std::nullopt;
}

}  // namespace faultline::live
