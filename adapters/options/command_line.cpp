#include "command_line.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "suggestions.hpp"

namespace faultline::cli {
namespace {

struct OptionWord {
  std::string spelling;              // "--nodes", "-w"
  std::optional<std::string> value;  // what the same word has after the name
};

class CommandLineReader {
 public:
  CommandLineReader(const VerbSpec& verb, const std::vector<std::string>& words) : verb_(verb), words_(words) {}

  CommandLine read() && {
    const OptionSpec* previous = nullptr;
    while (next_ < words_.size() && words_[next_] != "--") {
      const std::string& word = words_[next_++];
      if (is_option(word)) {
        previous = read_option(word);
      } else {
        line_.arguments.push_back({word, std::exchange(previous, nullptr)});
      }
    }
    for (++next_; next_ < words_.size(); ++next_) line_.arguments.push_back({words_[next_]});
    return std::move(line_);
  }

 private:
  static bool is_option(std::string_view word) { return word.size() > 1 && word.front() == '-'; }

  // `-wecho` is `-w echo`, but `-workload` is an option of Go's style.
  static OptionWord split_word(const std::string& word) {
    const std::size_t equals = word.find('=');
    if (equals != std::string::npos) return {word.substr(0, equals), word.substr(equals + 1)};
    if (word.size() > 2 && word.starts_with("-w") && word != "-workload" && word != "-without")
      return {"-w", word.substr(2)};
    return {word, std::nullopt};
  }

  [[nodiscard]] const OptionSpec* option_spelled(std::string_view spelling) const {
    constexpr std::pair<std::string_view, std::string_view> other_spellings[] = {
        {"-v", "verbose"}, {"-h", "help"}, {"-w", "workload"}, {"--bin", "binary"}};
    for (const auto& [other, name] : other_spellings) {
      if (const OptionSpec* option = other == spelling ? find_option(verb_, name) : nullptr) return option;
    }
    if (spelling == "--set" && verb_.set_option) return &*verb_.set_option;
    return spelling.starts_with("--") ? find_option(verb_, spelling.substr(2)) : nullptr;
  }

  // Returns null if the option is unknown.
  const OptionSpec* read_option(const std::string& word) {
    const OptionWord typed = split_word(word);
    const OptionSpec* option = option_spelled(typed.spelling);
    if (option == nullptr) {
      refuse_unknown(typed);
    } else if (option->kind == OptionKind::flag) {
      read_flag(*option, typed);
    } else if (const auto text = typed.value ? typed.value : take_value(*option); !text) {
      refuse(fmt::format("{0} needs a value: {0} {1}", typed.spelling, option->placeholder));
    } else if (option->name == "set") {
      line_.keys.push_back(*text);
    } else if (adds_up(option->name) && line_.options.contains(option->name)) {
      line_.options[option->name] += (option->name == "server-flags" ? " " : ",") + *text;
    } else {
      line_.options[option->name] = *text;
    }
    return option;
  }

  // A later value replaces an earlier one, but a test or a setting that was named must not be left out silently.
  static bool adds_up(std::string_view name) {
    return name == "test" || name == "mvcc" || name == "maelstrom" || name == "avoid" || name == "server-flags";
  }

  // Some flags give consent, so a value that is not understood is an error even if a later one would replace it.
  void read_flag(const OptionSpec& option, const OptionWord& typed) {
    const std::string text = typed.value.value_or("true");
    if (const auto why = why_not(option, text)) {
      refuse(fmt::format("{} cannot be '{}': a flag {}", typed.spelling, escape_controls(text), *why));
    } else {
      line_.options[option.name] = with_usual_names(option, text);
    }
  }

  // A value may begin with a dash, but only the flags of a server may look like our own options.
  std::optional<std::string> take_value(const OptionSpec& option) {
    if (next_ == words_.size()) return std::nullopt;
    const std::string& word = words_[next_];
    const bool is_next_option = word.starts_with("--") && option_spelled(split_word(word).spelling) != nullptr;
    if (is_next_option && option.placeholder != "FLAGS") return std::nullopt;
    ++next_;
    return has_unit_next(option, word) ? word + words_[next_++] : word;
  }

  // As in `--time-limit 5 min`.
  [[nodiscard]] bool has_unit_next(const OptionSpec& option, const std::string& amount) const {
    const bool takes_unit = option.kind == OptionKind::duration || option.kind == OptionKind::size;
    if (!takes_unit || next_ == words_.size() || is_option(words_[next_]) || !why_not(option, amount)) return false;
    const std::string& unit = words_[next_];
    return unit.find_first_of("0123456789") == std::string::npos && !meant_value(option, amount + unit).empty();
  }

  void refuse_unknown(const OptionWord& typed) {
    const bool takes_next = !typed.value && next_ < words_.size() && !is_option(words_[next_]);
    const std::string text = takes_next ? words_[next_++] : typed.value.value_or("");
    const std::size_t dashes = std::min(typed.spelling.find_first_not_of('-'), typed.spelling.size());
    std::string advice = advice_for_option(verb_, typed.spelling.substr(dashes), text);
    if (advice.empty()) advice = fmt::format("`faultline {} --help-all` lists the options", verb_.name);
    refuse(fmt::format("unknown option '{}'; {}", escape_controls(typed.spelling), advice));
  }

  // Jepsen repeats --node for each host, which is one mistake.
  void refuse(std::string_view mistake) {
    std::string error = fmt::format("faultline {}: error: {}", verb_.name, mistake);
    if (std::ranges::count(line_.errors, error) == 0) line_.errors.push_back(std::move(error));
  }

  const VerbSpec& verb_;
  const std::vector<std::string>& words_;
  std::size_t next_ = 0;
  CommandLine line_;
};

}  // namespace

CommandLine split_command_line(const VerbSpec& verb, const std::vector<std::string>& words) {
  return CommandLineReader(verb, words).read();
}

}  // namespace faultline::cli
