#include "member_comparison.hpp"

#include <fmt/format.h>

#include <thread>

#include "digest_comparison.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

DigestComparison sample_digests(const std::vector<MemberEndpoint>& members, const MemberView::Ask& ask,
                                const ComparisonOptions& options) {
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
      if (answers[n] && answers[n].value().id == members[n].report.id) round[names[n]] = answers[n].value().status;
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

SystemEvent divergence_of(const DigestComparison::Difference& difference, const std::string& moment) {
  return {.kind = SystemEvent::Kind::diverged,
          .nodes = difference.members,
          .what = "different digests",
          .line = fmt::format("{}, {} hold different data{}", moment, join(difference.members, " and "),
                              difference.index ? fmt::format(" at index {}", *difference.index) : ""),
          .log = difference.answers,
          .detail = difference.outlier.empty() ? "" : difference.outlier + " alone differs; the others agree.",
          .outlier = difference.outlier};
}

}  // namespace

ComparedMembers compare_members(const std::vector<MemberEndpoint>& members, const MemberView::Ask& ask,
                                const ComparisonOptions& options) {
  ComparedMembers result{.summary = "not all members could be compared"};
  std::vector<MemberEndpoint> serving;
  std::map<NodeName, std::string> releases;
  for (const MemberEndpoint& member : members) {
    releases[member.name] = member.report.release;
    if (member.silence.empty()) serving.push_back(member);
    if (!member.silence.empty()) result.gaps.push_back({"member " + member.name, member.silence, member.has_answered});
  }
  if (serving.size() < 2) return result;
  const DigestComparison comparison = sample_digests(serving, ask, options);
  for (const std::string& member : comparison.behind())
    result.gaps.push_back({"member " + member,
                           fmt::format("it did not catch up within {} (recovers-within)", to_text(options.limit)),
                           true});
  if (!options.has_digests) return result;
  for (const std::string& member : comparison.without_digest())
    result.gaps.push_back({"member " + member, "its status has no digest"});

  const char* const part = "the comparison of digests";
  const auto difference = options.is_stopping() ? std::nullopt : comparison.difference();
  if (!difference || !(difference->index || options.is_final)) {
    if (!comparison.agree())
      result.gaps.push_back({part, "the members were never seen at one `applied` index; repeat the run under less load",
                             options.is_final});
  } else if (releases[difference->members[0]] != releases[difference->members[1]]) {
    // This does not hold up the command, which may be the rest of the upgrade.
    result.gaps.push_back(
        {part,
         join(difference->members, " and ") +
             " have different digests, but also different releases, which may compute them differently",
         options.is_final});
  } else {
    result.failure = divergence_of(*difference, options.moment);
    result.summary = "the digests differ";
  }
  if (!result.failure && result.gaps.empty())
    result.summary = fmt::format("digests: {0} of {0} members agree", serving.size());
  return result;
}

}  // namespace faultline::systems
