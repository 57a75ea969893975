#include "alternation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "explain/facts.hpp"
#include "history/base/phrases.hpp"
#include "history/finding_classes.hpp"
#include "models/kv_register.hpp"
#include "register/prices/refuter.hpp"

namespace faultline {

namespace {

// Nullopt unless the items are those of a register, and the budget allows it.
std::optional<RegisterProblem> as_register(const ModelView& model, const Items& items, const Budget& budget) {
  const bool is_store = model.name == "kv" && kv_is_register(items);
  if (!is_store && model.name != "register" && model.name != "cas-register") return std::nullopt;
  RegisterProblem problem = compile(items, model.initial, {.stop = {}, .memory_limit = budget.memory_limit},
                                    is_store ? EmptyText::nil : EmptyText::value);
  if (!problem.unfinished.empty()) return std::nullopt;
  return problem;
}

// False for an ordinary violation, which no number of timeouts would explain.
bool needs_prices(const RegisterProblem& problem, const registers::Refutation& refutation, const Budget& budget) {
  constexpr std::uint64_t steps = 10'000;
  registers::Meter meter(budget, [&problem] { return problem.bytes(); });
  registers::PricedPass free_pass(problem, {}, refutation.since, refutation.died_at);
  while (free_pass.run(meter, steps) == registers::FrontierState::running) {
    if (free_pass.reached() > refutation.died_at) break;
  }
  return free_pass.reached() > refutation.died_at;
}

std::optional<registers::Refutation> refutation_of(const RegisterProblem& problem, const SearchResult& found,
                                                   const Budget& shared) {
  // A large core uses up the time for shrinking, and is where prices help most. So the first steps are always made.
  constexpr std::uint64_t free_polls = 300, most_polls = 10'000;
  std::uint64_t polls = 0;
  const Budget budget{.stop = [&] { return ++polls > most_polls || (polls > free_polls && shared.stopped()); },
                      .memory_limit = shared.memory_limit};
  registers::Meter meter(budget, [&problem] { return problem.bytes(); });
  std::optional<registers::Refutation> refutation;
  if (found.prices.empty()) {
    refutation = registers::find_refutation(problem, found.died_at, meter);
  } else {
    refutation = {.prices = registers::by_class(problem, found.prices), .since = found.since, .died_at = found.died_at};
  }
  if (!refutation) return std::nullopt;
  const registers::Refutation simple = registers::simplified(problem, *refutation, meter);
  // A pass without prices is cheaper than the one with them, which has already been made.
  const Budget whatever_time{.stop = {}, .memory_limit = shared.memory_limit};
  if (needs_prices(problem, simple, whatever_time)) return simple;
  if (simple.died_at == refutation->died_at || !needs_prices(problem, *refutation, whatever_time)) return std::nullopt;
  return refutation;
}

const Value& stored_by(const Call& call) { return call.f == "cas" ? call.input.as_list()[1] : call.input; }

// "1", "1 or 2", "1, 2 or 3"
std::string any_of_values(const std::vector<Value>& values) {
  constexpr std::size_t most_named = 6;
  if (values.size() > most_named) return fmt::format("one of {} values", values.size());
  std::vector<std::string> texts;
  for (const Value& value : values) texts.push_back(shown(value));
  return join_as_prose(texts, " or ");
}

std::string alternation_sentence(const Facts& facts, const std::vector<Value>& values, std::size_t timeouts,
                                 OperationIndex culprit) {
  const Fact& first = *std::ranges::find_if(facts.all(), &Fact::kept);
  const Fact& last = *std::ranges::find(facts.all(), culprit, &Fact::operation);
  const bool is_read = last.call.f == "read" || last.call.f == "get";
  const std::string ending =
      is_read ? facts.saw(last) : facts.act(last) + (last.call.failed ? " failed" : " succeeded");
  std::string counting;
  if (timeouts == 1) counting = ", even with the one whose outcome is unknown";
  if (timeouts == 2) counting = ", even with both whose outcome is unknown";
  if (timeouts > 2) counting = fmt::format(", even with all {} whose outcome is unknown", timeouts);
  return fmt::format(
      "Between {} and {}, {} would need more changes to {} than operations can have made{}. That stretch ends when {}.",
      place(facts.history(), first.invoked), facts.where(last), facts.key_name("the register"), any_of_values(values),
      counting, ending);
}

bool has_unknown_outcome(const History& history, const Item& item) {
  const Outcome outcome = history.outcome(item.operation);
  return outcome == Outcome::info || outcome == Outcome::open;
}

// The core, after as many open writes of the value as it could use.
Items with_spare_writes(const ModelView& model, const Items& core, const Value& value) {
  const auto spare = static_cast<EventIndex>(core.size());
  const Call write{.f = model.name == "kv" ? "put" : "write", .input = value, .output = {}, .result_known = false};
  Items items;
  for (EventIndex i = 0; i < spare; ++i) items.push_back({.operation = core[i].operation, .invoked = i, .call = write});
  for (Item item : core) {
    item.invoked += spare;
    if (item.completed != none) item.completed += spare;
    item.version = unversioned;
    items.push_back(std::move(item));
  }
  return items;
}

}  // namespace

std::optional<PricedCore> priced_core(const History& history, const ModelView& model, const Items& items,
                                      const SearchResult& found, const Budget& budget) {
  const auto problem = as_register(model, items, budget);
  if (!problem || zones_apply(*problem)) return std::nullopt;
  const auto refutation = refutation_of(*problem, found, budget);
  if (!refutation) return std::nullopt;
  KeptItems choice{.kept = std::vector<bool>(items.size())};
  for (std::size_t i = 0; i < items.size(); ++i) choice.kept[i] = items[i].invoked < refutation->died_at;
  if (refutation->since != none) choice = starting_at(model, items, std::move(choice), refutation->since);
  PricedCore priced;
  priced.core = {.items = relaxed(model, items, choice),
                 .since = choice.since == none ? none : items[choice.since].operation,
                 .doubt = "it was refuted by counting the timeouts, which keeps every operation in between"};
  priced.culprit = std::ranges::find(items, refutation->died_at, &Item::completed)->operation;
  std::set<registers::OpenClass> listed;
  std::set<Value> values;
  for (const Item& item : priced.core.items) {
    const auto position = std::ranges::lower_bound(items, item.invoked, {}, &Item::invoked) - items.begin();
    const auto price = refutation->prices.find(registers::OpenClass::of(problem->operations[position]));
    if (item.completed != none || price == refutation->prices.end() || price->second == 0) continue;
    if (listed.insert(price->first).second) priced.prices.emplace_back(item.operation, price->second);
    values.insert(stored_by(item.call));
    priced.timeouts += has_unknown_outcome(history, item) ? 1 : 0;
  }
  priced.values.assign(values.begin(), values.end());
  if (priced.prices.empty()) return std::nullopt;  // No open operation runs out, so this is an ordinary violation.
  return priced;
}

Anomaly explain_priced(const History& history, const PricedCore& priced) {
  const Core& core = priced.core;
  Anomaly anomaly;
  anomaly.key = history.key(core.items.front().invoked);
  anomaly.name = ClassName("alternating-values");
  anomaly.culprit = priced.culprit;
  anomaly.is_culprit_certain = false;
  anomaly.since = core.since;
  anomaly.doubt = core.doubt;
  anomaly.prices = priced.prices;
  for (const Item& item : core.items)
    (item.completed == none ? anomaly.context : anomaly.core).push_back(item.operation);
  const Facts facts(history, core.items, {.operations = anomaly.core});
  anomaly.sentence = alternation_sentence(facts, priced.values, priced.timeouts, priced.culprit);
  return anomaly;
}

Anomaly with_alternation_named(const History& history, const ModelView& model, const Core& core, const Engine& engine,
                               const Budget& budget, Anomaly anomaly) {
  constexpr std::size_t least_returns = 3;
  if (!core.one_minimal || !as_register(model, core.items, budget)) return anomaly;
  std::map<Value, std::size_t> seen;
  for (const Item& item : core.items) {
    if (item.completed == none || item.call.failed || is_blind(model, item.call)) continue;
    ++seen[item.call.f == "cas" ? item.call.input.as_list()[0] : item.call.output];
  }
  for (const auto& [value, times] : seen) {
    if (times < least_returns) continue;
    const Budget step{.stop = budget.stop, .memory_limit = budget.memory_limit, .kind_only = true};
    if (engine(with_spare_writes(model, core.items, value), step).kind != VerdictKind::valid) continue;
    std::size_t timeouts = 0;
    for (const Item& item : core.items)
      timeouts += has_unknown_outcome(history, item) && stored_by(item.call) == value ? 1 : 0;
    anomaly.name = ClassName("alternating-values");
    anomaly.culprit = std::ranges::find(core.items, core.last_completion(), &Item::completed)->operation;
    const Facts facts(history, core.items, {.operations = anomaly.core});
    anomaly.sentence = alternation_sentence(facts, {value}, timeouts, anomaly.culprit);
    break;
  }
  return anomaly;
}

}  // namespace faultline
