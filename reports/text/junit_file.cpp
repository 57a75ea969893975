#include "junit_file.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "escapes.hpp"
#include "history/base/phrases.hpp"

namespace faultline::reports {
namespace {

std::string junit_element(const JunitResult& result) {
  if (result.kind == JunitResult::Kind::passed && result.text.empty()) return {};
  constexpr std::array by_kind{"system-out", "failure", "error", "skipped"};
  const char* const name = by_kind.at(std::to_underlying(result.kind));
  std::string element = fmt::format("      <{}", name);
  if (!result.type.empty()) element += fmt::format(" type=\"{}\"", xml(result.type));
  if (result.kind != JunitResult::Kind::passed) element += fmt::format(" message=\"{}\"", xml(result.message));
  if (result.text.empty()) return element + "/>\n";
  element += ">";
  for (const std::string& line : split(result.text, '\n')) element += xml(line) + "\n";
  return element + fmt::format("</{}>\n", name);
}

}  // namespace

std::string junit_file(const std::string& name, const JunitProperties& properties, const std::vector<JunitCase>& cases,
                       double seconds) {
  using enum JunitResult::Kind;
  const auto count = [&cases](JunitResult::Kind kind) {
    return std::ranges::count_if(cases, [kind](const JunitCase& one) { return one.result.kind == kind; });
  };
  const std::string counts = fmt::format(R"(tests="{}" failures="{}" errors="{}" skipped="{}" time="{:.3f}")",
                                         cases.size(), count(failure), count(error), count(skipped), seconds);
  std::string text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
  text += fmt::format("<testsuites name=\"faultline\" {0}>\n  <testsuite name=\"{1}\" {0}>\n", counts, xml(name));
  text += "    <properties>\n";
  for (const auto& [key, value] : properties)
    text += fmt::format("      <property name=\"{}\" value=\"{}\"/>\n", xml(key), xml(value));
  text += "    </properties>\n";
  for (const JunitCase& one : cases) {
    text += fmt::format("    <testcase classname=\"{}\" name=\"{}\" time=\"{:.3f}\">\n{}    </testcase>\n",
                        xml(one.group), xml(one.name), one.seconds, junit_element(one.result));
  }
  return text + "  </testsuite>\n</testsuites>\n";
}

}  // namespace faultline::reports
