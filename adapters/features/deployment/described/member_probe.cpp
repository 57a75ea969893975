#include "member_probe.hpp"

#include <fmt/format.h>

#include <faultline/formats.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/features/stores/started/prober.hpp"
#include "adapters/live/http/urls.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

std::vector<std::string> placeholders_of_probe(const Probe& probe) {
  std::vector<std::string> texts = probe.run;
  texts.insert(texts.end(), {probe.send, probe.says, to_json(probe.value)});
  if (probe.http) {
    texts.insert(texts.end(), {probe.http->path, probe.http->body, to_json(probe.http->json)});
    for (const auto& [name, text] : probe.http->headers) texts.push_back(text);
  }
  return placeholders_in(join(texts, " "));
}

}  // namespace

MemberProbe::MemberProbe(const Description& system, ClientsOptions options)
    : system_(system), clients_(system, uninterrupted(std::move(options))) {}

Result<void> MemberProbe::check(const Probe& probe, const std::string& key, const Site& site) const {
  if (!site.values.contains(probe.port + ".port"))
    return Error::environment(
        fmt::format("[node] {} uses the port `{}`, which --endpoints does not name", key, probe.port));
  bool names_host = false;
  for (const std::string& name : placeholders_of_probe(probe)) {
    if (!site.values.contains(name))
      return Error::environment(fmt::format("[node] {} has {{{}}}, which --endpoints does not provide", key, name));
    names_host = names_host || name == "host" || site.values.contains(name + ".port");
  }
  // A command that finds its node by name or port would ask whatever has these on this machine.
  if (probe.run.empty() || names_host) return {};
  return Error::environment(fmt::format("the command of [node] {} needs {{client}} or {{host}}", key));
}

Result<std::string> MemberProbe::answer_to(const Probe& probe, const Site& site) {
  constexpr Duration limit = std::chrono::seconds(2), program_limit = std::chrono::seconds(5);
  if (!probe.client.empty()) return text_in(programs_.ask(site, question_of(probe, site.values), program_limit), probe);
  if (!probe.run.empty())
    return run_beside(system_, filled(probe.run, site.values), program_limit, clients_.options().is_stopping);
  http::Server server{.endpoint = site.route.to, .host = site.host, .tls = site.tls};
  if (probe.port != "client") server.endpoint.port = system_.node.port_numbers.at(probe.port);
  if (!probe.http) {
    if (site.tls) return Error::environment("`send` does not use TLS");
    const auto address = http::resolve(server.endpoint);
    if (!address) return address.error();
    server.endpoint = address.value();
  }
  return answer_of_server(probe, server, site.values, limit);
}

bool MemberProbe::passes(const Probe& probe, const Site& site) {
  return says_it(answer_to(probe, site), probe, site.values).ok();
}

Result<void> MemberProbe::check_status(const Site& site) const {
  const std::optional<StatusDescription>& status = system_.node.status;
  if (!status || !status->probe)
    return Error::environment("[node] status needs a probe, since --endpoints has no logs");
  return status->list ? check(*status->list, "status.list", site) : check(*status->probe, "status", site);
}

Result<members::MemberReport> MemberProbe::report_of(const Site& site) {
  const StatusDescription& fields = *system_.node.status;
  const bool has_first = check(*fields.probe, "status", site).ok();
  const auto said = answer_to(has_first ? *fields.probe : *fields.list, site);
  const auto list = said && has_first && fields.list ? answer_to(*fields.list, site) : said;
  auto report = said ? member_report_in(said.value(), fields, list ? list.value() : "") : said.error();
  if (report && !list) report.value().why_no_list = live::mask_secrets(list.error().message);
  if (report) return report;
  const std::string message = live::mask_secrets(report.error().message);
  if (message.starts_with("HTTP 401") || message.starts_with("HTTP 403"))
    return Error::environment(message, "allow this user to read the status");
  if (said || message.starts_with("HTTP 4"))
    return Error::environment(message, "check that [node] status fits its release");
  if (message.find("certificate") != std::string::npos)
    return Error::environment(message, "check --cacert, --cert and --key");
  return Error::environment(message);
}

}  // namespace faultline::systems
