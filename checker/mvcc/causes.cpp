// Finds a cause for each revision that no write owns: an indeterminate operation, or the end of a lease.
//
// Deletes have no unique value, so this is a bipartite matching. The cause of a revision was nearly always requested
// just before it, so augmenting paths are first sought among the latest candidates, which keeps the work linear.
#include <fmt/format.h>

#include <set>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

class CauseMatching {
 public:
  explicit CauseMatching(Log& log)
      : log_(log), all_(log.all), steps_left_(50'000'000 + 500 * static_cast<std::int64_t>(log.operations.size())) {}

  void run() {
    for (const Entry& entry : log_.entries) {
      if (entry.owner != none && !all_.requests[entry.owner].is_ok())
        log_.causes.push_back({entry.revision, entry.owner, entry.took_else});
    }
    if (log_.scope.is_partial || !log_.undecided.empty()) return;
    gather_candidates();
    for (const Entry& entry : log_.entries) {
      if (entry.owner == none && !match(entry)) return;
    }
    for (const Candidate& candidate : candidates_) {
      if (candidate.taken_by == nullptr) continue;
      const bool took_else =
          candidate.operation != none && !branch_fits(candidate.operation, false, *candidate.taken_by);
      log_.causes.push_back({candidate.taken_by->revision, candidate.operation, took_else, candidate.lease});
    }
    std::ranges::sort(log_.causes, {}, &MvccProof::Cause::revision);
    if (!log_.scope.others_write) count_revisions();
  }

 private:
  struct Candidate {
    Revision floor = 0;  // it can only make a higher revision
    OperationIndex operation = none;
    LeaseId lease = 0;
    bool deletes = true;
    const Entry* taken_by = nullptr;
  };

  void gather_candidates() {
    for (const OperationIndex o : log_.operations) {
      const Request& request = all_.requests[o];
      if (request.outcome == Outcome::fail) continue;
      if (request.is_ok() || log_.placed[o] != 0) continue;
      const auto has = [&](RequestStep::Kind kind) {
        return has_step(all_.branch(request, false), kind) || has_step(all_.branch(request, true), kind);
      };
      if (has(RequestStep::Kind::put) || has(RequestStep::Kind::remove))
        candidates_.push_back({.floor = log_.floors[o], .operation = o, .deletes = has(RequestStep::Kind::remove)});
    }
    for (const auto& [id, lease] : log_.leases) candidates_.push_back({.floor = lease.end_floor, .lease = id});
    std::ranges::stable_sort(candidates_, {}, &Candidate::floor);
    for (std::size_t i = 0; i < candidates_.size(); ++i) {
      if (candidates_[i].operation == none) leases_[candidates_[i].lease] = i;
      if (candidates_[i].operation != none && candidates_[i].deletes) deleters_.push_back(i);
    }
  }

  [[nodiscard]] bool is_complete(const Entry& entry) const { return log_.last_blank(entry.revision) != entry.revision; }

  [[nodiscard]] bool branch_fits(OperationIndex o, bool is_else, const Entry& entry) const {
    const auto branch = all_.branch(all_.requests[o], is_else);
    const auto is_deleted = [&](const Change& change) { return deletes_key(branch, change.key); };
    if (!std::ranges::all_of(log_.changes_of(entry), is_deleted)) return false;
    if (log_.conditions_hold(all_.requests[o], entry.revision - 1) == std::optional(is_else)) return false;
    return !is_complete(entry) || (!has_step(branch, RequestStep::Kind::put) && log_.spared_key(branch, entry) == none);
  }

  [[nodiscard]] bool lease_fits(LeaseId id, const Entry& entry) const {
    const LeaseLife& lease = log_.leases.at(id);
    const Revision before = entry.revision - 1;
    if (entry.revision > lease.revoked_at) return false;
    for (const Change& change : log_.changes_of(entry)) {
      const KeyState state = log_.state_at(change.key, before);
      if (state.is_certain && (state.put == nullptr || all_.writes[state.put->write].lease != id)) return false;
    }
    return std::ranges::none_of(lease.puts, [&](const Change* put) {
      if (put->revision > entry.revision) return true;
      const KeyState state = log_.state_at(put->key, entry.revision);
      return state.put == put && state.is_certain;
    });
  }

