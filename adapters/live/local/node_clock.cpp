#include "node_clock.hpp"

#include <utility>

#include "procfs.hpp"

namespace faultline::live {

Result<void> NodeClock::intend(const ClockUndo& undo) {
  auto intent = leftovers_->intend_clock(undo, name_);
  if (!intent) return intent.error();
  if (intent_) leftovers_->healed(*intent_);
  intent_ = intent.value();
  return {};
}

Result<void> NodeClock::change(pid_t pid, const ClockChange& change) {
  if (std::exchange(daemon_, pid) != pid) forget();
  if (!patched_) {
    const auto journal = [this](const ClockUndo& undo) { return intend(undo); };
    if (fault_) {
      if (auto again = fault_->reattach(journal); !again) return again;
    } else {
      auto attached = ClockFault::attach(server_of(pid), journal);
      if (!attached) return attached.error();
      fault_.emplace(std::move(attached).value());
    }
    patched_ = true;
  }
  return fault_->set(change);
}

Result<void> NodeClock::launch(pid_t pid, const std::function<Result<void>()>& release,
                               const std::vector<ClockChange>& changes) {
  forget();
  daemon_ = pid;
  start_error_.reset();
  std::optional<Result<void>> released;
  const auto release_once = [&] {
    if (!released) released = release();
    return *released;
  };
  auto attached =
      ClockFault::attach_at_exec(pid, release_once, [this](const ClockUndo& undo) { return intend(undo); }, changes);
  if (attached) {
    fault_.emplace(std::move(attached).value());
    patched_ = true;
  } else {
    start_error_ = attached.error();
  }
  return release_once();
}

std::uint64_t NodeClock::reads(ClockGroup group) const {
  const ClockReads reads = fault_->reads();
  return (group == ClockGroup::mono ? 0 : reads.wall) + (group == ClockGroup::wall ? 0 : reads.mono);
}

Result<void> NodeClock::reset() { return fault_->set({.group = ClockGroup::both, .kind = ClockChange::Kind::reset}); }

Result<void> NodeClock::restore() {
  if (!patched_) return {};
  if (auto restored = fault_->restore(); !restored) return restored;
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
  return {};
}

void NodeClock::forget() {
  fault_.reset();
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
}

}  // namespace faultline::live
