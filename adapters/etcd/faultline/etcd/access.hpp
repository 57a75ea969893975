// How a cluster lets its clients in: by TLS, with certificates of both sides, and by a user's name and password.
//
// A Gateway is all that a client must know of one node. One that is made of an address alone speaks plain HTTP and is nobody's user.
// Passwords and tokens stay in memory: nothing here is ever part of a message.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include <faultline/live/certificates.hpp>
#include <faultline/live/network.hpp>
#include <faultline/result.hpp>

namespace faultline::etcd {

using live::Certificates;
class Tls;    // the same, read; see tls.hpp
class Login;  // a user's token, see login.hpp

// The error names the file and what is wrong with it.
Result<std::shared_ptr<const Tls>> make_tls(const Certificates& certificates);
// For all clients of a run, which share its token.
std::shared_ptr<Login> make_login(std::string user, std::string password);

struct Gateway {
  Gateway() = default;
  Gateway(live::Endpoint address) : endpoint(std::move(address)) {}  // NOLINT: implicit by design

  live::Endpoint endpoint;         // a numeric address
  std::string host;                // as its URL names it: what the certificate must be for; empty: the address
  std::shared_ptr<const Tls> tls;  // null: plain HTTP
  std::shared_ptr<Login> login;    // null: no user
};

}  // namespace faultline::etcd
