#include "status.hpp"

#include <fmt/format.h>

#include <charconv>

#include <faultline/formats.hpp>
#include <faultline/live/status_probe.hpp>
#include <faultline/text.hpp>

#include "history/base/sha256.hpp"
#include "protocol.hpp"

namespace faultline::systems {
namespace {

// Two nodes may list the same members in different orders.
std::string sorted_if_list(const std::string& text) {
  const auto json = text.starts_with('[') ? parse_json(text) : Result<Value>(Value());
  if (!json || !json.value().is_list()) return text;
  std::vector<Value> items(json.value().as_list().begin(), json.value().as_list().end());
  std::sort(items.begin(), items.end());
  return to_json(Value::list(std::move(items)));
}

}  // namespace

Result<NodeStatus> status_in(std::string_view answer, const StatusDescription& fields) {
  constexpr std::size_t longest = 200;
  std::optional<Error> problem;
  const auto complain = [&](const std::string& what) {
    if (!problem) problem = Error::environment(fmt::format("{} in {}", what, escape_controls(clip(answer, longest))));
  };
  const auto json = parse_json(answer);
  if (!json) complain("no JSON");
  const auto text = [&](const std::string& pointer) -> std::string {
    const auto value = json && !pointer.empty() ? pointed_at(json.value(), pointer) : Value();
    if (!value) complain("no " + pointer);
    if (!value || value->is_null()) return {};
    return value->is_string() ? std::string(value->as_text()) : to_json(*value);
  };
  const auto number = [&](const std::string& pointer) -> std::optional<std::int64_t> {
    const std::string digits = text(pointer);
    if (digits.empty()) return std::nullopt;
    std::int64_t value = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
    if (error != std::errc() || end != digits.data() + digits.size()) complain("no whole number at " + pointer);
    return value;
  };
  NodeStatus status{.role = live::normal_role(clip(text(fields.role), longest), fields.leader),
                    .term = number(fields.term),
                    .commit = number(fields.commit),
                    .applied = number(fields.applied),
                    .digest = text(fields.digest)};
  status.members = sorted_if_list(text(fields.members));
  if (status.members.size() > 10 * longest) status.members = hexadecimal(sha256(status.members));
  if (status.role == "false") status.role = "not leader";
  if (status.digest.size() > longest) status.digest = hexadecimal(sha256(status.digest));
  if (problem) return *problem;
  return status;
}

}  // namespace faultline::systems
