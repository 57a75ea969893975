#include "finding_title.hpp"

#include <algorithm>
#include <span>

#include "history/base/phrases.hpp"
#include "history/finding_classes.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "run/member_notes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct TitleRow {
  std::string_view key, title;
};

// See finding_kind(). The last two are the names that campaigns and the simulator have for `no-legal-order`.
constexpr TitleRow titles_by_kind[] = {
    {"lag", "A node never caught up"},
    {"different-members", "The nodes disagree on the members"},
    {"two-leaders", "Two nodes led the same term"},
    {"lost-term", "A node's term went back"},
    {"lost-commit", "A node's commit index went back"},
    {"not-linearizable", find_class("no-legal-order")->title},
    {"H", find_class("no-legal-order")->title},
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
  return finding.example.cause.empty() ? finding.example.signature : finding.example.cause;
}

}  // namespace

std::string broken_rule_title(std::string_view signature) {
  const std::size_t comma = std::min(signature.find(','), signature.size());
  const RaftRuleInfo* rule = find_raft_rule(signature.substr(0, comma));
  if (rule == nullptr) return std::string(find_class(broken_rule_class)->title);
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
  if (const FindingClass* row = find_class(kind)) return std::string(row->title);
  if (kind.starts_with("not-")) return "The operations are not " + outside(kind.substr(4));
  if (!kind.starts_with("I:")) return "The history has an anomaly: " + outside(kind);
  return capitalised(class_text(kind));
}

std::string finding_title(const CampaignFinding& finding) {
  return finding_title(finding.example.detector, cause_or_signature(finding)) +
         (finding.example.follows_skew ? ", after a clock skew" : "");
}

std::string finding_detail(std::string_view finding_class, std::string_view cause) {
  const FindingClass* row = find_class(finding_class);
  const std::string_view kind = kind_of(finding_class, cause);
  const std::string_view detail = without_opening(without_opening(cause, finding_class), "stalled");
  const bool is_in_title = detail == "different digests" || (kind == "lag" && detail.ends_with("never caught up"));
  const bool has_detail =
      row != nullptr && row->has_free_cause && kind != "different-members" && !cause.starts_with(broken_rule_class);
  return has_detail && !is_in_title ? outside(detail, 300) : std::string();
}

std::string distinct_title(std::string_view finding_class, std::string_view cause) {
  const std::string title = finding_title(finding_class, cause), detail = finding_detail(finding_class, cause);
  return detail.empty() ? title : title + " (" + detail + ")";
}

std::string distinct_title(const CampaignFinding& finding) {
  const std::string detail = finding_detail(finding.example.detector, finding.example.cause);
  return finding_title(finding) + (detail.empty() ? "" : " (" + detail + ")");
}

std::string_view finding_kind(const CampaignFinding& finding) {
  return kind_of(finding.example.detector, cause_or_signature(finding));
}

}  // namespace faultline::reports
