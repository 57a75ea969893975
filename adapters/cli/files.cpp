#include "files.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace faultline::cli {

namespace {

constexpr std::string_view field_names[] = {"index", "time",  "type", "process", "f",      "key",
                                            "value", "error", "node", "call",    "return", "result"};

}  // namespace

Result<ReadOptions> read_options(const Settings& settings) {
  ReadOptions options{.format = *parse_format(settings.text("format")), .independent = settings.flag("independent")};
  const std::string order = settings.text("order");
  if (order != "auto") options.order = order == "time" ? LineOrder::time : LineOrder::lines;
  for (const std::string& pair : settings.list("fields")) {
    const std::size_t equals = pair.find('=');
    const std::string field = pair.substr(0, equals);
    const bool known = std::find(std::begin(field_names), std::end(field_names), field) != std::end(field_names);
    if (!known || equals == std::string::npos || equals + 1 == pair.size()) {
      return Error::bad_input(fmt::format("--fields takes FIELD=NAME, found {}", escape_controls(pair)),
                              fmt::format("the fields are {}", fmt::join(field_names, ", ")));
    }
    options.fields.push_back({field, pair.substr(equals + 1)});
  }
  return options;
}

}  // namespace faultline::cli
