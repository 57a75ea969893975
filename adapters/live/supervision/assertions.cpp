#include "assertions.hpp"

#include <fmt/format.h>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

namespace faultline::live {

std::optional<SystemEvent> assertion_in(std::string_view line, const std::string& node) {
  if (line.find(R"("antithesis_assert")") == std::string_view::npos) return std::nullopt;
  const auto json = parse_json(line.substr(std::min(line.find('{'), line.size())));
  if (!json) return std::nullopt;
  const Value& assertion = json.value().get("antithesis_assert");
  const Value &id = assertion.get("id"), &type = assertion.get("assert_type");
  if (!id.is_string()) return std::nullopt;
  const auto is_set = [&assertion](std::string_view flag) { return assertion.get(flag) == Value(true); };
  SystemEvent event{.kind = SystemEvent::Kind::asserted, .nodes = {node}, .what = clip(id.as_text(), 200)};
  const bool is_reachability = type == Value("reachability");
  if (type == Value("sometimes") || (is_reachability && is_set("must_hit"))) {
    const bool is_reached = is_set("hit") && (is_reachability || is_set("condition"));
    event.kind = is_reached ? SystemEvent::Kind::reached : SystemEvent::Kind::declared;
    return event;
  }
  // A line without `hit` only declares the assertion.
  if (!is_set("hit") || !(is_reachability || (type == Value("always") && !is_set("condition")))) return std::nullopt;
  event.line = fmt::format(R"({} {} "{}")", node,
                           is_reachability ? "reached the unreachable code" : "failed its assertion", event.what);
  for (const char* field : {"location", "details"}) {
    if (!assertion.get(field).is_null())
      event.log.push_back(clip(fmt::format("{}: {}", field, to_json(assertion.get(field))), 500));
  }
  return event;
}

}  // namespace faultline::live
