// Objects that bend the rules of their kind, against dumb twins: each twin is a few lines over plain values, tried in every
// order that real time allows, and shares nothing with the checker but the history. Every decided verdict must also prove
// itself to the verifier. FL_TINY=N tries N histories of each.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <ostream>

#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>
#include <faultline/rng.hpp>

#include "checker/verdict_worth.hpp"
#include "tests/checker/histories/tiny.hpp"
#include "tests/support/cases.hpp"

namespace faultline::test {
namespace {

struct Asked {
  std::string_view f;
  Value input = {};
};

// An operation that may have happened; `known`: with this answer.
struct Done {
  std::string f;
  Value input, output;
  bool known = false;

  [[nodiscard]] bool may_answer(const Value& value) const { return !known || output == value; }
};

using States = std::vector<Value>;

struct Kind {
  std::string name;
  std::string model;
  CheckOptions options;
  Value beginning;
  std::function<Asked(Rng&)> ask;
  std::function<Value(const Asked&, Rng&)> answer;
  // Every state that the object may be in afterwards; none: it cannot have answered so.
  std::function<States(const Value& state, const Done& done)> step;
};

void PrintTo(const Kind& kind, std::ostream* out) { *out << kind.name; }

Value few(Rng& rng) { return Value(static_cast<std::int64_t>(rng.below(3))); }
Value perhaps(Rng& rng) { return rng.chance(0.3) ? Value() : few(rng); }
Value one_of(Rng& rng, std::initializer_list<Value> values) { return *(values.begin() + rng.below(values.size())); }

States only_if(bool possible, Value state) { return possible ? States{std::move(state)} : States{}; }

std::vector<Value> items(const Value& list) { return {list.as_list().begin(), list.as_list().end()}; }
Value without(const Value& list, std::size_t at) {
  std::vector<Value> left = items(list);
  left.erase(left.begin() + static_cast<std::ptrdiff_t>(at));
  return Value::list(std::move(left));
}
Value with(const Value& list, const Value& value) {
  std::vector<Value> more = items(list);
  more.push_back(value);
  return Value::list(std::move(more));
}

// --- the objects -------------------------------------------------------------------------------------------

Kind set_with_removal() {
  return {.name = "SetWithRemoval",
          .model = "set",
          .options = {},
          .beginning = Value::list({}),
          .ask = [](Rng& rng) -> Asked {
            const std::string_view f = std::array{"add", "remove", "contains", "read"}[rng.below(4)];
            return f == "read" ? Asked{f} : Asked{f, few(rng)};
          },
          .answer = [](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "contains") return rng.chance(0.5);
            if (asked.f != "read") return {};
            Value list = Value::list({});
            for (const int e : {0, 1, 2}) list = rng.chance(0.4) ? with(list, e) : list;
            return list;
          },
          .step = [](const Value& state, const Done& done) -> States {
            const std::vector<Value> all = items(state);
            const auto at = std::find(all.begin(), all.end(), done.input);
            const bool there = at != all.end();
            if (done.f == "contains") return only_if(done.may_answer(there), state);
            if (done.f == "add") return {there ? state : with(state, done.input)};
            if (done.f == "remove") return {there ? without(state, static_cast<std::size_t>(at - all.begin())) : state};
            std::vector<Value> sorted = all;
            std::sort(sorted.begin(), sorted.end());
            return only_if(done.may_answer(Value::list(std::move(sorted))), state);
          }};
}

// Read, write and everything that can be done to one value. `nothing`: what a value that is gone reads.
States one_value(const Value& state, const Done& done, bool previous, const Value& nothing) {
  const bool told = done.known && previous;
  if (done.f == "read" || done.f == "get") return only_if(done.may_answer(state), state);
  if (done.f == "delete") return {nothing};
  if (done.f == "write" || done.f == "put") return only_if(!told || done.output == state, done.input);
  if (done.f == "swap") return only_if(done.may_answer(state), done.input);
  const bool pair = done.f == "cas";
  const bool matches = state == (pair ? done.input.as_list()[0] : done.input);
  if (!matches) return only_if(!done.known, state);
  return {pair ? done.input.as_list()[1] : nothing};
}

Kind register_with(bool previous) {
  return {.name = previous ? "RegisterThatTellsWhatItReplaced" : "RegisterWithDeletions",
          .model = "cas-register",
          .options = {.returns = previous ? Returns::previous : Returns::ignored},
          .beginning = {},
          .ask = [](Rng& rng) -> Asked {
            switch (rng.below(7)) {
              case 0: return {"delete"};
              case 1: return {"cad", few(rng)};
              case 2: return {"swap", few(rng)};
              case 3: return {"cas", Value::list({perhaps(rng), few(rng)})};
              case 4: return {"write", few(rng)};
              default: return {"read"};
            }
          },
          .answer = [previous](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "read" || asked.f == "swap" || (asked.f == "write" && previous)) return perhaps(rng);
            return asked.f == "write" || asked.f == "cas" ? one_of(rng, {Value(), Value("OK"), true}) : Value();
          },
          .step = [previous](const Value& state, const Done& done) { return one_value(state, done, previous, {}); }};
}

