// Rebuilds the log from acknowledged writes and from every key that a reply shows, and reports where they disagree.
#include <fmt/format.h>

#include <tuple>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

class LogBuilder {
 public:
  explicit LogBuilder(Log& log) : log_(log), all_(log.all), change_of_(log.all.writes.size(), none) {}

  void run() {
    for (const OperationIndex o : log_.operations) {
      if (all_.requests[o].made_revision) add_acknowledged(o);
    }
    for (const OperationIndex o : log_.operations) add_shown(o);
    merge_changes();
    make_entries();
    mark_threatened_keys();
  }

 private:
  struct Owner {
    Revision revision = 0;
    OperationIndex operation = none;
    bool took_else = false;
  };

  void add_put(WriteId write, Revision revision, OperationIndex source, bool is_acknowledged) {
    change_of_[write] = static_cast<ChangeId>(log_.changes.size());
    log_.changes.push_back({.revision = revision,
                            .key = all_.writes[write].key,
                            .write = write,
                            .source = source,
                            .is_acknowledged = is_acknowledged});
  }

  void add_acknowledged(OperationIndex o) {
    const Request& request = all_.requests[o];
    owners_.push_back({request.header, o, request.took_else});
    for (const RequestStep& step : all_.answered(request)) {
      if (step.kind == RequestStep::Kind::put) add_put(step.write, request.header, o, true);
      for (const KeyId key : all_.deleted_by(step))
        log_.changes.push_back({.revision = request.header, .key = key, .source = o, .is_acknowledged = true});
    }
  }

  void add_shown(OperationIndex o) {
    const Request& request = all_.requests[o];
    const Revision base = request.header - (request.made_revision ? 1 : 0);
    for (const RequestStep& step : all_.answered(request)) {
      for (const KeyValue& shown : all_.found(step)) show(shown, step.revision > 0 ? step.revision : base, o);
    }
    for (const WatchResponse& response : all_.responses_of(request)) {
      for (const WatchEvent& event : all_.events_of(response)) {
        const KeyValue& now = event.now;
        now.write == none ? log_.changes.push_back({.revision = now.mod, .key = now.key, .source = o})
                          : show(now, now.mod, o);
        if (event.previous.write != none) show(event.previous, now.mod - 1, o);
      }
    }
  }

  // The reply of `o` says that this was the key's state at revision `at`.
  void show(const KeyValue& shown, Revision at, OperationIndex o) {
    if (change_of_[shown.write] == none && !place_writer(shown, o)) return;
    Change& change = log_.changes[change_of_[shown.write]];
    if (change.revision != shown.mod) {
      return report(Rule::duplicate_write, shown, o, change.source, [&] {
        return fmt::format("but that write has revision {} {}", change.revision, log_.place(change.source));
      });
    }
    change.seen_until = std::max(change.seen_until, at);
    const Write& write = all_.writes[shown.write];
    if (write.writer != none && log_.includes[write.writer] && write.lease != shown.lease) {
      return report(Rule::wrong_metadata, shown, o, write.writer, [&] {
        return fmt::format("with lease {}, but it was written with lease {} {}", shown.lease, write.lease,
                           log_.place(write.writer));
      });
    }
    const auto differ = [](std::int64_t a, std::int64_t b) { return a != 0 && b != 0 && a != b; };
    if (differ(change.create, shown.create) || differ(change.version, shown.version)) {
      return report(Rule::wrong_metadata, shown, o, change.described_by, [&] {
        return fmt::format("with version {} and create revision {}, but another reply {} has {} and {}", shown.version,
                           shown.create, log_.place(change.described_by), change.version, change.create);
      });
    }
    if (shown.create > change.create || shown.version > change.version) change.described_by = o;
    change.create = std::max(change.create, shown.create);
    change.version = std::max(change.version, shown.version);
  }

  // Why this branch of an indeterminate transaction cannot have made that revision; empty if it can.
  [[nodiscard]] std::string why_refused(OperationIndex o, bool is_else, Revision made) const {
    const OperationIndex compaction = log_.compacted_by[o];
    for (const RequestStep& step : all_.branch(all_.requests[o], is_else)) {
      if (step.revision >= made) return fmt::format("it reads revision {}, which did not exist yet", step.revision);
      if (step.revision > 0 && compaction != none && step.revision < all_.requests[compaction].compact_at)
        return fmt::format("it reads revision {}, which had been compacted {}", step.revision, log_.place(compaction));
    }
    return {};
  }

  // For a value that no acknowledged write has put into the log. False if it must not be there.
  bool place_writer(const KeyValue& shown, OperationIndex o) {
    const Write& write = all_.writes[shown.write];
    const OperationIndex writer = write.writer;
    if (writer == none || !log_.includes[writer]) {
      if (log_.scope.is_partial) return add_put(shown.write, shown.mod, o, false), true;
      report(Rule::phantom_value, shown, o, none, [] { return "but no operation writes that value"; });
      return false;
    }
    const Request& request = all_.requests[writer];
    if (!request.is_indeterminate()) {
      report(Rule::refused_write_applied, shown, o, writer, [&] {
        if (request.refusal == Request::Refusal::future)
          return "but the transaction that writes it was refused because it reads a future revision " +
                 log_.place(writer);
        return fmt::format("but {} {}",
                           request.is_ok() ? "the transaction that writes it took its other branch"
                           : request.refusal == Request::Refusal::compacted
                               ? "the transaction that writes it was refused because it reads a compacted revision"
                               : "the request that writes it was refused",
                           log_.place(writer));
      });
      return false;
    }
    if (const std::string why = why_refused(writer, write.is_in_else, shown.mod); !why.empty()) {
      report(Rule::refused_write_applied, shown, o, writer, [&] {
        return fmt::format("but the transaction that writes it {} had to be refused: {}", log_.place(writer), why);
      });
      return false;
    }
    if (log_.placed[writer] != 0) {
      report(Rule::duplicate_write, shown, o, writer, [&] {
        return fmt::format("but the other branch of that transaction {} ran at revision {}", log_.place(writer),
                           log_.placed[writer]);
      });
      return false;
    }
    if (shown.mod <= log_.floors[writer]) {
      report(Rule::revision_went_back, shown, o, writer, [&] {
        return fmt::format("but revision {} had been shown before that write began {}", log_.floors[writer],
                           log_.place(writer));
      });
    }
    log_.placed[writer] = shown.mod;
    owners_.push_back({shown.mod, writer, write.is_in_else});
    for (const RequestStep& step : all_.branch(request, write.is_in_else)) {
      if (step.kind == RequestStep::Kind::put) add_put(step.write, shown.mod, o, false);
    }
    return true;
  }

