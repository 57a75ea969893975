#include "pass_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <ranges>

#include "facts.hpp"
#include "history/base/phrases.hpp"
#include "isolation.hpp"
#include "properties/property_list.hpp"
#include "run/goal_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// A check, or a part of one, that a live run has not tested.
struct UntestedPart {
  std::string subject, reason;
  std::string step = {};  // that would get it tested
  int urgency = 0;        // of that step
};

UntestedPart part_of_gap(const TestGoal& gap) {
  const std::string subject = outside(gap.name, 120) + (gap.id == TestGoal::Id::fault ? " faults" : "");
  UntestedPart part{subject, outside(gap.reason, 500), gap.remedy.text()};
  // No longer run makes up for a fault that the machine lacks. Its reason ends with the remedy.
  if (gap.is_missing_fault) part = {subject, "this machine cannot inject them", part.reason, 2};
  return part;
}

std::vector<UntestedPart> untested_parts(const std::vector<Property>& checks) {
  std::vector<UntestedPart> parts;
  for (const Property& check : checks) {
    if (check.state() == Property::State::not_tested && check.gaps.empty() && !check.lack.empty()) {
      // Roles and terms also let faults aim at the leader, and the suite needs them.
      parts.push_back({subject_of(check), spoken(check.lack), check.remedy.text(), check.id == "raft" ? 1 : 0});
    }
    std::ranges::transform(check.gaps, std::back_inserter(parts), part_of_gap);
  }
  return parts;
}

// A few parts leave room for their reasons.
std::string untested_text(const std::vector<UntestedPart>& parts) {
  constexpr std::size_t most_with_reasons = 2, most_named = 8;
  std::vector<std::string> names;
  for (const UntestedPart& part : parts | std::views::take(most_named))
    names.push_back(parts.size() <= most_with_reasons ? part.subject + " (" + part.reason + ")" : part.subject);
  if (parts.size() > most_named) names.push_back(fmt::format("and {} more", parts.size() - most_named));
  return join(names, ", ") + (parts.size() > most_with_reasons ? "; --verbose says why" : "");
}

std::string next_step(std::vector<UntestedPart> parts) {
  std::erase_if(parts, [](const UntestedPart& part) { return part.step.empty(); });
  if (parts.empty()) return {};
  const UntestedPart& first = *std::ranges::max_element(parts, {}, &UntestedPart::urgency);
  return fmt::format("to test {}{} {}", first.subject, first.urgency == 2 ? ":" : ",", first.step);
}

std::string qualifications_labelled(const ReportInput& input, std::string_view label) {
  std::vector<std::string> parts;
  for (const Qualification& one : qualifications(input)) {
    if (one.label == label) parts.push_back(one.text);
  }
  return join(parts, "; ");
}

LabelledLine line_of_gaps(const ReportInput& input, const std::vector<UntestedPart>& parts) {
  std::vector<std::string> gaps = gap_lines_without_properties(input);
  gaps.push_back(untested_text(parts));
  const std::string untested = join_non_empty(gaps, "; "), unchecked = qualifications_labelled(input, "not checked");
  if (untested.empty()) return {"not checked:", unchecked};
  return {"not tested:", untested + (unchecked.empty() ? "" : "; not checked: " + unchecked)};
}

// "holds: serializable, and all weaker; broken: strict-serializable (G-single-realtime), and all stronger"
LabelledLine line_of_levels(const ReportInput& input) {
  const Isolation* const isolation = isolation_of(input);
  if (isolation == nullptr) return {};
  std::string text = levels_text(*isolation, "holds") + ", and all weaker";
  if (const std::string broken = levels_text(*isolation, "broken"); !broken.empty())
    text += "; broken: " + broken + ", and all stronger";
  if (const std::string open = levels_text(*isolation, "undecided"); !open.empty()) text += "; undecided: " + open;
  return {"holds:", text};
}

LabelledLine line_of_costs(const RunRemarks& remarks) {
  const std::string messages = outside(remarks.messages_per_operation, 500),
                    latencies = outside(remarks.stable_latencies, 500);
  if (messages.empty()) return {"stable latencies:", latencies};
  return {"messages per operation:", messages + (latencies.empty() ? "" : "; stable latencies: " + latencies)};
}

LabelledLine line_of_warnings(const RunRemarks& remarks) {
  const std::string warning = outside(remarks.warning, 1000), keys = outside(remarks.keys_of_other_runs, 1000);
  if (warning.empty()) return {"keys of other runs:", keys};
  return {"warning:", warning + (keys.empty() ? "" : "; keys of other runs: " + keys)};
}

LabelledLine line_of_excuses(const History& history) {
  const std::vector<std::string> excuses = excused_failures(history);
  if (excuses.empty()) return {};
  const std::string more = excuses.size() > 1 ? fmt::format("; and {} more", excuses.size() - 1) : "";
  return {"not a finding:", excuses.front() + more};
}

LabelledLine line_of_passed_checks(const std::vector<Property>& checks) {
  const auto passed = static_cast<std::uint64_t>(std::ranges::count(checks, Property::State::held, &Property::state));
  return {"checks:", passed == 0 ? "" : fmt::format("{} passed; --verbose lists them", passed)};
}

}  // namespace

std::string effect_of(const ReportInput& input) {
  const auto row = std::ranges::find(input.properties, "effect", &Property::id);
  if (row != input.properties.end()) return row->count > 0 ? outside(row->evidence, 1000) : "";
  return input.run ? outside(input.run->remarks.effect, 1000) : "";
}

std::vector<LabelledLine> pass_lines(const Conclusion& conclusion) {
  constexpr std::size_t most_lines = 3;
  const ReportInput& input = conclusion.input;
  const RunRemarks remarks = input.run ? input.run->remarks : RunRemarks();
  const std::vector<UntestedPart> parts = untested_parts(conclusion.checks);
  const std::string held = held_faults_text(input), outcomes = outcomes_text(*input.history);
  const bool have_most_failed = 2 * coverage(*input.history).ok < input.history->operation_count();
  std::vector<LabelledLine> lines{line_of_warnings(remarks),
                                  {"input:", qualifications_labelled(input, "input")},
                                  line_of_gaps(input, parts),
                                  {"operations:", have_most_failed ? outcomes : ""},
                                  {"effect:", effect_of(input)},
                                  line_of_costs(remarks),
                                  line_of_levels(input),
                                  {"next:", next_step(parts)},
                                  line_of_excuses(*input.history),
                                  {"system:", input.run ? tested_program(*input.run) : ""},
                                  {"faults held back:", held},
                                  {"exercised:", counters_text(input)},
                                  line_of_passed_checks(conclusion.checks),
                                  {"operations:", have_most_failed ? "" : outcomes}};
  std::erase_if(lines, [](const LabelledLine& line) { return line.text.empty(); });
  lines.resize(std::min(lines.size(), most_lines));
  return lines;
}

}  // namespace faultline::reports
