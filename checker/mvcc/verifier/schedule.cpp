#include "schedule.hpp"

#include <algorithm>
#include <array>

namespace faultline::mvcc::verifier {
namespace {

// A serializable read may be refused by a member that lags, so it has no place in real time.
bool lacks_revision(const Request& request) {
  if (!request.is_ok()) return request.refusal != Request::Refusal::other && !request.is_serializable;
  return request.compact_at > 0 || (request.kind == Request::Kind::revoke && request.header == 0);
}

class Scheduler {
 public:
  Scheduler(const Evidence& evidence, const KnownLog& log)
      : evidence_(evidence), all_(evidence.all), history_(*all_.history), log_(log), positions_(evidence.positions) {
    for (const MvccProof::Cause& cause : log.causes) {
      if (cause.operation != none) positions_[cause.operation] = {cause.revision, cause.took_else};
    }
    gather_compactions();
    gather_old_reads();
  }

  std::optional<Unplaced> run() {
    Floor floor;
    for (EventIndex event = 0; event < history_.size(); ++event) {
      const OperationIndex o = history_.operation_of(event);
      if (o != none && evidence_.includes[o] && history_.type(event) != EventType::invoke) {
        const Request& request = all_.requests[o];
        const Revision reached = std::max(request.highest, lacks_revision(request) ? lowest_place(o) : 0);
        if (reached == no_revision) return Unplaced{o, floor.revision};
        if (reached > floor.revision) floor = {reached, {o, floor.revision}};
      }
      floors_.push_back(floor);
    }
    return first_overtaken();
  }

 private:
  struct Floor {
    Revision revision = first_revision;
    Unplaced raised_by;
  };
  // Something can only happen after this event, and once the store has this revision.
  struct Earliest {
    EventIndex event = 0;
    Revision revision = 0;

    void raise(Earliest to) { *this = {std::max(event, to.event), std::max(revision, to.revision)}; }
  };
  struct Compaction {
    EventIndex invoked = none;
    OperationIndex acknowledged = none;
  };
  // A branch is refused at the revisions from `first` to `last`.
  struct Refusable {
    Revision first = no_revision, last = 0;
  };

  // Only one compaction at a revision succeeds: the acknowledged one, or at best the first that was requested.
  void gather_compactions() {
    const auto add_possible = [&](Revision at, EventIndex invoked) {
      Compaction& compaction = compactions_[at];
      if (compaction.acknowledged == none) compaction.invoked = std::min(compaction.invoked, invoked);
    };
    for (const NotedCompaction& noted : all_.noted_compactions) add_possible(noted.revision, noted.invoked);
    for (const OperationIndex o : evidence_.operations) {
      const Request& request = all_.requests[o];
      if (request.kind != Request::Kind::compact) continue;
      if (request.is_indeterminate()) add_possible(request.compact_at, history_.invoked(o));
      if (request.is_ok()) compactions_[request.compact_at] = {history_.invoked(o), o};
    }
  }

  // A request that was served a revision, or compacted at it, precedes every higher compaction.
  void gather_old_reads() {
    for (const OperationIndex o : evidence_.operations) {
      const Request& request = all_.requests[o];
      const bool has_run = request.is_ok() || positions_[o].revision > 0;
      if (!has_run || request.is_serializable) continue;
      const EventIndex invoked = history_.invoked(o);
      if (request.compact_at > 0) served_[request.compact_at].raise({invoked, request.compact_at});
      for (const RequestStep& step : all_.branch(request, request.took_else || positions_[o].took_else)) {
        if (step.revision > 0)
          served_[step.revision].raise({invoked, std::max(request.header, positions_[o].revision)});
      }
    }
    Earliest so_far;
    for (auto& [revision, earliest] : served_) {
      so_far.raise(earliest);
      earliest = so_far;
    }
  }

  [[nodiscard]] Revision floor_of(OperationIndex o) const { return floors_[history_.invoked(o)].revision; }

  // The lowest revision at which `o` can run, if it is this compaction or follows it.
  [[nodiscard]] Revision place_after(Revision compaction, EventIndex requested, OperationIndex o) const {
    Earliest earliest{std::max(requested, history_.invoked(o)), compaction};
    if (const auto above = served_.lower_bound(compaction); above != served_.begin())
      earliest.raise(std::prev(above)->second);
    if (earliest.event >= history_.completed(o)) return no_revision;
    return std::max(earliest.revision, floors_[earliest.event].revision);
  }

