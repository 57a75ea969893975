// The analysis against a search through all orders, on small random histories of which most are damaged in one place.
#include <gtest/gtest.h>

#include <faultline/explain.hpp>
#include <faultline/formats.hpp>
#include <faultline/verified.hpp>

#include "random_history.hpp"

namespace faultline::testing {
namespace {

// A watch has received whole revisions from the start of the log.
bool is_start_of_log(const Value& reply, const std::vector<Value>& log) {
  const auto responses = list_at(reply, "responses");
  const auto events = responses.empty() ? std::span<const Value>() : list_at(responses.front(), "events");
  if (events.size() > log.size() || !std::equal(events.begin(), events.end(), log.begin())) return false;
  return events.empty() || events.size() == log.size() || log[events.size()].get("mod") != events.back().get("mod");
}

// Tries every operation that may come next. An indeterminate one may also never come.
bool has_order(const History& history, const ModelStore& store, std::uint32_t done) {
  EventIndex horizon = none;
  const auto is_left = [&](OperationIndex o) { return (done >> o & 1U) == 0; };
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (is_left(o) && !history.operation(o).is_open()) horizon = std::min(horizon, history.completed(o));
  }
  if (horizon == none) return true;
  for (OperationIndex o = 0; o < history.operation_count() && history.invoked(o) < horizon; ++o) {
    if (!is_left(o)) continue;
    const Operation operation = history.operation(o);
    ModelStore next = store;
    const Value recorded = operation.is_open() ? Value() : history.value(history.completed(o));
    const bool has_no_effect = operation.outcome == Outcome::fail && recorded.get("refused").is_null();
    const bool fits = has_no_effect ||
                      (operation.f == "watch" ? is_start_of_log(recorded, store.events())
                                              : next.perform(std::string(operation.f), operation.input) == recorded ||
                                                    operation.is_open());
    if (fits && has_order(history, next, done | 1U << o)) return true;
  }
  return false;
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

struct Tally {
  int valid = 0, invalid = 0, missed = 0, by_unknown_delete = 0;
};

Tally compare(const MvccShape& shape, std::uint64_t seeds) {
  Tally tally;
  for (std::uint64_t seed = 0; seed < seeds && !::testing::Test::HasFailure(); ++seed) {
    std::vector<Event> events = RandomMvccHistory(shape, seed).events();
    Rng rng = Rng(seed).fork("damage");
    for (std::uint64_t i = 0; i < seed % 3; ++i) damage(events, rng);
    const History history = history_of(events);
    const auto told = [&] {
      return "seed " + std::to_string(seed) + "\n" + write_history(history, Format::jsonl).value().text;
    };
    const bool is_legal = has_order(history, ModelStore(), 0);
    const auto checked = check_and_verify(history, mvcc_model, {});
    if (!checked) return ADD_FAILURE() << checked.error().to_string() << told(), tally;
    const Verdict& verdict = checked.value().verdict;
    const bool is_refuted = verdict.kind == VerdictKind::invalid;
    EXPECT_FALSE(is_legal && is_refuted) << verdict.reason << told();
    EXPECT_TRUE(verdict.kind == VerdictKind::unknown || checked.value().certificate_verified) << told();
    for (const Anomaly& anomaly : verdict.anomalies)
      EXPECT_EQ(check(minimal_history(history, anomaly), mvcc_model).value().kind, VerdictKind::invalid)
          << anomaly.sentence << told();
    if (!is_legal && verdict.kind == VerdictKind::valid) {
      const auto unknown = std::ranges::find(verdict.counters, "revisions of unknown content", &Exercised::what);
      EXPECT_TRUE(unknown->count > 0 || shape.has_leases) << "missed, " << told();
      ++tally.missed;
    }
    tally.valid += verdict.kind == VerdictKind::valid;
    tally.invalid += is_refuted;
    const auto is_delete = [&](const MvccProof::Cause& cause) {
      return cause.operation != none && history.operation(cause.operation).f == "delete";
    };
    tally.by_unknown_delete += verdict.mvcc && std::ranges::any_of(verdict.mvcc->causes, is_delete);
  }
  return tally;
}

std::uint64_t twin_seeds() {
  const char* const given = std::getenv("FL_TWIN_SEEDS");
  return given == nullptr ? 4000 : std::stoull(given);
}

// Where the content of a revision is unknown the search refutes a little more, and the verdict says how many there are.
TEST(MvccTwin, AgreesWithTheSearchWhereTheContentOfEveryRevisionIsKnown) {
  for (const MvccShape& shape :
       {MvccShape(), MvccShape{.has_witness = false}, MvccShape{.indeterminate = 0, .has_witness = false}}) {
    const Tally tally = compare(shape, twin_seeds());
    EXPECT_GT(tally.valid, 1000);
    EXPECT_GT(tally.invalid, 500);
    EXPECT_LT(tally.missed * 20, tally.invalid);
    EXPECT_TRUE(!shape.has_witness || tally.by_unknown_delete > 50) << tally.by_unknown_delete;
  }
}

TEST(MvccTwin, RaisesNoFalseAlarmWithLeasesAndCompaction) {
  for (const bool has_witness : {false, true}) {
    const Tally tally = compare(
        {.operations = 8, .has_witness = has_witness, .has_compaction = true, .has_leases = true}, twin_seeds());
    EXPECT_GT(tally.invalid, 400);
    EXPECT_LT(tally.missed * 5, tally.invalid);
  }
}

TEST(MvccTwin, LongHistoriesOfTheModelAreValid) {
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    const MvccShape shape{.operations = 1000,
                          .clients = 6,
                          .keys = 5,
                          .indeterminate = 0.1,
                          .has_witness = seed % 2 == 0,
                          .has_compaction = true,
                          .has_leases = true,
                          .poll_every = seed % 4 == 0 ? 20U : 0U};
    const auto checked = check_and_verify(history_of(RandomMvccHistory(shape, seed).events()), mvcc_model, {});
    ASSERT_TRUE(checked.ok()) << seed << checked.error().to_string();
    EXPECT_EQ(checked.value().verdict.kind, VerdictKind::valid) << seed << checked.value().verdict.reason;
  }
}

}  // namespace
}  // namespace faultline::testing
