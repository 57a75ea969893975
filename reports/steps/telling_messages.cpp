#include "telling_messages.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <tuple>

#include "words.hpp"

namespace faultline::reports {
namespace {

using LoggedMessage = FindingAccount::Message;

enum class Weight : std::uint8_t { routine, slight, usual, notable, decisive };

// The openings are those of label_of(RaftMessage), which is all that a stored run has of a message's meaning.
struct MessageKind {
  std::string_view opening, plural;
  Weight weight = Weight::usual;
};
constexpr auto raft_message_kinds = std::to_array<MessageKind>({
    {"Snapshot, ", "snapshot messages", Weight::decisive},
    {"Snapshot up to ", "snapshot messages", Weight::decisive},
    {"RequestVote, ", "vote requests", Weight::notable},
    {"granted, ", "votes", Weight::notable},
    {"refused, ", "refusals", Weight::notable},
    {"Append ", "appends", Weight::usual},
    {"PreVote, ", "pre-votes", Weight::routine},
    {"pre-vote granted, ", "granted pre-votes", Weight::routine},
    {"Heartbeat, ", "heartbeats", Weight::routine},
    {"Heartbeat after ", "heartbeats", Weight::routine},
    {"has up to ", "acknowledgements", Weight::routine},
    {"accepted, ", "acknowledgements", Weight::routine},
    {"reply, ", "replies", Weight::routine},
});

MessageKind kind_of_message(const LoggedMessage& message) {
  if (message.type.empty()) return {"", "messages", Weight::slight};
  const std::string label = message.type + ", ";
  for (const MessageKind& kind : raft_message_kinds) {
    if (label.starts_with(kind.opening)) return kind;
  }
  return {};
}

Weight weight_of_message(const LoggedMessage& message, Weight of_kind) {
  if (message.was_kept) return of_kind <= Weight::slight ? Weight::usual : Weight::decisive;
  // A node that is cut off keeps asking for votes, to no effect.
  return message.is_lost && of_kind == Weight::notable ? Weight::slight : of_kind;
}

struct RankedGroup {
  MessageGroup group;
  Weight weight = Weight::routine;
  std::string_view plural;
  bool are_types_equal = true;
  Instant first_arrival{};
};

std::string label_of_group(const RankedGroup& candidate) {
  const LoggedMessage& last = *candidate.group.last;
  const std::size_t count = candidate.group.count;
  const char* fate = last.was_kept ? ", held back" : "";
  if (last.type.empty()) return counted(count, "message") + fate;
  if (count == 1) return outside(last.type, 80) + fate;
  if (candidate.are_types_equal) return fmt::format("{} × {}{}", grouped(count), outside(last.type, 80), fate);
  return fmt::format("{} {}{}", grouped(count), candidate.plural, fate);
}

// REQUIRES: the messages are in the order in which they ended.
std::vector<RankedGroup> ranked_groups(const FindingAccount& account) {
  using Link = std::pair<std::string_view, std::string_view>;
  std::map<std::tuple<std::size_t, Link, std::string_view, bool, bool, Weight>, RankedGroup> by_kind;
  std::set<Link> awaited;  // the links on which the reply to a snapshot will come
  for (const LoggedMessage& message : account.messages) {
    const auto next = std::ranges::lower_bound(account.steps, message.ended, {}, &FindingAccount::Step::time);
    const auto before_step = static_cast<std::size_t>(next - account.steps.begin());
    if (next == account.steps.end() || before_step < account.first_drawn_step() || message.from == message.to) continue;
    const Link link(message.from, message.to);
    const MessageKind kind = kind_of_message(message);
    const bool is_reply = kind.plural == "acknowledgements" || kind.plural == "replies";
    const bool answers_snapshot = is_reply && awaited.erase(link) > 0;
    if (kind.weight == Weight::decisive && !message.is_lost) awaited.emplace(message.to, message.from);
    const Weight weight = weight_of_message(message, answers_snapshot ? Weight::notable : kind.weight);
    const std::string_view name = kind.plural.empty() ? std::string_view(message.type) : kind.plural;
    const RankedGroup first{{before_step, &message}, weight, kind.plural, true, message.ended};
    RankedGroup& candidate =
        by_kind.try_emplace({before_step, link, name, message.is_lost, message.was_kept, weight}, first).first->second;
    candidate.are_types_equal = candidate.are_types_equal && candidate.group.last->type == message.type;
    candidate.group.last = &message;
    ++candidate.group.count;
  }
  std::vector<RankedGroup> candidates;
  for (const auto& [kind, candidate] : by_kind) {
    if (candidate.weight != Weight::routine) candidates.push_back(candidate);
  }
  return candidates;
}

}  // namespace

std::vector<MessageGroup> telling_messages(const FindingAccount& account) {
  constexpr std::size_t most_groups = 12, most_between_steps = 4, most_usual_between_steps = 2;
  std::vector<RankedGroup> candidates = ranked_groups(account);
  std::ranges::stable_sort(candidates, std::greater(), [&account](const RankedGroup& one) {
    const std::vector<std::string>& blamed = account.steps.back().nodes;
    const LoggedMessage& last = *one.group.last;
    const bool is_of_finding = std::ranges::count(blamed, last.from) + std::ranges::count(blamed, last.to) > 0;
    return std::tuple(one.weight, is_of_finding, last.ended);
  });
  std::vector<RankedGroup> chosen;
  std::map<std::size_t, std::size_t> taken;  // by the step that follows
  for (const RankedGroup& one : candidates) {
    const bool leads_to_finding = one.group.before_step + 2 >= account.steps.size();
    const std::size_t limit =
        one.weight >= Weight::notable || leads_to_finding ? most_between_steps : most_usual_between_steps;
    if (chosen.size() == most_groups || taken[one.group.before_step] >= limit) continue;
    ++taken[one.group.before_step];
    chosen.push_back(one);
  }
  std::ranges::stable_sort(chosen, {}, &RankedGroup::first_arrival);
  std::vector<MessageGroup> groups;
  for (const RankedGroup& one : chosen) groups.emplace_back(one.group).label = label_of_group(one);
  return groups;
}

std::string message_line(const FindingAccount::Message& message) {
  std::string fate = message.is_lost ? " (lost)" : "";
  if (message.was_kept) fate = " (held back until " + to_text(message.ended.time_since_epoch()) + ")";
  return fmt::format("{}  {} → {}{}  {}", to_text(message.sent.time_since_epoch()), outside(message.from),
                     outside(message.to), fate, outside(message.body.empty() ? message.type : message.body, 600));
}

}  // namespace faultline::reports
