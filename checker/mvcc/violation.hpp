// The classes of `mvcc` violations, and one violation as the analysis reports it. Pure.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <vector>

#include "history/finding_classes.hpp"
#include "history/mvcc/operations.hpp"

namespace faultline::mvcc {

// In the order in which they are reported. The first five leave no single log to check anything else against.
enum class Rule : std::uint8_t {
  refused_write_applied,
  phantom_value,
  revision_went_back,
  duplicate_write,
  revision_conflict,
  stale_read,
  wrong_read,
  wrong_count,
  wrong_compare,
  wrong_metadata,
  revoked_lease_key,
  phantom_lease,
  unexplained_delete,
  unexplained_revision,
  revision_out_of_bounds,
  wrong_refusal,
  watch_missed_event,
  watch_missed_compacted_delete,
  watch_split_revision,
  watch_out_of_order,
  watch_event_before_start,
  watch_outside_filter,
  watch_wrong_prev_kv,
  watch_stalled,
  progress_before_events,
  progress_before_start,
  progress_overtaken,
  progress_went_back,
  no_legal_log,
  // These have the class of an earlier rule, and a cause of their own, so that neither hides the other.
  progress_overtaken_below_start,
  watch_lacks_first_prev_kv,
};

inline constexpr auto rule_names = std::to_array<ClassName>({
    "refused-write-applied",
    "phantom-value",
    "revision-went-back",
    "duplicate-write",
    "revision-conflict",
    "stale-read",
    "wrong-read",
    "wrong-count",
    "wrong-compare",
    "wrong-metadata",
    "revoked-lease-key",
    "phantom-lease",
    "unexplained-delete",
    "unexplained-revision",
    "revision-out-of-bounds",
    "wrong-refusal",
    "watch-missed-event",
    "watch-missed-compacted-delete",
    "watch-split-revision",
    "watch-out-of-order",
    "watch-event-before-start",
    "watch-outside-filter",
    "watch-wrong-prev-kv",
    "watch-stalled",
    "progress-before-events",
    "progress-before-start",
    "progress-overtaken",
    "progress-went-back",
    "no-legal-log",
});
static_assert(rule_names.size() == static_cast<std::size_t>(Rule::no_legal_log) + 1);

constexpr std::string_view name_of(Rule rule) {
  if (rule == Rule::progress_overtaken_below_start) rule = Rule::progress_overtaken;
  if (rule == Rule::watch_lacks_first_prev_kv) rule = Rule::watch_wrong_prev_kv;
  return rule_names[static_cast<std::size_t>(rule)].text;
}
// Returns an empty text if the class is the cause.
constexpr std::string_view cause_of(Rule rule) {
  if (rule == Rule::progress_overtaken) return "progress-overtaken: skips events";
  if (rule == Rule::progress_overtaken_below_start) return "progress-overtaken: below the start";
  if (rule == Rule::watch_lacks_first_prev_kv) return "watch-wrong-prev-kv: missing in the first events";
  return {};
}
constexpr bool forks_the_log(Rule rule) { return rule <= Rule::revision_conflict; }

struct Violation {
  Rule rule = Rule::revision_conflict;
  OperationIndex culprit = none, other = none;
  Revision revision = 0;
  KeyId key = none;
  WatchId watch = none;
  std::string observed = {};  // what the culprit says of that revision, in a few words
  std::string sentence = {};
  std::vector<Revision> rivals = {};  // unexplained_delete: the revisions that need the same few causes
  bool needs_search = false;          // assign_causes() found it
};

}  // namespace faultline::mvcc
