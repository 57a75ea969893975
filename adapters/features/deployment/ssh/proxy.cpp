#include "proxy.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <thread>

#include <faultline/text.hpp>

#include "adapters/platform/child_start.hpp"
#include "history/base/phrases.hpp"

namespace faultline::live::ssh {
namespace {

bool is_reaped_within(pid_t pid, Duration limit) {
  const auto until = std::chrono::steady_clock::now() + limit;
  while (::waitpid(pid, nullptr, WNOHANG) == 0) {
    if (std::chrono::steady_clock::now() >= until) return false;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  return true;
}

// A banner or a long warning may precede the reason.
std::string closing_lines(std::string errors) {
  constexpr std::ptrdiff_t most_lines = 4;
  std::erase(errors, '\r');
  std::vector<std::string> lines;
  for (const std::string& line : split(errors, '\n')) {
    const std::size_t start = line.find_first_not_of(' ');
    if (start != std::string::npos) lines.push_back(escape_controls(clip(line.substr(start), 300)));
  }
  lines.erase(lines.begin(), lines.end() - std::min(most_lines, std::ssize(lines)));
  return join(lines, " | ");
}

}  // namespace

Result<Descriptor> ProxyProcess::start(const Address& address) {
  FL_ASSERT(pid_ == 0);
  errors_ = Descriptor(::memfd_create("proxy-errors", MFD_CLOEXEC));
  std::array<int, 2> ends{};
  if (!errors_ || ::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
    return proxy_failure(address, errno_text(errno));
  Descriptor socket(ends[0]);
  const Descriptor child_end(ends[1]);
  ::fcntl(socket.get(), F_SETFL, O_NONBLOCK);

  // OpenSSH runs it in the same way.
  const char* login_shell = std::getenv("SHELL");
  const ChildCommand command{.program = login_shell == nullptr || *login_shell == '\0' ? "/bin/sh" : login_shell,
                             .words = {"-c", "exec " + address.proxy_command},
                             .inherits_descriptors = false,
                             .outlives_parent = true,
                             .has_own_group = false,
                             .must_execute = true};
  const auto child = start_child(command, {child_end.get(), child_end.get(), errors_.get()});
  if (!child) return proxy_failure(address, command.program + ": " + child.error().message);
  pid_ = child.value();
  return socket;
}

ProxyProcess::~ProxyProcess() {
  if (pid_ == 0) return;
  ::kill(pid_, SIGTERM);
  if (is_reaped_within(pid_, std::chrono::seconds(1))) return;
  ::kill(pid_, SIGKILL);
  is_reaped_within(pid_, std::chrono::seconds(1));
}

std::string ProxyProcess::errors() const {
  std::array<char, 1 << 13> text{};
  struct stat file{};
  if (::fstat(errors_.get(), &file) != 0) return {};
  const off_t start = std::max<off_t>(0, file.st_size - std::ssize(text));
  const ssize_t size = ::pread(errors_.get(), text.data(), text.size(), start);
  return {text.data(), static_cast<std::size_t>(std::max<ssize_t>(0, size))};
}

Error proxy_failure(const Address& address, const std::string& errors) {
  const std::string name = address.proxy_name.empty() ? "its proxy" : escape_controls(address.proxy_name);
  return Error::environment("cannot connect through " + name + ": " + closing_lines(errors),
                            "check that `ssh` reaches the node in that way");
}

Refusal refusal_in(const std::string& log) {
  const auto has = [&](std::string_view part) { return log.find(part) != std::string::npos; };
  if (has("Host key verification failed")) return Refusal::host_key;
  if (has("Permission denied (") || has("Too many authentication failures")) return Refusal::login;
  return has("Unable to negotiate") ? Refusal::algorithms : Refusal::none;
}

std::optional<Error> proxy_refusal(const Address& address, const std::string& errors) {
  const Refusal refusal = refusal_in(errors);
  if (refusal == Refusal::none) return std::nullopt;
  return Error::bad_input(
      proxy_failure(address, errors).message,
      refusal == Refusal::host_key
          ? "the jump host's key is unknown or has changed; log in to it with `ssh`, and verify the key"
          : "check that `ssh -o BatchMode=yes` can log in to the jump host");
}

}  // namespace faultline::live::ssh
