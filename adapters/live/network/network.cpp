#include <faultline/live/network.hpp>

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <set>
#include <thread>

#include <faultline/live/leftovers.hpp>

#include "history/base/descriptor.hpp"
#include "leftovers/namespaces.hpp"
#include "local/spawn.hpp"
#include "namespace_network.hpp"
#include "network/proxy/proxy_network.hpp"
#include "sounding.hpp"
#include "traffic_counters.hpp"

namespace faultline::live {
namespace {

bool is_name(const std::string& text, std::size_t longest) {
  const auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  return !text.empty() && text.size() <= longest && text.front() != '-' && std::all_of(text.begin(), text.end(), fits);
}

Result<void> check(const NetworkOptions& options) {
  constexpr std::size_t longest = 32;
  constexpr std::size_t most = 100;
  if (!is_name(options.run_id, longest)) {
    return Error::bad_input("run id '" + options.run_id + "' is not 1 to 32 of a-z, 0-9 and '-'");
  }
  for (const auto& node : options.nodes) {
    if (!is_name(node, longest) || node == "net") {
      return Error::bad_input("node name '" + node + "' is not 1 to 32 of a-z, 0-9 and '-' (or is 'net')");
    }
  }
  if (options.needs.packet_queues && (options.kind == NetworkKind::proxy || options.needs.frames))
    return Error::bad_input("nfqueue requires network namespaces, not the fault proxy", "remove the mechanism");
  const std::set<NodeName> distinct(options.nodes.begin(), options.nodes.end());
  if (distinct.size() != options.nodes.size()) return Error::bad_input("two nodes have the same name");
  if (options.nodes.empty() || options.nodes.size() > most)
    return Error::bad_input("a local cluster has 1 to 100 nodes");
  return {};
}

// Builds what a cluster needs in a namespace without a name, which vanishes with the thread.
Result<void> try_namespace(FilterTool tool) {
  if (::unshare(CLONE_NEWNET) != 0) {
    return Error::environment("cannot create a network namespace: " + errno_text(errno),
                              "run as root with CAP_SYS_ADMIN");
  }
  auto links =
      run_checked({"ip", "-batch", "-"},
                  "link add br0 type bridge\nlink add a0 type veth peer name b0\nlink set a0 master br0\n", "");
  if (!links) return Error::environment(links.error().message, "load the kernel modules bridge and veth");
  const FilterSpec plan{.name = "faultline_try", .harness = "10.99.0.254", .sources = {"10.99.0.1"}};
  PacketFilter filter(tool, plan, "");
  auto loaded = filter.set_up();
  if (loaded && tool == FilterTool::nft) loaded = filter.drop({.sources = {0}});
  if (!loaded) return Error::environment(loaded.error().message, "load the kernel module nf_tables");
  return {};
}

// The namespaces of a run have names, and a name is a mount. AppArmor's default profile for containers denies mounts.
Result<void> try_named_namespace() {
  const auto journal = Leftovers::open(fresh_run_id());
  if (!journal) return {};  // a run fails on this before it comes to its network
  const std::string name = "fl-" + journal.value()->run_id() + "-try";
  const auto intent = journal.value()->intend_namespace(name);
  if (!intent) return intent.error();
  const auto made = create_namespace(name);
  if (!namespace_exists(name) || delete_namespace(name)) journal.value()->healed(intent.value());
  if (made) return {};
  return Error::environment("cannot name a network namespace: " + made.error().message,
                            "allow mount(2); in a container, make its AppArmor profile unconfined");
}

}  // namespace

std::vector<Endpoint> ports_above(Endpoint last, std::size_t count) {
  std::vector<Endpoint> ports;
  while (ports.size() < count) ports.push_back({last.host, ++last.port});
  return ports;
}

void add_counters(NetworkCounters& counters, const TrafficCounters& traffic) {
  counters["held_packets"] = traffic.held;
  counters["delayed_packets"] = traffic.delayed;
  counters["lost_packets"] = traffic.lost;
  counters["duplicated_packets"] = traffic.duplicated;
  counters["reordered_packets"] = traffic.reordered;
  counters["corrupted_packets"] = traffic.corrupted;
  counters["throttled_packets"] = traffic.throttled;
  counters["throttled_bytes"] = traffic.throttled_bytes;
}

std::size_t Network::index_of(const NodeName& node) const {
  const auto found = std::ranges::find(nodes(), node);
  FL_ASSERT(found != nodes().end());
  return static_cast<std::size_t>(found - nodes().begin());
}

Result<std::int64_t> Network::probe_healed(std::set<std::pair<std::size_t, std::size_t>>& links, Duration baseline,
                                           Duration limit) {
  const Instant until = steady_now() + limit;
  for (const auto& [from, to] : links) {
    std::string wrong;
    do {
      constexpr std::int64_t train = 100;
      auto sounding = sound(nodes()[from], nodes()[to], train, Duration::zero(), sounding_limit);
      if (!sounding) return sounding.error();
      wrong = unlike_clear(sounding.value(), baseline);
    } while (!wrong.empty() && steady_now() < until);
    if (!wrong.empty()) return Error::environment(nodes()[from] + "->" + nodes()[to] + " was not restored: " + wrong);
  }
  return std::ssize(std::exchange(links, {}));
}

Result<void> Network::can_watch_frames() const {
  return Error::bad_input("frames between nodes are only seen by the fault proxy",
                          "use --network proxy, or another trigger");
}

Result<void> Network::watch(std::vector<FrameWatch> frames) {
  return frames.empty() ? Result<void>() : can_watch_frames();
}

Result<void> packet_faults_work() {
  if (auto works = namespaces_work(); !works) return works;
  const auto tool = choose_queue_tool();
  return tool ? Result<void>() : tool.error();
}

Result<void> proxy_works() {
  ProxyNetwork network({.nodes = {"n1", "n2"}, .run_id = "try"}, "being tried");
  if (auto built = network.set_up(); !built) return built;
  auto probed = network.probe(std::chrono::seconds(5));
  return probed ? Result<void>() : probed.error();
}

Result<void> namespaces_work() {
  if (::geteuid() != 0 && !is_in_user_namespace()) {
    const auto possible = user_namespace_works();
    return possible ? Error::environment("network namespaces need root", "run as root") : possible;
  }
  if (auto ip = find_program("ip"); !ip) return Error::environment(ip.error().message, "apt install iproute2");
  const auto tool = choose_filter_tool();
  if (!tool) return tool.error();
  Result<void> tried;
  try {
    std::thread([&] { tried = try_namespace(tool.value()); }).join();
  } catch (const std::system_error& e) {
    return Error::environment(std::string("cannot start a thread: ") + e.what());
  }
  return tried ? try_named_namespace() : tried;
}

Result<std::unique_ptr<Network>> make_network(NetworkOptions options) {
  if (auto checked = check(options); !checked) return checked.error();
  const bool may_choose = options.kind == NetworkKind::automatic;
  const bool needs_proxy = may_choose && options.needs.frames;
  std::string reason = needs_proxy ? "the schedule has triggers on frames" : "chosen by the user";
  if (options.kind != NetworkKind::proxy && !needs_proxy) {
    auto works = may_choose && options.needs.packets ? packet_faults_work() : namespaces_work();
    if (works.ok()) {
      const auto tool = choose_filter_tool();
      if (!tool) return tool.error();
      return std::unique_ptr<Network>(std::make_unique<NamespaceNetwork>(std::move(options), tool.value()));
    }
    if (!may_choose || options.needs.packet_queues) return works.error();
    reason = works.error().message;
  }
  return std::unique_ptr<Network>(std::make_unique<ProxyNetwork>(std::move(options), std::move(reason)));
}

}  // namespace faultline::live
