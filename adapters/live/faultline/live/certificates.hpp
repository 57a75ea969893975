// What a client needs for TLS with a cluster that is already running. Plain data.
#pragma once

#include <string>

namespace faultline::live {

// PEM files, named as etcdctl names them.
struct Certificates {
  std::string cacert;  // the authorities that may have signed a server's certificate; empty: the system's
  std::string cert;    // the client's own; empty: it shows none
  std::string key;

  [[nodiscard]] bool are_named() const { return !cacert.empty() || !cert.empty() || !key.empty(); }
};

}  // namespace faultline::live
