#include "finding_title.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "run/member_notes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct TitleRow {
  std::string_view key, title;
};

constexpr TitleRow titles_by_kind[] = {
    {"crashed", "A node crashed"},
    {"no-restart", "A node did not start again"},
    {"logged", "A node logged a fatal error"},
    {"stalled", "The cluster did not recover"},
    {"no-failover", "A connected majority served no write"},
    {"outage", "An outage was too long"},
    {"voters", "The cluster ended with the wrong number of voters"},
    {"crash-loop", "A member kept crashing"},
    {"lag", "A node never caught up"},
    {"diverged", "The replicas differ"},
    {"different-members", "The nodes disagree on the members"},
    {"two-leaders", "Two nodes led the same term"},
    {"lost-term", "A node's term went back"},
    {"lost-commit", "A node's commit index went back"},
    {"invariant", "The nodes' status contradicts Raft"},
    {"revision", "The revisions in replies contradict each other"},
    {"asserted", "An assertion failed"},
    {"damaged-reply", "A successful reply had no readable value"},
    {"broken-property", "The model program reported a broken property"},

    {"stale-read", "A read returned old data"},
    {"lost-write", "An acknowledged write was lost"},
    {"inversion", "A read contradicts an earlier read"},
    {"alternating-values", "A value came back more often than it was written"},
    {"non-monotonic", "A key's revision went back"},
    {"never-written", "A read returned a value that was never written"},
    {"future-read", "A read returned a value before it was written"},
    {"failed-write", "A write was refused, and yet took effect"},
    {"lost-update", "An update was lost"},
    {"cas-impossible", "A compare-and-set gave an impossible answer"},
    {"double-apply", "A write was applied twice"},
    {"lost-element", "An element that was added is missing"},
    {"unexpected", "An operation returned something that cannot be there"},
    {"duplicate", "An element, id or token was returned twice"},
    {"out-of-order", "Elements were returned in the wrong order"},
    {"reordered", "Two reads of a list show different orders"},
    {"fractured-read", "A read saw only a part of what was written"},
    {"two-holders", "Two clients held a lock at once"},
    {"reentry", "A client acquired a lock that it already held"},
    {"not-held", "A free lock was released"},
    {"decreasing-token", "A fencing token went back"},
    {"stale-token", "An outdated fencing token was accepted"},
    {"expired-early", "A lease ended early"},
    {"outlived", "A lease outlived its TTL"},
    {"revived", "A lease came back after it had ended"},
    {"no-legal-order", "No order of the operations explains the answers"},
    {"not-linearizable", "No order of the operations explains the answers"},

    {"G0", "Transactions overwrote each other in a cycle (G0)"},
    {"G1a", "A transaction read a write of a failed one (G1a)"},
    {"G1b", "A transaction read an intermediate write (G1b)"},
    {"G1c", "Transactions saw each other's writes in a cycle (G1c)"},
    {"G-single", "A transaction missed a write that it depends on (G-single)"},
    {"G-nonadjacent", "Transactions saw writes in conflicting orders (G-nonadjacent)"},
    {"G2-item", "Transactions missed each other's writes (G2-item)"},
    {"internal", "A transaction did not see its own write"},
    {"non-repeatable-read", "A key changed between two reads of one transaction"},
    {"unwritten-read", "A read returned a value that was never written"},
    {"duplicate-elements", "A list or set has an element twice"},
    {"incompatible-order", "Two reads of a list show different orders"},
    {"split-appends", "The appends of one transaction were separated or reordered"},
    {"causality-violation", "A transaction missed a write that causally precedes it"},
    {"missed-write", "A transaction missed an earlier write"},
    {"missed-own-write", "A client missed its own write"},
    {"non-monotonic-read", "A client read older data than it had read before"},
    {"reordered-writes", "A client's writes took effect out of order"},
    {"write-behind-read", "A client's write was ordered before what it had read"},

    {"divergence", "The replicas still differ at the end"},
    {"inconsistent-offset", "One offset has two messages"},
    {"duplicate-message", "One message has two offsets"},
    {"non-monotonic-send", "A producer's offsets went back"},
    {"non-monotonic-poll", "A consumer's offsets did not advance"},
    {"poll-skip", "A consumer skipped a message"},
    {"lost-message", "An acknowledged message was lost"},
    {"commit-ahead", "An offset was committed before it was polled"},
    {"wrong-echo", "A reply does not match its request"},

    {"refused-write-applied", "A write took effect although it must not"},
    {"phantom-value", "A reply shows a value that was never written"},
    {"revision-went-back", "A write got an old revision"},
    {"duplicate-write", "A write was applied twice"},
    {"revision-conflict", "One revision has two writers or two contents"},
    {"wrong-read", "A request returned the wrong keys"},
    {"wrong-count", "A request returned the wrong count"},
    {"wrong-compare", "A transaction took the wrong branch"},
    {"wrong-metadata", "A key has wrong metadata"},
    {"revoked-lease-key", "A key outlived its lease"},
    {"unexplained-delete", "A key was deleted without a request"},
    {"phantom-lease", "A lease was used before its grant, or revoked twice"},
    {"no-legal-log", "No log of the requests explains the revisions"},
    {"unexplained-revision", "A revision appeared without a request"},
    {"revision-out-of-bounds", "A compacted or future revision was served"},
    {"wrong-refusal", "A request was wrongly refused for its revision"},
    {"watch-missed-event", "A watch missed an event"},
    {"watch-missed-compacted-delete", "A watch missed a delete at a compaction"},
    {"watch-split-revision", "A watch got only a part of a revision"},
    {"watch-out-of-order", "A watch got an event twice or late"},
    {"watch-event-before-start", "A watch got an event from before its start"},
    {"watch-outside-filter", "A watch got an event that it had not asked for"},
    {"watch-wrong-prev-kv", "An event has the wrong previous value"},
    {"watch-stalled", "A watch stalled"},
    {"progress-before-events", "A progress notification came before its events"},
    {"progress-before-start", "A progress notification is from before the watch's start"},
    {"progress-overtaken", "A new watch got an earlier progress notification"},
    {"progress-went-back", "A progress notification went back"},

    {"I:CQ", "An entry was committed without a majority"},
    {"L", "The nodes did not converge"},
    {"H", "No order of the operations explains the answers"},
};

