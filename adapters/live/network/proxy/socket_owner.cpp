#include "socket_owner.hpp"

#include <arpa/inet.h>
#include <dirent.h>
#include <fcntl.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::live {
namespace {

// The inode is the tenth field of a line.
std::optional<std::uint64_t> inode_of_line(std::string_view line) {
  std::istringstream fields{std::string(line)};
  constexpr int inode_field = 10;
  std::string word;
  for (int i = 0; i < inode_field; ++i) fields >> word;
  const auto inode = leading_number<std::uint64_t>(word);
  return inode == 0U ? std::nullopt : inode;  // 0: nobody has it open any more
}

}  // namespace

SocketFinder::SocketFinder() : netlink_(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG)) {
  const timeval limit{.tv_sec = 1, .tv_usec = 0};  // the kernel answers at once
  if (netlink_) ::setsockopt(netlink_.get(), SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof limit);
}

SocketFinder::Answer SocketFinder::ask(std::uint16_t local_port, std::uint16_t remote_port,
                                       std::uint64_t& inode) const {
  struct Request {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;  // also finds IPv6 sockets with mapped addresses
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.idiag_states = ~0U;
  request.body.id.idiag_sport = htons(local_port);
  request.body.id.idiag_dport = htons(remote_port);
  request.body.id.idiag_src[0] = htonl(INADDR_LOOPBACK);
  request.body.id.idiag_dst[0] = htonl(INADDR_LOOPBACK);
  request.body.id.idiag_cookie[0] = INET_DIAG_NOCOOKIE;
  request.body.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  if (!netlink_ || ::send(netlink_.get(), &request, sizeof request, 0) != sizeof request) return Answer::broken;
  alignas(nlmsghdr) std::array<char, 4096> reply{};
  const auto n = ::recv(netlink_.get(), reply.data(), reply.size(), 0);
  if (n < static_cast<ssize_t>(sizeof(nlmsghdr))) return Answer::broken;
  nlmsghdr header{};
  std::memcpy(&header, reply.data(), sizeof header);
  if (header.nlmsg_type != SOCK_DIAG_BY_FAMILY) return Answer::none;
  inet_diag_msg found{};
  if (n < static_cast<ssize_t>(NLMSG_HDRLEN + sizeof found)) return Answer::broken;
  std::memcpy(&found, reply.data() + NLMSG_HDRLEN, sizeof found);
  inode = found.idiag_inode;
  return inode == 0 ? Answer::none : Answer::found;
}

std::optional<std::uint64_t> SocketFinder::inode(std::uint16_t local_port, std::uint16_t remote_port) {
  std::uint64_t inode = 0;
  const Answer answer = ask(local_port, remote_port, inode);
  if (answer == Answer::found) {
    trusted_ = true;
    return inode;
  }
  if (answer == Answer::none && trusted_) return std::nullopt;
  return inode_from_proc(local_port, remote_port);
}

std::optional<std::uint64_t> inode_from_proc(std::uint16_t local_port, std::uint16_t remote_port) {
  // Addresses are printed as the number their bytes make on this machine; a mapped one ends with those of IPv4.
  const std::string address = htonl(1) == 1 ? "7F000001" : "0100007F";
  const std::string mapped = (htonl(1) == 1 ? "0000FFFF" : "FFFF0000") + address;
  const std::string ports[] = {fmt::format(":{:04X} ", local_port), fmt::format(":{:04X} ", remote_port)};
  const std::string needles[] = {address + ports[0] + address + ports[1],
                                 mapped + ports[0] + std::string(16, '0') + mapped + ports[1]};
  for (const auto& [table, needle] :
       {std::pair("/proc/thread-self/net/tcp", needles[0]), std::pair("/proc/thread-self/net/tcp6", needles[1])}) {
    const std::string text = read_proc(table);
    const auto at = text.find(needle);
    if (at == std::string::npos) continue;
    const auto begin = text.rfind('\n', at) + 1;
    return inode_of_line(std::string_view(text).substr(begin, text.find('\n', at) - begin));
  }
  return std::nullopt;
}

std::vector<LoopbackSocket> sockets_at(const std::vector<std::uint16_t>& ports) {
  const auto port_of = [](const std::string& address) {
    return leading_number<std::uint16_t>(address.substr(address.find(':') + 1), 16).value_or(0);
  };
  std::vector<LoopbackSocket> sockets;
  for (const char* table : {"/proc/thread-self/net/tcp", "/proc/thread-self/net/tcp6"}) {
    std::istringstream lines(read_proc(table));
    for (std::string line, number, local, remote; std::getline(lines, line);) {
      std::istringstream(line) >> number >> local >> remote;
      const LoopbackSocket socket{.local_port = port_of(local), .remote_port = port_of(remote)};
      const bool is_wanted =
          std::ranges::count(ports, socket.local_port) + std::ranges::count(ports, socket.remote_port) > 0;
      const bool is_within_machine = local.substr(0, local.find(':')) == remote.substr(0, remote.find(':'));
      if (!is_wanted || !is_within_machine || socket.remote_port == 0) continue;
      sockets.push_back(socket);
      sockets.back().inode = inode_of_line(line).value_or(0);
    }
  }
  return sockets;
}

bool owns_socket(pid_t pid, std::uint64_t inode) {
  const std::string wanted = "socket:[" + std::to_string(inode) + "]";
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(::opendir(proc_path(pid, "fd").c_str()),
                                                   [](DIR* d) { return ::closedir(d); });
  while (stream) {
    const dirent* entry = ::readdir(stream.get());
    if (entry == nullptr) break;
    std::array<char, 64> target{};
    const auto n = ::readlinkat(::dirfd(stream.get()), entry->d_name, target.data(), target.size());
    if (n > 0 && std::string_view(target.data(), static_cast<std::size_t>(n)) == wanted) return true;
  }
  return false;
}

std::optional<std::size_t> daemon_that_owns(const std::vector<pid_t>& daemons, std::uint64_t inode) {
  for (std::size_t index = 0; index < daemons.size(); ++index) {
    if (daemons[index] > 0 && owns_socket(daemons[index], inode)) return index;
  }
  for (std::size_t index = 0; index < daemons.size(); ++index) {
    if (daemons[index] <= 0) continue;
    // A child may have a session of its own, as those of PostgreSQL do.
    for (const auto members_of : {group_members, family_of}) {
      for (const pid_t member : members_of(daemons[index])) {
        if (owns_socket(member, inode)) return index;
      }
    }
  }
  return std::nullopt;
}

}  // namespace faultline::live
