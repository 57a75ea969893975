#include "strike_lock.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "adapters/live/repeating.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {
namespace {

// A value has the owner and a counter, and fits a 32-bit column.
constexpr std::int64_t lock_owners = 20'000'000, lock_counts = 100;

}  // namespace

StrikeLock::StrikeLock(Options options)
    : options_(std::move(options)),
      owner_(1 + static_cast<std::int64_t>(random_seed() % lock_owners)),
      thread_([this](const std::stop_token& stop) {
        const Result<void> taken = take(stop);
        taken_.set_value(taken);
        if (taken) {
          keep(stop);
          release();
        }
        client_.reset();
      }) {}

std::optional<Result<void>> StrikeLock::outcome(Duration limit) const {
  if (outcome_.wait_for(limit) != std::future_status::ready) return std::nullopt;
  return outcome_.get();
}

bool StrikeLock::is_held() const { return Clock::now() < held_until_.load(); }

bool StrikeLock::is_own(std::int64_t value) const { return value / lock_counts == owner_; }

live::KeyClient& StrikeLock::client() {
  if (!client_) client_ = options_.open(node_);
  return *client_;
}

void StrikeLock::turn_to_next_node() {
  client_.reset();
  node_ = (node_ + 1) % options_.nodes;
}

Result<std::int64_t> StrikeLock::read() {
  auto value = client().get(options_.key);
  if (!value) turn_to_next_node();
  return value;
}

Result<std::int64_t> StrikeLock::write() {
  auto written = client().put(options_.key, owner_ * lock_counts + ++writes_ % lock_counts);
  if (!written) turn_to_next_node();
  return written;
}

Result<void> StrikeLock::take(const std::stop_token& stop) {
  const Error in_use = Error::environment(
      fmt::format("another run of faultline is striking this cluster and holds the key {}, so nothing was struck",
                  options_.key),
      "repeat this run when that one has ended");
  std::string problem = "a read and a write took longer than " + to_text(options_.claim);
  std::int64_t last = 0;
  Stopwatch unchanged;
  for (const Stopwatch watch; watch.elapsed() < 3 * options_.expiry && !stop.stop_requested();
       live::rest(options_.renewal, stop)) {
    const Clock::time_point asked = Clock::now();
    const auto seen = read();
    // While the cluster does not serve, a living holder cannot renew the key either.
    if (!seen || seen.value() != last) unchanged = {};
    if (!seen) {
      problem = seen.error().message;
      continue;
    }
    const std::int64_t former = std::exchange(last, seen.value());
    if (former != 0 && last != 0 && last != former && !is_own(last)) return in_use;
    if (last != 0 && unchanged.elapsed() < options_.expiry) continue;

    const auto written = write();
    if (!written) problem = written.error().message;
    // A late write may have replaced that of a holder, so it has to expire like any other.
    if (!written || Clock::now() - asked >= options_.claim) continue;
    std::this_thread::sleep_for(options_.claim);
    const auto winner = read();
    if (!winner || winner.value() == 0) problem = winner ? "it vanished after its write" : winner.error().message;
    if (!winner || !is_own(winner.value())) continue;
    held_until_ = asked + options_.expiry / 2;
    return {};
  }
  return Error::environment(
      fmt::format("nothing was struck, because the key {}, which keeps other runs out, could not be taken: {}",
                  options_.key, escape_controls(problem)),
      "check that the cluster serves writes, and that this user may write that key");
}

void StrikeLock::keep(const std::stop_token& stop) {
  for (; !stop.stop_requested(); live::rest(options_.renewal, stop)) {
    const Clock::time_point asked = Clock::now();
    if (!is_held()) {
      // After an outage, or a pause of this process, another run may have taken over.
      const auto seen = read();
      if (!seen || (seen.value() != 0 && !is_own(seen.value()))) continue;
    }
    if (write()) held_until_ = asked + options_.expiry / 2;
  }
}

// A key that cannot be removed expires.
void StrikeLock::release() {
  held_until_ = Clock::time_point();
  for (std::size_t attempt = 0; attempt <= options_.nodes; ++attempt) {
    const auto seen = read();
    if (!seen) continue;
    if (!is_own(seen.value()) || client().remove(options_.key)) return;
    turn_to_next_node();
  }
}

}  // namespace faultline::runner
