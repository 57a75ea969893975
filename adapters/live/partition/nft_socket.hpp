// NftSocket: changes the rules of one IPv4 table of nftables, and reads its counters, without starting `nft`.
//
// Starting it once for each node takes longer than many a leader's lease. The table, its chain `input` and its counters must
// exist. The socket keeps its network namespace alive. One thread at a time.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/result.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live {

class NftSocket {
 public:
  // `ip saddr SOURCE counter name COUNTER drop`; without a counter, `ip saddr SOURCE accept`.
  struct Rule {
    std::string source, counter;
  };

  // `name_space`: a path; empty: the calling thread's. Returns no socket if the system offers none, as under qemu-user.
  static Result<std::optional<NftSocket>> open(const std::string& name_space, std::string table);

  // In one transaction.
  Result<void> replace_rules(const std::vector<Rule>& rules);
  // The sum over the table's counters.
  Result<std::int64_t> counted_packets();

 private:
  // The attributes of each answer.
  Result<std::vector<std::string>> exchange(const std::string& requests);

  Descriptor socket_;
  std::string table_;
};

}  // namespace faultline::live
