
#include <fmt/format.h>

#include <algorithm>

#include <faultline/systems/needs.hpp>
#include <faultline/text.hpp>

#include "adapters/features/deployment/running_targets.hpp"
#include "data_record.hpp"
#include "history/base/phrases.hpp"
#include "left_data.hpp"

namespace faultline::systems {
namespace {

bool shares_an_endpoint(const live::EndpointsOptions& one, const live::EndpointsOptions& other) {
  const auto address = [](const std::string& url) {
    const std::size_t scheme_end = url.find("://");
    return scheme_end == std::string::npos ? url : url.substr(scheme_end + 3);
  };
  return std::ranges::find_first_of(one.urls, other.urls, {}, address, address) != one.urls.end();
}

live::EndpointsOptions with_credentials(live::EndpointsOptions recorded, const live::EndpointsOptions& given) {
  if (given.certificates.are_named()) recorded.certificates = given.certificates;
  if (!given.user.empty()) recorded.user = given.user;
  recorded.password = given.password;
  return recorded;
}

Result<void> remove_through_its_client(const RunData& data) {
  auto system = read_description(data.description, data.parameters);
  if (system) system = with_needs(std::move(system).value(), NodesAre::running);
  if (!system) return system.error();
  declare_secrets(system.value());
  std::error_code ignored;
  const auto logs = std::filesystem::temp_directory_path(ignored) / ("faultline-heal-" + live::fresh_run_id());
  auto removed = remove_run_data(system.value(), data, logs);
  std::filesystem::remove_all(logs, ignored);
  return removed;
}

}  // namespace

live::HealedLeftovers heal_left_data(const live::EndpointsOptions& given) {
  live::HealedLeftovers report;
  // By user and cluster. Many killed runs must not become as many failed logins.
  std::set<std::pair<std::string, std::vector<std::string>>> failed;
  for (const std::filesystem::path& file : DataRecord::all()) {
    const auto record = DataRecord::take(file);
    if (!record) continue;
    auto read = record->read();
    if (!read) {
      if (given.urls.empty()) report.remaining.push_back(fmt::format("{}: {}", file.string(), read.error().message));
      continue;
    }
    RunData& data = read.value();
    if (!given.urls.empty() && !shares_an_endpoint(data.endpoints, given)) continue;
    data.endpoints = with_credentials(data.endpoints, given);
    const std::pair access(data.endpoints.user, data.endpoints.urls);
    const Result<void> removed = failed.contains(access) ? Error::environment("not tried, after the failure above")
                                                         : remove_through_its_client(data);
    if (!removed) {
      failed.insert(access);
      report.remaining.push_back(fmt::format(
          "{}: {}\n  to log in, add --endpoints {} with --user; if the cluster is gone, delete {}",
          escape_controls(data.what), removed.error().message, join(data.endpoints.urls, ","), file.string()));
      continue;
    }
    record->remove();
    std::error_code ignored;
    std::filesystem::remove(data.run_directory / left_data_file, ignored);
    report.done.push_back("removed " + escape_controls(data.what));
  }
  return report;
}

}  // namespace faultline::systems
