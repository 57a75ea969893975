#include "earlier_divergence.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <set>

#include "adapters/run/results/stored_run.hpp"
#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

// The names of the present members that the verdict lists with the same id.
std::set<std::string> members_shared_with(const Value& verdict, const live::ClusterState& cluster) {
  std::set<std::string> names;
  for (const live::MemberState& member : cluster.members) {
    const Value& facts = verdict.get("versions").get("node " + member.name);
    if (facts.is_string() &&
        std::ranges::count(split(facts.as_text(), ','), fmt::format(" member {:x}", member.id)) > 0)
      names.insert(member.name);
  }
  return names;
}

}  // namespace

std::optional<std::filesystem::path> earlier_divergence(const std::filesystem::path& own_directory,
                                                        const live::ClusterState& cluster) {
  namespace fs = std::filesystem;
  std::set<fs::path, std::greater<>> newest_first;  // A run's name is its time.
  std::error_code error;
  for (fs::directory_iterator at(own_directory.parent_path(), error), end; !error && at != end; at.increment(error))
    newest_first.insert(at->path());
  for (const fs::path& run : newest_first) {
    const StoredRun stored(run);
    const std::set<std::string> shared = members_shared_with(stored.verdict(), cluster);
    if (shared.empty()) continue;
    const auto is_present = [&](const std::string& node) { return shared.contains(node); };
    const std::vector<Finding> findings = stored.outcome().findings;
    for (const Finding& finding : findings) {
      if (finding.signature == "different HashKV" && std::ranges::all_of(finding.nodes, is_present)) return run;
    }
    const auto is_comparison = [](const Property& one) { return one.id == "replicas" && one.count > 0; };
    const bool has_compared = std::ranges::any_of(stored.properties(), is_comparison);
    if (has_compared && std::ranges::count(findings, "diverged", &Finding::detector) == 0) break;
  }
  return std::nullopt;
}

}  // namespace faultline::runner
