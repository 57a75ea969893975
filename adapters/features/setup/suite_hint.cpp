#include "suite_hint.hpp"

#include <fmt/format.h>

#include "adapters/platform/spelling.hpp"

namespace faultline::cli {

std::string suite_hint(const systems::Description& system, const std::string& options, bool may_read_messages) {
  const bool has_start_command = !system.node.versions.empty();
  if (system.node.is_leaderless || !has_start_command) return {};
  const bool has_role = system.node.shows_role(), has_term = system.node.shows_term();
  std::string missing = has_role ? "`term`" : "`role`";
  if (!has_role && !has_term) missing += " and `term`";
  const std::string addition =
      may_read_messages || (has_role && has_term) ? "" : "add " + missing + " to [node] status, then ";
  return fmt::format("If it uses Raft, {}test it rule by rule:\n  {} suite {}\n", addition, called_as(), options);
}

}  // namespace faultline::cli
