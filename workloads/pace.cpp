// Generators that pace or change the operations of another.
#include "nodes.hpp"

namespace faultline {

namespace {

struct Paced final : Generator::Node {
  Paced(std::optional<Rng> r, Duration i, std::optional<Instant> n, Generator g)
      : rng(std::move(r)), interval(i), next_time(n), generator(std::move(g)) {}
  Step op(const Context& context) const override {
    const Instant due = next_time.value_or(context.now);
    if (context.now < due) return Step::pending(due);
    Step step = generator.op(context);
    if (!step.is_invoke()) {
      return wrapped(generator, std::move(step),
                     [&](Generator next) { return make_generator<Paced>(rng, interval, next_time, std::move(next)); });
    }
    std::optional<Rng> next_rng = rng;
    Duration wait = interval;
    if (next_rng && interval > Duration::zero()) {
      wait = Duration(static_cast<Duration::rep>(next_rng->below(2 * static_cast<std::uint64_t>(interval.count()))));
    }
    // Late by more than an interval: forget the rest, or a stall would end in a burst.
    const Instant next_due = later(std::max(due, context.now - interval), wait);
    step.next = make_generator<Paced>(std::move(next_rng), interval, next_due, std::move(*step.next));
    return step;
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(generator, context, event,
                   [&](Generator next) { return make_generator<Paced>(rng, interval, next_time, std::move(next)); });
  }
  std::optional<Rng> rng;  // none: exact intervals
  Duration interval;
  std::optional<Instant> next_time;  // when the next operation is due, once one was taken
  Generator generator;
};

struct Bursts final : Generator::Node {
  Bursts(Rng r, Duration m, Instant b, Instant e, Generator g)
      : rng(std::move(r)), mean_silence(m), begins(b), ends(e), generator(std::move(g)) {}
  Step op(const Context& context) const override {
    if (context.now < begins) return Step::pending(begins);
    if (context.now >= ends) {
      Rng next = rng;
      const auto some = [&](std::uint64_t factor) {
        return Duration(
            static_cast<Duration::rep>(1 + next.below(factor * static_cast<std::uint64_t>(mean_silence.count()))));
      };
      const Instant from = ends == Instant() ? context.now : context.now + some(2), to = from + some(4);
      return Step::pending(from, make_generator<Bursts>(next, mean_silence, from, to, generator));
    }
    return wrapped(generator, generator.op(context), [&](Generator next) { return around(std::move(next)); });
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(generator, context, event, [&](Generator next) { return around(std::move(next)); });
  }
  [[nodiscard]] Generator around(Generator next) const {
    return make_generator<Bursts>(rng, mean_silence, begins, ends, std::move(next));
  }
  Rng rng;
  Duration mean_silence;
  Instant begins, ends;  // of the present or next burst; zero: it was not asked yet
  Generator generator;
};

struct Map final : Generator::Node {
  using Change = std::shared_ptr<const std::function<Event(Event)>>;
  Map(Change c, Generator g) : change(std::move(c)), generator(std::move(g)) {}
  Step op(const Context& context) const override {
    Step step = generator.op(context);
    if (step.is_invoke()) {
      const Process process = step.event.process;
      step.event = (*change)(std::move(step.event));
      FL_ASSERT(step.event.process == process);
      FL_ASSERT(step.event.type == EventType::invoke);
      FL_ASSERT(step.event.time == context.now);
    }
    return wrapped(generator, std::move(step),
                   [&](Generator next) { return make_generator<Map>(change, std::move(next)); });
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(generator, context, event,
                   [&](Generator next) { return make_generator<Map>(change, std::move(next)); });
  }
  Change change;
  Generator generator;
};

}  // namespace

Generator stagger(Rng rng, Duration mean, Generator generator) {
  FL_ASSERT(mean >= Duration::zero());
  return make_generator<Paced>(std::move(rng), mean, std::nullopt, std::move(generator));
}

Generator delay(Duration interval, Generator generator) {
  FL_ASSERT(interval >= Duration::zero());
  return make_generator<Paced>(std::nullopt, interval, std::nullopt, std::move(generator));
}

Generator in_bursts(Rng rng, Duration mean_silence, Generator generator) {
  FL_ASSERT(mean_silence > Duration::zero());
  return make_generator<Bursts>(std::move(rng), mean_silence, Instant(), Instant(), std::move(generator));
}

Generator map(std::function<Event(Event)> change, Generator generator) {
  return make_generator<Map>(std::make_shared<const std::function<Event(Event)>>(std::move(change)),
                             std::move(generator));
}

}  // namespace faultline
