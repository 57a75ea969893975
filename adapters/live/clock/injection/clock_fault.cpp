#include <faultline/live/clock.hpp>

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>

#include "patch.hpp"
#include "segments.hpp"
#include "stub.hpp"
#include "table.hpp"

namespace faultline::live {

using namespace clock;

namespace {

constexpr auto tolerance = std::chrono::milliseconds(1);
constexpr std::int64_t second = nanoseconds_per_second;

}  // namespace

struct ClockFault::Impl {
  Site site;
  PagesView pages;
  bool patched = false;
  std::size_t trampolines_lost = 0;  // those that a thread may still need
  Duration stop_time{};

  [[nodiscard]] std::string who() const { return "process " + std::to_string(site.undo.pid); }
  [[nodiscard]] bool is_gone() const {
    return start_time(site.undo.pid) != site.undo.start_time || threads_of(site.undo.pid).empty();
  }
  [[nodiscard]] const Table& table() const { return table_in(*pages); }
  void publish_truth() { publish(*pages, Table{}); }

  // In a tracer thread.
  Result<void> map(Borrowed& thread) {
    auto mapped = map_pages(thread, site);
    if (!mapped) return mapped.error();
    pages = std::move(mapped).value();
    publish_truth();
    return {};
  }
  // In a tracer thread.
  Result<void> patch_running() {
    auto halt = Halt::all_of(site.undo.pid, site.avoid);
    if (!halt) return halt.error();
    auto put = put_in(halt.value().tid(), site.undo);
    stop_time = std::max(stop_time, halt.value().release());
    patched = true;  // perhaps in part
    return put;
  }

