// The generators with which tests bound and repeat their operations.
#pragma once

#include <faultline/generator.hpp>

#include <algorithm>
#include <variant>

#include "workloads/nodes.hpp"

namespace faultline {
namespace test_generators {

struct Cycle final : Generator::Node {
  Cycle(Generator o, Generator c, std::uint64_t n) : original(std::move(o)), current(std::move(c)), rounds(n) {}
  Step op(const Context& context) const override {
    if (Step step = current.op(context); !step.is_exhausted()) return rewrap(current, std::move(step), rounds);
    if (rounds <= 1) return Step::exhausted();
    // A round that is over before it began would be so for ever.
    return rewrap(original, original.op(context), rounds == endless ? endless : rounds - 1);
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(current, context, event,
                   [&](Generator next) { return make_generator<Cycle>(original, std::move(next), rounds); });
  }
  Step rewrap(const Generator& part, Step step, std::uint64_t left) const {
    if (step.is_exhausted()) return Step::exhausted();
    if (step.is_pending() && left == rounds && part.same_as(current) && step.next->same_as(current)) {
      return Step::pending(step.until);
    }
    step.next = make_generator<Cycle>(original, std::move(*step.next), left);
    return step;
  }
  static constexpr std::uint64_t endless = UINT64_MAX;
  Generator original, current;
  std::uint64_t rounds;  // left, this one included
};

struct Repeat final : Generator::Node {
  Repeat(Generator o, Generator c, std::uint64_t n) : original(std::move(o)), current(std::move(c)), left(n) {}
  Step op(const Context& context) const override {
    if (left == 0) return Step::exhausted();
    Step step = current.op(context);
    if (step.is_invoke()) {
      step.next = make_generator<Repeat>(original, original, left == Cycle::endless ? left : left - 1);
      return step;
    }
    return wrapped(current, std::move(step),
                   [&](Generator next) { return make_generator<Repeat>(original, std::move(next), left); });
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(current, context, event,
                   [&](Generator next) { return make_generator<Repeat>(original, std::move(next), left); });
  }
  Generator original, current;
  std::uint64_t left;
};

struct Limit final : Generator::Node {
  Limit(std::uint64_t n, Generator g) : left(n), generator(std::move(g)) {}
  Step op(const Context& context) const override {
    if (left == 0) return Step::exhausted();
    Step step = generator.op(context);
    const std::uint64_t rest = step.is_invoke() ? left - 1 : left;
    return wrapped(generator, std::move(step),
                   [&](Generator next) { return make_generator<Limit>(rest, std::move(next)); });
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(generator, context, event,
                   [&](Generator next) { return make_generator<Limit>(left, std::move(next)); });
  }
  std::uint64_t left;
  Generator generator;
};

struct TimeLimit final : Generator::Node {
  TimeLimit(Duration d, std::optional<Instant> e, Generator g) : duration(d), end(e), generator(std::move(g)) {}
  Step op(const Context& context) const override {
    const Instant deadline = end.value_or(later(context.now, duration));
    if (context.now >= deadline) return Step::exhausted();
    Step step = generator.op(context);
    if (step.is_exhausted()) return Step::exhausted();
    step.until = std::min(step.until, deadline);
    step.next = make_generator<TimeLimit>(duration, deadline, std::move(*step.next));
    return step;
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(generator, context, event,
                   [&](Generator next) { return make_generator<TimeLimit>(duration, end, std::move(next)); });
  }
  Duration duration;
  std::optional<Instant> end;  // once asked
  Generator generator;
};

struct UntilOk final : Generator::Node {
  UntilOk(Generator g, std::vector<Process> p) : generator(std::move(g)), mine(std::move(p)) {}
  Step op(const Context& context) const override {
    Step step = generator.op(context);
    std::vector<Process> running = mine;
    if (step.is_invoke()) running.push_back(step.event.process);
    return wrapped(generator, std::move(step),
                   [&](Generator next) { return make_generator<UntilOk>(std::move(next), std::move(running)); });
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    Generator next = generator.update(context, event);
    const auto found = std::find(mine.begin(), mine.end(), event.process);
    const bool completes_mine = event.type != EventType::invoke && found != mine.end();
    if (completes_mine && event.type == EventType::ok) return Generator();
    if (!completes_mine && next.same_as(generator)) return std::nullopt;
    std::vector<Process> running = mine;
    if (completes_mine) running.erase(running.begin() + (found - mine.begin()));
    return make_generator<UntilOk>(std::move(next), std::move(running));
  }
  Generator generator;
  std::vector<Process> mine;  // with an operation of this generator outstanding
};

}  // namespace test_generators

// Starts again whenever it is exhausted: cycle(operations({a, b})) is a b a b …; with a count, that many rounds.
inline Generator cycle(std::uint64_t rounds, const Generator& generator) {
  return rounds == 0 ? Generator() : make_generator<test_generators::Cycle>(generator, generator, rounds);
}
inline Generator cycle(const Generator& generator) { return cycle(test_generators::Cycle::endless, generator); }

// Its first operation again and again: the generator does not advance. With a count, that many operations.
inline Generator repeat(std::uint64_t count, const Generator& generator) {
  return make_generator<test_generators::Repeat>(generator, generator, count);
}
inline Generator repeat(const Generator& generator) { return repeat(test_generators::Cycle::endless, generator); }

// Until one of its own operations completes `ok`.
inline Generator until_ok(Generator generator) {
  return make_generator<test_generators::UntilOk>(std::move(generator), std::vector<Process>());
}

inline Generator limit(std::uint64_t count, Generator generator) {
  return make_generator<test_generators::Limit>(count, std::move(generator));
}

// Until that long after it was first asked.
inline Generator time_limit(Duration duration, Generator generator) {
  return make_generator<test_generators::TimeLimit>(duration, std::nullopt, std::move(generator));
}

// Whatever the function returns, for ever or until nullopt.
inline Generator function(Rng rng, std::function<std::optional<Invocation>(const Context&, Rng&)> draw) {
  return unfold<std::monostate>(
      std::move(rng), {},
      [draw = std::move(draw)](std::monostate&, const Context& context, Rng& r) { return draw(context, r); });
}

inline Generator by_role(Generator clients, Generator nemesis) {
  return any({on_clients(std::move(clients)), on_nemesis(std::move(nemesis))});
}

}  // namespace faultline