Kind kv_of_anything(bool previous) {
  const auto text = [](Rng& rng) { return one_of(rng, {Value(1), Value("a"), Value::list({1, "a"})}); };
  return {.name = previous ? "KvThatTellsWhatItReplaced" : "KvOfAnything",
          .model = "kv",
          .options = {.returns = previous ? Returns::previous : Returns::ignored},
          .beginning = {},
          .ask = [text](Rng& rng) -> Asked {
            switch (rng.below(7)) {
              case 0: return {"delete"};
              case 1: return {"cad", text(rng)};
              case 2: return {"cas", Value::list({rng.chance(0.3) ? Value() : text(rng), text(rng)})};
              case 3: return {"append", "b"};
              case 4: return {"put", text(rng)};
              default: return {"get"};
            }
          },
          .answer = [text, previous](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "get" && rng.chance(0.2)) return one_of(rng, {"b", "ab", ""});
            if (asked.f == "get" || (previous && asked.f == "put")) return rng.chance(0.3) ? Value() : text(rng);
            return {};
          },
          .step = [previous](const Value& state, const Done& given) -> States {
            Done done = given;
            if (done.output == Value("")) done.output = {};
            if (done.f != "append") return one_value(state, done, previous, {});
            if (!state.is_null() && !state.is_string()) return only_if(!done.known, state);
            return {Value((state.is_null() ? "" : std::string(state.as_text())) + "b")};
          }};
}

Kind lock(bool tokens) {
  const auto held = [](const Value& state) { return state.as_list()[0].as_boolean(); };
  return {.name = tokens ? "FencedLockThatIsTried" : "LockThatIsTried",
          .model = tokens ? "fenced-mutex" : "mutex",
          .options = {},
          .beginning = Value::list({false, tokens ? -8 : 0}),
          .ask = [](Rng& rng) -> Asked { return {std::array{"acquire", "release", "try_acquire"}[rng.below(3)]}; },
          .answer = [tokens](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "release") return {};
            if (asked.f == "try_acquire" && rng.chance(0.5)) return false;
            if (tokens) return rng.between(1, 4);
            return asked.f == "try_acquire" && rng.chance(0.5) ? Value(true) : Value();
          },
          .step = [held, tokens](const Value& state, const Done& done) -> States {
            const std::int64_t last = state.as_list()[1].as_integer();
            if (done.f == "release") return only_if(held(state), Value::list({false, last}));
            if (done.known && done.output == Value(false)) return only_if(held(state), state);
            if (held(state)) return {};
            if (!tokens) return {Value::list({true, 0})};
            States next;
            for (std::int64_t token = last + 1; token <= 12; ++token) {
              if (done.may_answer(token)) next.push_back(Value::list({true, token}));
            }
            return next;
          }};
}

enum class Leaves { oldest, newest, greatest, least, any };

