#include "filtered_network.hpp"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/random.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>

#include "cut_probe.hpp"
#include "history/base/descriptor.hpp"
#include "local/ports.hpp"
#include "local/spawn.hpp"
#include "network/sounding.hpp"
#include "network/traffic_counters.hpp"

namespace faultline::live {
namespace {

using Clock = std::chrono::steady_clock;

// Where nonces are sent from and to: a datagram needs one direction only, so each pair is tested for itself.
struct Mailbox {
  Descriptor socket;
  sockaddr_in address{};
};

Result<Mailbox> open_mailbox(const std::string& name_space, const std::string& host) {
  Mailbox box;
  int error = 0;
  auto entered = run_in_namespace(name_space, [&] {
    box.socket = Descriptor(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    mark_as_probe(box.socket.get());
    box.address = socket_address(host, 0);
    socklen_t size = sizeof box.address;
    auto* address = reinterpret_cast<sockaddr*>(&box.address);
    if (::bind(box.socket.get(), address, size) != 0 || ::getsockname(box.socket.get(), address, &size) != 0)
      error = errno;
  });
  if (!entered) return entered.error();
  if (error != 0) return Error::environment("cannot open a probe socket on " + host + ": " + errno_text(error));
  return box;
}

// (from, to): the pairs no nonce has crossed yet.
using Pairs = std::set<std::pair<std::size_t, std::size_t>>;

struct Nonce {
  std::uint64_t secret;
  std::uint64_t from;
};

Pairs unreached(const std::vector<Mailbox>& boxes, Duration limit) {
  Pairs missing;
  for (std::size_t from = 0; from < boxes.size(); ++from) {
    for (std::size_t to = 0; to < boxes.size(); ++to) {
      if (from != to) missing.emplace(from, to);
    }
  }
  std::uint64_t secret = 0;
  FL_ASSERT(::getrandom(&secret, sizeof secret, 0) == sizeof secret);
  std::vector<pollfd> watched;
  for (const auto& box : boxes) watched.push_back({box.socket.get(), POLLIN, 0});
  const auto until = Clock::now() + limit;
  while (!missing.empty() && Clock::now() < until) {
    for (const auto& [from, to] : missing) {
      const Nonce nonce{secret, from};
      ::sendto(boxes[from].socket.get(), &nonce, sizeof nonce, 0, reinterpret_cast<const sockaddr*>(&boxes[to].address),
               sizeof boxes[to].address);
    }
    constexpr int resend_ms = 50;
    const auto resend = Clock::now() + std::chrono::milliseconds(resend_ms);
    while (!missing.empty() && Clock::now() < resend) {
      if (::poll(watched.data(), watched.size(), resend_ms) <= 0) break;
      for (std::size_t to = 0; to < boxes.size(); ++to) {
        Nonce nonce{};
        while (::recv(boxes[to].socket.get(), &nonce, sizeof nonce, 0) == sizeof nonce) {
          if (nonce.secret == secret) missing.erase({nonce.from, to});
        }
      }
    }
  }
  return missing;
}

}  // namespace

FilteredNetwork::FilteredNetwork(NetworkOptions options, FilterTool tool)
    : options_(std::move(options)), tool_(tool), wanted_(options_.nodes.size()) {}

Result<void> FilteredNetwork::install(std::vector<Site> sites, const std::string& harness) {
  FL_ASSERT(filters_.empty());
  sites_ = std::move(sites);
  FilterSpec plan{.name = filter_name(), .harness = harness, .sources = {}};
  for (const Site& site : sites_) {
    plan.sources.push_back(site.address);
    plan.more_addresses.push_back(site.ipv6_addresses);
  }
  dropped_probes_ = 0;
  for (const Site& site : sites_) filters_.emplace_back(tool_, plan, site.name_space);
  dropped_.assign(sites_.size(), Cuts());
  for (PacketFilter& filter : filters_) {
    if (auto made = filter.set_up(); !made) return made;
  }
  return load_filters();
}

void FilteredNetwork::forget_rules() {
  queue_.reset();
  filters_.clear();
  dropped_.clear();
}

Result<void> FilteredNetwork::remove_rules() {
  std::vector<std::pair<std::string, std::string>> tables{{to_string(tool_), filter_name()}};
  if (queue_) tables.emplace_back(queue_tool_ == FilterTool::nft ? "nft" : iptables_mangle, queue_name(filter_name()));
  forget_rules();
  Result<void> outcome;
  for (const Site& site : std::exchange(sites_, {})) {
    const auto entered = run_in_namespace(site.name_space, [&] {
      for (const auto& table : tables) {
        if (const auto removed = remove_filter(table.first, table.second); !removed) outcome = removed.error();
      }
    });
    if (!entered) outcome = entered;
  }
  return outcome;
}

Result<void> FilteredNetwork::take_baseline() {
  constexpr auto limit = std::chrono::seconds(10);
  auto probed = probe(limit);
  if (!probed) return probed.error();
  if (!options_.needs.packets || options_.nodes.size() < 2) return {};
  constexpr std::int64_t few = 20;
  auto first = sound(options_.nodes[0], options_.nodes[1], few, Duration::zero(), sounding_limit);
  if (!first) return first.error();
  baseline_ = first.value().median;
  return {};
}

std::string FilteredNetwork::filter_name() const {
  std::string name = "faultline_" + options_.run_id;
  std::replace(name.begin(), name.end(), '-', '_');
  return name;
}

Result<void> FilteredNetwork::load_filters() {
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    if (wanted_[i] == dropped_[i]) continue;
    dropped_[i].reset();
    if (auto loaded = filters_[i].drop({.sources = wanted_[i].nodes, .others = wanted_[i].clients}); !loaded)
      return loaded;
    dropped_[i] = wanted_[i];
  }
  return {};
}

Result<void> FilteredNetwork::apply(const Grudge& grudge) {
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    wanted_[i].nodes.clear();
    if (const auto found = grudge.find(options_.nodes[i]); found != grudge.end()) {
      for (const auto& source : found->second) wanted_[i].nodes.insert(index_of(source));
    }
  }
  return load_filters();
}

