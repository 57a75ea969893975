#include "strike_lock.hpp"

#include <fmt/format.h>

#include <ctime>

#include <faultline/text.hpp>

#include "adapters/live/repeating.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {
namespace {

// The ids of leases are shared with the cluster's other users, who may have chosen small numbers.
constexpr std::int64_t first_lock_lease = 0x464c'0000'0000'0000;

}  // namespace

Instant time_since_boot() {
  timespec time{};
  clock_gettime(CLOCK_BOOTTIME, &time);
  return Instant(std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec));
}

StrikeLock::StrikeLock(Options options)
    : options_(std::move(options)),
      owner_(1 + static_cast<std::int64_t>(random_seed() % LockProtocol::most_owners)),
      lease_{.id = first_lock_lease + owner_, .ttl = options_.expiry},
      protocol_({.owner = owner_, .claim = options_.claim, .expiry = options_.expiry}),
      thread_([this](const std::stop_token& stop) {
        const Result<void> taken = take(stop);
        taken_.set_value(taken);
        // A round that fails shows in is_held().
        while (taken && live::rest(options_.renewal, stop)) (void)play_round().ok();
        release();
        client_.reset();
      }) {}

std::optional<Result<void>> StrikeLock::outcome(Duration limit) const {
  if (outcome_.wait_for(limit) != std::future_status::ready) return std::nullopt;
  return outcome_.get();
}

bool StrikeLock::is_held() const {
  const Instant until = held_until_;
  return options_.now() < until;
}

live::KeyClient& StrikeLock::client() {
  if (!client_) client_ = options_.open(node_);
  return *client_;
}

void StrikeLock::turn_to_next_node() {
  client_.reset();
  node_ = (node_ + 1) % options_.nodes;
}

Result<bool> StrikeLock::write(std::int64_t value) {
  if (live::LeasedKeys* leased = leased_keys()) return leased->put_if_unchanged(options_.key, value, lease_);
  const auto written = client().put(options_.key, value);
  if (!written) return written.error();
  return true;
}

Result<void> StrikeLock::play_round() {
  const Instant asked = options_.now();
  const auto seen = client().get(options_.key);
  const Instant answered = options_.now();
  const auto value = protocol_.after_read({asked, answered}, seen ? std::optional(seen.value()) : std::nullopt);
  held_until_ = protocol_.held_until();
  is_lost_ = protocol_.was_taken() && protocol_.has_met_other();
  const Result<bool> written = value ? write(*value) : Result<bool>(false);
  if (!seen || !written) {
    turn_to_next_node();
    return seen ? written.error() : seen.error();
  }
  if (written.value()) protocol_.after_write({answered, options_.now()});
  held_until_ = protocol_.held_until();
  return {};
}

Result<void> StrikeLock::take(const std::stop_token& stop) {
  Error problem =
      Error::environment("no value that this run wrote was found in place " + to_text(options_.claim) + " later");
  for (const Stopwatch watch; watch.elapsed() < 3 * options_.expiry && !stop.stop_requested();
       live::rest(options_.renewal, stop)) {
    if (const auto played = play_round(); !played) problem = played.error();
    if (protocol_.was_taken()) return {};
    if (protocol_.has_met_other()) {
      return Error::environment(
          fmt::format("another run of faultline is striking this cluster and holds the key {}, so nothing was struck",
                      options_.key),
          "repeat this run when that one has ended");
    }
    if (!problem.remedy.empty()) break;
  }
  return Error::environment(
      fmt::format("nothing was struck, because the key {}, which keeps other runs out, could not be taken: {}",
                  options_.key, escape_controls(problem.message)),
      problem.remedy.empty() ? "check that the cluster serves writes, and that this user may write that key"
                             : problem.remedy);
}

Result<void> StrikeLock::remove_own_key() {
  if (live::LeasedKeys* leased = leased_keys()) return leased->revoke(lease_);
  // The value of a run that never had the lock may have replaced that of the holder.
  if (!protocol_.was_taken()) return {};
  const auto seen = client().get(options_.key);
  if (!seen) return seen.error();
  return protocol_.is_own(seen.value()) ? client().remove(options_.key) : Result<void>();
}

// A key that cannot be removed expires.
void StrikeLock::release() {
  held_until_ = Instant::min();
  for (std::size_t attempt = 0; protocol_.has_written() && attempt <= options_.nodes; ++attempt) {
    if (const auto removed = remove_own_key(); removed || !removed.error().remedy.empty()) return;
    turn_to_next_node();
  }
}

}  // namespace faultline::runner
