#include "start_failure.hpp"

#include <boost/asio/ip/tcp.hpp>

#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

bool refuses_connections(const std::string& host, const std::string& port) {
  boost::system::error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (error) return false;
  asio::io_context loop(1);
  asio::ip::tcp::socket socket(loop);
  socket.async_connect({address, static_cast<std::uint16_t>(std::stoul(port))},
                       [&](boost::system::error_code outcome) { error = outcome; });
  loop.run_for(std::chrono::seconds(2));
  return error == asio::error::connection_refused;
}

// Nodes usually fail alike, so one log is enough.
Error error_of_failed(const std::vector<live::FailedNode>& failed) {
  const auto with_line = std::ranges::find_if(failed, &live::FailedNode::has_fatal_line);
  const live::FailedNode& quoted = with_line == failed.end() ? failed.front() : *with_line;
  std::vector<NodeName> others;
  for (const live::FailedNode& node : failed) {
    if (node.name != quoted.name) others.push_back(node.name);
  }
  const std::string also = others.empty() ? "" : "\n  " + join(others, ", ") + " failed too";
  return Error::environment(quoted.error.message + also, quoted.error.remedy);
}

}  // namespace

std::optional<Error> closed_peer_ports(const Clients& clients) {
  const NodeDescription& described = clients.system().node;
  const std::vector<NodeName>& nodes = clients.options().nodes;
  if (nodes.size() < 2 || described.versions.empty() || !described.takes_proxy || described.has_one_port)
    return std::nullopt;
  for (const NodeName& node : nodes) {
    const Texts values = clients.options().site(node, 0).values;
    if (!refuses_connections(values.at("host"), values.at("peer.port"))) return std::nullopt;
  }
  return Error::environment(
      "no node listens on its TCP port {peer}, where the description sends its peers",
      "if peers connect to the client port, set [node] one-port = true; if they use UDP, set proxy = false");
}

StartFailure start_failure_of(live::LocalCluster& cluster, const Clients& clients) {
  static constexpr auto between_looks = std::chrono::seconds(2);
  return [&, next_look = Steady::now() + between_looks,
          had_no_majority = false](bool has_timed_out) mutable -> std::optional<Error> {
    if (!has_timed_out && Steady::now() < next_look) return std::nullopt;
    next_look = Steady::now() + between_looks;
    const std::vector<live::FailedNode> failed = cluster.failed_nodes();
    if (has_timed_out) return failed.empty() ? closed_peer_ports(clients) : error_of_failed(failed);
    // A run restarts a node that has crashed, so the cluster gets until the next look.
    const auto exited = static_cast<std::size_t>(std::ranges::count_if(failed, &live::FailedNode::has_exited));
    const bool has_no_majority = 2 * exited > clients.options().nodes.size();
    if (std::exchange(had_no_majority, has_no_majority) && has_no_majority) return error_of_failed(failed);
    return std::nullopt;
  };
}

}  // namespace faultline::systems
