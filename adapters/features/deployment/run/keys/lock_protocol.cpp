#include "lock_protocol.hpp"

#include <utility>

namespace faultline::runner {

std::optional<std::int64_t> LockProtocol::after_read(Span read, std::optional<std::int64_t> seen) {
  // While the cluster does not serve, a living holder cannot renew the key either.
  if (seen != last_seen_) unchanged_since_ = read.answered;
  if (!seen) return std::nullopt;
  const std::int64_t former = std::exchange(last_seen_, *seen);
  last_read_sent_ = read.sent;

  const bool is_foreign = *seen != 0 && !is_own(*seen);
  const bool has_changed = former != 0 && former != *seen;
  if (is_foreign && (was_taken_ || has_changed)) {
    has_met_other_ = true;
    held_until_ = Instant::min();
  }
  // An earlier value of this run would be a late write, which may have replaced that of another.
  const bool is_claim_intact = claim_ && claim_->value == *seen;
  if (is_claim_intact && read.sent < claim_->acknowledged + options_.claim) return std::nullopt;
  claim_.reset();
  if (is_claim_intact || (is_own(*seen) && read.answered < held_until_)) {
    was_taken_ = true;
    held_until_ = read.sent + options_.claim;
  }
  if (!may_write(read, *seen)) return std::nullopt;
  ++writes_;
  return last_value();
}

bool LockProtocol::may_write(Span read, std::int64_t seen) const {
  // A holder also replaces another's value, since its last strike may still be in force. The other run then stops too.
  if (was_taken_ && read.answered < unexpired_until_) return true;
  if (read.answered - read.sent >= options_.claim) return false;
  if (was_taken_) return seen == 0 || is_own(seen);
  // Even a value of this run has to expire: as a late write, it may have replaced that of a holder.
  return !has_met_other_ && (seen == 0 || read.sent - unchanged_since_ >= options_.expiry);
}

void LockProtocol::after_write(Span write) {
  unexpired_until_ = write.sent + options_.expiry / 2;
  if (has_met_other_) return;
  if (write.answered < held_until_) {
    held_until_ = write.sent + options_.claim;
  } else if (write.answered - last_read_sent_ < options_.claim) {
    claim_ = Claim{last_value(), write.answered};
  }
}

}  // namespace faultline::runner
