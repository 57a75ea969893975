#include "member_comparison.hpp"

#include <fmt/format.h>

#include <thread>

#include "digest_comparison.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

// `field` is compared as the digest.
DigestComparison sample_digests(std::string NodeStatus::* field, const std::vector<MemberEndpoint>& members,
                                const MemberView::Ask& ask, const ComparisonOptions& options) {
  using Clock = std::chrono::steady_clock;
  constexpr Duration lasting = std::chrono::seconds(2), search_under_load = std::chrono::seconds(5);
  std::vector<std::string> names;
  std::vector<live::Endpoint> addresses;
  std::ranges::transform(members, std::back_inserter(names), &MemberEndpoint::name);
  std::ranges::transform(members, std::back_inserter(addresses), &MemberEndpoint::address);
  DigestComparison comparison(names);
  const auto sample = [&] {
    const auto answers = ask(addresses);
    std::map<std::string, NodeStatus> round;
    for (std::size_t n = 0; n < answers.size(); ++n) {
      // A load balancer may have passed the request to another member.
      if (!answers[n] || answers[n].value().id != members[n].report.id) continue;
      NodeStatus& status = round[names[n]] = answers[n].value().status;
      status.digest = answers[n].value().status.*field;
    }
    comparison.add(round);
  };
  const auto began = Clock::now();
  for (auto last_without_difference = began; !options.is_stopping();
       std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    sample();
    sample();
    const auto now = Clock::now();
    if (const auto difference = comparison.difference(); difference && difference->index) {
      if (now - last_without_difference >= lasting) break;
      continue;
    }
    last_without_difference = now;
    const bool has_searched = !options.is_final && now - began >= search_under_load;
    if (now - began >= options.limit || (comparison.behind().empty() && (comparison.agree() || has_searched))) break;
  }
  return comparison;
}

SystemEvent divergence_of(const std::string& part, const DigestComparison::Difference& difference,
                          const std::string& moment) {
  return {.kind = SystemEvent::Kind::diverged,
          .nodes = difference.members,
          .what = "different " + part,
          .line = fmt::format("{}, {} hold different {}{}", moment, join(difference.members, " and "),
                              part == "digests" ? "data" : "lists of members",
                              difference.index ? fmt::format(" at index {}", *difference.index) : ""),
          .log = difference.answers,
          .detail = difference.outlier.empty() ? "" : difference.outlier + " alone differs; the others agree.",
          .outlier = difference.outlier};
}

void add_difference(ComparedMembers& result, const std::string& part, const DigestComparison& comparison,
                    const std::vector<MemberEndpoint>& members, const ComparisonOptions& options) {
  if (comparison.agree()) return;
  const auto release = [&](const NodeName& name) {
    return std::ranges::find(members, name, &MemberEndpoint::name)->report.release;
  };
  const auto difference = options.is_stopping() ? std::nullopt : comparison.difference();
  // Neither gap holds up the command, which may be the rest of an upgrade.
  live::Unexamined gap{.name = "the comparison of " + part, .is_required = options.is_final};
  if (!difference || !(difference->index || options.is_final)) {
    gap.reason = "the members were never seen at one `applied` index; repeat the run under less load";
  } else if (release(difference->members[0]) != release(difference->members[1])) {
    gap.reason = join(difference->members, " and ") + " differ, but they run two releases, whose status may differ too";
  } else {
    result.failure = divergence_of(part, *difference, options.moment);
    result.summary = fmt::format("the {} differ", part);
    return;
  }
  result.gaps.push_back(gap);
}

}  // namespace

ComparedMembers compare_members(const std::vector<MemberEndpoint>& members, const MemberView::Ask& ask,
                                const ComparisonOptions& options) {
  ComparedMembers result{.summary = "not all members could be compared"};
  std::vector<MemberEndpoint> serving;
  for (const MemberEndpoint& member : members) {
    if (member.silence.empty()) {
      serving.push_back(member);
    } else {
      result.gaps.push_back({"member " + member.name, member.silence, member.has_answered});
    }
  }
  if (serving.size() < 2) return result;
  const DigestComparison data = sample_digests(&NodeStatus::digest, serving, ask, options);
  for (const std::string& member : data.behind())
    result.gaps.push_back({"member " + member,
                           fmt::format("it did not catch up within {} (recovers-within)", to_text(options.limit)),
                           true});
  for (const std::string& member : data.without_digest()) {
    if (options.has_digests) result.gaps.push_back({"member " + member, "its status has no digest"});
  }
  add_difference(result, "digests", data, serving, options);
  // A node that was bootstrapped again may follow the leader with a configuration of its own.
  if (!result.failure && data.behind().empty())
    add_difference(result, "members", sample_digests(&NodeStatus::members, serving, ask, options), serving, options);
  if (!result.failure && result.gaps.empty())
    result.summary = fmt::format("digests: {0} of {0} members agree", serving.size());
  return result;
}

}  // namespace faultline::systems
