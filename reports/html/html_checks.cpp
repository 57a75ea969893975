#include "html_checks.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "frame.hpp"
#include "properties/property_list.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// Beside a cross, "No node crashes" would read as if that were the failure.
std::string failure_of(const Property& check) {
  if (check.id == "crashes") return "A node crashed or logged a fatal error";
  if (check.id == "durability") return "An acknowledged write was lost";
  if (check.id == "outage") return "An outage was too long";
  return "Not true: " + outside(check.claim);
}

std::string title_of(const Property& check) {
  if (check.is_known) return outside(check.claim) + ", except for known findings";
  return check.state() == Property::State::broken ? failure_of(check) : outside(check.claim);
}

void write_check_rows(HtmlWriter& html, std::span<const Property> checks) {
  if (checks.empty()) return;
  html.open("ul").line_break();
  for (const Property& check : checks) {
    const PropertyMark mark = mark_of(check);
    html.open("li", {{"class", std::string(mark.tone)}}).element("b", {}, check.is_known ? "–" : mark.glyph);
    html.element("span", {}, title_of(check)).open("div");
    for (const std::string& line : property_details(check)) html.value_element("div", {}, line);
    html.close("div").close("li").line_break();
  }
  html.close("ul");
}

std::vector<Property> checks_in_tone(const std::vector<Property>& checks, std::string_view tone) {
  std::vector<Property> chosen = checks;
  std::erase_if(chosen, [tone](const Property& check) { return mark_of(check).tone != tone; });
  return chosen;
}

// A pass with a gap or an excuse must not hide behind a count.
bool has_reservation(const Property& check) { return !check.gaps.empty() || !check.excused.empty(); }

}  // namespace

void write_checks(HtmlWriter& html, const std::vector<Property>& checks) {
  constexpr std::size_t usual_rows = 4;
  if (checks.empty()) return;
  std::vector<Property> shown = checks_in_tone(checks, "bad");
  for (const Property& check : checks_in_tone(checks, "unknown")) shown.push_back(check);
  std::vector<Property> folded;
  const std::vector<Property> passed = checks_in_tone(checks, "good");
  for (const Property& check : passed)
    (shown.size() < usual_rows || has_reservation(check) ? shown : folded).push_back(check);
  const std::vector<Property> untested = checks_in_tone(checks, "untested");

  write_check_rows(html.open("div", {{"class", "checks"}}), shown);
  html.open("div", {{"class", "folds"}});
  write_fold(html, counted(folded.size(), folded.size() < passed.size() ? "more check" : "check") + " passed",
             [&](HtmlWriter& fold) { write_check_rows(fold, folded); });
  write_fold(html, counted(untested.size(), "check") + " not tested",
             [&](HtmlWriter& fold) { write_check_rows(fold, untested); });
  html.close("div").close("div").line_break();
}

}  // namespace faultline::reports