Result<std::int64_t> FilteredNetwork::probe_cut(const Grudge& grudge) {
  std::vector<ProbedNode> nodes;
  for (std::size_t i = 0; i < sites_.size(); ++i) {
    nodes.push_back({options_.nodes[i], sites_[i].name_space, sites_[i].ipv6_addresses});
    nodes.back().addresses.push_back(sites_[i].address);
  }
  Pairs pairs;
  for (const auto& [deaf, sources] : grudge) {
    for (const NodeName& source : sources) pairs.emplace(index_of(source), index_of(deaf));
  }
  const auto probe = probe_pairs(nodes, pairs);
  if (!probe) return probe.error();
  dropped_probes_ += probe.value().datagrams - std::ssize(probe.value().crossed);
  if (!probe.value().crossed.empty()) return partition_leaks(probe.value().crossed);
  return probe.value().pairs;
}

std::optional<std::string> FilteredNetwork::find_bypass(const Grudge& grudge) {
  std::vector<std::string> unbroken;
  for (const auto& [deaf, sources] : grudge) {
    const auto heard = filters_[index_of(deaf)].sources_still_heard(queue_ != nullptr);
    if (!heard) return partition_unconfirmed(deaf, heard.error().to_string());
    for (const std::size_t source : heard.value()) {
      if (sources.contains(options_.nodes[source])) unbroken.push_back(options_.nodes[source] + "->" + deaf);
    }
  }
  if (unbroken.empty()) return std::nullopt;
  return partition_unfelt(unbroken);
}

Result<void> FilteredNetwork::cut_clients(const ClientCuts& cuts) {
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    wanted_[i].clients.clear();
    if (const auto found = cuts.find(options_.nodes[i]); found != cuts.end()) {
      for (const std::size_t worker : found->second)
        wanted_[i].clients.insert(client_route(options_.nodes[i], worker).from);
    }
  }
  return load_filters();
}

Result<void> FilteredNetwork::can_shape(const PacketRules&) const {
  if (!options_.needs.packets) return {};  // not looked into; shape() will say so
  const auto tool = choose_queue_tool();
  return tool ? Result<void>() : tool.error();
}

