// A described system that somebody else runs: only its client and its probes count. One thread follows the members.
#include <fmt/format.h>

#include <fstream>
#include <set>

#include <faultline/systems/record.hpp>
#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/features/stores/clients/clients.hpp"
#include "adapters/features/stores/clients/removal.hpp"
#include "adapters/live/leftovers/run_processes.hpp"
#include "adapters/live/secrets/secret_variables.hpp"
#include "data_record.hpp"
#include "history/base/phrases.hpp"
#include "left_data.hpp"
#include "member_source.hpp"
#include "side_keys.hpp"
#include "sites.hpp"
#include "status_comparison.hpp"

namespace faultline::systems {
namespace {

using members::MemberEndpoint;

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
    watch_.stop();
    Result<void> removed = clients_.remove_keys();
    if (removed) removed = side_keys_.remove_all();
    const bool can_be_healed = !removed && record_ && !clients_.lacks_delete();
    if (record_ && !can_be_healed) record_->remove();
    record_.reset();
    const Result<void> ended = live::end_processes_of_run(data_.endpoints.run_id);
    if (!removed)
      return Error::environment(
          fmt::format("{}\n  left behind: {}", removed.error().message, escape_controls(data_.what)),
          can_be_healed ? "remove it with `faultline doctor --heal`" : "remove it by hand");
    std::error_code ignored;
    std::filesystem::remove(data_.run_directory / left_data_file, ignored);
    return ended;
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
    std::set<std::string> releases;
    for (const MemberEndpoint& one : cluster->member_endpoints()) {
      all["node " + one.name] = one.url.text + (one.report.release.empty() ? "" : ", " + one.report.release);
      if (!one.report.release.empty()) releases.insert(one.report.release);
    }
    if (!releases.empty()) all.emplace(system_.name, join({releases.begin(), releases.end()}, ", "));
    if (!system_.node.status->digest.empty()) all[live::replica_summary_key] = watch_.final_summary();
    if (!cluster->changes().empty()) all[live::identity_change_key] = cluster->changes();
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
    const auto cluster = view() ? watch_.refresh() : nullptr;
    auto members = cluster ? cluster->healthy_members() : RunningTarget::healthy_members();
    if (!members || (cluster && system_.node.shows_role())) return members;
    const std::vector<NodeName> leaders = primaries();
    for (live::RunningMember& member : members.value()) member.leads = leaders == std::vector{member.name};
    return members;
  }

  std::vector<NodeName> departed() const override { return view() ? watch_.departed() : std::vector<NodeName>(); }

  live::ClusterState state() const override {
    if (view()) return watch_.state();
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
    if (view()) return watch_.unexamined();
    if (data_.endpoints.follows_members) return {{"other members", why_no_status_, true}};
    return {};
  }

  bool compare_data(const std::string& moment, const std::function<bool()>& is_stopping) override {
    return !view() || watch_.compare(comparison(moment, /*is_final=*/false, is_stopping));
  }

  Result<void> check_final_state(const std::function<bool()>& is_stopping) override {
    if (view()) watch_.compare_finally(comparison("At the end of the run", /*is_final=*/true, is_stopping));
    return {};
  }

  std::vector<SystemEvent> take_events(Instant now) override { return watch_.take_events(now); }

  Result<live::KeyPlan> plan_keys() override { return side_keys_.plan(); }
  std::unique_ptr<live::KeyClient> open_keys(const NodeName& node) override { return side_keys_.open(node); }

 private:
  // Null without a status probe that works.
  [[nodiscard]] members::MemberWatch::View view() const { return watch_.view(); }

  Result<members::MemberView> first_view() {
    if (auto usable = probe_.check_status(sites_.at(sites_.addresses().front())); !usable) return usable.error();
    auto cluster = watch_.connect(source_.named(), data_.endpoints.follows_members);
    if (!cluster) return Error::environment("[node] status got no answer: " + cluster.error().message);
    if (!cluster.value().nodes().empty()) return cluster;
    const auto answering = std::ranges::find(cluster.value().endpoints(), true, &MemberEndpoint::answers);
    return Error::bad_input(
        fmt::format("no endpoint leads to a voter: one has the id '{}', and the list has '{}'", answering->report.id,
                    cluster.value().listed_members().front().id),
        "name a voter in --endpoints, and let `id`, `members` and `voters` of [node] status use the same names");
  }

  // A deployment need not expose the probe of its description. The verdict then says what was not tested.
  Result<void> watch_members() {
    auto cluster = first_view();
    if (!cluster) {
      why_no_status_ = cluster.error().message;
      return cluster.error().kind == ErrorKind::bad_input ? cluster.error() : Result<void>();
    }
    ClientsOptions options = clients_.options();
    options.nodes = cluster.value().nodes();
    options.address = [this](const NodeName& node, std::size_t) { return view()->route_of(node).url.given; };
    options.member_of = [this](const NodeName& node) { return view()->route_of(node).name; };
    options.site = [this](const NodeName& node, std::size_t) {
      Site site = sites_.at(view()->route_of(node).url.given);
      site.values["name"] = node;
      return site;
    };
    watch_.start(std::move(cluster).value(), std::chrono::milliseconds(500));
    clients_.replace_options(std::move(options));
    return {};
  }

  members::MemberWatch::Compare comparison(const std::string& moment, bool is_final,
                                           const std::function<bool()>& is_stopping) {
    return [=, this](const members::MemberView& cluster) {
      return compare_statuses(cluster.member_endpoints(), source_, !system_.node.status->digest.empty(),
                              {moment, is_final, recovery_limit_, is_stopping});
    };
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
      const Site site = sites_.at(member.url.given);
      if (!member.is_named)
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
  std::string why_no_status_;
  bool is_torn_down_ = false;
  DescribedMembers source_{system_.node.status.value_or(StatusDescription()), sites_, probe_};
  members::MemberWatch watch_{source_, [] { return false; }};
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
    if (parameter.variable.empty()) data.parameters[parameter.name] = live::reveal_secrets(parameter.value);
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
