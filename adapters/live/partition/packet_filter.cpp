#include "packet_filter.hpp"

#include <netinet/in.h>

#include <linux/netfilter.h>

#include <algorithm>
#include <cctype>
#include <sstream>

#include <fmt/chrono.h>

#include "history/base/phrases.hpp"
#include "local/spawn.hpp"
#include "open_connections.hpp"

namespace faultline::live {
namespace {

constexpr const char* others_counter = "from_others";
std::string counter_name(std::size_t source) { return "from_" + std::to_string(source); }

std::vector<std::string> addresses_of_source(const FilterSpec& plan, std::size_t source) {
  std::vector<std::string> addresses{plan.sources[source]};
  if (source < plan.more_addresses.size())
    std::ranges::copy(plan.more_addresses[source], std::back_inserter(addresses));
  return addresses;
}

bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }

NftTable nft_table(const FilterSpec& plan) {
  const auto has_some = [](const auto& addresses) { return !addresses.empty(); };
  if (plan.expires || std::ranges::any_of(plan.more_addresses, has_some)) return {plan.name, NFPROTO_INET};
  return {plan.name, !plan.sources.empty() && is_ipv6(plan.sources[0]) ? NFPROTO_IPV6 : NFPROTO_IPV4};
}

std::vector<NftRule> nft_rules(const FilterSpec& plan, const Dropped& dropped) {
  std::vector<NftRule> rules;
  if (dropped.empty()) return rules;
  if (plan.expires) rules.push_back({.is_expired = true});
  const NftRule::Ports client_port{plan.client_port, plan.client_port};
  for (const auto& [first, last] : dropped.clients) {
    NftRule request{.protocol = IPPROTO_TCP, .counter = others_counter}, reply = request;
    reply.is_output = true;
    request.source = reply.destination = plan.clients;
    request.source_ports = reply.destination_ports = {first, last};
    request.destination_ports = reply.source_ports = client_port;
    rules.insert(rules.end(), {request, reply});
  }
  if (!plan.harness.empty()) rules.push_back({.source = plan.harness});
  // Neighbour discovery passes, as ARP does, so that a one-way cut stays one-way.
  if (nft_table(plan).family == NFPROTO_INET) rules.push_back({.is_neighbour_discovery = true});
  for (const std::size_t source : dropped.sources) {
    for (const std::string& address : addresses_of_source(plan, source)) {
      const NftRule all{.source = address, .counter = counter_name(source)};
      if (plan.ports.empty()) rules.push_back(all);
      for (const auto& [protocol, port] : plan.ports) {
        NftRule from = all, to = all;
        from.protocol = to.protocol = protocol == "tcp" ? IPPROTO_TCP : IPPROTO_UDP;
        from.source_ports = to.destination_ports = {port, port};
        rules.insert(rules.end(), {from, to});
      }
    }
  }
  for (const std::string& address : dropped.others) rules.push_back({.source = address, .counter = others_counter});
  return rules;
}

constexpr std::string_view and_table = "+table";
std::string table_of(const std::string& tool) { return tool.starts_with(iptables_mangle) ? "mangle" : "filter"; }

void remove_if_empty(const std::string& table) {
  const auto listing = run_checked({"nft", "list", "table", "ip", table}, "", "");
  std::istringstream lines(listing ? listing.value() : "");
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with("\t\t") && !line.ends_with("policy accept;")) return;
  }
  if (listing) (void)run_checked({"nft", "delete", "table", "ip", table}, "", "").ok();
}

}  // namespace

std::vector<std::string> port_matches(const PortSet& ports, FilterTool tool) {
  std::vector<std::string> matches(ports.empty() ? 1 : 0);
  for (const auto& [protocol, port] : ports) {
    for (const char* end : {"sport ", "dport "})
      matches.push_back((tool == FilterTool::nft ? " " + protocol + " " : " -p " + protocol + " --") + end +
                        std::to_string(port));
  }
  return matches;
}

std::string with_its_table(const std::string& tool) {
  const auto tables = run_checked({"nft", "list", "tables"}, "", "");
  const bool is_new =
      tool != "nft" && tables && tables.value().find("table ip " + table_of(tool) + "\n") == std::string::npos;
  return is_new ? tool + std::string(and_table) : tool;
}

Result<FilterTool> choose_filter_tool() {
  if (find_program("nft").ok() && NftSocket::is_offered()) return FilterTool::nft;
  if (find_program("iptables-restore").ok() && find_program("iptables-save").ok()) return FilterTool::iptables;
  return Error::environment("neither nft nor iptables is installed", "apt install nftables");
}

const char* to_string(FilterTool tool) { return tool == FilterTool::nft ? "nft" : "iptables"; }

