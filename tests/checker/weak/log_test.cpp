// The models `log` and `echo`. The twin of `log` tries every way to place the messages at offsets.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>

#include <faultline/certificate.hpp>
#include <faultline/rng.hpp>

#include "checker/explain.hpp"

namespace faultline::test {
namespace {

using Polled = std::vector<std::pair<int, int>>;  // offsets and messages

struct LogScript {
  History history;
  Instant now = no_time;

  LogScript& send(int process, int message, int offset, Outcome outcome = Outcome::ok) {
    const auto steps = [](const Value& last) { return Value::list({Value::list({"send", 7, last})}); };
    const auto operation = history.invoke(process, "send", steps(message), {}, now);
    if (outcome == Outcome::ok) history.ok(operation, steps(Value::list({offset, message})), now);
    if (outcome == Outcome::fail) history.fail(operation, {}, now);
    if (outcome == Outcome::info) history.info(operation, {}, now);
    return *this;
  }
  LogScript& poll(int process, const Polled& records, std::optional<int> from = {}) {
    const Value request = from ? Value::list({Value::list({"poll", Value::map({{"7", *from}})})}) : Value();
    std::vector<Value> pairs;
    for (const auto& [offset, message] : records) pairs.push_back(Value::list({offset, message}));
    history.ok(history.invoke(process, "poll", request, {}, now),
               Value::list({Value::list({"poll", Value::map({{"7", Value::list(pairs)}})})}), now);
    return *this;
  }
  LogScript& failed_poll(int process) {
    history.fail(history.invoke(process, "poll"));
    return *this;
  }
  LogScript& unanswered_poll(int process) {
    history.info(history.invoke(process, "poll"));
    return *this;
  }
  LogScript& move(int process, const char* f, bool to_beginning = false, int key = 7) {
    return perform(
        Event{.process = process, .f = f, .value = Value::list({key})}.with("seek-to-beginning?", to_beginning));
  }
  LogScript& list_commit(int process, int offset) {
    const Event assign{.process = process, .f = "assign", .value = Value::list({7})};
    return perform(assign.with("committed-offsets", Value::map({{"7", offset}})));
  }
  LogScript& at(int seconds) {
    now = Instant(std::chrono::seconds(seconds));
    return *this;
  }
  LogScript& perform(Event event) {
    event.time = now;
    FL_ASSERT(history.append(event).ok());
    history.ok(static_cast<OperationIndex>(history.operation_count() - 1), {}, now);
    return *this;
  }
};

bool is_verified(const History& history, const Verdict& verdict) {
  return verify(history, verdict, {}).value().outcome == Verification::Outcome::confirmed;
}

// The class of the anomaly, or else the verdict. The verifier must confirm it, and must not confirm another.
std::string verified_result(const History& history, std::string_view model = "log") {
  const Verdict verdict = check(history, model).value();
  EXPECT_TRUE(verdict.kind == VerdictKind::unknown || is_verified(history, verdict)) << verdict.reason;
  for (const Anomaly& anomaly : verdict.anomalies)
    EXPECT_EQ(check(minimal_history(history, anomaly), model).value().anomalies.at(0).name, anomaly.name);
  Verdict forged = verdict;
  forged.kind = verdict.kind == VerdictKind::valid ? VerdictKind::invalid : VerdictKind::valid;
  forged.consistency->proofs = {{verdict.consistency->asked}};
  if (forged.kind == VerdictKind::invalid)
    forged.consistency->proofs[0].refutation =
        Refutation{"poll-skip", "7", {static_cast<OperationIndex>(history.operation_count() - 1)}};
  EXPECT_FALSE(is_verified(history, forged));
  return verdict.anomalies.empty() ? std::string(to_string(verdict.kind)) : verdict.anomalies[0].name;
}

// Three sends, and polls of one consumer, with a few wrong answers.
class TinyLog {
 public:
  explicit TinyLog(std::uint64_t seed) : rng_(seed) {
    script.at(0);
    Polled stored;
    for (int message = 0; message < 3; ++message) {
      const Outcome outcome = rng_.below(4) > 0 ? Outcome::ok : rng_.below(2) > 0 ? Outcome::info : Outcome::fail;
      const int offset = 2 * message + draw(2);
      if (outcome == Outcome::ok || draw(2) == 0) stored.emplace_back(offset, message);
      const Sent& sent =
          sends_.emplace_back(Sent{outcome == Outcome::ok ? draw(2) : 2 + message, blurred(offset), outcome});
      script.send(sent.process, message, sent.offset, outcome);
    }
    for (int scans = 1 + draw(2); scans > 0; --scans) scan(stored);
  }

  // Whether a log exists that explains every answer.
  [[nodiscard]] bool has_log() const {
    constexpr int choices = offsets + 1;  // The last one leaves a message out.
    for (int code = 0; code < choices * choices * choices; ++code) {
      if (explains({code % choices, code / choices % choices, code / choices / choices})) return true;
    }
    return false;
  }

