// The claims of explanations, checked against random histories whose values repeat. The test reads the sentences as a
// user would, and decides each claim from its own list of operations with its own search.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <regex>
#include <set>

#include <faultline/formats.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include "tests/support/cases.hpp"

namespace faultline::claims {
namespace {

constexpr int nothing = -1, forever = 1'000'000;

// A read needs a value, a write gives one, and a cas does both. The register begins with 0.
struct Act {
  int needs = nothing, gives = nothing;
  int begin = 0, end = forever;  // An operation that never ends is optional.
  bool has_failed = false;
  bool is_refused = false;  // It failed because the value differed.

  [[nodiscard]] bool may_give(int value) const { return gives == value && !has_failed; }
  [[nodiscard]] bool is_acknowledged() const { return end != forever && !has_failed; }
};
using Acts = std::vector<Act>;

bool can_finish(const Acts& acts, unsigned done, int held, std::set<std::pair<unsigned, int>>& tried) {
  int deadline = forever;
  for (std::size_t i = 0; i < acts.size(); ++i) {
    if ((done >> i & 1U) == 0) deadline = std::min(deadline, acts[i].end);
  }
  if (deadline == forever) return true;
  if (!tried.emplace(done, held).second) return false;
  for (std::size_t i = 0; i < acts.size(); ++i) {
    const Act& act = acts[i];
    if ((done >> i & 1U) != 0 || act.begin >= deadline || (act.is_refused && act.needs == held)) continue;
    if (!act.has_failed && act.needs != nothing && act.needs != held) continue;
    const int next = act.has_failed || act.gives == nothing ? held : act.gives;
    if (can_finish(acts, done | 1U << i, next, tried)) return true;
  }
  return false;
}

bool has_order(const Acts& acts) {
  std::set<std::pair<unsigned, int>> tried;
  return can_finish(acts, 0, 0, tried);
}

// A store that sometimes answers from an earlier state, invents a value, or applies a cas that it refuses.
class FaultyRun {
 public:
  explicit FaultyRun(std::uint64_t seed) : rng_(seed), values_(3 + rng_.below(4)) {
    const std::size_t count = 5 + rng_.below(10);
    std::vector<std::pair<std::size_t, bool>> in_flight;  // with whether it was applied
    while (acts.size() < count || !in_flight.empty()) {
      const std::size_t slot = rng_.below(3);
      if (slot >= in_flight.size()) {
        if (acts.size() < count) in_flight.emplace_back(invoke(), false);
      } else if (!std::exchange(in_flight[slot].second, true)) {
        apply(acts[in_flight[slot].first]);
      } else {
        complete(in_flight[slot].first);
        in_flight.erase(in_flight.begin() + static_cast<std::ptrdiff_t>(slot));
      }
    }
  }

  Acts acts;  // Each has a client of its own, whose number is its index.
  History history;

 private:
  int any_value() { return static_cast<int>(rng_.below(values_)); }

  std::size_t invoke() {
    Act& act = acts.emplace_back(Act{.begin = static_cast<int>(history.size())});
    if (rng_.chance(0.65)) act.gives = any_value();
    if (act.gives != nothing && rng_.chance(0.65)) act.needs = rng_.chance(0.7) ? states_.back() : any_value();
    record(acts.size() - 1, EventType::invoke);
    return acts.size() - 1;
  }

  void apply(Act& act) {
    int seen =
        states_[states_.size() - 1 - (rng_.chance(0.3) ? rng_.below(std::min<std::size_t>(3, states_.size())) : 0)];
    if (rng_.chance(0.05)) seen = any_value();
    if (act.gives == nothing) act.needs = seen;
    act.has_failed = act.needs != nothing && act.needs != seen;
    if (act.gives != nothing && (!act.has_failed || rng_.chance(0.1))) states_.push_back(act.gives);
  }

  void complete(std::size_t i) {
    Act& act = acts[i];
    if (rng_.chance(0.08)) {
      act.has_failed = false;
      record(i, EventType::info);
      if (act.needs == act.gives) act.gives = nothing;  // Whether or not it happened, it changed nothing.
      return;
    }
    act.end = static_cast<int>(history.size());
    act.is_refused = act.has_failed && rng_.chance(0.5);
    record(i, act.has_failed ? EventType::fail : EventType::ok);
  }

  void record(std::size_t i, EventType type) {
    const Act& act = acts[i];
    Event event{.type = type, .process = static_cast<Process>(i), .f = "write", .value = act.gives};
    if (act.gives == nothing) {
      event.f = "read";
      event.value = type == EventType::ok ? Value(act.needs) : Value();
    } else if (act.needs != nothing) {
      event.f = "cas";
      event.value = Value::list({act.needs, act.gives});
    }
    FL_ASSERT(history.append(act.is_refused ? event.with("error", "precondition-failed") : event).ok());
  }