// A queue of any kind, with or without nil in it, with or without a bound.
Kind queue(std::string name, std::string model, Leaves leaves, bool nil, std::optional<std::uint64_t> capacity) {
  const bool stack = leaves == Leaves::newest;
  return {.name = std::move(name),
          .model = std::move(model),
          .options = {.least_first = leaves == Leaves::least, .capacity = capacity},
          .beginning = Value::list({}),
          .ask = [stack, nil](Rng& rng) -> Asked {
            if (rng.chance(0.5)) return {stack ? "pop" : "dequeue"};
            return {stack ? "push" : "enqueue", nil ? perhaps(rng) : few(rng)};
          },
          .answer = [capacity](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "dequeue" || asked.f == "pop") return perhaps(rng);
            return capacity && rng.chance(0.3) ? one_of(rng, {false, "full", Value::keyword("full")}) : Value();
          },
          .step = [leaves, capacity](const Value& state, const Done& done) -> States {
            const std::vector<Value> all = items(state);
            if (done.f == "enqueue" || done.f == "push") {
              const bool full = capacity && all.size() >= *capacity;
              if (done.known && !done.output.is_null()) return only_if(full, state);
              return only_if(!full, with(state, done.input));
            }
            if (all.empty()) return only_if(done.may_answer({}), state);
            const auto greatest = std::max_element(all.begin(), all.end()),
                       least = std::min_element(all.begin(), all.end());
            States next;
            for (std::size_t i = 0; i < all.size(); ++i) {
              const bool leads = leaves == Leaves::any || (leaves == Leaves::oldest && i == 0) ||
                                 (leaves == Leaves::newest && i + 1 == all.size()) ||
                                 (leaves == Leaves::greatest && all[i] == *greatest) ||
                                 (leaves == Leaves::least && all[i] == *least);
              if (leads && done.may_answer(all[i])) next.push_back(without(state, i));
            }
            return next;
          }};
}

// The same collection with `size`, and with `peek` unless it is a set.
Kind inspected(Kind kind) {
  kind.name += "ThatIsInspected";
  kind.ask = [ask = kind.ask, is_set = kind.model == "set"](Rng& rng) -> Asked {
    if (rng.chance(0.6)) return ask(rng);
    return {is_set || rng.chance(0.5) ? "size" : "peek"};
  };
  kind.answer = [answer = kind.answer](const Asked& asked, Rng& rng) {
    if (asked.f == "size") return few(rng);
    return asked.f == "peek" ? perhaps(rng) : answer(asked, rng);
  };
  kind.step = [step = kind.step](const Value& state, const Done& done) {
    if (done.f == "size") return only_if(done.may_answer(items(state).size()), state);
    const States next = step(state, done);
    return done.f == "peek" ? only_if(!next.empty(), state) : next;
  };
  return kind;
}

Kind queue_with_push_and_pop() {
  Kind kind = queue("QueueWithPushAndPop", "fifo-queue", Leaves::oldest, false, {});
  kind.ask = [](Rng& rng) { return rng.chance(0.5) ? Asked{"pop"} : Asked{"push", few(rng)}; };
  kind.answer = [](const Asked& asked, Rng& rng) { return asked.f == "pop" ? perhaps(rng) : Value(true); };
  kind.step = [step = kind.step](const Value& state, Done done) {
    if (done.f == "push") done.output = {};
    return step(state, done);
  };
  return kind;
}

// The same register or store, whose cas, cad and delete answer whether they did anything.
Kind with_refusals(Kind kind) {
  const auto is_refusable = [](std::string_view f) { return f == "cas" || f == "cad" || f == "delete"; };
  kind.name += "ThatRefuses";
  kind.answer = [answer = kind.answer, is_refusable](const Asked& asked, Rng& rng) {
    return is_refusable(asked.f) ? Value(rng.chance(0.6)) : answer(asked, rng);
  };
  kind.step = [step = kind.step, is_refusable](const Value& state, const Done& done) {
    const States next = step(state, done);
    if (!done.known || !is_refusable(done.f)) return next;
    const bool is_possible = done.f == "delete" ? !state.is_null() : !next.empty();
    if (!done.output.as_boolean()) return only_if(!is_possible, state);
    return is_possible ? next : States();
  };
  return kind;
}

