// BypassDetector: finds nodes that reach a peer at its real port, where the fault proxy cannot cut them. One thread.
//
// A connection that is open is attributed by its owner. One that is closed has no owner any more. It counts only where
// nobody but peers connects to that port, and only against a node that has not tried the proxy during the partition.
//
// With `one-port`, a bypass is noticed only if its connection is still open when the partition ends.
#pragma once

#include <functional>
#include <set>

#include "socket_owner.hpp"

namespace faultline::live {

class BypassDetector {
 public:
  using Link = std::pair<std::size_t, std::size_t>;  // from and to, by node index
  using Owner = std::function<std::optional<std::size_t>(std::uint64_t inode)>;

  // `ports`: the real one of each node.
  explicit BypassDetector(std::vector<std::uint16_t> ports) : ports_(std::move(ports)) {}

  // The proxy itself has connected to the node from this port.
  void proxy_connected(std::size_t node, std::uint16_t source_port) { own_.emplace(node, source_port); }
  // A connection on this link waits at a closed gate.
  void link_held(const Link& link) { held_.insert(link); }
  // The first gate closes, and these sockets exist already.
  void partition_begins(const std::vector<LoopbackSocket>& sockets);
  // Returns a link between two nodes that `cut` separates, on which the first connects to the second directly.
  [[nodiscard]] std::optional<Link> find(const std::vector<LoopbackSocket>& sockets, const std::set<Link>& cut,
                                         const Owner& owner, bool only_peers_connect) const;

 private:
  using Caller = std::pair<std::size_t, std::uint16_t>;  // the node that is called, and the port of the other end
  [[nodiscard]] std::optional<Caller> direct_caller(const LoopbackSocket& socket) const;

  const std::vector<std::uint16_t> ports_;
  std::set<Caller> own_, earlier_;
  std::set<Link> held_;
};

}  // namespace faultline::live
