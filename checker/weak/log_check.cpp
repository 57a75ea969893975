// The checker of the model `log`. It takes O(n log n) time for n messages that were sent or polled.
#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include <faultline/text.hpp>

#include "history/finding_classes.hpp"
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
    if (Finding wrong = find_loss_at_end()) return wrong;
    return find_commit_ahead();
  }

  // The acknowledged sends that no poll returned. REQUIRES: run() found nothing.
  [[nodiscard]] std::vector<const Log::Send*> unseen() const {
    std::vector<const Log::Send*> sends;
    for (const Log::Send& send : partition_.sends) {
      if (send.is_ok && messages_.at(send.message).first_poll == none) sends.push_back(&send);
    }
    return sends;
  }

 private:
  struct Message {
    OperationIndex send = none;
    const Log::Record* record = nullptr;  // in by_offset_
    EventIndex first_poll = none;         // the earliest invocation of a poll that returned it
  };
  // What an explanation says about one operation.
  struct Citation {
    OperationIndex operation = none;
    Value message;
    std::string action;
  };

  static std::string shown(const Value& message) { return clip(message.to_string(), 40); }

  [[nodiscard]] Citation cite(const Log::Record& record) const {
    const bool is_send = history_.operation(record.operation).f == "send";
    return {record.operation, record.message,
            fmt::format("{} {} {} offset {}", is_send ? "sent" : "polled", shown(record.message), is_send ? "to" : "at",
                        record.offset)};
  }

  // The last citation is that of the wrong answer.
  [[nodiscard]] Decision refuted(ClassName anomaly, std::string_view opening,
                                 std::initializer_list<Citation> citations) const {
    Refutation wrong{anomaly, key_};
    std::set<Value> messages;
    std::string sentence = fmt::format("In the log {}, {}", escape_controls(clip(key_, 40)), opening);
    for (const auto& [operation, message, action] : citations) {
      sentence += (wrong.transactions.empty() ? ": " : "; ") + client_did(history_, operation, action);
      messages.insert(message);
      std::erase(wrong.transactions, operation);
      wrong.transactions.insert(wrong.transactions.begin(), operation);
    }
    std::vector<Event> excerpt = log_excerpt(log_, key_, messages, wrong.transactions[0]);
    return {VerdictKind::invalid, sentence + ".", std::move(wrong), std::move(excerpt)};
  }

  Finding place(const Log::Record& record, Message& message) {
    const Log::Record& first = by_offset_.try_emplace(record.offset, record).first->second;
    if (first.message != record.message)
      return refuted("inconsistent-offset", "one offset has two messages", {cite(first), cite(record)});
    if (message.record != nullptr && message.record != &first)
      return refuted("duplicate-message", "one message has two offsets", {cite(*message.record), cite(record)});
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
        return refuted("non-monotonic-send", "a producer's offsets went back", {cite(*last), cite(*message.record)});
    }
    return std::nullopt;
  }

  [[nodiscard]] Decision unwritten(const Log::Record& record) const {
    const auto failed = partition_.failed_sends.find(record.message);
    if (failed == partition_.failed_sends.end())
      return refuted("unwritten-read", "a poll returned a message that no client sent", {cite(record)});
    const Citation send{failed->second, record.message, "failed to send " + shown(record.message)};
    return refuted("unwritten-read", "a poll returned a message whose send failed", {send, cite(record)});
  }

  Finding place_polled(const Log::Record& record) {
    const auto found = messages_.find(record.message);
    if (found == messages_.end()) return unwritten(record);
    Message& message = found->second;
    if (history_.invoked(message.send) > history_.completed(record.operation))
      return refuted("future-read", "a poll returned a message that was only sent later", {cite(record)});
    message.first_poll = std::min(message.first_poll, history_.invoked(record.operation));
    return place(record, message);
  }

  [[nodiscard]] Finding find_loss() const {
    if (log_.has_unanswered_poll) return std::nullopt;
    std::set<std::int64_t> offsets;
    for (const Log::Send* send : unseen()) {
      if (send->offset) offsets.insert(*send->offset);
    }
    for (const Log::Scan& scan : partition_.scans) {
      const auto lost = offsets.lower_bound(scan.from.value_or(Log::beginning));
      if (lost == offsets.end()) continue;
      const auto later =
          std::ranges::find_if(scan.records, [&](const Log::Record& record) { return record.offset > *lost; });
      if (later == scan.records.end()) continue;
      return refuted("lost-message", "no poll returned an acknowledged message, though a later one was returned",
                     {cite(by_offset_.at(*lost)), cite(*later)});
    }
    return std::nullopt;
  }

  [[nodiscard]] Finding find_loss_at_end() const {
    if (!partition_.final_poll) return std::nullopt;
    const Log::Position& end = *partition_.final_poll;
    std::vector<const Log::Send*> lost = unseen();
    std::erase_if(lost, [&](const Log::Send* send) { return send->offset && *send->offset < end.offset; });
    if (lost.empty()) return std::nullopt;
    const Log::Send& first = *lost.front();
    const Citation send = first.offset ? cite(by_offset_.at(*first.offset))
                                       : Citation{first.operation, first.message, "sent " + shown(first.message)};
    const Citation poll{end.operation, first.message, "polled from the beginning until nothing more came"};
    const std::string opening = fmt::format("{} acknowledged {} never polled, not even at the end of the test",
                                            lost.size(), lost.size() == 1 ? "message was" : "messages were");
    return refuted("lost-message", opening, {send, poll});
  }

  // Consumers commit only what they have polled, so every message below a committed offset has been polled before.
  [[nodiscard]] Finding find_commit_ahead() const {
    std::vector<Log::Position> commits = partition_.commits;
    std::ranges::sort(commits, {}, [&](const Log::Position& commit) { return history_.completed(commit.operation); });
    auto next = by_offset_.begin();
    for (const Log::Position& commit : commits) {
      for (; next != by_offset_.end() && next->first < commit.offset; ++next) {
        const Log::Record& record = next->second;
        if (messages_.at(record.message).first_poll < history_.completed(commit.operation)) continue;
        const Citation assign{commit.operation, record.message,
                              fmt::format("was told that offset {} is committed", commit.offset)};
        return refuted("commit-ahead", "the committed offset is beyond a message that no consumer had polled yet",
                       {cite(record), assign});
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] Finding follow(const Log::Scan& scan) const {
    const std::vector<Log::Record>& records = scan.records;
    const std::int64_t from = scan.from.value_or(records[0].offset);
    const auto consumer_that = [from](std::string_view action) {
      if (from == Log::beginning) return fmt::format("a consumer that read from the beginning {}", action);
      return fmt::format("a consumer that asked for offset {} {}", from, action);
    };
    if (records[0].offset < from)
      return refuted("non-monotonic-poll", consumer_that("got an earlier one"), {cite(records[0])});
    for (std::size_t i = 1; i < records.size(); ++i) {
      if (records[i].offset <= records[i - 1].offset)
        return refuted("non-monotonic-poll", "a consumer's offsets did not increase",
                       {cite(records[i - 1]), cite(records[i])});
    }
    auto due = by_offset_.lower_bound(from);
    for (std::size_t i = 0; i < records.size(); ++i, ++due) {
      if (records[i].offset == due->first) continue;
      const std::string skipped = fmt::format("skipped offset {}", due->first);
      if (i == 0) return refuted("poll-skip", consumer_that(skipped), {cite(due->second), cite(records[i])});
      return refuted("poll-skip", "a consumer " + skipped, {cite(due->second), cite(records[i - 1]), cite(records[i])});
    }
    return std::nullopt;
  }

  const Log& log_;
  const History& history_;
  const std::string& key_;
  const Log::Partition& partition_;
  std::unordered_map<Value, Message> messages_;
  std::map<std::int64_t, Log::Record> by_offset_;
};

std::string advice_on_unseen(const History& history) {
  for (auto o = static_cast<OperationIndex>(history.operation_count()); o-- > 0;) {
    if (history.operation(o).f != "poll") continue;
    const Value& error = history.operation_extra(o, "error");
    if (history.outcome(o) == Outcome::ok || error.is_null()) break;
    return fmt::format("The last poll did not succeed: {}.",
                       client_did(history, o, "got the error " + clip(error.to_string(), 80)));
  }
  return "To decide it, end the test with 10 s without sends and faults, assign each key with seek-to-beginning?, and "
         "poll until nothing more comes.";
}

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
            fmt::format("Undecided: {} acknowledged {} never polled, and may be lost: {}. {}", unseen,
                        unseen == 1 ? "message was" : "messages were", example, advice_on_unseen(*log.history))};
  }
  if (!is_tested) return {VerdictKind::unknown, "Nothing was tested: no poll returned a message."};
  return {VerdictKind::valid};
}

}  // namespace faultline::weak
