// The target behind --endpoints. One thread follows the members, and another watches their space.
#include <faultline/etcd/client.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapters/live/repeating.hpp"
#include "cluster_view.hpp"
#include "login.hpp"
#include "member_comparison.hpp"
#include "member_identity.hpp"
#include "quota.hpp"
#include "releases/release.hpp"
#include "side_keys.hpp"

namespace faultline::etcd {
namespace {

// Returns the endpoint for the clients of each node: its own, or while its member is removed, the voter with the fewest.
std::vector<std::size_t> reassigned(std::vector<std::size_t> places, const std::vector<std::size_t>& homes,
                                    const std::vector<ClusterEndpoint>& all) {
  const auto is_voter = [&](std::size_t place) { return !all[place].has_left && !all[place].is_learner; };
  const auto load = [&](std::size_t place) { return std::ranges::count(places, place); };
  for (std::size_t node = 0; node < places.size(); ++node) {
    if (is_voter(homes[node])) {
      places[node] = homes[node];
      continue;
    }
    for (std::size_t other = 0; other < all.size(); ++other) {
      const bool is_better = !is_voter(places[node]) || load(other) + 1 < load(places[node]);
      if (is_voter(other) && is_better) places[node] = other;
    }
  }
  return places;
}

class EndpointsTarget final : public live::RunningTarget {
 public:
  EndpointsTarget(live::EndpointsOptions options, ClusterView view) : RunningTarget(std::move(options)) {
    begin_with(std::move(view));
  }

  Result<void> set_up() override {
    ClusterView cluster = *view();
    if (auto connected = cluster.connect(options_.ready_limit); !connected) return connected;
    begin_with(std::move(cluster));
    if (auto has_space = check_all_space(); !has_space) return has_space;
    space_watch_ = live::repeat_every(std::chrono::milliseconds(500), [this] {
      if (const auto has_space = knows_a_quota() ? check_all_space() : Result<void>(); !has_space)
        gate_->stop(has_space.error());
    });
    member_watch_ = live::repeat_every(std::chrono::seconds(1), [this] { refresh(); });
    is_up_ = true;
    return {};
  }

  std::optional<Error> lost() const override {
    if (auto reason = gate_->stop_reason()) return reason;
    const auto login = view()->endpoints().front().gateway.login;
    return login ? login->rejection() : std::nullopt;
  }

  std::vector<NodeName> nodes() const override { return nodes_; }

  std::vector<NodeName> primaries() override {
    std::vector<NodeName> leaders;
    for (const NodeName& node : nodes_) {
      const auto status = ask_status(endpoint_of(node).gateway, probe_limit);
      if (status && status.value().believes_it_leads()) leaders.push_back(node);
    }
    return leaders;
  }

  // There is nothing of ours to heal; says who answers.
  Result<Value> heal_all() override {
    std::vector<Value> running, silent;
    for (const NodeName& node : nodes_)
      (ask_status(endpoint_of(node).gateway, probe_limit) ? running : silent).emplace_back(node);
    return Value::map({{Value("running"), Value::list(running)}, {Value("silent"), Value::list(silent)}});
  }

  std::unique_ptr<live::Client> open_client(boost::asio::any_io_executor executor, Process,
                                            const NodeName& name) override {
    const auto route = [this, name] {
      const ClusterEndpoint endpoint = endpoint_of(name);
      return std::pair(endpoint.name, endpoint.gateway);
    };
    return make_client(
        std::move(executor),
        {.node = name,
         .endpoint = endpoint_of(name).gateway,
         .codec = {.reads = reads_of(options_.reads), .objects = options_.objects, .key_prefix = key_prefix_},
         .operation_timeout = options_.operation_timeout,
         .outside = outside_,
         .gate = gate_,
         .stops_when_full = true,
         .route = route});
  }

  live::Endpoint client_endpoint(const NodeName& name) const override { return endpoint_of(name).gateway.endpoint; }

  std::map<std::string, std::string> describe() const override {
    std::map<std::string, std::string> facts{
        {"network", "a cluster that was already running"}, {"reads", options_.reads}, {"key prefix", key_prefix_}};
    const auto cluster = view();
    std::set<std::string> protocols, releases;
    for (const ClusterEndpoint& one : cluster->endpoints()) {
      if (one.status.version.empty()) return facts;
      if (!one.has_left) releases.insert(one.status.version);
      protocols.insert(one.gateway.protocol->name());
      facts["node " + one.name] =
          fmt::format("{}, member {:x}, etcd {}", one.url.text, one.status.member_id, one.status.version);
      if (one.is_learner)
        facts["note on " + one.name] =
            one.name + " is a learner: it gets no clients, and its keys are compared at the end";
    }
    facts["protocol"] = fmt::format("{}", fmt::join(protocols, ", "));
    facts[live::replica_summary_key] = final_summary_;
    facts["note on space"] = footprint();
    if (!cluster->changes().empty()) facts[live::identity_change_key] = cluster->changes();
    const std::scoped_lock lock(mutex_);
    facts.merge(describe_versions(versions_));
    if (releases.size() > 1)
      facts["note on the versions"] = "the members run different releases: " + escape_controls(facts["etcd"]);
    return facts;
  }

