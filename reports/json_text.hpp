// The JSON of verdict.json and report.json, whose fields keep the order in which they were added.
#pragma once

#include <nlohmann/json.hpp>

#include <functional>
#include <limits>
#include <string>
#include <string_view>

#include <faultline/value.hpp>

namespace faultline::reports {

struct Coverage;

using Json = nlohmann::ordered_json;

// Indents it, and ends with a newline. Strings may hold any bytes: controls, bidirectional controls and line separators
// become \u escapes, so that the text is harmless on a terminal and reads back unchanged. Bytes that are no UTF-8
// become U+FFFD.
std::string json_text(const Json& json);

// The value as the native history format writes it. An integer beyond 64 bits is rounded.
Json json_of(const Value& value);
Json coverage_json(const Coverage& coverage);
Json text_or_null(std::string_view text);
// Rounds to microseconds. It is 0 if the time is not finite.
double json_seconds(double seconds);

// What `json_of_item` makes of each item, up to `most` of them.
Json json_list(auto&& items, const auto& json_of_item, std::size_t most = std::numeric_limits<std::size_t>::max()) {
  Json list = Json::array();
  for (auto&& item : items) {
    if (list.size() == most) break;
    list.push_back(std::invoke(json_of_item, item));
  }
  return list;
}

}  // namespace faultline::reports
