// A described system that somebody else runs: only its client and its probes count. One thread follows the members.
#include <fmt/format.h>

#include <fstream>

#include <faultline/systems/left_data.hpp>
#include <faultline/systems/record.hpp>
#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "adapters/live/repeating.hpp"
#include "clients/clients.hpp"
#include "clients/removal.hpp"
#include "data_record.hpp"
#include "description/pattern.hpp"
#include "history/base/phrases.hpp"
#include "member_comparison.hpp"
#include "member_probe.hpp"
#include "side_keys.hpp"
#include "sites.hpp"

namespace faultline::systems {
namespace {

Instant time_of_sample() { return Instant(Steady::now().time_since_epoch()); }

class ReachedTarget final : public live::RunningTarget, public HasClients {
 public:
  ReachedTarget(Description system, Sites sites, const ClientsOptions& options, RunData data)
      : RunningTarget({}),
        system_(std::move(system)),
        data_(std::move(data)),
        sites_(std::move(sites)),
        clients_(system_, recording_keys(options)),
        probe_(system_, options) {}

  void supervise(Duration recovery_limit) override { recovery_limit_ = recovery_limit; }

  Result<void> set_up() override {
    if (auto built = clients_.build(); !built) return built;
    // The named nodes may all be followers that send clients on. Otherwise the first request is a client's, which is
    // careful with a refused login.
    if (auto watched = data_.endpoints.follows_members ? watch_members() : Result<void>(); !watched) return watched;
    // A run without a state directory works too, but cannot be healed.
    if (auto record = DataRecord::create(data_with_followed_members())) record_ = std::move(record).value();
    std::ofstream(data_.run_directory / left_data_file) << escape_controls(data_.what) << '\n';
    if (auto made = clients_.set_up(); !made) return made;
    const auto served = clients_.wait_until_served();
    if (!served) return served.error();
    return view() ? Result<void>() : watch_members();
  }

  Result<void> tear_down() override {
    if (std::exchange(is_torn_down_, true)) return {};
    member_watch_ = {};
    Result<void> removed = clients_.remove_keys();
    if (removed) removed = side_keys_.remove_all();
    const bool can_be_healed = !removed && record_ && !clients_.lacks_delete();
    if (record_ && !can_be_healed) record_->remove();
    record_.reset();
    if (!removed)
      return Error::environment(
          fmt::format("{}\n  left behind: {}", removed.error().message, escape_controls(data_.what)),
          can_be_healed ? "remove it with `faultline doctor --heal`" : "remove it by hand");
    std::error_code ignored;
    std::filesystem::remove(data_.run_directory / left_data_file, ignored);
    return {};
  }

  std::vector<NodeName> nodes() const override { return clients_.options().nodes; }
  live::Endpoint client_endpoint(const NodeName& node) const override {
    return clients_.options().site(node, 0).route.to;
  }
  std::optional<Error> lost() const override { return clients_.mistake(); }
  Clients& clients() override { return clients_; }

  std::unique_ptr<live::Client> open_client(asio::any_io_executor executor, Process process,
                                            const NodeName& node) override {
    return clients_.open(std::move(executor), process, node);
  }

  Texts describe() const override {
    Texts all = facts_of(system_);
    all.merge(clients_.facts());
    all["creates"] = escape_controls(data_.what);
    if (!data_.endpoints.user.empty()) all["user"] = data_.endpoints.user;
    all["key prefix"] = clients_.options().key_prefix;
    const auto cluster = view();
    if (!cluster) {
      for (const NodeName& node : nodes()) all["node " + node] = client_endpoint(node).to_string();
      if (system_.node.status && !why_no_status_.empty()) all["note on the status"] = why_no_status_;
      return all;
    }
    for (const MemberEndpoint& one : cluster->member_endpoints())
      all["node " + one.name] = one.address.to_string() + (one.report.release.empty() ? "" : ", " + one.report.release);
    if (!system_.node.status->digest.empty()) all[live::replica_summary_key] = final_summary_;
    return all;
  }

  std::vector<NodeName> primaries() override {
    const std::optional<Probe>& probe = system_.node.leader;
    const auto site = [this](const NodeName& node) { return clients_.options().site(node, 0); };
    if (!probe || !probe_.check(*probe, "leader", site(nodes().front()))) return known_leaders();
    std::vector<NodeName> leaders = nodes();
    std::erase_if(leaders, [&](const NodeName& node) { return !probe_.passes(*probe, site(node)); });
    return leaders;
  }

  Result<std::vector<live::RunningMember>> healthy_members() override {
    const auto cluster = refresh();
    auto members = cluster ? cluster->healthy_members() : RunningTarget::healthy_members();
    if (!members || (cluster && system_.node.shows_role())) return members;
    const std::vector<NodeName> leaders = primaries();
    for (live::RunningMember& member : members.value()) member.leads = leaders == std::vector{member.name};
    return members;
  }

  std::vector<NodeName> departed() const override {
    const auto cluster = view();
    std::vector<NodeName> names = nodes();
    std::erase_if(names, [&](const NodeName& node) { return !cluster || !cluster->route_of(node).has_left; });
    return names;
  }

