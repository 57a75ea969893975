#include "quorum.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"

namespace faultline::runner {

Result<void> check_spare_voter(const live::ClusterState& cluster) {
  if (!cluster.is_listed()) return {};
  std::vector<std::string> others;
  for (const live::MemberState& member : cluster.members) {
    if (member.is_learner) {
      others.push_back(member.name + " is a learner");
    } else if (!member.has_started) {
      others.push_back(member.name + " has not started");
    } else if (member.contact == live::MemberState::Contact::silent) {
      others.push_back(member.name + " does not serve");
    } else if (!member.peer_doubt.empty()) {
      others.push_back(member.doubted_part() + " is in doubt");
    }
  }
  const std::size_t serving = std::min(cluster.members.size() - others.size(), cluster.voters());
  const std::size_t quorum = cluster.voters() / 2 + 1;
  if (serving > quorum) return {};
  return Error::environment(fmt::format("the cluster has no voter to spare: its quorum is {} of {}, with {} serving{}",
                                        quorum, cluster.voters(), serving,
                                        others.empty() ? "" : " (" + join(others, ", ") + ")"));
}

std::string doubt_about_spare_voter(const live::ClusterState& cluster) {
  if (!cluster.lacks.members.empty()) return "the quorum is unknown: " + cluster.lacks.members;
  std::vector<std::string> unreached;
  for (const live::MemberState& member : cluster.members) {
    if (member.votes() && !member.peer_doubt.empty()) return member.doubted_part() + " is in doubt";
    if (member.votes() && member.contact == live::MemberState::Contact::no_endpoint) unreached.push_back(member.name);
  }
  if (!unreached.empty())
    return fmt::format("no endpoint leads to {}, which may be down; name all members{}", join(unreached, " or "),
                       cluster.follows_members ? " in --endpoints" : ", or add --cluster");
  return cluster.lacks.voters;
}

bool has_new_unstarted_voter(const live::ClusterState& before, const live::ClusterState& now) {
  return now.voters() - now.started_voters() > before.voters() - before.started_voters();
}

}  // namespace faultline::runner
