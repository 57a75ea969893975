// Tiny random histories against a twin that tries every order. FL_TINY=100000 sets their number.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <faultline/certificate.hpp>
#include <faultline/rng.hpp>

#include "checker/consistency.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

struct Deed {
  Process client = 0;
  std::int64_t key = 0;
  std::optional<std::int64_t> reads, writes;  // 0 is nil
  bool is_ok = true;
  std::size_t begin = 0, end = 0;
};
using Deeds = std::vector<Deed>;

Deed draw_deed(const Deeds& earlier, Process client, std::int64_t keys, std::int64_t fresh, Rng& rng) {
  Deed deed{client, rng.between(1, keys)};
  std::vector<std::int64_t> there{0};
  for (const Deed& other : earlier) {
    if (other.key == deed.key && other.writes) there.insert(there.end(), 2, *other.writes);
  }
  if (rng.chance(0.1 + 0.15 * static_cast<double>(earlier.size())))
    deed.reads = rng.chance(0.05) ? fresh : rng.pick(there);
  if (!deed.reads || (deed.reads != fresh && rng.chance(0.1))) deed.writes = fresh;
  deed.is_ok = rng.chance(deed.writes ? 0.85 : 0.95);
  // A cas of unknown outcome, which may expect a value that never was there, or one that only comes later.
  if (rng.chance(0.12)) {
    deed.reads = rng.chance(0.5) ? rng.pick(there) : rng.between(1, 4);
    deed.writes = fresh == deed.reads ? fresh + 1 : fresh;
    deed.is_ok = rng.chance(0.15);
  }
  if (!deed.is_ok && !deed.writes) deed.reads.reset();
  return deed;
}

Value initial_of(std::uint64_t seed) { return seed % 3 == 0 ? Value("preloaded") : Value(); }

// A reader that lags on a key of its own. It keeps the causal levels, and makes vector clocks decide them.
History lagging_reader() {
  History history;
  for (int i = 0; i < 25; ++i) history.ok(history.invoke(100, "write", i, 9));
  for (int i = 0; i < 25; ++i) history.ok(history.invoke(101, "read", {}, 9), 0);
  return history;
}

// Half of the clients go on after a timeout.
History tiny_history(std::uint64_t seed, Deeds& deeds, History history) {
  const std::vector<std::int64_t> value_counts{2, 4, 1000};
  Rng rng(mix64(seed));
  const std::int64_t keys = rng.between(1, 2), clients = rng.between(2, 3), count = rng.between(3, 7),
                     values = rng.pick(value_counts);
  const auto value = [&](std::int64_t number) { return number == 0 ? initial_of(seed) : Value(number); };
  std::map<std::int64_t, Process> crashes;
  std::map<std::int64_t, std::size_t> busy;
  while (std::ssize(deeds) < count || !busy.empty()) {
    const std::int64_t worker = rng.between(1, clients);
    const bool begins = !busy.contains(worker);
    if (begins && (std::ssize(deeds) == count || rng.chance(0.6))) continue;
    if (begins) {
      busy[worker] = deeds.size();
      deeds.push_back(
          draw_deed(deeds, static_cast<Process>(worker) + 10 * crashes[worker], keys, rng.between(1, values), rng));
    }
    Deed& deed = deeds[busy[worker]];
    (begins ? deed.begin : deed.end) = history.size();
    Event event{.process = deed.client, .f = !deed.writes ? "read" : deed.reads ? "cas" : "write", .key = deed.key};
    event.type = begins ? EventType::invoke : deed.is_ok ? EventType::ok : EventType::info;
    event.value = event.f == "cas" ? Value::list({value(*deed.reads), *deed.writes})
                                   : value(deed.writes.value_or(begins ? 0 : deed.reads.value_or(0)));
    EXPECT_TRUE(history.append(event).ok());
    if (!begins) busy.erase(worker), crashes[worker] += deed.is_ok || rng.chance(0.5) ? 0 : 1;
  }
  return history;
}

// Places the deeds one after the other. Each *sees* some before it, and reads the last write among those.
class EveryOrder {
 public:
  EveryOrder(const Deeds& deeds, std::string_view level) : deeds_(deeds), level_(level), seen_(deeds.size()) {}

  bool has_one(unsigned placed = 0) {
    bool is_whole = true;
    for (std::size_t next = 0; next < deeds_.size(); ++next) {
      if ((placed >> next & 1) != 0) continue;
      is_whole &= !deeds_[next].is_ok;
      unsigned before = 0, known = level_ == "sequential" || level_ == "regular" ? placed : 0;
      for (std::size_t other = 0; other < next; ++other) {
        if (precedes(deeds_[other], deeds_[next])) before |= 1U << other, known |= seen_[other];
      }
      if ((before & ~placed) != 0) continue;
      if (goes_on(placed, next, known)) return true;
      for (const std::size_t source : std::vector(order_)) {
        if (deeds_[next].reads && deeds_[source].writes == deeds_[next].reads && (known >> source & 1) == 0 &&
            goes_on(placed, next, known | seen_[source]))
          return true;
      }
    }
    return is_whole;
  }

