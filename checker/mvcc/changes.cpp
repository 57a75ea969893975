// Checks each change, comparison and previous value against the state of its key one revision earlier.
#include <fmt/format.h>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

class ChangeCheck {
 public:
  explicit ChangeCheck(Log& log) : log_(log), all_(log.all) {
    for (const OperationIndex o : log.operations) {
      if (const Request& request = all_.requests[o]; request.kind == Request::Kind::revoke && request.header > 0)
        revokes_.emplace(request.lease, o);
    }
    // A lease that is granted again may hold keys after a revoke.
    std::set<LeaseId> granted;
    for (const Request& request : all_.requests) {
      const bool may_grant = request.kind == Request::Kind::grant && request.outcome != Outcome::fail;
      if (may_grant && !granted.insert(request.lease).second) revokes_.erase(request.lease);
    }
  }

  void run() {
    const std::size_t before = log_.violations.size();
    for (const Entry& entry : log_.entries) {
      if (entry.owner != none) check_owner(entry);
      for (ChangeId id = entry.changes.begin; id < entry.changes.end; ++id) check_change(log_.changes[id]);
      if (log_.violations.size() > before) return;
    }
    for (const OperationIndex o : log_.operations) {
      const Request& request = all_.requests[o];
      if (request.is_ok() && request.kind == Request::Kind::transaction && !request.made_revision)
        check_branch(o, request.took_else, request.header);
      for (const WatchResponse& response : all_.responses_of(request)) {
        for (const WatchEvent& event : all_.events_of(response)) check_previous(event, response, o);
      }
    }
  }

 private:
  void check_owner(const Entry& entry) {
    const Request& owner = all_.requests[entry.owner];
    check_branch(entry.owner, entry.took_else, entry.revision - 1);
    if (owner.is_ok() || log_.last_blank(entry.revision) == entry.revision) return;
    const KeyId spared = log_.spared_key(all_.branch(owner, entry.took_else), entry);
    if (spared == none) return;
    const OperationIndex shown_by = log_.changes_of(entry).front().source;
    log_.report(
        {Rule::revision_conflict, shown_by, entry.owner, entry.revision, spared, none,
         "no delete of " + log_.key_text(spared)},
        [&] {
          return fmt::format(
              "Revision {} belongs to a transaction {} that deletes {}, but a watch of all keys shows no such delete.",
              entry.revision, log_.place(entry.owner), log_.key_text(spared));
        });
  }

  void check_branch(OperationIndex o, bool took_else, Revision at) {
    const std::optional<bool> hold = log_.conditions_hold(all_.requests[o], at);
    if (!hold || *hold != took_else) return;
    log_.report(
        {Rule::wrong_compare, o, none, at, none, none, took_else ? "comparison false" : "comparison true"}, [&] {
          return fmt::format("A transaction {} took its {} branch, although its comparison is {} at revision {}.",
                             log_.place(o), took_else ? "failure" : "success", *hold, at);
        });
  }

  void check_change(Change& change) {
    const Change* previous = change.previous == none ? nullptr : &log_.changes[change.previous];
    const KeyState before = log_.state_after(previous, change.key, change.revision - 1);
    const OperationIndex other = previous == nullptr ? none : previous->source;
    if (!change.is_delete()) {
      check_lease(change);
      if (before.is_certain) check_metadata(change, before.put, other);
    } else if (before.is_certain && before.put == nullptr) {
      log_.report({Rule::wrong_read, change.source, other, change.revision, change.key, none, log_.change_text(change)},
                  [&] {
                    return fmt::format("A reply {} shows {} at revision {}, but that key did not exist then.",
                                       log_.place(change.source), log_.change_text(change), change.revision);
                  });
    }
  }