  [[nodiscard]] Revision place_after_any_from(Revision least, OperationIndex o) const {
    if (log_.others_compact) return place_after(least, 0, o);
    Revision best = no_revision;
    for (auto next = compactions_.lower_bound(least); next != compactions_.end(); ++next) {
      if (best <= std::max(next->first, floor_of(o))) break;
      best = std::min(best, place_after(next->first, next->second.invoked, o));
    }
    return best;
  }

  // no_revision if there is none.
  [[nodiscard]] Revision lowest_place(OperationIndex o) const {
    const Request& request = all_.requests[o];
    if (!request.is_ok()) return place_of_refusal(o);
    if (request.kind == Request::Kind::revoke) return log_.is_complete ? log_.released_at(request.lease) : 0;
    if (compactions_.at(request.compact_at).acknowledged != o) return no_revision;
    const Revision place = place_after(request.compact_at, 0, o);
    return request.header > 0 && place > request.header ? no_revision : place;
  }

  [[nodiscard]] Refusable refusable(OperationIndex o, bool is_else) const {
    const Request& request = all_.requests[o];
    Revision highest = request.compact_at;
    Revision least_compaction = request.kind == Request::Kind::compact ? request.compact_at : no_revision;
    for (const RequestStep& step : all_.branch(request, is_else)) {
      highest = std::max(highest, step.revision);
      if (step.revision > 0) least_compaction = std::min(least_compaction, step.revision + 1);
    }
    if (request.refusal == Request::Refusal::future) return {floor_of(o), highest - 1};
    if (least_compaction == no_revision) return {};
    return {place_after_any_from(least_compaction, o), no_revision - 1};
  }

  [[nodiscard]] Revision place_of_refusal(OperationIndex o) const {
    constexpr Revision longest_scan = 1 << 16;
    const Request& request = all_.requests[o];
    const bool has_conditions = request.conditions.size() > 0;
    const std::array branches{refusable(o, false), has_conditions ? refusable(o, true) : Refusable()};
    const Revision first = std::min(branches[0].first, branches[1].first);
    for (Revision at = first; at <= std::max(branches[0].last, branches[1].last); ++at) {
      // Other clients can take the store to any revision without changing our keys.
      const bool is_beyond_log = at > evidence_.newest && !(all_.scope.others_write && log_.is_complete);
      if (is_beyond_log || at - first > longest_scan) return log_.is_complete ? no_revision : at;
      const std::optional<bool> hold = log_.conditions_hold(request, at);
      for (const bool is_else : {false, true}) {
        const Refusable& span = branches[is_else ? 1 : 0];
        if (span.first <= at && at <= span.last && hold != is_else) return at;
      }
    }
    return no_revision;
  }

  // Checks everything that has a revision against the floors as the placed requests have raised them.
  [[nodiscard]] std::optional<Unplaced> first_overtaken() const {
    std::optional<Unplaced> found;
    const auto happens = [&](EventIndex after, Revision on_state) {
      if (!found && floors_[after].revision > on_state) found = floors_[after].raised_by;
    };
    const auto uses_lease = [&](LeaseId id, Revision on_state) {
      const OperationIndex grant = evidence_.lease(id).grant;
      if (id != 0 && grant != none) happens(history_.invoked(grant), on_state);
    };
    for (const OperationIndex o : evidence_.operations) {
      const Request& request = all_.requests[o];
      if (request.header > 0 && !request.is_serializable) happens(history_.invoked(o), request.header);
      if (request.header > 0 && request.kind == Request::Kind::revoke) uses_lease(request.lease, request.header);
      const auto [made, took_else] = positions_[o];
      if (made == 0) continue;
      happens(history_.invoked(o), made - 1);
      for (const RequestStep& step : all_.branch(request, took_else)) {
        if (step.kind == RequestStep::Kind::put) uses_lease(all_.writes[step.write].lease, made - 1);
      }
    }
    for (const MvccProof::Cause& cause : log_.causes) {
      if (cause.operation == none) happens(evidence_.lease(cause.lease).ends_after, cause.revision - 1);
    }
    return found;
  }

  const Evidence& evidence_;
  const Operations& all_;
  const History& history_;
  const KnownLog& log_;
  std::vector<Position> positions_;
  std::map<Revision, Compaction> compactions_;
  std::map<Revision, Earliest> served_;  // when all requests for revisions up to this one can have run
  std::vector<Floor> floors_;            // by event: the revision that the store has reached after it
};

}  // namespace

bool needs_schedule(const Operations& all) { return std::ranges::any_of(all.requests, lacks_revision); }

std::optional<Unplaced> first_unplaced(const Evidence& evidence, const KnownLog& log) {
  return Scheduler(evidence, log).run();
}

}  // namespace faultline::mvcc::verifier
