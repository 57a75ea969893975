#include "nft_socket.hpp"

#include <endian.h>
#include <netinet/ip.h>
#include <sys/socket.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#include <cerrno>

#include "local/spawn.hpp"
#include "network/packets/netlink.hpp"

namespace faultline::live {
namespace nft {
namespace {

std::string text(std::uint16_t type, const std::string& value) {
  return netlink::attribute(type, {value.c_str(), value.size() + 1});
}
std::string number(std::uint16_t type, std::uint32_t value) {
  return netlink::attribute(type, netlink::bytes_of(htonl(value)));
}
std::string nested(std::uint16_t type, const std::string& attributes) {
  return netlink::attribute(static_cast<std::uint16_t>(type | NLA_F_NESTED), attributes);
}
std::string expression(const std::string& name, const std::string& attributes) {
  return nested(NFTA_LIST_ELEM, text(NFTA_EXPR_NAME, name) + nested(NFTA_EXPR_DATA, attributes));
}

std::string expressions_of(const NftSocket::Rule& rule, const in_addr& source) {
  std::string all = expression(
      "payload", number(NFTA_PAYLOAD_DREG, NFT_REG_1) + number(NFTA_PAYLOAD_BASE, NFT_PAYLOAD_NETWORK_HEADER) +
                     number(NFTA_PAYLOAD_OFFSET, offsetof(iphdr, saddr)) + number(NFTA_PAYLOAD_LEN, sizeof source));
  all += expression("cmp", number(NFTA_CMP_SREG, NFT_REG_1) + number(NFTA_CMP_OP, NFT_CMP_EQ) +
                               nested(NFTA_CMP_DATA, netlink::attribute(NFTA_DATA_VALUE, netlink::bytes_of(source))));
  if (!rule.counter.empty())
    all += expression("objref",
                      number(NFTA_OBJREF_IMM_TYPE, NFT_OBJECT_COUNTER) + text(NFTA_OBJREF_IMM_NAME, rule.counter));
  const std::string verdict =
      nested(NFTA_DATA_VERDICT, number(NFTA_VERDICT_CODE, rule.counter.empty() ? NF_ACCEPT : NF_DROP));
  return all +
         expression("immediate", number(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT) + nested(NFTA_IMMEDIATE_DATA, verdict));
}

std::string command(int type, int flags, const std::string& attributes) {
  return netlink::request({.subsystem = NFNL_SUBSYS_NFTABLES, .type = type, .flags = flags, .family = NFPROTO_IPV4},
                          attributes);
}
std::string batch_edge(int type) { return netlink::request({.type = type, .resource = NFNL_SUBSYS_NFTABLES}, {}); }

Error failure(int error) { return Error::environment("nftables refused a request: " + errno_text(error)); }

}  // namespace
}  // namespace nft

Result<std::optional<NftSocket>> NftSocket::open(const std::string& name_space, std::string table) {
  NftSocket opened;
  opened.table_ = std::move(table);
  int error = 0;
  const auto make = [&] {
    opened.socket_ = Descriptor(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
    error = errno;
  };
  if (name_space.empty()) {
    make();
  } else if (auto entered = run_in_namespace(name_space, make); !entered) {
    return entered.error();
  }
  if (opened.socket_) return std::optional(std::move(opened));
  if (error == EPROTONOSUPPORT) return std::optional<NftSocket>();
  return nft::failure(error);
}

// The kernel answers within the call that sends, and continues a dump within each call that receives. Nothing waits.
Result<std::vector<std::string>> NftSocket::exchange(const std::string& requests) {
  if (::send(socket_.get(), requests.data(), requests.size(), 0) < 0) return nft::failure(errno);
  constexpr std::size_t headers = sizeof(nlmsghdr) + sizeof(nfgenmsg);
  std::vector<std::string> answers;
  std::string buffer(std::size_t{32} << 10U, '\0');
  int error = 0;
  for (ssize_t size = 0; (size = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT)) > 0;) {
    for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); rest.size() >= headers;) {
      nlmsghdr header{};
      std::memcpy(&header, rest.data(), sizeof header);
      if (header.nlmsg_len < headers || header.nlmsg_len > rest.size()) return nft::failure(EBADMSG);
      if (header.nlmsg_type >= NLMSG_MIN_TYPE) {
        answers.emplace_back(rest.substr(headers, header.nlmsg_len - headers));
      } else if (error == 0) {
        std::memcpy(&error, rest.data() + sizeof header, sizeof error);  // of NLMSG_ERROR or NLMSG_DONE
      }
      rest.remove_prefix(std::min<std::size_t>(NLMSG_ALIGN(header.nlmsg_len), rest.size()));
    }
  }
  if (errno != EAGAIN) return nft::failure(errno);
  if (error != 0) return nft::failure(-error);
  return answers;
}

Result<void> NftSocket::replace_rules(const std::vector<Rule>& rules) {
  const std::string chain = nft::text(NFTA_RULE_TABLE, table_) + nft::text(NFTA_RULE_CHAIN, "input");
  std::string batch = nft::batch_edge(NFNL_MSG_BATCH_BEGIN) + nft::command(NFT_MSG_DELRULE, 0, chain);
  for (const Rule& rule : rules) {
    in_addr source{};
    if (::inet_pton(AF_INET, rule.source.c_str(), &source) != 1) return nft::failure(EAFNOSUPPORT);
    batch += nft::command(NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND,
                          chain + nft::nested(NFTA_RULE_EXPRESSIONS, nft::expressions_of(rule, source)));
  }
  const auto done = exchange(batch + nft::batch_edge(NFNL_MSG_BATCH_END));
  return done ? Result<void>() : done.error();
}

Result<std::int64_t> NftSocket::counted_packets() {
  const auto counters = exchange(nft::command(
      NFT_MSG_GETOBJ, NLM_F_DUMP, nft::text(NFTA_OBJ_TABLE, table_) + nft::number(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER)));
  if (!counters) return counters.error();
  std::int64_t sum = 0;
  for (const std::string& counter : counters.value()) {
    const std::string_view data = netlink::find_attribute(counter, NFTA_OBJ_DATA);
    const std::string_view field = netlink::find_attribute(data, NFTA_COUNTER_PACKETS);
    std::uint64_t packets = 0;
    if (field.size() != sizeof packets) return nft::failure(EBADMSG);
    std::memcpy(&packets, field.data(), sizeof packets);
    sum += static_cast<std::int64_t>(be64toh(packets));
  }
  return sum;
}

}  // namespace faultline::live
