// The target behind --endpoints. One thread follows the members, and another watches their space.
#include <faultline/etcd/client.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "adapters/etcd/login.hpp"
#include "adapters/etcd/member_comparison.hpp"
#include "adapters/etcd/quota.hpp"
#include "adapters/etcd/releases/release.hpp"
#include "adapters/features/deployment/members/member_watch.hpp"
#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/live/repeating.hpp"
#include "history/base/phrases.hpp"
#include "mark_requests.hpp"
#include "member_identity.hpp"
#include "member_source.hpp"
#include "side_keys.hpp"

namespace faultline::etcd {
namespace {

using members::MemberEndpoint;

class EndpointsTarget final : public live::RunningTarget {
 public:
  EndpointsTarget(live::EndpointsOptions options, std::unique_ptr<EtcdMembers> source,
                  std::vector<MemberEndpoint> named)
      : RunningTarget(std::move(options)), source_(std::move(source)), named_(std::move(named)) {}
  ~EndpointsTarget() override { mark_.stop(); }  // Its thread uses members that are destroyed before it.

  Result<void> set_up() override {
    if (auto reached = reach_named(); !reached) return reached;
    auto cluster = watch_.connect(named_, options_.follows_members);
    if (!cluster) return source_->explain(named_.front().url, cluster.error());
    if (cluster.value().nodes().empty())
      return Error::environment("no endpoint leads to a voter that serves", "add a voting member to --endpoints");
    watch_.start(std::move(cluster).value(), std::chrono::seconds(1));
    if (auto has_space = check_all_space(); !has_space) return has_space;
    space_watch_ = live::repeat_every(std::chrono::milliseconds(500), [this] {
      if (const auto has_space = known_quotas() > 0 ? check_all_space() : Result<void>(); !has_space)
        gate_->stop(has_space.error());
    });
    other_keys_ = keys_of_other_runs();
    is_up_ = true;
    return {};
  }

  void mark_data(bool has_commands) override { mark_.start(std::chrono::seconds(1), has_commands); }
  std::optional<Duration> time_since_deletion() override { return mark_.time_since_deletion(); }

  std::optional<Error> lost() const override {
    if (auto deletion = mark_.deletion()) return deletion;
    if (auto reason = gate_->stop_reason()) return reason;
    const auto login = source_->gateway_at(named_.front().url).login;
    return login ? login->lasting_rejection() : std::nullopt;
  }

  std::vector<NodeName> nodes() const override {
    if (const auto cluster = watch_.view()) return cluster->nodes();
    std::vector<NodeName> names;
    std::ranges::transform(named_, std::back_inserter(names), &MemberEndpoint::name);
    return names;
  }

  std::vector<NodeName> primaries() override {
    std::vector<NodeName> leaders;
    for (const NodeName& node : nodes()) {
      const auto status = ask_status(endpoint_of(node).gateway, probe_limit);
      if (status && status.value().believes_it_leads()) leaders.push_back(node);
    }
    return leaders;
  }

  // There is nothing of ours to heal; says who answers.
  Result<Value> heal_all() override {
    std::vector<Value> running, silent;
    for (const NodeName& node : nodes())
      (ask_status(endpoint_of(node).gateway, probe_limit) ? running : silent).emplace_back(node);
    return Value::map({{Value("running"), Value::list(running)}, {Value("silent"), Value::list(silent)}});
  }

  std::unique_ptr<live::Client> open_client(boost::asio::any_io_executor executor, Process,
                                            const NodeName& name) override {
    const auto route = [this, name] {
      const Route endpoint = endpoint_of(name);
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
        {"network", "a cluster that was already running"}, {"reads", options_.reads}, {"key prefix", folder_}};
    const auto cluster = watch_.view();
    if (!cluster) return facts;
    std::set<std::string> protocols, releases;
    std::vector<MemberEndpoint> shown = cluster->member_endpoints();
    for (const MemberEndpoint& one : shown) releases.insert(one.report.release);
    std::ranges::copy_if(cluster->endpoints(), std::back_inserter(shown),
                         [](const auto& one) { return !one.report.release.empty(); });
    for (const MemberEndpoint& one : shown) {
      protocols.insert(source_->gateway_at(one.url).protocol->name());
      facts.try_emplace("node " + one.name,
                        fmt::format("{}, member {}, etcd {}", one.url.text, one.report.id, one.report.release));
      if (one.report.is_learner)
        facts["note on " + one.name] =
            one.name + " is a learner: it gets no clients, and its keys are compared at the end";
    }
    facts["protocol"] = fmt::format("{}", fmt::join(protocols, ", "));
    facts[live::replica_summary_key] = watch_.final_summary();
    facts["note on space"] = footprint();
    if (!cluster->changes().empty()) facts[live::identity_change_key] = cluster->changes();
    facts.merge(describe_versions(source_->releases()));
    if (releases.size() > 1)
      facts["note on the versions"] = "the members run different releases: " + escape_controls(facts["etcd"]);
    return facts;
  }

