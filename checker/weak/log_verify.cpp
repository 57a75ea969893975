// The verifier of the model `log`. With its checker it shares only the reading of log.hpp.
#include <algorithm>
#include <set>

#include "log.hpp"
#include "txn/verifier/verify.hpp"

namespace faultline::weak {
namespace {

// Every anomaly of one key, with each operation that shows it.
class PartitionFacts {
 public:
  PartitionFacts(const Log& log, const Log::Partition& partition) : history_(*log.history) {
    for (const Log::Scan& scan : partition.scans) {
      for (const Log::Record& record : scan.records) {
        polled_[record.message].insert(history_.invoked(record.operation));
        index(record);
      }
    }
    for (const Log::Send& send : partition.sends) {
      sent_at_[send.message] = history_.invoked(send.operation);
      if (send.offset) index({send.operation, *send.offset, send.message});
      if (!send.is_ok || polled_.contains(send.message)) continue;
      has_unseen_ = true;
      if (send.offset && !log.has_unanswered_poll) lost_.insert(*send.offset);
      if (const auto& end = partition.final_poll; end && send.offset.value_or(end->offset) >= end->offset)
        anomalies_.emplace("lost-message", end->operation);
    }
    examine_sends(partition.sends);
    examine_commits(partition.commits);
    for (const Log::Scan& scan : partition.scans) examine_scan(scan);
  }

  [[nodiscard]] bool holds() const { return anomalies_.empty() && !has_unseen_; }
  [[nodiscard]] bool shows(const Refutation& claim) const {
    return !claim.transactions.empty() && anomalies_.contains({claim.anomaly, claim.transactions[0]});
  }

 private:
  void index(const Log::Record& record) {
    messages_at_[record.offset].insert(record.message);
    offsets_of_[record.message].insert(record.offset);
  }

  void examine_place(const Log::Record& record) {
    if (messages_at_.at(record.offset).size() > 1) anomalies_.emplace("inconsistent-offset", record.operation);
    if (offsets_of_.at(record.message).size() > 1) anomalies_.emplace("duplicate-message", record.operation);
  }

  void examine_sends(const std::vector<Log::Send>& sends) {
    std::map<std::int64_t, std::int64_t> highest_by_process;
    for (const Log::Send& send : sends) {
      if (!send.offset) continue;
      examine_place({send.operation, *send.offset, send.message});
      const std::int64_t process = history_.process(history_.invoked(send.operation));
      std::int64_t& highest = highest_by_process.try_emplace(process, *send.offset).first->second;
      if (*send.offset < highest) anomalies_.emplace("non-monotonic-send", send.operation);
      highest = std::max(highest, *send.offset);
    }
  }

  void examine_commits(const std::vector<Log::Position>& commits) {
    // By offset: from when on all messages up to it can have been polled.
    std::map<std::int64_t, EventIndex> consumed_at;
    EventIndex latest = 0;
    for (const auto& [offset, messages] : messages_at_) {
      const auto polls = polled_.find(*messages.begin());
      latest = polls == polled_.end() ? none : std::max(latest, *polls->second.begin());
      consumed_at[offset] = latest;
    }
    for (const auto& [assign, offset] : commits) {
      const auto above = consumed_at.lower_bound(offset);
      if (above != consumed_at.begin() && std::prev(above)->second > history_.completed(assign))
        anomalies_.emplace("commit-ahead", assign);
    }
  }

  void examine_scan(const Log::Scan& scan) {
    const auto lost = scan.from ? lost_.lower_bound(*scan.from) : lost_.begin();
    const Log::Record* previous = nullptr;
    for (const Log::Record& record : scan.records) {
      const auto note_if = [&](bool is_shown, std::string_view anomaly) {
        if (is_shown) anomalies_.emplace(anomaly, record.operation);
      };
      examine_place(record);
      const auto sent = sent_at_.find(record.message);
      note_if(sent == sent_at_.end(), "unwritten-read");
      note_if(sent != sent_at_.end() && sent->second > history_.completed(record.operation), "future-read");
      note_if(lost != lost_.end() && *lost < record.offset, "lost-message");
      note_if(previous != nullptr && previous->offset >= record.offset, "non-monotonic-poll");
      note_if(scan.from && record.offset < *scan.from, "non-monotonic-poll");
      if (const auto place = messages_at_.find(record.offset); place != messages_at_.begin()) {
        const std::int64_t below = std::prev(place)->first;
        note_if(previous == nullptr ? scan.from && below >= *scan.from : below > previous->offset, "poll-skip");
      }
      previous = &record;
    }
  }

  const History& history_;
  std::map<std::int64_t, std::set<Value>> messages_at_;
  std::map<Value, std::set<std::int64_t>> offsets_of_;
  std::map<Value, EventIndex> sent_at_;
  std::map<Value, std::set<EventIndex>> polled_;  // the invocations of the polls that returned it
  std::set<std::int64_t> lost_;                   // offsets that no poll can have consumed
  bool has_unseen_ = false;
  std::set<std::pair<std::string_view, OperationIndex>> anomalies_;
};

}  // namespace

std::string objection_to_log(const Log& log, const LevelProof& proof, const std::function<bool()>& stop) {
  constexpr const char* not_shown = "the history does not show it";
  bool is_tested = false;
  for (const auto& [key, partition] : log.partitions) {
    if (proof.refutation && proof.refutation->key != Value(key)) continue;
    if (stop && stop()) return std::string(txn::verifier::out_of_time);
    const PartitionFacts facts(log, partition);
    if (proof.refutation) return facts.shows(*proof.refutation) ? "" : not_shown;
    if (!facts.holds()) return not_shown;
    is_tested |= !partition.scans.empty();
  }
  return is_tested ? "" : not_shown;
}

}  // namespace faultline::weak