Kind counter_that_fetches(bool by_option) {
  return {.name = by_option ? "CounterThatReturnsPrevious" : "CounterWithFetchAdd",
          .model = "counter-with-total",
          .options = {.returns = by_option ? Returns::previous : Returns::ignored},
          .beginning = 0,
          .ask = [by_option](Rng& rng) -> Asked {
            if (rng.chance(0.2)) return {by_option ? "dec" : "fetch_sub", 1};
            return {by_option ? "add" : "fetch_add", few(rng)};
          },
          .answer = [](const Asked& /*asked*/, Rng& rng) { return rng.chance(0.5) ? Value(0) : few(rng); },
          .step =
              [](const Value& state, const Done& done) {
                const std::int64_t sign = done.f == "dec" || done.f == "fetch_sub" ? -1 : 1;
                return only_if(done.may_answer(state), state.as_integer() + sign * done.input.as_integer());
              }};
}

// Two accounts that hold three together, in a beginning that the first read tells: the twin tries all of them.
Kind bank(std::int64_t first) {
  return {.name = "Bank",
          .model = "bank",
          .options = {},
          .beginning = Value(first),
          .ask = [](Rng& rng) -> Asked {
            if (rng.chance(0.5)) return {"read"};
            const bool there = rng.chance(0.5);
            return {"transfer",
                    Value::map({{"from", there ? 0 : 1}, {"to", there ? 1 : 0}, {"amount", rng.between(1, 2)}})};
          },
          .answer = [](const Asked& asked, Rng& rng) -> Value {
            const std::int64_t left = rng.between(0, 3);
            return asked.f == "read" ? Value::map({{"0", left}, {"1", 3 - left}}) : Value();
          },
          .step = [](const Value& state, const Done& done) -> States {
            const std::int64_t left = state.as_integer();
            if (done.f == "read") return only_if(done.may_answer(Value::map({{"0", left}, {"1", 3 - left}})), state);
            const std::int64_t amount = done.input.get("amount").as_integer();
            const std::int64_t now = done.input.get("from") == Value(0) ? left - amount : left + amount;
            return only_if(now >= 0 && now <= 3, now);
          }};
}

// Two registers, read and written one or both at a time. The state lists them.
Kind two_registers() {
  const auto at = [](const Value& key) { return key == Value("x") ? std::size_t{0} : std::size_t{1}; };
  const auto stored = [at](const Value& state, const Value& key, const Value& value) {
    std::vector<Value> both = items(state);
    both[at(key)] = value;
    return Value::list(std::move(both));
  };
  return {.name = "TwoRegisters",
          .model = "multi-register",
          .options = {},
          .beginning = Value::list({Value(), Value()}),
          .ask = [](Rng& rng) -> Asked {
            const Value one = rng.chance(0.5) ? "x" : "y", other = one == Value("x") ? "y" : "x";
            if (rng.chance(0.25)) return {"read"};
            if (rng.chance(0.3)) return {"write", Value::map({{std::string(one.as_text()), few(rng)}})};
            const Value second =
                rng.chance(0.5) ? Value::list({"r", other, Value()}) : Value::list({"w", other, few(rng)});
            const Value first = rng.chance(0.6) ? Value::list({"w", one, few(rng)}) : Value::list({"r", one, Value()});
            return {"txn", rng.chance(0.3) ? Value::list({first}) : Value::list({first, second})};
          },
          .answer = [](const Asked& asked, Rng& rng) -> Value {
            if (asked.f == "read") return Value::map({{"x", perhaps(rng)}, {"y", perhaps(rng)}});
            if (asked.f == "write") return {};
            std::vector<Value> steps;
            for (const Value& step : asked.input.as_list()) {
              const auto parts = step.as_list();
              steps.push_back(parts[0] == Value("r") ? Value::list({parts[0], parts[1], perhaps(rng)}) : step);
            }
            return Value::list(std::move(steps));
          },
          .step = [at, stored](const Value& state, const Done& done) -> States {
            const auto both = state.as_list();
            if (done.f == "read") {
              return only_if(done.may_answer(Value::map({{"x", both[0]}, {"y", both[1]}})), state);
            }
            Value next = state;
            if (done.f == "write") {
              for (const char* key : {"x", "y"}) {
                if (!done.input.get(key).is_null()) next = stored(next, key, done.input.get(key));
              }
              return {next};
            }
            for (const Value& step : (done.known ? done.output : done.input).as_list()) {
              const auto parts = step.as_list();
              if (parts[0] == Value("w")) next = stored(next, parts[1], parts[2]);
              const bool lies = parts[0] == Value("r") && next.as_list()[at(parts[1])] != parts[2];
              if (done.known && lies) return {};
            }
            return {next};
          }};
}

