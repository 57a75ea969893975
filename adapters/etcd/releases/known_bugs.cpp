// The bugs of etcd that findings are matched to, by symptom, condition and release. etcd-known.toml relies on their names.

#include <algorithm>

#include "history/base/phrases.hpp"
#include "release.hpp"
#include "row.hpp"

namespace faultline::etcd {
namespace {

struct BugRow {
  std::string_view name;
  std::string_view cause;     // empty if the phrases alone identify it
  std::string_view phrases;   // separated by '|'; the sentence or the evidence must have one of them, if there are any
  std::string_view fixed_in;  // the first release of each minor version, ascending; later minor versions have the fix
  std::string_view affects;
  bool live::Symptom::* needs = nullptr;
  Release since = {};  // the first release that has it, if earlier ones are known not to
};

constexpr std::string_view progress_race =
    "the progress race of docs/results/etcd-progress-bug.md (not reported upstream)";

constexpr std::string_view revision_loss =
    "a member that crashes during a compaction whose newest revisions are deletes";

constexpr std::string_view paused_readers = "linearizable reads that a paused member retries across a change of leader";

// The first row that matches is taken.
constexpr BugRow known_bugs[] = {
    {"etcd issue #18667", "refused-write-applied",
     "reads a compacted revision|reads a future revision|had to be refused", "3.7.0",
     "clients that read an old revision in a transaction that also writes; the members then differ for good"},
    {"etcd issue #18089", "watch-missed-compacted-delete", "", "3.4.34, 3.5.16",
     "watches that start or resume at the compaction point"},
    {"etcd issue #19179", "watch-missed-compacted-delete", "", "3.4.36, 3.5.18",
     "watches from the compaction point, after a crash during that compaction", &live::Symptom::follows_restart},
    {"etcd issue #15220", "progress-before-events", "", "3.4.25, 3.5.8",
     "clients that request progress while a watch lags, and resume from the answer"},
    {"etcd issue #15220", "progress-went-back", "", "3.4.25, 3.5.8",
     "clients that request progress, since the answer is not ordered with the events"},
    {"etcd issue #20221", "progress-before-start", "", "3.4.38, 3.5.22, 3.6.2",
     "watches from a revision that their member has not reached"},
    {"etcd issue #20221", "watch-event-before-start", "", "3.4.38, 3.5.22, 3.6.2",
     "watches from a future revision, on a member that receives a snapshot", &live::Symptom::follows_fault},
    {"etcd issue #15271", "watch-out-of-order", "it had received revision", "3.4.25, 3.5.8",
     "watches on a member that receives a snapshot", &live::Symptom::follows_fault},
    {"etcd issue #17529", "watch-missed-event", "", "3.4.31, 3.5.13",
     "streams with many watches that are read slowly during a compaction"},
    {"etcd issue #17780", "revision-went-back", "", "3.4.32, 3.5.14", revision_loss, &live::Symptom::follows_restart},
    {"etcd issue #17780", "revision-conflict", "", "3.4.32, 3.5.14", revision_loss, &live::Symptom::follows_restart},
    {"etcd issue #15247", "expired-early", "", "3.4.31, 3.5.13",
     "holders of leases, when a leader stalls for longer than their TTL", &live::Symptom::follows_stall},
    {"etcd issue #22340", "", "failed to find database snapshot file|snap: snapshot file doesn't exist",
     "3.5.35, 3.6.15, 3.7.2", "a member that loses power just after it has received a snapshot; it has to be replaced",
     &live::Symptom::has_lost_power},
    {"etcd issue #18810",
     "panic: runtime error: invalid memory address or nil pointer dereference in bbolt.(*Tx).Bucket",
     "failed to defragment", "3.4.35, 3.5.17", "a member whose disk is full or fails during a defragmentation"},
    {"etcd issue #20893", "", "still listed the learner", "3.5.25, 3.6.6",
     "a recovery with --force-new-cluster while the cluster has a learner"},
    {"etcd issue #20418", "deposed-leader", "", "3.4.42, 3.5.28, 3.6.9", paused_readers,
     &live::Symptom::is_confirmed_after_pause, Release{4, 20}},
    {"etcd issue #20418", "follower", "", "3.4.42, 3.5.28, 3.6.9", paused_readers,
     &live::Symptom::is_confirmed_after_pause, Release{4, 20}},
    {"etcd issue #20271", "", "Page expected to be", "3.4.38, 3.5.23, 3.6.5",
     "a member that is defragmented while it applies a snapshot", &live::Symptom::follows_defragmentation},
    {"etcd issue #18055", "", "failed to open snapshot backend|panic: failed to find database snapshot file", "",
     "a member that receives a second snapshot before it has applied the first", &live::Symptom::follows_fault},
    {progress_race, "progress-overtaken: skips events", "", "",
     "clients that request progress and then add a watch to the same stream; if they reconnect, they lose events"},
    {progress_race, "progress-overtaken: below the start", "", "",
     "clients that request progress and then add a watch from a future revision to the same stream; this form loses no "
     "event"},
    {"the prev_kv race of docs/results/etcd-prev-kv-bug.md (not reported upstream)",
     "watch-wrong-prev-kv: missing in the first events", "", "",
     "watches with prev_kv on keys that are written while the watch is created"},
    {"the snapshot race of docs/results/etcd-snapshot-order-bug.md (not reported upstream)", "",
     "wal: slice bounds out of range, snapshot[Index:", "",
     "a follower that saves a snapshot while it receives the leader's, and restarts before its next one; it has to be "
     "replaced",
     nullptr, Release{.minor = 7}},
};

std::vector<Release> releases_in(std::string_view list) {
  std::vector<Release> releases;
  for (const std::string& word : split(list, ' ')) {
    if (const Release release = Release::parse(word); release.is_known()) releases.push_back(release);
  }
  return releases;
}

bool lacks_fix(const BugRow& bug, Release release) {
  const std::vector<Release> fixes = releases_in(bug.fixed_in);
  const auto nearest = std::ranges::lower_bound(fixes, release.minor, {}, &Release::minor);
  return fixes.empty() || (nearest != fixes.end() && release < *nearest);
}

bool has_symptom(const BugRow& bug, const live::Symptom& symptom) {
  if (!bug.cause.empty() && bug.cause != symptom.cause) return false;
  if (bug.needs != nullptr && !(symptom.*bug.needs)) return false;
  return bug.phrases.empty() || std::ranges::any_of(split(bug.phrases, '|'), [&](const std::string& phrase) {
           const auto has_phrase = [&](std::string_view text) { return text.find(phrase) != std::string_view::npos; };
           return has_phrase(symptom.sentence) || std::ranges::any_of(symptom.evidence, has_phrase);
         });
}

}  // namespace

live::MatchedBug match_known_bug(const live::Symptom& symptom, std::string_view versions) {
  for (const BugRow& bug : known_bugs) {
    const auto is_affected = [&](Release release) { return release >= bug.since && lacks_fix(bug, release); };
    if (has_symptom(bug, symptom) && std::ranges::any_of(releases_in(versions), is_affected))
      return {bug.name, bug.fixed_in, bug.affects};
  }
  return {};
}

}  // namespace faultline::etcd