  RunRemarks remarks() const override {
    const auto cluster = watch_.view();
    return {.warning = cluster ? gateway_warning(*cluster) : "", .keys_of_other_runs = other_keys_};
  }

  Result<std::vector<live::RunningMember>> healthy_members() override { return watch_.refresh()->healthy_members(); }
  std::vector<NodeName> departed() const override {
    return watch_.view() ? watch_.departed() : std::vector<NodeName>();
  }
  live::ClusterState state() const override { return watch_.view() ? watch_.state() : live::ClusterState(); }

  std::vector<live::Unexamined> unexamined() const override {
    if (!watch_.view()) return {};
    std::vector<live::Unexamined> gaps = watch_.unexamined();
    if (options_.skips_hashkv)
      gaps.push_back({.name = "the comparison of HashKV",
                      .reason = "--skip-hashkv leaves out the keys of other clients",
                      .is_of_comparison = true});
    const bool has_login = !options_.user.empty() || !options_.certificates.cert.empty();
    if (has_login && watch_.view()->listed_members().size() > 1)
      gaps.push_back({"whether the members have the same users and roles", "only keys and member lists are compared",
                      false, false});
    return gaps;
  }

  Result<bool> is_member_at(const live::RunningMember& member, const live::Endpoint& address) override {
    for (const MemberEndpoint& known : watch_.view()->member_endpoints()) {
      if (known.url.given != live::Endpoint{member.host, member.port}) continue;
      return is_same_member(source_->gateway_at(known.url), std::strtoull(known.member.c_str(), nullptr, 16), address,
                            folder_);
    }
    return Error::environment("the member has moved meanwhile");
  }

  bool compare_data(const std::string& moment, const std::function<bool()>& is_stopping) override {
    return watch_.compare([&](const members::MemberView& cluster) { return compare(cluster, moment, is_stopping); },
                          is_stopping);
  }

  Result<live::KeyPlan> plan_keys() override {
    return live::KeyPlan{.prefix = once_prefix_, .most_kept = 5000, .lock = lock_folder_ + "lock"};
  }

  std::unique_ptr<live::KeyClient> open_keys(const NodeName& node) override {
    return make_key_client([this, node] { return endpoint_of(node).gateway; }, gate_, once_prefix_);
  }

  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    watch_.compare_finally(
        [&](const members::MemberView& cluster) { return compare(cluster, "At the end of the run", is_stopping); },
        is_stopping);
    return {};
  }

  std::vector<SystemEvent> take_events(Instant now) override { return watch_.take_events(now); }

  // Any node of each cluster will do.
  Result<void> tear_down() override {
    mark_.stop();
    space_watch_ = {};
    watch_.stop();
    if (!std::exchange(is_up_, false)) return {};
    std::set<std::string> cleaned;
    std::map<std::string, std::string> errors;
    for (const MemberEndpoint& one : endpoints_with_own_keys()) {
      const std::string& id = one.report.cluster;
      if (cleaned.contains(id)) continue;
      Gateway gateway = source_->gateway_at(one.url);
      if (source_->gateway_failure_at(one.url)) gateway = gateway.speaking(/*grpc=*/true);
      if (const auto deleted = delete_keys(gateway, folder_, options_.ready_limit)) {
        cleaned.insert(id);
        errors.erase(id);
      } else {
        errors[id] += "\n  " + deleted.error().message;
      }
    }
    if (errors.empty()) return {};
    return Error::environment(
        "the keys of this run remain in the cluster, because no node could delete them:" + errors.begin()->second,
        "etcdctl del --prefix " + folder_);
  }

 private:
  struct Route {
    NodeName name;
    Gateway gateway;
  };

  [[nodiscard]] Route endpoint_of(const NodeName& node) const {
    const auto cluster = watch_.view();
    const MemberEndpoint& one =
        cluster ? cluster->route_of(node) : *std::ranges::find(named_, node, &MemberEndpoint::name);
    return {one.name, source_->gateway_at(one.url)};
  }
  [[nodiscard]] bool has_leases() const { return are_held(options_.objects) || options_.objects == Objects::revisions; }