  // REQUIRES: has_log().
  [[nodiscard]] std::string expected() const {
    std::set<int> polled;
    for (const auto& scan : scans_) {
      for (const auto& record : scan.second) polled.insert(record.first);
    }
    if (polled.empty()) return "unknown";
    std::string result = "valid";
    for (const Sent& sent : sends_) {
      if (sent.outcome != Outcome::ok || polled.contains(sent.offset)) continue;
      for (const auto& [from, records] : scans_) {
        if (!from && !records.empty() && sent.offset < records.back().first) return "lost-message";
      }
      result = "unknown";
    }
    return result;
  }

  LogScript script;

 private:
  struct Sent {
    int process, offset;
    Outcome outcome;
  };
  static constexpr int offsets = 6, consumer = 9;

  int draw(int bound) { return static_cast<int>(rng_.below(static_cast<std::uint64_t>(bound))); }
  int blurred(int number) { return draw(20) == 0 ? draw(offsets) : number; }

  void scan(const Polled& stored) {
    auto& [from, records] = scans_.emplace_back();
    std::optional<int> requested;
    if (draw(3) == 0) from = requested = draw(offsets);
    const bool rewinds = !from && draw(2) == 0;
    if (rewinds) from = 0;
    script.move(consumer, "assign", false, 8).move(consumer, "assign", rewinds);
    Polled batch;
    for (const auto& [offset, message] : stored) {
      if (offset < blurred(from.value_or(0))) continue;
      if (draw(4) == 0) script.move(consumer, "assign");
      for (int times = draw(5) > 0 ? 1 : draw(3); times > 0; --times) {
        const int shown = blurred(offset);
        batch.push_back(records.emplace_back(shown, blurred(message)));
        if (draw(2) == 0) script.poll(consumer, std::exchange(batch, {}), std::exchange(requested, {}));
      }
    }
    script.poll(consumer, batch, requested);
  }

  [[nodiscard]] bool explains(const std::array<int, 3>& places) const {
    std::map<int, int> by_offset, last_by_process;
    for (std::size_t i = 0; i < places.size(); ++i) {
      const Sent& sent = sends_[i];
      if (sent.outcome == Outcome::ok &&
          (places[i] != sent.offset || std::exchange(last_by_process[sent.process], sent.offset) > sent.offset))
        return false;
      if (places[i] == offsets) continue;
      if (sent.outcome == Outcome::fail || !by_offset.emplace(places[i], static_cast<int>(i)).second) return false;
    }
    const Polled log(by_offset.begin(), by_offset.end());
    return std::ranges::all_of(scans_, [&](const auto& scan) {
      const auto found = std::search(log.begin(), log.end(), scan.second.begin(), scan.second.end());
      const auto first = std::ranges::find_if(log, [&](const auto& record) { return record.first >= scan.first; });
      return scan.second.empty() || (found != log.end() && (!scan.first || found == first));
    });
  }

