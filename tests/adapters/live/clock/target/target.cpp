// clock_target: a process that reads its clocks, and notices if anything happens to it but that they change.
//
//   clock_target BUSY [churn]
//   clock_target read      answers `read`, and exits
//
// BUSY threads read every clock in a loop; each checks that the monotonic ones never step back and that its registers, integer and
// vector, survive. With `churn` another thread starts and joins threads all the time, and a timer signal arrives every millisecond.
// Commands on stdin, one line of answer each:
//   read       wall mono gettimeofday time coarse-wall coarse-mono raw boottime tai, in nanoseconds, each followed by the truth: what the
//              clock says by a raw system call
//   stats      loops=… backward=… corrupt=… signals=… threads=…
//   wait       sleeps 20 ms by poll and answers how long that took by a raw system call, in nanoseconds
//   fork       what a child, forked for it, says to `read`
//   child      the pid of a forked child that answers nothing, but inherits the clocks and lives until this process ends
//   exec       executes itself anew; answers `ready`
//   until HOW CLOCK MS   answers `waiting`, waits until the clock (wall or mono) is MS milliseconds further by an absolute deadline
//              (HOW: cond, sleep, timerfd or timer), and answers how far that clock and the true one have moved, in nanoseconds
//   spawn      what a child that executes this program anew says to `read`
//   sleep      answers `sleeping`, and sleeps for an hour by a relative nanosleep
//   compute HOW   answers `computing`, computes without a system call until SIGUSR1 arrives, and answers `intact` or `corrupt`.
//              With HOW = scalable it uses the SVE registers, if the processor has any
//   unshare    makes a time namespace for its children, in which the monotonic clock is a million seconds ahead
//   quit
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <ctime>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

namespace {

std::atomic<std::uint64_t> loops{0}, backward{0}, corrupt{0}, signals{0}, threads{0};

std::int64_t now(clockid_t clock) {
  timespec t{};
  ::clock_gettime(clock, &t);
  return std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec;
}

std::int64_t raw_now(clockid_t clock = CLOCK_MONOTONIC) {
  timespec t{};
  ::syscall(SYS_clock_gettime, clock, &t);
  return std::int64_t{t.tv_sec} * 1'000'000'000 + t.tv_nsec;
}

std::int64_t wall_by_gettimeofday() {
  timeval t{};
  ::gettimeofday(&t, nullptr);
  return std::int64_t{t.tv_sec} * 1'000'000'000 + std::int64_t{t.tv_usec} * 1000;
}

// Twelve integers and six doubles that live in registers across the clock reads; what comes out is known.
bool registers_survive(std::uint64_t round) {
  std::uint64_t a = round, b = round ^ 0x9e37, c = ~round, d = round * 3;
  double x = static_cast<double>(round & 0xffff), y = 0.5 + x, z = 2 * x;
  for (int i = 0; i < 8; ++i) {
    a = a * 6364136223846793005U + 1442695040888963407U;
    b ^= a >> 17;
    c += b * 31;
    d = (d << 7 | d >> 57) + c;
    x += 1;
    y += x;
    z -= 0.25;
    (void)now(i % 2 == 0 ? CLOCK_MONOTONIC : CLOCK_REALTIME);
  }
  std::uint64_t a2 = round, b2 = round ^ 0x9e37, c2 = ~round, d2 = round * 3;
  double x2 = static_cast<double>(round & 0xffff), y2 = 0.5 + x2, z2 = 2 * x2;
  for (int i = 0; i < 8; ++i) {
    a2 = a2 * 6364136223846793005U + 1442695040888963407U;
    b2 ^= a2 >> 17;
    c2 += b2 * 31;
    d2 = (d2 << 7 | d2 >> 57) + c2;
    x2 += 1;
    y2 += x2;
    z2 -= 0.25;
  }
  return a == a2 && b == b2 && c == c2 && d == d2 && x == x2 && y == y2 && z == z2;
}

void be_busy() {
  std::int64_t last = 0;
  std::int64_t last_raw = 0;
  for (std::uint64_t round = 0;; ++round) {
    const std::int64_t mono = now(CLOCK_MONOTONIC);
    if (mono < last) ++backward;
    last = mono;
    const std::int64_t raw = now(CLOCK_MONOTONIC_RAW);
    if (raw < last_raw) ++backward;
    last_raw = raw;
    (void)wall_by_gettimeofday();
    (void)::time(nullptr);
    if (!registers_survive(round)) ++corrupt;
    ++loops;
  }
}

void churn() {
  for (;;) {
    std::thread([] { ++threads; }).join();
    (void)now(CLOCK_MONOTONIC);
  }
}

void answer_read() {
  const auto print = [](std::int64_t seen, clockid_t clock) { std::printf("%ld %ld ", seen, raw_now(clock)); };
  print(now(CLOCK_REALTIME), CLOCK_REALTIME);
  print(now(CLOCK_MONOTONIC), CLOCK_MONOTONIC);
  print(wall_by_gettimeofday(), CLOCK_REALTIME);
  print(std::int64_t{::time(nullptr)} * 1'000'000'000, CLOCK_REALTIME);
  for (const clockid_t clock :
       {CLOCK_REALTIME_COARSE, CLOCK_MONOTONIC_COARSE, CLOCK_MONOTONIC_RAW, CLOCK_BOOTTIME, CLOCK_TAI})
    print(now(clock), clock);
  std::puts("");
}

void answer_wait() {
  const std::int64_t before = raw_now();
  ::poll(nullptr, 0, 20);
  std::printf("%ld\n", raw_now() - before);
}

void answer_fork() {
  const pid_t pid = ::fork();
  if (pid == 0) {
    answer_read();
    std::fflush(stdout);
    ::_exit(0);
  }
  ::waitpid(pid, nullptr, 0);
}

void answer_child() {
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    for (;;) {
      (void)now(CLOCK_REALTIME);
      ::usleep(1000);
    }
  }
  std::printf("%d\n", pid);
}

void wait_on_condition(clockid_t clock, const timespec& deadline) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  ::pthread_mutex_lock(&mutex);
  while (::pthread_cond_clockwait(&condition, &mutex, clock, &deadline) == 0) continue;
  ::pthread_mutex_unlock(&mutex);
}

