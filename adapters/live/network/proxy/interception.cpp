#include "interception.hpp"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sched.h>
#include <sys/socket.h>

#include <cerrno>

#include "local/spawn.hpp"

namespace faultline::live {
namespace {

constexpr std::uint32_t relayed_mark = 0x4647;
constexpr int original_destination = 80;  // SO_ORIGINAL_DST, whose header clashes with those of the C library

}  // namespace

Interception::Interception(FilterTool tool, std::vector<NodeNamespace> nodes)
    : tool_(tool), nodes_(std::move(nodes)), namespaces_(nodes_.size()) {}

Result<Descriptor> Interception::listen(std::size_t node) {
  Descriptor listener;
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  int error = 0;
  const auto entered = run_in_namespace(nodes_[node].path, [&] {
    namespaces_[node] = Descriptor(::open(nodes_[node].path.c_str(), O_RDONLY | O_CLOEXEC));
    listener = open_socket(node);
    socklen_t size = sizeof address;
    auto* generic = reinterpret_cast<sockaddr*>(&address);
    if (!listener || ::bind(listener.get(), generic, size) != 0 || ::listen(listener.get(), SOMAXCONN) != 0 ||
        ::getsockname(listener.get(), generic, &size) != 0)
      error = errno;
  });
  if (!entered) return entered.error();
  if (error != 0) return Error::environment("cannot listen in " + nodes_[node].path + ": " + errno_text(error));
  if (auto loaded = redirect(node, ntohs(address.sin_port)); !loaded) return loaded.error();
  return listener;
}

Result<void> Interception::redirect(std::size_t node, std::uint16_t port) const {
  std::string nft = "table ip faultline_gate {\nchain output {\ntype nat hook output priority -100;\n";
  std::string iptables = "*nat\n";
  for (const NodeNamespace& other : nodes_) {
    if (&other == &nodes_[node]) continue;
    nft += fmt::format("ip daddr {} meta mark != {} meta l4proto tcp redirect to :{}\n", other.address, relayed_mark,
                       port);
    iptables += fmt::format("-A OUTPUT -d {} -p tcp -m mark ! --mark {} -j REDIRECT --to-ports {}\n", other.address,
                            relayed_mark, port);
  }
  const auto loaded = tool_ == FilterTool::nft ? run_checked({"nft", "-f", "-"}, nft + "}\n}\n", nodes_[node].path)
                                               : run_checked({"iptables-restore", "--noflush", "-w", "5"},
                                                             iptables + "COMMIT\n", nodes_[node].path);
  if (loaded) return {};
  return Error::environment("cannot redirect the connections between nodes: " + loaded.error().message,
                            "load the kernel modules nft_chain_nat and nft_redir, or use --network proxy");
}

std::optional<Interception::Destination> Interception::destination_of(int socket) const {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  if (::getsockopt(socket, SOL_IP, original_destination, &address, &size) != 0) return std::nullopt;
  for (std::size_t node = 0; node < nodes_.size(); ++node) {
    if (::inet_addr(nodes_[node].address.c_str()) == address.sin_addr.s_addr)
      return Destination{.node = node, .address = ntohl(address.sin_addr.s_addr), .port = ntohs(address.sin_port)};
  }
  return std::nullopt;
}

Descriptor Interception::open_socket(std::size_t node) const {
  if (::setns(namespaces_[node].get(), CLONE_NEWNET) != 0) return {};
  Descriptor socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (socket && ::setsockopt(socket.get(), SOL_SOCKET, SO_MARK, &relayed_mark, sizeof relayed_mark) != 0) return {};
  return socket;
}

}  // namespace faultline::live
