// One URL of a running etcd, and the member that was last seen there. Private to adapters/etcd.
#pragma once

#include <faultline/etcd/probe.hpp>

#include "adapters/http/urls.hpp"

namespace faultline::etcd {

inline constexpr Duration probe_limit = std::chrono::seconds(2);

struct ClusterEndpoint {
  NodeName name;  // its member's, once that is known; host:port before
  http::Url url;
  Gateway gateway;
  MemberStatus status = {};
  bool is_learner = false;
  bool has_left = false;           // its member was properly removed
  std::int64_t quota = 0;          // see ask_quota()
  std::string silence = {};        // why it did not serve at the last refresh; empty if it did
  std::string access_remedy = {};  // not empty: it answers, and a certificate or a login keeps this client out
  std::string obstacle = {};       // see ClusterState::obstacles
  bool is_forwarded = false;       // it is a port of this machine that no member advertises
  std::vector<std::string> advertised = {};  // its member's client URLs when it last served

  // Asks who it is, and whether it serves. A learner passes without serving.
  Result<void> reach(Duration limit);
  // The error of reach(), with the likely remedy.
  [[nodiscard]] Error explain(const Error& error) const;
};

// Makes the endpoints of one run, which share their certificates and their login. It contacts nothing.
class EndpointFactory {
 public:
  explicit EndpointFactory(live::EndpointsOptions options);

  Result<ClusterEndpoint> make(const std::string& url);
  // Those that the user has named.
  Result<std::vector<ClusterEndpoint>> named();

 private:
  live::EndpointsOptions options_;
  std::shared_ptr<const Tls> tls_;
  std::shared_ptr<Login> login_;
};

}  // namespace faultline::etcd
