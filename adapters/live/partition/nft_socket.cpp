#include "nft_socket.hpp"

#include <endian.h>
#include <netinet/icmp6.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <sys/socket.h>

#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>

#include <array>
#include <cerrno>

#include "local/spawn.hpp"
#include "network/packets/netlink.hpp"

namespace faultline::live {
namespace nft {
namespace {

// It has the protocols whose packets the rules apply to, and the kernel removes them when their time is up.
constexpr const char* expiry_set = "in_force";

std::string text(std::uint16_t type, const std::string& value) {
  return netlink::attribute(type, {value.c_str(), value.size() + 1});
}
std::string number(std::uint16_t type, std::uint32_t value) {
  return netlink::attribute(type, netlink::bytes_of(htonl(value)));
}
std::string nested(std::uint16_t type, const std::string& attributes) {
  return netlink::attribute(static_cast<std::uint16_t>(type | NLA_F_NESTED), attributes);
}
std::string data(std::uint16_t type, std::string_view bytes) {
  return nested(type, netlink::attribute(NFTA_DATA_VALUE, bytes));
}
std::string one_byte(int value) { return {static_cast<char>(value)}; }

std::string expression(const std::string& name, const std::string& attributes) {
  return nested(NFTA_LIST_ELEM, text(NFTA_EXPR_NAME, name) + nested(NFTA_EXPR_DATA, attributes));
}
std::string load_meta(std::uint32_t key) {
  return expression("meta", number(NFTA_META_DREG, NFT_REG_1) + number(NFTA_META_KEY, key));
}
std::string load_payload(std::uint32_t header, std::size_t offset, std::size_t size) {
  return expression("payload", number(NFTA_PAYLOAD_DREG, NFT_REG_1) + number(NFTA_PAYLOAD_BASE, header) +
                                   number(NFTA_PAYLOAD_OFFSET, static_cast<std::uint32_t>(offset)) +
                                   number(NFTA_PAYLOAD_LEN, static_cast<std::uint32_t>(size)));
}
std::string compare(std::uint32_t operation, std::string_view bytes) {
  return expression("cmp",
                    number(NFTA_CMP_SREG, NFT_REG_1) + number(NFTA_CMP_OP, operation) + data(NFTA_CMP_DATA, bytes));
}
std::string between(std::string_view first, std::string_view last) {
  return first == last ? compare(NFT_CMP_EQ, first) : compare(NFT_CMP_GTE, first) + compare(NFT_CMP_LTE, last);
}
std::string match_meta(std::uint32_t key, int value) { return load_meta(key) + compare(NFT_CMP_EQ, one_byte(value)); }

// Returns nothing if the text is no address that the table can see.
std::optional<std::string> match_address(const NftTable& table, const std::string& address, bool is_source) {
  if (address.empty()) return "";
  const bool is_ipv6 = address.find(':') != std::string::npos;
  const int family = is_ipv6 ? NFPROTO_IPV6 : NFPROTO_IPV4;
  std::string bytes(is_ipv6 ? sizeof(in6_addr) : sizeof(in_addr), '\0');
  if (::inet_pton(is_ipv6 ? AF_INET6 : AF_INET, address.c_str(), bytes.data()) != 1) return std::nullopt;
  if (table.family != NFPROTO_INET && table.family != family) return std::nullopt;
  // In both headers, the destination follows the source.
  const std::size_t source = is_ipv6 ? offsetof(ip6_hdr, ip6_src) : offsetof(iphdr, saddr);
  return (table.family == NFPROTO_INET ? match_meta(NFT_META_NFPROTO, family) : "") +
         load_payload(NFT_PAYLOAD_NETWORK_HEADER, is_source ? source : source + bytes.size(), bytes.size()) +
         compare(NFT_CMP_EQ, bytes);
}

std::string match_ports(const std::optional<NftRule::Ports>& ports, std::size_t offset) {
  if (!ports) return {};
  return load_payload(NFT_PAYLOAD_TRANSPORT_HEADER, offset, sizeof ports->first) +
         between(netlink::bytes_of(htons(ports->first)), netlink::bytes_of(htons(ports->last)));
}

std::optional<std::string> expressions_of(const NftTable& table, const NftRule& rule) {
  const auto source = match_address(table, rule.source, true);
  const auto destination = match_address(table, rule.destination, false);
  if (!source || !destination) return std::nullopt;
  std::string all = *source + *destination;
  if (rule.protocol != 0) all += match_meta(NFT_META_L4PROTO, rule.protocol);
  all += match_ports(rule.source_ports, 0) + match_ports(rule.destination_ports, sizeof(std::uint16_t));
  if (rule.is_neighbour_discovery)
    all += match_meta(NFT_META_L4PROTO, IPPROTO_ICMPV6) + load_payload(NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1) +
           between(one_byte(ND_NEIGHBOR_SOLICIT), one_byte(ND_NEIGHBOR_ADVERT));
  if (rule.is_expired)
    all += load_meta(NFT_META_NFPROTO) +
           expression("lookup", text(NFTA_LOOKUP_SET, expiry_set) + number(NFTA_LOOKUP_SREG, NFT_REG_1) +
                                    number(NFTA_LOOKUP_FLAGS, NFT_LOOKUP_F_INV));
  if (!rule.counter.empty())
    all += expression("objref",
                      number(NFTA_OBJREF_IMM_TYPE, NFT_OBJECT_COUNTER) + text(NFTA_OBJREF_IMM_NAME, rule.counter));
  const std::string verdict =
      nested(NFTA_DATA_VERDICT, number(NFTA_VERDICT_CODE, rule.counter.empty() ? NF_ACCEPT : NF_DROP));
  return all +
         expression("immediate", number(NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT) + nested(NFTA_IMMEDIATE_DATA, verdict));
}

// Every kind of message names its table in the attribute of type 1.
std::string command(const NftTable& table, int type, int flags, const std::string& attributes = {}) {
  return netlink::request({.subsystem = NFNL_SUBSYS_NFTABLES, .type = type, .flags = flags, .family = table.family},
                          text(NFTA_TABLE_NAME, table.name) + attributes);
}
std::string batch_edge(int type) { return netlink::request({.type = type, .resource = NFNL_SUBSYS_NFTABLES}, {}); }

// It comes before connection tracking and the chains of a firewall.
std::string new_chain(const NftTable& table, const std::string& name, std::uint32_t hook) {
  constexpr std::int32_t priority = -300;
  const std::string place =
      number(NFTA_HOOK_HOOKNUM, hook) + number(NFTA_HOOK_PRIORITY, static_cast<std::uint32_t>(priority));
  return command(table, NFT_MSG_NEWCHAIN, NLM_F_CREATE,
                 text(NFTA_CHAIN_NAME, name) + text(NFTA_CHAIN_TYPE, "filter") + nested(NFTA_CHAIN_HOOK, place));
}

Error failure(int error) {
  return Error::environment("nftables refused a request: " + errno_text(error),
                            error == EPERM ? "" : "load the kernel module nf_tables");
}

Descriptor new_socket() { return Descriptor(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER)); }

}  // namespace
}  // namespace nft

