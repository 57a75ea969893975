// The one reader of the findings in verdict.json; verdict_json.cpp writes them.
#include <algorithm>

#include <faultline/finding.hpp>
#include <faultline/formats.hpp>

namespace faultline {

std::vector<Finding> read_findings(std::string_view verdict_json) {
  const auto verdict = parse_json(verdict_json);
  if (!verdict) return {};
  std::vector<Finding> found;
  const auto read = [&](std::string_view list, std::string_view class_field) {
    const Value& entries = verdict.value().get(list);
    for (const Value& entry : entries.is_list() ? entries.as_list() : std::span<const Value>()) {
      const auto text = [&entry](std::string_view field) {
        return entry.get(field).is_string() ? std::string(entry.get(field).as_text()) : std::string();
      };
      Finding finding{.detector = text(class_field), .sentence = text("sentence"), .signature = text("signature")};
      const bool is_new = std::ranges::none_of(found, [&](const Finding& earlier) {
        return earlier.detector == finding.detector && earlier.signature == finding.signature;
      });
      if (is_new && !finding.detector.empty()) found.push_back(std::move(finding));
    }
  };
  // `findings` is missing in what earlier versions wrote. The anomalies come first in both.
  read("anomalies", "class");
  verdict.value().get("findings").is_list() ? read("findings", "class") : read("observed", "detector");
  return found;
}

}  // namespace faultline