  live::ClusterState state() const override {
    if (const auto cluster = view()) return cluster->state();
    const auto lack = [this](const char* keys) {
      return system_.node.status ? why_no_status_ : fmt::format("add [node] status with {}", keys);
    };
    return {.lacks = {.roles = lack("`role`"),
                      .members = lack("`id`, `members` and `voters`"),
                      .releases = lack("`release`"),
                      .identity = lack("`cluster`"),
                      .comparison = lack("`digest` and `applied`")}};
  }

  std::vector<live::Unexamined> unexamined() const override {
    const auto cluster = view();
    if (!cluster && data_.endpoints.follows_members) return {{"other members", why_no_status_, true}};
    if (!cluster) return {};
    std::vector<live::Unexamined> gaps = cluster->unexamined();
    const std::scoped_lock lock(mutex_);
    gaps.insert(gaps.end(), comparison_.gaps.begin(), comparison_.gaps.end());
    return gaps;
  }

  bool compare_data(const std::string& moment, const std::function<bool()>& is_stopping) override {
    return compare({.moment = moment, .is_stopping = is_stopping});
  }

  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    member_watch_ = {};
    compare({.moment = "At the end of the run", .is_final = true, .is_stopping = is_stopping});
    if (!state().is_split) final_summary_ = comparison_.summary;
    return {};
  }

  std::vector<SystemEvent> take_events(Instant now) override {
    const std::scoped_lock lock(mutex_);
    std::optional<SystemEvent> event = std::exchange(comparison_.failure, std::nullopt);
    if (!event && view_ && view_->split() && !std::exchange(has_reported_split_, true)) event = view_->split();
    if (!event) return {};
    event->time = now;
    return {*event};
  }

  Result<live::KeyPlan> plan_keys() override { return side_keys_.plan(); }
  std::unique_ptr<live::KeyClient> open_keys(const NodeName& node) override { return side_keys_.open(node); }

 private:
  // Null without a status probe that works.
  [[nodiscard]] std::shared_ptr<const MemberView> view() const {
    const std::scoped_lock lock(mutex_);
    return view_;
  }

  std::vector<Result<MemberReport>> ask(const std::vector<live::Endpoint>& addresses) {
    std::vector<Site> sites;
    std::ranges::transform(addresses, std::back_inserter(sites), std::bind_front(&Sites::at, &sites_));
    return probe_.reports_of(sites);
  }

  Result<MemberView> first_view() {
    const std::optional<StatusDescription>& status = system_.node.status;
    if (!status || !status->probe)
      return Error::environment("[node] status needs a probe, since --endpoints has no logs");
    if (auto usable = probe_.check(*status->probe, "status", sites_.at(sites_.addresses().front())); !usable)
      return usable.error();
    MemberView cluster(*status, sites_.addresses(), data_.endpoints.follows_members,
                       std::bind_front(&ReachedTarget::ask, this));
    if (auto connected = cluster.connect(time_of_sample()); !connected) return connected.error();
    return cluster;
  }

  // A deployment need not expose the probe of its description. The verdict then says what was not tested.
  Result<void> watch_members() {
    auto cluster = first_view();
    if (!cluster) {
      why_no_status_ = cluster.error().message;
      return cluster.error().kind == ErrorKind::bad_input ? cluster.error() : Result<void>();
    }
    view_ = std::make_shared<const MemberView>(std::move(cluster).value());
    ClientsOptions options = clients_.options();
    options.nodes = view_->nodes();
    options.address = [this](const NodeName& node, std::size_t) { return view()->route_of(node).address; };
    options.member_of = [this](const NodeName& node) { return view()->route_of(node).name; };
    options.site = [this](const NodeName& node, std::size_t) {
      Site site = sites_.at(view()->route_of(node).address);
      site.values["name"] = node;
      return site;
    };
    clients_.replace_options(std::move(options));
    member_watch_ = live::repeat_every(std::chrono::milliseconds(500), [this] { refresh(); });
    return {};
  }

  std::shared_ptr<const MemberView> refresh() {
    if (!view()) return nullptr;
    const std::scoped_lock refreshing(refreshing_);
    const auto cluster = std::make_shared<MemberView>(*view());
    cluster->refresh(time_of_sample());
    const std::scoped_lock lock(mutex_);
    return view_ = cluster;
  }

  bool compare(ComparisonOptions options) {
    const auto cluster = refresh();
    if (!cluster) return true;
    if (cluster->split() || have_members_differed_) return false;
    options.has_digests = !system_.node.status->digest.empty();
    options.limit = recovery_limit_;
    auto compared = compare_members(cluster->member_endpoints(), std::bind_front(&ReachedTarget::ask, this), options);
    have_members_differed_ = compared.failure.has_value();
    const std::scoped_lock lock(mutex_);
    comparison_ = std::move(compared);
    return !have_members_differed_;
  }

