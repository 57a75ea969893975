#include "node_clock.hpp"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "adapters/live/procfs/procfs.hpp"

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
  if (!tracer_ && !fault_) start_tracing();
  if (!tracer_ && !patched_) {
    if (auto patched = patch(); !patched) return patched;
  }
  const bool was_patched = std::exchange(patched_, true);
  if (auto reached = check_server_is_patched(); !reached) {
    if (!was_patched) (void)restore().ok();
    return reached;
  }
  return set_everywhere(change);
}

// Otherwise the clock reads of a wrapper script would count as the effect of the fault. If no process is seen to listen,
// the server may be the one that cannot be looked into.
Result<void> NodeClock::check_server_is_patched() const {
  const std::vector<std::string> reasons = unreached();
  if (reasons.empty()) return {};
  const pid_t server = server_of(daemon_);
  if (!listening_of(server).empty() && has_clock_patch(server)) return {};
  return Error::environment(reasons.back(), is_denied() ? "run as root, in a container with --cap-add SYS_PTRACE" : "");
}

bool NodeClock::is_denied() const { return hidden_in_family_of(daemon_) != 0; }

void NodeClock::start_tracing() {
  const auto stat = read_stat(daemon_);
  why_untraced_ = "faultline did not start its process";
  if (!may_trace_ || !stat || stat->parent != ::getpid()) return;
  auto tracer = ClockTracer::attach(daemon_, [this] { return family_of(daemon_); });
  if (!tracer) why_untraced_ = tracer.error().message;
  if (tracer) tracer_.emplace(std::move(tracer).value());
}

Result<void> NodeClock::patch() {
  const auto journal = [this](const ClockUndo& undo) { return intend(undo); };
  if (fault_) {
    if (auto again = fault_->reattach(journal); !again) return again;
  } else {
    auto attached = ClockFault::attach(server_of(daemon_), journal);
    if (!attached) return attached.error();
    fault_.emplace(std::move(attached).value());
  }
  patch_relatives();
  return {};
}

// A process other than the server, such as the script that started it, has no deadlines unless it reads a clock.
std::string NodeClock::unadjusted_waits() const {
  if (tracer_) return tracer_->unadjusted_waits();
  const auto may_wait = [](const Relative& relative) {
    const ClockReads reads = relative.fault.reads();
    return reads.wall + reads.mono > 0 && !is_go_program(relative.fault.pid());
  };
  const bool are_waits_relative =
      !fault_ || (is_go_program(fault_->pid()) && std::ranges::none_of(relatives_, may_wait));
  return are_waits_relative ? "" : why_untraced_;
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

void NodeClock::expire_in(Duration time) {
  expiry_ = steady_now() + time;
  pass_on_expiry();
}

void NodeClock::pass_on_expiry() {
  if (!expiry_ || !fault_) return;
  const Duration left = *expiry_ - steady_now();
  fault_->expire_in(left);
  for (Relative& relative : relatives_) relative.fault.expire_in(left);
}

Result<void> NodeClock::set_everywhere(const ClockChange& change) {
  if (tracer_) return tracer_->set(change);
  pass_on_expiry();
  for (Relative& relative : relatives_) {
    if (auto set = relative.fault.set(change); !set) return set;
  }
  return fault_->set(change);
}

Duration NodeClock::settles_in() const {
  if (tracer_) return tracer_->settles_in();
  Duration longest = fault_->settles_in();
  for (const Relative& relative : relatives_) longest = std::max(longest, relative.fault.settles_in());
  return longest;
}

Result<void> NodeClock::launch(pid_t pid, const std::function<Result<void>()>& release,
                               const std::vector<ClockChange>& changes) {
  forget();
  daemon_ = pid;
  if (follows_programs()) {
    auto tracer = ClockTracer::before_exec(pid, changes);
    auto released = release();
    if (!tracer) return released;
    tracer_.emplace(std::move(tracer).value());
    if (released) tracer_->await_exec();
    patched_ = true;
    return released;
  }
  why_untraced_ = may_trace_ ? clock_tracing_works().error().message : "faultline did not start its process";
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
  }
  return release_once();
}

std::uint64_t NodeClock::reads(ClockGroup group) const {
  ClockReads reads = tracer_ ? tracer_->reads() : fault_->reads();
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
  if (tracer_) tracer_->set_right();
  if (auto restored = tracer_ ? Result<void>() : fault_->restore(); !restored) return restored;
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
  return {};
}

void NodeClock::forget() {
  release_relatives();
  tracer_.reset();
  fault_.reset();
  patched_ = false;
  if (intent_) leftovers_->healed(*intent_);
  intent_.reset();
}

}  // namespace faultline::live
