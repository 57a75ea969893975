// Keys that expire, and texts that are empty, against a search that gives every operation a moment.
#include <gtest/gtest.h>

#include <array>
#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>
#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <set>

#include "checker/verdict_worth.hpp"
#include "tests/support/cases.hpp"

namespace faultline {
namespace {

// Tries every order, and before each operation both a key that has just expired and one that has not.
class TimedOrders {
 public:
  explicit TimedOrders(const History& history) : history_(history) {}
  bool exist() { return go_on({}); }

 private:
  struct Moment {
    std::uint32_t placed = 0;  // a bit for each operation
    Instant now{};
    Value value = {};
    Instant expires = Instant::max();
    friend auto operator<=>(const Moment&, const Moment&) = default;
  };

  [[nodiscard]] bool has_answer(OperationIndex o) const {
    return history_.outcome(o) == Outcome::ok || history_.outcome(o) == Outcome::fail;
  }

  [[nodiscard]] std::optional<Moment> after(Moment moment, OperationIndex o) const {
    const Operation operation = history_.operation(o);
    const Instant invoked = history_.time(operation.invoked);
    moment.placed |= 1U << o;
    moment.now = std::max(moment.now, invoked);
    if (has_answer(o) && moment.now > history_.time(operation.completed)) return std::nullopt;
    if (operation.f == "get")
      return !has_answer(o) || operation.output == moment.value ? std::optional(moment) : std::nullopt;
    if (operation.f == "delete" && operation.output == Value(moment.value.is_null())) return std::nullopt;
    if (operation.f == "cas") {
      const bool is_refused = operation.outcome == Outcome::fail;
      if ((operation.input.as_list()[0] == moment.value) == is_refused) return std::nullopt;
      if (is_refused) return moment;
    }
    moment.value = operation.f == "cas" ? operation.input.as_list()[1] : operation.input;
    const Value& ttl = history_.operation_extra(o, "ttl");
    moment.expires = ttl.is_null() ? Instant::max() : invoked + std::chrono::milliseconds(980 * ttl.as_integer());
    return moment;
  }

  bool go_on(const Moment& moment) {
    if (!seen_.insert(moment).second) return false;
    bool is_complete = true;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if ((moment.placed >> o & 1U) != 0) continue;
      is_complete &= !has_answer(o);
      if (const auto next = after(moment, o); next && go_on(*next)) return true;
    }
    return is_complete ||
           (moment.expires != Instant::max() && go_on({moment.placed, std::max(moment.now, moment.expires)}));
  }

  const History& history_;
  std::set<Moment> seen_;
};

// Events are a second apart, and the first operation shows that a missing key reads as nil.
History history_with_timeouts(Rng& rng, const std::array<Value, 2>& values, double share_with_ttl) {
  History history;
  const auto record = [&](Event event) {
    event.time = Instant(std::chrono::seconds(history.size()));
    EXPECT_TRUE(history.append(std::move(event)).ok());
  };
  const auto some_value = [&] { return values.at(rng.below(2)); };
  const auto value_or_nil = [&] { return rng.chance(0.5) ? Value() : some_value(); };
  for (const EventType type : {EventType::invoke, EventType::ok}) record({.type = type, .f = "get"});
  std::array<std::optional<Event>, 3> running;
  Process next_process = 1;
  for (std::uint64_t left = 3 + rng.below(5); left > 0 || rng.chance(0.9);) {
    std::optional<Event>& call = running.at(rng.below(running.size()));
    if (!call && left > 0) {
      --left;
      constexpr std::array names{"put", "put", "cas", "cas", "cas", "get", "get", "get", "delete"};
      call = Event{.process = next_process, .f = next_process == 1 ? "put" : names.at(rng.below(names.size()))};
      ++next_process;
      if (call->f == "put") call->value = some_value();
      if (call->f == "cas") call->value = Value::list({value_or_nil(), some_value()});
      if (!call->value.is_null() && rng.chance(share_with_ttl)) call->extra = Value::map({{"ttl", rng.between(1, 9)}});
      record(*call);
    } else if (call) {
      call->type = rng.chance(0.2) ? EventType::info : EventType::ok;
      if (call->type == EventType::ok && call->f == "get") call->value = value_or_nil();
      if (call->type == EventType::ok && call->f == "delete") call->value = rng.chance(0.5);
      if (call->type == EventType::ok && call->f == "cas" && rng.chance(0.4)) {
        call = call->with("error", "precondition-failed");
        call->type = EventType::fail;
      }
      record(*std::exchange(call, std::nullopt));
    }
  }
  return history;
}

bool stores_empty_text(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    const Value& stored = operation.input.is_pair() ? operation.input.as_list()[1] : operation.input;
    if (stored == Value("") && operation.outcome != Outcome::fail) return true;
  }
  return false;
}

