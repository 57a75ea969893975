#include "member_comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"

namespace faultline::members {
namespace {

using Timing = ComparedPart::Timing;

SystemEvent divergence_of(const ComparedPart& part, DigestComparison::Difference difference,
                          const std::string& moment) {
  const std::string how = part.describe(difference);
  return {.kind = SystemEvent::Kind::diverged,
          .nodes = difference.members,
          .what = part.signature,
          .line = fmt::format("{}, {} {}", moment, join(difference.members, " and "), how),
          .log = difference.answers,
          .detail = difference.outlier.empty() ? "" : difference.outlier + " alone differs; the others agree.",
          .outlier = difference.outlier};
}

}  // namespace

void MemberComparison::add_round(Samples& samples, const DigestRound& round) {
  std::map<std::string, NodeStatus> statuses;
  for (const auto& [member, digest] : round) {
    if (digest) statuses[member] = digest.value().status;
    const auto known = samples.last.find(member);
    if (digest || known == samples.last.end() || !known->second) samples.last.insert_or_assign(member, digest);
  }
  samples.digests.add(statuses);
}

void MemberComparison::sample_until_decided(const ComparedPart& part, Samples& samples) const {
  using Clock = std::chrono::steady_clock;
  constexpr Duration lasting = std::chrono::seconds(2), search_under_load = std::chrono::seconds(5);
  const DigestComparison& digests = samples.digests;
  const auto began = Clock::now();
  for (auto last_without_difference = began; !options_.is_stopping();
       std::this_thread::sleep_for(std::chrono::milliseconds(50))) {
    add_round(samples, part.ask());
    add_round(samples, part.ask());
    const auto now = Clock::now();
    if (const auto difference = digests.difference(); difference && difference->index) {
      if (now - last_without_difference >= lasting) return;
      continue;
    }
    last_without_difference = now;
    const bool has_searched = !options_.is_final && now - began >= search_under_load;
    if (now - began >= options_.limit || (digests.behind().empty() && (digests.agree() || has_searched))) return;
  }
}

MemberComparison::Samples MemberComparison::sample(const ComparedPart& part) const {
  Samples samples{DigestComparison(part.members)};
  if (part.timing == Timing::sampled) {
    sample_until_decided(part, samples);
  } else if (!options_.is_stopping()) {
    const DigestRound round = part.ask();
    add_round(samples, round);
    // A difference counts once it was shown twice, and a pinned answer cannot change.
    if (!samples.digests.agree()) add_round(samples, part.timing == Timing::pinned ? round : part.ask());
  }
  return samples;
}

// Sets the failure, or returns why there is none although not all digests are equal.
std::vector<Omission> MemberComparison::explain_disagreement(const ComparedPart& part, const Samples& samples) {
  std::map<std::string, DigestComparison::Names> by_basis;
  for (const auto& [member, digest] : samples.last) {
    if (digest) by_basis[digest.value().basis].push_back(member);
  }
  const bool is_sampled = part.timing == Timing::sampled;
  std::vector<Omission> omissions;
  for (const auto& [basis, members] : by_basis) {
    const DigestComparison alike = samples.digests.among(members);
    const auto difference = is_sampled && options_.is_stopping() ? std::nullopt : alike.difference();
    if (difference && (difference->index || options_.is_final || !is_sampled)) {
      failure_ = divergence_of(part, *difference, options_.moment);
      return {};
    }
    if (!alike.agree()) {
      omissions.push_back({Omission::Kind::unsettled, part.name, "",
                           is_sampled
                               ? "the members were never seen at one `applied` index; repeat the run under less load"
                               : "they changed meanwhile"});
    } else if (members.size() == 1) {
      omissions.push_back(
          {Omission::Kind::other_basis, part.name, members.front(), "no other member answered with " + basis});
    }
  }
  if (omissions.empty())
    omissions.push_back({Omission::Kind::other_basis, part.name, "", "only members of one release were compared"});
  return omissions;
}

void MemberComparison::compare(const ComparedPart& part) {
  if (failure_) return;
  const Samples samples = sample(part);
  std::vector<Omission> omissions;
  for (const std::string& member : samples.digests.behind()) {
    const auto last = samples.last.find(member);
    if (last == samples.last.end() || !last->second) {
      const std::string why = last == samples.last.end() ? "the run was stopped" : last->second.error().message;
      omissions.push_back({Omission::Kind::silent, part.name, member, clip(why, 200)});
    } else {
      omissions.push_back({Omission::Kind::behind, part.name, member,
                           fmt::format("it did not catch up within {} (recovers-within)", to_text(options_.limit))});
    }
  }
  for (const std::string& member : samples.digests.without_digest())
    omissions.push_back({Omission::Kind::no_digest, part.name, member, "its status has no digest"});
  if (!failure_ && !samples.digests.agree())
    std::ranges::copy(explain_disagreement(part, samples), std::back_inserter(omissions));
  if (failure_) return add_to_summary(part.name + ": members differ");

  std::set<std::string> left_out;
  for (const Omission& omission : omissions) left_out.insert(omission.member);
  const std::size_t agreeing = left_out.contains("") ? 0 : part.members.size() - left_out.size();
  const std::string why = omissions.empty() ? "" : " (" + omissions.front().text() + ")";
  if (agreeing >= 2) {
    add_to_summary(fmt::format("{}: {} of {} members agree{}", part.name, agreeing, part.members.size(), why));
  } else {
    add_to_summary(fmt::format("{}: not compared{}{}", part.name, left_out.contains("") ? " in full" : "", why));
  }
  omissions_.insert(omissions_.end(), omissions.begin(), omissions.end());
}

std::string MemberComparison::summary() const { return escape_controls(join(summary_, "; ")); }

}  // namespace faultline::members
