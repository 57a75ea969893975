#include "page_commands.hpp"

#include <faultline/text.hpp>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "history/base/phrases.hpp"
#include "html/frame.hpp"
#include "properties/deployment_words.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct ShellWord {
  std::string written, meant;
};

// Reads what shell_word() writes.
std::vector<ShellWord> words_of_command(std::string_view line) {
  std::vector<ShellWord> words(1);
  bool is_quoted = false, is_escaped = false;
  for (const char c : line) {
    if (c == ' ' && !is_quoted && !is_escaped) {
      words.emplace_back();
      continue;
    }
    words.back().written += c;
    const bool is_syntax = !is_escaped && (c == '\'' || (c == '\\' && !is_quoted));
    if (!is_syntax) words.back().meant += c;
    is_quoted ^= is_syntax && c == '\'';
    is_escaped = is_syntax && c == '\\';
  }
  return words;
}

// The components of an absolute path, without "." and "..".
std::vector<std::string> path_components(const std::string& path) {
  std::vector<std::string> components;
  for (std::string& component : split(path, '/')) {
    if (component == ".." && !components.empty()) components.pop_back();
    if (!component.empty() && component != "." && component != "..") components.push_back(std::move(component));
  }
  return components;
}

std::string absolute_path(const ReportInput& input, const std::string& path) {
  return path.starts_with('/') ? path : input.folder + "/" + path;
}

std::optional<std::string> path_below(const std::vector<std::string>& directory, const std::string& path) {
  const std::vector<std::string> components = path_components(path);
  const auto [in_directory, rest] = std::ranges::mismatch(directory, components);
  if (!path.starts_with('/') || in_directory != directory.end()) return std::nullopt;
  std::string relative;
  for (auto component = rest; component != components.end(); ++component)
    relative += (relative.empty() ? "" : "/") + *component;
  if (relative.empty()) return ".";
  return relative.starts_with('-') ? "./" + relative : relative;
}

Command in_directory(const Command& command, const std::vector<std::string>& directory) {
  const std::vector<ShellWord> words = words_of_command(command.line);
  const std::string& program = words.front().meant;
  Command moved{shell_word(program.substr(program.rfind('/') + 1)), command.note};
  const bool replays_this_result = words.size() > 2 && path_below(directory, words[2].meant) == ".";
  for (std::size_t index = 1; index < words.size(); ++index) {
    // A bundle has a copy of the system, whereas the user's description is at a path that the page cannot know.
    if (replays_this_result && words[index].meant == "--system") {
      moved.note = "to test a fix, add --system with your description";
      ++index;
      continue;
    }
    // This path has its links resolved, while that of the page may not.
    const bool is_own_configuration = index == 2 && words[1].meant == "run" && words[2].meant.ends_with("/run.toml");
    const auto relative = is_own_configuration ? "run.toml" : path_below(directory, words[index].meant);
    moved.line += " " + (relative ? shell_word(*relative) : words[index].written);
  }
  return moved;
}

}  // namespace

PageCommands page_commands(const ReportInput& input) {
  PageCommands page{commands(input), ""};
  if (input.folder.empty() || report_file(input).empty()) return page;
  std::vector<std::string> directory = path_components(absolute_path(input, report_file(input)));
  if (directory.empty()) return page;
  directory.pop_back();
  // A deployment's own command may name files relative to the directory in which its run began.
  const std::size_t unchanged = is_deployment(input) ? 1 : 0;
  for (Command& command : page.commands | std::views::drop(unchanged)) command = in_directory(command, directory);
  page.directory = in_page_directory;
  page.directory_of_others = "Run them in the directory of this page.";
  if (unchanged > 0) {
    page.directory = "It acts on the cluster again. Run it in the directory where this run began.";
    return page;
  }
  // A program that was called by its path may not be in the PATH.
  const std::string program = words_of_command(input.program).front().meant;
  if (program.find('/') != std::string::npos) {
    std::string path;
    for (const std::string& component : path_components(absolute_path(input, program))) path += "/" + component;
    page.directory += " The program was " + outside(path, 1000) + ".";
  }
  return page;
}

}  // namespace faultline::reports
