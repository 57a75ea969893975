#include "refuter.hpp"

#include <algorithm>
#include <cmath>

namespace faultline::registers {

namespace {

constexpr std::uint64_t first_effort = 250, most_effort = std::uint64_t{1} << 40;  // steps for each event
constexpr double least_weight = 1.0 / 4096, most_weight = 64;

struct ClassUse {
  std::int64_t used = 0, members = 0;

  [[nodiscard]] std::int64_t overdraft() const { return std::max<std::int64_t>(used - members, 0); }
};

// By class, what the cheapest configuration has used of the members so far, at the last time when it was overdrawn most.
// Members that join after that time could not have helped it.
std::vector<ClassUse> uses_at_worst(const PricedPass& pass) {
  const Timeline& timeline = pass.timeline();
  const std::vector<Move> moves = pass.moves();
  std::vector<ClassUse> uses;
  const auto follow = [&](std::size_t until) {
    uses.assign(timeline.classes().size(), {});
    std::int64_t overdraft = 0, most = 0;
    std::size_t worst = until;
    const auto add_one = [&](ClassId id, std::int64_t ClassUse::* field) {
      overdraft -= uses[id].overdraft();
      ++(uses[id].*field);
      overdraft += uses[id].overdraft();
    };
    auto move = moves.begin();
    for (std::size_t i = 0; i < until; ++i) {
      const auto [o, step] = timeline[i];
      if (step == Timeline::Step::join) add_one(timeline.class_of(o), &ClassUse::members);
      if (step != Timeline::Step::complete) continue;
      for (; move != moves.end() && move->when == timeline.completed(o); ++move) {
        if ((move->what & Move::class_bit) != 0) add_one(move->what & ~Move::class_bit, &ClassUse::used);
      }
      most = std::max(most, overdraft);
      if (overdraft == most) worst = i + 1;
    }
    return worst;
  };
  follow(follow(pass.position()));
  return uses;
}

// The value whose changes are overdrawn most if they are counted together, apart from those that were tried.
std::optional<ValueId> most_overdrawn_value(std::span<const OpenClass> classes, std::span<const ClassUse> uses,
                                            const std::set<ValueId>& tried) {
  std::map<ValueId, std::int64_t> excess;
  for (ClassId id = 0; id < classes.size(); ++id) {
    if (!tried.contains(classes[id].to)) excess[classes[id].to] += uses[id].used - uses[id].members;
  }
  const auto most = std::ranges::max_element(excess, {}, [](const auto& entry) { return entry.second; });
  if (most == excess.end() || most->second <= 0) return std::nullopt;
  return most->first;
}

// Square roots damp it, because std::pow may round differently in another library.
double correction(const ClassUse& use, std::uint32_t round) {
  double factor = std::sqrt(static_cast<double>(2 * use.used + 1) / static_cast<double>(2 * use.members + 1));
  if (round >= 2) factor = std::sqrt(factor);
  if (round >= 8) factor = std::sqrt(factor);
  return factor;
}

double first_weight(const OpenClass& kind) { return kind.kind == RegisterKind::write ? 1 : 0.5; }

}  // namespace

Refuter::Refuter(const RegisterProblem& problem) : problem_(problem), effort_(first_effort) {
  for (const RegisterOperation& op : problem.operations) {
    if (!op.open() || op.kind == RegisterKind::nothing) continue;
    weights_.try_emplace(OpenClass::of(op), first_weight(OpenClass::of(op)));
  }
}

Refuter::State Refuter::run(Meter& meter, std::uint64_t steps, EventIndex stuck_at) {
  constexpr std::uint64_t steps_between_looks = 10'000;
  if (!pass_ && !begin_pass(meter)) return State::stopped;
  const FrontierState state = pass_->run(meter, std::min(steps, steps_between_looks));
  if (state == FrontierState::stopped) return State::stopped;
  if (state == FrontierState::died) {
    attempt_.died_at = pass_->reached();
    return State::refuted;
  }
  if (state == FrontierState::running && !pass_->exceeds(effort_)) return State::running;
  // A pass that is too slow only after the searches' obstacle has still shown what it takes to get past that.
  if (pass_->reached() < stuck_at) {
    begin_later(stuck_at);
    pass_.reset();
    return State::running;
  }
  if (suspect_) {
    suspect_.reset();
  } else {
    reprice();
  }
  pass_.reset();
  if (suspect_) return State::running;
  if (++rounds_ % rounds_in_series == 0) allow_more_effort();
  return State::repriced;
}

bool Refuter::begin_pass(Meter& meter) {
  constexpr std::uint64_t bytes_per_operation = 2 * sizeof(RegisterOperation) + 16, bytes_per_value = 20;
  const std::uint64_t operations = problem_.operations.size();
  if (!meter.may_hold(operations * bytes_per_operation + problem_.values * bytes_per_value)) return false;
  attempt_.prices = suspect_ ? prices_of_value(problem_, *suspect_) : rounded_weights();
  attempt_.since = write_before(problem_, begin_);
  pass_ = std::make_unique<PricedPass>(problem_, attempt_.prices, attempt_.since, none);
  return !meter.tick(operations / 16 + 1);
}

void Refuter::begin_later(EventIndex stuck_at) {
  const EventIndex last = std::min(stuck_at, problem_.operations.back().invoked);
  while (begin_ < last) {
    begin_ += (last - begin_ + 1) / 2;
    if (write_before(problem_, begin_) != attempt_.since) return;
  }
  allow_more_effort();
}

void Refuter::allow_more_effort() {
  effort_ = std::min(4 * effort_, most_effort);
  begin_ = 0;
  tried_alone_.clear();
}

void Refuter::reprice() {
  const std::span<const OpenClass> classes = pass_->timeline().classes();
  const std::vector<ClassUse> uses = uses_at_worst(*pass_);
  for (ClassId id = 0; id < classes.size(); ++id) {
    const double corrected = weight(classes[id]) * correction(uses[id], rounds_ % rounds_in_series);
    weights_[classes[id]] = std::clamp(corrected, least_weight, most_weight);
  }
  suspect_ = most_overdrawn_value(classes, uses, tried_alone_);
  if (suspect_) tried_alone_.insert(*suspect_);
}

double Refuter::weight(const OpenClass& kind) const {
  const auto known = weights_.find(kind);
  return known == weights_.end() ? first_weight(kind) : known->second;
}

PriceList Refuter::rounded_weights() const {
  // Any operation may become open in a part of the problem, and the sum of their prices must fit into 31 bits.
  constexpr std::uint64_t finest = 1000, most_funds = std::uint64_t{1} << 30;
  const std::uint64_t dearest = std::clamp<std::uint64_t>(most_funds / (problem_.operations.size() + 1), 1, finest);
  double heaviest = least_weight;
  for (const auto& entry : weights_) heaviest = std::max(heaviest, entry.second);
  PriceList prices;
  for (const auto& [kind, proposed] : weights_)
    prices[kind] = static_cast<std::uint32_t>(std::lround(proposed / heaviest * static_cast<double>(dearest)));
  // An acknowledged cas that overlaps the first write of a pass is open there, and must not be free.
  for (const RegisterOperation& op : problem_.operations) {
    if (begin_ > 0 && op.kind == RegisterKind::cas) prices.try_emplace(OpenClass::of(op), (dearest + 1) / 2);
  }
  return prices;
}

Tariff Refuter::guiding_tariff(std::span<const OpenClass> classes) const {
  Tariff tariff{.kind = Tariff::Kind::guiding};
  for (const OpenClass& kind : classes)
    tariff.prices.push_back(static_cast<std::uint32_t>(std::ceil(weight(kind) * Tariff::unit)));
  return tariff;
}

std::uint64_t Refuter::bytes() const {
  constexpr std::uint64_t node = 64;  // of a map, about
  return (weights_.size() + attempt_.prices.size()) * node + (pass_ ? pass_->bytes() : 0);
}

std::optional<Refutation> find_refutation(const RegisterProblem& problem, EventIndex stuck_at, Meter& meter) {
  Refuter refuter(problem);
  while (refuter.rounds() < Refuter::rounds_in_series) {
    const Refuter::State state = refuter.run(meter, UINT64_MAX, stuck_at);
    if (state == Refuter::State::refuted) return refuter.refutation();
    if (state == Refuter::State::stopped) break;
  }
  return std::nullopt;
}

}  // namespace faultline::registers
