// The guarantees of a watch. Each watch is a cursor into the log, filtered by key range and type of event.
#include <fmt/format.h>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

class WatchCheck {
 public:
  explicit WatchCheck(Log& log) : log_(log), all_(log.all), cursors_(log.all.watches.size()) {
    for (WatchId id = 0; id < cursors_.size(); ++id) cursors_[id].owed = all_.watches[id].start;
  }

  void run() {
    for (const OperationIndex o : log_.operations) {
      for (const WatchResponse& response : all_.responses_of(all_.requests[o])) {
        const OperationIndex creator = all_.watches[response.watch].creator;
        if (creator != none && log_.includes[creator] && !cursors_[response.watch].is_broken) receive(response, o);
      }
    }
    for (WatchId id = 0; id < cursors_.size(); ++id) {
      if (!cursors_[id].is_broken) report_early_bookmark(id);
    }
  }

 private:
  // A progress notification: no event up to its revision is still to come.
  struct Bookmark {
    Revision revision = 0;
    OperationIndex poll = none;
    bool is_overtaken = false;
    const Change* owed = nullptr;  // the first matching change up to the revision that had not arrived
  };
  struct Cursor {
    Revision owed = 0;         // every matching change from here on is owed; 0: not known
    Revision quiet_until = 0;  // the log has no matching change from `owed` up to here
    Revision last = 0;         // of the last event
    OperationIndex last_poll = none;
    std::int64_t number = 0;  // of the next response
    Bookmark bookmark;
    Bookmark last_progress;          // Unlike `bookmark`, it outlasts missing responses.
    std::size_t watched = SIZE_MAX;  // its last entry in Log::watched
    bool is_broken = false;          // what follows a violation says nothing new
  };

  [[nodiscard]] bool matches(const Watch& watch, KeyId key, bool is_delete) const {
    return watch.keys.contains(key) && (is_delete ? watch.sees_deletes : watch.sees_puts);
  }

  // The first matching change in these revisions. It goes through the keys or the revisions, whichever are fewer.
  [[nodiscard]] const Change* first_match(const Watch& watch, Revision first, Revision last) const {
    if (first > last) return nullptr;
    const auto is_match = [&](const Change& change) { return matches(watch, change.key, change.is_delete()); };
    if (last - first < watch.keys.end - watch.keys.begin) {
      const auto between = log_.changes_between(first, last);
      const auto found = std::ranges::find_if(between, is_match);
      return found == between.end() ? nullptr : &*found;
    }
    const Change* earliest = nullptr;
    for (KeyId key = watch.keys.begin; key < watch.keys.end; ++key) {
      const std::vector<ChangeId>& chain = log_.chains[key];
      const auto revision_of = [&](ChangeId id) { return log_.changes[id].revision; };
      for (auto at = std::ranges::lower_bound(chain, first, {}, revision_of);
           at != chain.end() && revision_of(*at) <= last; ++at) {
        if (!is_match(log_.changes[*at])) continue;
        earliest = &log_.changes[*at];
        last = earliest->revision - 1;
      }
    }
    return earliest;
  }

  const Change* first_owed(WatchId id, Revision until) {
    Cursor& cursor = cursors_[id];
    if (cursor.owed == 0) return nullptr;
    const Change* owed = first_match(all_.watches[id], std::max(cursor.owed, cursor.quiet_until + 1), until);
    if (owed == nullptr) cursor.quiet_until = std::max(cursor.quiet_until, until);
    return owed;
  }

  [[nodiscard]] bool is_compacted_delete(const Change& change, OperationIndex poll) const {
    return change.is_delete() && was_compacted_at(change.revision, poll);
  }
  // Whether a compaction at exactly this revision was requested before the poll ended.
  [[nodiscard]] bool was_compacted_at(Revision revision, OperationIndex poll) const {
    const auto [first, last] = log_.compactions.equal_range(revision);
    return std::any_of(first, last, [&](const auto& one) { return one.second < log_.history.completed(poll); });
  }
  // Whether all that is missing up to `until` is this delete, at a revision that was compacted.
  [[nodiscard]] bool misses_only_compacted_delete(WatchId id, const Change& missed, Revision until,
                                                  OperationIndex poll) const {
    return is_compacted_delete(missed, poll) && first_match(all_.watches[id], missed.revision + 1, until) == nullptr;
  }

