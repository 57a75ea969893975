#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <condition_variable>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include <faultline/etcd/client.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/text.hpp>

#include <faultline/etcd/probe.hpp>

#include "adapters/http/urls.hpp"
#include "connection.hpp"
#include "login.hpp"
#include "member_comparison.hpp"
#include "quota.hpp"
#include "releases/release.hpp"

namespace faultline::etcd {
namespace {

constexpr Duration probe_limit = std::chrono::seconds(2);

struct Node {
  NodeName name;  // its member's, once that is known; host:port as given before
  http::Url url;
  Gateway gateway;  // its address is known once it is set up
  bool is_learner = false;
  std::int64_t quota = 0;  // see ask_quota()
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
    for (Node& node : nodes_) {
      if (auto reached = reach(node); !reached) return reached;
    }
    std::ranges::copy_if(nodes_, std::back_inserter(learners_), &Node::is_learner);
    if (learners_.size() == nodes_.size())
      return Error::environment("--endpoints names only learners, which serve no writes", "add a voting member");
    for (Node& learner : learners_) identify_learner(learner);
    std::erase_if(nodes_, [](const Node& node) { return node.is_learner; });
    description_.merge(describe_versions(versions_));
    if (versions_.size() > 1)
      description_["note on the versions"] =
          "the members run different releases: " + escape_controls(description_["etcd"]);
    description_["protocol"] = fmt::format("{}", fmt::join(protocols_, ", "));
    description_[live::replica_summary_key] = "not reached";
    for (Node& node : nodes_) node.quota = ask_quota(node.gateway, probe_limit);
    if (auto has_space = check_all_space({}); !has_space) return has_space;
    description_["note on space"] = footprint();
    space_watch_ = std::jthread([this](const std::stop_token& stop) { watch_space(stop); });
    is_up_ = true;
    return {};
  }
  std::optional<Error> lost() const override {
    if (auto reason = gate_->stop_reason()) return reason;
    const auto& login = nodes_.front().gateway.login;
    return login ? login->rejection() : std::nullopt;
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
         .outside = outside_,
         .gate = gate_,
         .stops_when_full = true});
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
    for (const Node& learner : learners_) members.push_back({learner.name, learner.gateway, /*is_learner=*/true});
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
    space_watch_ = {};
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
  Result<void> reach(Node& node) {
    auto resolved = http::resolve(node.url.given);  // once: a client never looks up names
    if (!resolved) return resolved.error();
    node.gateway.endpoint = std::move(resolved).value();
    const auto version = ask_version(node.gateway, options_.ready_limit);
    auto status = version ? ask_whether_it_serves(node.gateway, options_.ready_limit) : version.error();
    if (version) versions_.insert(version.value());
    // A learner refuses the login as well as the read, so its status may be out of reach for now.
    node.is_learner = !status && status.error().message.ends_with("rpc not supported for learner");
    if (node.is_learner) return {};
    if (!status) return unusable(node, status.error());
    if (status.value().version.empty()) status.value().version = version.value();
    protocols_.insert(node.gateway.protocol->name());
    // Some users may not ask for the members.
    if (auto listed = ask_members(node.gateway, options_.ready_limit)) members_ = std::move(listed).value();
    name_node(node, status.value(), members_);
    return {};
  }

  void identify_learner(Node& learner) {
    if (const auto status = ask_status(learner.gateway, probe_limit)) {
      versions_.insert(status.value().version);
      name_node(learner, status.value(), members_);
    }
    description_["note on " + learner.name] =
        learner.name + " is a learner: it gets no clients, and its keys are compared at the end";
  }

  [[nodiscard]] std::string footprint() const {
    const bool has_leases = are_held(options_.objects) || options_.objects == Objects::revisions;
    const bool knows_quotas = std::ranges::count(nodes_, 0, &Node::quota) == 0;
    return fmt::format("the run creates {}revisions, which take space until your next compaction; {}",
                       has_leases ? "leases, which expire, and " : "",
                       knows_quotas ? "it stops when a database reaches 90 % of its quota"
                                    : "etcd does not report its quota, so check the free space yourself");
  }

  Result<void> check_all_space(const std::stop_token& stop) const {
    for (const Node& node : nodes_) {
      if (stop.stop_requested()) break;
      if (auto has_space = check_space(node.gateway, node.quota, probe_limit); !has_space) return has_space;
    }
    return {};
  }

  void watch_space(const std::stop_token& stop) {
    if (std::ranges::count(nodes_, 0, &Node::quota) == std::ssize(nodes_)) return;
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any wakeup;
    while (!wakeup.wait_for(lock, stop, std::chrono::milliseconds(500), [&] { return stop.stop_requested(); })) {
      if (const auto has_space = check_all_space(stop); !has_space) return gate_->stop(has_space.error());
    }
  }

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
  const std::shared_ptr<ClientGate> gate_ = std::make_shared<ClientGate>();
  std::vector<Node> nodes_, learners_;  // set_up() moves the learners out of `nodes_`
  std::vector<Member> members_;
  std::set<std::string> versions_, protocols_;
  std::map<std::string, std::string> description_;
  std::vector<SystemEvent> events_;
  bool is_up_ = false;
  std::jthread space_watch_;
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
