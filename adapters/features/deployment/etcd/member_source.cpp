#include "member_source.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "adapters/etcd/connection.hpp"
#include "adapters/etcd/quota.hpp"
#include "peer_metrics.hpp"

namespace faultline::etcd {
namespace {

// Of a node that does not answer: what it answers by the other scheme says what is wrong; nothing: that is not it.
std::optional<Error> other_scheme(const http::Url& url, Gateway other) {
  const auto tls = make_tls({});
  if (!url.is_secure && !tls) return std::nullopt;
  other.tls = url.is_secure ? nullptr : tls.value();
  const Exchange tried = http::exchange_once(other, get("/version", other), probe_limit);
  const bool has_reply = tried.end == Exchange::End::replied;
  if (url.is_secure && has_reply && tried.reply.status == 200)
    return Error::environment("the server does not use TLS", "write http:// in --endpoints");
  // Whoever shows a certificate, or wants to see one, speaks it.
  if (!url.is_secure && (has_reply || tried.is_about_certificates))
    return Error::environment("it speaks TLS", "write https:// in --endpoints, with --cacert, --cert and --key");
  return std::nullopt;
}

// Only the listener for peers serves this path. The error: there was no reply.
Result<bool> is_peer_port(const Gateway& gateway) {
  const auto reply = call(gateway, get("/raft/probing", gateway), probe_limit);
  if (!reply) return reply.error();
  return reply.value().status == 200 && reply.value().body.starts_with(R"({"OK":)");
}

Error only_gateway_fails(const GatewayFailure& failure) {
  return Error::environment(fmt::format("only the JSON gateway fails, and gRPC answers ({})", failure.error),
                            "remove --protocol json");
}

std::string id_text(std::uint64_t id) { return id == 0 ? "" : fmt::format("{:x}", id); }

members::ListedMember as_listed(const Member& member) {
  return {.id = id_text(member.id),
          .name = escape_controls(clip(member.name, 60)),
          .addresses = member.client_urls,
          .peer_addresses = member.peer_urls,
          .is_learner = member.is_learner,
          .has_started = !member.name.empty(),
          .number = member.id};
}

}  // namespace

EtcdMembers::EtcdMembers(live::EndpointsOptions options)
    : MemberSource({.answers_prove_service = true}),
      options_(std::move(options)),
      login_(options_.user.empty() ? nullptr : make_login(options_.user, options_.password, options_.read_password)) {}

Result<http::Url> EtcdMembers::url_of(const std::string& listed) const {
  return http::parse_url(listed, options_.certificates.are_named());
}

Result<EtcdMembers::Server> EtcdMembers::open(const http::Url& url) {
  const std::scoped_lock lock(mutex_);
  if (url.is_secure && !tls_) {
    auto made = make_tls(options_.certificates);
    if (!made) return made.error();
    tls_ = std::move(made).value();
  }
  Gateway gateway = url.given;
  gateway.login = login_;
  gateway.key_prefix = options_.folder_of_runs();
  gateway.protocol = std::make_shared<ProtocolChoice>(options_.protocol, options_.objects);
  if (url.is_secure) gateway.tls = tls_;
  return servers_.try_emplace(members::url_text(url), Server{gateway}).first->second;
}

EtcdMembers::Server EtcdMembers::server_at(const http::Url& url) const {
  const std::scoped_lock lock(mutex_);
  return servers_.at(members::url_text(url));
}

std::optional<GatewayFailure> EtcdMembers::gateway_failure_at(const http::Url& url) const {
  const std::scoped_lock lock(mutex_);
  const auto watch = gateway_watches_.find(members::url_text(url));
  return watch == gateway_watches_.end() ? std::nullopt : watch->second.failure();
}

void EtcdMembers::note_probe(const http::Url& url, bool has_succeeded) {
  const std::scoped_lock lock(mutex_);
  const auto watch = gateway_watches_.find(members::url_text(url));
  if (watch != gateway_watches_.end()) watch->second.note_probe(has_succeeded);
}

std::optional<Error> EtcdMembers::gateway_obstacle_at(const http::Url& url) const {
  const auto failure = gateway_failure_at(url);
  if (!failure || gateway_at(url).allows_grpc()) return std::nullopt;
  if (!ask_whether_it_serves(gateway_at(url).speaking(/*grpc=*/true), probe_limit)) return std::nullopt;
  return only_gateway_fails(*failure);
}

std::set<std::string> EtcdMembers::releases() const {
  const std::scoped_lock lock(mutex_);
  return releases_;
}

Result<std::vector<members::MemberEndpoint>> EtcdMembers::named() {
  std::vector<members::MemberEndpoint> endpoints;
  for (const std::string& text : options_.urls) {
    const auto url = url_of(text);
    const auto opened = url ? open(url.value()) : url.error();
    if (!opened) return opened.error();
    const auto is_same = [&](const members::MemberEndpoint& other) { return other.url.given == url.value().given; };
    if (std::ranges::any_of(endpoints, is_same)) return http::bad_url(text, "it is listed twice");
    endpoints.push_back({url.value(), url.value().text});
  }
  if (endpoints.empty()) return http::bad_url("", "there is none");
  return endpoints;
}

Error EtcdMembers::explain(const http::Url& url, const Error& error) const {
  const Gateway gateway = gateway_at(url);
  Error known = error;
  if (const auto is_for_peers = error.remedy.empty() ? is_peer_port(gateway) : false;
      is_for_peers && is_for_peers.value())
    known = Error::environment("that is etcd's peer port", "name its client port, which is usually 2379");
  if (known.remedy.empty() && !gateway.allows_grpc()) {
    const auto failure = find_gateway_failure(gateway);
    if (failure && failure->is_relay_error) known = only_gateway_fails(*failure);
  }
  if (known.remedy.empty()) known = other_scheme(url, gateway).value_or(error);
  if (known.remedy.empty())
    known.remedy = gateway.allows_grpc()
                       ? "check that etcd 3.4 or later runs there"
                       : "check that etcd 3.4 or later runs there and serves its JSON gateway (--enable-grpc-gateway)";
  return Error::environment(fmt::format("node {} is not usable: {}", url.text, known.message), known.remedy);
}

Result<members::MemberReport> EtcdMembers::reach(const http::Url& url, Duration limit) {
  auto opened = open(url);
  if (!opened) return opened.error();
  Server& server = opened.value();
  const auto version = server.version.empty() ? ask_version(server.gateway, limit) : server.version;
  auto answer = version ? ask_whether_it_serves(server.gateway, limit) : version.error();
  if (!answer && !answer.error().message.ends_with("rpc not supported for learner")) return answer.error();
  const bool is_learner = !answer;
  // A learner refuses the login as well as the read, so its status is out of reach until a voter has given a token.
  if (is_learner) answer = ask_status(server.gateway, probe_limit);
  const MemberStatus status = answer ? answer.value() : MemberStatus();
  server.version = status.version.empty() ? version.value() : status.version;
  if (!server.quota && !is_learner) server.quota = ask_quota(server.gateway, probe_limit);

  const std::scoped_lock lock(mutex_);
  servers_[members::url_text(url)] = server;
  gateway_watches_.try_emplace(members::url_text(url), server.gateway);
  releases_.insert(server.version);
  return members::MemberReport{.status = {.role = status.believes_it_leads() ? "leader" : "follower"},
                               .id = id_text(status.member_id),
                               .release = escape_controls(clip(server.version, 40)),
                               .cluster = id_text(status.cluster_id),
                               .knows_voters = true,
                               .is_learner = is_learner,
                               .database_bytes = status.database_bytes};
}

Result<members::MemberReport> EtcdMembers::ask(const http::Url& url) {
  auto report = reach(url, probe_limit);
  note_probe(url, report.ok());
  if (auto obstacle = report ? std::nullopt : gateway_obstacle_at(url)) return *obstacle;
  // A pod's name disappears with the pod, so the remedy for an unknown host would hide that the member is down.
  if (!report && report.error().message.find("cannot look up") != std::string::npos)
    return Error::environment(report.error().message);
  if (!report || report.value().is_learner) return report;
  // Some users may not ask for the members, and a grpc-proxy lists itself without an id.
  auto listed = ask_members(gateway_at(url), probe_limit);
  if (listed && listed.value().front().id == 0) listed = Error::environment("a proxy hides them");
  if (listed) {
    std::ranges::transform(listed.value(), std::back_inserter(report.value().members), as_listed);
  } else {
    report.value().why_no_list = listed.error().message;
  }
  return report;
}

bool EtcdMembers::responds(const http::Url& url, const std::string&) {
  return ask_version(gateway_at(url), probe_limit).ok();
}

live::ClusterLacks EtcdMembers::lacks(const members::MemberReport& newest, bool) const {
  if (!newest.members.empty()) return {};
  return {.members = "the members could not be listed: " + newest.why_no_list};
}

// It sends no certificate and no login there. Over TLS, only a plain reply or a client port shows a mistake.
members::PeerAnswer EtcdMembers::ask_peer(const http::Url& url) {
  using Kind = members::PeerAnswer::Kind;
  if (members::PeerAnswer connected = MemberSource::ask_peer(url); connected.kind != Kind::listens) return connected;
  const auto is_for_peers = is_peer_port(url.given);
  if (is_for_peers && is_for_peers.value())
    return url.is_secure ? members::PeerAnswer{Kind::absent, "that port does not use TLS"} : members::PeerAnswer();
  if (!url.is_secure && !is_for_peers) return {Kind::unreachable, is_for_peers.error().message};
  const std::scoped_lock lock(mutex_);
  const bool is_for_clients = servers_.contains(members::url_text(url));
  if (url.is_secure && !is_for_clients) return {};
  return {Kind::absent, "that is no peer port of etcd"};
}

std::optional<members::ActivePeers> EtcdMembers::ask_active_peers(const http::Url& url, const std::string& id) {
  const Gateway gateway = gateway_at(url);
  const auto metrics = call(gateway, get("/metrics", gateway), probe_limit);
  if (!metrics || metrics.value().status != 200) return std::nullopt;
  return active_peers_in(metrics.value().body, id);
}

}  // namespace faultline::etcd
