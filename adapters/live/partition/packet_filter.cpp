#include "packet_filter.hpp"

#include <algorithm>
#include <cctype>
#include <sstream>

#include <fmt/chrono.h>

#include "history/base/phrases.hpp"
#include "local/spawn.hpp"

namespace faultline::live {
namespace {

std::string counter_name(std::size_t source) { return "from_" + std::to_string(source); }

std::string ip_family(const FilterSpec& plan) {
  return !plan.sources.empty() && plan.sources[0].find(':') != std::string::npos ? "ip6" : "ip";
}

std::vector<std::string> addresses_of_source(const FilterSpec& plan, std::size_t source) {
  std::vector<std::string> addresses{plan.sources[source]};
  if (source < plan.more_addresses.size())
    std::ranges::copy(plan.more_addresses[source], std::back_inserter(addresses));
  return addresses;
}

std::string table_family(const FilterSpec& plan) {
  const auto has_some = [](const auto& addresses) { return !addresses.empty(); };
  return plan.expires || std::ranges::any_of(plan.more_addresses, has_some) ? "inet" : ip_family(plan);
}

std::vector<std::string> source_matches(const FilterSpec& plan, std::size_t source, FilterTool tool) {
  std::vector<std::string> matches;
  for (const std::string& address : addresses_of_source(plan, source)) {
    const bool is_ipv6 = address.find(':') != std::string::npos;
    if (tool == FilterTool::nft) matches.push_back((is_ipv6 ? " ip6 saddr " : " ip saddr ") + address);
    if (tool == FilterTool::iptables && !is_ipv6) matches.push_back(" -s " + address);
  }
  return matches;
}

// The rules of nft_rules(), for a table without ports, clients' connections and IPv6.
std::vector<NftSocket::Rule> address_rules(const FilterSpec& plan, const Dropped& dropped) {
  std::vector<NftSocket::Rule> rules;
  if (!dropped.empty() && !plan.harness.empty()) rules.push_back({plan.harness, ""});
  for (const std::size_t source : dropped.sources) rules.push_back({plan.sources[source], counter_name(source)});
  for (const std::string& address : dropped.others) rules.push_back({address, "from_others"});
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
  if (find_program("nft").ok()) return FilterTool::nft;
  if (find_program("iptables-restore").ok() && find_program("iptables-save").ok()) return FilterTool::iptables;
  return Error::environment("neither nft nor iptables is installed", "apt install nftables");
}

const char* to_string(FilterTool tool) { return tool == FilterTool::nft ? "nft" : "iptables"; }

std::string nft_setup(const FilterSpec& plan) {
  std::string text = "table " + table_family(plan) + " " + plan.name + " {\n";
  for (std::size_t i = 0; i < plan.sources.size(); ++i) text += "  counter " + counter_name(i) + " { }\n";
  text += "  counter from_others { }\n";
  if (plan.expires) text += "  set in_force { type nf_proto; flags timeout; }\n";
  text += "  chain input { type filter hook input priority -300; policy accept; }\n";
  if (!plan.clients.empty()) text += "  chain output { type filter hook output priority -300; policy accept; }\n";
  return text + "}\n";
}

std::string nft_rules(const FilterSpec& plan, const Dropped& dropped) {
  const std::string chain = table_family(plan) + " " + plan.name + " input";
  const std::string output = table_family(plan) + " " + plan.name + " output";
  std::string text = "flush chain " + chain + "\n";
  if (!plan.clients.empty()) text += "flush chain " + output + "\n";
  if (dropped.empty()) return text;
  if (plan.expires) text += "add rule " + chain + " meta nfproto != @in_force accept\n";
  const std::string port = std::to_string(plan.client_port);
  for (const auto& [first, last] : dropped.clients) {
    const std::string range = std::to_string(first) + "-" + std::to_string(last);
    text += "add rule " + chain + " ip saddr " + plan.clients + " tcp sport " + range + " tcp dport " + port +
            " counter name \"from_others\" drop\n";
    text += "add rule " + output + " ip daddr " + plan.clients + " tcp sport " + port + " tcp dport " + range +
            " counter name \"from_others\" drop\n";
  }
  if (!plan.harness.empty()) text += "add rule " + chain + " ip saddr " + plan.harness + " accept\n";
  // Neighbour discovery passes, as ARP does, so that a one-way cut stays one-way.
  if (table_family(plan) == "inet")
    text += "add rule " + chain + " icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept\n";
  for (const auto i : dropped.sources) {
    for (const std::string& source : source_matches(plan, i, FilterTool::nft)) {
      for (const std::string& match : port_matches(plan.ports, FilterTool::nft))
        text += "add rule " + chain + source + match + " counter name \"" + counter_name(i) + "\" drop\n";
    }
  }
  for (const auto& address : dropped.others)
    text += "add rule " + chain + " ip saddr " + address + " counter name \"from_others\" drop\n";
  return text;
}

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
    for (const std::string& source : source_matches(plan, i, FilterTool::iptables)) {
      for (const std::string& match : port_matches(plan.ports, FilterTool::iptables))
        text += "-A " + plan.name + source + match + " -j DROP\n";
    }
  }
  for (const auto& address : dropped.others) text += "-A " + plan.name + " -s " + address + " -j DROP\n";
  return text + "COMMIT\n";
}

