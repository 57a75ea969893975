// Properties as data: their state, their usual claims, their sum and their JSON.
#include <faultline/properties.hpp>

#include <algorithm>
#include <array>

#include "history/finding_classes.hpp"
#include "json_text.hpp"
#include "property_list.hpp"
#include "stored/fields.hpp"
#include "stored/verdict.hpp"
#include "words.hpp"

namespace faultline {
namespace {

struct PropertyWord {
  std::string_view name, meaning;
  std::string_view subject;  // as in "not tested: failover"
};

constexpr auto usual_claims = std::to_array<PropertyWord>({
    {"consistency", "Operations are consistent", "consistency"},
    {"durability", "No acknowledged write is lost", "lost writes"},
    {"failover", "A majority fails over", "failover"},
    {"recovery", "The cluster serves again after faults", "recovery"},
    {"outage", "No outage is too long", "outages"},
    {"crashes", "No node crashes", "crashes"},
    {"catch-up", "Followers catch up with the leader", "lagging followers"},
    {"replicas", "Replicas hold the same data", "diverging replicas"},
    {"voters", "The cluster has all its voters", "the voters"},
    {"raft", "Terms only rise, with one leader each", "elections"},
    {"messages", "Messages keep Raft's rules", "the messages between nodes"},
    {"assertions", "The system's own checks pass", "the system's own checks"},
    {"episodes", "The fault sequences are played to the end", "fault sequences"},
    {"faults", "The faults take effect", "faults"},
    {"operations", "The clients get answers", "operations"},
    {"observation", "The whole system is observed", "the final state"},
    {"runs", "The runs reach a verdict", "runs"},
});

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
  if (const FindingClass* row = find_class(finding.detector)) return row->check;
  return finding.is_of_nodes() ? std::string_view(finding.detector) : "consistency";
}

Property usual_property(std::string_view id) {
  const auto* const row = std::ranges::find(usual_claims, id, &PropertyWord::name);
  const std::string name(id);
  return {.id = name, .claim = row == usual_claims.end() ? "There is no finding " + name : std::string(row->meaning)};
}

std::string reports::subject_of(const Property& property) {
  const auto* const row = std::ranges::find(usual_claims, property.id, &PropertyWord::name);
  return row == usual_claims.end() ? "“" + outside(property.claim) + "”" : std::string(row->subject);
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
  } else if (property.count > 0 && same->evidence != property.evidence) {
    // Words that are true of one run are no evidence for all.
    same->evidence.clear();
    if (same->unit.empty()) same->unit = "time";
  }
  // An attempt that failed explains more than a run that made none.
  if (same->attempts == 0 && property.attempts > 0)
    std::tie(same->lack, same->remedy) = std::tie(property.lack, property.remedy);
  if (same->doubt.empty()) same->doubt = property.doubt;
  same->is_required = same->is_required || property.is_required;
  same->count += property.count;
  same->attempts += property.attempts;
  if (property.slowest > same->slowest) same->is_slowest_cut_short = property.is_slowest_cut_short;
  same->slowest = std::max(same->slowest, property.slowest);
  if (same->limit == Duration()) same->limit = property.limit;
}

std::vector<Property> stored::properties_in(const Value& verdict) {
  auto properties = stored_fields::read_stored<std::vector<Property>>(verdict.get("properties"));
  std::erase_if(properties, [](const Property& one) { return one.id.empty(); });
  return properties;
}

reports::Json reports::properties_for_json(const std::vector<Property>& properties) {
  return json_list(properties, [](const Property& property) {
    Property escaped = property;
    for (std::string* text : {&escaped.id, &escaped.claim}) *text = outside(*text);
    for (std::string* text : {&escaped.unit, &escaped.evidence, &escaped.lack, &escaped.doubt}) *text = spoken(*text);
    if (property.count > 0) escaped.lack.clear();
    Json json = stored_fields::FieldWriter<Json>::write(escaped);
    json.update({{"state", to_string(property.state())}, {"details", property_details(property)}});
    return json;
  });
}

std::string properties_json(const std::vector<Property>& properties) {
  return reports::json_text(reports::properties_for_json(properties));
}

}  // namespace faultline