 private:
  [[nodiscard]] bool precedes(const Deed& a, const Deed& b) const {
    return level_ == "regular" ? a.is_ok && a.end < b.begin
                               : a.is_ok && a.client == b.client && (level_ != "session" || a.key == b.key);
  }

  bool goes_on(unsigned placed, std::size_t next, unsigned seen) {
    std::int64_t value = 0;
    for (const std::size_t other : order_) {
      if ((seen >> other & 1) != 0 && deeds_[other].key == deeds_[next].key)
        value = deeds_[other].writes.value_or(value);
    }
    if (deeds_[next].reads.value_or(value) != value) return false;
    seen_[next] = seen | 1U << next;
    order_.push_back(next);
    const bool found = has_one(placed | 1U << next);
    order_.pop_back();
    return found;
  }

  const Deeds& deeds_;
  std::string_view level_;
  std::vector<unsigned> seen_;
  std::vector<std::size_t> order_;
};

// The reader by itself is linearizable with the writes, and sees this one; the initial value if it is null.
bool may_see(const Deeds& deeds, const Deed& reader, const Deed* write) {
  Deeds alone = deeds;
  for (std::size_t i = 0; i < deeds.size(); ++i) {
    if (deeds[i].writes && &deeds[i] != write) alone[i].writes = -1;
    if (&deeds[i] != &reader) {
      alone[i].reads.reset();
    } else if (!reader.is_ok) {
      alone[i].is_ok = true;
      alone[i].end = SIZE_MAX;
    }
  }
  return EveryOrder(alone, "regular").has_one();
}

// Tries every chain of cas operations from a plain write, or the initial value, to the reader. With `by`, each link has
// to be one that real time allows, and every write has to begin before all that depend on it have ended.
bool has_source(const Deeds& deeds, const Deed& reader, std::optional<std::size_t> by, unsigned used = 0) {
  if (reader.reads == 0) return !by || may_see(deeds, reader, nullptr);
  if (by && reader.is_ok) by = std::min(*by, reader.end);
  for (std::size_t i = 0; i < deeds.size(); ++i) {
    const Deed& write = deeds[i];
    if (write.key != reader.key || write.writes != reader.reads || (used >> i & 1) != 0) continue;
    if (by && (write.begin > *by || !may_see(deeds, reader, &write))) continue;
    if (!write.reads || has_source(deeds, write, by, used | 1U << i)) return true;
  }
  return false;
}

bool is_regular(const Deeds& deeds) {
  return std::ranges::all_of(
      deeds, [&](const Deed& read) { return !read.is_ok || !read.reads || has_source(deeds, read, SIZE_MAX); });
}

// Some write of each key may be the last of all.
bool is_eventual(const Deeds& deeds) {
  const auto some = [&](const auto& is_so) { return std::ranges::any_of(deeds, is_so); };
  const auto is_last = [&](const Deed& read) {
    return some([&](const Deed& d) { return d.key == read.key && d.writes && d.is_ok; }) && !some([&](const Deed& d) {
             return d.writes ? d.end > read.begin
                             : d.is_ok && d.client == read.client && d.key == read.key && d.begin > read.begin;
           });
  };
  return !some([&](const Deed& read) {
    if (!read.is_ok || !read.reads || (read.reads == 0 && !is_last(read))) return false;
    return read.reads == 0 || !has_source(deeds, read, std::nullopt) ||
           (is_last(read) &&
            some([&](const Deed& d) { return d.is_ok && d.key == read.key && is_last(d) && d.reads != read.reads; }));
  });
}

bool is_confirmed(const History& history, const Certificate& certificate) {
  const auto verified = verify(history, certificate);
  return verified && verified.value().outcome == Verification::Outcome::confirmed;
}

using WeakerLevel = testing::TestWithParam<std::string_view>;