void wait_on_timerfd(clockid_t clock, const timespec& deadline) {
  const int timer = ::timerfd_create(clock, 0);
  const itimerspec setting{.it_interval = {}, .it_value = deadline};
  ::timerfd_settime(timer, TFD_TIMER_ABSTIME, &setting, nullptr);
  std::uint64_t expirations = 0;
  (void)!::read(timer, &expirations, sizeof expirations);
  ::close(timer);
}

void wait_on_posix_timer(clockid_t clock, const timespec& deadline) {
  sigset_t alarm;
  ::sigemptyset(&alarm);
  ::sigaddset(&alarm, SIGALRM);
  ::pthread_sigmask(SIG_BLOCK, &alarm, nullptr);
  timer_t timer{};
  ::timer_create(clock, nullptr, &timer);
  const itimerspec setting{.it_interval = {}, .it_value = deadline};
  ::timer_settime(timer, TIMER_ABSTIME, &setting, nullptr);
  while (::sigwaitinfo(&alarm, nullptr) < 0) continue;
  ::timer_delete(timer);
}

void answer_until(const std::string& command) {
  std::istringstream words(command);
  std::string verb, how, name;
  std::int64_t milliseconds = 0;
  words >> verb >> how >> name >> milliseconds;
  const clockid_t clock = name == "wall" ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  const std::int64_t truly_began = raw_now(), began = now(clock), end = began + milliseconds * 1'000'000;
  const timespec deadline{.tv_sec = end / 1'000'000'000, .tv_nsec = end % 1'000'000'000};
  std::puts("waiting");
  std::fflush(stdout);
  if (how == "cond") wait_on_condition(clock, deadline);
  if (how == "sleep") ::clock_nanosleep(clock, TIMER_ABSTIME, &deadline, nullptr);
  if (how == "timerfd") wait_on_timerfd(clock, deadline);
  if (how == "timer") wait_on_posix_timer(clock, deadline);
  std::printf("%ld %ld\n", now(clock) - began, raw_now() - truly_began);
}

void answer_spawn() {
  const pid_t pid = ::fork();
  if (pid == 0) {
    ::execl("/proc/self/exe", "clock_target", "read", static_cast<char*>(nullptr));
    ::_exit(127);
  }
  ::waitpid(pid, nullptr, 0);
}

void answer_sleep() {
  std::puts("sleeping");
  std::fflush(stdout);
  const timespec hour{.tv_sec = 3600, .tv_nsec = 0};
  std::printf("woken %d\n", ::nanosleep(&hour, nullptr));
}

