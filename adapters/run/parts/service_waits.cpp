#include "adapters/live/secrets/masking.hpp"
#include "parts.hpp"
#include "record/run_properties.hpp"

namespace faultline::runner {
namespace {

class ServiceWaits final : public RunPart {
 public:
  explicit ServiceWaits(LiveRun& run) : run_(run) {}

  std::vector<Event> take_notes(Instant now) override {
    service::ServiceWatch& watch = *run_.recovery.watch;
    if (now >= next_view_) {
      next_view_ = now + std::chrono::milliseconds(50);
      show_nodes(watch, run_.target.view_nodes(now), now);
    }
    std::vector<Event> notes;
    std::ranges::transform(watch.take_notes(), std::back_inserter(notes), to_note);
    // The player of episodes stops by itself, and says why.
    run_.has_finding = run_.has_finding || (watch.has_broken() && !run_.config.faults.has_episodes());
    return notes;
  }

  std::vector<Event> conclude(const RunResult& result, Instant now) override {
    std::vector<Event> notes;
    for (SystemEvent& event : run_.recovery.watch->finish(result.history)) {
      if (run_.is_examined && event.is_finding()) add_examined_detail(event, now);
      notes.push_back(to_note(live::mask_event(event)));
    }
    return notes;
  }

 private:
  // The watch reports its failures only after the nodes were examined, so their logs are read once more.
  void add_examined_detail(SystemEvent& event, Instant now) {
    run_.target.examine_stuck_nodes({event}, [] { return interrupts() > 0; });
    for (const SystemEvent& examined : run_.target.take_events(now)) {
      if (examined.kind == event.kind && examined.cause == event.cause) event.detail = examined.detail;
    }
  }

  LiveRun& run_;
  Instant next_view_{};
};

}  // namespace

std::unique_ptr<RunPart> watch_service(LiveRun& run) { return std::make_unique<ServiceWaits>(run); }

}  // namespace faultline::runner
