// Generators that arrange others in time: one after the other, again, in turns, until something holds.
#include "nodes.hpp"

namespace faultline {

namespace {

using Make = std::function<std::optional<Generator>(std::uint64_t)>;

struct Sequence final : Generator::Node {
  Sequence(std::shared_ptr<const Make> m, std::uint64_t n, Generator c)
      : make(std::move(m)), made(n), current(std::move(c)) {}
  Step op(const Context& context) const override {
    Generator part = current;
    std::uint64_t count = made;
    for (int skips = 0; skips < skips_max; ++skips) {
      Step step = part.op(context);
      if (!step.is_exhausted()) {
        if (step.is_pending() && step.next->same_as(current)) return Step::pending(step.until);
        step.next = make_generator<Sequence>(make, count, std::move(*step.next));
        return step;
      }
      std::optional<Generator> next = (*make)(count);
      if (!next) return Step::exhausted();
      part = std::move(*next);
      ++count;
    }
    return Step::pending(context.now + skip_pause, make_generator<Sequence>(make, count, std::move(part)));
  }
  std::optional<Generator> update(const Context& context, const Event& event) const override {
    return updated(current, context, event,
                   [&](Generator next) { return make_generator<Sequence>(make, made, std::move(next)); });
  }
  std::shared_ptr<const Make> make;
  std::uint64_t made;
  Generator current;
};

struct Synchronize final : Generator::Node {
  explicit Synchronize(Generator g) : generator(std::move(g)) {}
  Step op(const Context& context) const override {
    return context.free == context.workers ? generator.op(context) : Step::pending(never);
  }
  Generator generator;
};

}  // namespace

Generator sequence(std::function<std::optional<Generator>(std::uint64_t)> make) {
  return make_generator<Sequence>(std::make_shared<const Make>(std::move(make)), 0U, Generator());
}

Generator sequence(std::vector<Generator> generators) {
  return sequence([all = std::make_shared<const std::vector<Generator>>(std::move(generators))](
                      std::uint64_t i) -> std::optional<Generator> {
    if (i >= all->size()) return std::nullopt;
    return (*all)[i];
  });
}

Generator synchronize(Generator generator) { return make_generator<Synchronize>(std::move(generator)); }

Generator phases(std::vector<Generator> generators) {
  for (Generator& generator : generators) generator = synchronize(std::move(generator));
  return sequence(std::move(generators));
}

Generator then(Generator first, Generator second) { return phases({std::move(first), std::move(second)}); }

}  // namespace faultline
