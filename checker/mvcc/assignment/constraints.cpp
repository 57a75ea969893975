#include "constraints.hpp"

namespace faultline::mvcc {
namespace {

class ConstraintBuilder {
  using enum Instruction::Kind;

 public:
  ConstraintBuilder(const Log& log, Constraints& built) : log_(log), all_(log.all), built_(built) {}

  void run(CompactedDeletes compacted_deletes) {
    for (const Change& change : log_.changes) add_change(change);
    for (const OperationIndex o : log_.operations) add_request(o);
    for (const WatchedSpan& watched : log_.watched) add_watched(watched, compacted_deletes);
    for (const Entry& entry : log_.entries) {
      if (entry.owner != none) add_branch(entry.owner, entry.took_else, entry.revision - 1);
    }
    add_refusals();
    for (const Instruction& check : checks_) {
      if (check.kind == modified) built_.demanded_puts.emplace(check.revision, check.keys.begin);
    }
    built_.puts.close();
    built_.deletes.close();
    interleave();
  }

 private:
  static KeyRange only(KeyId key) { return {key, key + 1}; }

  void freeze(KeyId key, Span span) {
    if (span.first > span.last) return;
    built_.puts.add(only(key), span);
    built_.deletes.add(only(key), span);
  }

  void add_change(const Change& change) {
    const KeyRange key = only(change.key);
    if (change.is_delete()) {
      if (change.is_acknowledged) return;
      checks_.push_back({change.revision - 1, deletable, change.source, key});
      checks_.push_back({change.revision, absent, change.source, key});
      return;
    }
    freeze(change.key, {change.revision + 1, change.seen_until});
    // The put checks its create revision anyway. Stated here, it stops a wrong choice at the revision that makes it.
    if (change.create == 0 || change.create > change.revision) return;
    built_.deletes.add(key, {change.create, change.revision});
    const bool is_stated = change.previous != none && log_.changes[change.previous].create == change.create;
    if (is_stated || change.described_by == none) return;
    checks_.push_back({change.create - 1, absent, change.described_by, key});
    if (change.create < change.revision) checks_.push_back({change.create, modified, change.described_by, key});
  }

  void add_request(OperationIndex o) {
    const Request& request = all_.requests[o];
    if (request.kind == Request::Kind::revoke && request.header > 0) {
      checks_.push_back({request.header, lease_gone, o});
      cuts_.push_back(request.header - 1);
    }
    if (request.is_ok() && !request.made_revision) add_branch(o, request.took_else, request.header);
    for (const RequestStep& step : all_.answered(request)) {
      if (step.revision == 0 && request.made_revision) continue;
      const Revision at = step.revision > 0 ? step.revision : request.header;
      checks_.push_back({.revision = at, .kind = count, .operation = o, .keys = step.keys, .step = &step});
    }
    for (const WatchResponse& response : all_.responses_of(request)) {
      for (const WatchEvent& event : all_.events_of(response)) add_event(event, all_.watches[response.watch], o);
    }
    if (log_.scope.others_write) add_cuts(request);
  }

  void add_branch(OperationIndex o, bool is_else, Revision at) {
    const auto conditions = all_.conditions_of(all_.requests[o]);
    if (conditions.empty()) return;
    checks_.push_back({.revision = at, .kind = branch, .operation = o, .is_else = is_else});
    if (is_else) return;
    for (const Condition& condition : conditions) {
      if (condition.number == 0) {
        checks_.push_back({at, absent, o, only(condition.key)});
      } else if (!condition.is_on_version && condition.number <= at) {
        checks_.push_back({condition.number, modified, o, only(condition.key)});
        freeze(condition.key, {condition.number + 1, at});
      }
    }
  }

  void add_event(const WatchEvent& event, const Watch& watch, OperationIndex poll) {
    const Revision revision = event.now.mod;
    if (event.is_update) checks_.push_back({revision - 1, present, poll, only(event.now.key)});
    if (!watch.wants_previous || event.previous.write != none || log_.scope.others_compact) return;
    if (!log_.was_compaction_requested(revision, log_.history.completed(poll)))
      checks_.push_back({revision - 1, absent, poll, only(event.now.key)});
  }

  // Every revision that a request or a reply names differs from its neighbours.
  void add_cuts(const Request& request) {
    cuts_.push_back(request.highest);
    for (const Condition& condition : all_.conditions_of(request)) {
      if (!condition.is_on_version) cuts_.insert(cuts_.end(), {condition.number - 1, condition.number});
    }
    for (const bool is_else : {false, true}) {
      for (const RequestStep& step : all_.branch(request, is_else)) {
        if (step.revision > 0) cuts_.push_back(step.revision);
      }
    }
  }

  void add_watched(const WatchedSpan& watched, CompactedDeletes compacted_deletes) {
    const Watch& watch = all_.watches[watched.watch];
    const auto ban = [&](Bans& bans, Span span) {
      bans.add(watch.keys, span);
      cuts_.insert(cuts_.end(), {span.first - 1, span.last});
    };
    Span rest = watched.span;
    if (watch.sees_puts) ban(built_.puts, rest);
    if (!watch.sees_deletes) return;
    if (compacted_deletes == CompactedDeletes::lost) {
      const auto end = log_.compactions.upper_bound(rest.last);
      for (auto compaction = log_.compactions.lower_bound(rest.first); compaction != end; ++compaction) {
        ban(built_.deletes, {rest.first, compaction->first - 1});
        rest.first = compaction->first + 1;
      }
    }
    ban(built_.deletes, rest);
  }

