// Authority: a certificate authority for one run. Its own key never leaves memory.
//
// Its certificates are valid for decades before and after now, so that no skewed clock refuses one.
// Thread rules: any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>

namespace faultline::http {

enum class KeyType : std::uint8_t { rsa, p256, p384, p521, ed25519 };

// In PEM.
std::string new_private_key(KeyType type);

class Authority {
 public:
  Authority();

  // Both in PEM.
  struct Identity {
    std::string certificate, key;
  };
  [[nodiscard]] std::string certificate() const;
  // For a server or a client at these IP addresses. `common_name` may be empty.
  [[nodiscard]] Identity issue(KeyType type, const std::string& common_name,
                               const std::set<std::string>& addresses) const;

 private:
  struct Root;
  std::shared_ptr<const Root> root_;
};

}  // namespace faultline::http
