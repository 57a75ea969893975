#include <faultline/formats.hpp>

#include <fmt/format.h>

#include "nemesis/story.hpp"
#include "parts.hpp"

namespace faultline::runner {
namespace {

class ProgressLine final : public RunPart {
 public:
  explicit ProgressLine(LiveRun& run) : run_(run) {}

  void enter(Phase phase) override {
    run_.console.phase(to_string(phase));
    run_.progress.phase(to_string(phase));
  }

  void see(const Event& event, Instant now) override {
    completed_ += event.process >= 0 && event.type != EventType::invoke;
    if (event.process < 0) follow_fault(event);
    if (event.process < 0 || now >= next_line_) show_line(now);
    run_.progress.record(event);
  }

  std::vector<Event> take_notes(Instant now) override {
    run_.progress.tick(now);
    return {};
  }

 private:
  // Making the line costs a tenth of what a quick operation does, so it is not made for each.
  void show_line(Instant now) {
    next_line_ = now + std::chrono::milliseconds(10);
    if (run_.shares_terminal && run_.shares_terminal()) return;
    // A run continues past its time limit until its command or its actions have ended.
    const Duration elapsed = now.time_since_epoch();
    const std::string limit = elapsed <= run_.config.time_limit ? " / " + to_text(run_.config.time_limit) : "";
    run_.console.progress(fmt::format("{}{}  {} operations{}", to_text(elapsed), limit, completed_, faults_text_));
  }

  void follow_fault(const Event& note) {
    run_.console.log(fmt::format("{} {}", note.f, to_json(note.value)));
    if (note.type == EventType::invoke) return;
    std::vector<Value::Entry> fields;
    for (const char* name : {"kind", "nodes", "grudge", "parameters"}) fields.emplace_back(name, note.value.get(name));
    const auto read = fault_from_value(Value::map(std::move(fields)));
    const Fault fault = read ? read.value() : Fault();
    if (note.f.starts_with("start-") && read && note.error().is_null()) faults_on_.push_back(fault);
    std::erase_if(faults_on_, [&](const Fault& on) {
      return note.f == "heal-all" || (note.f.starts_with("stop-") && on == fault);
    });
    faults_text_.clear();
    for (const Fault& on : faults_on_) faults_text_ += (faults_text_.empty() ? "  " : "; ") + sentence(on);
  }

  LiveRun& run_;
  std::uint64_t completed_ = 0;
  Instant next_line_{};
  std::vector<Fault> faults_on_;
  std::string faults_text_;
};

}  // namespace

std::unique_ptr<RunPart> show_progress(LiveRun& run) { return std::make_unique<ProgressLine>(run); }

}  // namespace faultline::runner
