// On other processors than x86-64 and arm64 no process is patched, so there never is a ClockFault.
#include <faultline/live/clock.hpp>

namespace faultline::live {

Result<void> clock_faults_work() {
  return Error::environment("clock faults of live processes need x86-64 or arm64",
                            "use clock faults in `faultline sim`");
}
bool has_clock_patch(pid_t) { return false; }
Result<bool> undo_clock_patch(const ClockUndo&) { return false; }

struct ClockFault::Impl {};

Result<ClockFault> ClockFault::attach(pid_t, const Intend&) { return clock_faults_work().error(); }
Result<ClockFault> ClockFault::attach_at_exec(pid_t, const std::function<Result<void>()>&, const Intend&,
                                              const std::vector<ClockChange>&) {
  return clock_faults_work().error();
}
ClockFault::~ClockFault() = default;
ClockFault::ClockFault(ClockFault&&) noexcept = default;
ClockFault& ClockFault::operator=(ClockFault&&) noexcept = default;
Result<void> ClockFault::set(const ClockChange&) { return clock_faults_work(); }
Result<void> ClockFault::restore() { return clock_faults_work(); }
Result<void> ClockFault::reattach(const Intend&) { return clock_faults_work(); }
Result<ClockSkew> ClockFault::read_back() { return clock_faults_work().error(); }
void ClockFault::expire_in(Duration) {}
ClockReads ClockFault::reads() const { return {}; }
Duration ClockFault::settles_in() const { return {}; }
pid_t ClockFault::pid() const { return 0; }
Duration ClockFault::stop_time() const { return {}; }

}  // namespace faultline::live
