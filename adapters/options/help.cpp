// The table of verbs and options as help, man page and completion.
#include <faultline/nemesis.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "options.hpp"
#include "units.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::cli {

namespace {

std::string left_column(const OptionSpec& option) {
  std::string text = fmt::format("--{}", option.name);
  if (option.kind != OptionKind::flag) text += fmt::format(" {}", option.placeholder);
  return text;
}

// Options that share a description stand on one line: all but the first leave it empty.
struct Entry {
  std::string names;
  const OptionSpec* first;
};
std::vector<Entry> entries_of(std::span<const OptionSpec> options) {
  std::vector<Entry> entries;
  for (const OptionSpec& option : options) {
    if (option.help.empty() && !entries.empty()) {
      entries.back().names += ", " + left_column(option);
    } else {
      entries.push_back({left_column(option), &option});
    }
  }
  return entries;
}

std::string meaning_of(const OptionSpec& option) {
  return option.fallback.empty() ? option.help : fmt::format("{} (default: {})", option.help, option.fallback);
}

std::string values_of(const OptionSpec& option) {
  std::vector<std::string> values = split(option.choices, '|');
  if (option.name == "nemesis")
    std::ranges::replace(values, std::string("clock"), std::string("clock (or clock-skew)"));
  return "values: " + join(values, ", ");
}

std::string description_of(const OptionSpec& option) {
  return option.choices.empty() ? meaning_of(option) : meaning_of(option) + "; " + values_of(option);
}

// A term and what it means, within 100 columns.
std::string explained(std::string_view term, std::string_view meaning, std::size_t indent) {
  constexpr std::size_t columns = 100;
  const auto width = [](std::string_view text) {
    return static_cast<std::size_t>(std::ranges::count_if(text, [](char c) { return (c & 0xC0) != 0x80; }));
  };
  std::string out, line = fmt::format("  {:<{}}", term, indent - 2);
  if (width(line) > indent) out += std::exchange(line, std::string(indent, ' ')) + "\n";
  for (const std::string& word : split(meaning, ' ')) {
    if (width(line) + 1 + width(word) > columns) out += std::exchange(line, std::string(indent, ' ')) + "\n";
    line += " " + word;
  }
  return out + line + "\n";
}

constexpr std::size_t option_indent = 26;

std::string option_section(std::string_view title, const std::vector<Entry>& entries) {
  if (entries.empty()) return {};
  std::string out = fmt::format("\n{}:\n", title);
  for (const auto& [names, option] : entries) {
    out += explained(names, meaning_of(*option), option_indent);
    if (!option->choices.empty()) out += explained("", values_of(*option), option_indent);
  }
  return out;
}

// Options of one heading need not be adjacent in the table.
std::string options_by_section(const std::vector<OptionSpec>& options) {
  std::vector<std::string_view> headings;
  for (const OptionSpec& option : options) {
    if (std::ranges::count(headings, option.section) == 0) headings.push_back(option.section);
  }
  std::string out;
  for (const std::string_view title : headings) {
    std::vector<Entry> entries = entries_of(options);
    std::erase_if(entries, [&](const Entry& entry) { return entry.first->section != title; });
    out += option_section(title, entries);
  }
  return out;
}

std::vector<OptionSpec> all_options(const VerbSpec& verb) {
  std::vector<OptionSpec> options = options_with_set(verb);
  options.insert(options.end(), common_options().begin(), common_options().end());
  return options;
}

std::string help_opening(const VerbSpec& verb) {
  std::string summary(verb.summary);
  summary.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(summary.front())));
  std::string out = fmt::format("{}.\n\nusage: faultline {}{}{} [options]\n\nExamples:\n", summary, verb.name,
                                verb.arguments.empty() ? "" : " ", verb.arguments);
  for (const auto& [command, purpose] : verb.examples) out += fmt::format("  {}\n      {}\n", command, purpose);
  return out;
}

// The workloads or packages of faults that the verb has, each as `entry` writes it, under the title.
template <class Rows, class Write>
std::string choices_explained(const OptionSpec* option, std::string title, const Rows& rows, Write entry) {
  if (option == nullptr) return {};
  for (const auto& row : rows) {
    if (!why_not(*option, row.name)) title += entry(row.name, row.description);
  }
  return title;
}

std::string manual_entries(std::span<const OptionSpec> options) {
  std::string out;
  for (const auto& [names, option] : entries_of(options))
    out += fmt::format(".TP\n.B {}\n{}\n", names, description_of(*option));
  return out;
}

std::string exit_code_list() {
  std::vector<std::string> codes;
  for (const ExitCode& code : exit_codes) codes.push_back(fmt::format("{} {}", code.code, code.name));
  return join(codes, ", ");
}

std::string with_blanks(std::string_view choices) { return join(split(choices, '|'), " "); }

std::string verb_names() {
  std::vector<std::string> names;
  for (const VerbSpec& verb : verbs()) names.emplace_back(verb.name);
  return join(names, " ");
}

