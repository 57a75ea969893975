#include "check_summary.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "property_list.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct CheckLine {
  std::string_view mark;
  std::string claim;  // empty: the line is about a part of a check
  std::string text;
};

bool is_said_in(std::string_view sentence, std::string_view line) {
  if (line.starts_with(not_tested_label)) line.remove_prefix(not_tested_label.size());
  return sentence.find(without_full_stop(std::string(line))) != std::string_view::npos;
}

std::vector<CheckLine> lines_of_check(const Property& property, std::string_view sentence) {
  std::vector<std::string> details = property_details(property);
  const bool has_passed = property.state() == Property::State::held;
  // The first line is the evidence.
  if (property.count > 0 && property.doubt.empty() && !details.empty()) details.erase(details.begin());
  std::erase_if(details, [&](const std::string& line) { return is_said_in(sentence, line); });
  std::vector<CheckLine> lines;
  for (std::string& text : details) {
    const bool names_claim = lines.empty() && !has_passed && property.count == 0;
    const bool decides = lines.empty() && property.makes_unknown();
    lines.push_back({decides ? "?" : "–", names_claim ? outside(property.claim) : "", std::move(text)});
  }
  return lines;
}

std::string count_of_checks(const std::vector<Property>& properties, bool has_finding) {
  const auto count = [&](Property::State state) {
    return static_cast<std::uint64_t>(std::ranges::count(properties, state, &Property::state));
  };
  const std::uint64_t passed = count(Property::State::held), untested = count(Property::State::not_tested);
  if (passed == 0) return {};
  std::string text = counted(passed, has_finding ? "other check" : "check") + " passed";
  if (has_finding && untested > 0) text += fmt::format(", and {} not tested", counted(untested, "was", "were"));
  return "  ✓ " + text + "; --verbose lists them\n";
}

}  // namespace

std::string checks_for_terminal(const std::vector<Property>& properties, std::string_view sentence) {
  const bool has_finding = std::ranges::count(properties, Property::State::broken, &Property::state) > 0;
  std::vector<CheckLine> lines;
  for (const Property& property : properties) {
    if (!has_finding) {
      std::ranges::move(lines_of_check(property, sentence), std::back_inserter(lines));
      continue;
    }
    for (const std::string& excuse : property.excused) lines.push_back({"–", "", std::string(excused_label) + excuse});
  }
  std::size_t widest = 0;
  for (const CheckLine& line : lines) widest = std::max(widest, columns(line.claim));
  std::string text;
  for (const CheckLine& line : lines) {
    const std::string claim = line.claim.empty() ? "" : fmt::format("{:<{}}  ", line.claim, widest);
    text += fmt::format("  {} {}{}\n", line.mark, claim, line.text);
  }
  return text + count_of_checks(properties, has_finding);
}

std::string checks_for_markdown(const std::vector<Property>& properties) {
  std::vector<Property> notable, passed;
  for (const Property& property : properties) {
    const bool has_only_evidence = property.state() == Property::State::held && property_details(property).size() < 2;
    (has_only_evidence ? passed : notable).push_back(property);
  }
  if (passed.empty()) return properties_for_markdown(notable);
  return fmt::format("{}<details><summary>{} passed</summary>\n\n{}</details>\n\n", properties_for_markdown(notable),
                     counted(passed.size(), notable.empty() ? "check" : "other check"),
                     properties_for_markdown(passed));
}

}  // namespace faultline::reports