  // A refusal has no revision. It came no later than the revision of any request that began after it.
  void add_refusals() {
    Revision ceiling = log_.newest;
    for (auto event = static_cast<EventIndex>(log_.history.size()); event-- > 0;) {
      const OperationIndex o = log_.history.operation_of(event);
      if (o == none || !log_.includes[o]) continue;
      const Request& request = all_.requests[o];
      if (log_.history.type(event) != EventType::invoke) {
        if (request.refusal != Request::Refusal::other && request.conditions.size() > 0) add_refusal(o, ceiling);
      } else if (request.header > 0 && !request.is_serializable) {
        ceiling = std::min(ceiling, request.header - (request.made_revision ? 1 : 0));
      }
    }
  }

  // If only one branch has a reason to be refused, the transaction took that one.
  void add_refusal(OperationIndex o, Revision ceiling) {
    const Request& request = all_.requests[o];
    const auto refusable_until = [&](bool is_else) {
      Revision until = 0;
      for (const RequestStep& step : all_.branch(request, is_else)) {
        if (step.revision == 0) continue;
        if (request.refusal == Request::Refusal::future) {
          until = std::max(until, std::min(ceiling, step.revision - 1));
        } else if (log_.scope.others_compact ||
                   log_.was_compaction_requested(step.revision + 1, log_.history.completed(o))) {
          until = ceiling;
        }
      }
      return until;
    };
    const Revision then_until = refusable_until(false);
    const Revision else_until = refusable_until(true);
    const bool is_else = else_until >= log_.floors[o];
    if (is_else == (then_until >= log_.floors[o])) return;
    checks_.push_back(
        {.revision = std::max(then_until, else_until), .kind = refusal, .operation = o, .is_else = is_else});
  }

  // Emits each revision, followed by the checks of the state that it leaves.
  void interleave() {
    std::ranges::stable_sort(checks_, {}, &Instruction::revision);
    cuts_.push_back(log_.newest);
    std::ranges::sort(cuts_);
    built_.instructions.reserve(checks_.size() + 2 * log_.entries.size());
    auto check = checks_.begin();
    auto entry = log_.entries.begin();
    for (Revision done = first_revision;;) {
      for (; check != checks_.end() && check->revision <= done; ++check) built_.instructions.push_back(*check);
      if (done >= log_.newest) return;
      const Revision next = ++done;
      const bool is_known = entry != log_.entries.end() && entry->revision == next;
      if (is_known && entry->owner != none) {
        emit_write(*entry++);
        continue;
      }
      if (is_known) {
        ++entry;
      } else if (log_.scope.others_write) {
        // Other clients may have made any number of revisions, so those that are alike share an instruction.
        done = *std::ranges::lower_bound(cuts_, next);
        if (check != checks_.end()) done = std::min(done, check->revision);
        if (entry != log_.entries.end()) done = std::min(done, entry->revision - 1);
      }
      built_.instructions.push_back({.revision = next, .kind = open, .last = done});
    }
  }

  void emit_write(const Entry& entry) {
    const Request& owner = all_.requests[entry.owner];
    for (const RequestStep& step : all_.branch(owner, entry.took_else)) {
      Instruction instruction{.revision = entry.revision, .operation = entry.owner, .keys = step.keys, .step = &step};
      const auto emit = [&](Instruction::Kind kind) {
        instruction.kind = kind;
        built_.instructions.push_back(instruction);
      };
      if (step.kind == RequestStep::Kind::put) {
        instruction.change = &*std::ranges::lower_bound(log_.changes_of(entry), step.keys.begin, {}, &Change::key);
        if (instruction.change->described_by != none) instruction.operation = instruction.change->described_by;
        emit(put);
        continue;
      }
      if (owner.is_ok() && step.revision == 0) emit(count);
      if (step.kind == RequestStep::Kind::remove) emit(erase);
    }
  }

  const Log& log_;
  const Operations& all_;
  Constraints& built_;
  std::vector<Instruction> checks_;
  std::vector<Revision> cuts_;  // An `open` instruction does not reach beyond any of these.
};

}  // namespace

Constraints::Constraints(const Log& log, CompactedDeletes compacted_deletes)
    : puts(log.all.keys.size()), deletes(log.all.keys.size()) {
  ConstraintBuilder(log, *this).run(compacted_deletes);
}

KeyRange listed_keys(const Operations& all, const RequestStep& step) {
  const auto found = all.found(step);
  if (step.count == std::ssize(found)) return step.keys;
  return {step.keys.begin, found.empty() ? step.keys.begin : found.back().key + 1};
}

bool lists_key(const Operations& all, const RequestStep& step, KeyId key) {
  return std::ranges::binary_search(all.found(step), key, {}, &KeyValue::key);
}

}  // namespace faultline::mvcc