// --- every order -------------------------------------------------------------------------------------------

class Orders {
 public:
  Orders(const History& history, const Kind& kind)
      : history_(history), kind_(kind), placed_(history.operation_count()) {}

  bool exist(const Value& state) {
    bool complete = true;
    for (OperationIndex o = 0; o < placed_.size(); ++o) complete = complete && (placed_[o] || !is_ok(o));
    if (complete) return true;
    for (OperationIndex o = 0; o < placed_.size(); ++o) {
      if (placed_[o] || history_.outcome(o) == Outcome::fail || !may_be_next(o)) continue;
      placed_[o] = true;
      for (const Value& next : kind_.step(state, done(o))) {
        if (exist(next)) return true;
      }
      placed_[o] = false;
    }
    return false;
  }

 private:
  [[nodiscard]] bool is_ok(OperationIndex o) const { return history_.outcome(o) == Outcome::ok; }
  [[nodiscard]] bool may_be_next(OperationIndex o) const {
    for (OperationIndex other = 0; other < placed_.size(); ++other) {
      if (!placed_[other] && is_ok(other) && history_.completed(other) < history_.invoked(o)) return false;
    }
    return true;
  }
  [[nodiscard]] Done done(OperationIndex o) const {
    const Operation operation = history_.operation(o);
    return {.f = operation.f,
            .input = history_.value(history_.invoked(o)),
            .output = is_ok(o) ? history_.value(history_.completed(o)) : Value(),
            .known = is_ok(o)};
  }

  const History& history_;
  const Kind& kind_;
  std::vector<bool> placed_;
};

History random_history(const Kind& kind, Rng& rng) {
  History history;
  const auto tell = [&](Event event) {
    event.time = Instant(std::chrono::seconds(history.size()));
    EXPECT_TRUE(history.append(event).ok());
  };
  std::array<std::optional<Asked>, 3> running;
  std::array<Process, 3> process{0, 1, 2};
  const std::size_t operations = 2 + rng.below(5);
  for (std::size_t asked = 0; asked < operations || rng.chance(0.8);) {
    const std::size_t who = rng.below(running.size());
    if (!running[who]) {
      if (asked++ >= operations) continue;
      running[who] = kind.ask(rng);
      tell({.type = EventType::invoke,
            .process = process[who],
            .f = std::string(running[who]->f),
            .value = running[who]->input});
      continue;
    }
    const EventType type = rng.chance(0.12) ? EventType::info : rng.chance(0.05) ? EventType::fail : EventType::ok;
    const Value value = type == EventType::ok ? kind.answer(*running[who], rng) : Value();
    tell({.type = type, .process = process[who], .f = std::string(running[who]->f), .value = value});
    if (type == EventType::info) process[who] += 3;
    running[who].reset();
  }
  return history;
}

std::uint64_t histories() {
  const char* wanted = std::getenv("FL_TINY");
  return wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : scaled(800U);
}