  template <class Objection>
  void report(Rule rule, const KeyValue& shown, OperationIndex o, OperationIndex other, const Objection& objection) {
    if (log_.violations.contains(rule)) return;
    log_.report({rule, o, other, shown.mod, shown.key, none, log_.write_text(shown.write)}, [&] {
      return fmt::format("A {} {} shows {} at revision {}, {}.",
                         all_.requests[o].kind == Request::Kind::watch ? "watch" : "reply", log_.place(o),
                         log_.write_text(shown.write), shown.mod, objection());
    });
  }

  void report_conflict(const Change& change, OperationIndex other, const std::string& content) {
    log_.report(
        {Rule::revision_conflict, change.source, other, change.revision, change.key, none, log_.change_text(change)},
        [&] {
          return fmt::format("Revision {} has two contents: {} {}, and {} {}.", change.revision, content,
                             log_.place(other), log_.change_text(change), log_.place(change.source));
        });
  }

  // Sorts, and keeps one change for each key and revision. Many watches show the same delete.
  void merge_changes() {
    std::vector<Change>& changes = log_.changes;
    const auto order = [](const Change& c) { return std::tuple(c.revision, c.key, !c.is_acknowledged, c.source); };
    std::ranges::sort(changes, {}, order);
    std::size_t kept = 0;
    for (const Change& change : changes) {
      if (kept == 0 || changes[kept - 1].revision != change.revision || changes[kept - 1].key != change.key) {
        changes[kept++] = change;
      } else if (const Change& first = changes[kept - 1]; first.write != change.write) {
        report_conflict(change, first.source, log_.change_text(first));
      }
    }
    changes.resize(kept);
    for (ChangeId id = 0; id < changes.size(); ++id) {
      std::vector<ChangeId>& chain = log_.chains[changes[id].key];
      if (!chain.empty()) changes[id].previous = chain.back();
      chain.push_back(id);
    }
  }

  void make_entries() {
    std::ranges::sort(owners_, {}, [&](const Owner& owner) {
      return std::tuple(owner.revision, !all_.requests[owner.operation].is_ok(), owner.operation);
    });
    auto owner = owners_.begin();
    for (ChangeId id = 0; id < log_.changes.size();) {
      Entry entry{.revision = log_.changes[id].revision, .changes = {id, id}};
      while (id < log_.changes.size() && log_.changes[id].revision == entry.revision) entry.changes.end = ++id;
      for (; owner != owners_.end() && owner->revision <= entry.revision; ++owner) {
        if (owner->revision == entry.revision) add_owner(entry, *owner);
      }
      if (entry.owner != none) check_ownership(entry);
      log_.entries.push_back(entry);
    }
  }

  void add_owner(Entry& entry, const Owner& owner) {
    if (entry.owner == none) {
      entry.owner = owner.operation;
      entry.took_else = owner.took_else;
    } else if (all_.requests[owner.operation].is_ok()) {  // check_ownership() finds the puts of an indeterminate one
      log_.report({Rule::revision_conflict, owner.operation, entry.owner, entry.revision, none, none, "another write"},
                  [&] {
                    return fmt::format("Two acknowledged writes, {} and {}, both got revision {}.",
                                       log_.place(entry.owner), log_.place(owner.operation), entry.revision);
                  });
    }
  }

  void check_ownership(const Entry& entry) {
    const Request& owner = all_.requests[entry.owner];
    for (const Change& change : log_.changes_of(entry)) {
      const bool is_its = !change.is_delete() ? all_.writes[change.write].writer == entry.owner
                          : owner.is_ok()     ? change.is_acknowledged
                                              : deletes_key(all_.branch(owner, entry.took_else), change.key);
      if (!is_its) report_conflict(change, entry.owner, "a write without that change");
    }
  }

  void mark_threatened_keys() {
    std::vector<std::int64_t> steps(all_.keys.size() + 1);  // how many more ranges begin at a key than end there
    for (const OperationIndex o : log_.operations) {
      if (!all_.requests[o].is_indeterminate()) continue;
      for (const bool is_else : {false, true}) {
        for (const RequestStep& step : all_.branch(all_.requests[o], is_else)) {
          if (step.kind == RequestStep::Kind::range || (step.kind == RequestStep::Kind::put && log_.placed[o] != 0))
            continue;
          ++steps[step.keys.begin];
          --steps[step.keys.end];
        }
      }
    }
    std::int64_t open = 0;
    for (KeyId key = 0; key < all_.keys.size(); ++key) {
      open += steps[key];
      if (open > 0) log_.is_threatened[key] = true;
    }
  }

  Log& log_;
  const Operations& all_;
  std::vector<ChangeId> change_of_;  // by write, until the changes are sorted
  std::vector<Owner> owners_;
};

}  // namespace

void build_log(Log& log) { LogBuilder(log).run(); }

}  // namespace faultline::mvcc
