#include "sweep.hpp"

#include <poll.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <fcntl.h>
#include <array>
#include <cstdlib>
#include <fstream>

#include "adapters/live/leftovers/mounts.hpp"
#include "disk_service.hpp"
#include "keeper.hpp"
#include "relay.hpp"
#include "service/member.hpp"
#include "settable_clock.hpp"
#include "tenancy.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;

// One question to a keeper; null if it does not answer.
Json ask(int keeper, const Json& request, std::chrono::milliseconds limit) {
  const std::string line = request.dump() + "\n";
  if (::send(keeper, line.data(), line.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(line.size())) return {};
  std::string reply;
  const auto until = std::chrono::steady_clock::now() + limit;
  while (reply.find('\n') == std::string::npos) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - std::chrono::steady_clock::now()).count();
    pollfd waiting{.fd = keeper, .events = POLLIN, .revents = 0};
    if (left <= 0 || ::poll(&waiting, 1, static_cast<int>(left)) <= 0) return {};
    std::array<char, 4096> chunk{};
    const auto n = ::recv(keeper, chunk.data(), chunk.size(), 0);
    if (n <= 0) return {};
    reply.append(chunk.data(), static_cast<std::size_t>(n));
  }
  return Json::parse(reply, nullptr, false);
}

// Guard and sweeps take turns.
Descriptor lock_folder(const fs::path& folder) {
  Descriptor lock(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_EX);
  return lock;
}

// Of a keeper that has ended or was killed: its own report, its journal, the clock it may have set, and the user's service.
HealedLeftovers undo_all(const fs::path& folder) {
  HealedLeftovers report;
  auto& [done, remaining] = report;
  std::ifstream lapsed(folder / lapsed_name);
  for (std::string line; std::getline(lapsed, line);) done.push_back(line);
  const auto clock = SettableClock::restore_from(MachineClock::of_this_machine(), folder / machine_clock_name);
  if (!clock) remaining.push_back(clock.error().to_string());
  if (clock.ok() && clock.value()) done.emplace_back("restored the machine's clock");
  stop_service(folder, report);
  // A copy is not repaired, and the original data may be back in its place.
  if (takes_over(folder)) fs::remove(folder / edits_name);
  if (const auto edits = take_back_edits(folder / edits_name)) {
    done.insert(done.end(), edits.value().begin(), edits.value().end());
    fs::remove(folder / edits_name);
  } else {
    remaining.push_back(edits.error().to_string());
  }
  ::setenv("FAULTLINE_STATE", folder.c_str(), 1);
  if (const auto healed = heal_leftovers()) {
    done.insert(done.end(), healed.value().done.begin(), healed.value().done.end());
    remaining.insert(remaining.end(), healed.value().remaining.begin(), healed.value().remaining.end());
  } else {
    remaining.push_back(healed.error().to_string());
  }
  const auto revived = revive_member(folder);
  if (!revived) remaining.push_back(revived.error().message);
  if (revived && revived.value()) done.emplace_back("started the killed member");
  move_out(folder, report);
  return report;
}

bool is_all_undone(const fs::path& folder, const HealedLeftovers& report) {
  return report.remaining.empty() && data_state(folder) == DataState::original;
}

Json close_folder(const fs::path& folder, const HealedLeftovers& report) {
  if (is_all_undone(folder, report)) (void)remove_tree(folder).ok();
  return with_data_state(report, folder);
}

void heal_dead(const fs::path& folder, Json& found) {
  const Descriptor turn = lock_folder(folder);
  const HealedLeftovers report = undo_all(folder);
  fs::remove(folder / lapsed_name);
  found.update(close_folder(folder, report));
}

// Adds to the note for the next run, and removes the rest of the folder unless something remains to be undone.
void leave_note(const fs::path& folder, const HealedLeftovers& report, std::ios::openmode mode) {
  std::ofstream lapsed(folder / lapsed_name, mode);
  for (const std::string& line : report.done) lapsed << line << '\n' << std::flush;
  if (!is_all_undone(folder, report)) return;
  std::error_code gone;
  for (const auto& entry : fs::directory_iterator(folder, gone)) {
    if (entry.path().filename() != info_name && entry.path().filename() != lapsed_name) (void)remove_tree(entry).ok();
  }
}

}  // namespace

Json sweep_run(const fs::path& folder, bool force) {
  std::ifstream in(folder / info_name);
  Json found = in ? Json::parse(in, nullptr, false) : Json();
  if (!found.is_object() || !found.contains("run") || !found.contains("node")) return {};
  found.update(with_data_state({}, folder));
  constexpr auto status_limit = std::chrono::seconds(15);  // it may be in the middle of a request
  constexpr auto end_limit = std::chrono::seconds(60);
  if (const auto keeper = connect_to_keeper(folder); keeper.ok()) {
    const Json status = ask(keeper.value().get(), {{"do", "status"}}, status_limit);
    if (!force && status.is_object()) {
      found["live"] = true;
      found["age_ms"] = status.value("age_ms", 0);
      return found;
    }
    const Json ended = ask(keeper.value().get(), {{"do", "end"}}, end_limit);
    if (ended.is_object()) {
      found.update(ended);
      return found;
    }
    found["remaining"] = {"its node agent does not answer"};
    return found;
  }
  heal_dead(folder, found);
  return found;
}

std::vector<Json> sweep(const fs::path& state, const std::string& node) {
  std::vector<fs::path> folders;
  std::error_code error;
  for (auto it = fs::directory_iterator(state, error); !error && it != fs::directory_iterator(); it.increment(error)) {
    if (it->is_directory(error)) folders.push_back(it->path());
  }
  std::sort(folders.begin(), folders.end());
  std::vector<Json> all;
  for (const auto& folder : folders) {
    const Json info = Json::parse(std::ifstream(folder / info_name), nullptr, false);
    if (!info.is_object() || info.value("node", "") != node) continue;
    if (Json found = sweep_run(folder, false); !found.is_null()) all.push_back(std::move(found));
  }
  return all;
}

Json restore_run(const fs::path& folder) {
  const Descriptor turn = lock_folder(folder);
  HealedLeftovers report;
  restore_service(folder, report);
  return close_folder(folder, report);
}

void rescue(const fs::path& folder) {
  Descriptor turn = lock_folder(folder);
  if (!fs::exists(folder / lapsed_name)) std::ofstream(folder / lapsed_name) << "its node agent ended\n";
  leave_note(folder, undo_all(folder), std::ios::trunc);
  turn.reset();
  if (!await_blocked_peers(folder)) return;
  turn = lock_folder(folder);
  HealedLeftovers report;
  restore_service(folder, report);
  leave_note(folder, report, std::ios::app);
}

}  // namespace faultline::live::agent