bool has_answer(const History& history, std::string_view f) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::ok && history.functions()[history.function(history.invoked(o))] == f)
      return true;
  }
  return false;
}

class Plain : public testing::TestWithParam<Kind> {};

TEST_P(Plain, VerdictsAreThoseOfTryingEveryOrderAndProveThemselves) {
  const Kind& kind = GetParam();
  CheckOptions options = kind.options;
  options.certify = true;
  std::uint64_t valid = 0, invalid = 0;
  for (std::uint64_t seed = 0; seed < histories(); ++seed) {
    Rng rng = Rng(seed).fork(kind.name);
    const History history = random_history(kind, rng);
    bool possible = Orders(history, kind).exist(kind.beginning);
    // The accounts hold at first what makes the reads true; without any, they hold enough.
    for (int first = 1; kind.model == "bank" && first <= 3; ++first) {
      possible = possible || Orders(history, kind).exist(first);
    }
    possible = possible || (kind.model == "bank" && !has_answer(history, "read"));
    ++(possible ? valid : invalid);
    const auto verdict = check(history, kind.model, options);
    ASSERT_TRUE(verdict.ok()) << verdict.error().to_string() << "\n" << to_text(history);
    ASSERT_EQ(searched(verdict.value()), possible ? VerdictKind::valid : VerdictKind::invalid)
        << "seed " << seed << ": " << verdict.value().reason << "\n"
        << to_text(history);
    const Certificate certificate = make_certificate(history, verdict.value(), options);
    const auto parsed = parse_certificate(to_json(certificate));
    ASSERT_TRUE(parsed.ok()) << parsed.error().to_string();
    ASSERT_EQ(parsed.value(), certificate);
    const auto verified = verify(history, certificate);
    ASSERT_TRUE(verified.ok());
    if (untested(verdict.value())) continue;
    ASSERT_EQ(verified.value().outcome, Verification::Outcome::confirmed)
        << "seed " << seed << ": " << verified.value().reason << "\n"
        << verdict.value().reason << "\n"
        << to_text(history);
  }
  EXPECT_GT(valid, histories() / 20);
  EXPECT_GT(invalid, histories() / 20);
}

std::vector<Kind> kinds() {
  return {set_with_removal(),
          register_with(false),
          register_with(true),
          kv_of_anything(false),
          kv_of_anything(true),
          lock(false),
          lock(true),
          queue("LeastFirst", "priority-queue", Leaves::least, false, {}),
          queue("NilInAFifoQueue", "fifo-queue", Leaves::oldest, true, {}),
          queue("NilInAnUnorderedQueue", "unordered-queue", Leaves::any, true, {}),
          queue("NilInAStack", "stack", Leaves::newest, true, {}),
          queue("NilInAPriorityQueue", "priority-queue", Leaves::greatest, true, {}),
          queue("BoundedFifoQueue", "fifo-queue", Leaves::oldest, false, 2),
          queue("BoundedUnorderedQueue", "unordered-queue", Leaves::any, false, 1),
          queue("BoundedStack", "stack", Leaves::newest, false, 2),
          queue("BoundedLeastFirst", "priority-queue", Leaves::least, false, 2),
          inspected(set_with_removal()),
          inspected(queue("FifoQueue", "fifo-queue", Leaves::oldest, false, {})),
          inspected(queue("UnorderedQueue", "unordered-queue", Leaves::any, false, {})),
          inspected(queue("BoundedStack", "stack", Leaves::newest, false, 2)),
          inspected(queue("LeastFirst", "priority-queue", Leaves::least, false, {})),
          queue_with_push_and_pop(),
          with_refusals(register_with(false)),
          with_refusals(kv_of_anything(false)),
          counter_that_fetches(false),
          counter_that_fetches(true),
          bank(0),
          two_registers()};
}

INSTANTIATE_TEST_SUITE_P(Objects, Plain, testing::ValuesIn(kinds()),
                         [](const auto& instance) { return instance.param.name; });

}  // namespace
}  // namespace faultline::test