  Result<std::vector<live::RunningMember>> healthy_members() override { return refresh()->healthy_members(); }

  std::vector<NodeName> departed() const override {
    std::vector<NodeName> names = nodes_;
    std::erase_if(names, [this](const NodeName& node) { return !endpoint_of(node).has_left; });
    return names;
  }

  std::vector<live::Unexamined> unexamined() const override {
    std::vector<live::Unexamined> gaps = view()->unexamined();
    const std::scoped_lock lock(mutex_);
    for (const auto& [part, why] : comparison_.left_out) {
      // What the cluster does not offer to this user is listed, and changes no exit code.
      const bool is_denied = why.ends_with("permission denied");
      const bool has_hash_failed = part == "HashKV" && !is_denied && !why.ends_with("does not serve this request");
      std::string remedy;
      if (part == "HashKV" && is_denied) remedy = "; only a user with the root role can compare all keys";
      if (has_hash_failed) remedy = "; --skip-hashkv leaves it out";
      gaps.push_back({"the comparison of " + part, why + remedy,
                      options_.follows_members && (part == "revisions" || has_hash_failed)});
    }
    if (options_.skips_hashkv)
      gaps.push_back({"the comparison of HashKV", "--skip-hashkv leaves out the keys of other clients"});
    return gaps;
  }

  live::ClusterState state() const override { return view()->state(); }

  Result<bool> is_member_at(const live::RunningMember& member, const live::Endpoint& address) override {
    for (const ClusterEndpoint& known : view()->distinct_members()) {
      if (known.url.given == live::Endpoint{member.host, member.port})
        return is_same_member(known, address, side_prefix_);
    }
    return Error::environment("the member has moved meanwhile");
  }

  bool compare_data(const std::string& moment, const std::function<bool()>& is_stopping) override {
    const auto cluster = refresh();
    if (cluster->split() || have_members_differed_) return false;
    std::vector<ComparedMember> members;
    for (const ClusterEndpoint& one : cluster->distinct_members())
      members.push_back({one.name, one.gateway, one.is_learner});
    std::ranges::stable_sort(members, {}, &ComparedMember::is_learner);
    live::ReplicaReport report = compare_members(members, key_prefix_, !options_.skips_hashkv, is_stopping, {}, moment);
    if (members.size() < 2 && !cluster->unexamined().empty()) report.summary = "none, as only one member was reached";
    have_members_differed_ = report.failure.has_value();
    const std::scoped_lock lock(mutex_);
    comparison_ = std::move(report);
    return !have_members_differed_;
  }

  // The lock's folder is named like that of a run, so remove_left_keys() removes it once it has stopped changing.
  Result<live::KeyPlan> plan_keys() override {
    has_side_keys_ = true;
    return live::KeyPlan{.prefix = once_prefix_, .most_kept = 5000, .lock = "faultline/striking/lock"};
  }

  std::unique_ptr<live::KeyClient> open_keys(const NodeName& node) override {
    return make_key_client([this, node] { return endpoint_of(node).gateway; }, gate_, once_prefix_);
  }

  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    member_watch_ = {};
    compare_data("At the end of the run", is_stopping);
    if (!view()->split()) final_summary_ = comparison_.summary;
    return {};
  }

  std::vector<SystemEvent> take_events(Instant now) override {
    std::optional<SystemEvent> event = take_difference();
    if (!event && view()->split() && !std::exchange(has_reported_split_, true)) event = view()->split();
    if (!event) return {};
    event->time = now;
    return {*event};
  }

  // Any node of each cluster will do.
  Result<void> tear_down() override {
    member_watch_.request_stop();
    space_watch_ = {};
    member_watch_ = {};
    if (!std::exchange(is_up_, false)) return {};
    std::set<std::uint64_t> cleaned;
    std::map<std::uint64_t, std::string> errors;
    for (const auto cluster = view(); const ClusterEndpoint& one : cluster->endpoints()) {
      const std::uint64_t id = one.status.cluster_id;
      if (one.is_learner || one.has_left || cleaned.contains(id)) continue;
      if (const auto deleted = delete_own_keys(one.gateway)) {
        cleaned.insert(id);
        errors.erase(id);
      } else {
        errors[id] += "\n  " + deleted.error().message;
      }
    }
    if (errors.empty()) return {};
    return Error::environment(
        "the keys of this run remain in the cluster, because no node could delete them:" + errors.begin()->second,
        "etcdctl del --prefix " + key_prefix_ + (has_side_keys_ ? "; etcdctl del --prefix " + side_prefix_ : ""));
  }

 private:
  [[nodiscard]] std::shared_ptr<const ClusterView> view() const {
    const std::scoped_lock lock(mutex_);
    return view_;
  }
  [[nodiscard]] std::size_t place_of(const NodeName& node) const {
    const std::scoped_lock lock(mutex_);
    return places_.at(static_cast<std::size_t>(std::ranges::find(nodes_, node) - nodes_.begin()));
  }
  [[nodiscard]] ClusterEndpoint endpoint_of(const NodeName& node) const {
    const std::size_t place = place_of(node);
    return view()->endpoints()[place];
  }
  [[nodiscard]] bool has_leases() const { return are_held(options_.objects) || options_.objects == Objects::revisions; }

