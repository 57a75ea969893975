// Interception: leads the TCP connections between nodes in network namespaces to the fault proxy, unknown to the nodes.
//
// In each node's namespace, NAT redirects what goes to another node to a listener on loopback. The proxy connects onward from
// the same namespace with a marked socket, which the rule lets by. So the receiver sees the sender's address, and partitions
// and packet faults apply as ever. The rules vanish with their namespaces. One thread at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "history/base/descriptor.hpp"
#include "partition/packet_filter.hpp"

namespace faultline::live {

struct NodeNamespace {
  std::string path;
  std::string address;  // IPv4
};

class Interception {
 public:
  struct Destination {
    std::size_t node = 0;
    std::uint32_t address = 0;  // in host order
    std::uint16_t port = 0;
  };

  Interception(FilterTool tool, std::vector<NodeNamespace> nodes);

  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  // Loads the node's rule, and returns the listening socket that gets its connections from now on.
  Result<Descriptor> listen(std::size_t node);
  // Where an accepted connection was going; nothing if that is no node.
  [[nodiscard]] std::optional<Destination> destination_of(int socket) const;
  // A socket that connects as that node, or none. The calling thread stays in the node's namespace. REQUIRES: listen(node).
  [[nodiscard]] Descriptor open_socket(std::size_t node) const;

 private:
  [[nodiscard]] Result<void> redirect(std::size_t node, std::uint16_t port) const;

  FilterTool tool_;
  std::vector<NodeNamespace> nodes_;
  std::vector<Descriptor> namespaces_;  // by node
};

}  // namespace faultline::live
