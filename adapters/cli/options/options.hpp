// The one table of verbs and options. Parsing, --help, completion, the man page and the TOML configuration are all
// derived from it, so a flag and a configuration key of the same name can never drift apart.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::cli {

enum class OptionKind {
  flag,      // present or not; true/false in TOML
  text,      // anything
  number,    // a whole number >= 0
  duration,  // "30s"
  size,      // "2GiB"
  rate,      // "200/s"
  share,     // 0.01: from 0 to 1
  list,      // "a,b,c"; an array of strings in TOML
  choice,    // one of `choices`
  value      // a value of a history: 0, "text", nil
};

struct OptionSpec {
  std::string_view name;  // without dashes; also the TOML key
  OptionKind kind = OptionKind::text;
  std::string_view placeholder;  // "DURATION"
  std::string_view fallback;     // the default as text; empty: none
  std::string help;              // empty: that of the option before, too
  std::string choices;  // "a|b|c" for choice, and for list when its items are bounded; of text: what to propose
};

struct VerbSpec {
  std::string_view name;
  std::string_view arguments;  // "HISTORY…"
  std::string_view summary;
  std::string_view example;
  std::size_t arguments_min = 0;
  std::size_t arguments_max = 0;
  std::vector<OptionSpec> options;
};

std::span<const VerbSpec> verbs();
const VerbSpec* find_verb(std::string_view name);
const OptionSpec* find_option(const VerbSpec& verb, std::string_view name);
// Options every verb takes.
std::span<const OptionSpec> common_options();

// Why the text is no value for this option, e.g. `a duration needs a unit: "30s", "5m"`; nullopt if it is one.
std::optional<std::string> why_not(const OptionSpec& option, std::string_view text);

struct ExitCode {
  int code;
  std::string_view name, meaning;
};
inline constexpr std::array<ExitCode, 6> exit_codes{
    {{0, "valid", "No violation was found, or the command succeeded"},
     {1, "violation found", "The history has an anomaly, or the run has another finding"},
     {2, "unknown", "A time or memory limit was reached, or the run tested nothing"},
     {3, "harness error", "The run broke, a program is missing, or a file could not be read or written"},
     {64, "bad input", "The command line, a configuration file or a history is wrong"},
     {130, "interrupted", "Ctrl-C or a signal stopped it. The report is still written"}}};

std::string help_text();
std::string help_text(const VerbSpec& verb);
std::string completion_script(std::string_view shell);  // empty for an unknown shell
std::string man_page();

// The options of `run` that `hunt` takes too, and passes on to each of its runs.
inline constexpr std::array<std::string_view, 26> options_of_hunted_runs{
    "target",     "system",        "compose",       "nodes-of",      "consistency",   "messages",
    "mvcc",       "avoid",         "without",       "recovery-time", "actions",       "binary",
    "upgrade-to", "server-flags",  "inventory",     "yes",           "nodes",         "recovers-within",
    "network",    "deterministic", "election-time", "gomaxprocs",    "model-program", "fails-over-within",
    "maelstrom",  "rollback"};

}  // namespace faultline::cli