  void begin_with(ClusterView cluster) {
    nodes_.clear();
    places_.clear();
    for (std::size_t place = 0; place < cluster.endpoints().size(); ++place) {
      if (cluster.endpoints()[place].is_learner) continue;
      nodes_.push_back(cluster.endpoints()[place].name);
      places_.push_back(place);
    }
    homes_ = places_;
    publish(std::move(cluster));
  }

  void publish(ClusterView cluster) {
    const std::scoped_lock lock(mutex_);
    view_ = std::make_shared<const ClusterView>(std::move(cluster));
    for (const ClusterEndpoint& one : view_->endpoints()) {
      if (!one.status.version.empty()) versions_.insert(one.status.version);
    }
    places_ = reassigned(places_, homes_, view_->endpoints());
  }

  std::optional<SystemEvent> take_difference() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(comparison_.failure, std::nullopt);
  }

  Result<std::int64_t> delete_own_keys(const Gateway& gateway) const {
    auto deleted = delete_keys(gateway, key_prefix_, options_.ready_limit);
    return deleted && has_side_keys_ ? delete_keys(gateway, side_prefix_, options_.ready_limit) : deleted;
  }

  std::shared_ptr<const ClusterView> refresh() {
    const std::scoped_lock lock(refreshing_);
    ClusterView cluster = *view();
    if (!lost()) cluster.refresh();
    publish(std::move(cluster));
    return view();
  }

  [[nodiscard]] bool knows_quota_of(const NodeName& node) const { return endpoint_of(node).quota > 0; }
  [[nodiscard]] bool knows_a_quota() const {
    return std::ranges::any_of(nodes_, std::bind_front(&EndpointsTarget::knows_quota_of, this));
  }

  [[nodiscard]] std::string footprint() const {
    const bool knows_quotas = std::ranges::all_of(nodes_, std::bind_front(&EndpointsTarget::knows_quota_of, this));
    return fmt::format("the run creates {}revisions, which take space until your next compaction; {}",
                       has_leases() ? "leases, which expire, and " : "",
                       knows_quotas ? "it stops when a database reaches 90 % of its quota"
                                    : "etcd does not report its quota, so check the free space yourself");
  }

  Result<void> check_all_space() const {
    for (const ClusterEndpoint& one : view()->distinct_members()) {
      if (one.is_learner) continue;
      if (auto has_space = check_space(one.gateway, one.quota, probe_limit); !has_space) return has_space;
    }
    return {};
  }

  // That of the first node that serves.
  Result<Gateway> any_gateway() const {
    std::vector<Error> errors;
    for (const auto cluster = view(); const ClusterEndpoint& one : cluster->endpoints()) {
      const auto status = ask_whether_it_serves(one.gateway, options_.ready_limit);
      if (status) return one.gateway;
      errors.push_back(one.explain(status.error()));
    }
    return errors.front();
  }

  Result<std::map<std::string, std::int64_t>> folders(const std::string& prefix) override {
    const auto gateway = any_gateway();
    return gateway ? ask_folders(gateway.value(), prefix, options_.ready_limit) : gateway.error();
  }

  Result<std::int64_t> remove_folder(const std::string& folder) override {
    const auto gateway = any_gateway();
    return gateway ? delete_keys(gateway.value(), folder, options_.ready_limit) : gateway.error();
  }

  const std::shared_ptr<Outside> outside_ = std::make_shared<Outside>();
  const std::shared_ptr<ClientGate> gate_ = std::make_shared<ClientGate>();
  std::vector<NodeName> nodes_;     // the voters at the start
  std::vector<std::size_t> homes_;  // by node: its endpoint at the start
  // The keys beside those of the workload have a folder of their own, because `mvcc` reads and watches all of its folder.
  const std::string side_prefix_ = "faultline/" + live::fresh_run_id() + "/";
  const std::string once_prefix_ = side_prefix_ + "once/";
  std::string final_summary_ = "not reached";
  std::atomic<bool> have_members_differed_ = false;
  bool is_up_ = false, has_reported_split_ = false, has_side_keys_ = false;
  std::mutex refreshing_;
  mutable std::mutex mutex_;  // guards the next four
  live::ReplicaReport comparison_;
  std::shared_ptr<const ClusterView> view_;
  std::vector<std::size_t> places_;  // by node: the endpoint that has its clients
  std::set<std::string> versions_;
  std::jthread space_watch_, member_watch_;
};

}  // namespace

Result<std::unique_ptr<live::RunningTarget>> make_endpoints_target(live::EndpointsOptions options) {
  EndpointFactory factory(options);
  auto named = factory.named();
  if (!named) return named.error();
  ClusterView view(std::move(factory), std::move(named).value(), options.follows_members);
  return std::unique_ptr<live::RunningTarget>(std::make_unique<EndpointsTarget>(std::move(options), std::move(view)));
}

}  // namespace faultline::etcd
