// The checker of the model `log`. It takes O(n log n) time for n messages that were sent or polled.
#include <fmt/format.h>

#include <unordered_map>

#include <faultline/text.hpp>

#include "log.hpp"

namespace faultline::weak {
namespace {

class PartitionCheck {
 public:
  using Finding = std::optional<Decision>;

  PartitionCheck(const Log& log, const std::string& key)
      : log_(log), history_(*log.history), key_(key), partition_(log.partitions.at(key)) {}

  Finding run() {
    if (Finding wrong = place_sends()) return wrong;
    for (const Log::Scan& scan : partition_.scans) {
      for (const Log::Record& record : scan.records) {
        if (Finding wrong = place_polled(record)) return wrong;
      }
    }
    if (Finding wrong = find_loss()) return wrong;
    for (const Log::Scan& scan : partition_.scans) {
      if (Finding wrong = follow(scan)) return wrong;
    }
    return std::nullopt;
  }

  // The acknowledged sends that no poll returned. REQUIRES: run() found nothing.
  [[nodiscard]] std::vector<const Log::Send*> unseen() const {
    std::vector<const Log::Send*> sends;
    for (const Log::Send& send : partition_.sends) {
      if (send.is_ok && !messages_.at(send.message).is_polled) sends.push_back(&send);
    }
    return sends;
  }

 private:
  struct Message {
    OperationIndex send = none;
    const Log::Record* record = nullptr;  // in by_offset_
    bool is_polled = false;
  };

  [[nodiscard]] std::string told(const Log::Record& record) const {
    const bool is_send = history_.operation(record.operation).f == "send";
    return client_did(history_, record.operation,
                      fmt::format("{} {} {} offset {}", is_send ? "sent" : "polled",
                                  clip(record.message.to_string(), 40), is_send ? "to" : "at", record.offset));
  }

  // The last of the records is the wrong one.
  [[nodiscard]] Decision refuted(const char* anomaly, std::string_view opening,
                                 std::initializer_list<Log::Record> records) const {
    Refutation wrong{anomaly, key_};
    std::set<Value> messages;
    std::string sentence = fmt::format("In the log {}, {}", escape_controls(clip(key_, 40)), opening);
    for (const Log::Record& record : records) {
      sentence += (wrong.transactions.empty() ? ": " : "; ") + told(record);
      messages.insert(record.message);
      std::erase(wrong.transactions, record.operation);
      wrong.transactions.insert(wrong.transactions.begin(), record.operation);
    }
    return {VerdictKind::invalid, sentence + ".", std::move(wrong), log_excerpt(log_, key_, messages)};
  }

  Finding place(const Log::Record& record, Message& message) {
    const Log::Record& first = by_offset_.try_emplace(record.offset, record).first->second;
    if (first.message != record.message)
      return refuted("inconsistent-offset", "one offset has two messages", {first, record});
    if (message.record != nullptr && message.record != &first)
      return refuted("duplicate-message", "one message has two offsets", {*message.record, record});
    message.record = &first;
    return std::nullopt;
  }

  Finding place_sends() {
    std::unordered_map<std::int64_t, const Log::Record*> last_by_process;
    for (const Log::Send& send : partition_.sends) {
      Message& message = messages_[send.message] = {send.operation};
      if (!send.offset) continue;
      if (Finding wrong = place({send.operation, *send.offset, send.message}, message)) return wrong;
      const Log::Record* last =
          std::exchange(last_by_process[history_.process(history_.invoked(send.operation))], message.record);
      if (last != nullptr && last->offset > *send.offset)
        return refuted("non-monotonic-send", "a producer's offsets went back", {*last, *message.record});
    }
    return std::nullopt;
  }

  Finding place_polled(const Log::Record& record) {
    const auto found = messages_.find(record.message);
    if (found == messages_.end())
      return refuted("unwritten-read", "a poll returned a message that was not sent, or whose send failed", {record});
    Message& message = found->second;
    if (history_.invoked(message.send) > history_.completed(record.operation))
      return refuted("future-read", "a poll returned a message that was only sent later", {record});
    message.is_polled = true;
    polled_.try_emplace(record.offset, &record);
    return place(record, message);
  }

  [[nodiscard]] Finding find_loss() const {
    if (log_.has_unanswered_poll) return std::nullopt;
    for (const Log::Send* send : unseen()) {
      const auto later = send->offset ? polled_.upper_bound(*send->offset) : polled_.end();
      if (later == polled_.end()) continue;
      return refuted("lost-message", "no poll returned an acknowledged message, though a later one was returned",
                     {*messages_.at(send->message).record, *later->second});
    }
    return std::nullopt;
  }

  [[nodiscard]] Finding follow(const Log::Scan& scan) const {
    const std::vector<Log::Record>& records = scan.records;
    for (std::size_t i = 1; i < records.size(); ++i) {
      if (records[i].offset <= records[i - 1].offset)
        return refuted("non-monotonic-poll", "a consumer's offsets did not increase", {records[i - 1], records[i]});
    }
    auto due = scan.is_from_beginning ? by_offset_.begin() : by_offset_.find(records[0].offset);
    for (std::size_t i = 0; i < records.size(); ++i, ++due) {
      if (records[i].offset == due->first) continue;
      const std::string skipped = fmt::format("skipped offset {}", due->first);
      if (i == 0)
        return refuted("poll-skip", "a consumer that read from the beginning " + skipped, {due->second, records[i]});
      return refuted("poll-skip", "a consumer " + skipped, {due->second, records[i - 1], records[i]});
    }
    return std::nullopt;
  }

  const Log& log_;
  const History& history_;
  const std::string& key_;
  const Log::Partition& partition_;
  std::unordered_map<Value, Message> messages_;
  std::map<std::int64_t, Log::Record> by_offset_;
  std::map<std::int64_t, const Log::Record*> polled_;
};

}  // namespace

Decision decide_log(const Log& log, const std::function<bool()>& stop) {
  std::size_t unseen = 0;
  std::string example;
  bool is_tested = false;
  for (const auto& [key, partition] : log.partitions) {
    if (stop()) return {VerdictKind::unknown, "The search stopped: time limit or interrupt."};
    PartitionCheck check(log, key);
    if (auto wrong = check.run()) return std::move(*wrong);
    is_tested |= !partition.scans.empty();
    for (const Log::Send* send : check.unseen()) {
      if (unseen++ > 0) continue;
      example = client_did(
          *log.history, send->operation,
          fmt::format("sent {} to the log {}", clip(send->message.to_string(), 40), escape_controls(clip(key, 40))));
    }
  }
  if (unseen > 0) {
    return {VerdictKind::unknown,
            fmt::format(
                "Undecided: {} acknowledged {} never polled, and may be lost: {}. To decide it, send a last message to "
                "each key, and poll from the beginning until that arrives.",
                unseen, unseen == 1 ? "message was" : "messages were", example)};
  }
  if (!is_tested) return {VerdictKind::unknown, "Nothing was tested: no poll returned a message."};
  return {VerdictKind::valid};
}

}  // namespace faultline::weak