  std::vector<NodeName> known_leaders() {
    const auto cluster = view();
    if (!cluster || !system_.node.shows_role()) return clients_.inferred_leaders();
    std::vector<NodeName> leaders = nodes();
    std::erase_if(leaders, [&](const NodeName& node) { return cluster->route_of(node).name != cluster->leader(); });
    return leaders;
  }

  // `doctor --heal` may need the leader.
  [[nodiscard]] RunData data_with_followed_members() const {
    RunData data = data_;
    for (const MemberEndpoint& member : view() ? view()->member_endpoints() : std::vector<MemberEndpoint>()) {
      const Site site = sites_.at(member.address);
      if (member.is_followed)
        data.endpoints.urls.push_back((site.tls ? "https://" : "http://") + site.values.at("client"));
    }
    return data;
  }

  ClientsOptions recording_keys(ClientsOptions options) {
    options.on_new_key = [this](const std::string& key) {
      if (record_) record_->add_key(key);
    };
    return options;
  }

  static Error cannot_list() { return Error::bad_input("a described client cannot list keys"); }
  Result<std::map<std::string, std::int64_t>> folders(const std::string&) override { return cannot_list(); }
  Result<std::int64_t> remove_folder(const std::string&) override { return cannot_list(); }

  const Description system_;
  const RunData data_;
  std::optional<DataRecord> record_;
  const Sites sites_;
  Clients clients_;
  MemberProbe probe_;
  SideKeys side_keys_{clients_, [this] { return known_leaders(); }};
  Duration recovery_limit_ = system_.node.recovery_limit;
  std::string why_no_status_, final_summary_ = "not reached";
  bool is_torn_down_ = false, has_reported_split_ = false;
  std::atomic<bool> have_members_differed_ = false;
  std::mutex refreshing_;
  mutable std::mutex mutex_;  // guards the next two
  std::shared_ptr<const MemberView> view_;
  ComparedMembers comparison_;
  std::jthread member_watch_;
};

RunData data_of(const Description& system, const Visit& visit, const ClientsOptions& clients) {
  const std::string& run_id = visit.endpoints.run_id;
  std::string what = filled(system.client.creates, {{"run", run_id}});
  if (what.empty())
    what = system.client.has_setup ? "the data of `setup` for the run " + run_id : "keys under " + clients.key_prefix;
  RunData data{.what = what + " at " + join(visit.endpoints.urls, ","),
               .description = system.file,
               .run_directory = std::filesystem::absolute(visit.run_directory),
               .parameters = {},
               .workload = std::string(clients.workload.name),
               .endpoints = visit.endpoints};
  for (const Parameter& parameter : system.parameters) {
    if (parameter.variable.empty()) data.parameters[parameter.name] = parameter.value;
  }
  return data;
}

}  // namespace

Result<void> check_access(const Description& system, const live::EndpointsOptions& endpoints) {
  const bool is_program = system.client.requests().empty();
  const bool asks_for_tls =
      endpoints.certificates.are_named() ||
      std::ranges::any_of(endpoints.urls, [](const auto& url) { return url.starts_with("https://"); });
  if (asks_for_tls && is_program && !system.client.accepts_tls)
    return Error::bad_input(
        fmt::format("the client of {} does not accept TLS, so https:// and certificates would be ignored", system.name),
        fmt::format(R"(remove them, or let it read FAULTLINE_TLS and add [client] accepts = ["tls"] to {})",
                    system.file.string()));
  if (endpoints.user.empty() || system.client.accepts_user) return {};
  return Error::bad_input(
      fmt::format("the client of {} does not accept --user", system.name),
      is_program ? fmt::format(R"(remove it, or let it read FAULTLINE_USER and add [client] accepts = ["user"] to {})",
                               system.file.string())
                 : "remove it, and send a secret parameter in [client.http] headers");
}

Result<std::unique_ptr<live::Target>> reach_target(Description system, const Visit& visit,
                                                   const WorkloadInfo& workload) {
  Visit named = visit;
  named.endpoints.run_id = live::fresh_run_id();
  auto sites = Sites::of(system, named.endpoints);
  if (!sites) return sites.error();
  const ClientsOptions options = sites.value().clients_options(named, workload);
  RunData data = data_of(system, named, options);
  return std::unique_ptr<live::Target>(
      std::make_unique<ReachedTarget>(std::move(system), std::move(sites).value(), options, std::move(data)));
}

Result<void> remove_run_data(const Description& system, const RunData& data, const std::filesystem::path& logs) {
  const auto workload = find_workload(data.workload);
  if (!workload) return workload.error();
  const Visit visit{.endpoints = data.endpoints, .run_directory = logs, .is_stopping = [] { return false; }};
  const auto sites = Sites::of(system, data.endpoints);
  if (!sites) return sites.error();
  Clients clients(system, sites.value().clients_options(visit, workload.value()));
  if (auto built = clients.build(); !built) return built;
  const Answer last = system.client.has_setup ? send_teardown(clients) : delete_keys(clients, data.keys);
  if (last.is_ok()) return {};
  return Error::environment(last.mistake.empty() ? escape_controls(last.error) : last.mistake);
}

}  // namespace faultline::systems