std::string iptables_setup(const FilterSpec& plan) {
  std::string text = "*filter\n:" + plan.name + " - [0:0]\n-I INPUT 1 -j " + plan.name + "\n";
  if (plan.expires) text += "-A " + plan.name + " -j RETURN\n";
  if (const std::string output = output_name(plan.name); !plan.clients.empty())
    text += ":" + output + " - [0:0]\n-I OUTPUT 1 -j " + output + "\n";
  return text + "COMMIT\n";
}

std::string iptables_rules(const FilterSpec& plan, const Dropped& dropped) {
  const std::string output = output_name(plan.name);
  std::string text = "*filter\n:" + plan.name + " - [0:0]\n";    // declaring a chain of one's own empties it
  if (plan.expires) text += "-A " + plan.name + " -j RETURN\n";  // iptables_expiry() replaces it
  if (!plan.clients.empty()) text += ":" + output + " - [0:0]\n";
  const std::string port = std::to_string(plan.client_port);
  for (const auto& [first, last] : dropped.clients) {
    const std::string range = std::to_string(first) + ":" + std::to_string(last);
    text += "-A " + plan.name + " -s " + plan.clients + " -p tcp -m tcp --sport " + range + " --dport " + port +
            " -j DROP\n";
    text +=
        "-A " + output + " -d " + plan.clients + " -p tcp -m tcp --sport " + port + " --dport " + range + " -j DROP\n";
  }
  if (!dropped.empty() && !plan.harness.empty()) text += "-A " + plan.name + " -s " + plan.harness + " -j ACCEPT\n";
  for (const auto i : dropped.sources) {
    for (const std::string& address : addresses_of_source(plan, i)) {
      if (is_ipv6(address)) continue;
      for (const std::string& match : port_matches(plan.ports, FilterTool::iptables))
        text += "-A " + plan.name + " -s " + address + match + " -j DROP\n";
    }
  }
  for (const auto& address : dropped.others) text += "-A " + plan.name + " -s " + address + " -j DROP\n";
  return text + "COMMIT\n";
}

std::string iptables_expiry(const FilterSpec& plan, std::chrono::system_clock::time_point end) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(std::chrono::round<std::chrono::seconds>(end));
  return fmt::format("*filter\n-R {} 1 -m time --datestart {:%FT%T} -j RETURN\nCOMMIT\n", plan.name,
                     fmt::gmtime(seconds));
}

std::string output_name(const std::string& name) { return name + "_o"; }

std::int64_t iptables_packets(const std::string& listing, const std::string& name) {
  std::istringstream lines(listing);
  std::int64_t sum = 0;
  for (std::string line; std::getline(lines, line);) {
    if (line.find(" -A " + name + " ") == std::string::npos || !line.ends_with("-j DROP")) continue;
    std::istringstream counters(line);
    char bracket = 0;
    std::int64_t n = 0;
    if (counters >> bracket >> n && bracket == '[') sum += n;
  }
  return sum;
}

Result<bool> remove_nft_tables(const std::function<bool(const std::string&)>& is_wanted) {
  const auto socket = NftSocket::open("");
  auto tables = socket ? socket.value().tables() : socket.error();
  if (!tables) return tables.error();
  std::erase_if(tables.value(), [&](const NftTable& table) { return !is_wanted(table.name); });
  for (const NftTable& table : tables.value()) {
    if (auto removed = socket.value().remove(table); !removed) return removed.error();
  }
  return !tables.value().empty();
}

Result<bool> remove_filter(const std::string& tool, const std::string& name) {
  if (tool == to_string(FilterTool::nft))
    return remove_nft_tables([&](const std::string& table) { return table == name; });
  const std::string table = table_of(tool);
  auto rules = run_checked({"iptables-save", "-t", table}, "", "");
  if (!rules) return rules.error();
  std::string batch;
  for (const auto& [hook, chain] : {std::pair("INPUT", name), std::pair("OUTPUT", output_name(name))}) {
    if (rules.value().find(":" + chain + " ") == std::string::npos) continue;
    const std::string jump = std::string(hook) + " -j " + chain + "\n";
    const bool linked = rules.value().find("-A " + jump) != std::string::npos;
    batch += ":" + chain + " - [0:0]\n" + (linked ? "-D " + jump : "") + "-X " + chain + "\n";
  }
  if (batch.empty()) return false;
  auto removed = run_checked({"iptables-restore", "--noflush", "-w", "5"}, "*" + table + "\n" + batch + "COMMIT\n", "");
  if (!removed) return removed.error();
  if (tool.ends_with(and_table)) remove_if_empty(table);
  return true;
}

PacketFilter::PacketFilter(FilterTool tool, FilterSpec plan, std::string name_space)
    : tool_(tool), plan_(std::move(plan)), name_space_(std::move(name_space)) {}

