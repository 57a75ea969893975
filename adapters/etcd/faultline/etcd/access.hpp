// How a cluster lets its clients in: by TLS, with certificates of both sides, and by a user's name and password.
//
// A Gateway is all that a client must know of one node. One that is made of an address alone speaks plain HTTP and is nobody's user.
// Passwords and tokens stay in memory: nothing here is ever part of a message.
#pragma once

#include <atomic>
#include <faultline/live/access.hpp>
#include <memory>
#include <string>
#include <utility>

#include "adapters/live/http/server.hpp"

namespace faultline::etcd {

using http::Certificates;
using http::make_tls;
using http::Tls;
class Login;  // a user's token, see login.hpp

// For all clients of a run, which share its token. For `read_password`, see live::EndpointsOptions.
std::shared_ptr<Login> make_login(std::string user, std::string password,
                                  std::function<std::string()> read_password = {});

// gRPC or the JSON gateway, for all clients of a node or cluster. Unless the user has chosen, the first protocol that etcd
// answers in is kept. Watches prefer gRPC, which can send requests on an open stream and lets the server see a slow reader.
class ProtocolChoice {
 public:
  ProtocolChoice(live::Protocol asked, Objects objects)
      : asked_(asked), known_(asked), prefers_grpc_(objects == Objects::revisions) {}

  [[nodiscard]] bool allows_grpc() const { return asked_ != live::Protocol::json; }
  [[nodiscard]] bool is_settled() const { return known_ != live::Protocol::automatic; }
  [[nodiscard]] bool is_grpc() const { return is_settled() ? known_ == live::Protocol::grpc : prefers_grpc_; }
  [[nodiscard]] const char* name() const { return is_grpc() ? "gRPC" : "JSON gateway"; }
  void settle(bool on_grpc) { known_ = on_grpc ? live::Protocol::grpc : live::Protocol::json; }
  // Records that a request through the JSON gateway got no answer from etcd. GatewayWatch then looks for the reason.
  void suspect_gateway() { is_gateway_suspect_ = true; }
  [[nodiscard]] bool take_suspicion() { return is_gateway_suspect_.exchange(false); }

 private:
  const live::Protocol asked_;
  std::atomic<live::Protocol> known_;
  const bool prefers_grpc_;
  std::atomic<bool> is_gateway_suspect_ = false;
};

struct Gateway : http::Server {
  Gateway(live::Endpoint address = {})  // NOLINT: implicit by design
      : Server{.endpoint = std::move(address),
               .grpc_remedy = "remove --protocol json, or name the URLs of etcd's --listen-client-http-urls"} {}

  // The same node, spoken to in this protocol alone.
  [[nodiscard]] Gateway speaking(bool grpc) const {
    Gateway copy = *this;
    copy.protocol =
        std::make_shared<ProtocolChoice>(grpc ? live::Protocol::grpc : live::Protocol::json, Objects::values);
    return copy;
  }
  [[nodiscard]] bool is_grpc() const { return protocol && protocol->is_grpc(); }
  [[nodiscard]] bool allows_grpc() const { return protocol && protocol->allows_grpc(); }

  std::shared_ptr<Login> login;              // null: no user
  std::shared_ptr<Login> administrator;      // for what only root may ask; null: `login` asks that too
  std::shared_ptr<ProtocolChoice> protocol;  // null: JSON
  std::string key_prefix = "faultline/";     // of the keys that the user may touch
};

}  // namespace faultline::etcd