  // Each endpoint has to serve; with --cluster, one of them. They are asked in turn, so a wrong password is sent once.
  Result<void> reach_named() {
    Error refusal = Error::environment("--endpoints names only learners, which serve no writes", "add a voting member");
    bool has_voter = false;
    for (const MemberEndpoint& endpoint : named_) {
      auto reached = source_->reach(endpoint.url, options_.ready_limit);
      // etcd drops the reads in flight when it learns of a new leader, which then serves.
      if (!reached && reached.error().message.ends_with("leader changed"))
        reached = source_->reach(endpoint.url, options_.ready_limit);
      has_voter = has_voter || (reached && !reached.value().is_learner);
      if (reached) continue;
      refusal = source_->explain(endpoint.url, reached.error());
      if (options_.follows_members) continue;
      if (named_.size() > 1 && reached.error().remedy.empty())
        refusal.remedy += "; for a command that replaces a dead member, add --cluster --repair";
      return refusal;
    }
    return has_voter ? Result<void>() : refusal;
  }

  [[nodiscard]] std::string gateway_warning(const members::MemberView& cluster) const {
    std::vector<NodeName> names;
    std::string error;
    for (const MemberEndpoint& one : cluster.member_endpoints()) {
      const auto failure = source_->gateway_failure_at(one.url);
      if (!failure || !one.answers) continue;
      names.push_back(one.name);
      error = failure->error;
    }
    if (names.empty()) return {};
    return fmt::format("only the JSON gateway fails on {}, so the clients used gRPC there ({})", join(names, ", "),
                       error);
  }

  // A run that was killed leaves its keys, and the restore of a backup brings back those of the run that took it.
  std::string keys_of_other_runs() {
    constexpr std::size_t most_named = 2;
    const Gateway gateway = endpoint_of(nodes().front()).gateway;
    const auto found = ask_folders(gateway, options_.folder_of_runs(), probe_limit);
    if (!found) return {};
    std::vector<std::string> names;
    for (const auto& [folder, revision] : found.value()) {
      if (const auto marked = has_mark(gateway, folder); marked && marked.value()) names.push_back(folder);
    }
    if (names.empty()) return {};
    const std::size_t more = names.size() - std::min(names.size(), most_named);
    names.resize(names.size() - more);
    if (more > 0) names.push_back(fmt::format("{} more", more));
    return fmt::format(
        "left under {}, or still in use; `faultline doctor --heal --endpoints {}{}` removes "
        "those that are left",
        join(names, " and "), members::url_text(named_.front().url),
        options_.prefix.empty() ? "" : " --prefix " + shell_word(options_.prefix));
  }

  [[nodiscard]] members::ComparedMembers compare(const members::MemberView& cluster, const std::string& moment,
                                                 const std::function<bool()>& is_stopping) const {
    std::vector<ComparedMember> compared;
    for (const MemberEndpoint& one : cluster.member_endpoints())
      compared.push_back({one.name, source_->gateway_at(one.url), !cluster.is_voter(one)});
    std::ranges::stable_sort(compared, {}, &ComparedMember::is_learner);
    live::ReplicaReport report =
        compare_members(compared, key_prefix_, !options_.skips_hashkv, is_stopping, {}, moment);
    members::ComparedMembers result{report.summary, std::move(report.failure)};
    if (compared.size() < 2 && !cluster.unexamined().empty()) result.summary = "none, as only one member was reached";
    if (compared.size() > 1) result.summary += "; users, roles and leases: not compared";
    for (const auto& [part, why] : report.left_out) result.gaps.push_back(gap_in(part, why));
    return result;
  }

  // What the cluster does not offer to this user is listed, and changes no exit code.
  [[nodiscard]] live::Unexamined gap_in(const std::string& part, const std::string& why) const {
    const bool is_denied = why.ends_with("permission denied");
    const bool has_hash_failed = part == "HashKV" && !is_denied && !why.ends_with("does not serve this request");
    std::string remedy;
    if (part == "HashKV" && is_denied) remedy = "; only a user with the root role can compare all keys";
    if (has_hash_failed) remedy = "; --skip-hashkv leaves it out";
    return {.name = "the comparison of " + part,
            .reason = why + remedy,
            .is_required = options_.follows_members && (part == "revisions" || has_hash_failed),
            .is_damage = part == "revisions",
            .is_of_comparison = true};
  }