Result<void> FilteredNetwork::start_shaping() {
  const auto tool = choose_queue_tool();
  if (!tool) return tool.error();
  std::vector<PacketQueue::Place> queues;
  for (const Site& site : sites_) queues.push_back({.name_space = site.name_space, .address = site.address});
  queue_tool_ = tool.value();
  queue_ = std::make_unique<PacketQueue>(tool.value(), filter_name(), std::move(queues));
  return {};
}

Result<void> FilteredNetwork::shape(const Traffic& traffic) {
  if (!queue_) {
    if (traffic.empty()) return {};
    if (auto started = start_shaping(); !started) return started;
  }
  PacketQueue::Pairs queued;
  for (const auto& [link, faults] : traffic) {
    const std::pair pair(index_of(link.first), index_of(link.second));
    shaped_.insert(pair);
    queued[pair] = faults;
  }
  return queue_->shape(queued);
}

Result<Sounding> FilteredNetwork::sound(const NodeName& from, const NodeName& to, std::int64_t count, Duration pace,
                                        Duration limit) {
  const Site &here = sites_[index_of(from)], &there = sites_[index_of(to)];
  auto source = open_mailbox(here.name_space, here.address);
  if (!source) return source.error();
  auto sink = open_mailbox(there.name_space, there.address);
  if (!sink) return sink.error();
  return sound_by_datagrams({.count = count, .pace = pace, .limit = limit}, source.value().socket.get(),
                            sink.value().address, sink.value().socket.get());
}

// Nothing is left that shapes packets, or holds one.
Result<void> FilteredNetwork::probe_rules() {
  if (!queue_) return {};
  auto queued = queue_->has_rules();
  if (!queued) return queued.error();
  if (queued.value()) return Error::environment("a rule that queues packets is still loaded");
  if (const auto held = queue_->counters().under_way; held > 0)
    return Error::environment(std::to_string(held) + " packets are still held back");
  return {};
}

Result<Value> FilteredNetwork::probe(Duration limit) {
  if (auto clear = probe_rules(); !clear) return clear.error();
  std::vector<Mailbox> boxes;
  for (std::size_t i = 0; i < options_.nodes.size(); ++i) {
    auto rules = filters_[i].has_rules();
    if (!rules) return rules.error();
    if (rules.value()) return Error::environment("a dropping rule is still loaded on " + options_.nodes[i]);
    auto box = open_mailbox(sites_[i].name_space, sites_[i].address);
    if (!box) return box.error();
    boxes.push_back(std::move(box).value());
  }
  const Pairs missing = unreached(boxes, limit);
  if (missing.empty()) {
    const auto sounded = probe_healed(shaped_, baseline_, limit);
    if (!sounded) return sounded.error();
    return Value::map({{"reachable_pairs", static_cast<std::int64_t>(boxes.size() * (boxes.size() - 1))},
                       {"sounded_links", sounded.value()}});
  }
  std::string text;
  for (const auto& [from, to] : missing) text += " " + options_.nodes[from] + "->" + options_.nodes[to];
  return Error::environment("no packet crossed within " + to_text(limit) + ":" + text);
}

NetworkCounters FilteredNetwork::counters() {
  std::int64_t sum = 0;
  for (auto& filter : filters_) {
    if (const auto dropped = filter.dropped_packets(); dropped.ok()) sum += dropped.value();
  }
  NetworkCounters counters{{"dropped_packets", std::max<std::int64_t>(sum - dropped_probes_, 0)}};
  if (queue_) add_counters(counters, queue_->counters());
  return counters;
}

std::string FilteredNetwork::describe_faults() const {
  const std::string cuts =
      std::string("a partition drops packets at the destination (") + to_string(tool_) + "), acknowledgements included";
  if (!options_.needs.packets) return cuts;
  const auto tool = choose_queue_tool();
  if (!tool) return cuts + "; packets cannot be held or changed: " + tool.error().message;
  return cuts +
         "; packets are delayed, lost, duplicated, reordered, corrupted, slowed down and held by the harness at the "
         "destination (NFQUEUE, " +
         to_string(tool.value()) + "); a corrupted packet fails its checksum";
}

}  // namespace faultline::live
