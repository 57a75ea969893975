#include "peer_metrics.hpp"

#include <cstdlib>

#include "history/base/phrases.hpp"

namespace faultline::etcd {
namespace {

std::string_view label_in(std::string_view sample, const std::string& name) {
  const std::string opening = name + "=\"";
  const std::size_t at = sample.find(opening);
  if (at == std::string_view::npos) return {};
  sample.remove_prefix(at + opening.size());
  return sample.substr(0, sample.find('"'));
}

}  // namespace

std::optional<std::set<std::string>> active_peers_in(std::string_view metrics, std::string_view member_id) {
  std::optional<std::set<std::string>> active;
  // etcd_network_active_peers{Local="95ce78ee94f7755",Remote="2e15fb065f1646eb"} 1
  for (const std::string& line : split(metrics, '\n')) {
    if (!line.starts_with("etcd_network_active_peers{") || label_in(line, "Local") != member_id) continue;
    const std::size_t end_of_labels = line.rfind("} ");
    if (end_of_labels == std::string::npos) return std::nullopt;
    if (!active) active.emplace();
    if (std::strtod(line.c_str() + end_of_labels + 1, nullptr) > 0) active->emplace(label_in(line, "Remote"));
  }
  return active;
}

}  // namespace faultline::etcd
