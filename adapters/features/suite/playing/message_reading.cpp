#include "message_reading.hpp"

#include <faultline/nemesis.hpp>

#include <algorithm>

#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/live/gate/gate.hpp"

namespace faultline::runner {
namespace {

// Without a probe, only the messages tell an action which node leads.
bool has_blind_action(const RunConfig& config) {
  const SystemConfig& system = config.system;
  if (!system.description || system.description->node.leader || system.description->node.shows_role()) return false;
  if (!system.placement.is_default() || config.is_deterministic) return false;
  return std::ranges::any_of(system.description->actions, [&](const systems::Action& action) {
    const bool is_used = config.faults.has(std::string(actions_package)) || config.faults.has(action.name);
    return is_used && (action.on == "leader" || action.on == "follower");
  });
}

class MessageReading final : public RunPart {
 public:
  explicit MessageReading(live::Target& target) : target_(target) {}

  Result<void> begin(RunLoop& loop) override {
    reader_ = reader_of(target_);
    if (target_.gate() != nullptr) target_.gate()->on_news([&live = loop.live] { live.interrupt(); });
    return {};
  }

  void see(const Event& event, Instant /*now*/) override {
    if (reader_ != nullptr) reader_->see(event);
  }

  std::vector<Event> take_notes(Instant now) override {
    return reader_ != nullptr ? reader_->take_notes(now) : std::vector<Event>();
  }

  std::vector<Event> finish(RunResult& /*result*/) override {
    if (target_.gate() != nullptr) target_.gate()->on_news({});
    return {};
  }

  std::vector<Event> conclude(const RunResult& /*result*/, Instant now) override {
    return reader_ != nullptr ? reader_->take_last_notes(now) : std::vector<Event>();
  }

 private:
  live::Target& target_;
  wire::Reader* reader_ = nullptr;
};

}  // namespace

bool needs_gate(const RunConfig& config) {
  return config.faults.plays_tests() || config.check.reads_messages || has_blind_action(config);
}

Result<std::shared_ptr<wire::Reader>> open_reader(const RunConfig& config, const std::filesystem::path& run_directory) {
  const SystemConfig& system = config.system;
  wire::ReaderOptions options{.run_directory = run_directory};
  // The workloads with one key are those of gossip, whose messages are many.
  const bool is_wanted = needs_gate(config) || (has_maelstrom_nodes(system) && config.workload.only_key.empty());
  if (has_maelstrom_nodes(system)) {
    options.settings.names = system.message_names;
    options.option_prefix = "--set maelstrom.";
  } else if (const auto& described = system.description) {
    options.settings = described->messages;
    options.directory = described->file.parent_path();
    options.has_probe = described->node.status.has_value();
    options.probe_has_roles = described->node.shows_role() && described->node.shows_term();
    options.probe_has_positions = described->node.shows_position();
    options.is_durable = described->is_durable;
  } else {
    options.has_probe = options.probe_has_roles = options.probe_has_positions = true;
  }
  if (!options.settings.is_read && config.check.reads_messages)
    return Error::bad_input("--messages contradicts `read = false` under [messages]", "remove one of them");
  if (!is_wanted || !options.settings.is_read) return std::shared_ptr<wire::Reader>();
  std::error_code ignored;
  std::filesystem::create_directories(run_directory, ignored);
  // A target that is only asked what it supports has no directory of its own.
  if (run_directory == std::filesystem::temp_directory_path(ignored)) options.run_directory.clear();
  return wire::Reader::open(std::move(options));
}

wire::Reader* reader_of(live::Target& target) {
  return target.gate() == nullptr ? nullptr : dynamic_cast<wire::Reader*>(target.gate()->reader());
}

std::unique_ptr<RunPart> read_messages(LiveRun& run) { return std::make_unique<MessageReading>(run.target); }

}  // namespace faultline::runner