  Rng rng_;
  std::uint64_t values_;
  std::vector<int> states_{0};
};

// Whether real time alone lets the register hold the value at some moment between two events.
bool may_hold(const Acts& acts, int value, int from, int to) {
  const auto is_overwritten = [&](int written) {
    return std::ranges::any_of(acts, [&](const Act& act) {
      return act.is_acknowledged() && act.gives != nothing && act.gives != value && act.begin > written &&
             act.end < from;
    });
  };
  return (value == 0 && !is_overwritten(-1)) || std::ranges::any_of(acts, [&](const Act& act) {
           return act.may_give(value) && act.needs != value && act.begin < to && !is_overwritten(act.end);
         });
}

// The changes that began before an event as they were recorded, the later ones as optional, and further operations.
Acts changes_with(const Acts& acts, int last, Acts chosen) {
  for (Act act : acts) {
    if (act.begin > last) act.end = forever;
    if (act.gives != nothing && act.gives != act.needs && !act.has_failed) chosen.push_back(act);
  }
  return chosen;
}

// Whether the acknowledged changes show that the value was replaced before the read, whatever else they contradict.
bool was_replaced(const Acts& acts, const Act& read, const Act& change) {
  if (!may_hold(acts, read.needs, read.begin, read.end)) return true;
  // A cas that saw the value has replaced the only write that the read could have seen.
  Acts plain{read, change};
  for (Act act : changes_with(acts, read.end, {})) {
    act.needs = nothing;
    if (act.begin != change.begin) plain.push_back(act);
  }
  if (!has_order(plain)) return true;
  const Act earlier{.needs = read.needs, .begin = -1, .end = read.begin};
  return has_order(changes_with(acts, read.end, {earlier})) || has_order(changes_with(acts, forever, {earlier}));
}

// Whether the two cannot both succeed, even if every other change takes effect whatever it expected.
bool exclude_each_other(const Acts& acts, const Act& a, const Act& b) {
  Acts plain{a, b};
  for (Act act : acts) {
    if (act.gives == nothing || act.has_failed || (act.needs == a.needs && act.gives == a.needs)) continue;
    if (act.begin == a.begin || act.begin == b.begin) continue;
    act.needs = nothing;
    plain.push_back(act);
  }
  return !has_order(plain);
}

bool is_written_between(const Acts& acts, const Act& other, const Act& read) {
  return std::ranges::any_of(acts, [&](const Act& act) {
    const bool gives_it = act.is_acknowledged() && act.gives == read.needs && act.needs != act.gives;
    return gives_it && act.begin > other.end && act.begin < read.end;
  });
}

Acts named_in(const Acts& acts, const std::string& sentence) {
  static const std::regex client(R"([Cc]lient (\d+))");
  Acts named;
  for (std::sregex_iterator at(sentence.begin(), sentence.end(), client), end; at != end; ++at)
    named.push_back(acts.at(std::stoul((*at)[1])));
  return named;
}

void expect_true_class(const Acts& acts, const std::string& name, const Acts& named) {
  const Act& first = named.at(0);
  const auto is_source = [&](const Act& act) { return act.may_give(first.needs); };
  const auto was_sent = [&](const Act& act) { return act.gives == first.needs && act.begin < first.end; };
  if (name == "never-written" || name == "failed-write") {
    EXPECT_TRUE(first.needs != 0 && std::ranges::none_of(acts, is_source));
    EXPECT_EQ(std::ranges::any_of(acts, was_sent), name == "failed-write");
    EXPECT_TRUE(name == "never-written" || (named.at(1).has_failed && was_sent(named.at(1))));
  } else if (name == "future-read") {
    EXPECT_FALSE(may_hold(acts, first.needs, -1, first.end));
    EXPECT_TRUE(is_source(named.back()));
    EXPECT_EQ(std::ranges::any_of(acts, was_sent), named.at(1).has_failed);
  } else if (name == "stale-read" || name == "lost-write") {
    const Act& read = name == "stale-read" ? first : named.at(1);
    const Act& change = name == "stale-read" ? named.at(1) : first;
    EXPECT_TRUE(change.is_acknowledged() && change.end < read.begin && change.gives != read.needs);
    EXPECT_TRUE(may_hold(acts, read.needs, -1, read.begin));
    EXPECT_FALSE(is_written_between(acts, change, read));
    EXPECT_TRUE(was_replaced(acts, read, change));
    const Acts observers = change.needs == change.gives ? Acts{read, change} : Acts{read};
    EXPECT_FALSE(has_order(changes_with(acts, forever, observers)));
  } else if (name == "inversion") {
    const Act& second = named.at(1);
    EXPECT_FALSE(is_written_between(acts, first, second));
    EXPECT_LT(first.end, second.begin);
    EXPECT_TRUE(may_hold(acts, second.needs, -1, first.end));
  } else if (name == "lost-update") {
    const Act& second = named.at(1);
    EXPECT_TRUE(first.is_acknowledged() && second.is_acknowledged() && first.needs == second.needs);
    EXPECT_TRUE(may_hold(acts, first.needs, std::min(first.begin, second.begin), second.end));
    EXPECT_TRUE(exclude_each_other(acts, first, second));
  }
}

void expect_true_states(const Acts& acts, const std::string& sentence, const Act& subject) {
  static const std::regex held(R"(register (?:holds|was) (\d))"), never(R"(was (never|not yet) (\d)[.;])");
  std::smatch claim;
  if (std::regex_search(sentence, claim, held)) {
    Acts others = acts;
    std::erase_if(others, [&](const Act& act) { return act.begin == subject.begin; });
    for (int value = 0; value < 10; ++value)
      EXPECT_EQ(may_hold(others, value, subject.begin, subject.end), value == std::stoi(claim[1])) << value;
  }
  if (std::regex_search(sentence, claim, never)) {
    const int value = std::stoi(claim[2]), until = claim[1] == "never" ? forever : subject.begin;
    EXPECT_NE(value, 0);
    for (const Act& act : acts)
      EXPECT_FALSE(act.is_acknowledged() && act.gives == value && act.begin < until && act.begin != subject.begin);
  }
}

// The sentence names one value that runs out, the timeouts that could write it, and the last operation of the core.
void expect_true_count(const Acts& acts, const std::string& sentence) {
  static const std::regex counted(R"(^Between [^,]*, the register would need more changes to (\d+) )"
                                  R"(than operations can have made(, even with (all (\d+)|both|the one))?)");
  std::smatch claim;
  ASSERT_TRUE(std::regex_search(sentence, claim, counted));
  const int value = std::stoi(claim[1]);
  const Act last = named_in(acts, sentence).at(0);
  EXPECT_TRUE(last.is_acknowledged() || last.is_refused);
  const auto sees_it = [&](const Act& act) { return act.is_acknowledged() && act.needs == value; };
  EXPECT_GE(std::ranges::count_if(acts, sees_it), 3);
  const auto is_timeout = [&](const Act& act) { return act.may_give(value) && act.end == forever; };
  const int timeouts = claim[4].matched     ? std::stoi(claim[4])
                       : claim[3] == "both" ? 2
                                            : static_cast<int>(claim[2].matched);
  EXPECT_GE(std::ranges::count_if(acts, is_timeout), timeouts);
}

TEST(Claims, HoldInTheRecordedHistory) {
  std::map<std::string, int> classes;
  for (std::uint64_t seed = 0; seed < scaled(30'000U) && !HasFailure(); ++seed) {
    const FaultyRun run(seed);
    const auto checked = check_and_verify(run.history, "cas-register", {.initial = 0}, false);
    ASSERT_TRUE(checked.ok()) << "seed " << seed << ": " << checked.error().message;
    const Verdict& verdict = checked.value().verdict;
    ASSERT_EQ(verdict.kind != VerdictKind::invalid, has_order(run.acts)) << "seed " << seed;
    if (verdict.anomalies.empty()) continue;
    const Anomaly& anomaly = verdict.anomalies.front();
    SCOPED_TRACE("seed " + std::to_string(seed) + ", " + anomaly.name + ": " + anomaly.sentence + "\n" +
                 to_jsonl(run.history));
    const std::string sentence = anomaly.sentence.substr(0, anomaly.sentence.find('.') + 1);
    ++classes[anomaly.name];
    if (anomaly.name == "alternating-values") {
      expect_true_count(run.acts, anomaly.sentence);
      continue;
    }
    const Acts named = named_in(run.acts, sentence);
    expect_true_class(run.acts, anomaly.name, named);
    expect_true_states(run.acts, sentence, named.at(0));
    if (sentence.starts_with("No order") && !sentence.ends_with(" more.")) {
      EXPECT_FALSE(has_order(named));
    }
  }
  for (const char* name : {"stale-read", "inversion", "lost-update", "never-written", "failed-write", "future-read",
                           "cas-impossible", "no-legal-order"})
    EXPECT_GT(classes[name], 0) << name;
}

TEST(Claims, AShorterPrefixIsTriedWhileReadsAreInFlight) {
  History history;
  for (int round = 0; round < 100; ++round) {
    const auto get = history.invoke(1, "get");
    history.ok(history.invoke(0, "put", "a"));
    history.ok(history.invoke(0, "append", "b"));
    history.ok(get, round < 99 ? "ab" : "c");
  }
  EXPECT_EQ(check(history, "kv", {}).value().anomalies.at(0).name, "never-written");
}

TEST(Claims, TwoCasFromOneValueAreALostUpdateWhoeverReadsThem) {
  for (const bool is_read_one_late : {false, true}) {
    History history;
    for (const int value : {1, 2, 3, 2}) history.ok(history.invoke(0, "write", value));
    const auto read_one = history.invoke(1, "cas", Value::list({2, 1}));
    const auto other = history.invoke(2, "cas", Value::list({2, 3}));
    history.ok(is_read_one_late ? other : read_one);
    history.ok(history.invoke(0, "read"), 1);
    history.ok(is_read_one_late ? read_one : other);
    const Anomaly anomaly = check(history, "cas-register", {}).value().anomalies.at(0);
    EXPECT_EQ(anomaly.name, "lost-update") << anomaly.sentence;
    EXPECT_EQ(anomaly.core, (std::vector<OperationIndex>{3, 4, 5}));
  }
}

}  // namespace
}  // namespace faultline::claims
