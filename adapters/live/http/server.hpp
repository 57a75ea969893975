// Server: what a client must know to connect to one HTTP server. One made of an address alone speaks plain HTTP.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include <faultline/live/certificates.hpp>
#include <faultline/live/network.hpp>
#include <faultline/result.hpp>

namespace faultline::http {

using live::Certificates;
class Tls;  // the certificates, loaded; see tls.hpp

// The error names the file and what is wrong with it.
Result<std::shared_ptr<const Tls>> make_tls(const Certificates& certificates);

struct Server {
  live::Endpoint endpoint;               // a name is looked up at each connection
  std::string host = {};                 // the name that its certificate must have; empty: the address
  std::shared_ptr<const Tls> tls = {};   // null: plain HTTP
  std::string_view grpc_remedy = {};     // the advice to give if the port speaks only gRPC
  bool speaks_http2 = false;             // which TLS then announces
  bool probes_idle_connections = false;  // by TCP keepalive, so that one that only reads notices a lost peer
};

}  // namespace faultline::http
