// Random watches on random histories: faithful ones are legal, and the verifier confirms whatever damage is found.
#include <gtest/gtest.h>

#include <faultline/formats.hpp>
#include <faultline/verified.hpp>

#include "checker/explain.hpp"
#include "no_legal_log.hpp"
#include "random_history.hpp"
#include "tests/support/cases.hpp"

namespace faultline::testing {
namespace {

Value random_create(Rng& rng) {
  const bool has_filter = rng.chance(0.3), drops_puts = rng.chance(0.5);
  return Value::map({{"watch", 2},
                     {"key", rng.chance(0.7) ? "a" : "b"},
                     {"end", rng.chance(0.7) ? "z" : "c"},
                     {"start", rng.between(0, 5)},
                     {"no_put", has_filter && drops_puts},
                     {"no_delete", has_filter && !drops_puts}});
}

std::vector<Value> faithful_responses(const Value& create, std::span<const Value> log, Rng& rng) {
  std::vector<Value> responses{Value::map({{"created", 1}})}, batch;
  for (std::size_t i = 0; i < log.size(); ++i) {
    const Value& event = log[i];
    const std::int64_t revision = number_at(event, "mod");
    if (revision < number_at(create, "start")) continue;
    const bool is_filtered = create.get(event.get("deleted").is_null() ? "no_put" : "no_delete") == Value(true);
    if (!is_filtered && event.get("key") >= create.get("key") && event.get("key") < create.get("end"))
      batch.push_back(event);
    if (i + 1 < log.size() && (number_at(log[i + 1], "mod") == revision || rng.chance(0.2))) continue;
    if (!batch.empty()) responses.push_back(Value::map({{"events", Value::list(std::exchange(batch, {}))}}));
    if (rng.chance(0.4))
      responses.push_back(
          Value::map({{rng.chance(0.8) ? "progress" : "due", revision}, {"requested", rng.chance(0.5)}}));
  }
  return responses;
}

void damage_responses(std::vector<Value>& responses, std::span<const Value> log, Rng& rng) {
  Value &one = rng.pick(responses), &other = rng.pick(responses);
  switch (rng.below(4)) {
    case 0: return one.swap(other);
    case 1: one = other; return;
    case 2:
      one = Value::map({{rng.chance(0.8) ? "progress" : "compacted", rng.between(1, 8)}, {"requested", true}});
      return;
    default: one = Value::map({{"events", Value::list({rng.pick(log)})}});
  }
}

void add_polls(std::vector<Event>& events, const Value& create, const std::vector<Value>& responses, Rng& rng) {
  std::vector<Value> requests{Value::map({{"progress", rng.chance(0.3)}}), Value::map({{"create", create}})}, received;
  for (std::size_t n = 0; n < responses.size(); ++n) {
    received.push_back(with_field(with_field(responses[n], "watch", 2), "n", static_cast<std::int64_t>(n)));
    if (n + 1 < responses.size() && rng.chance(0.5)) continue;
    const Value asked = Value::map({{"stream", 2}, {"requests", Value::list(std::exchange(requests, {}))}});
    events.push_back({.process = 0, .f = "watch", .value = asked});
    events.push_back({.type = EventType::ok,
                      .process = 0,
                      .f = "watch",
                      .value = Value::map({{"responses", Value::list(std::exchange(received, {}))}})});
  }
}

TEST(MvccWatches, FaithfulOnesAreLegalAndEveryVerdictOnDamagedOnesIsConfirmed) {
  std::set<std::string> classes;
  for (std::uint64_t seed = 0; seed < scaled(4000U) && !HasFailure(); ++seed) {
    Rng rng = Rng(seed).fork("watch");
    std::vector<Event> events =
        RandomMvccHistory({.operations = 14, .has_compaction = true, .has_leases = true}, seed).events();
    const Value witnessed = events.back().value;
    if (list_at(witnessed, "responses").empty()) continue;
    const auto log = list_at(list_at(witnessed, "responses").front(), "events");
    if (rng.chance(0.5)) events.resize(events.size() - 2);
    const Value create = random_create(rng);
    std::vector<Value> responses = faithful_responses(create, log, rng);
    for (std::uint64_t i = 0; i < seed % 3; ++i) damage_responses(responses, log, rng);
    add_polls(events, create, responses, rng);
    const History history = history_of(events);
    const auto shown = [&] { return "seed " + std::to_string(seed) + "\n" + to_jsonl(history); };
    const auto checked = check_and_verify(history, mvcc_model, {});
    ASSERT_TRUE(checked.ok()) << checked.error().to_string() << shown();
    const bool is_refuted = checked.value().verdict.kind == VerdictKind::invalid;
    if (checked.value().verdict.kind != VerdictKind::unknown) {
      EXPECT_NE(claim_no_legal_log(history),
                is_refuted ? Verification::Outcome::rejected : Verification::Outcome::confirmed)
          << shown();
    }
    for (const Anomaly& anomaly : checked.value().verdict.anomalies) {
      EXPECT_NE(seed % 3, 0U) << anomaly.sentence << shown();
      EXPECT_EQ(check(minimal_history(history, anomaly), mvcc_model).value().kind, VerdictKind::invalid)
          << anomaly.sentence << shown();
      classes.insert(anomaly.name);
    }
  }
  EXPECT_GE(classes.size(), 11U);
}

}  // namespace
}  // namespace faultline::testing
