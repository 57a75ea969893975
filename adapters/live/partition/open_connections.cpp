#include "open_connections.hpp"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <optional>
#include <string_view>

#include "history/base/descriptor.hpp"
#include "local/spawn.hpp"
#include "network/packets/netlink.hpp"

namespace faultline::live {
namespace {

// The structures of older kernels are shorter, and the rest stays zero.
template <class T>
T structure_in(std::string_view bytes) {
  T value{};
  std::memcpy(&value, bytes.data(), std::min(sizeof value, bytes.size()));
  return value;
}

std::string_view after_record(std::string_view bytes, std::size_t length) {
  return bytes.substr(std::min<std::size_t>(NLMSG_ALIGN(length), bytes.size()));
}

std::string remote_host_of(const inet_diag_msg& socket) {
  const auto& words = socket.id.idiag_dst;
  const bool is_mapped = socket.idiag_family == AF_INET6 && words[0] == 0 && words[1] == 0 && words[2] == htonl(0xffff);
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(is_mapped ? AF_INET : socket.idiag_family, &words[is_mapped ? 3 : 0], text.data(), text.size());
  return text.data();
}

std::optional<OpenConnection> connection_in(std::string_view message) {
  const auto socket = structure_in<inet_diag_msg>(message);
  const std::string_view info = netlink::find_attribute(after_record(message, sizeof socket), INET_DIAG_INFO);
  if (info.empty()) return std::nullopt;
  return OpenConnection{.remote_host = remote_host_of(socket),
                        .local_port = ntohs(socket.id.idiag_sport),
                        .remote_port = ntohs(socket.id.idiag_dport),
                        .silent_for = std::chrono::milliseconds(structure_in<tcp_info>(info).tcpi_last_data_recv)};
}

Result<std::vector<OpenConnection>> connections_of_family(std::uint8_t family) {
  const Error unsupported = Error::environment("the kernel does not list its TCP connections", "modprobe tcp_diag");
  struct Request {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
  request.body.sdiag_family = family;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_ext = 1 << (INET_DIAG_INFO - 1);
  request.body.idiag_states = 1 << TCP_ESTABLISHED;
  std::vector<OpenConnection> found;
  const Descriptor netlink(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (!netlink || ::send(netlink.get(), &request, sizeof request, 0) < 0) return unsupported;
  std::vector<char> reply(1 << 16);
  for (ssize_t size = 0; (size = ::recv(netlink.get(), reply.data(), reply.size(), MSG_DONTWAIT)) > 0;) {
    for (std::string_view rest(reply.data(), static_cast<std::size_t>(size)); rest.size() >= sizeof(nlmsghdr);) {
      const auto header = structure_in<nlmsghdr>(rest);
      if (header.nlmsg_type == NLMSG_DONE && structure_in<int>(rest.substr(sizeof header)) == 0) return found;
      if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY || header.nlmsg_len < sizeof header) return unsupported;
      if (auto connection = connection_in(rest.substr(sizeof header, header.nlmsg_len - sizeof header)))
        found.push_back(std::move(*connection));
      rest = after_record(rest, header.nlmsg_len);
    }
  }
  return unsupported;
}

}  // namespace

Result<std::vector<OpenConnection>> open_connections(const std::string& name_space) {
  if (!name_space.empty()) {
    Result<std::vector<OpenConnection>> found = std::vector<OpenConnection>();
    const auto entered = run_in_namespace(name_space, [&] { found = open_connections(""); });
    return entered ? found : entered.error();
  }
  auto all = connections_of_family(AF_INET);
  // The kernel may have no IPv6.
  if (auto more = connections_of_family(AF_INET6); all && more)
    std::ranges::move(more.value(), std::back_inserter(all.value()));
  return all;
}

}  // namespace faultline::live
