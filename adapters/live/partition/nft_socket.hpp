// NftSocket: manages one table of nftables through netlink, in the network namespace in which it was opened.
//
// Starting `nft` once for each node takes longer than many a leader's lease, and a sidecar's image does not have it. Each
// change is one transaction. The socket keeps its network namespace alive. One thread at a time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live {

struct NftTable {
  std::string name;
  int family = 0;  // NFPROTO_IPV4, NFPROTO_IPV6 or NFPROTO_INET
};

// A rule applies to the packets that have all of the properties which it gives.
struct NftRule {
  struct Ports {
    std::uint16_t first = 0, last = 0;
  };

  bool is_output = false;
  std::string source = {}, destination = {};  // numeric addresses
  int protocol = 0;                           // IPPROTO_TCP or IPPROTO_UDP; the ports require it
  std::optional<Ports> source_ports = {}, destination_ports = {};
  bool is_neighbour_discovery = false;
  bool is_expired = false;   // The time that NftSocket::expire_in() has last given is over.
  std::string counter = {};  // A rule with a counter drops its packets, and one without accepts them.
};

class NftSocket {
 public:
  struct Contents {
    std::vector<std::string> counters;
    bool has_output = false;  // The chain `input` is always there.
    bool expires = false;
  };

  // False if the system offers no such socket, as under qemu-user.
  static bool is_offered();
  // `name_space`: a path; empty: the calling thread's.
  static Result<NftSocket> open(const std::string& name_space);

  Result<std::vector<NftTable>> tables() const;
  Result<void> create(const NftTable& table, const Contents& contents) const;
  Result<void> remove(const NftTable& table) const;

  Result<void> replace_rules(const NftTable& table, const std::vector<NftRule>& rules) const;
  Result<bool> has_rules(const NftTable& table) const;
  // The kernel keeps this time by itself. REQUIRES: Contents::expires.
  Result<void> expire_in(const NftTable& table, Duration time) const;
  // The sum over the table's counters.
  Result<std::int64_t> counted_packets(const NftTable& table) const;

 private:
  struct Answer {
    int family = 0;
    std::string attributes;
  };
  Result<std::vector<Answer>> exchange(const std::string& requests) const;
  Result<void> commit(const std::string& commands) const;

  Descriptor socket_;
};

}  // namespace faultline::live
