#include "relay.hpp"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <sstream>
#include <thread>

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/write_bytes.hpp"
#include "keeper.hpp"
#include "service/saved_state.hpp"
#include "service/shell_command.hpp"

namespace faultline::live::agent {
namespace {

namespace fs = std::filesystem;

// Relative to the folder, which is entered first: the path of a socket must be short.
sockaddr_un socket_address() {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strncpy(address.sun_path, socket_name, sizeof address.sun_path - 1);
  return address;
}

Error failed(const std::string& what, const fs::path& folder) {
  const int error = errno;
  return Error::environment(
      "cannot " + what + " " + folder.string() + ": " + errno_text(error),
      error == ENOSPC ? "free disk space on the node" : "choose another state directory in the inventory");
}

Result<Descriptor> listen_in(const fs::path& folder) {
  if (::chdir(folder.c_str()) != 0) return failed("enter", folder);
  Descriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_un address = socket_address();
  const mode_t before = ::umask(077);
  const bool bound = listener &&
                     ::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
                     ::listen(listener.get(), 8) == 0;
  ::umask(before);
  if (!bound) return failed("listen in", folder);
  return listener;
}

Result<void> make_folder(const NodeService::Options& options) {
  std::error_code error;
  fs::create_directories(options.folder.parent_path(), error);
  if (::mkdir(options.folder.c_str(), 0700) != 0 || ::mkdir((options.folder / "logs").c_str(), 0700) != 0)
    return failed("create", options.folder);
  const Json info{{"run", options.run_id}, {"node", options.node}};
  const auto saved = save_text(options.folder / info_name, info.dump() + "\n");
  return saved ? sync_directory(options.folder.parent_path()) : saved;
}

// An abstract socket: all users of the host see it, and it goes with the last process that has it, keeper or guard.
Result<Descriptor> lock_host(const NodeService::Options& options) {
  const std::string all = "@faultline-run/", own = all + options.run_id + "/";
  sockaddr_un address{.sun_family = AF_UNIX};
  (own + options.node).copy(address.sun_path + 1, sizeof address.sun_path - 1, 1);
  std::string other;
  // The last keeper has answered, and may not have ended.
  for (int tries = 0; tries < 50; ++tries, std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    Descriptor lock(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    if (::bind(lock.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
      return failed("lock the host for", options.folder);
    std::istringstream words(read_proc("/proc/self/net/unix"));
    while (words >> other && (!other.starts_with(all) || other.starts_with(own))) continue;
    if (!words) return lock;
  }
  return Error::environment("the host is in use by run " + other.substr(all.size(), other.rfind('/') - all.size()),
                            "wait until it has ended");
}

// A shell, so that whoever kills all agents by their name spares it, and has finished before it becomes one. It waits for the end of the pipe that is returned.
Result<Descriptor> start_guard(const fs::path& folder, const Descriptor& lock) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) return failed("make a pipe for", folder);
  Descriptor waited_for(ends[0]), lifeline(ends[1]);
  const pid_t guard = ::fork();
  if (guard != 0) return guard > 0 ? Result<Descriptor>(std::move(lifeline)) : failed("start a guard for", folder);
  ::setsid();
  ::dup2(waited_for.get(), STDIN_FILENO);
  ::dup2(lock.get(), STDOUT_FILENO);  // which no command of the rescue inherits
  ::setenv("RESCUER", fs::read_symlink("/proc/self/exe").c_str(), 1);
  ::setenv("RESCUED", folder.c_str(), 1);
  ::setenv(outside_command, R"(read _; [ -d "$RESCUED" ] && sleep 1 && exec "$RESCUER" rescue --folder "$RESCUED")", 1);
  // A pause cannot end by itself, so the guard must outlive the login, whose processes systemd may kill together.
  ::execl("/bin/sh", "sh", "-c", outside_session, nullptr);
  ::_exit(1);
}

// In the child: never returns.
[[noreturn]] void become_keeper(const NodeService::Options& options, std::chrono::milliseconds time_to_live,
                                Descriptor listener, Descriptor ready, const Descriptor& lock) {
  ::setsid();
  const int nothing = ::open("/dev/null", O_RDWR);
  for (const int stream : {0, 1, 2}) ::dup2(nothing, stream);
  if (nothing > 2) ::close(nothing);
  ::setenv("FAULTLINE_STATE", options.folder.c_str(), 1);
  const auto guard = start_guard(options.folder, lock);
  auto service = guard ? NodeService::open(options) : Result<std::unique_ptr<NodeService>>(guard.error());
  const std::string word = service ? "ok" : service.error().to_string();
  [[maybe_unused]] const auto n = ::write(ready.get(), word.data(), word.size());
  ready.reset();
  if (!service) ::_exit(1);
  Keeper(options.folder, time_to_live, std::move(service).value(), std::move(listener)).run();
  ::_exit(0);
}

bool copy(int from, int to) {
  std::array<char, 1 << 14> chunk{};
  const auto n = ::read(from, chunk.data(), chunk.size());
  if (n < 0 && errno == EINTR) return true;
  return n > 0 && write_bytes(to, {chunk.data(), static_cast<std::size_t>(n)}) == 0;
}

}  // namespace

Result<Descriptor> connect_to_keeper(const fs::path& folder) {
  if (::chdir(folder.c_str()) != 0) return failed("enter", folder);
  Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_un address = socket_address();
  if (!socket || ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return failed("reach the node agent in", folder);
  return socket;
}

Result<void> start_keeper(const NodeService::Options& options, std::chrono::milliseconds time_to_live) {
  const auto lock = lock_host(options);
  if (!lock) return lock.error();
  if (auto made = make_folder(options); !made) return made;
  auto listener = listen_in(options.folder);
  if (!listener) return listener.error();
  int ends[2] = {-1, -1};
  if (::pipe2(ends, O_CLOEXEC) != 0) return failed("make a pipe for", options.folder);
  Descriptor ready(ends[0]);
  Descriptor writer(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return failed("start a node agent for", options.folder);
  if (child == 0) {
    // Forked twice: its parent is then nobody who would have to wait for it.
    if (::fork() != 0) ::_exit(0);
    ready.reset();
    become_keeper(options, time_to_live, std::move(listener).value(), std::move(writer), lock.value());
  }
  ::waitpid(child, nullptr, 0);
  writer.reset();
  std::string word;
  std::array<char, 4096> chunk{};
  for (ssize_t n = 0; (n = ::read(ready.get(), chunk.data(), chunk.size())) > 0;)
    word.append(chunk.data(), static_cast<std::size_t>(n));
  if (word == "ok") return {};
  return Error::environment("cannot start a node agent: " + word);
}

Result<void> serve_in_sidecar(const NodeService::Options& options, std::chrono::milliseconds time_to_live) {
  const auto lock = lock_host(options);
  if (!lock) return lock.error();
  (void)remove_orphaned_rules().ok();  // They drop nothing, and a run without partitions may not remove them.
  if (auto made = make_folder(options); !made) return made;
  ::setenv("FAULTLINE_STATE", options.folder.c_str(), 1);
  auto listener = listen_in(options.folder);
  const auto connection = listener ? connect_to_keeper(options.folder) : listener.error();
  auto service = connection ? NodeService::open(options) : connection.error();
  if (!service) return service.error();
  std::jthread relaying;
  Keeper keeper(options.folder, time_to_live, std::move(service).value(), std::move(listener).value());
  relaying = std::jthread([&] {
    relay(connection.value().get());
    ::raise(SIGTERM);  // The harness cannot come back, so the keeper undoes everything now.
  });
  keeper.run();
  return {};
}

void relay(int keeper) {
  ::signal(SIGPIPE, SIG_IGN);
  for (;;) {
    std::array<pollfd, 2> watched{pollfd{STDIN_FILENO, POLLIN, 0}, pollfd{keeper, POLLIN, 0}};
    if (::poll(watched.data(), watched.size(), -1) < 0 && errno != EINTR) return;
    if (watched[0].revents != 0 && !copy(STDIN_FILENO, keeper)) return;
    if (watched[1].revents != 0 && !copy(keeper, STDOUT_FILENO)) return;
  }
}

}  // namespace faultline::live::agent