  Result<void> probe();
  [[nodiscard]] Result<Duration> judge(Probe probe, const Warp& warp) const;
  Result<void> restore();
};

// In a tracer thread.
Result<void> ClockFault::Impl::probe() {
  if (trampolines_lost == std::size(pages->trampolines))
    return Error::environment(who() + " did not answer in time when its clocks were read", "restart it");
  auto thread = Borrowed::any_of(site.undo.pid);
  if (!thread) return thread.error();
  if (!has_pages(site.undo))
    return Error::environment(who() + " has executed another program since its clocks were skewed",
                              "apply the clock fault again");
  const ThreadState& state = thread.value().state();
  const std::uint64_t resume = site.pages + share_trampoline(*pages, trampolines_lost, state);
  const Registers at_probe =
      moved_to(state.registers, site.pages + offsetof(Pages, code) + stub_offsets().probe, site.pages + sizeof(Pages));
  std::uint64_t* generation = &pages->scratch.generation;
  const std::uint64_t before = *generation;
  const auto ran = thread.value().run(
      with_argument(at_probe, 0, resume), {site.pages, site.pages + offsetof(Pages, parameters)},
      [&] { return __atomic_load_n(generation, __ATOMIC_ACQUIRE) != before; }, std::chrono::seconds(5));
  if (!ran || !ran.value()) ++trampolines_lost;
  if (!ran) return ran.error();
  return thread.value().give_back();
}

// The skew, from the sample that was least disturbed.
Result<Duration> ClockFault::Impl::judge(Probe probe, const Warp& warp) const {
  const auto& samples = pages->scratch.samples[probe];
  const Sample& s = *std::min_element(std::begin(samples), std::end(samples), [](const Sample& a, const Sample& b) {
    return a.after - a.before < b.after - b.before;
  });
  const std::int64_t offset = probe == probe_mono ? site.namespace_offsets.clocks[CLOCK_MONOTONIC] : 0;
  const auto expected = [&](std::int64_t t) { return std::max<std::int64_t>(seen_at(warp, t - offset) + offset, 0); };
  const auto [low, high] = std::minmax({expected(s.before), expected(s.after)});
  const std::int64_t slack = Duration(tolerance).count();
  const std::int64_t least = probe == probe_time ? low / second * second : low;
  if (s.seen > least - slack && s.seen < high + slack) return Duration(s.seen - s.before - (s.after - s.before) / 2);
  constexpr std::array names = {"clock_gettime(CLOCK_REALTIME)", "clock_gettime(CLOCK_MONOTONIC)", "gettimeofday",
                                "time"};
  return Error::environment("in " + who() + " " + names[probe] + " is off by " +
                            to_text(Duration(s.seen < low ? low - s.seen : s.seen - high)) + " from what was set");
}

Result<void> ClockFault::Impl::restore() {
  if (!patched) return {};
  publish_truth();
  if (is_gone()) {
    patched = false;
    return {};
  }
  const auto taken = on_tracer_thread<TakenOut>([&] { return halt_and_take_out(site.undo); });
  if (!taken && !is_gone()) return taken.error();
  stop_time = taken ? taken.value().stopped : Duration();
  patched = false;
  return {};
}

ClockFault::ClockFault(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ClockFault::ClockFault(ClockFault&&) noexcept = default;
ClockFault::~ClockFault() {
  if (impl_) (void)impl_->restore().ok();
}
ClockFault& ClockFault::operator=(ClockFault&& other) noexcept {
  std::swap(impl_, other.impl_);
  return *this;
}

Result<ClockFault> ClockFault::attach(pid_t pid, const Intend& intend) {
  auto site = inspect(pid);
  if (!site) return site.error();
  ClockFault fault(std::make_unique<Impl>());
  fault.impl_->site = std::move(site).value();
  auto mapped = on_tracer_thread<void>([&]() -> Result<void> {
    if (fault.impl_->site.littered) {
      if (auto cleared = clear_tail(fault.impl_->site); !cleared) return cleared;
    }
    auto thread = Borrowed::any_of(pid);
    if (!thread) return thread.error();
    return fault.impl_->map(thread.value());
  });
  if (!mapped) return mapped.error();
  if (auto again = fault.reattach(intend); !again) return again.error();
  return fault;
}

Result<void> ClockFault::reattach(const Intend& intend) {
  FL_ASSERT(impl_);
  if (auto restored = impl_->restore(); !restored) return restored;
  impl_->stop_time = {};
  impl_->publish_truth();
  clear_expiry(*impl_->pages);
  if (auto intended = intend(impl_->site.undo); !intended) return intended;
  // A process that is too busy to come to rest at one moment may do so at the next.
  constexpr int attempts = 3;
  Result<void> patched = clock::denied(pid(), ESRCH);
  for (int attempt = 0; attempt < attempts && !patched && !impl_->is_gone(); ++attempt)
    patched = on_tracer_thread<void>([&] { return impl_->patch_running(); });
  if (patched) {
    const auto read = read_back();
    if (read) return {};
    patched = read.error();
  }
  (void)impl_->restore().ok();
  return patched;
}

Result<ClockFault> ClockFault::attach_at_exec(pid_t pid, const std::function<Result<void>()>& release,
                                              const Intend& intend, const std::vector<ClockChange>& changes) {
  ClockFault fault(std::make_unique<Impl>());
  Impl& impl = *fault.impl_;
  auto done = on_tracer_thread<void>([&]() -> Result<void> {
    auto thread = Borrowed::at_exec(pid, release);
    if (!thread) return thread.error();
    auto site = inspect(pid);
    if (!site) return site.error();
    impl.site = std::move(site).value();
    if (auto mapped = impl.map(thread.value()); !mapped) return mapped;
    if (auto intended = intend(impl.site.undo); !intended) return intended;
    for (const ClockChange& change : changes) {
      if (auto set = fault.set(change); !set) return set;
    }
    impl.patched = true;
    return put_in(thread.value().tid(), impl.site.undo);
  });
  if (!done) return done.error();
  if (auto read = fault.read_back(); !read) return read.error();
  return fault;
}

Result<void> ClockFault::set(const ClockChange& change) {
  FL_ASSERT(impl_ && impl_->pages);
  const std::array pages = {impl_->pages.get()};
  const auto published = publish_change(pages, impl_->table(), change);
  return published ? Result<void>() : published.error();
}

Result<ClockSkew> ClockFault::read_back() {
  FL_ASSERT(impl_ && impl_->patched);
  // A probe during which the skew expires has seen both clocks, and is repeated.
  bool is_expired = false;
  do {
    is_expired = has_expired(*impl_->pages);
    if (auto probed = on_tracer_thread<void>([&] { return impl_->probe(); }); !probed) return probed.error();
  } while (is_expired != has_expired(*impl_->pages));
  const Table table = is_expired ? Table{} : impl_->table();
  for (const Probe probe : {probe_gettimeofday, probe_time}) {
    if (auto judged = impl_->judge(probe, table.clocks[CLOCK_REALTIME]); !judged) return judged.error();
  }
  const auto wall = impl_->judge(probe_wall, table.clocks[CLOCK_REALTIME]);
  if (!wall) return wall.error();
  const auto mono = impl_->judge(probe_mono, table.clocks[CLOCK_MONOTONIC]);
  if (!mono) return mono.error();
  return ClockSkew{.wall = wall.value(), .mono = mono.value()};
}

void ClockFault::expire_in(Duration time) { set_expiry(*impl_->pages, time); }
ClockReads ClockFault::reads() const { return reads_in(*impl_->pages); }
Duration ClockFault::settles_in() const { return time_to_settle(impl_->table()); }
Result<void> ClockFault::restore() { return impl_->restore(); }
pid_t ClockFault::pid() const { return impl_->site.undo.pid; }
Duration ClockFault::stop_time() const { return impl_->stop_time; }

Result<LastingPatch> LastingPatch::of_running(pid_t pid) {
  auto fault = ClockFault::attach(pid, [](const ClockUndo&) { return Result<void>(); });
  if (!fault) return fault.error();
  ClockFault::Impl& impl = *fault.value().impl_;
  impl.patched = false;  // Its destructor then leaves the patch in.
  return LastingPatch{.site = impl.site, .pages = std::move(impl.pages)};
}

Result<void> clock_faults_work() {
  const pid_t harness = ::getpid();
  const pid_t child = ::fork();
  if (child < 0) return Error::environment("cannot start a process to try clock faults on: " + errno_message(errno));
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != harness) ::_exit(0);
    for (;;) ::pause();
  }
  Result<void> outcome;
  {
    auto fault = ClockFault::attach(child, [](const ClockUndo&) { return Result<void>(); });
    if (!fault) outcome = fault.error();
  }
  ::kill(child, SIGKILL);
  while (::waitpid(child, nullptr, 0) < 0 && errno == EINTR) {
  }
  return outcome;
}

Result<bool> undo_clock_patch(const ClockUndo& undo) {
  using namespace clock;
  if (undo.boot_id != boot_id() || start_time(undo.pid) != undo.start_time) return false;
  if (thread_state(undo.pid, undo.pid) == 'Z' && threads_of(undo.pid).size() <= 1) return false;
  const auto taken = on_tracer_thread<TakenOut>([&] { return halt_and_take_out(undo); });
  if (!taken) return taken.error();
  return taken.value().any;
}

}  // namespace faultline::live