void expect_verdicts_of_timed_orders(std::uint64_t seeds, const std::array<Value, 2>& values, double share_with_ttl) {
  const CheckOptions options{.certify = true};
  std::uint64_t valid = 0, invalid = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    Rng rng(seed);
    const History history = history_with_timeouts(rng, values, share_with_ttl);
    if (values[0] == Value("") && !stores_empty_text(history)) continue;  // Then it stands for a missing key.
    const bool is_possible = TimedOrders(history).exist();
    ++(is_possible ? valid : invalid);
    const auto shown = [&] { return "seed " + std::to_string(seed) + "\n" + to_jsonl(history); };
    const auto verdict = check(history, "kv", options);
    ASSERT_TRUE(verdict.ok()) << verdict.error().to_string() << shown();
    ASSERT_EQ(searched(verdict.value()), is_possible ? VerdictKind::valid : VerdictKind::invalid) << shown();
    ASSERT_EQ(verdict.value().reason.find("timed ["), std::string::npos) << verdict.value().reason;
    if (untested(verdict.value())) continue;
    const Verification verified = verify(history, verdict.value(), options).value();
    ASSERT_EQ(verified.outcome, Verification::Outcome::confirmed) << verified.reason << shown();
  }
  EXPECT_GT(valid, seeds / 10);
  EXPECT_GT(invalid, seeds / 10);
}

TEST(Expiry, VerdictsAreThoseOfGivingEveryOperationAMoment) {
  expect_verdicts_of_timed_orders(scaled(10'000U), {"a", "b"}, 0.8);
}

TEST(Expiry, AnEmptyTextIsAValueLikeAnyOther) {
  expect_verdicts_of_timed_orders(scaled(3'000U), {"", "b"}, 0);
  expect_verdicts_of_timed_orders(scaled(3'000U), {"", "b"}, 0.8);
}

// A slow get finds the key gone, and a quick one that overlaps it returns `quick_result` long before the expiry.
History with_slow_get(const Value& quick_result) {
  const auto at = [](int seconds) { return Instant(std::chrono::seconds(seconds)); };
  History history;
  const auto put = history.append({.f = "put", .value = "v", .time = at(0), .extra = Value::map({{"ttl", 20}})});
  history.ok(history.operation_of(put.value()), {}, at(1));
  const OperationIndex slow = history.invoke(1, "get", {}, {}, at(2));
  history.ok(history.invoke(2, "get", {}, {}, at(3)), quick_result, at(4));
  history.ok(slow, {}, at(30));
  return history;
}

TEST(Expiry, AStoredOrderWithAnEarlyExpiryIsConfirmedOnlyIfAnotherOrderHolds) {
  const auto outcome_of = [](const History& history) {
    const KeyProof proof{.key = {}, .kind = VerdictKind::valid, .order = {0, 1, 2}, .core = {}, .context = {}};
    return verify(history, make_certificate(history, "kv", {}, VerdictKind::valid, {proof})).value().outcome;
  };
  EXPECT_EQ(outcome_of(with_slow_get("v")), Verification::Outcome::confirmed);
  EXPECT_EQ(outcome_of(with_slow_get({})), Verification::Outcome::rejected);
}

}  // namespace
}  // namespace faultline