  void receive(const WatchResponse& response, OperationIndex poll) {
    const WatchId id = response.watch;
    Cursor& cursor = cursors_[id];
    if (std::exchange(cursor.number, response.number + 1) != response.number) {
      report_early_bookmark(id);
      cursor.owed = 0;
    }
    // A watch from now has begun by the revision of its first response.
    const bool tells_start =
        response.kind == WatchResponse::Kind::created || response.kind == WatchResponse::Kind::progress;
    if (tells_start && all_.watches[id].start == 0 && response.number == 0 && response.revision > 0)
      cursor.owed = response.revision + 1;
    switch (response.kind) {
      case WatchResponse::Kind::events: return receive_events(id, all_.events_of(response), poll);
      case WatchResponse::Kind::progress: return receive_progress(response, poll);
      case WatchResponse::Kind::compacted: return receive_compacted(response, poll);
      case WatchResponse::Kind::due: return receive_due(response, poll);
      case WatchResponse::Kind::created:
      case WatchResponse::Kind::canceled: return;
    }
  }

  void receive_events(WatchId id, std::span<const WatchEvent> events, OperationIndex poll) {
    while (!events.empty() && !cursors_[id].is_broken) {
      const Revision revision = events.front().now.mod;
      const auto end = std::ranges::find_if(events, [&](const WatchEvent& event) { return event.now.mod != revision; });
      receive_revision(id, {events.begin(), end}, poll);
      events = {end, events.end()};
    }
  }

  void receive_revision(WatchId id, std::span<const WatchEvent> batch, OperationIndex poll) {
    Cursor& cursor = cursors_[id];
    const Revision revision = batch.front().now.mod;
    if (!is_wanted(id, batch, poll)) return;
    if (cursor.bookmark.poll == none && revision <= cursor.last_progress.revision)
      cursor.bookmark = cursor.last_progress;
    if (revision <= cursor.bookmark.revision) {
      if (cursor.bookmark.owed == nullptr) cursor.bookmark.owed = first_match(all_.watches[id], revision, revision);
      report_early_bookmark(id, true);
    }
    if (const Change* missed = first_owed(id, revision - 1)) {
      const bool is_delete = misses_only_compacted_delete(id, *missed, revision - 1, poll);
      return report_missing(is_delete ? Rule::watch_missed_compacted_delete : Rule::watch_missed_event, id, poll,
                            *missed, fmt::format("advanced to revision {}", revision));
    }
    for (const Change& change : log_.changes_between(revision, revision)) {
      if (!matches(all_.watches[id], change.key, change.is_delete()) || std::ranges::binary_search(keys_, change.key))
        continue;
      return report_missing(
          is_compacted_delete(change, poll) ? Rule::watch_missed_compacted_delete : Rule::watch_split_revision, id,
          poll, change, "received a part of a revision");
    }
    const Revision first = cursor.owed == 0 ? revision : std::min(cursor.owed, revision);
    witness(id, first, revision);
    note_watched(id, {first, revision});
    // A watch from now may begin below the revision of its `created` response, but then has no gap from there on.
    cursor.owed = revision + 1;
    cursor.quiet_until = revision;
    cursor.last = revision;
    cursor.last_poll = poll;
  }

