// GatewayWatch notices that a server's JSON gateway fails while its gRPC API answers, and moves the server's clients to
// gRPC unless the user has chosen the protocol. Private to adapters/etcd.
//
// etcd's own clients speak gRPC, so such a failure is no outage. It happens when a server certificate is not valid for
// client authentication, because the gateway shows that certificate to its own server.
//
// Each watch has a thread of its own, since any delay would add to the measured outage. It sends nothing until
// ProtocolChoice has a suspicion. Any thread may call its functions.
#pragma once

#include <mutex>
#include <thread>

#include <faultline/etcd/access.hpp>

namespace faultline::etcd {

struct GatewayFailure {
  std::string error;
  bool is_relay_error = false;  // Otherwise the port may have no gateway at all.
};

// Asks the server in both protocols, and blocks. Returns nothing if the gateway answers, or if gRPC fails too.
std::optional<GatewayFailure> find_gateway_failure(Gateway server);

class GatewayWatch {
 public:
  // REQUIRES: the server has answered, so its protocol is settled.
  explicit GatewayWatch(Gateway server);

  // Takes the outcome of the server's periodic probe. Once the gateway has failed, each probe has it checked again.
  void note_probe(bool has_succeeded);
  // The result of the last check.
  [[nodiscard]] std::optional<GatewayFailure> failure() const;

 private:
  void check_if_due();

  const Gateway server_;
  const bool had_gateway_;
  std::chrono::steady_clock::time_point next_check_;
  mutable std::mutex mutex_;  // guards the next two
  bool has_failed_ = false;
  std::optional<GatewayFailure> failure_;
  std::jthread thread_;
};

}  // namespace faultline::etcd
