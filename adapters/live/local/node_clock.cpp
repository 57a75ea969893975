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
    patch_relatives();
  }
  return set_everywhere(change);
}

// A process may end or execute another program while it is being patched, so each gets a second attempt.
void NodeClock::patch_relatives() {
  unreached_.clear();
  for (const pid_t pid : family_of(daemon_)) {
    bool is_done = pid == fault_->pid();
    std::string reason;
    for (int attempt = 0; attempt < 2 && !is_done; ++attempt) {
      std::optional<Leftovers::Id> intent;
      auto attached = ClockFault::attach(pid, [&](const ClockUndo& undo) -> Result<void> {
        auto noted = leftovers_->intend_clock(undo, name_);
        if (noted) intent = noted.value();
        return noted ? Result<void>() : noted.error();
      });
      is_done = attached.ok();
      if (!is_done) reason = attached.error().message;
      if (is_done) relatives_.push_back({std::move(attached).value(), *intent});
      if (!is_done && intent) leftovers_->healed(*intent);
    }
    const auto stat = is_done ? std::nullopt : read_stat(pid);
    if (stat && stat->state != 'Z' && stat->state != 'X') unreached_.push_back(reason);
  }
}

// A process that keeps its patch reads true clocks all the same, because ClockFault::restore() publishes those first. Its
// entry stays in the journal, so the cleanup of the run tries again.
void NodeClock::release_relatives() {
  for (Relative& relative : relatives_) {
    if (relative.fault.restore() || !read_stat(relative.fault.pid())) leftovers_->healed(relative.intent);
  }
  relatives_.clear();
}

Result<void> NodeClock::set_everywhere(const ClockChange& change) {
  for (Relative& relative : relatives_) {
    if (auto set = relative.fault.set(change); !set) return set;
  }
  return fault_->set(change);
}

Duration NodeClock::settles_in() const {
  Duration longest = fault_->settles_in();
  for (const Relative& relative : relatives_) longest = std::max(longest, relative.fault.settles_in());
  return longest;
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
  ClockReads reads = fault_->reads();
  for (const Relative& relative : relatives_) {
    reads.wall += relative.fault.reads().wall;
    reads.mono += relative.fault.reads().mono;
  }
  return (group == ClockGroup::mono ? 0 : reads.wall) + (group == ClockGroup::wall ? 0 : reads.mono);
}

Result<void> NodeClock::reset() {
  return set_everywhere({.group = ClockGroup::both, .kind = ClockChange::Kind::reset});
}

Result<void> NodeClock::restore() {
  if (!patched_) return {};
  release_relatives();
  if (auto restored = fault_->restore(); !restored) return restored;
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
  return {};
}

void NodeClock::forget() {
  release_relatives();
  fault_.reset();
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
}

}  // namespace faultline::live