  // Also fills in what no reply has shown, for the next put of the key.
  void check_metadata(Change& put, const Change* before, OperationIndex other) {
    const Revision create = before == nullptr ? put.revision : before->create;
    const std::int64_t version = before == nullptr ? 1 : before->version == 0 ? 0 : before->version + 1;
    const auto differ = [](std::int64_t a, std::int64_t b) { return a != 0 && b != 0 && a != b; };
    const bool claims_creation = put.version == 1 || put.create == put.revision;
    if (differ(put.create, create) || differ(put.version, version) || (before != nullptr && claims_creation)) {
      const std::string shown = fmt::format("version {} and create revision {}", put.version, put.create);
      log_.report({Rule::wrong_metadata, put.described_by, other, put.revision, put.key, none, shown}, [&] {
        return fmt::format("A reply {} shows {} at revision {} with {}, but {}.", log_.place(put.described_by),
                           log_.write_text(put.write), put.revision, shown,
                           before == nullptr ? "that put created the key"
                           : version == 0
                               ? fmt::format("the key has existed since revision {}", before->revision)
                               : fmt::format("the log gives version {} and create revision {}", version, create));
      });
    }
    put.create = std::max(put.create, create);
    put.version = std::max(put.version, version);
  }

  // A revoke removes the keys of its lease by the revision in its reply, and no key gets that lease afterwards.
  void check_lease(const Change& put) {
    const LeaseId lease = all_.writes[put.write].lease;
    const auto revoke = lease == 0 ? revokes_.end() : revokes_.find(lease);
    if (revoke == revokes_.end() || !log_.includes[all_.writes[put.write].writer]) return;
    const Revision revoked_by = all_.requests[revoke->second].header;
    const KeyState state = log_.state_at(put.key, revoked_by);
    if (put.revision <= revoked_by && (state.put != &put || !state.is_certain)) return;
    log_.report({Rule::revoked_lease_key, revoke->second, put.source, std::max(put.revision, revoked_by), put.key, none,
                 fmt::format("lease {} is revoked", lease)},
                [&] {
                  return fmt::format("Lease {} was revoked by revision {} {}, but {} {} holds it at revision {}.",
                                     lease, revoked_by, log_.place(revoke->second), log_.write_text(put.write),
                                     log_.place(put.source), std::max(put.revision, revoked_by));
                });
  }

  void check_previous(const WatchEvent& event, const WatchResponse& response, OperationIndex poll) {
    const WatchId id = response.watch;
    const Watch& watch = all_.watches[id];
    const bool has_previous = event.previous.write != none;
    if (has_previous) has_had_previous_[id] = true;
    if (!has_previous && !(watch.wants_previous && log_.includes[watch.creator])) return;
    const Revision revision = event.now.mod;
    const KeyState before = log_.state_at(event.now.key, revision - 1);
    if (has_previous ? before.put != nullptr && before.put->write == event.previous.write
                     : before.put == nullptr || !before.is_certain || log_.scope.others_compact ||
                           log_.was_compaction_requested(revision, log_.history.completed(poll)))
      return;
    // etcd may prepare a few responses before it has noted the option. A watch that never gets values has another bug.
    constexpr std::int64_t last_early_response = 8;
    const bool is_early = !has_had_previous_[id] && response.number <= last_early_response;
    log_.report(
        {is_early ? Rule::watch_lacks_first_prev_kv : Rule::watch_wrong_prev_kv, poll,
         before.last == nullptr ? none : before.last->source, revision, event.now.key, id},
        [&] {
          return fmt::format(
              "{} received the event of {} at revision {} {} with {}, but {}.", log_.watch_text(id, poll),
              log_.key_text(event.now.key), revision, log_.place(poll),
              has_previous ? "the previous value " + log_.write_text(event.previous.write) : "no previous value",
              before.last == nullptr ? "the log has no earlier change of that key"
                                     : fmt::format("the log has {} at revision {}", log_.change_text(*before.last),
                                                   before.last->revision));
        });
  }

  Log& log_;
  const Operations& all_;
  std::vector<bool> has_had_previous_ = std::vector<bool>(all_.watches.size());  // by watch
  std::map<LeaseId, OperationIndex> revokes_;                                    // that were acknowledged
};

}  // namespace

void check_changes(Log& log) { ChangeCheck(log).run(); }

}  // namespace faultline::mvcc
