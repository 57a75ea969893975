#include "run_facts.hpp"

#include <faultline/formats.hpp>

#include "adapters/platform/toml_text.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "nemesis/fault_timeline.hpp"

namespace faultline::campaign {

Options sampled_settings_in(const std::filesystem::path& run, const Options& given) try {
  const toml::table file = toml::parse_file((run / "run.toml").string());
  Options settings;
  if (!given.contains("nodes")) settings["nodes"] = std::to_string(file["nodes"].value_or(0));
  if (const toml::table* parameters = file["parameters"].as_table()) {
    for (const auto& [key, value] : *parameters) {
      const std::string name(key.str());
      if (!given.contains("parameters." + name)) settings[name] = scalar_text(value).value_or("");
    }
  }
  if (const toml::array* pins = file["mvcc"].as_array()) {
    for (const toml::node& pin : *pins) {
      const std::string text = pin.value_or("");
      const std::size_t equals = text.find('=');
      settings["mvcc." + text.substr(0, equals)] = text.substr(equals + 1);
    }
  }
  return settings;
} catch (const toml::parse_error&) {
  return {};
}

std::optional<std::size_t> faults_before(const std::filesystem::path& run, const Finding& finding) {
  const auto read = read_history_file((run / "history.jsonl").string(), {.format = Format::jsonl});
  if (!read) return std::nullopt;
  const FaultTimeline timeline(read.value().history, evident_at(finding));
  const std::size_t episodes = timeline.cut(schedule_to_repeat(read.value().history, 0)).episodes.size();
  return episodes > 0 ? episodes : timeline.faults().size();
}

SuiteRun read_suite_run(const std::filesystem::path& directory, const Record& record, const FindingTally& tally) {
  SuiteRun run{.record = record, .sightings = tally.identify(record), .directory = record.measured.directory};
  const auto read = read_history_file((directory / "history.jsonl").string(), {.format = Format::jsonl});
  if (!read) return run;
  run.episodes = composed::episode_records(read.value().history);
  run.violations = rule_violations(read.value().history);
  run.messages = message_summary(read.value().history);
  if (run.violations.empty()) return run;
  const runner::StoredRun stored(directory);
  const RunOutcome outcome = stored.outcome();
  const auto has_doubt = [](const Property& property) { return !property.doubt.empty(); };
  run.is_sound_but_for_rules = outcome.history_verdict == VerdictKind::valid && outcome.harness_error.empty() &&
                               std::ranges::none_of(stored.properties(), has_doubt);
  return run;
}

Regression learn_suite_run(SuitePlanner& planner, const SuiteBatch& batch, SuiteRun run, const FindingTally& tally) {
  run.record.regression = planner.regression_in(batch, run);
  run.sightings = tally.identify(run.record);
  planner.learn(batch, run);
  return run.record.regression;
}

}  // namespace faultline::campaign