volatile std::sig_atomic_t is_told_to_stop = 0;

bool plain_registers_survive() {
  std::uint64_t rounds = 0, tripled = 0;
  double counted = 0;
  for (; is_told_to_stop == 0; ++rounds) {
    tripled += 3;
    counted += 1;
    asm volatile("" : "+r"(tripled));
  }
  return tripled == 3 * rounds && counted == static_cast<double>(rounds);
}

// Every lane of a vector and of a predicate holds a value throughout.
bool scalable_registers_survive() {
#if defined(__aarch64__)
  if ((::getauxval(AT_HWCAP) & HWCAP_SVE) != 0) {
    std::uint64_t wrong_lanes = 0;
    asm volatile(R"(
      .arch_extension sve
      ptrue p1.b
      dup z1.b, 7
    1:ldr w9, [%1]
      cbz w9, 1b
      ptrue p0.b
      cmpeq p2.b, p1/z, z1.b, 7
      not p2.b, p0/z, p2.b
      cntp %0, p0, p2.b)"
                 : "=r"(wrong_lanes)
                 : "r"(&is_told_to_stop)
                 : "x9", "v1", "cc", "memory");
    return wrong_lanes == 0;
  }
#endif
  return plain_registers_survive();
}

// The handler runs on an alternate stack, as all of Go's do.
void answer_compute(bool is_scalable) {
  static char handler_stack[1 << 17];
  const stack_t alternate{.ss_sp = handler_stack, .ss_flags = 0, .ss_size = sizeof handler_stack};
  ::sigaltstack(&alternate, nullptr);
  struct sigaction action{};
  action.sa_handler = [](int) { is_told_to_stop = 1; };
  action.sa_flags = SA_ONSTACK;
  ::sigaction(SIGUSR1, &action, nullptr);
  is_told_to_stop = 0;
  std::puts("computing");
  std::fflush(stdout);
  const bool survive = is_scalable ? scalable_registers_survive() : plain_registers_survive();
  stack_t afterwards{};
  ::sigaltstack(nullptr, &afterwards);
  std::puts(survive && afterwards.ss_sp == handler_stack ? "intact" : "corrupt");
}

void answer_unshare() {
  constexpr int new_time_namespace = 0x80;  // CLONE_NEWTIME, which older system headers lack
  std::FILE* offsets = ::unshare(new_time_namespace) == 0 ? std::fopen("/proc/self/timens_offsets", "w") : nullptr;
  const bool is_made = offsets != nullptr && std::fputs("monotonic 1000000 0\n", offsets) >= 0;
  std::puts(offsets != nullptr && std::fclose(offsets) == 0 && is_made ? "unshared" : "failed");
}

void answer_stats() {
  std::printf("loops=%lu backward=%lu corrupt=%lu signals=%lu threads=%lu\n", loops.load(), backward.load(),
              corrupt.load(), signals.load(), threads.load());
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 1 && std::strcmp(argv[1], "read") == 0) {
    answer_read();
    return 0;
  }
  const int busy = argc > 1 ? std::atoi(argv[1]) : 0;
  for (int i = 0; i < busy; ++i) std::thread(be_busy).detach();
  if (argc > 2 && std::strcmp(argv[2], "churn") == 0) {
    ::signal(SIGALRM, [](int) { ++signals; });
    const itimerval every{.it_interval = {.tv_sec = 0, .tv_usec = 1000}, .it_value = {.tv_sec = 0, .tv_usec = 1000}};
    ::setitimer(ITIMER_REAL, &every, nullptr);
    std::thread(churn).detach();
  }
  std::puts("ready");
  std::fflush(stdout);
  char line[64];
  while (std::fgets(line, sizeof line, stdin) != nullptr) {
    const std::string command(line, std::strcspn(line, "\n"));
    if (command == "read") answer_read();
    if (command == "stats") answer_stats();
    if (command == "wait") answer_wait();
    if (command == "fork") answer_fork();
    if (command == "child") answer_child();
    if (command == "spawn") answer_spawn();
    if (command.starts_with("until ")) answer_until(command);
    if (command == "unshare") answer_unshare();
    if (command == "sleep") answer_sleep();
    if (command.starts_with("compute ")) answer_compute(command == "compute scalable");
    if (command == "quit") return 0;
    if (command == "exec") ::execv("/proc/self/exe", argv);
    std::fflush(stdout);
  }
  return 0;
}
