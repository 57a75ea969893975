// The list of properties on a terminal, in Markdown and in JUnit.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "program_properties.hpp"
#include "property_list.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// "92 of 92 times; slowest 900 ms"
std::string property_evidence(const Property& property) {
  if (property.id == "outage")
    return "longest " + to_text(property.slowest) + (property.evidence.empty() ? "" : "; " + spoken(property.evidence));
  // The other attempts of a timed check have not failed, as "92 of 93" would suggest.
  const bool is_timed = property.id == "failover" || property.id == "recovery";
  const std::uint64_t left_out =
      is_timed && property.attempts > property.count ? property.attempts - property.count : 0;
  std::string text;
  if (!property.unit.empty()) {
    text = counted(std::max(property.count, property.attempts) - left_out, outside(property.unit));
    if (property.attempts > 0 && left_out == 0) text = grouped(property.count) + " of " + text;
  }
  if (!property.evidence.empty()) text += (text.empty() ? "" : " ") + spoken(property.evidence);
  if (property.slowest > Duration())
    text += fmt::format("; slowest {}{}", property.is_slowest_cut_short ? "at least " : "", to_text(property.slowest));
  if (left_out > 0) text += fmt::format("; {} more not counted, because of other faults or load", grouped(left_out));
  return text;
}

std::vector<std::string> property_gaps(std::vector<TestGoal> gaps) {
  constexpr std::size_t most_gaps = 12;
  std::ranges::stable_partition(gaps, &TestGoal::is_missing_fault);
  std::ranges::stable_partition(gaps, &TestGoal::makes_unknown);
  std::vector<std::string> lines;
  for (const TestGoal& gap : std::span(gaps).first(std::min(gaps.size(), most_gaps)))
    lines.push_back(std::string(not_tested_label) + gap_text(gap));
  if (gaps.size() > most_gaps)
    lines.push_back(fmt::format("and {} more, under `tested` in the JSON", gaps.size() - most_gaps));
  return lines;
}

}  // namespace

PropertyMark mark_of(const Property& property) {
  if (property.state() == Property::State::broken) return {"✗", property.is_known ? "unknown" : "bad"};
  if (property.state() == Property::State::held) return {"✓", "good"};
  return property.makes_unknown() ? PropertyMark{"?", "unknown"} : PropertyMark{"–", "untested"};
}

std::vector<std::string> property_details(const Property& property) {
  std::vector<std::string> lines;
  if (!property.findings.empty()) {
    const std::set<std::string> distinct(property.findings.begin(), property.findings.end());
    lines.push_back("finding: " + outside(fmt::to_string(fmt::join(distinct, ", ")), 500));
    const bool has_evidence_against = property.count == 0 && property.unit.empty() && !property.evidence.empty();
    if (has_evidence_against) lines.back() += "; " + spoken(property.evidence);
  } else if (!property.doubt.empty()) {
    // A command that has failed was tested.
    lines.push_back((property.id == "command" ? "" : std::string(not_tested_label)) + spoken(property.doubt));
  } else if (property.count > 0) {
    lines.push_back(property_evidence(property));
  } else if (!property.lack.empty() && property.gaps.empty()) {
    lines.push_back(std::string(not_tested_label) + spoken(property.lack) + remedy_text(property.remedy));
  }
  if (is_of_program(property) && property.state() != Property::State::not_tested)
    lines.back() += fmt::format("; {}", program_basis);
  const bool has_unshown_outage = property.id == "outage" && property.state() != Property::State::held;
  if (has_unshown_outage && property.slowest > Duration() && !lines.empty())
    lines.back() += "; " + property_evidence(property);
  if (property.id == "failover" && property.count == 0 && property.slowest > Duration() && !lines.empty())
    lines.back() += fmt::format("; {}, slowest {}", counted(property.attempts, "failover"), to_text(property.slowest));
  if (property.doubt.empty()) std::ranges::move(property_gaps(property.gaps), std::back_inserter(lines));
  for (const std::string& excuse : property.excused) lines.push_back(std::string(excused_label) + excuse);
  return lines;
}

std::string properties_for_terminal(const std::vector<Property>& properties) {
  std::size_t widest = 0;
  for (const Property& property : properties) widest = std::max(widest, columns(outside(property.claim)));
  const std::string next_line = "\n" + std::string(widest + 6, ' ');
  std::string text;
  for (const Property& property : properties) {
    text += fmt::format("  {} {:<{}}  {}\n", mark_of(property).glyph, outside(property.claim), widest,
                        fmt::join(property_details(property), next_line));
  }
  return text;
}

std::string properties_for_markdown(const std::vector<Property>& properties) {
  if (properties.empty()) return {};
  std::string table = "| | check | evidence |\n|---|---|---|\n";
  for (const Property& property : properties) {
    const std::string details = fmt::to_string(fmt::join(property_details(property), " · "));
    table += fmt::format("| {} | {} | {} |\n", mark_of(property).glyph, prose(outside(property.claim)),
                         prose(cut(details, 2000)));
  }
  return table + "\n";
}

JunitProperties properties_for_junit(const std::vector<Property>& properties) {
  JunitProperties elements;
  for (const Property& property : properties) {
    const char* const held = property.state() == Property::State::held ? "held: " : "";
    const std::string value = fmt::format("{}{}", held, fmt::join(property_details(property), "; "));
    elements.emplace_back(outside(property.claim), value);
  }
  return elements;
}

}  // namespace faultline::reports
