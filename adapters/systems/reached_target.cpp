// A described system that somebody else runs: only its client counts.
#include <fmt/format.h>

#include <faultline/systems/needs.hpp>
#include <faultline/systems/record.hpp>
#include <faultline/systems/target.hpp>

#include "adapters/http/urls.hpp"
#include "clients/clients.hpp"
#include "description/pattern.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using Sites = std::map<NodeName, Site>;

class ReachedTarget final : public live::RunningTarget, public HasClients {
 public:
  ReachedTarget(Description system, ClientsOptions options)
      : RunningTarget({}), system_(std::move(system)), clients_(system_, std::move(options)) {}

  Result<void> set_up() override {
    if (auto built = clients_.build(); !built) return built;
    if (auto made = clients_.set_up(); !made) return made;
    const auto served = clients_.wait_until_served();
    return served ? Result<void>() : served.error();
  }
  Result<void> tear_down() override { return clients_.remove_keys(); }
  std::vector<NodeName> nodes() const override { return clients_.options().nodes; }
  std::vector<NodeName> primaries() override { return {}; }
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
    all["key prefix"] = clients_.options().key_prefix;
    for (const NodeName& node : nodes()) all["node " + node] = client_endpoint(node).to_string();
    return all;
  }

 private:
  static Error cannot_list() { return Error::bad_input("a described client cannot list keys"); }
  Result<std::map<std::string, std::int64_t>> folders(const std::string&) override { return cannot_list(); }
  Result<std::int64_t> remove_folder(const std::string&) override { return cannot_list(); }

  const Description system_;
  Clients clients_;
};

Result<Site> site_at(const std::string& text, const live::Certificates& certificates) {
  const auto url = http::parse_url(text, !certificates.cacert.empty() || !certificates.cert.empty());
  const auto address = url ? http::resolve(url.value().given) : url.error();
  if (!address) return address.error();
  const live::Endpoint& given = url.value().given;
  Site site{.values = {{"host", given.host}}, .route = {.to = address.value()}, .host = given.host};
  name_port(site.values, "client", given.host, given.port);
  if (!url.value().is_secure) return site;
  const auto tls = http::make_tls(certificates);
  if (!tls) return tls.error();
  site.tls = tls.value();
  return site;
}

}  // namespace

Result<std::unique_ptr<live::Target>> reach_target(Description system, const Visit& visit,
                                                   const WorkloadInfo& workload) {
  const std::string run_id = live::fresh_run_id();
  Sites sites;
  std::vector<std::string> names, addresses;
  for (const std::string& url : visit.endpoints.urls) {
    auto site = site_at(url, visit.endpoints.certificates);
    if (!site) return site.error();
    const std::string index = std::to_string(names.size() + 1);
    names.push_back("n" + index);
    addresses.push_back(site.value().values.at("client"));
    site.value().values.insert(
        {{"name", names.back()}, {"index", index}, {"run", run_id}, {"here", system.file.parent_path()}});
    site.value().values.merge(need_values(system));
    sites[names.back()] = std::move(site).value();
  }
  for (auto& site : sites)
    site.second.values.insert(
        {{"nodes", join(addresses, system.node.separator)}, {"nodes.count", std::to_string(names.size())}});
  for (const std::string& name : placeholders_in(join(system.client.run, " "))) {
    const bool is_of_client = name == "build" || name == "worker" || name == "workload" || name == "timeout";
    if (!is_of_client && !sites.at("n1").values.contains(name))
      return Error::bad_input(
          fmt::format("{}: [client] run has {{{}}}, which --endpoints does not provide", system.file.string(), name),
          "use {client}, {host} or {nodes}");
  }
  ClientsOptions options{.nodes = names,
                         .site = [sites](const NodeName& node, std::size_t) { return sites.at(node); },
                         .is_stopping = visit.is_stopping,
                         .folder = std::filesystem::absolute(visit.run_directory / "clients"),
                         .key_prefix = fmt::format("faultline-{}-", run_id),
                         .workload = workload,
                         .concurrency = visit.concurrency,
                         .timeout = visit.endpoints.operation_timeout};
  return std::unique_ptr<live::Target>(std::make_unique<ReachedTarget>(std::move(system), std::move(options)));
}

}  // namespace faultline::systems
