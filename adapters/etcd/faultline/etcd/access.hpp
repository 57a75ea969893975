// How a cluster lets its clients in: by TLS, with certificates of both sides, and by a user's name and password.
//
// A Gateway is all that a client must know of one node. One that is made of an address alone speaks plain HTTP and is nobody's user.
// Passwords and tokens stay in memory: nothing here is ever part of a message.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "adapters/http/server.hpp"

namespace faultline::etcd {

using http::Certificates;
using http::make_tls;
using http::Tls;
class Login;  // a user's token, see login.hpp

// For all clients of a run, which share its token.
std::shared_ptr<Login> make_login(std::string user, std::string password);

struct Gateway : http::Server {
  Gateway(live::Endpoint address = {})  // NOLINT: implicit by design
      : Server{.endpoint = std::move(address),
               .grpc_remedy =
                   "name the URLs of etcd's --listen-client-http-urls in --endpoints: there is its JSON gateway"} {}

  std::shared_ptr<Login> login;  // null: no user
};

}  // namespace faultline::etcd