  // The candidates that fit the revision, among its keys' leases and the latest `window` operations before it.
  std::vector<std::size_t> fitting(const Entry& entry, std::size_t window) {
    std::vector<std::size_t> found;
    const auto add_lease = [&](LeaseId id) {
      const std::size_t candidate = leases_.at(id);
      --steps_left_;
      if (candidates_[candidate].floor < entry.revision && lease_fits(id, entry)) found.push_back(candidate);
    };
    const KeyState state = log_.state_at(log_.changes_of(entry).front().key, entry.revision - 1);
    const LeaseId held = state.put == nullptr ? 0 : all_.writes[state.put->write].lease;
    if (held != 0) add_lease(held);
    auto next =
        std::ranges::lower_bound(deleters_, entry.revision, {}, [&](std::size_t i) { return candidates_[i].floor; });
    for (std::size_t left = window; left > 0 && next != deleters_.begin(); --left, --steps_left_) {
      const OperationIndex o = candidates_[*--next].operation;
      if (branch_fits(o, false, entry) || branch_fits(o, true, entry)) found.push_back(*next);
    }
    // A blank revision may have given the key another lease.
    for (auto lease = leases_.begin(); !state.is_certain && window == SIZE_MAX && lease != leases_.end(); ++lease) {
      if (lease->first != held) add_lease(lease->first);
    }
    return found;
  }

  // Breadth first. `visited` gets the revisions that compete for the same candidates.
  bool augment(const Entry& entry, std::size_t window, std::vector<const Entry*>& visited) {
    struct Link {
      std::size_t from = 0, candidate = 0;  // visited[from] would take the candidate of this revision
    };
    visited = {&entry};
    std::vector<Link> links(1);
    std::set<std::size_t> seen;
    for (std::size_t at = 0; at < visited.size() && at < window && steps_left_ > 0; ++at) {
      for (const std::size_t candidate : fitting(*visited[at], window)) {
        if (candidates_[candidate].taken_by == nullptr) {
          for (Link link{at, candidate};; link = links[link.from]) {
            candidates_[link.candidate].taken_by = visited[link.from];
            if (link.from == 0) return true;
          }
        }
        if (!seen.insert(candidate).second) continue;
        visited.push_back(candidates_[candidate].taken_by);
        links.push_back({at, candidate});
      }
    }
    return false;
  }

  bool match(const Entry& entry) {
    std::vector<const Entry*> rivals;
    for (const std::size_t window : {std::size_t{8}, std::size_t{128}, SIZE_MAX}) {
      if (augment(entry, window, rivals)) return true;
    }
    if (steps_left_ <= 0) {
      log_.undecided = "there are too many ways to match deletes with indeterminate operations";
      return false;
    }
    const Change& change = log_.changes_of(entry).front();
    Violation violation{Rule::unexplained_delete, change.source, none, entry.revision, change.key, none,
                        log_.change_text(change)};
    for (const Entry* rival : std::span(rivals).subspan(1)) violation.rivals.push_back(rival->revision);
    log_.report(std::move(violation), [&] {
      return fmt::format("A watch {} shows {} at revision {}, but {}.", log_.place(change.source),
                         log_.change_text(change), entry.revision,
                         rivals.size() == 1
                             ? "no delete, revoke or expiry can have made that revision"
                             : "every delete, revoke or expiry that can have made it is needed for another");
    });
    return false;
  }

  // Where no other client writes, each revision changes a key and needs a cause of its own.
  void count_revisions() {
    auto entry = log_.entries.begin();
    std::size_t needed = 0;
    for (Revision revision = first_revision + 1; revision <= log_.newest; ++revision) {
      const bool is_known = entry != log_.entries.end() && entry->revision == revision;
      if (is_known && (entry++)->owner != none) continue;
      const bool is_empty = !is_known && log_.last_blank(revision) != revision;
      if (!is_empty && needed < candidates_.size() && candidates_[needed++].floor < revision) continue;
      const OperationIndex source = log_.first_to_show(revision);
      return log_.report({Rule::unexplained_revision, source, none, revision, none, none, "exists"}, [&] {
        return fmt::format("A reply {} shows that the store reached revision {}, but {}.", log_.place(source), revision,
                           is_empty ? "a watch of all keys shows no change at that revision"
                                    : "fewer writes had been requested by then than it takes to get there");
      });
    }
  }

  Log& log_;
  const Operations& all_;
  std::int64_t steps_left_;
  std::vector<Candidate> candidates_;      // by floor
  std::vector<std::size_t> deleters_;      // the candidates that are operations with a delete
  std::map<LeaseId, std::size_t> leases_;  // the candidate of each
};

}  // namespace

void match_causes(Log& log) { CauseMatching(log).run(); }

}  // namespace faultline::mvcc
