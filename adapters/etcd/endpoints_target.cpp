#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include <faultline/etcd/client.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/text.hpp>

#include <faultline/etcd/probe.hpp>

#include "adapters/http/urls.hpp"
#include "connection.hpp"
#include "member_comparison.hpp"

namespace faultline::etcd {
namespace {

constexpr Duration probe_limit = std::chrono::seconds(2);

struct Node {
  NodeName name;  // its member's, once that is known; host:port as given before
  http::Url url;
  Gateway gateway;  // its address is known once it is set up
};

// Of a node that does not answer: what it answers by the other scheme says what is wrong; nothing: that is not it.
std::optional<Error> other_scheme(const Node& node) {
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

Error unusable(const Node& node, const Error& error) {
  Error known = error;
  if (error.remedy.empty()) known = other_scheme(node).value_or(error);
  if (known.remedy.empty())
    known.remedy = node.gateway.allows_grpc()
                       ? "check that etcd 3.4 or later runs there"
                       : "check that etcd 3.4 or later runs there and serves its JSON gateway (--enable-grpc-gateway)";
  return Error::environment(fmt::format("node {} is not usable: {}", node.url.text, known.message), known.remedy);
}

// Through the first node that serves.
Result<Gateway> any_gateway(std::vector<Node>& nodes, Duration limit) {
  std::optional<Error> first;
  for (Node& node : nodes) {
    auto resolved = http::resolve(node.url.given);
    if (!resolved) return resolved.error();
    node.gateway.endpoint = std::move(resolved).value();
    const auto status = ask_whether_it_serves(node.gateway, limit);
    if (status) return node.gateway;
    if (!first) first = unusable(node, status.error());
  }
  return *first;
}

class EndpointsTarget final : public live::RunningTarget {
 public:
  EndpointsTarget(live::EndpointsOptions options, std::vector<Node> nodes)
      : RunningTarget(std::move(options)), nodes_(std::move(nodes)) {}

  Result<void> set_up() override {
    std::set<std::string> versions, protocols;
    for (Node& node : nodes_) {
      auto resolved = http::resolve(node.url.given);  // once: a client never looks up names
      if (!resolved) return resolved.error();
      node.gateway.endpoint = std::move(resolved).value();
      const auto version = ask_version(node.gateway, options_.ready_limit);
      if (!version) return unusable(node, version.error());
      auto status = ask_whether_it_serves(node.gateway, options_.ready_limit);
      if (!status) return unusable(node, status.error());
      if (status.value().version.empty()) status.value().version = version.value();
      versions.insert(version.value());
      protocols.insert(node.gateway.protocol->name());
      // Which some users may not ask for.
      const auto members = ask_members(node.gateway, options_.ready_limit);
      name_node(node, status.value(), members ? members.value() : std::vector<Member>());
    }
    description_["etcd"] = fmt::format("{}", fmt::join(versions, ", "));
    description_["protocol"] = fmt::format("{}", fmt::join(protocols, ", "));
    description_[live::replica_summary_key] = "not reached";
    is_up_ = true;
    return {};
  }
  std::vector<NodeName> nodes() const override {
    std::vector<NodeName> names;
    for (const Node& node : nodes_) names.push_back(node.name);
    return names;
  }
  std::vector<NodeName> primaries() override {
    std::vector<NodeName> leaders;
    for (const Node& node : nodes_) {
      const auto status = ask_status(node.gateway, probe_limit);
      if (status && status.value().believes_it_leads()) leaders.push_back(node.name);
    }
    return leaders;
  }
  // There is nothing of ours to heal; says who answers.
  Result<Value> heal_all() override {
    std::vector<Value> running, silent;
    for (const Node& node : nodes_) {
      (ask_status(node.gateway, probe_limit) ? running : silent).push_back(Value(node.name));
    }
    return Value::map({{Value("running"), Value::list(running)}, {Value("silent"), Value::list(silent)}});
  }

  std::unique_ptr<live::Client> open_client(boost::asio::any_io_executor executor, Process,
                                            const NodeName& name) override {
    return make_client(
        std::move(executor),
        {.node = name,
         .endpoint = node_called(name).gateway,
         .codec = {.reads = reads_of(options_.reads), .objects = options_.objects, .key_prefix = key_prefix_},
         .operation_timeout = options_.operation_timeout,
         .outside = outside_});
  }

  live::Endpoint client_endpoint(const NodeName& name) const override { return node_called(name).gateway.endpoint; }

  std::map<std::string, std::string> describe() const override {
    auto description = description_;
    description["network"] = "a cluster that was already running; no faults";
    description["reads"] = options_.reads;
    description["key prefix"] = key_prefix_;
    return description;
  }

  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    std::vector<ComparedMember> members;
    members.reserve(nodes_.size());
    for (const Node& node : nodes_) members.push_back({node.name, node.gateway});
    live::ReplicaReport report = compare_members(members, key_prefix_, !options_.skips_hashkv, is_stopping);
    description_[live::replica_summary_key] = std::move(report.summary);
    if (report.failure) events_.push_back(std::move(*report.failure));
    return {};
  }
  std::vector<SystemEvent> take_events(Instant now) override {
    for (SystemEvent& event : events_) event.time = now;
    return std::exchange(events_, {});
  }

  // Any node will do.
  Result<void> tear_down() override {
    if (!std::exchange(is_up_, false)) return {};
    std::string errors;
    for (const Node& node : nodes_) {
      const auto deleted = delete_keys(node.gateway, key_prefix_, options_.ready_limit);
      if (deleted) return {};
      errors += "\n  " + deleted.error().message;
    }
    return Error::environment(
        fmt::format("the keys of this run remain in the cluster, because no node could delete them:{}", errors),
        fmt::format("etcdctl del --prefix {}", key_prefix_));
  }

 private:
  Result<std::map<std::string, std::int64_t>> folders(const std::string& prefix) override {
    const auto gateway = any_gateway(nodes_, options_.ready_limit);
    return gateway ? ask_folders(gateway.value(), prefix, options_.ready_limit) : gateway.error();
  }
  Result<std::int64_t> remove_folder(const std::string& folder) override {
    const auto gateway = any_gateway(nodes_, options_.ready_limit);
    return gateway ? delete_keys(gateway.value(), folder, options_.ready_limit) : gateway.error();
  }

  const Node& node_called(const NodeName& name) const {
    const auto node = std::find_if(nodes_.begin(), nodes_.end(), [&](const Node& n) { return n.name == name; });
    FL_ASSERT(node != nodes_.end());
    return *node;
  }
  // As its member is called, unless another URL leads to the same one.
  void name_node(Node& node, const MemberStatus& status, const std::vector<Member>& members) {
    const auto member =
        std::find_if(members.begin(), members.end(), [&](const Member& m) { return m.id == status.member_id; });
    const std::string name = member == members.end() ? "" : escape_controls(clip(member->name, 60));
    const bool is_taken = std::any_of(nodes_.begin(), nodes_.end(), [&](const Node& n) { return n.name == name; });
    if (!name.empty() && !is_taken) node.name = name;
    description_["node " + node.name] =
        fmt::format("{}, member {:x}, etcd {}", node.url.text, status.member_id, status.version);
  }

  const std::shared_ptr<Outside> outside_ = std::make_shared<Outside>();
  std::vector<Node> nodes_;
  std::map<std::string, std::string> description_;
  std::vector<SystemEvent> events_;
  bool is_up_ = false;
};

Result<std::vector<Node>> nodes_of(const live::EndpointsOptions& options) {
  std::shared_ptr<const Tls> tls;
  std::shared_ptr<Login> login;
  if (!options.user.empty()) login = make_login(options.user, options.password);
  std::vector<Node> nodes;
  for (const std::string& text : options.urls) {
    auto parsed = http::parse_url(text, options.certificates.are_named());
    if (!parsed) return parsed.error();
    const http::Url& url = parsed.value();
    const bool is_known =
        std::any_of(nodes.begin(), nodes.end(), [&](const Node& n) { return n.url.given == url.given; });
    if (is_known) return http::bad_url(text, "it is listed twice");
    if (url.is_secure && !tls) {
      auto made = make_tls(options.certificates);
      if (!made) return made.error();
      tls = std::move(made).value();
    }
    Node node{.name = url.text, .url = url, .gateway = {}};
    node.gateway.host = url.given.host;
    node.gateway.login = login;
    node.gateway.protocol = std::make_shared<ProtocolChoice>(options.protocol, options.objects);
    if (url.is_secure) node.gateway.tls = tls;
    nodes.push_back(std::move(node));
  }
  if (nodes.empty()) return http::bad_url("", "there is none");
  return nodes;
}

}  // namespace

Result<std::unique_ptr<live::RunningTarget>> make_endpoints_target(live::EndpointsOptions options) {
  auto nodes = nodes_of(options);
  if (!nodes) return nodes.error();
  return std::unique_ptr<live::RunningTarget>(
      std::make_unique<EndpointsTarget>(std::move(options), std::move(nodes).value()));
}

}  // namespace faultline::etcd
