#include "timed_child.hpp"

#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>

#include <array>
#include <cerrno>

#include "adapters/platform/read_file.hpp"
#include "history/base/descriptor.hpp"

namespace faultline::campaign {

Result<TimedChild> TimedChild::start(ChildCommand command, const std::filesystem::path& directory, ChildLimit limit) {
  const auto out = open_output_file(directory / "printed.json", O_TRUNC);
  const auto err = out ? open_output_file(directory / "said.txt", O_TRUNC) : out.error();
  if (!err) return err.error();
  // The child inherits the lock, which shows that it is alive even after this process has died.
  ::flock(out.value().get(), LOCK_EX | LOCK_NB);
  command.output = out.value().get();
  command.errors = err.value().get();
  auto child = Child::start(command);
  if (!child) return child.error();
  return TimedChild(std::move(child).value(), directory, limit, command.death_signal == SIGKILL);
}

bool TimedChild::is_writing_to(const std::filesystem::path& directory) {
  const Descriptor output(::open((directory / "printed.json").c_str(), O_RDONLY | O_CLOEXEC));
  return output && ::flock(output.get(), LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
}

std::optional<ChildEnd> TimedChild::poll() {
  const std::array<Duration, 3> patience{Duration(), limit_.patience, limit_.patience * 3 / 2};
  if (warnings_ < patience.size() && elapsed() >= limit_.time + patience[warnings_]) {
    warnings_ = ends_at_once_ ? patience.size() : warnings_ + 1;
    child_.signal(warnings_ == patience.size() ? SIGKILL : SIGTERM);
  }
  return child_.ended();
}

void TimedChild::stop() const { child_.signal(ends_at_once_ ? SIGKILL : SIGTERM); }

std::string TimedChild::printed() const { return read_file(directory_ / "printed.json").value_or(""); }

std::string TimedChild::errors() const { return read_file(directory_ / "said.txt").value_or(""); }

std::uint64_t now_ms() {
  using namespace std::chrono;
  return static_cast<std::uint64_t>(duration_cast<milliseconds>(system_clock::now().time_since_epoch()).count());
}

}  // namespace faultline::campaign
