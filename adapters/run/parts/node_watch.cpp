#include <faultline/live/daemon.hpp>
#include <faultline/raft_invariants.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <csignal>
#include <utility>

#include "adapters/live/secrets/masking.hpp"
#include "history/base/phrases.hpp"
#include "history/finding_classes.hpp"
#include "history/unreadable_reply.hpp"
#include "parts.hpp"

namespace faultline::runner {
namespace {

// A service manager or a CI runner that cancels a job signals all of its processes, and so the nodes too.
bool has_obeyed_interrupt(const SystemEvent& event) {
  const auto ended_by = [&](int signal) {
    return event.what.starts_with(live::end_by_signal(signal)) || event.what == live::end_with_status(128 + signal);
  };
  return interrupts() > 0 && event.kind == SystemEvent::Kind::exited && event.excuse.empty() &&
         (ended_by(SIGTERM) || ended_by(SIGINT) || event.what == live::end_with_status(0));
}

class NodeWatch final : public RunPart {
 public:
  explicit NodeWatch(LiveRun& run) : run_(run) {}

  void see(const Event& event, Instant now) override {
    constexpr std::size_t most_damaged_replies = 100;
    const Value& damage = event.extra.get(damaged_reply_field);
    if (!damage.is_string() || ++damaged_replies_ > most_damaged_replies) return;
    SystemEvent finding{.kind = SystemEvent::Kind::asserted, .time = now, .what = ClassName("damaged-reply")};
    finding.cause = finding.what;
    if (const Value& node = event.extra.get("node"); node.is_string()) finding.nodes.emplace_back(node.as_text());
    finding.line =
        fmt::format("{} answered a {} of process {} with success, but no value can be read from the reply: {}",
                    finding.nodes.empty() ? "A node" : finding.nodes.front(), event.f, event.process, damage.as_text());
    unrecorded_.push_back(std::move(finding));
  }

  std::vector<Event> take_notes(Instant now) override {
    std::vector<Event> notes;
    std::vector<SystemEvent> events = run_.target.take_events(now);
    std::ranges::move(std::exchange(unrecorded_, {}), std::back_inserter(events));
    if (run_.take_other_events) std::ranges::move(run_.take_other_events(now), std::back_inserter(events));
    for (SystemEvent& event : events) {
      if (has_obeyed_interrupt(event)) event.excuse = "the run was being interrupted";
      notes.push_back(to_note(live::mask_event(event)));
      notes.back().time = now;
      const bool breaks_invariant = event.kind == SystemEvent::Kind::status && !invariants_.add(event).empty();
      run_.has_finding = run_.has_finding || event.is_finding() || breaks_invariant;
      if (event.excuse.empty() && event.kind == SystemEvent::Kind::exited)
        run_.console.note(escape_controls(join(event.nodes, ", ") + " ended without being asked to: " + event.what));
    }
    return notes;
  }

  // A daemon may have ended since the loop last asked.
  std::vector<Event> conclude(const RunResult& /*result*/, Instant now) override {
    if (const auto facts = run_.target.describe(); run_.config.system.description && facts.contains("leader"))
      run_.console.note("the leader was " + facts.at("leader"));
    return take_notes(now);
  }

 private:
  LiveRun& run_;
  RaftInvariants invariants_;
  std::vector<SystemEvent> unrecorded_;
  std::size_t damaged_replies_ = 0;
};

}  // namespace

std::unique_ptr<RunPart> watch_nodes(LiveRun& run) { return std::make_unique<NodeWatch>(run); }

}  // namespace faultline::runner
