// EtcdMembers: the URLs of a running etcd, and what the servers there say about themselves and their members. Private to
// adapters/etcd. Any thread; all URLs share their certificates and their login.
#pragma once

#include <mutex>

#include <faultline/etcd/probe.hpp>

#include "adapters/features/deployment/members/member_view.hpp"
#include "gateway_watch.hpp"

namespace faultline::etcd {

inline constexpr Duration probe_limit = std::chrono::seconds(2);

class EtcdMembers final : public members::MemberSource {
 public:
  explicit EtcdMembers(live::EndpointsOptions options);

  // Those that the user has named. It contacts nothing.
  Result<std::vector<members::MemberEndpoint>> named();
  // REQUIRES: the URL is one of named(), or was asked.
  [[nodiscard]] Gateway gateway_at(const http::Url& url) const { return server_at(url).gateway; }
  // See ask_quota(). It is zero until the server has answered.
  [[nodiscard]] std::int64_t quota_at(const http::Url& url) const { return server_at(url).quota.value_or(0); }
  // Asks who it is, and whether it serves. A learner passes without serving.
  Result<members::MemberReport> reach(const http::Url& url, Duration limit);
  // The error of reach(), with the likely remedy.
  [[nodiscard]] Error explain(const http::Url& url, const Error& error) const;
  // Returns nothing unless the server answers by gRPC alone. It contacts nothing.
  [[nodiscard]] std::optional<GatewayFailure> gateway_failure_at(const http::Url& url) const;
  // All that were seen.
  [[nodiscard]] std::set<std::string> releases() const;

  Result<members::MemberReport> ask(const http::Url& url) override;
  bool responds(const http::Url& url, const std::string& silence) override;
  [[nodiscard]] Result<http::Url> url_of(const std::string& listed) const override;
  [[nodiscard]] live::ClusterLacks lacks(const members::MemberReport& newest, bool has_ids) const override;
  members::PeerAnswer ask_peer(const http::Url& url) override;
  std::optional<members::ActivePeers> ask_active_peers(const http::Url& url, const std::string& id) override;

 private:
  struct Server {
    Gateway gateway;
    std::string version = {};
    std::optional<std::int64_t> quota = {};
  };

  Result<Server> open(const http::Url& url);
  void note_probe(const http::Url& url, bool has_succeeded);
  // The error to report if the member serves, and only --protocol json keeps the clients from it.
  [[nodiscard]] std::optional<Error> gateway_obstacle_at(const http::Url& url) const;
  [[nodiscard]] Server server_at(const http::Url& url) const;

  const live::EndpointsOptions options_;
  const std::shared_ptr<Login> login_;
  mutable std::mutex mutex_;  // guards the next four
  std::shared_ptr<const Tls> tls_;
  std::map<std::string, Server> servers_;  // by URL
  std::set<std::string> releases_;
  std::map<std::string, GatewayWatch> gateway_watches_;  // by URL, for the servers that have answered
};

}  // namespace faultline::etcd