  // The voters, and any server of another cluster that has had clients.
  [[nodiscard]] std::vector<MemberEndpoint> endpoints_with_own_keys() const {
    const auto cluster = watch_.view();
    std::vector<MemberEndpoint> all = cluster->member_endpoints();
    for (const NodeName& node : cluster->nodes()) {
      if (cluster->route_of(node).is_foreign) all.push_back(cluster->route_of(node));
    }
    std::erase_if(all, [&](const MemberEndpoint& one) { return !cluster->is_voter(one); });
    std::ranges::stable_partition(all, &MemberEndpoint::answers);
    return all;
  }

  [[nodiscard]] std::vector<Gateway> gateways_with_own_keys() const {
    std::vector<Gateway> gateways;
    for (const MemberEndpoint& one : endpoints_with_own_keys()) {
      const Gateway gateway = source_->gateway_at(one.url);
      gateways.push_back(source_->gateway_failure_at(one.url) ? gateway.speaking(/*grpc=*/true) : gateway);
    }
    return gateways;
  }

  [[nodiscard]] std::size_t known_quotas() const {
    const auto cluster = watch_.view();
    const auto is_known = [&](const NodeName& node) { return source_->quota_at(cluster->route_of(node).url) > 0; };
    return static_cast<std::size_t>(std::ranges::count_if(cluster->nodes(), is_known));
  }

  [[nodiscard]] std::string footprint() const {
    const std::string stop =
        fmt::format("it stops when a database reaches {} % of its quota", most_percent_used(options_.is_repair));
    return fmt::format(
        "the run creates {}revisions, which take space until your next compaction; {}",
        has_leases() ? "leases, which expire, and " : "",
        known_quotas() == nodes().size() ? stop : "etcd does not report its quota, so check the free space yourself");
  }

  Result<void> check_all_space() const {
    for (const auto cluster = watch_.view(); const MemberEndpoint& one : cluster->member_endpoints()) {
      if (!cluster->is_voter(one)) continue;
      auto has_space =
          check_space(source_->gateway_at(one.url), source_->quota_at(one.url), options_.is_repair, probe_limit);
      if (!has_space) return has_space;
    }
    return {};
  }

  // That of the first node that serves.
  Result<Gateway> any_gateway() const {
    std::vector<Error> errors;
    for (const MemberEndpoint& one : named_) {
      const auto status = ask_whether_it_serves(source_->gateway_at(one.url), options_.ready_limit);
      if (status) return source_->gateway_at(one.url);
      errors.push_back(source_->explain(one.url, status.error()));
    }
    return errors.front();
  }

  Result<std::map<std::string, std::int64_t>> folders(const std::string& prefix) override {
    const auto gateway = any_gateway();
    auto found = gateway ? ask_folders(gateway.value(), prefix, options_.ready_limit) : gateway.error();
    if (found) found.value().erase(lock_folder_);
    return found;
  }

  Result<bool> is_marked(const std::string& folder) override {
    const auto gateway = any_gateway();
    return gateway ? has_mark(gateway.value(), folder) : gateway.error();
  }

  Result<std::int64_t> remove_folder(const std::string& folder) override {
    const auto gateway = any_gateway();
    return gateway ? delete_keys(gateway.value(), folder, options_.ready_limit) : gateway.error();
  }

  const std::shared_ptr<Outside> outside_ = std::make_shared<Outside>();
  const std::shared_ptr<ClientGate> gate_ = std::make_shared<ClientGate>();
  const std::unique_ptr<EtcdMembers> source_;
  const std::vector<MemberEndpoint> named_;
  const std::string once_prefix_ = folder_ + "once/";
  // The lock has a lease, so that of a killed run goes by itself.
  const std::string lock_folder_ = options_.folder_of_runs() + "striking/";
  std::string other_keys_;
  bool is_up_ = false;
  live::RunMark mark_{folder_, mark_requests(folder_, [this] { return gateways_with_own_keys(); }, gate_)};
  members::MemberWatch watch_{*source_, [this] { return lost().has_value(); }};
  std::jthread space_watch_;
};

}  // namespace

Result<std::unique_ptr<live::RunningTarget>> make_endpoints_target(live::EndpointsOptions options) {
  auto source = std::make_unique<EtcdMembers>(options);
  auto named = source->named();
  if (!named) return named.error();
  return std::unique_ptr<live::RunningTarget>(
      std::make_unique<EndpointsTarget>(std::move(options), std::move(source), std::move(named).value()));
}

}  // namespace faultline::etcd
