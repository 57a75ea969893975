#include "excerpt.hpp"

#include <map>

namespace faultline::txn {

std::vector<Event> excerpt(const StepReader& reader, const std::set<Id>& transactions, const std::set<Token>& keys,
                           const std::set<std::pair<Token, Token>>& hidden) {
  const History& history = reader.history();
  std::map<EventIndex, std::string> kept;
  for (const Id txn : transactions) {
    std::string asked, answered;
    for (Step step : steps_in(reader.steps(txn))) {
      const bool reads = step.kind == Step::read;
      if (!keys.contains(step.key) || (reads && step.form == Step::one && hidden.contains({step.key, step.value})))
        continue;
      std::string elements;
      for (const Token element : elements_in(step.elements))
        hidden.contains({step.key, element}) ? void(--step.count) : put_number(elements, element);
      step.elements = elements;
      put_step(asked, reads ? Step{.key = step.key} : step);
      put_step(answered, step);
    }
    kept[history.invoked(txn)] = asked;
    if (history.completed(txn) != none) kept[history.completed(txn)] = answered;
  }
  std::vector<Event> events;
  for (const auto& [at, steps] : kept) {
    Event& event = events.emplace_back(history.event(at));
    event.f = transactions_model;
    event.key = {};
    event.value = reader.value_of(steps);
  }
  return events;
}

History history_of(const std::vector<Event>& events) {
  History history;
  for (const Event& event : events) FL_ASSERT(history.append(event).ok());
  return history;
}

}  // namespace faultline::txn
