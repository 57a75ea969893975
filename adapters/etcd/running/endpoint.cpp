#include "endpoint.hpp"

#include <fmt/format.h>

#include "adapters/etcd/connection.hpp"

namespace faultline::etcd {
namespace {

// Of a node that does not answer: what it answers by the other scheme says what is wrong; nothing: that is not it.
std::optional<Error> other_scheme(const ClusterEndpoint& node) {
  const auto tls = make_tls({});
  if (!node.url.is_secure && !tls) return std::nullopt;
  Gateway other = node.gateway;
  other.tls = node.url.is_secure ? nullptr : tls.value();
  const Exchange tried = http::exchange_once(other, get("/version", other), probe_limit);
  const bool has_reply = tried.end == Exchange::End::replied;
  if (node.url.is_secure && has_reply && tried.reply.status == 200)
    return Error::environment("the server does not use TLS", "write http:// in --endpoints");
  // Whoever shows a certificate, or wants to see one, speaks it.
  if (!node.url.is_secure && (has_reply || tried.is_about_certificates))
    return Error::environment("it speaks TLS", "write https:// in --endpoints, with --cacert, --cert and --key");
  return std::nullopt;
}

// Only the listener for peers serves this path.
bool is_peer_port(const Gateway& gateway) {
  const auto reply = call(gateway, get("/raft/probing", gateway), probe_limit);
  return reply && reply.value().status == 200 && reply.value().body.starts_with(R"({"OK":)");
}

}  // namespace

Error ClusterEndpoint::explain(const Error& error) const {
  Error known = error;
  if (error.remedy.empty() && is_peer_port(gateway))
    known = Error::environment("that is etcd's peer port", "name its client port, which is usually 2379");
  if (known.remedy.empty()) known = other_scheme(*this).value_or(error);
  if (known.remedy.empty())
    known.remedy = gateway.allows_grpc()
                       ? "check that etcd 3.4 or later runs there"
                       : "check that etcd 3.4 or later runs there and serves its JSON gateway (--enable-grpc-gateway)";
  return Error::environment(fmt::format("node {} is not usable: {}", url.text, known.message), known.remedy);
}

Result<void> ClusterEndpoint::reach(Duration limit) {
  const auto version = status.version.empty() ? ask_version(gateway, limit) : status.version;
  auto answer = version ? ask_whether_it_serves(gateway, limit) : version.error();
  if (!answer && !answer.error().message.ends_with("rpc not supported for learner")) return answer.error();
  is_learner = !answer;
  // A learner refuses the login as well as the read, so its status is out of reach until a voter has given a token.
  if (is_learner) answer = ask_status(gateway, probe_limit);
  if (answer) status = answer.value();
  if (status.version.empty()) status.version = version.value();
  return {};
}

EndpointFactory::EndpointFactory(live::EndpointsOptions options) : options_(std::move(options)) {
  if (!options_.user.empty()) login_ = make_login(options_.user, options_.password);
}

Result<ClusterEndpoint> EndpointFactory::make(const std::string& url) {
  const auto parsed = http::parse_url(url, options_.certificates.are_named());
  if (!parsed) return parsed.error();
  if (parsed.value().is_secure && !tls_) {
    auto made = make_tls(options_.certificates);
    if (!made) return made.error();
    tls_ = std::move(made).value();
  }
  ClusterEndpoint endpoint{.name = parsed.value().text, .url = parsed.value(), .gateway = parsed.value().given};
  endpoint.gateway.login = login_;
  endpoint.gateway.protocol = std::make_shared<ProtocolChoice>(options_.protocol, options_.objects);
  if (endpoint.url.is_secure) endpoint.gateway.tls = tls_;
  return endpoint;
}

Result<std::vector<ClusterEndpoint>> EndpointFactory::named() {
  std::vector<ClusterEndpoint> endpoints;
  for (const std::string& url : options_.urls) {
    auto made = make(url);
    if (!made) return made.error();
    const auto is_same = [&](const ClusterEndpoint& other) { return other.url.given == made.value().url.given; };
    if (std::ranges::any_of(endpoints, is_same)) return http::bad_url(url, "it is listed twice");
    endpoints.push_back(std::move(made).value());
  }
  if (endpoints.empty()) return http::bad_url("", "there is none");
  return endpoints;
}

}  // namespace faultline::etcd