  // The rules that need no log. Leaves the sorted keys of the batch in `keys_`.
  bool is_wanted(WatchId id, std::span<const WatchEvent> batch, OperationIndex poll) {
    const Watch& watch = all_.watches[id];
    Cursor& cursor = cursors_[id];
    const Revision revision = batch.front().now.mod;
    const auto refuse = [&](Rule rule, OperationIndex other, const std::string& why) {
      log_.report({rule, poll, other, revision, none, id}, [&] {
        return fmt::format("{} received an event of revision {} {}, although {}.", log_.watch_text(id, poll), revision,
                           log_.place(poll), why);
      });
      cursor.is_broken = true;
      return false;
    };
    keys_.clear();
    for (const WatchEvent& event : batch) {
      keys_.push_back(event.now.key);
      if (matches(watch, event.now.key, event.now.write == none)) continue;
      return refuse(Rule::watch_outside_filter, watch.creator,
                    fmt::format("it does not watch {} of {}", event.now.write == none ? "deletes" : "puts",
                                log_.key_text(event.now.key)));
    }
    std::ranges::sort(keys_);
    if (revision < watch.start)
      return refuse(Rule::watch_event_before_start, watch.creator,
                    fmt::format("it starts at revision {}", watch.start));
    if (revision <= cursor.last)
      return refuse(Rule::watch_out_of_order, cursor.last_poll,
                    fmt::format("it had received revision {} before", cursor.last));
    if (std::ranges::adjacent_find(keys_) != keys_.end())
      return refuse(Rule::watch_out_of_order, none, "the same response has that event already");
    return true;
  }

  void note_watched(WatchId id, Span span) {
    if (span.first == 0 || span.first > span.last) return;
    std::size_t& index = cursors_[id].watched;
    if (index == SIZE_MAX || span.first > log_.watched[index].span.last + 1) {
      index = log_.watched.size();
      log_.watched.push_back({id, span});
    }
    Span& merged = log_.watched[index].span;
    merged = {std::min(merged.first, span.first), std::max(merged.last, span.last)};
  }

  // A watch of all keys has shown everything that these revisions hold. Released versions of etcd drop the deletes at a
  // compaction point, so those revisions are left blank: the miss is then reported as one, if another reply shows it.
  void witness(WatchId id, Revision first, Revision last) {
    const Watch& watch = all_.watches[id];
    if (!watch.sees_puts || !watch.sees_deletes || !watch.keys.contains(all_.used_keys)) return;
    const auto add = [&](Revision until) {
      if (first > until) return;
      Span* previous = log_.witnessed.empty() ? nullptr : &log_.witnessed.back();
      previous != nullptr && previous->last + 1 == first ? void(previous->last = until)
                                                         : log_.witnessed.push_back({first, until});
    };
    for (auto at = log_.compactions.lower_bound(first); at != log_.compactions.end() && at->first <= last; ++at) {
      add(at->first - 1);
      first = at->first + 1;
    }
    add(last);
  }

  void receive_progress(const WatchResponse& response, OperationIndex poll) {
    const WatchId id = response.watch;
    const Watch& watch = all_.watches[id];
    Cursor& cursor = cursors_[id];
    const OperationIndex request = watch.earlier_progress_request;
    const bool is_overtaken = response.is_requested && cursor.last == 0 && request != none && log_.includes[request];
    if (response.revision < watch.start - 1) {
      return log_.report({is_overtaken ? Rule::progress_overtaken_below_start : Rule::progress_before_start, poll,
                          watch.creator, response.revision, none, id},
                         [&] {
                           return fmt::format(
                               "{} starts at revision {}, but was notified of progress at revision {} {}{}.",
                               log_.watch_text(id, poll), watch.start, response.revision, log_.place(poll),
                               overtaking_text(is_overtaken));
                         });
    }
    if (response.revision < std::max(cursor.last, cursor.last_progress.revision)) return report_regress(response, poll);
    cursor.last_progress = {response.revision, poll, is_overtaken};
    note_watched(id, {cursor.owed, response.revision});
    if (cursor.bookmark.owed == nullptr && response.revision > cursor.bookmark.revision)
      cursor.bookmark = {response.revision, poll, is_overtaken, first_owed(id, response.revision)};
  }

