#include "status_comparison.hpp"

#include <fmt/format.h>

namespace faultline::systems {
namespace {

using members::MemberEndpoint;
using OmissionKind = members::Omission::Kind;

// `field` is compared as the digest. Two releases may compute it in different ways.
members::DigestRound ask_statuses(const std::vector<MemberEndpoint>& endpoints, members::MemberSource& source,
                                  std::string NodeStatus::* field) {
  std::vector<http::Url> urls;
  std::ranges::transform(endpoints, std::back_inserter(urls), &MemberEndpoint::url);
  const auto answers = source.ask_all(urls);
  members::DigestRound round;
  for (std::size_t n = 0; n < answers.size(); ++n) {
    if (!answers[n] || answers[n].value().id != endpoints[n].report.id) {
      round.emplace(endpoints[n].name,
                    answers[n] ? Error::environment("another member answers at its endpoint") : answers[n].error());
      continue;
    }
    members::Digest digest{answers[n].value().status, "release " + answers[n].value().release};
    digest.status.digest = answers[n].value().status.*field;
    round.emplace(endpoints[n].name, std::move(digest));
  }
  return round;
}

members::ComparedPart status_part(const std::string& name, const std::string& noun, std::string NodeStatus::* field,
                                  const std::vector<MemberEndpoint>& endpoints, members::MemberSource& source) {
  members::ComparedPart part{.name = name,
                             .signature = "different " + name,
                             .timing = members::ComparedPart::Timing::sampled,
                             .ask = [&endpoints, &source, field] { return ask_statuses(endpoints, source, field); },
                             .describe =
                                 [noun](const members::DigestComparison::Difference& difference) {
                                   return fmt::format(
                                       "hold different {}{}", noun,
                                       difference.index ? fmt::format(" at index {}", *difference.index) : "");
                                 }};
  std::ranges::transform(endpoints, std::back_inserter(part.members), &MemberEndpoint::name);
  return part;
}

live::Unexamined gap_of(const members::Omission& omission, bool is_final) {
  if (omission.kind == OmissionKind::no_digest) return {"member " + omission.member, omission.reason};
  if (omission.kind == OmissionKind::silent || omission.kind == OmissionKind::behind)
    return {.name = "member " + omission.member, .reason = omission.reason, .is_required = true, .is_damage = true};
  // Neither gap holds up the command, which may be the rest of an upgrade.
  const bool is_of_releases = omission.kind == OmissionKind::other_basis;
  return {
      "the comparison of " + omission.part,
      is_of_releases ? "the members differ, but they run two releases, whose status may differ too" : omission.reason,
      is_final};
}

}  // namespace

members::ComparedMembers compare_statuses(const std::vector<MemberEndpoint>& endpoints, members::MemberSource& source,
                                          bool has_digests, const members::MemberComparison::Options& options) {
  members::ComparedMembers result{.summary = "not all members could be compared"};
  std::vector<MemberEndpoint> serving;
  for (const MemberEndpoint& one : endpoints) {
    if (one.silence.empty()) {
      serving.push_back(one);
    } else {
      result.gaps.push_back({.name = "member " + one.name,
                             .reason = one.silence,
                             .is_required = one.has_answered,
                             .is_damage = one.obstacle.empty(),
                             .is_of_comparison = true});
    }
  }
  if (serving.size() < 2) return result;
  members::MemberComparison comparison(options);
  comparison.compare(status_part("digests", "data", &NodeStatus::digest, serving, source));
  // A node that was bootstrapped again may follow the leader with a configuration of its own.
  const auto is_late = [](const members::Omission& one) { return one.kind <= OmissionKind::behind; };
  const auto has_list = [](const MemberEndpoint& one) { return !one.report.status.members.empty(); };
  if (std::ranges::none_of(comparison.omissions(), is_late) && std::ranges::any_of(serving, has_list))
    comparison.compare(status_part("members", "lists of members", &NodeStatus::members, serving, source));
  result.failure = comparison.failure();
  const auto lacks_digest = [has_digests](const members::Omission& one) {
    return has_digests && one.kind == OmissionKind::no_digest && one.part == "digests";
  };
  const bool has_none = std::ranges::count_if(comparison.omissions(), lacks_digest) == std::ssize(serving);
  if (has_none)
    result.gaps.push_back(
        {.name = "the comparison of digests", .reason = "no member's status has one", .is_of_comparison = true});
  for (const members::Omission& omission : comparison.omissions()) {
    if (omission.kind == OmissionKind::no_digest && (has_none || !lacks_digest(omission))) continue;
    const live::Unexamined gap = gap_of(omission, options.is_final);
    if (std::ranges::count(result.gaps, gap.name, &live::Unexamined::name) == 0) result.gaps.push_back(gap);
  }
  if (result.failure || serving.size() == endpoints.size()) result.summary = comparison.summary();
  return result;
}

}  // namespace faultline::systems
