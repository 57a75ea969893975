#include "sites.hpp"

#include <fmt/format.h>

#include <faultline/systems/needs.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/http/urls.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

// All that the client accepts are set, so that it inherits none of them by accident.
Texts access_variables(const ClientDescription& client, const live::EndpointsOptions& endpoints, bool is_secure) {
  Texts variables;
  if (client.accepts_tls) {
    const live::Certificates files = is_secure ? endpoints.certificates : live::Certificates();
    variables = {{"FAULTLINE_TLS", is_secure ? "1" : ""},
                 {"FAULTLINE_CACERT", files.cacert},
                 {"FAULTLINE_CERT", files.cert},
                 {"FAULTLINE_KEY", files.key}};
  }
  if (client.accepts_user) {
    variables["FAULTLINE_USER"] = endpoints.user;
    variables["FAULTLINE_PASSWORD"] = endpoints.user.empty() ? "" : endpoints.password;
  }
  return variables;
}

Result<Site> site_at(const std::string& text, const Description& system, const live::EndpointsOptions& endpoints) {
  const live::Certificates& certificates = endpoints.certificates;
  const auto url = http::parse_url(text, certificates.are_named());
  const auto address = url ? http::resolve(url.value().given) : url.error();
  if (!address) return address.error();
  Site site{.route = {.to = url.value().given}};
  site.environment = access_variables(system.client, endpoints, url.value().is_secure);
  if (!url.value().is_secure) return site;
  const auto tls = http::make_tls(certificates);
  if (!tls) return tls.error();
  site.tls = tls.value();
  return site;
}

}  // namespace

Result<Sites> Sites::of(const Description& system, const live::EndpointsOptions& endpoints) {
  if (auto accepted = check_access(system, endpoints); !accepted) return accepted.error();
  Sites sites;
  sites.ports_ = system.node.port_numbers;
  std::vector<std::string> addresses;
  for (const std::string& url : endpoints.urls) {
    const auto site = site_at(url, system, endpoints);
    if (!site) return site.error();
    Texts& values = sites.named_.emplace_back(sites.moved(site.value(), site.value().route.to)).values;
    values.insert({{"name", fmt::format("n{}", addresses.size() + 1)},
                   {"index", std::to_string(addresses.size() + system.node.first_index)},
                   {"run", endpoints.run_id},
                   {"here", system.file.parent_path()}});
    values.merge(need_values(system));
    addresses.push_back(values.at("client"));
  }
  for (Site& site : sites.named_)
    site.values.insert(
        {{"nodes", join(addresses, system.node.separator)}, {"nodes.count", std::to_string(addresses.size())}});
  for (const std::string& name : placeholders_in(join(system.client.run, " "))) {
    const bool is_of_client = name == "build" || name == "worker" || name == "workload" || name == "timeout";
    if (!is_of_client && !sites.named_.front().values.contains(name))
      return Error::bad_input(
          fmt::format("{}: [client] run has {{{}}}, which --endpoints does not provide", system.file.string(), name),
          "use {client}, {host} or {nodes}");
  }
  return sites;
}

Site Sites::moved(Site site, const live::Endpoint& address) const {
  site.route.to = address;
  site.values["host"] = site.host = address.host;
  for (const auto& [name, number] : ports_) name_port(site.values, name, address.host, number);
  name_port(site.values, "client", address.host, address.port);
  return site;
}

std::vector<live::Endpoint> Sites::addresses() const {
  std::vector<live::Endpoint> all;
  std::ranges::transform(named_, std::back_inserter(all), [](const Site& site) { return site.route.to; });
  return all;
}

Site Sites::at(const live::Endpoint& address) const {
  const auto named = std::ranges::find(named_, address, [](const Site& site) { return site.route.to; });
  return named != named_.end() ? *named : moved(named_.front(), address);
}

ClientsOptions Sites::clients_options(const Visit& visit, const WorkloadInfo& workload) const {
  std::vector<NodeName> names;
  std::map<NodeName, Site> sites;
  for (const Site& site : named_) sites[names.emplace_back(site.values.at("name"))] = site;
  return ClientsOptions{.nodes = names,
                        .site = [sites](const NodeName& node, std::size_t) { return sites.at(node); },
                        .is_stopping = visit.is_stopping,
                        .folder = std::filesystem::absolute(visit.run_directory / "clients"),
                        .key_prefix = fmt::format("faultline-{}-", visit.endpoints.run_id),
                        .workload = workload,
                        .concurrency = visit.concurrency,
                        .timeout = visit.endpoints.operation_timeout,
                        .address = [sites](const NodeName& node, std::size_t) { return sites.at(node).route.to; },
                        .stops_at_refusal = true};
}

}  // namespace faultline::systems
