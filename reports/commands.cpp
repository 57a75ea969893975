#include "commands.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "properties/deployment_words.hpp"
#include "properties/program_properties.hpp"
#include "reports/outcome.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

std::string shell_words(std::span<const std::string> words) {
  std::string line;
  for (const std::string& word : words) line += (line.empty() ? "" : " ") + shell_word(word);
  return line;
}

std::string command_line(std::string_view program, const Command& command, std::string_view directory) {
  if (command.verb.empty()) return {};
  std::vector<std::string> words{std::string(program), command.verb};
  const bool is_whole = directory.empty() || command.path.starts_with('/');
  if (!command.path.empty()) words.push_back(is_whole ? command.path : fmt::format("{}/{}", directory, command.path));
  if (!command.system.empty()) words.insert(words.end(), {"--system", command.system});
  words.append_range(command.options);
  return shell_words(words);
}

namespace reports {
namespace {

namespace fs = std::filesystem;

struct NotedCommand {
  Command command;
  std::string note;
};

std::string absolute_path(const ReportInput& input, const std::string& path) {
  if (input.folder.empty() || path.starts_with('/')) return path;
  return input.folder + "/" + (path.starts_with("./") ? path.substr(2) : path);
}

// Any other word stays as it is.
std::string relative_if_below(const fs::path& directory, const std::string& word) {
  const fs::path relative = fs::path(word).lexically_normal().lexically_relative(directory);
  if (!word.starts_with('/') || relative.empty() || *relative.begin() == "..") return word;
  return (relative.native().starts_with('-') ? "./" : "") + relative.string();
}

// The option of `check` for the limit at which the search has stopped, if any.
std::vector<std::string> limit_reached(const ReportInput& input) {
  const std::string reason = stop_reason(*input.verdict);
  if (reason == stopped_by_time && input.time_limit) {
    std::string limit = to_text(*input.time_limit);
    std::erase(limit, ' ');
    return {"--time-limit", limit};
  }
  if (reason != stopped_by_memory || !input.memory_limit) return {};
  return {"--memory-limit", fmt::format("{}KiB", *input.memory_limit / 1024)};
}

std::vector<NotedCommand> commands_of(const ReportInput& input) {
  std::vector<NotedCommand> list;
  const auto add = [&](const char* verb, const std::string& file, std::vector<std::string> options, std::string note) {
    list.push_back({{verb, absolute_path(input, file), std::move(options)}, std::move(note)});
  };
  if (input.run) {
    const char* const live_note = is_deployment(input) ? "a live system may behave differently"
                                                       : "same schedule only: a live system may behave differently";
    add("replay", input.run->directory, {}, input.run->exact_repeat ? "exact: repeats every step" : live_note);
    if (!input.run->repeat.verb.empty()) list.back().command = input.run->repeat;
  }
  const bool unjudged = input.ending == Ending::not_checked_yet || !input.verdict;
  if (input.run && unjudged) add("report", input.run->directory, {}, "checks the recorded history");
  std::vector<std::string> meaning = input.model_options;
  if (input.verdict && !input.verdict->model.empty())
    meaning.insert(meaning.begin(), {"--model", input.verdict->model});
  if (leading_anomaly(input) != nullptr && !minimal_file(input).empty()) {
    add("check", minimal_file(input), meaning, "exit 1");
  } else if (input.was_streamed) {
    return list;
  } else if (leading_node_finding(input) != nullptr) {
    if (input.run && !input.run->nemesis.empty())
      add("shrink", input.run->directory, {"--faults"}, "finds the faults that it needs");
    add("check", history_file(input), meaning, "exit 1");
  } else if (!went_unnoticed(input) && (!input.run || !unjudged)) {
    const VerdictKind kind = unjudged ? VerdictKind::unknown : history_verdict(input);
    const int code = exit_code(
        OutcomeFlags{.has_finding = kind == VerdictKind::invalid, .is_undecided = kind == VerdictKind::unknown});
    if (!unjudged && kind == VerdictKind::unknown) meaning.append_range(limit_reached(input));
    add("check", history_file(input), meaning, unjudged ? "" : fmt::format("exit {}", code));
  }
  const bool decided = !unjudged && !went_unnoticed(input) && input.verdict->kind != VerdictKind::unknown;
  if (decided && !input.was_streamed && !has_only_properties(input) && !certificate_file(input).empty())
    add("verify", history_file(input), {absolute_path(input, certificate_file(input))}, "by independent code");
  return list;
}

NotedCommand in_directory(NotedCommand noted, const fs::path& directory) {
  Command& command = noted.command;
  // The path of a run's configuration has its links resolved, while that of the page may not.
  command.path = command.verb == "run" ? "run.toml" : relative_if_below(directory, command.path);
  for (std::string& word : command.options) word = relative_if_below(directory, word);
  // A bundle has a copy of the system, whereas the user's description is at a path that the page cannot know.
  if (command.path == "." && !std::exchange(command.system, {}).empty())
    noted.note = "to test a fix, add --system with your description";
  return noted;
}

}  // namespace

std::string run_folder(const ReportInput& input) { return input.run ? absolute_path(input, input.run->directory) : ""; }

Commands commands_from_anywhere(const ReportInput& input) {
  Commands commands;
  if (!input.test_command.value_or("").empty())
    commands.lines.push_back(
        {spoken(*input.test_command), "runs the test again: its threads may interleave differently"});
  if (is_of_library(input)) return commands;
  for (const auto& [command, note] : commands_of(input))
    commands.lines.push_back({spoken(command_line(input.program, command)), note});
  return commands;
}

Commands commands_from_page(const ReportInput& input) {
  Commands page = commands_from_anywhere(input);
  if (input.folder.empty() || report_file(input).empty() || is_of_library(input)) return page;
  const fs::path directory = fs::path(absolute_path(input, report_file(input))).lexically_normal().parent_path();
  const std::vector<NotedCommand> commands = commands_of(input);
  // A deployment's own command may name files relative to the directory in which its run began.
  for (std::size_t n = is_deployment(input) ? 1 : 0; n < commands.size(); ++n) {
    const auto [command, note] = in_directory(commands[n], directory);
    page.lines[n] = {spoken(command_line(input.program.substr(input.program.rfind('/') + 1), command)), note};
  }
  page.directory = in_page_directory;
  page.directory_of_others = "Run them in the directory of this page.";
  if (is_deployment(input)) {
    page.directory = "It acts on the cluster again. Run it in the directory where this run began.";
  } else if (input.program.contains('/')) {
    // It may not be in the PATH.
    const std::string path = fs::path(absolute_path(input, input.program)).lexically_normal();
    page.directory += " The program was " + outside(path, 1000) + ".";
  }
  return page;
}

}  // namespace reports
}  // namespace faultline