Result<void> PacketFilter::load(const std::string& batch) const {
  const auto loaded = run_checked({"iptables-restore", "--noflush", "-w", "5"}, batch, name_space_);
  return loaded ? Result<void>() : loaded.error();
}

Result<void> PacketFilter::create_nft_table() {
  auto opened = NftSocket::open(name_space_);
  if (!opened) return opened.error();
  socket_ = std::move(opened).value();
  NftSocket::Contents contents{.has_output = !plan_.clients.empty(), .expires = plan_.expires};
  for (std::size_t source = 0; source < plan_.sources.size(); ++source)
    contents.counters.push_back(counter_name(source));
  contents.counters.emplace_back(others_counter);
  return socket_.create(nft_table(plan_), contents);
}

Result<void> PacketFilter::set_up() {
  if (auto made = tool_ == FilterTool::nft ? create_nft_table() : load(iptables_setup(plan_)); !made) return made;
  // That shows at once whether this kernel can end rules by itself.
  return plan_.expires ? expire_in(Duration::zero()) : Result<void>();
}

Result<void> PacketFilter::drop(const Dropped& dropped) {
  FL_ASSERT(dropped.clients.empty() || !plan_.clients.empty());
  if (tool_ == FilterTool::nft) {
    if (auto loaded = socket_.replace_rules(nft_table(plan_), nft_rules(plan_, dropped)); !loaded) return loaded;
  } else {
    auto before = dropped_packets();
    if (!before) return before.error();
    if (auto loaded = load(iptables_rules(plan_, dropped)); !loaded) return loaded;
    dropped_before_ = before.value();
  }
  std::erase_if(dropped_since_, [&](const auto& entry) { return !dropped.sources.contains(entry.first); });
  for (const std::size_t source : dropped.sources) dropped_since_.try_emplace(source, steady_now());
  return {};
}

Result<std::set<std::size_t>> PacketFilter::sources_still_heard(bool are_packets_queued) const {
  // The queue comes after the rules of nftables, so it may deliver what has passed them long before the cut.
  if (dropped_since_.empty() || (are_packets_queued && tool_ == FilterTool::nft)) return std::set<std::size_t>();
  const Instant now = steady_now();
  const auto connections = open_connections(name_space_);
  // No other rule can accept a packet that a table of nftables drops.
  if (!connections && tool_ == FilterTool::nft) return std::set<std::size_t>();
  if (!connections) return connections.error();
  const auto is_cut = [this](std::uint16_t port) { return plan_.ports.empty() || plan_.ports.contains({"tcp", port}); };
  std::set<std::size_t> heard;
  for (const auto& [source, since] : dropped_since_) {
    const std::vector<std::string> addresses = addresses_of_source(plan_, source);
    for (const OpenConnection& open : connections.value()) {
      const bool is_of_source = std::ranges::count(addresses, open.remote_host) > 0;
      const bool has_heard = open.silent_for + cut_margin < now - since;
      if (is_of_source && has_heard && (is_cut(open.local_port) || is_cut(open.remote_port))) heard.insert(source);
    }
  }
  return heard;
}

Result<void> PacketFilter::expire_in(Duration time) {
  FL_ASSERT(plan_.expires);
  if (tool_ == FilterTool::nft) return socket_.expire_in(nft_table(plan_), time);
  return load(iptables_expiry(plan_, std::chrono::system_clock::now() + time));
}

Result<std::int64_t> PacketFilter::dropped_packets() {
  if (tool_ == FilterTool::nft) return socket_.counted_packets(nft_table(plan_));
  auto listing = run_checked({"iptables-save", "-c", "-t", "filter"}, "", name_space_);
  if (!listing) return listing.error();
  return dropped_before_ + iptables_packets(listing.value(), plan_.name) +
         iptables_packets(listing.value(), output_name(plan_.name));
}

Result<bool> PacketFilter::has_rules() const {
  if (tool_ == FilterTool::nft) return socket_.has_rules(nft_table(plan_));
  auto listing = run_checked({"iptables-save", "-t", "filter"}, "", name_space_);
  if (!listing) return listing.error();
  const auto drops = [&](const std::string& rule) {
    return rule.starts_with("-A " + plan_.name + " ") && rule.ends_with("-j DROP");
  };
  return std::ranges::any_of(split(listing.value(), '\n'), drops);
}

Result<bool> PacketFilter::is_set_up() const {
  if (tool_ == FilterTool::nft) {
    const auto tables = socket_.tables();
    if (!tables) return tables.error();
    return std::ranges::count(tables.value(), plan_.name, &NftTable::name) > 0;
  }
  auto listing = run_checked({"iptables", "-w", "5", "-S", "INPUT"}, "", name_space_);
  if (!listing) return listing.error();
  return listing.value().find(" " + plan_.name + "\n") != std::string::npos;
}

}  // namespace faultline::live