// See docs/concepts/findings.md.
constexpr TitleRow titles_by_cause[] = {
    {"follower", "A follower served a stale read"},
    {"deposed-leader", "A read was stale because a deposed leader still served"},
    {"new-leader", "A read was stale while a new leader took office"},
    {"restarted", "A node served a stale read just after its start"},
    {"amnesia", "A read missed a write that had been forgotten"},
    {"upgraded", "A read missed a write after a change of version"},
    {"outgoing-writer", "A read missed a write whose leader was replaced"},
    {"applied-twice", "A write was applied twice"},
    {"lost-write: amnesia", "An acknowledged write was lost when a node forgot what it had stored"},
    {"lost-write: deposed-leader", "An acknowledged write was lost while a deposed leader still served"},
    {"lost-write: new-leader", "An acknowledged write was lost when a new leader took office"},
    {"lost-write: restarted", "An acknowledged write was lost after a restart"},
    {"lost-write: upgraded", "An acknowledged write was lost after a change of version"},
    {"lost-write: outgoing-writer", "An acknowledged write was lost in a change of leader"},
    {"lost-write: applied-twice", "An acknowledged write was lost when an older one came back"},
    {rollback_cause, "The cluster went back to older data"},
};

std::string_view title_in(std::span<const TitleRow> rows, std::string_view key) {
  const auto row = std::ranges::find(rows, key, &TitleRow::key);
  return row == rows.end() ? std::string_view() : row->title;
}

