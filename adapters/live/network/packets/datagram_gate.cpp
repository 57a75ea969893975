#include "datagram_gate.hpp"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/ip.h>
#include <poll.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "local/spawn.hpp"
#include "partition/cut_probe.hpp"

namespace faultline::live {
namespace {

constexpr std::uint16_t datagram_queue = queue_number + 1;

Result<std::string> queue_datagrams(FilterTool tool, const NodeNamespace& receiver,
                                    const std::vector<NodeNamespace>& nodes) {
  std::string nft = "table ip faultline_gate {\nchain input {\ntype filter hook input priority 10;\n";
  std::string iptables = "*filter\n";
  for (const NodeNamespace& sender : nodes) {
    if (sender.address == receiver.address) continue;
    nft += fmt::format("ip saddr {} meta l4proto udp queue num {} bypass\n", sender.address, datagram_queue);
    iptables +=
        fmt::format("-A INPUT -s {} -p udp -j NFQUEUE --queue-num {} --queue-bypass\n", sender.address, datagram_queue);
  }
  if (tool == FilterTool::nft) return run_checked({"nft", "-f", "-"}, nft + "}\n}\n", receiver.path);
  return run_checked({"iptables-restore", "--noflush", "-w", "5"}, iptables + "COMMIT\n", receiver.path);
}

}  // namespace

Result<void> DatagramGate::start(FilterTool tool) {
  for (const NodeNamespace& node : nodes_) {
    auto queue = QueueSocket::open(node.path, datagram_queue);
    if (!queue) return queue.error();
    queues_.push_back(std::make_shared<QueueSocket>(std::move(queue).value()));
    if (const auto loaded = queue_datagrams(tool, node, nodes_); !loaded) return loaded.error();
  }
  stop_event_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
  if (!stop_event_) return Error::environment("cannot create an eventfd: " + errno_text(errno));
  try {
    thread_ = std::jthread([this](const std::stop_token& stop) { read_queues(stop); });
  } catch (const std::system_error& e) {
    return Error::environment(std::string("cannot start a thread: ") + e.what());
  }
  return {};
}

void DatagramGate::read_queues(const std::stop_token& stop) {
  constexpr std::size_t most_in_a_turn = 64;
  const std::stop_callback wake(stop, [this] { ::eventfd_write(stop_event_.get(), 1); });
  std::vector<pollfd> watched;
  for (const auto& queue : queues_) watched.push_back({queue->descriptor(), POLLIN, 0});
  watched.push_back({stop_event_.get(), POLLIN, 0});
  while (!stop.stop_requested()) {
    ::poll(watched.data(), watched.size(), -1);
    for (std::size_t to = 0; to < queues_.size(); ++to) {
      if (watched[to].revents == 0) continue;
      queues_[to]->read(most_in_a_turn, [&](std::uint32_t id, std::string_view packet) { submit(to, id, packet); });
    }
  }
}

void DatagramGate::submit(std::size_t to, std::uint32_t id, std::string_view packet) {
  constexpr std::size_t udp_header_bytes = 8;
  iphdr header{};
  if (packet.size() < sizeof header + udp_header_bytes) return queues_[to]->pass(id);
  std::memcpy(&header, packet.data(), sizeof header);
  const auto is_sender = [&](const NodeNamespace& node) { return ::inet_addr(node.address.c_str()) == header.saddr; };
  const auto from = static_cast<std::size_t>(std::ranges::find_if(nodes_, is_sender) - nodes_.begin());
  if (from == nodes_.size()) return queues_[to]->pass(id);
  const std::size_t size = packet.size() - sizeof header - udp_header_bytes;
  ReadMessages read;
  if (MessageReader* reader = gate_.reader(); reader != nullptr && header.ttl != probe_time_to_live)
    read = reader->open_connection(names_[from], names_[to], 0)(true, packet.substr(packet.size() - size));
  const auto decided = [queue = queues_[to], id, read](bool passes) {
    if (!passes) return queue->drop(id);
    read.delivered();
    queue->pass(id);
  };
  gate_.submit({.from = names_[from], .to = names_[to], .size = size}, decided, {}, read);
}

}  // namespace faultline::live
