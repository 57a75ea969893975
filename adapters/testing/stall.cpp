#include "stall.hpp"

#include <algorithm>
#include <csignal>
#include <mutex>
#include <thread>

#include "call_observer.hpp"

namespace faultline::detail {
namespace {

// By default this signal is ignored, and debuggers pass it on without stopping.
constexpr int stall_signal = SIGURG;
// ThreadSanitizer must not learn an order of the calls from these atomics.
constexpr auto unordered = std::memory_order_relaxed;

std::mutex handler_mutex;
unsigned handler_users = 0;
constinit thread_local std::atomic<Stall*> stall_of_thread{nullptr};

template <class Condition>
void spin_until(Condition holds) {
  constexpr std::uint64_t patient_spins = 2'000'000;
  for (std::uint64_t spins = 0; !holds(); ++spins) {
    if (spins > patient_spins) std::this_thread::yield();
  }
}

}  // namespace

Stall::Stall() {
  const std::lock_guard lock(handler_mutex);
  struct sigaction action{};
  if (handler_users == 0) {
    if (::sigaction(stall_signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) return;
    action.sa_handler = on_signal;
    action.sa_flags = SA_RESTART;
    if (::sigaction(stall_signal, &action, nullptr) != 0) return;
  }
  ++handler_users;
  has_signal_ = true;
}

Stall::~Stall() {
  const std::lock_guard lock(handler_mutex);
  if (!has_signal_ || --handler_users > 0) return;
  struct sigaction action{};
  if (::sigaction(stall_signal, nullptr, &action) == 0 && action.sa_handler == on_signal)
    std::signal(stall_signal, SIG_DFL);
}

void Stall::on_signal(int) {
  // The others may be waiting for a lock that this thread holds.
  constexpr std::chrono::microseconds longest(20);
  Stall* const stall = stall_of_thread.load(unordered);
  if (stall == nullptr) return;
  const Phase phase = stall->phase_.load(unordered);
  stall->hit_.store(phase, unordered);
  if (phase != Phase::calling) return;
  stall->phase_.store(Phase::stalled, unordered);
  for (const auto end = Clock::now() + longest; stall->running_.load(unordered) > 0 && Clock::now() < end;) continue;
}

void Stall::on_call(bool begins) {
  Stall& stall = *stall_of_thread.load(unordered);
  if (!begins) {
    if (stall.phase_.load(unordered) == Phase::absent) return;
    stall.phase_.store(Phase::finished, unordered);
    call_observer = nullptr;
    return;
  }
  if (stall.calls_before_-- != 0) return;
  stall.phase_.store(Phase::waiting, std::memory_order_release);
  spin_until([&] { return stall.is_sent_.load(unordered) || stall.is_stopped_->load(unordered); });
  for (const auto start = Clock::now() + stall.latency_; Clock::now() < start;) continue;
  stall.phase_.store(Phase::calling, unordered);
}

void Stall::prepare(unsigned others, std::size_t calls, Rng& rng) {
  constexpr Clock::duration least = std::chrono::nanoseconds(500), most = std::chrono::microseconds(100);
  if (is_sent_.load(unordered)) {
    // After a hit the delay wanders, so that the signal reaches every part of a long call.
    const Phase hit = hit_.load(unordered);
    const bool was_early = hit == Phase::calling ? rng.chance(0.5) : hit == Phase::waiting;
    latency_ = std::clamp(was_early ? latency_ - latency_ / 128 : latency_ + latency_ / 128, least, most);
  }
  calls_before_ = rng.below(std::max<std::size_t>(calls, 1));
  phase_.store(Phase::absent, unordered);
  hit_.store(Phase::absent, unordered);
  is_sent_.store(false, unordered);
  running_.store(others, unordered);
}

void Stall::suffer(const std::atomic<bool>& is_stopped, const std::function<void()>& calls) {
  stall_of_thread.store(this, unordered);
  thread_.store(::pthread_self(), unordered);
  is_stopped_ = &is_stopped;
  call_observer = on_call;
  calls();
  call_observer = nullptr;
  stall_of_thread.store(nullptr, unordered);
  phase_.store(Phase::finished, unordered);
}

void Stall::outrun(bool sends, const std::atomic<bool>& is_stopped, const std::function<void()>& calls) {
  if (sends) {
    spin_until([&] { return phase_.load(std::memory_order_acquire) != Phase::absent || is_stopped.load(unordered); });
    if (phase_.load(unordered) == Phase::waiting && !is_stopped.load(unordered)) {
      is_sent_.store(true, unordered);
      ::pthread_kill(thread_.load(unordered), stall_signal);
    }
  }
  spin_until([&] {
    return phase_.load(unordered) >= Phase::stalled || hit_.load(unordered) != Phase::absent ||
           is_stopped.load(unordered);
  });
  calls();
  running_.fetch_sub(1, unordered);
}

}  // namespace faultline::detail