std::string fish_completion() {
  std::string out = fmt::format("complete -c faultline -n __fish_use_subcommand -f -a '{}'\n", verb_names());
  for (const VerbSpec& verb : verbs()) {
    for (const OptionSpec& option : all_options(verb)) {
      out += fmt::format("complete -c faultline -n '__fish_seen_subcommand_from {}' -l {} -d {}", verb.name,
                         option.name, shell_word(option.help));
      out += option.choices.empty() ? "\n" : fmt::format(" -x -a '{}'\n", with_blanks(option.choices));
    }
  }
  return out;
}

// By the verb and the word before the cursor: the choices of an option, else the options of the verb.
std::string bash_completion() {
  std::string cases;
  for (const VerbSpec& verb : verbs()) {
    std::vector<std::string> flags;
    for (const OptionSpec& option : all_options(verb)) {
      flags.push_back(fmt::format("--{}", option.name));
      if (!option.choices.empty())
        cases += fmt::format("    {}:{}) words=\"{}\" ;;\n", verb.name, flags.back(), with_blanks(option.choices));
    }
    cases += fmt::format("    {}:*) [ \"$COMP_CWORD\" -gt 1 ] && words=\"{}\" ;;\n", verb.name, join(flags, " "));
  }
  return fmt::format(R"sh(_faultline() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} words="{}"
  case ${{COMP_WORDS[1]}}:${{COMP_WORDS[COMP_CWORD - 1]}} in
{}  esac
  COMPREPLY=($(compgen -P "${{word%"${{word##*,}}"}}" -W "$words" -- "${{word##*,}}"))
}}
complete -o default -F _faultline faultline
)sh",
                     verb_names(), cases);
}

}  // namespace

std::string help_text() {
  std::string out =
      "Faultline injects faults into distributed systems, and checks their histories for linearizability.\n";
  std::string_view task;
  for (const VerbSpec& verb : verbs()) {
    if (std::exchange(task, verb.task) != verb.task) out += fmt::format("\n{}:\n", task);
    out += fmt::format("  {:<10} {}\n", verb.name, verb.summary);
  }
  return out + R"(
Examples:
  faultline run                    test the built-in Raft under faults for 30 s
  faultline init mykv              begin a test of your own system
  faultline suite --system mykv    test your Raft against each of its rules
  faultline check history.jsonl    check a history that was recorded elsewhere

`faultline SUBCOMMAND --help` shows the usual options, and --help-all lists all of them.
Faultline itself takes --version, --man and --completion bash|zsh|fish.
)";
}

std::string help_text(const VerbSpec& verb) {
  std::vector<OptionSpec> options = all_options(verb);
  std::erase_if(options, [](const OptionSpec& option) { return option.use != Use::usual; });
  for (OptionSpec& option : options) option.help = option.help.substr(0, option.help.find(';'));
  const bool explains_values = find_option(verb, "nemesis") != nullptr;
  return help_opening(verb) + option_section("Usual options", entries_of(options)) +
         fmt::format("\n`faultline {} --help-all` lists all options{}.\nExit codes: {}\n", verb.name,
                     explains_values ? ", and explains each workload and fault" : "", exit_code_list());
}

std::string full_help_text(const VerbSpec& verb) {
  std::vector<OptionSpec> options = all_options(verb);
  // The end of the help explains each fault.
  for (OptionSpec& option : options) {
    if (option.placeholder == "FAULTS") option.choices.clear();
  }
  std::string out = help_opening(verb) + options_by_section(options);
  const auto line = [](std::string_view name, std::string_view meaning) { return explained(name, meaning, 15); };
  const auto listed_workloads = verb.name == "maelstrom" ? maelstrom_workloads() : workloads();
  out += choices_explained(find_option(verb, "workload"), "\nWorkloads:\n", listed_workloads, line);
  out += choices_explained(find_option(verb, "nemesis"), "\nValues of FAULTS (or `none`):\n", packages(), line);
  return out + fmt::format("\nExit codes: {}\n", exit_code_list());
}

std::string man_page() {
  std::string out =
      ".TH FAULTLINE 1\n.SH NAME\nfaultline \\- fault injection and linearizability checking for distributed "
      "systems\n.SH SYNOPSIS\n";
  for (const VerbSpec& verb : verbs())
    out += fmt::format(".B faultline {}\n{} [options]\n.br\n", verb.name, verb.arguments);
  for (const VerbSpec& verb : verbs()) {
    out += fmt::format(".SH {}\n{}.\nExample:\n.B {}\n", verb.name, verb.summary, verb.examples.front().command);
    out += manual_entries(options_with_set(verb));
  }
  out += ".SH COMMON OPTIONS\n" + manual_entries(common_options());
  const auto entry = [](std::string_view name, std::string_view meaning) {
    return fmt::format(".TP\n.B {}\n{}\n", name, meaning);
  };
  out += choices_explained(find_option(*find_verb("run"), "workload"), ".SH WORKLOADS\n", workloads(), entry);
  out += choices_explained(find_option(*find_verb("run"), "nemesis"), ".SH FAULTS\n", packages(), entry);
  return out + fmt::format(".SH EXIT STATUS\n{}\n", exit_code_list());
}

std::string completion_script(std::string_view shell) {
  if (shell == "fish") return fish_completion();
  if (shell == "zsh") return "autoload -U +X bashcompinit && bashcompinit\n" + bash_completion();
  return shell == "bash" ? bash_completion() : "";
}

}  // namespace faultline::cli