// The cause may also be a signature, which is all that version 0.1 stored.
std::string_view kind_of(std::string_view finding_class, std::string_view cause) {
  const auto says = [cause](std::string_view words) { return cause.find(words) != std::string_view::npos; };
  if (finding_class.starts_with("H:")) finding_class.remove_prefix(2);
  if (finding_class == "diverged" && (cause.starts_with("stalled") || says("never caught up"))) return "lag";
  if (finding_class == "diverged" && says("member")) return "different-members";
  if (finding_class == "invariant" && says("two leaders")) return "two-leaders";
  if (finding_class == "invariant" && says("term went back")) return "lost-term";
  if (finding_class == "invariant" && says("commit index went back")) return "lost-commit";
  for (const std::string_view order : {"-process", "-realtime"}) {
    if (finding_class.ends_with(order)) finding_class.remove_suffix(order.size());
  }
  return finding_class;
}

std::string_view without_opening(std::string_view text, std::string_view finding_class) {
  const bool has_opening = text.starts_with(finding_class) && text.substr(finding_class.size()).starts_with(": ");
  return has_opening ? text.substr(finding_class.size() + 2) : text;
}

std::string_view cause_or_signature(const CampaignFinding& finding) {
  return finding.cause.empty() && finding.is_of_nodes ? finding.shape : finding.cause;
}

}  // namespace

std::string broken_rule_title(std::string_view signature) {
  const std::size_t comma = std::min(signature.find(','), signature.size());
  const RaftRuleInfo* rule = find_raft_rule(signature.substr(0, comma));
  if (rule == nullptr) return "A message broke a rule of Raft";
  return std::string(rule->failure) + outside(signature.substr(comma));
}

std::string finding_title(std::string_view finding_class, std::string_view cause) {
  if (finding_class == broken_rule_class || cause.starts_with(broken_rule_class))
    return broken_rule_title(without_opening(cause, broken_rule_class));
  // A campaign files a wrong answer under the divergence that it came with, and tells of that divergence.
  if (cause.starts_with("diverged: ")) finding_class = "diverged";
  const std::string_view kind = kind_of(finding_class, cause);
  for (const std::string_view title : {title_in(titles_by_cause, cause), title_in(titles_by_kind, kind)}) {
    if (!title.empty()) return std::string(title);
  }
  if (kind.starts_with("not-")) return "The operations are not " + outside(kind.substr(4));
  if (!kind.starts_with("I:")) return "The history has an anomaly: " + outside(kind);
  return capitalised(class_text(kind));
}

std::string finding_title(const CampaignFinding& finding) {
  return finding_title(finding.anomaly, cause_or_signature(finding)) +
         (finding.follows_skew ? ", after a clock skew" : "");
}

std::string finding_detail(std::string_view finding_class, std::string_view cause) {
  constexpr auto with_free_causes = std::to_array<std::string_view>(
      {"crashed", "no-restart", "logged", "stalled", "asserted", "revision", "diverged", "lag", broken_property_class});
  const std::string_view kind = kind_of(finding_class, cause);
  const std::string_view detail = without_opening(without_opening(cause, finding_class), "stalled");
  const bool is_in_title = detail == "different digests" || (kind == "lag" && detail.ends_with("never caught up"));
  const bool has_detail = std::ranges::count(with_free_causes, kind) > 0 && !cause.starts_with(broken_rule_class);
  return has_detail && !is_in_title ? outside(detail, 300) : std::string();
}

std::string distinct_title(std::string_view finding_class, std::string_view cause) {
  const std::string title = finding_title(finding_class, cause), detail = finding_detail(finding_class, cause);
  return detail.empty() ? title : title + " (" + detail + ")";
}

std::string distinct_title(const CampaignFinding& finding) {
  const std::string detail = finding_detail(finding.anomaly, finding.cause);
  return finding_title(finding) + (detail.empty() ? "" : " (" + detail + ")");
}

std::string_view finding_kind(const CampaignFinding& finding) {
  return kind_of(finding.anomaly, cause_or_signature(finding));
}

}  // namespace faultline::reports
