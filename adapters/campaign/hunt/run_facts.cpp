#include "run_facts.hpp"

#include <faultline/fault_timeline.hpp>
#include <faultline/formats.hpp>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/toml_text.hpp"

namespace faultline::campaign {

Value json_or_null(const Result<std::string>& text) {
  auto value = text ? parse_json(text.value()) : text.error();
  return value ? std::move(value).value() : Value();
}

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

std::vector<composed::EpisodeRecord> test_episodes_in(const std::filesystem::path& run) {
  const auto read = read_history_file((run / "history.jsonl").string(), {.format = Format::jsonl});
  if (!read) return {};
  return composed::episode_records(read.value().history);
}

}  // namespace faultline::campaign
