#include "quick_build.hpp"

#include <signal.h>
#include <sys/time.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <string>

#include "adapters/platform/spelling.hpp"

namespace faultline::cli {
namespace {

std::atomic<const std::string*> pending_advice = nullptr;

}  // namespace

void advise_optimised_build_when_slow() {
  const char* build = std::getenv("FAULTLINE_LAUNCHED_BUILD");
  if (build == nullptr || std::string_view(build) != "quick") return;
  // Never destroyed, because the timer can expire while the program exits.
  static const std::string* const advice =
      new std::string("faultline: this is the quick build; with `" + called_as() +
                      " --optimised` before the subcommand, the same work is many times faster\n");
  pending_advice = advice;
  struct sigaction action{};
  action.sa_handler = [](int) { advise_optimised_build(); };
  action.sa_flags = SA_RESTART;
  ::sigaction(SIGVTALRM, &action, nullptr);
  const itimerval timer{.it_interval = {}, .it_value = {.tv_sec = 10, .tv_usec = 0}};
  ::setitimer(ITIMER_VIRTUAL, &timer, nullptr);
}

void advise_optimised_build() {
  const std::string* advice = pending_advice.exchange(nullptr);
  if (advice == nullptr) return;
  [[maybe_unused]] const ssize_t written = ::write(STDERR_FILENO, advice->data(), advice->size());
}

}  // namespace faultline::cli
