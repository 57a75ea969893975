// The stored fields of findings, goals and properties, for every file that has them. See stored_fields.hpp. Pure.
#pragma once

#include <array>

#include <faultline/properties.hpp>

#include "history/notes/stored_fields.hpp"

namespace faultline {

inline constexpr std::array origin_words{"history", "nodes", "simulator", "program"};
inline constexpr std::array goal_area_words{"analysis", "operation", "fault", "probe"};
inline constexpr std::array goal_need_words{"listed", "noted", "required"};
inline constexpr std::array goal_id_words{"", "model", "answers", "any-fault", "fault", "rate", "scheduled-actions"};

// The fields that recognise a finding in another run. A file that only refers to a finding has no others.
void list_identity(auto& io, Finding& finding) {
  io("class", finding.detector);
  io.if_set("cause", finding.cause);
  io.if_set("signature", finding.signature);
}

void list_fields(auto& io, KnownBug& bug) {
  io("name", bug.name);
  io("fix", bug.fix);
}

void list_fields(auto& io, Finding& finding) {
  list_identity(io, finding);
  io("origin", stored_fields::as_word(finding.origin, origin_words));
  io("sentence", finding.sentence);
  io("count", finding.count);
  io.if_set("nodes", finding.nodes);
  io.if_set("time", finding.time);
  io.if_set("fault_before", finding.fault_before);
  io.if_set("evidence", finding.evidence);
  io.if_set("kind", stored_fields::as_word(finding.kind, failure_kind_words));
  io.if_set("log_line", finding.key_line);
  io.if_set("follows_skew", finding.follows_skew);
  io.if_set("known_bug", finding.known_bug);
  io.if_set("advice", finding.advice);
  io.if_set("symptom_of", finding.symptom_of);
  io.if_set("own_cause", finding.own_cause);
  io.if_set("stack", finding.stack);
  io.if_set("consequences", finding.consequences);
}

void list_fields(auto& io, Remedy& remedy) {
  io("option", remedy.option);
  io.if_set("value", remedy.value);
  io.if_set("condition", remedy.condition);
  io.if_set("edit", remedy.edit);
}

void list_fields(auto& io, TestGoal& goal) {
  io("area", stored_fields::as_word(goal.area, goal_area_words));
  io("name", goal.name);
  io("id", stored_fields::as_word(goal.id, goal_id_words));
  io("attempts", goal.attempts);
  io("count", goal.count);
  io("need", stored_fields::as_word(goal.need, goal_need_words));
  io("check", goal.check);
  io.if_set("reason", goal.reason);
  io.if_set("remedy", goal.remedy);
  io.if_set("missing", goal.is_missing_fault);
}

// Its state is not among them, since that also depends on the findings and goals beside it.
void list_fields(auto& io, Property& property) {
  io("id", property.id);
  io("claim", property.claim);
  io("required", property.is_required);
  io("count", property.count);
  io("attempts", property.attempts);
  io.if_set("slowest", property.slowest);
  io.if_set("slowest_cut_short", property.is_slowest_cut_short);
  io.if_set("limit", property.limit);
  io.if_set("unit", property.unit);
  io.if_set("evidence", property.evidence);
  io.if_set("lack", property.lack);
  io.if_set("remedy", property.remedy);
  io.if_set("doubt", property.doubt);
}

}  // namespace faultline
