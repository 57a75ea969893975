// The rules that compare a reply with what other replies had shown before its request: one pass over the events.
#include <fmt/format.h>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

// The highest revision of some kind that a reply has shown so far.
struct Mark {
  Revision revision = 0;
  OperationIndex source = none;

  void raise(Revision to, OperationIndex by) {
    if (to > revision) *this = {to, by};
  }
};

class RealTimeCheck {
 public:
  explicit RealTimeCheck(Log& log) : log_(log), all_(log.all), newest_sources_(log.all.requests.size()) {
    log_.compacted_by.assign(all_.requests.size(), none);
  }

  void run() {
    for (EventIndex event = 0; event < log_.history.size(); ++event) {
      const OperationIndex o = log_.history.operation_of(event);
      log_.shown_by.push_back(newest_.revision);
      if (o == none || !log_.includes[o]) continue;
      if (log_.history.type(event) == EventType::invoke) {
        log_.floors[o] = newest_.revision;
        newest_sources_[o] = newest_.source;
        log_.compacted_by[o] = compacted_.source;
      } else {
        all_.requests[o].is_ok() ? check_reply(o) : check_refusal(o);
        log_.shown_by.back() = newest_.revision;
      }
    }
    log_.newest = newest_.revision;
  }

 private:
  void check_reply(OperationIndex o) {
    const Request& request = all_.requests[o];
    const Revision floor = log_.floors[o];
    const OperationIndex source = newest_sources_[o];
    const auto earlier = [&] {
      if (source != none && all_.requests[source].compact_at == floor)
        return fmt::format("a compaction at revision {} had succeeded {} before it began", floor, log_.place(source));
      return source == none
                 ? std::string("an empty store is at revision 1")
                 : fmt::format("a reply {} had shown revision {} before it began", log_.place(source), floor);
    };
    if (request.made_revision && request.header <= floor) {
      log_.report({Rule::revision_went_back, o, source, request.header, none, none, "a new write"}, [&] {
        return fmt::format("A write {} got revision {}, although {}.", log_.place(o), request.header, earlier());
      });
    } else if (request.header > 0 && request.header < floor && !request.is_serializable) {
      log_.report({Rule::stale_read, o, source, request.header, none, none, "the newest revision"}, [&] {
        return fmt::format("A linearizable request {} was answered at revision {}, although {}.", log_.place(o),
                           request.header, earlier());
      });
    }
    for (const RequestStep& step : all_.answered(request)) {
      if (step.revision > 0) check_bounds(o, step.revision, step.revision);
    }
    if (request.kind == Request::Kind::compact) {
      check_bounds(o, request.compact_at, request.compact_at - 1);
      compacted_.raise(request.compact_at, o);
    }
    newest_.raise(request.highest, o);
  }

  // The request succeeded. It needed a store at revision `asked` or later, that still had revision `needed`.
  void check_bounds(OperationIndex o, Revision asked, Revision needed) {
    const Request& request = all_.requests[o];
    const Revision current = request.header - (request.made_revision ? 1 : 0);
    const OperationIndex compaction = log_.compacted_by[o];
    const Mark compacted{compaction == none ? 0 : all_.requests[compaction].compact_at, compaction};
    if (request.header > 0 && asked > current) {
      log_.report({Rule::revision_out_of_bounds, o, none, asked, none, none, "served"}, [&] {
        return fmt::format("A request for revision {} {} succeeded on a store at revision {}.", asked, log_.place(o),
                           current);
      });
    } else if (compacted.source != none && needed < compacted.revision && !request.is_serializable) {
      log_.report({Rule::revision_out_of_bounds, o, compacted.source, asked, none, none, "served"}, [&] {
        return fmt::format(
            "A request for revision {} {} succeeded, although a compaction at {} was acknowledged {} before it began.",
            asked, log_.place(o), compacted.revision, log_.place(compacted.source));
      });
    }
  }

  void check_refusal(OperationIndex o) {
    const Request& request = all_.requests[o];
    if (request.refusal == Request::Refusal::other) return;
    // Either branch may have been the one that was refused.
    Revision lowest = no_revision, highest = request.compact_at;
    if (request.kind == Request::Kind::compact) lowest = request.compact_at - 1;
    for (const bool is_else : {false, true}) {
      for (const RequestStep& step : all_.branch(request, is_else)) {
        if (step.revision > 0) lowest = std::min(lowest, step.revision);
        highest = std::max(highest, step.revision);
      }
    }
    if (request.refusal == Request::Refusal::compacted) return check_compacted(o, lowest);
    if (highest > (request.is_serializable ? 0 : log_.floors[o])) return;
    log_.report({Rule::wrong_refusal, o, newest_sources_[o], highest, none, none, "refused as future"}, [&] {
      return fmt::format(
          "A request {} was refused as asking for a future revision, although revision {} existed before it began.",
          log_.place(o), std::max(highest, first_revision));
    });
  }

  void check_compacted(OperationIndex o, Revision needed) {
    const bool asks_for_old = needed != no_revision;
    if (asks_for_old &&
        (log_.scope.others_compact || log_.was_compaction_requested(needed + 1, log_.history.completed(o))))
      return;
    log_.report({Rule::wrong_refusal, o, none, asks_for_old ? needed : 0, none, none, "refused as compacted"}, [&] {
      return fmt::format("A request {} was refused as compacted, although {}.", log_.place(o),
                         asks_for_old ? fmt::format("no compaction above revision {} had been requested", needed)
                                      : "it asked for the newest revision");
    });
  }

  Log& log_;
  const Operations& all_;
  std::vector<OperationIndex> newest_sources_;  // by operation, at its invocation
  Mark newest_{first_revision}, compacted_;
};

}  // namespace

void check_real_time(Log& log) { RealTimeCheck(log).run(); }

}  // namespace faultline::mvcc
