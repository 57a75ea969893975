// Replays the log, and compares each range and delete with the keys that were live at its revision.
#include <fmt/format.h>

#include <set>
#include <tuple>

#include "log.hpp"

namespace faultline::mvcc {
namespace {

class ReadCheck {
 public:
  explicit ReadCheck(Log& log) : log_(log), all_(log.all), current_(log.all.keys.size(), none) {}

  void run() {
    const std::vector<Read> reads = standalone_reads();
    auto read = reads.begin();
    const auto check_reads_before = [&](Revision revision) {
      for (; read != reads.end() && read->at < revision && !is_wrong_; ++read) {
        check(*read);
        if (read->step->keys.contains(all_.used_keys) && read->step->count == read->step->found.size())
          log_.full_reads.push_back(read->at);
      }
    };
    for (const Entry& entry : log_.entries) {
      check_reads_before(entry.revision);
      if (entry.owner != none && all_.requests[entry.owner].is_ok()) replay_steps(entry);
      if (is_wrong_) return;
      for (ChangeId id = entry.changes.begin; id < entry.changes.end; ++id) apply(id);
    }
    check_reads_before(no_revision);
  }

 private:
  struct Read {
    Revision at = 0;
    OperationIndex operation = none;
    const RequestStep* step = nullptr;
  };

  // All but those that a writing transaction makes of the newest state.
  [[nodiscard]] std::vector<Read> standalone_reads() const {
    std::vector<Read> reads;
    for (const OperationIndex o : log_.operations) {
      const Request& request = all_.requests[o];
      for (const RequestStep& step : all_.answered(request)) {
        if (step.revision > 0 || !request.made_revision)
          reads.push_back({step.revision > 0 ? step.revision : request.header, o, &step});
      }
    }
    std::ranges::sort(reads, {}, [](const Read& read) { return std::tuple(read.at, read.step); });
    return reads;
  }

  // A range sees the earlier writes of its transaction.
  void replay_steps(const Entry& entry) {
    const auto apply_to = [&](KeyId key) {
      const auto changes = log_.changes_of(entry);
      apply(static_cast<ChangeId>(&*std::ranges::lower_bound(changes, key, {}, &Change::key) - log_.changes.data()));
    };
    for (const RequestStep& step : all_.answered(all_.requests[entry.owner])) {
      if (step.kind == RequestStep::Kind::put) {
        apply_to(step.keys.begin);
      } else if (step.revision == 0) {
        check({entry.revision - 1, entry.owner, &step});
        for (const KeyId key : all_.deleted_by(step)) apply_to(key);
      }
    }
  }

  void apply(ChangeId id) {
    const Change& change = log_.changes[id];
    if (std::exchange(current_[change.key], id) == id) return;
    change.is_delete() ? void(live_.erase(change.key)) : void(live_.insert(change.key));
  }

  void check(const Read& read) {
    const RequestStep& step = *read.step;
    const auto found = all_.found(step);
    // check_changes() sees to it that the key existed.
    if (step.kind == RequestStep::Kind::remove && step.count == 1 && found.empty() && !all_.deleted_by(step).empty())
      return;
    if (!is_well_formed(step)) return report_count(read, "which does not fit its own range and limit");
    const bool is_cut = step.count > std::ssize(found);
    auto live = live_.lower_bound(step.keys.begin);
    for (const KeyValue& shown : found) {
      while (live != live_.end() && *live < shown.key) check_absent(*live++, read);
      check_present(shown, read);
      if (live != live_.end() && *live == shown.key) ++live;
    }
    std::int64_t count = std::ssize(found);
    while (live != live_.end() && *live < step.keys.end) is_cut ? void((++live, ++count)) : check_absent(*live++, read);
    const bool are_all_certain = !log_.scope.is_partial && log_.last_blank(read.at) <= log_.last_full_read(read.at);
    if (is_cut && are_all_certain && count != step.count && !is_wrong_)
      report_count(read, fmt::format("but the range has {} keys", count));
  }

  [[nodiscard]] bool is_well_formed(const RequestStep& step) const {
    const auto found = all_.found(step);
    return std::ssize(found) == (step.limit > 0 ? std::min(step.limit, step.count) : step.count) &&
           std::ranges::adjacent_find(found, std::greater_equal(), &KeyValue::key) == found.end() &&
           (found.empty() || step.keys.contains(KeyRange{found.front().key, found.back().key + 1}));
  }

  void check_present(const KeyValue& shown, const Read& read) {
    const Change* last = current_[shown.key] == none ? nullptr : &log_.changes[current_[shown.key]];
    if (last == nullptr || last->write != shown.write)
      report_read(read, shown.key, fmt::format("{} from revision {}", log_.write_text(shown.write), shown.mod), last);
  }

  void check_absent(KeyId key, const Read& read) {
    Change& last = log_.changes[current_[key]];
    if (log_.state_after(&last, key, read.at).is_certain)
      return report_read(read, key, "no key " + log_.key_text(key), &last);
    last.gone_by = read.at;
    live_.erase(key);
  }

  void report_read(const Read& read, KeyId key, const std::string& shown, const Change* last) {
    is_wrong_ = true;
    log_.report(
        {Rule::wrong_read, read.operation, last == nullptr ? none : last->source, read.at, key, none, shown}, [&] {
          return fmt::format("A read of revision {} {} shows {}, but {}.", read.at, log_.place(read.operation), shown,
                             last == nullptr ? "that write came later"
                                             : fmt::format("the log has {} at revision {} {}", log_.change_text(*last),
                                                           last->revision, log_.place(last->source)));
        });
  }

  void report_count(const Read& read, const std::string& objection) {
    is_wrong_ = true;
    log_.report(
        {Rule::wrong_count, read.operation, none, read.at, none, none, fmt::format("count {}", read.step->count)}, [&] {
          return fmt::format("A read of revision {} {} lists {} keys and counts {}, {}.", read.at,
                             log_.place(read.operation), read.step->found.size(), read.step->count, objection);
        });
  }

  Log& log_;
  const Operations& all_;
  std::vector<ChangeId> current_;  // by key: its last change so far
  std::set<KeyId> live_;
  bool is_wrong_ = false;
};

}  // namespace

void check_reads(Log& log) { ReadCheck(log).run(); }

}  // namespace faultline::mvcc
