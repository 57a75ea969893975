#include "premises.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace faultline::premises {

bool before(const Fact& a, const Fact& b) { return a.certain() && a.returned < b.invoked; }

FactList effects(const Facts& facts, std::string_view f) {
  FactList found;
  for (const Fact& fact : facts.all()) {
    if (may_take_effect(fact, f)) found.push_back(&fact);
  }
  return found;
}

FactList effects(const Facts& facts, std::string_view f, const Value& argument) {
  FactList found;
  for (const Fact& fact : facts.all()) {
    if (fact.call.input == argument && may_take_effect(fact, f)) found.push_back(&fact);
  }
  return found;
}

std::vector<Value> elements_or_none(const Value& value) {
  if (value.is_null()) return {};
  const auto items = value.is_tagged() ? value.tagged_value().as_list() : value.as_list();
  return {items.begin(), items.end()};
}

bool contains(const std::vector<Value>& values, const Value& value) {
  return std::find(values.begin(), values.end(), value) != values.end();
}

std::string times(std::size_t count) {
  return count == 1 ? "once" : count == 2 ? "twice" : fmt::format("{} times", count);
}

Naming name(const Facts& facts, ClassName name, const Fact& culprit, const Fact* contradicted, std::string sentence) {
  Naming naming{.name = name, .sentence = std::move(sentence), .culprit = culprit.operation};
  if (contradicted == nullptr) return naming;
  naming.contradicted = contradicted->operation;
  if (before(*contradicted, culprit)) naming.gap = facts.duration(contradicted->returned, culprit.invoked);
  if (before(culprit, *contradicted)) naming.gap = facts.duration(culprit.returned, contradicted->invoked);
  return naming;
}

Naming misses(const Facts& facts, const Fact& observer, const Fact& effect, std::string_view claim,
              std::string_view rest) {
  return name(facts, "lost-element", observer, &effect,
              fmt::format("{} {}, although {} it began{}.", capital(facts.act(observer)), claim,
                          facts.had_completed_before(effect, observer), rest));
}

std::optional<Naming> unexpected(const Facts& facts, const Fact& observer, std::string_view claim, const Value& value,
                                 const Adding& adding) {
  const FactList added = effects(facts, adding.f, value);
  const bool too_late =
      std::all_of(added.begin(), added.end(), [&](const Fact* effect) { return before(observer, *effect); });
  if (!too_late) return std::nullopt;
  const std::string start = fmt::format("{} {}", capital(facts.act(observer)), claim);
  if (!added.empty()) {
    return name(
        facts, "unexpected", observer, added[0],
        fmt::format("{}, but the {} {} of {} began {}: {}.", start, added.size() == 1 ? "only" : "first", adding.f,
                    shown(value), facts.apart(observer.returned, added[0]->invoked, "later"), facts.act(*added[0])));
  }
  for (const Fact& fact : facts.all()) {
    if (fact.call.f != adding.f || !fact.failed() || fact.call.input != value) continue;
    return name(facts, "unexpected", observer, &fact,
                fmt::format("{}, but {}, and no other {} of {} succeeded.", start, facts.had_failed(fact), adding.f,
                            shown(value)));
  }
  return name(facts, "unexpected", observer, nullptr,
              fmt::format("{}, but no client ever {} {}.", start, adding.past, shown(value)));
}

}  // namespace faultline::premises
