// The table of verbs and options as help, man page and completion.
#include <faultline/nemesis.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "help_layout.hpp"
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

std::string description_of(const OptionSpec& option) {
  std::string help = option.help;
  if (!option.fallback.empty()) help += fmt::format(" (default: {})", option.fallback);
  if (!option.choices.empty()) help += fmt::format("; values: {}", join(split(option.choices, '|'), ", "));
  return help;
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

std::string option_section(std::string_view heading, const std::vector<Entry>& entries) {
  if (entries.empty()) return {};
  std::string out = fmt::format("\n{}:\n", heading);
  for (const auto& [names, option] : entries) out += explained(names, description_of(*option), option_indent);
  return out;
}

// --set is in no table, because it is no key of a configuration.
std::vector<OptionSpec> options_with_set(const VerbSpec& verb) {
  std::vector<OptionSpec> options = verb.options;
  const auto add_set = [&](std::string_view placeholder, const char* help) {
    options.push_back({"set", OptionKind::text, placeholder, "", help, ""});
  };
  if (verb.name == "run" || verb.name == "hunt") {
    add_set("KEY=VALUE",
            "set a configuration key, such as nemesis.pause.interval=5s, or a parameter of the description; "
            "`faultline reference settings` lists the keys");
  } else if (verb.name == "replay") {
    add_set("KEY=VALUE", "change an option or a parameter of the recorded run");
  } else if (verb.name == "doctor" || verb.name == "suite") {
    add_set("NAME=VALUE", "set a parameter of the description");
  }
  return options;
}

std::string grouped_options(const VerbSpec& verb, const std::vector<OptionGroup>& groups) {
  std::vector<OptionSpec> options = options_with_set(verb);
  // The end of the help explains each fault.
  for (OptionSpec& option : options) {
    if (option.placeholder == "FAULTS") option.choices.clear();
  }
  std::vector<Entry> remaining = entries_of(options);
  std::string out;
  for (const OptionGroup& group : groups) {
    std::vector<Entry> members;
    for (const std::string& name : split(group.names, ' ')) {
      const auto entry = std::ranges::find_if(remaining, [&](const Entry& one) { return one.first->name == name; });
      if (entry == remaining.end()) continue;
      members.push_back(*entry);
      remaining.erase(entry);
    }
    out += option_section(group.heading, members);
  }
  return out + option_section(groups.empty() ? "Options" : "Other options", remaining);
}

// The workloads or packages of faults that the verb has, each as `entry` writes it, under the heading.
template <class Rows, class Write>
std::string choices_explained(const OptionSpec* option, std::string heading, const Rows& rows, Write entry) {
  if (option == nullptr) return {};
  for (const auto& row : rows) {
    if (!why_not(*option, row.name)) heading += entry(row.name, row.description);
  }
  return heading;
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
    for (const OptionSpec& option : verb.options) {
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
    for (const auto options : {std::span(verb.options), common_options()}) {
      for (const OptionSpec& option : options) {
        flags.push_back(fmt::format("--{}", option.name));
        if (!option.choices.empty())
          cases += fmt::format("    {}:{}) words=\"{}\" ;;\n", verb.name, flags.back(), with_blanks(option.choices));
      }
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
      "Faultline injects faults into distributed systems, and checks their histories for linearizability.\n\n";
  out += "  faultline run --time-limit 30s          three nodes, faults, a verdict and a report\n";
  out += "  faultline init mykv                     begin a test of your own system\n";
  out += "  faultline hunt --system mykv            look for its bugs, unattended\n";
  out += "  faultline check history.jsonl           check a history that was recorded elsewhere\n\nSubcommands:\n";
  for (const VerbSpec& verb : verbs()) out += fmt::format("  {:<10} {}\n", verb.name, verb.summary);
  out += "\n`faultline help SUBCOMMAND` lists its options. Also: --version, --man, --completion bash|zsh|fish\n";
  return out + fmt::format("Exit codes: {}\n", exit_code_list());
}

std::string help_text(const VerbSpec& verb) {
  const HelpLayout layout = help_layout(verb.name);
  std::string out = fmt::format("  {}\n      {}\n", verb.example, verb.summary);
  for (const auto& [purpose, command] : layout.examples) out += fmt::format("  {}\n      {}\n", command, purpose);
  out += fmt::format("\nusage: faultline {}{}{} [options]\n", verb.name, verb.arguments.empty() ? "" : " ",
                     verb.arguments);
  out += grouped_options(verb, layout.groups) + option_section("Output", entries_of(common_options()));
  const auto line = [](std::string_view name, std::string_view meaning) { return explained(name, meaning, 15); };
  const auto listed_workloads = verb.name == "maelstrom" ? maelstrom_workloads() : workloads();
  out += choices_explained(find_option(verb, "workload"), "\nWorkloads:\n", listed_workloads, line);
  out += choices_explained(find_option(verb, "nemesis"), "\nFaults (or `none`):\n", packages(), line);
  return out + fmt::format("\nExit codes: {}\n", exit_code_list());
}

std::string man_page() {
  std::string out =
      ".TH FAULTLINE 1\n.SH NAME\nfaultline \\- fault injection and linearizability checking for distributed "
      "systems\n.SH SYNOPSIS\n";
  for (const VerbSpec& verb : verbs())
    out += fmt::format(".B faultline {}\n{} [options]\n.br\n", verb.name, verb.arguments);
  for (const VerbSpec& verb : verbs()) {
    out += fmt::format(".SH {}\n{}.\nExample:\n.B {}\n", verb.name, verb.summary, verb.example);
    out += manual_entries(verb.options);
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