  Rng rng_;
  std::vector<Sent> sends_;
  std::vector<std::pair<std::optional<int>, Polled>> scans_;  // each with the offset at which it must begin
};

TEST(Logs, TheVerdictIsThatOfTryingEveryLog) {
  std::set<std::string> results;
  for (std::uint64_t seed = 0; seed < 2000; ++seed) {
    const TinyLog tiny(seed);
    const std::string result = verified_result(tiny.script.history);
    ASSERT_TRUE(tiny.has_log() ? result == tiny.expected() : result != "valid" && result != "unknown")
        << "seed " << seed << ": " << result;
    results.insert(result);
  }
  EXPECT_EQ(results, (std::set<std::string>{"valid", "unknown", "lost-message", "poll-skip", "non-monotonic-poll",
                                            "non-monotonic-send", "inconsistent-offset", "duplicate-message",
                                            "unwritten-read"}));
}

TEST(Logs, AConsumerMayMoveOnlyIfItGaveUpTheKeyOrMissedAnAnswerOrSubscribed) {
  const auto after_one = [] { return LogScript().send(0, 1, 5).poll(1, {{5, 1}}); };
  EXPECT_EQ(verified_result(after_one().poll(1, {{5, 1}}).history), "non-monotonic-poll");
  EXPECT_EQ(verified_result(after_one().move(1, "assign").poll(1, {{5, 1}}).history), "non-monotonic-poll");
  EXPECT_EQ(verified_result(after_one().failed_poll(1).poll(1, {{5, 1}}).history), "non-monotonic-poll");
  EXPECT_EQ(verified_result(after_one().move(1, "assign", false, 8).move(1, "assign").poll(1, {{5, 1}}).history),
            "valid");
  EXPECT_EQ(verified_result(after_one().unanswered_poll(1).poll(1, {{5, 1}}).history), "valid");
  EXPECT_EQ(verified_result(after_one().move(1, "subscribe").poll(1, {{5, 1}}).poll(1, {{5, 1}}).history), "valid");
  EXPECT_EQ(verified_result(after_one().move(1, "subscribe").poll(1, {{5, 1}, {5, 1}}).history), "non-monotonic-poll");
}

TEST(Logs, AMessageThatAnUnansweredPollMayHaveConsumedIsNotCalledLost) {
  LogScript script;
  EXPECT_EQ(verified_result(script.send(0, 1, 0).send(0, 2, 1).unanswered_poll(2).poll(1, {{1, 2}}).history),
            "unknown");
  EXPECT_EQ(verified_result(script.move(1, "assign", true).poll(1, {{1, 2}}).history), "poll-skip");
}

TEST(Logs, AFailedPollExcusesNoLoss) {
  EXPECT_EQ(verified_result(LogScript().send(0, 1, 0).send(0, 2, 1).failed_poll(1).poll(1, {{1, 2}}).history),
            "lost-message");
}

TEST(Logs, AMessageIsLostIfTheLogEndsWithoutItAfterTenQuietSeconds) {
  const auto reread = [](int offset) {
    return LogScript().at(0).send(0, 1, 0).send(0, 2, offset).move(1, "assign", true).poll(1, {{0, 1}});
  };
  EXPECT_EQ(verified_result(reread(1).at(9).poll(1, {}).history), "unknown");
  EXPECT_EQ(verified_result(reread(1).at(10).poll(1, {}).history), "lost-message");
  EXPECT_EQ(verified_result(reread(-1).at(10).poll(1, {}, 1).history), "lost-message");
  EXPECT_EQ(verified_result(reread(1).at(10).poll(1, {}, 2).history), "unknown");
  EXPECT_EQ(verified_result(reread(1).at(10).move(1, "assign", false, 8).poll(1, {}).history), "unknown");
  EXPECT_EQ(verified_result(reread(1).at(10).poll(1, {}).poll(2, {{1, 2}}).history), "valid");
  LogScript healed_late = reread(1).at(5);
  ASSERT_TRUE(healed_late.history
                  .append({.type = EventType::info, .process = -1, .f = "stop-partition", .time = healed_late.now})
                  .ok());
  EXPECT_EQ(verified_result(healed_late.at(10).poll(1, {}).history), "unknown");
}

TEST(Logs, NothingIsLostWhileAnotherConsumerStillAdvances) {
  LogScript script;
  EXPECT_EQ(verified_result(script.send(0, 1, 0).send(0, 2, 1).move(1, "assign", true).poll(1, {}).history),
            "lost-message");
  EXPECT_EQ(verified_result(script.move(2, "assign", true).poll(2, {{0, 1}}).history), "unknown");
}

TEST(Logs, ACommittedOffsetPassesOnlyMessagesThatWerePolledBefore) {
  const auto after_one = [] { return LogScript().send(0, 1, 3).send(0, 2, 6).poll(1, {{3, 1}}); };
  for (int offset = -1; offset < 9; ++offset) {
    EXPECT_EQ(verified_result(after_one().list_commit(2, offset).poll(1, {{6, 2}}).history),
              offset > 6 ? "commit-ahead" : "valid");
  }
  EXPECT_EQ(verified_result(after_one().failed_poll(1).list_commit(2, 7).poll(1, {{6, 2}}).history), "valid");
}

TEST(Logs, APolledMessageWhoseSendFailedIsExplainedByThatSend) {
  const History history = LogScript().send(4, 1, 0, Outcome::fail).poll(1, {{0, 1}}).history;
  EXPECT_EQ(verified_result(history), "unwritten-read");
  EXPECT_NE(check(history, "log").value().reason.find("client 4 failed to send 1"), std::string::npos);
}

TEST(Logs, ASendWithoutAnOffsetTakesItFromAPoll) {
  const auto after_two = [] { return LogScript().send(0, 1, -1).send(0, 2, -1); };
  EXPECT_EQ(verified_result(after_two().poll(1, {{0, 1}, {1, 2}}).history), "valid");
  EXPECT_EQ(verified_result(after_two().poll(1, {{0, 2}, {1, 1}}).history), "non-monotonic-send");
}

TEST(Logs, APollCannotReturnWhatIsSentLater) {
  EXPECT_EQ(verified_result(LogScript().poll(1, {{0, 1}}).send(0, 1, 0).history), "future-read");
}

TEST(Logs, AMessageMayBeSentAgainOnlyAfterAFailure) {
  EXPECT_EQ(verified_result(LogScript().send(0, 1, 0, Outcome::fail).send(0, 1, 0).poll(1, {{0, 1}}).history), "valid");
  EXPECT_FALSE(check(LogScript().send(2, 1, 0, Outcome::info).send(0, 1, 0).history, "log").ok());
}

TEST(Echo, EveryReplyMustHoldItsPayload) {
  History history;
  history.info(history.invoke(1, "echo", "unanswered"));
  EXPECT_EQ(verified_result(history, "echo"), "unknown");
  history.ok(history.invoke(0, "echo", "a"), "a");
  history.ok(history.invoke(0, "echo", "b"), Value::map({{Value::keyword("echo"), "b"}}));
  EXPECT_EQ(verified_result(history, "echo"), "valid");
  history.ok(history.invoke(0, "echo", "c"), Value::map({{"echo", "b"}}));
  history.ok(history.invoke(0, "echo", "d"), "d");
  EXPECT_EQ(verified_result(history, "echo"), "wrong-echo");
}

}  // namespace
}  // namespace faultline::test
