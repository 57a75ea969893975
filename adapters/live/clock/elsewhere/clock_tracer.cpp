// On other processors than x86-64 and arm64 no process is patched, so there never is a ClockTracer.
#include <faultline/live/clock_tracer.hpp>

namespace faultline::live {

Result<void> clock_tracing_works() { return clock_faults_work(); }
bool is_go_program(pid_t) { return false; }

struct ClockTracer::Impl {};

Result<ClockTracer> ClockTracer::attach(pid_t, const ListFamily&) { return clock_faults_work().error(); }
Result<ClockTracer> ClockTracer::before_exec(pid_t, const std::vector<ClockChange>&) {
  return clock_faults_work().error();
}
ClockTracer::~ClockTracer() = default;
ClockTracer::ClockTracer(ClockTracer&&) noexcept = default;
ClockTracer& ClockTracer::operator=(ClockTracer&&) noexcept = default;
void ClockTracer::await_exec() {}
Result<void> ClockTracer::set(const ClockChange&) { return clock_faults_work(); }
void ClockTracer::set_right() {}
Result<ClockSkew> ClockTracer::skew() const { return clock_faults_work().error(); }
ClockReads ClockTracer::reads() const { return {}; }
Duration ClockTracer::settles_in() const { return {}; }
std::vector<std::string> ClockTracer::unreached() const { return {}; }
std::string ClockTracer::unadjusted_waits() const { return {}; }

}  // namespace faultline::live
