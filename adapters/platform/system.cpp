#include "system.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <ctime>
#include <fstream>
#include <random>
#include <thread>

#include "control_groups.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/write_bytes.hpp"
#include "memory_left.hpp"
#include "version.hpp"

namespace faultline::inline platform {

namespace {

std::string formatted_utc(const char* format, std::time_t time) {
  std::tm parts{};
  gmtime_r(&time, &parts);
  std::array<char, 64> buffer{};
  std::strftime(buffer.data(), buffer.size(), format, &parts);
  return buffer.data();
}

std::atomic<int> interrupt_count{0};
std::array<char, 4096> last_words{};
std::atomic<std::size_t> last_words_size{0};

extern "C" void on_interrupt(int) {
  constexpr int leave_at_once = 3;
  if (interrupt_count.fetch_add(1) + 1 < leave_at_once) return;
  const std::size_t size = last_words_size.load();
  [[maybe_unused]] const auto written = ::write(STDERR_FILENO, last_words.data(), size);
  ::_exit(130);
}

// A closing terminal and its shell each send SIGHUP, which must not count as a second Ctrl-C.
extern "C" void on_hang_up(int) {
  int no_interrupt = 0;
  interrupt_count.compare_exchange_strong(no_interrupt, 1);
}

}  // namespace

std::string utc_text(std::int64_t seconds) { return formatted_utc("%Y-%m-%d %H:%M:%S UTC", seconds); }
std::string utc_text() { return utc_text(std::time(nullptr)); }
std::string utc_compact() { return formatted_utc("%Y%m%dT%H%M%SZ", std::time(nullptr)); }

std::uint64_t peak_rss_bytes() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
#if defined(__APPLE__)
  return static_cast<std::uint64_t>(usage.ru_maxrss);
#else
  return static_cast<std::uint64_t>(usage.ru_maxrss) * 1024;
#endif
}

// Asked thousands of times while a long history is read. The file holds "total resident ...", in pages.
std::uint64_t rss_now() {
  char text[128];
  const int file = ::open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
  if (file < 0) return peak_rss_bytes();
  const ssize_t size = ::read(file, text, sizeof text);
  ::close(file);
  std::string_view second(text, size < 0 ? 0 : static_cast<std::size_t>(size));
  second.remove_prefix(std::min(second.find(' '), second.size() - 1) + 1);
  return leading_number<std::uint64_t>(second).value_or(0) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::uint64_t default_memory_limit() {
  constexpr std::uint64_t usual = 4ULL << 30;  // where nobody tells
  const std::uint64_t left = memory_left();
  return (left == UINT64_MAX ? usual : left) / 2;
}

unsigned core_count() {
  static const unsigned count = [] {
    unsigned cores = std::thread::hardware_concurrency();
#ifdef __linux__
    if (cpu_set_t allowed; ::sched_getaffinity(0, sizeof allowed, &allowed) == 0)
      cores = static_cast<unsigned>(CPU_COUNT(&allowed));
#endif
    return std::max(1U, std::min(cores, cores_by_quota()));
  }();
  return count;
}

std::uint64_t random_seed() {
  std::random_device device;
  return device();  // 32 bits: short enough to type
}

std::map<std::string, std::string> tool_versions() {
  return {{"version", FAULTLINE_VERSION}, {"commit", FAULTLINE_COMMIT}, {"compiler", FAULTLINE_COMPILER}};
}

bool is_stream(const std::filesystem::path& path) {
  std::error_code ignored;
  const std::filesystem::path directory = path.parent_path();
  const bool is_in_dev = directory == "/dev" || directory == "/dev/fd" || directory == "/proc/self/fd";
  return std::filesystem::is_other(path, ignored) || (is_in_dev && std::filesystem::exists(path, ignored));
}

Result<void> write_file(const std::filesystem::path& path, const std::function<void(const Sink&)>& produce) {
  const bool in_place = is_stream(path);
  const std::string temporary = in_place ? path.string() : fmt::format("{}.{:x}.part", path.string(), random_seed());
  const auto failed = [&](const char* what) {
    const Error error = Error::environment(fmt::format("{}: cannot {}: {}", path.string(), what, std::strerror(errno)),
                                           "check that the directory exists, is writable and has free space");
    if (!in_place) ::unlink(temporary.c_str());
    return error;
  };
  const int file = ::open(temporary.c_str(), O_WRONLY | O_CLOEXEC | (in_place ? O_APPEND : O_CREAT | O_EXCL), 0644);
  if (file < 0) return failed("create it");
  int problem = 0;
  produce([&](std::string_view bytes) {
    if (problem == 0) problem = write_bytes(file, bytes);
  });
  if (::close(file) != 0 && problem == 0) problem = errno;
  if (problem != 0) {
    errno = problem;
    return failed("write it");
  }
  if (!in_place && ::rename(temporary.c_str(), path.c_str()) != 0) return failed("put it in place");
  return {};
}

Result<void> write_file(const std::filesystem::path& path, std::string_view bytes) {
  return write_file(path, [bytes](const Sink& sink) { sink(bytes); });
}

void install_signal_handlers() {
  struct sigaction action{};
  action.sa_handler = on_interrupt;
  sigemptyset(&action.sa_mask);
  sigaction(SIGINT, &action, nullptr);
  sigaction(SIGTERM, &action, nullptr);
  struct sigaction inherited{};
  sigaction(SIGHUP, nullptr, &inherited);
  const bool is_under_nohup = inherited.sa_handler == SIG_IGN;
  action.sa_handler = on_hang_up;
  if (!is_under_nohup) sigaction(SIGHUP, &action, nullptr);
  action.sa_handler = SIG_IGN;
  sigaction(SIGPIPE, &action, nullptr);
}

int interrupts() { return interrupt_count.load(); }

void set_leftovers_notice(std::string_view notice) {
  const std::size_t size = std::min(notice.size(), last_words.size());
  last_words_size = 0;
  std::copy_n(notice.begin(), size, last_words.begin());
  last_words_size = size;
}

}  // namespace faultline::inline platform
