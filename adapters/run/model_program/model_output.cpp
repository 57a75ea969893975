#include "model_output.hpp"

#include <fmt/format.h>

#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>

#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"

namespace faultline::model {

bool read_into(std::string& text, const Descriptor& from) {
  std::array<char, std::size_t{64} << 10U> chunk;  // NOLINT(cppcoreguidelines-pro-type-member-init): read() fills it.
  const ssize_t count = ::read(from.get(), chunk.data(), chunk.size());
  if (count > 0) text.append(chunk.data(), static_cast<std::size_t>(count));
  return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
}

std::string end_text(const ChildEnd& end) {
  if (end.signal != 0) return fmt::format("was killed by signal {}", end.signal);
  return fmt::format("exited with status {}", end.exit_code);
}

void ErrorLog::close() {
  read();
  errors_.reset();
}

void ErrorLog::read() {
  constexpr std::size_t longest_log = 2000;
  if (errors_ && !read_into(text_, errors_)) errors_.reset();
  if (text_.size() > longest_log) text_.erase(0, text_.size() - longest_log);
}

Error ErrorLog::failure(std::string message, std::string remedy) const {
  for (const std::string& line : split(text_, '\n')) {
    if (!line.empty()) message += "\n  | " + harmless_line(line);
  }
  return Error::environment(std::move(message), std::move(remedy));
}

}  // namespace faultline::model
