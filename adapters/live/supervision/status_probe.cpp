#include <faultline/live/status_probe.hpp>

#include <boost/regex.hpp>

#include <algorithm>

#include "history/base/lower_case.hpp"
#include "history/base/parse_number.hpp"

namespace faultline::live {

std::string normal_role(std::string role, std::string_view leader_role) {
  if (lower_case(role) == lower_case(leader_role)) return "leader";
  return role == "leader" ? "not leader" : role;
}

StatusInLog status_by_pattern(const std::string& pattern, std::string leader_role) {
  return [regex = boost::regex(pattern),
          leader_role = std::move(leader_role)](std::string_view line) -> std::optional<NodeStatus> {
    boost::cmatch found;
    try {
      if (!boost::regex_search(line.data(), line.data() + line.size(), found, regex)) return std::nullopt;
    } catch (const std::runtime_error&) {
      return std::nullopt;  // it backtracks too much on this line
    }
    const auto number = [&found](const char* name) { return leading_number<std::int64_t>(found[name].str()); };
    return NodeStatus{
        .role = normal_role(found["role"].str(), leader_role), .term = number("term"), .commit = number("commit")};
  };
}

}  // namespace faultline::live