  // A client that resumes from such a notification receives events twice.
  void report_regress(const WatchResponse& response, OperationIndex poll) {
    const Cursor& cursor = cursors_[response.watch];
    const bool is_below_event = response.revision < cursor.last;
    const OperationIndex earlier = is_below_event ? cursor.last_poll : cursor.last_progress.poll;
    const Revision reached = is_below_event ? cursor.last : cursor.last_progress.revision;
    log_.report({Rule::progress_went_back, poll, earlier, response.revision, none, response.watch}, [&] {
      return fmt::format("{} was notified of progress at revision {} {}, although it had reached revision {} {}.",
                         log_.watch_text(response.watch, poll), response.revision, log_.place(poll), reached,
                         log_.place(earlier));
    });
  }

  static std::string_view overtaking_text(bool is_overtaken) {
    return is_overtaken ? "; progress had been requested on its stream before the watch was created" : "";
  }

  // Not at once: if the watch advances past the owed event, the bookmark was right and the event is lost.
  void report_early_bookmark(WatchId id, bool has_late_event = false) {
    const Bookmark bookmark = std::exchange(cursors_[id].bookmark, {});
    if (bookmark.owed == nullptr) return;
    const Rule rule =
        bookmark.is_overtaken ? Rule::progress_overtaken
        : !has_late_event && misses_only_compacted_delete(id, *bookmark.owed, bookmark.revision, bookmark.poll)
            ? Rule::watch_missed_compacted_delete
            : Rule::progress_before_events;
    report_missing(rule, id, bookmark.poll, *bookmark.owed,
                   fmt::format("was notified of progress at revision {}", bookmark.revision),
                   overtaking_text(bookmark.is_overtaken));
    cursors_[id].is_broken = false;
  }

  void receive_compacted(const WatchResponse& response, OperationIndex poll) {
    const Revision start = all_.watches[response.watch].start;
    const bool is_needless = start > 0 && response.revision <= start;
    if (!is_needless && (log_.scope.others_compact || was_compacted_at(response.revision, poll))) return;
    const std::string objection =
        is_needless ? fmt::format("although it starts at revision {}", start) : "which had not been requested";
    log_.report({Rule::wrong_refusal, poll, none, response.revision, none, response.watch}, [&] {
      return fmt::format("{} was cancelled for a compaction at revision {} {}, {}.",
                         log_.watch_text(response.watch, poll), response.revision, log_.place(poll), objection);
    });
  }

  void receive_due(const WatchResponse& response, OperationIndex poll) {
    const WatchId id = response.watch;
    const Change* missed = first_owed(id, response.revision);
    if (missed == nullptr) return note_watched(id, {cursors_[id].owed, response.revision});
    const bool is_delete = misses_only_compacted_delete(id, *missed, response.revision, poll);
    report_missing(is_delete ? Rule::watch_missed_compacted_delete : Rule::watch_stalled, id, poll, *missed,
                   "was still open at the end of the run");
  }

  void report_missing(Rule rule, WatchId id, OperationIndex poll, const Change& missed, const std::string& did,
                      std::string_view remark = {}) {
    cursors_[id].is_broken = true;
    log_.report({rule, poll, missed.source, missed.revision, missed.key, id}, [&] {
      return fmt::format(
          "{} {} {} without having received {} at revision {} {}{}{}.", log_.watch_text(id, poll), did,
          log_.place(poll), log_.change_text(missed), missed.revision, log_.place(missed.source),
          rule == Rule::watch_missed_compacted_delete ? "; a compaction at that revision must keep the delete" : "",
          remark);
    });
  }

  Log& log_;
  const Operations& all_;
  std::vector<Cursor> cursors_;  // by watch
  std::vector<KeyId> keys_;
};

}  // namespace

void check_watches(Log& log) { WatchCheck(log).run(); }

}  // namespace faultline::mvcc
