#include "command.hpp"

#include <faultline/text.hpp>

#include <optional>

#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"

namespace faultline::model {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view here_prefix = "{here}/";

template <class Change>
std::string with_words_changed(const std::string& command, Change change) {
  auto words = words_of(command);
  if (!words) return command;
  const bool has_program = !is_library(words.value());
  std::vector<std::string> changed;
  for (const std::string& word : words.value())
    changed.push_back(shell_word(change(word, has_program && changed.empty())));
  return join(changed, " ");
}

fs::path absolute_path(const fs::path& path) {
  std::error_code ignored;
  return fs::absolute(path, ignored).lexically_normal();
}

// A program without a slash is searched in PATH, and a word such as `run` is no file, whatever the directory holds.
std::optional<fs::path> file_named_by(const std::string& word, bool is_program, const fs::path& here) {
  if (word.find_first_of(is_program ? "/" : "./") == std::string::npos) return std::nullopt;
  std::error_code ignored;
  for (const fs::path& candidate : {fs::path(word), here / word}) {
    if (fs::is_regular_file(candidate, ignored)) return absolute_path(candidate);
  }
  return std::nullopt;
}

}  // namespace

Result<std::vector<std::string>> words_of(std::string_view command) {
  std::vector<std::string> words;
  bool is_in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < command.size(); ++i) {
    const char c = command[i];
    if (quote == 0 && (c == ' ' || c == '\t' || c == '\n')) {
      is_in_word = false;
      continue;
    }
    if (!is_in_word) words.emplace_back();
    is_in_word = true;
    const char next = i + 1 < command.size() ? command[i + 1] : '\0';
    const bool escapes = c == '\\' && next != '\0' && (quote == 0 || (quote == '"' && (next == '"' || next == '\\')));
    if (escapes) {
      words.back() += command[++i];
    } else if (quote == 0 && (c == '\'' || c == '"')) {
      quote = c;
    } else if (quote != 0 && c == quote) {
      quote = 0;
    } else {
      words.back() += c;
    }
  }
  if (quote == 0 && !words.empty()) return words;
  return Error::bad_input("--model-program " + escape_controls(command) +
                              (quote == 0 ? ": the command is empty" : ": a quote is not closed"),
                          R"(give a command, as in --model-program "python3 model.py")");
}

bool is_library(const std::vector<std::string>& words) {
  return words.size() == 1 && (words.front().ends_with(".so") || words.front().ends_with(".dylib"));
}

std::string anchored(const std::string& command, const fs::path& here) {
  return with_words_changed(command, [&here](const std::string& word, bool is_program) {
    const auto file = file_named_by(word, is_program, here);
    if (!file) return word;
    const fs::path relative = here.empty() ? fs::path() : file->lexically_relative(absolute_path(here));
    const bool is_below = !relative.empty() && *relative.begin() != "..";
    return is_below ? std::string(here_prefix) + relative.string() : file->string();
  });
}

std::string located(const std::string& command, const fs::path& here) {
  return with_words_changed(command, [&here](const std::string& word, bool /*is_program*/) {
    return word.starts_with(here_prefix) ? absolute_path(here / word.substr(here_prefix.size())).string() : word;
  });
}

std::vector<fs::path> files_named(const std::string& command, const fs::path& here) {
  const auto words = words_of(command);
  if (!words) return {};
  std::vector<fs::path> files;
  for (const std::string& word : words.value()) {
    if (word.starts_with(here_prefix)) files.push_back(absolute_path(here / word.substr(here_prefix.size())));
  }
  return files;
}

}  // namespace faultline::model
