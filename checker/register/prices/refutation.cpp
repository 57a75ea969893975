#include "refutation.hpp"

#include <algorithm>

namespace faultline::registers {

namespace {

bool is_change(const RegisterOperation& op) { return op.kind == RegisterKind::write || op.kind == RegisterKind::cas; }

// A relaxation of the problem that begins at `since`, by the rules of certificate.hpp. It has every operation that
// begins before those in flight at `until` have completed.
RegisterProblem part_of(const RegisterProblem& problem, std::uint32_t since, EventIndex until) {
  RegisterProblem part{.operations = {}, .initial = problem.initial, .values = problem.values, .unfinished = {}};
  const RegisterOperation* start = since == none ? nullptr : &problem.operations[since];
  EventIndex end = until;
  for (RegisterOperation op : problem.operations) {
    if (op.invoked > end) break;
    if (op.invoked <= until && !op.open()) end = std::max(end, op.completed);
    if (start != nullptr && !op.open() && op.invoked < start->completed) {
      if (op.completed < start->invoked || !is_change(op)) continue;
      if (op.kind == RegisterKind::cas) op.completed = none;
    }
    part.operations.push_back(op);
  }
  return part;
}

class Simplifier {
 public:
  Simplifier(const RegisterProblem& problem, Refutation refutation, Meter& meter)
      : problem_(problem), best_(std::move(refutation)), meter_(meter) {}

  Refutation run() {
    shorten();
    if (price_one_value()) shorten();
    return std::move(best_);
  }

 private:
  [[nodiscard]] EventIndex begin() const {
    return best_.since == none ? 0 : problem_.operations[best_.since].completed;
  }

  // A later start has spent less, so it may die later too: it is followed for as long again as its distance.
  bool accept(const PriceList& prices, std::uint32_t since, EventIndex distance) {
    constexpr std::uint64_t effort = 2'000, steps = 10'000;
    if (meter_.tick(problem_.operations.size() / 64)) return false;
    const auto until = static_cast<EventIndex>(std::min<std::uint64_t>(std::uint64_t{best_.died_at} + distance, none));
    PricedPass pass(problem_, prices, since, until);
    FrontierState state = FrontierState::running;
    while (state == FrontierState::running && pass.reached() <= until && !pass.exceeds(effort))
      state = pass.run(meter_, steps);
    if (state != FrontierState::died || pass.reached() > until) return false;
    best_ = {.prices = prices, .since = since, .died_at = pass.reached()};
    return true;
  }

  void shorten() {
    constexpr std::uint64_t shortest = 16;  // events
    std::uint32_t tried = none;
    for (std::uint64_t distance = shortest; begin() + distance < best_.died_at; distance += distance / 2) {
      const std::uint32_t since = write_before(problem_, best_.died_at - static_cast<EventIndex>(distance));
      if (since == none || since == best_.since || meter_.spent()) return;
      if (since != tried && accept(best_.prices, since, static_cast<EventIndex>(distance))) return;
      tried = since;
    }
  }

  bool price_one_value() {
    constexpr std::size_t most_tried = 8;
    std::map<ValueId, std::uint32_t> highest;
    for (const auto& [kind, price] : best_.prices) highest[kind.to] = std::max(highest[kind.to], price);
    if (highest.size() <= 1) return false;
    std::vector<std::pair<ValueId, std::uint32_t>> values(highest.begin(), highest.end());
    std::ranges::stable_sort(values, std::greater<>(), &std::pair<ValueId, std::uint32_t>::second);
    values.resize(std::min(values.size(), most_tried));
    return std::ranges::any_of(values, [this](const auto& value) {
      return accept(prices_of_value(problem_, value.first), best_.since, best_.died_at - begin());
    });
  }

  const RegisterProblem& problem_;
  Refutation best_;
  Meter& meter_;
};

}  // namespace

PricedPass::PricedPass(const RegisterProblem& problem, const PriceList& prices, std::uint32_t since, EventIndex until)
    : part_(part_of(problem, since, until)),
      timeline_(part_, {}, Timeline::Joining::at_once),
      run_(run_on(timeline_, prices)) {}

PricedPass::AnyRun PricedPass::run_on(const Timeline& timeline, const PriceList& prices) {
  Tariff tariff{.kind = Tariff::Kind::bounding};
  for (const OpenClass& kind : timeline.classes()) {
    const auto listed = prices.find(kind);
    tariff.prices.push_back(listed == prices.end() ? 0 : listed->second);
  }
  if (timeline.slots() <= 64)
    return AnyRun(std::in_place_index<0>, timeline, Frontier<Mask<1>>::Options{.tariff = std::move(tariff)});
  return AnyRun(std::in_place_index<1>, timeline, Frontier<WideMask>::Options{.tariff = std::move(tariff)});
}

FrontierState PricedPass::run(Meter& meter, std::uint64_t steps) {
  const std::uint64_t before = meter.steps();
  const FrontierState state = std::visit([&](auto& frontier) { return frontier.run(meter, steps); }, run_);
  steps_ += meter.steps() - before;
  return state;
}

bool PricedPass::exceeds(std::uint64_t effort) const {
  constexpr std::uint64_t head_start = 200;  // events
  return steps_ / (position() + head_start) > effort;
}

EventIndex PricedPass::reached() const {
  if (position() == timeline_.size()) return none;
  const auto [o, step] = timeline_[position()];
  return step == Timeline::Step::complete ? timeline_.operation(o).completed : timeline_.operation(o).invoked;
}

std::vector<Move> PricedPass::moves() const {
  return std::visit([](const auto& frontier) { return frontier.moves(); }, run_);
}

std::size_t PricedPass::position() const {
  return std::visit([](const auto& frontier) { return frontier.position(); }, run_);
}

std::uint64_t PricedPass::bytes() const {
  return part_.bytes() + timeline_.bytes() + std::visit([](const auto& frontier) { return frontier.bytes(); }, run_);
}

std::uint32_t write_before(const RegisterProblem& problem, EventIndex event) {
  const auto& all = problem.operations;
  for (auto op = std::ranges::lower_bound(all, event, {}, &RegisterOperation::invoked); op != all.begin();) {
    --op;
    if (op->kind == RegisterKind::write && op->completed < event) return static_cast<std::uint32_t>(op - all.begin());
  }
  return none;
}

PriceList prices_of_value(const RegisterProblem& problem, ValueId value) {
  PriceList prices;
  for (const RegisterOperation& op : problem.operations) {
    if (is_change(op) && op.to == value) prices.try_emplace(OpenClass::of(op), 1);
  }
  return prices;
}

std::vector<ItemPrice> by_example(const RegisterProblem& problem, const PriceList& prices) {
  std::vector<ItemPrice> examples;
  PriceList left = prices;
  for (std::uint32_t i = 0; i < problem.operations.size() && !left.empty(); ++i) {
    const auto listed = left.extract(OpenClass::of(problem.operations[i]));
    if (listed) examples.push_back({.item = i, .price = listed.mapped()});
  }
  return examples;
}

PriceList by_class(const RegisterProblem& problem, std::span<const ItemPrice> prices) {
  PriceList list;
  for (const ItemPrice& one : prices) list[OpenClass::of(problem.operations[one.item])] = one.price;
  return list;
}

Refutation simplified(const RegisterProblem& problem, Refutation refutation, Meter& meter) {
  return Simplifier(problem, std::move(refutation), meter).run();
}

}  // namespace faultline::registers
