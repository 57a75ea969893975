// The analysis against a search through all orders, on small random histories of which most are damaged in one place.
#include <gtest/gtest.h>

#include <iostream>

#include <faultline/formats.hpp>
#include <faultline/verified.hpp>

#include "checker/explain.hpp"
#include "no_legal_log.hpp"
#include "random_history.hpp"
#include "tests/support/cases.hpp"

namespace faultline::testing {
namespace {

// A watch has received whole revisions from the start of the log.
bool is_start_of_log(const Value& reply, const std::vector<Value>& log) {
  const auto responses = list_at(reply, "responses");
  const auto events = responses.empty() ? std::span<const Value>() : list_at(responses.front(), "events");
  if (events.size() > log.size() || !std::equal(events.begin(), events.end(), log.begin())) return false;
  return events.empty() || events.size() == log.size() || log[events.size()].get("mod") != events.back().get("mod");
}

// Whether the store gives the recorded reply. The format has no refusal for a lease, so that one says nothing.
bool gives_reply(const History& history, OperationIndex o, ModelStore& store) {
  const Operation operation = history.operation(o);
  const Value recorded = operation.is_open() ? Value() : history.value(history.completed(o));
  if (operation.outcome == Outcome::fail) {
    if (recorded.get("refused").is_null() || recorded.get("refused") == Value("lease")) return true;
    if (operation.f == "transaction") return store.may_refuse(operation.input, recorded);
  }
  if (operation.f == "begin") return true;
  if (operation.f == "watch") return is_start_of_log(recorded, store.events());
  return store.perform(std::string(operation.f), operation.input) == recorded || operation.is_open();
}

// Tries everything that may come next: an operation, the expiry of a lease in a history without times, and a revision
// of another client up to `last_foreign`. An indeterminate operation may also never come.
bool has_order(const History& history, const ModelStore& store, std::int64_t last_foreign, std::uint32_t done = 0) {
  EventIndex horizon = none;
  const auto is_left = [&](OperationIndex o) { return (done >> o & 1U) == 0; };
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (is_left(o) && !history.operation(o).is_open()) horizon = std::min(horizon, history.completed(o));
  }
  if (horizon == none) return true;
  for (OperationIndex o = 0; o < history.operation_count() && history.invoked(o) < horizon; ++o) {
    if (!is_left(o)) continue;
    ModelStore next = store;
    if (gives_reply(history, o, next) && has_order(history, next, last_foreign, done | 1U << o)) return true;
  }
  for (const std::int64_t lease : history.time(0) == no_time ? store.held_leases() : std::set<std::int64_t>()) {
    ModelStore next = store;
    next.perform("revoke", Value::map({{"lease", lease}}));
    if (has_order(history, next, last_foreign, done)) return true;
  }
  if (store.revision() >= last_foreign) return false;
  ModelStore next = store;
  next.add_foreign_revision();
  return has_order(history, next, last_foreign, done);
}

std::int64_t highest_revision(const Value& value) {
  std::int64_t highest = std::max(number_at(value, "revision"), number_at(value, "mod"));
  if (value.is_list()) {
    for (const Value& item : value.as_list()) highest = std::max(highest, highest_revision(item));
  } else if (value.is_map()) {
    for (const auto& [name, field] : value.as_map()) highest = std::max(highest, highest_revision(field));
  }
  return highest;
}

// One number or flag changed, or one key or event left out. Zeros mean "not recorded", and are not made.
Value damaged(const Value& value, Rng& rng, std::string_view name = {}) {
  if (value.is_integer()) {
    const bool is_fixed = name == "watch" || name == "n" || name == "lease" || name == "deleted";
    return is_fixed ? value : Value(value.as_integer() + (value.as_integer() > 1 && rng.chance(0.5) ? -1 : 1));
  }
  if (value.is_list() && !value.as_list().empty()) {
    std::vector<Value> items(value.as_list().begin(), value.as_list().end());
    const auto at = items.begin() + static_cast<std::ptrdiff_t>(rng.below(items.size()));
    if ((name == "kvs" || name == "events") && rng.chance(0.3)) {
      items.erase(at);
    } else {
      *at = damaged(*at, rng);
    }
    return Value::list(std::move(items));
  }
  if (!value.is_map() || value.as_map().empty()) return value;
  const auto entries = value.as_map();
  const auto& [field, inner] = rng.pick(entries);
  const bool is_optional = value.get("deleted") == Value(1);  // the key that a delete removed
  return with_field(value, field.as_text(),
                    damaged(inner, rng, is_optional && field == Value("kvs") ? "" : field.as_text()));
}

// Also an operation that is recorded as failed although it took effect, one that is missing, and one that is invoked
// too late.
void damage(std::vector<Event>& events, Rng& rng) {
  const auto at = events.begin() + static_cast<std::ptrdiff_t>(rng.below(events.size()));
  const auto is_its = [process = at->process](const Event& event) { return event.process == process; };
  if (at->type == EventType::invoke) {
    const auto completion = std::find_if(at + 1, events.end(), is_its);
    if (rng.chance(0.5)) return void(std::rotate(at, at + 1, completion));
    events.erase(completion);
    events.erase(at);
  } else if (at->type != EventType::fail && at->f != "watch" && rng.chance(0.2)) {
    *at = {.type = EventType::fail, .process = at->process, .f = at->f};
  } else if (at->type == EventType::ok && at->f != "grant") {
    at->value = damaged(at->value, rng);
  }
}

// A put or delete of unknown outcome did something else than it says. No reply of its own contradicts that.
void misstate_request(std::vector<Event>& events, Rng& rng) {
  std::vector<std::pair<Event*, Event*>> writes;
  std::map<Process, Event*> invocations;
  for (Event& event : events) {
    if (event.type == EventType::invoke) invocations[event.process] = &event;
    if (event.type == EventType::info && (event.f == "put" || event.f == "delete"))
      writes.emplace_back(invocations[event.process], &event);
  }
  if (writes.empty()) return;
  const auto [invocation, completion] = rng.pick(writes);
  invocation->f = completion->f = rng.chance(0.5) ? "put" : "delete";
  invocation->value = completion->value = Value::map({{"key", rng.chance(0.5) ? "a" : "b"}, {"value", -1}});
}

History history_with_scope(std::vector<Event> events, const MvccShape& shape) {
  if (!shape.has_others) return history_of(events);
  events.insert(events.begin(), 2, {.process = 0, .f = "begin", .value = Value::map({{"others_write", true}})});
  events[1].type = EventType::ok;
  return history_of(events);
}

History damaged_history(const MvccShape& shape, std::uint64_t seed) {
  std::vector<Event> events = RandomMvccHistory(shape, seed).events();
  Rng rng = Rng(seed).fork("damage");
  if (rng.chance(0.3)) misstate_request(events, rng);
  for (std::uint64_t i = 0; i < seed % 3; ++i) damage(events, rng);
  if (shape.has_leases && rng.chance(0.5)) {
    for (Event& event : events) event.time = Instant(std::chrono::seconds(1));
  }
  return history_with_scope(std::move(events), shape);
}

struct Tally {
  int valid = 0, invalid = 0, undecided = 0, by_search = 0, by_unknown_delete = 0;
};

Tally compare(const MvccShape& shape, std::uint64_t seeds) {
  Tally tally;
  for (std::uint64_t seed = 0; seed < seeds && !::testing::Test::HasFailure(); ++seed) {
    const History history = damaged_history(shape, seed);
    const auto told = [&] { return "seed " + std::to_string(seed) + "\n" + to_jsonl(history); };
    std::int64_t last_foreign = 0;
    for (EventIndex event = 0; shape.has_others && event < history.size(); ++event)
      last_foreign = std::max(last_foreign, highest_revision(history.value(event)));
    const bool is_legal = has_order(history, ModelStore(), last_foreign);
    const auto checked = check_and_verify(history, mvcc_model, {});
    if (!checked) return ADD_FAILURE() << checked.error().to_string() << told(), tally;
    const Verdict& verdict = checked.value().verdict;
    // Such a history has a legal log, although no reply shows a value.
    const bool is_untested = verdict.reason.starts_with("Nothing was tested");
    const bool is_decided = verdict.kind != VerdictKind::unknown || is_untested;
    const bool is_refuted = verdict.kind == VerdictKind::invalid;
    EXPECT_TRUE(!is_decided || is_legal != is_refuted) << to_string(verdict.kind) << ": " << verdict.reason << told();
    EXPECT_TRUE(verdict.kind == VerdictKind::unknown || checked.value().certificate_verified)
        << verdict.reason << told();
    EXPECT_NE(claim_no_legal_log(history),
              is_legal ? Verification::Outcome::confirmed : Verification::Outcome::rejected)
        << told();
    for (const Anomaly& anomaly : verdict.anomalies) {
      EXPECT_EQ(check(minimal_history(history, anomaly), mvcc_model).value().kind, VerdictKind::invalid)
          << anomaly.sentence << told();
      tally.by_search += anomaly.name == "no-legal-log";
    }
    tally.valid += verdict.kind == VerdictKind::valid;
    tally.invalid += is_refuted;
    tally.undecided += !is_decided;
    const auto is_delete = [&](const MvccProof::Cause& cause) {
      return cause.operation != none && history.operation(cause.operation).f == "delete";
    };
    tally.by_unknown_delete += verdict.mvcc && std::ranges::any_of(verdict.mvcc->causes, is_delete);
  }
  std::cout << tally.valid << " valid, " << tally.invalid << " invalid (" << tally.by_search << " by the search), "
            << tally.undecided << " undecided\n";
  EXPECT_LT(tally.undecided * 200, tally.valid + tally.invalid);
  return tally;
}

std::uint64_t twin_seeds() {
  const char* const given = std::getenv("FL_TWIN_SEEDS");
  return given == nullptr ? scaled(4000U) : std::stoull(given);
}

TEST(MvccTwin, AgreesWithTheSearchThroughAllOrders) {
  for (const MvccShape& shape :
       {MvccShape(), MvccShape{.has_witness = false}, MvccShape{.indeterminate = 0, .has_witness = false}}) {
    const Tally tally = compare(shape, twin_seeds());
    EXPECT_GT(tally.valid, scaled(1000));
    EXPECT_GT(tally.invalid, scaled(500));
    EXPECT_TRUE(!shape.has_witness || tally.by_unknown_delete > scaled(50)) << tally.by_unknown_delete;
  }
}

TEST(MvccTwin, AgreesWithLeasesAndCompaction) {
  for (const bool has_witness : {false, true}) {
    const Tally tally = compare(
        {.operations = 8, .has_witness = has_witness, .has_compaction = true, .has_leases = true}, twin_seeds());
    EXPECT_GT(tally.invalid, scaled(400));
  }
}

// With fewer cases, a single undecided one would exceed the share that compare() allows.
TEST(MvccTwin, AgreesWhereMostWritesAreIndeterminate) {
  const Tally tally = compare({.operations = 8, .clients = 2, .keys = 2, .indeterminate = 0.7, .has_witness = false},
                              std::max<std::uint64_t>(twin_seeds() / 2, 2000));
  EXPECT_GT(tally.by_search, 50);
}

TEST(MvccTwin, AgreesWhereOtherClientsWrite) {
  const Tally tally = compare(
      {.operations = 6, .keys = 2, .indeterminate = 0.5, .has_witness = false, .has_others = true}, twin_seeds() / 2);
  EXPECT_GT(tally.by_search, scaled(5));
}

TEST(MvccTwin, OutagesWithoutAWatchAreExplained) {
  const MvccShape shape{.operations = 330,
                        .clients = 6,
                        .keys = 5,
                        .indeterminate = 0.1,
                        .has_witness = false,
                        .has_old_ranges = false,
                        .has_leases = true,
                        .outage = 40};
  for (std::uint64_t seed = 0; seed * 500 < twin_seeds(); ++seed) {
    const auto checked = check_and_verify(history_of(RandomMvccHistory(shape, seed).events()), mvcc_model, {});
    ASSERT_TRUE(checked.ok()) << seed << checked.error().to_string();
    EXPECT_EQ(checked.value().verdict.kind, VerdictKind::valid) << seed << checked.value().verdict.reason;
  }
}

TEST(MvccTwin, LongHistoriesOfTheModelAreValid) {
  for (std::uint64_t seed = 0; seed < twin_seeds() / 100; ++seed) {
    const MvccShape shape{.operations = 1000,
                          .clients = 6,
                          .keys = 5,
                          .indeterminate = 0.1,
                          .has_witness = seed % 2 == 0,
                          .has_compaction = true,
                          .has_leases = true,
                          .poll_every = seed % 4 == 0 ? 20U : 0U,
                          .has_others = seed % 5 == 0};
    const auto checked =
        check_and_verify(history_with_scope(RandomMvccHistory(shape, seed).events(), shape), mvcc_model, {});
    ASSERT_TRUE(checked.ok()) << seed << checked.error().to_string();
    EXPECT_EQ(checked.value().verdict.kind, VerdictKind::valid) << seed << checked.value().verdict.reason;
  }
}

}  // namespace
}  // namespace faultline::testing
