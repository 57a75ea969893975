#include <faultline/text.hpp>

#include <fmt/format.h>

#include "online_watch.hpp"
#include "parts.hpp"

namespace faultline::runner {
namespace {

class OnlineCheck final : public RunPart {
 public:
  explicit OnlineCheck(LiveRun& run) : run_(run), keeps_going_(run.config.check.keeps_going) {}

  Result<void> begin(RunLoop& /*loop*/) override {
    auto watch = OnlineWatch::start(run_.config.workload.model, {.memory_limit = run_.config.check.memory_limit / 4});
    if (!watch) return watch.error();
    watch_ = std::move(watch).value();
    return {};
  }

  void see(const Event& event, Instant now) override { watch_->record(event, now); }

  Stop should_stop(Stop so_far, Instant now) override {
    watch_->tick(now);
    run_.progress.count_violations(watch_->violations());
    for (; told_ < watch_->violations() && (keeps_going_ || told_ == 0); ++told_) tell(watch_->violation(told_));
    return (told_ == 0 && !run_.has_finding) || keeps_going_ ? so_far : Stop::settle;
  }

  std::vector<Event> conclude(const RunResult& result, Instant /*now*/) override {
    run_.online = watch_->stop();
    if (told_ > 0 && !keeps_going_) run_.online->stopped = result.main_ended;
    return {};
  }

 private:
  void tell(const OnlineFinding& found) const {
    const bool worded = found.key.is_string() || found.key.is_keyword();
    const std::string key = escape_controls(worded ? std::string(found.key.as_text()) : found.key.to_string());
    run_.console.note(fmt::format("finding at {}: no order explains {}events up to line {} ({}); {}",
                                  to_text(found.found.time_since_epoch()),
                                  found.key.is_null() ? "" : "key " + key + "'s ", found.event + 1,
                                  to_text(found.time.time_since_epoch()), keeps_going_ ? "going on" : "stopping"));
  }

  LiveRun& run_;
  const bool keeps_going_;
  std::unique_ptr<OnlineWatch> watch_;
  std::size_t told_ = 0;  // violations
};

}  // namespace

std::unique_ptr<RunPart> check_online(LiveRun& run) { return std::make_unique<OnlineCheck>(run); }

}  // namespace faultline::runner
