// Messages of nfnetlink, as bytes. The packet queue and the packet filter share them.
#pragma once

#include <arpa/inet.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netlink.h>

#include <algorithm>
#include <cstring>
#include <string>
#include <string_view>

namespace faultline::live::netlink {

template <class T>
std::string_view bytes_of(const T& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

inline std::string attribute(std::uint16_t type, std::string_view payload) {
  nlattr header{};
  header.nla_len = static_cast<std::uint16_t>(NLA_HDRLEN + payload.size());
  header.nla_type = type;
  std::string text(bytes_of(header));
  text += payload;
  text.resize(NLA_ALIGN(text.size()), '\0');
  return text;
}

// The payload of the first attribute of this type; a null view if there is none.
inline std::string_view find_attribute(std::string_view attributes, int type) {
  while (attributes.size() >= NLA_HDRLEN) {
    nlattr header{};
    std::memcpy(&header, attributes.data(), sizeof header);
    if (header.nla_len < NLA_HDRLEN || header.nla_len > attributes.size()) break;
    if ((header.nla_type & NLA_TYPE_MASK) == type) return attributes.substr(NLA_HDRLEN, header.nla_len - NLA_HDRLEN);
    attributes.remove_prefix(std::min<std::size_t>(NLA_ALIGN(header.nla_len), attributes.size()));
  }
  return {};
}

struct Header {
  int subsystem = 0, type = 0, flags = 0;
  int family = AF_UNSPEC, resource = 0;
};

inline std::string request(const Header& given, std::string_view attributes) {
  nlmsghdr header{};
  header.nlmsg_len = static_cast<std::uint32_t>(sizeof(nlmsghdr) + sizeof(nfgenmsg) + attributes.size());
  header.nlmsg_type = static_cast<std::uint16_t>((given.subsystem << 8) | given.type);
  header.nlmsg_flags = static_cast<std::uint16_t>(NLM_F_REQUEST | given.flags);
  nfgenmsg family{};
  family.nfgen_family = static_cast<std::uint8_t>(given.family);
  family.version = NFNETLINK_V0;
  family.res_id = htons(static_cast<std::uint16_t>(given.resource));
  std::string text(bytes_of(header));
  text += bytes_of(family);
  text += attributes;
  return text;
}

}  // namespace faultline::live::netlink