// The set has the protocols whose packets the rules apply to, and the kernel removes them when their time is up.
std::string nft_expiry(const FilterSpec& plan, Duration time) {
  const auto milliseconds = std::max<std::int64_t>(time / std::chrono::milliseconds(1), 1);  // 0 would mean never
  return fmt::format(
      "flush set {0} {1} in_force\nadd element {0} {1} in_force {{ ipv4 timeout {2}ms, ipv6 timeout {2}ms }}\n",
      table_family(plan), plan.name, milliseconds);
}

std::string iptables_expiry(const FilterSpec& plan, std::chrono::system_clock::time_point end) {
  const std::time_t seconds = std::chrono::system_clock::to_time_t(std::chrono::round<std::chrono::seconds>(end));
  return fmt::format("*filter\n-R {} 1 -m time --datestart {:%FT%T} -j RETURN\nCOMMIT\n", plan.name,
                     fmt::gmtime(seconds));
}

std::string output_name(const std::string& name) { return name + "_o"; }

std::int64_t nft_packets(const std::string& listing) {
  std::istringstream words(listing);
  std::int64_t sum = 0;
  for (std::string word; words >> word;) {
    std::int64_t n = 0;
    if (word == "packets" && words >> n) sum += n;
  }
  return sum;
}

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

Result<bool> remove_filter(const std::string& tool, const std::string& name) {
  if (tool == to_string(FilterTool::nft)) {
    auto tables = run_checked({"nft", "list", "tables"}, "", "");
    if (!tables) return tables.error();
    for (const std::string family : {"ip", "ip6", "inet"}) {
      const std::string table = "table " + family + " " + name + "\n";
      if (tables.value().find(table) == std::string::npos) continue;
      auto removed = run_checked({"nft", "-f", "-"}, "delete " + table, "");
      return removed ? Result<bool>(true) : removed.error();
    }
    return false;
  }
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
  const auto loaded = tool_ == FilterTool::nft
                          ? run_checked({"nft", "-f", "-"}, batch, name_space_)
                          : run_checked({"iptables-restore", "--noflush", "-w", "5"}, batch, name_space_);
  return loaded ? Result<void>() : loaded.error();
}

Result<void> PacketFilter::set_up() {
  if (auto loaded = load(tool_ == FilterTool::nft ? nft_setup(plan_) : iptables_setup(plan_)); !loaded) return loaded;
  // That shows at once whether this kernel can end rules by itself.
  if (plan_.expires) return expire_in(Duration::zero());
  if (tool_ != FilterTool::nft || table_family(plan_) != "ip" || !plan_.ports.empty() || !plan_.clients.empty())
    return {};
  auto opened = NftSocket::open(name_space_, plan_.name);
  if (!opened) return opened.error();
  socket_ = std::move(opened).value();  // without one, `nft` does its work, more slowly
  return {};
}

Result<void> PacketFilter::drop(const Dropped& dropped) {
  FL_ASSERT(dropped.clients.empty() || !plan_.clients.empty());
  if (socket_) return socket_->replace_rules(address_rules(plan_, dropped));
  if (tool_ == FilterTool::nft) return load(nft_rules(plan_, dropped));
  auto before = dropped_packets();
  if (!before) return before.error();
  if (auto loaded = load(iptables_rules(plan_, dropped)); !loaded) return loaded;
  dropped_before_ = before.value();
  return {};
}

Result<void> PacketFilter::expire_in(Duration time) {
  FL_ASSERT(plan_.expires);
  return load(tool_ == FilterTool::nft ? nft_expiry(plan_, time)
                                       : iptables_expiry(plan_, std::chrono::system_clock::now() + time));
}

Result<std::int64_t> PacketFilter::dropped_packets() {
  if (socket_) return socket_->counted_packets();
  if (tool_ == FilterTool::nft) {
    auto listing = run_checked({"nft", "list", "counters", "table", table_family(plan_), plan_.name}, "", name_space_);
    if (!listing) return listing.error();
    return nft_packets(listing.value());
  }
  auto listing = run_checked({"iptables-save", "-c", "-t", "filter"}, "", name_space_);
  if (!listing) return listing.error();
  return dropped_before_ + iptables_packets(listing.value(), plan_.name) +
         iptables_packets(listing.value(), output_name(plan_.name));
}

Result<bool> PacketFilter::has_rules() const {
  const bool nft = tool_ == FilterTool::nft;
  auto listing = nft ? run_checked({"nft", "list", "chain", table_family(plan_), plan_.name, "input"}, "", name_space_)
                     : run_checked({"iptables-save", "-t", "filter"}, "", name_space_);
  if (!listing) return listing.error();
  if (nft) return listing.value().find(" drop\n") != std::string::npos;
  const auto drops = [&](const std::string& rule) {
    return rule.starts_with("-A " + plan_.name + " ") && rule.ends_with("-j DROP");
  };
  return std::ranges::any_of(split(listing.value(), '\n'), drops);
}

Result<bool> PacketFilter::is_set_up() const {
  const bool nft = tool_ == FilterTool::nft;
  auto listing = nft ? run_checked({"nft", "list", "tables"}, "", name_space_)
                     : run_checked({"iptables", "-w", "5", "-S", "INPUT"}, "", name_space_);
  if (!listing) return listing.error();
  return listing.value().find(" " + plan_.name + "\n") != std::string::npos;
}

}  // namespace faultline::live
