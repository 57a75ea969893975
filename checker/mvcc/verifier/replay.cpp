// Confirms a valid history: it runs the writes and the certificate's causes on a plain store, in the order of their
// revisions, and compares every reply and every watch with what that store would have said.
#include <fmt/format.h>

#include <algorithm>

#include "schedule.hpp"
#include "store.hpp"
#include "verify.hpp"

namespace faultline::mvcc::verifier {
namespace {

using Journal = std::vector<std::vector<KeyValue>>;

bool held_at(const Journal& journal, const Condition& condition, Revision at) {
  const std::vector<KeyValue>& states = journal[condition.key];
  const auto after = std::ranges::upper_bound(states, at, {}, &KeyValue::mod);
  if (after == states.begin() || std::prev(after)->write == none) return condition.number == 0;
  return condition.number == (condition.is_on_version ? std::prev(after)->version : std::prev(after)->mod);
}

void expect_schedule(const Evidence& whole, std::span<const MvccProof::Cause> causes, const Journal& journal) {
  std::map<LeaseId, Revision> released;
  for (const std::vector<KeyValue>& states : journal) {
    for (std::size_t i = 0; i < states.size(); ++i) {
      if (states[i].lease == 0) continue;
      const Revision replaced = i + 1 < states.size() ? states[i + 1].mod : whole.newest + 1;
      released[states[i].lease] = std::max(released[states[i].lease], replaced);
    }
  }
  const auto hold = [&](const Request& request, Revision at) {
    const auto holds = [&](const Condition& condition) { return held_at(journal, condition, at); };
    return std::optional(std::ranges::all_of(whole.all.conditions_of(request), holds));
  };
  const auto unplaced = first_unplaced(whole, {.others_compact = whole.all.scope.others_compact,
                                               .conditions_hold = hold,
                                               .is_complete = true,
                                               .causes = causes,
                                               .released_at = [&](LeaseId lease) { return released[lease]; }});
  if (unplaced) throw Mismatch{"a compaction, refusal or revoke has no place in the log", unplaced->revision};
}

void replay_or_throw(const Evidence& whole, std::span<const MvccProof::Cause> causes) {
  for (const auto& [id, lease] : whole.leases)
    expect(id == 0 || !lease.is_reused, "a lease is granted or revoked twice", lease.floor);
  const Script script(whole);
  const bool has_schedule = needs_schedule(whole.all);
  Journal journal(whole.all.keys.size());
  Store store(script, has_schedule ? &journal : nullptr);
  auto cause = causes.begin();
  while (const Revision revision = store.next_unowned()) {
    const Revision next_caused = cause == causes.end() ? no_revision : cause->revision;
    expect(next_caused >= revision, "there are two owners", next_caused);
    if (next_caused == revision) {
      store.run(*cause++);
    } else {
      store.pass_foreign(next_caused - 1);
    }
  }
  if (cause != causes.end()) throw Mismatch{"no cause is needed", cause->revision};
  if (has_schedule) expect_schedule(whole, causes, journal);
}

}  // namespace

std::string replay(const Evidence& whole, std::span<const MvccProof::Cause> causes) {
  try {
    replay_or_throw(whole, causes);
  } catch (const Mismatch& mismatch) {
    return fmt::format("at revision {}, {}", mismatch.revision, mismatch.what);
  }
  return {};
}

}  // namespace faultline::mvcc::verifier
