// How a Supervisor collects the assertions of its nodes: a file for each start, and lines of the log.
#include <faultline/live/daemon.hpp>

#include "assertions.hpp"
#include "history/base/phrases.hpp"
#include "supervisor.hpp"

namespace faultline::live {

// On this machine the file lies beside the data directory, where another user can reach it and no disk fault can.
void Supervisor::direct_assertions(std::size_t node, DaemonSpec& spec) {
  Watched& watched = nodes_[node];
  const NodePlace& place = cluster_.places[node];
  watched.assertions_read = 0;
  const bool can_collect = are_local() || (cluster_.options.fetches_assertions && spec.user.empty());
  if (!can_collect || spec.environment.contains(assertions_variable)) return;
  const std::string name = "assertions-" + std::to_string(watched.starts + 1) + ".json";
  watched.assertions = are_local() ? place.data_directory.parent_path() / ("." + place.name + "-" + name)
                                   : place.log_file.parent_path() / name;
  spec.environment[assertions_variable] = watched.assertions;
  if (spec.user.empty()) return;
  std::ofstream(watched.assertions).close();
  std::error_code ignored;
  std::filesystem::permissions(watched.assertions,
                               std::filesystem::perms::others_read | std::filesystem::perms::others_write,
                               std::filesystem::perm_options::add, ignored);
}

void Supervisor::read_assertions(std::size_t node, bool has_ended) {
  constexpr int most_chunks = 64;
  Watched& watched = nodes_[node];
  if (watched.assertions.empty() || !are_local()) return;
  std::error_code missing;
  // Each process of a node that uses the SDK truncates the file.
  if (std::filesystem::file_size(watched.assertions, missing) < watched.assertions_read) watched.assertions_read = 0;
  for (int chunks = 0; chunks < most_chunks && !missing; ++chunks) {
    const LogChunk chunk = lines_from(watched.assertions, watched.assertions_read, has_ended);
    watched.assertions_read = chunk.end;
    for (const std::string& line : split(chunk.text, '\n')) record_assertion(node, line);
    if (!chunk.has_more) return;
  }
}

void Supervisor::record_assertion(std::size_t node, std::string_view line) {
  constexpr std::size_t most_of_coverage = 2000, most = 3000;
  log_watch_.read_line(cluster_.places[node].name, line);
  auto event = assertion_in(line, cluster_.places[node].name);
  if (!event) return;
  event->time = steady_now();
  if (!event->is_observation()) event->excuse = noted_excuse_of(node);
  const std::lock_guard lock(mutex_);
  if (seen_assertions_.size() < (event->is_observation() ? most_of_coverage : most) &&
      seen_assertions_.emplace(event->kind, event->what, event->excuse).second)
    events_.push_back(std::move(*event));
}

void Supervisor::fetch_assertions() {
  for (std::size_t node = 0; node < nodes_.size() && !are_local(); ++node) {
    if (nodes_[node].assertions.empty()) continue;
    const auto lines = cluster_.machines->run({.name = cluster_.places[node].name,
                                               .command = {"sh", "-c", "cat assertions-*.json 2>/dev/null | sort -u"},
                                               .working_directory = nodes_[node].assertions.parent_path()});
    if (!lines) return blame_harness(lines.error());
    for (const std::string& line : split(lines.value(), '\n')) record_assertion(node, line);
  }
}

}  // namespace faultline::live