TEST_P(WeakerLevel, AgreesWithEveryOrderAndNoProofOfAnotherHistoryShowsTheOpposite) {
  const char* wanted = std::getenv("FL_TINY");
  const std::uint64_t count = wanted != nullptr ? std::stoull(wanted) : scaled(2000U);
  std::map<std::pair<std::size_t, bool>, Verdict> last;
  std::map<bool, std::uint64_t> decided;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    Deeds deeds;
    const CheckOptions options{.initial = initial_of(seed), .certify = true, .consistency = std::string(GetParam())};
    const bool lags = (GetParam() == "causal" || GetParam() == "session") && seed % 4 == 0;
    const History history = tiny_history(seed, deeds, lags ? lagging_reader() : History());
    const bool holds = GetParam() == "regular"    ? is_regular(deeds)
                       : GetParam() == "eventual" ? is_eventual(deeds)
                                                  : EveryOrder(deeds, GetParam()).has_one();
    const Verdict verdict = check(history, "cas-register", options).value();
    if (verdict.kind == VerdictKind::unknown) {
      ASSERT_TRUE(GetParam() == "eventual" || (holds && verdict.reason.starts_with("Nothing was tested")))
          << seed << verdict.reason;
      continue;
    }
    ASSERT_EQ(verdict.kind == VerdictKind::valid, holds) << seed << verdict.reason;
    ASSERT_TRUE(is_confirmed(history, parse_certificate(to_json(make_certificate(history, verdict, options))).value()))
        << seed;
    ++decided[holds];
    if (verdict.consistency) last[{history.operation_count(), holds}] = verdict;
    const auto opposite = last.find({history.operation_count(), !holds});
    ASSERT_FALSE(opposite != last.end() && is_confirmed(history, make_certificate(history, opposite->second, options)))
        << seed;
  }
  EXPECT_GT(std::min(decided[true], decided[false]), count / 200);
}

// Every operation takes effect at its invocation, or never. A cas often expects a text that appends could have formed.
History linearizable_texts(std::uint64_t seed) {
  Rng rng(mix64(seed));
  History history;
  const std::vector<std::string> functions{"get", "get", "put", "cas", "cas", "append", "append"};
  std::string state;
  std::vector<std::string> plausible{""};
  const std::int64_t count = rng.between(3, 9);
  for (std::int64_t i = 0; i < count; ++i) {
    const std::string f = rng.pick(functions);
    const bool repeats = f != "append" && seed % 2 == 0;
    const std::string text(1, static_cast<char>(repeats ? 'A' + rng.between(0, 1) : 'a' + i));
    const std::string expected = rng.chance(0.4) ? state : rng.pick(plausible);
    const bool applies = (f != "cas" || expected == state) && rng.chance(0.85);
    Event event{.process = static_cast<Process>(rng.between(0, 2)), .f = f};
    if (f != "get") event.value = f == "cas" ? Value::list({expected, text}) : Value(text);
    EXPECT_TRUE(history.append(event).ok());
    event.type = applies ? EventType::ok : EventType::fail;
    if (f != "get" && rng.chance(f == "cas" ? 0.7 : 0.2)) event.type = EventType::info;
    if (f == "get") event.value = Value(state);
    EXPECT_TRUE(history.append(event).ok());
    if (f == "append") plausible.push_back(rng.pick(plausible) + text);
    if (applies && f == "append") state += text;
    if (applies && (f == "put" || f == "cas")) state = text;
    plausible.push_back(state);
  }
  return history;
}

TEST_P(WeakerLevel, NeverRefutesALinearizableHistoryOfAppendsAndCasThatTimedOutOrFailed) {
  const std::uint64_t count = scaled(3000U);
  const CheckOptions options{.certify = true, .consistency = std::string(GetParam())};
  std::uint64_t passed = 0;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    const History history = linearizable_texts(seed);
    const Verdict verdict = check(history, "kv", options).value();
    ASSERT_NE(verdict.kind, VerdictKind::invalid) << seed << verdict.reason;
    if (verdict.kind != VerdictKind::valid) continue;
    ASSERT_TRUE(is_confirmed(history, make_certificate(history, verdict, options))) << seed;
    ++passed;
  }
  EXPECT_GT(passed, GetParam() == "eventual" ? count / 100 : count / 3);
}

TEST_P(WeakerLevel, ACasThatTimedOutExplainsAReadOnlyIfAppendsCanHaveFormedItsText) {
  const CheckOptions options{.consistency = std::string(GetParam())};
  for (const char* expected : {"ay", "zy"}) {
    History history;
    history.ok(history.invoke(0, "put", "a"), "a");
    history.ok(history.invoke(0, "append", "y"), "y");
    history.invoke(1, "cas", Value::list({expected, "c"}));
    history.ok(history.invoke(0, "get"), "c");
    history.ok(history.invoke(2, "get"), "c");
    EXPECT_EQ(check(history, "kv", options).value().kind,
              expected[0] == 'a' ? VerdictKind::valid : VerdictKind::invalid);
  }
}

INSTANTIATE_TEST_SUITE_P(, WeakerLevel, testing::ValuesIn(consistency_levels.begin() + 1, consistency_levels.end()),
                         [](const auto& level) { return std::string(level.param); });

}  // namespace
}  // namespace faultline::test
