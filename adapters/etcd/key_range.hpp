// Ranges of keys as the gateway's requests name them. Private to adapters/etcd.
#pragma once

#include <fmt/format.h>

#include "codec/text.hpp"

namespace faultline::etcd {

// The fields of a request for all keys that start with the ASCII prefix, from the key `first` on if one is given.
inline std::string range_of(const std::string& prefix, const std::string& first = {}) {
  const std::string unbounded(1, '\0');
  std::string end = prefix.empty() ? unbounded : prefix;
  if (!prefix.empty()) ++end.back();
  const std::string& start = !first.empty() ? first : prefix.empty() ? unbounded : prefix;
  return fmt::format(R"("key":"{}","range_end":"{}")", to_base64(start), to_base64(end));
}

// The body of a request that creates the key, with an empty value.
inline std::string put_of(const std::string& key) { return fmt::format(R"({{"key":"{}"}})", to_base64(key)); }

}  // namespace faultline::etcd
