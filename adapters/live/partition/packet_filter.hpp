// PacketFilter: the rules of ours in one node's namespace: who it drops, and how many packets that cost.
//
// One nft table (or iptables chain) named for the run; every change is one atomic batch, nothing else in the namespace is touched. No fault
// may cut the control address: the harness is accepted before anybody is dropped, but for connections of its clients, told by the ports
// they come from and go to, which are dropped both ways.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "nft_socket.hpp"

namespace faultline::live {

enum class FilterTool { nft, iptables };

// nft where it is installed, else iptables; the error says how to get one.
Result<FilterTool> choose_filter_tool();
const char* to_string(FilterTool tool);

// With "tcp" or "udp".
using PortSet = std::set<std::pair<std::string, std::uint16_t>>;
// The parts of rules for packets from or to these ports, one for each rule; without ports, one that matches all.
std::vector<std::string> port_matches(const PortSet& ports, FilterTool tool);

// Addresses of everybody, so that counters can be declared once: they survive a change of rules.
struct FilterSpec {
  std::string name;                  // of table or chain: letters, digits, underscore
  std::string harness;               // IPv4 address never dropped, but for connections of clients; may be empty
  std::vector<std::string> sources;  // addresses that may be dropped: IPv4, or with nft all IPv6
  // Connections of clients that may be dropped come from this IPv4 address to this port; empty: none may be.
  std::string clients;
  std::uint16_t client_port = 0;
  PortSet ports;  // of the sources, only packets from or to these are touched; empty: all
  // By source, or empty: the addresses that it has besides. Only nft drops those of IPv6.
  std::vector<std::vector<std::string>> more_addresses;
  bool expires = false;  // Nothing is dropped beyond the time that PacketFilter::expire_in() has last given.
};

// What is dropped: in, and of connections of clients also out.
struct Dropped {
  std::set<std::size_t> sources;                              // positions in FilterSpec::sources
  std::set<std::string> others;                               // further addresses, counted together
  std::set<std::pair<std::uint16_t, std::uint16_t>> clients;  // ranges of ports they come from, counted with the others

  [[nodiscard]] bool empty() const { return sources.empty() && others.empty() && clients.empty(); }
  friend bool operator==(const Dropped&, const Dropped&) = default;
};

// The batches, as text for `iptables-restore --noflush`.
std::string iptables_setup(const FilterSpec& plan);
std::string iptables_rules(const FilterSpec& plan, const Dropped& dropped);
// iptables knows only whole seconds of the wall clock, so its rules may end up to half a second earlier or later.
std::string iptables_expiry(const FilterSpec& plan, std::chrono::system_clock::time_point end);
// The chain of what goes out.
std::string output_name(const std::string& name);
// The sum of "[N:B] -A NAME … -j DROP" in `iptables-save -c`.
std::int64_t iptables_packets(const std::string& listing, const std::string& name);

// Removes table or chain of that name from the calling thread's namespace. True: it was there. `tool` is nft, iptables or iptables_mangle.
inline constexpr const char* iptables_mangle = "iptables-mangle";  // where queues are
Result<bool> remove_filter(const std::string& tool, const std::string& name);
// Removes the tables of nftables whose names are wanted. True: there was one.
Result<bool> remove_nft_tables(const std::function<bool(const std::string&)>& is_wanted);

// `tool` for a later remove_filter(), such that a table which iptables is about to make goes as well, if it is empty by then.
std::string with_its_table(const std::string& tool);

class PacketFilter {
 public:
  // Packets that had passed the rules' place may arrive this much after a cut began, and iptables may end it this much early.
  static constexpr Duration cut_margin = std::chrono::milliseconds(500);

  // `name_space`: path of the node's network namespace.
  PacketFilter(FilterTool tool, FilterSpec plan, std::string name_space);

  Result<void> set_up();
  // From now on exactly these are dropped. A filter that expires needs expire_in() afterwards.
  Result<void> drop(const Dropped& dropped);
  // From then on the kernel lets all packets pass, whatever becomes of this process. REQUIRES: FilterSpec::expires.
  Result<void> expire_in(Duration time);
  // The dropped sources from which an open TCP connection has received data all the same. The error: that cannot be told.
  [[nodiscard]] Result<std::set<std::size_t>> sources_still_heard(bool are_packets_queued) const;
  // Packets dropped since set_up.
  Result<std::int64_t> dropped_packets();
  // Whether a dropping rule is loaded, as the kernel says.
  [[nodiscard]] Result<bool> has_rules() const;
  // Whether its table or chain is still in place. The reload of a firewall removes it.
  [[nodiscard]] Result<bool> is_set_up() const;

 private:
  Result<void> create_nft_table();
  Result<void> load(const std::string& batch) const;

  FilterTool tool_;
  FilterSpec plan_;
  std::string name_space_;
  NftSocket socket_;
  std::map<std::size_t, Instant> dropped_since_;  // by source
  std::int64_t dropped_before_ = 0;               // iptables: by rules that are gone
};

}  // namespace faultline::live
