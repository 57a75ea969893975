#include "proxy.hpp"

#include <fcntl.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"

namespace faultline::live::ssh {
namespace {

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
  FL_ASSERT(!errors_);
  errors_ = Descriptor(::memfd_create("proxy-errors", MFD_CLOEXEC));
  if (!errors_) return proxy_failure(address, errno_text(errno));
  auto ends = open_socket_pair();
  if (!ends) return proxy_failure(address, ends.error().message);
  auto& [socket, child_end] = ends.value();
  ::fcntl(socket.get(), F_SETFL, O_NONBLOCK);

  // OpenSSH runs it in the same way.
  const char* login_shell = std::getenv("SHELL");
  if (login_shell == nullptr || *login_shell == '\0') login_shell = "/bin/sh";
  auto child = Child::start({.words = {login_shell, "-c", "exec " + address.proxy_command},
                             .input = child_end.get(),
                             .output = child_end.get(),
                             .errors = errors_.get(),
                             .group = ChildCommand::Group::parent,
                             .death_signal = 0});
  if (!child) return proxy_failure(address, child.error().message);
  child_ = std::move(child).value();
  return std::move(socket);
}

ProxyProcess::~ProxyProcess() {
  child_.signal(SIGTERM);
  std::ignore = child_.exits_within(std::chrono::seconds(1));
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
