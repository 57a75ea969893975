#include "minimal_file.hpp"

#include <fmt/format.h>

#include <filesystem>
#include <set>
#include <string>
#include <string_view>
#include <system_error>

#include <faultline/event.hpp>
#include <faultline/formats.hpp>
#include <faultline/history.hpp>
#include <faultline/result.hpp>

#include "adapters/platform/outputs.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {
namespace {

constexpr std::string_view minimal_mark = " \t \t";

std::string summary_of(const Event& event) {
  return fmt::format("{} {} {} {} {}", static_cast<int>(event.type), event.time.time_since_epoch().count(), event.f,
                     to_json(event.key), to_json(event.value));
}

// A minimal history turns the completions that it does not need into `info`.
bool is_excerpt_of(const History& source, const std::filesystem::path& path, const std::string& text) {
  const auto read = read_history_file(path.string(), {.format = Format::jsonl});
  if (!read) return false;
  const History& excerpt = read.value().history;
  std::string rewritten;
  std::set<std::string> unmatched;
  for (EventIndex i = 0; i < excerpt.size(); ++i) {
    const Event event = excerpt.event(i);
    rewritten += native_line(i, event);
    if (event.type != EventType::info) unmatched.insert(summary_of(event));
  }
  if (rewritten != text) return false;
  for (EventIndex i = 0; i < source.size() && !unmatched.empty(); ++i) unmatched.erase(summary_of(source.event(i)));
  return unmatched.empty();
}

}  // namespace

Result<void> write_minimal_file(const std::filesystem::path& path, std::string jsonl) {
  if (const auto end = jsonl.find('\n'); end != std::string::npos && !is_stream(path)) jsonl.insert(end, minimal_mark);
  return write_file(path, jsonl);
}

Result<void> check_minimal_file(const std::filesystem::path& path, const History& source) {
  if (std::error_code ignored; !is_present(path) || is_stream(path) || std::filesystem::is_empty(path, ignored))
    return {};
  if (is_present(path.parent_path() / "run.toml")) {
    if (path.filename() == "minimal.jsonl" && is_present(path.parent_path() / "history.jsonl")) return {};
    if (path.filename() == "history.jsonl") return foreign_output(path);
  }
  const auto text = read_file(path);
  if (!text) return text.error();
  const std::string_view first_line = std::string_view(text.value()).substr(0, text.value().find('\n'));
  return first_line.ends_with(minimal_mark) || is_excerpt_of(source, path, text.value()) ? Result<void>()
                                                                                         : foreign_output(path);
}

}  // namespace faultline::runner