bool NftSocket::is_offered() { return nft::new_socket() || errno != EPROTONOSUPPORT; }

Result<NftSocket> NftSocket::open(const std::string& name_space) {
  NftSocket opened;
  int error = 0;
  const auto make = [&] {
    opened.socket_ = nft::new_socket();
    error = errno;
  };
  if (name_space.empty()) {
    make();
  } else if (auto entered = run_in_namespace(name_space, make); !entered) {
    return entered.error();
  }
  if (!opened.socket_) return nft::failure(error);
  return opened;
}

// The kernel answers within the call that sends, and continues a dump within each call that receives. Nothing waits.
Result<std::vector<NftSocket::Answer>> NftSocket::exchange(const std::string& requests) const {
  // A transaction has to fit into the buffer. Beyond the system's limit, only the initial user namespace may enlarge it.
  if (const int size = static_cast<int>(requests.size()); size > 1 << 17) {
    if (::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDBUFFORCE, &size, sizeof size) != 0)
      ::setsockopt(socket_.get(), SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
  }
  if (::send(socket_.get(), requests.data(), requests.size(), 0) < 0) return nft::failure(errno);
  constexpr std::size_t headers = sizeof(nlmsghdr) + sizeof(nfgenmsg);
  std::vector<Answer> answers;
  std::string buffer(std::size_t{32} << 10U, '\0');
  int error = 0;
  for (ssize_t size = 0; (size = ::recv(socket_.get(), buffer.data(), buffer.size(), MSG_DONTWAIT)) > 0;) {
    for (std::string_view rest(buffer.data(), static_cast<std::size_t>(size)); rest.size() >= headers;) {
      nlmsghdr header{};
      std::memcpy(&header, rest.data(), sizeof header);
      if (header.nlmsg_len < headers || header.nlmsg_len > rest.size()) return nft::failure(EBADMSG);
      if (header.nlmsg_type >= NLMSG_MIN_TYPE) {
        answers.push_back({rest[sizeof header], std::string(rest.substr(headers, header.nlmsg_len - headers))});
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

Result<void> NftSocket::commit(const std::string& commands) const {
  const auto done = exchange(nft::batch_edge(NFNL_MSG_BATCH_BEGIN) + commands + nft::batch_edge(NFNL_MSG_BATCH_END));
  return done ? Result<void>() : done.error();
}

Result<std::vector<NftTable>> NftSocket::tables() const {
  const auto answers = exchange(
      netlink::request({.subsystem = NFNL_SUBSYS_NFTABLES, .type = NFT_MSG_GETTABLE, .flags = NLM_F_DUMP}, {}));
  if (!answers) return answers.error();
  std::vector<NftTable> all;
  for (const auto& [family, attributes] : answers.value()) {
    const std::string_view name = netlink::find_attribute(attributes, NFTA_TABLE_NAME);
    all.push_back({std::string(name.substr(0, name.find('\0'))), family});
  }
  return all;
}

Result<void> NftSocket::create(const NftTable& table, const Contents& contents) const {
  using nft::command, nft::number, nft::text;
  std::string commands = command(table, NFT_MSG_NEWTABLE, NLM_F_CREATE);
  for (const std::string& counter : contents.counters)
    commands += command(
        table, NFT_MSG_NEWOBJ, NLM_F_CREATE,
        text(NFTA_OBJ_NAME, counter) + number(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER) + nft::nested(NFTA_OBJ_DATA, {}));
  constexpr std::uint32_t type_nf_proto = 2;  // Only `nft list` reads it.
  if (contents.expires)
    commands +=
        command(table, NFT_MSG_NEWSET, NLM_F_CREATE,
                text(NFTA_SET_NAME, nft::expiry_set) + number(NFTA_SET_FLAGS, NFT_SET_TIMEOUT) +
                    number(NFTA_SET_KEY_TYPE, type_nf_proto) + number(NFTA_SET_KEY_LEN, 1) + number(NFTA_SET_ID, 1));
  commands += nft::new_chain(table, "input", NF_INET_LOCAL_IN);
  if (contents.has_output) commands += nft::new_chain(table, "output", NF_INET_LOCAL_OUT);
  return commit(commands);
}

Result<void> NftSocket::remove(const NftTable& table) const { return commit(nft::command(table, NFT_MSG_DELTABLE, 0)); }

Result<void> NftSocket::replace_rules(const NftTable& table, const std::vector<NftRule>& rules) const {
  std::string commands = nft::command(table, NFT_MSG_DELRULE, 0);
  for (const NftRule& rule : rules) {
    const auto expressions = nft::expressions_of(table, rule);
    if (!expressions) return Error::environment("a firewall rule cannot match " + rule.source + rule.destination);
    commands += nft::command(table, NFT_MSG_NEWRULE, NLM_F_CREATE | NLM_F_APPEND,
                             nft::text(NFTA_RULE_CHAIN, rule.is_output ? "output" : "input") +
                                 nft::nested(NFTA_RULE_EXPRESSIONS, *expressions));
  }
  return commit(commands);
}

Result<bool> NftSocket::has_rules(const NftTable& table) const {
  const auto rules = exchange(nft::command(table, NFT_MSG_GETRULE, NLM_F_DUMP));
  return rules ? Result<bool>(!rules.value().empty()) : rules.error();
}

Result<void> NftSocket::expire_in(const NftTable& table, Duration time) const {
  const auto milliseconds = std::max<std::int64_t>(time / std::chrono::milliseconds(1), 1);  // 0 would mean never
  const std::string timeout =
      netlink::attribute(NFTA_SET_ELEM_TIMEOUT, netlink::bytes_of(htobe64(static_cast<std::uint64_t>(milliseconds))));
  std::string elements;
  for (const int protocol : {NFPROTO_IPV4, NFPROTO_IPV6})
    elements += nft::nested(NFTA_LIST_ELEM, nft::data(NFTA_SET_ELEM_KEY, nft::one_byte(protocol)) + timeout);
  const std::string set = nft::text(NFTA_SET_ELEM_LIST_SET, nft::expiry_set);
  return commit(
      nft::command(table, NFT_MSG_DELSETELEM, 0, set) +
      nft::command(table, NFT_MSG_NEWSETELEM, NLM_F_CREATE, set + nft::nested(NFTA_SET_ELEM_LIST_ELEMENTS, elements)));
}

Result<std::int64_t> NftSocket::counted_packets(const NftTable& table) const {
  const auto counters =
      exchange(nft::command(table, NFT_MSG_GETOBJ, NLM_F_DUMP, nft::number(NFTA_OBJ_TYPE, NFT_OBJECT_COUNTER)));
  if (!counters) return counters.error();
  std::int64_t sum = 0;
  for (const Answer& counter : counters.value()) {
    const std::string_view data = netlink::find_attribute(counter.attributes, NFTA_OBJ_DATA);
    const std::string_view field = netlink::find_attribute(data, NFTA_COUNTER_PACKETS);
    std::uint64_t packets = 0;
    if (field.size() != sizeof packets) return nft::failure(EBADMSG);
    std::memcpy(&packets, field.data(), sizeof packets);
    sum += static_cast<std::int64_t>(be64toh(packets));
  }
  return sum;
}

}  // namespace faultline::live
