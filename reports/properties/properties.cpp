// Properties as data: their state, their usual claims, their sum and their JSON.
#include <faultline/properties.hpp>

#include <faultline/formats.hpp>

#include <algorithm>
#include <array>

#include "history/notes/stored_fields.hpp"
#include "json_text.hpp"
#include "property_list.hpp"
#include "stored/verdict.hpp"
#include "words.hpp"

namespace faultline {
namespace {

struct PropertyWord {
  std::string_view name, meaning;
};

constexpr auto usual_claims = std::to_array<PropertyWord>({
    {"consistency", "Operations are consistent"},
    {"durability", "No acknowledged write is lost"},
    {"failover", "A majority fails over"},
    {"recovery", "The cluster serves again after faults"},
    {"outage", "No outage is too long"},
    {"crashes", "No node crashes"},
    {"catch-up", "Followers catch up with the leader"},
    {"replicas", "Replicas hold the same data"},
    {"voters", "The cluster has all its voters"},
    {"raft", "Terms only rise, with one leader each"},
    {"messages", "Messages keep Raft's rules"},
    {"assertions", "The system's own checks pass"},
    {"episodes", "The fault sequences are played to the end"},
    {"faults", "The faults take effect"},
    {"operations", "The clients get answers"},
    {"observation", "The whole system is observed"},
    {"runs", "The runs reach a verdict"},
});

constexpr auto properties_of_classes = std::to_array<PropertyWord>({
    {"lost-write", "durability"},
    {"lost-element", "durability"},
    {"no-failover", "failover"},
    {"stalled", "recovery"},
    {"no-restart", "recovery"},
    {"crash-loop", "quiet"},
    {"crashed", "crashes"},
    {"logged", "crashes"},
    {"diverged", "replicas"},
    {"invariant", "raft"},
    {"broken-rule", "messages"},
    {"asserted", "assertions"},
    {"revision", "consistency"},
    {"damaged-reply", "consistency"},
});

Property stored_property(const Value& entry) {
  const auto text = [&](const char* field) {
    return entry.get(field).is_string() ? std::string(entry.get(field).as_text()) : std::string();
  };
  const auto number = [&](const char* field) {
    return entry.get(field).is_integer() ? std::max<std::int64_t>(entry.get(field).as_integer(), 0) : 0;
  };
  return {.id = text("id"),
          .claim = text("claim"),
          .is_required = entry.get("required") == Value(true),
          .count = static_cast<std::uint64_t>(number("count")),
          .attempts = static_cast<std::uint64_t>(number("attempts")),
          .unit = text("unit"),
          .evidence = text("evidence"),
          .slowest = Duration(number("slowest")),
          .lack = text("lack"),
          .doubt = text("doubt"),
          .limit = Duration(number("limit"))};
}

}  // namespace

Property::State Property::state() const {
  if (!findings.empty()) return State::broken;
  return count > 0 && !makes_unknown() ? State::held : State::not_tested;
}

bool Property::makes_unknown() const {
  const bool lacks_evidence = is_required && count == 0 && findings.empty();
  return lacks_evidence || !doubt.empty() || std::ranges::any_of(gaps, &TestGoal::makes_unknown);
}

std::string_view to_string(Property::State state) {
  constexpr std::array<std::string_view, 3> words{"not-tested", "held", "broken"};
  return words.at(static_cast<std::size_t>(state));
}

std::string_view property_of(const Finding& finding) {
  if (finding.is_lag()) return "catch-up";
  const auto* const row = std::ranges::find(properties_of_classes, finding.detector, &PropertyWord::name);
  if (row != properties_of_classes.end()) return row->meaning;
  return finding.is_of_nodes() ? std::string_view(finding.detector) : "consistency";
}

Property usual_property(std::string_view id) {
  const auto* const row = std::ranges::find(usual_claims, id, &PropertyWord::name);
  const std::string name(id);
  return {.id = name, .claim = row == usual_claims.end() ? "There is no finding " + name : std::string(row->meaning)};
}

void add_property(std::vector<Property>& sum, const Property& property) {
  const auto is_same = [&](const Property& one) { return one.id == property.id && one.claim == property.claim; };
  const auto same = std::ranges::find_if(sum, is_same);
  if (same == sum.end()) {
    const auto sibling = std::ranges::find(sum, property.id, &Property::id);
    sum.insert(sibling == sum.end() ? sibling : std::next(sibling), property);
    return;
  }
  if (same->count == 0) {
    same->unit = property.unit;
    same->evidence = property.evidence;
  } else if (property.id == "failover" || property.id == "recovery") {
    // Their words explain the slowest time.
    if (property.slowest > same->slowest) same->evidence = property.evidence;
  } else if (property.count > 0 && same->evidence != property.evidence) {
    // Words that are true of one run are no evidence for all.
    same->evidence.clear();
    if (same->unit.empty()) same->unit = "time";
  }
  // An attempt that failed explains more than a run that made none.
  if (same->attempts == 0 && property.attempts > 0) same->lack = property.lack;
  if (same->doubt.empty()) same->doubt = property.doubt;
  same->is_required = same->is_required || property.is_required;
  same->count += property.count;
  same->attempts += property.attempts;
  same->slowest = std::max(same->slowest, property.slowest);
  if (same->limit == Duration()) same->limit = property.limit;
}

std::vector<Property> read_properties(std::string_view json) {
  return stored::properties_in(stored::parse_verdict(json));
}

std::vector<Property> stored::properties_in(const Value& verdict) {
  std::vector<Property> properties;
  std::ranges::transform(stored_fields::items_in(verdict.get("properties")), std::back_inserter(properties),
                         stored_property);
  std::erase_if(properties, [](const Property& one) { return one.id.empty(); });
  return properties;
}

reports::Json reports::properties_for_json(const std::vector<Property>& properties) {
  return json_list(properties, [](const Property& property) {
    Json json{{"id", outside(property.id)},           {"claim", outside(property.claim)},
              {"state", to_string(property.state())}, {"details", property_details(property)},
              {"required", property.is_required},     {"count", property.count},
              {"attempts", property.attempts}};
    if (property.slowest > Duration()) json["slowest"] = property.slowest.count();
    if (property.limit > Duration()) json["limit"] = property.limit.count();
    if (!property.unit.empty()) json["unit"] = spoken(property.unit);
    if (!property.evidence.empty()) json["evidence"] = spoken(property.evidence);
    if (!property.lack.empty() && property.count == 0) json["lack"] = spoken(property.lack);
    if (!property.doubt.empty()) json["doubt"] = spoken(property.doubt);
    return json;
  });
}

std::string properties_json(const std::vector<Property>& properties) {
  return reports::json_text(reports::properties_for_json(properties));
}

}  // namespace faultline
