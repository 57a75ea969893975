// The one table of verbs and options. Parsing, --help, completion, the man page and the TOML configuration are all
// derived from it, so a flag and a configuration key of the same name can never drift apart. A row also has the role of
// its option, from which hunts, suites and campaigns know what to accept and what to pass on to their runs.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "adapters/platform/outputs.hpp"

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

// --help shows the usual options, and --help-all the rare ones too.
enum class Use : std::uint8_t { rare, usual };

// The subcommands that take an option of `run` on their own command line, and pass it on to their runs.
enum class Parents : std::uint8_t { run_only, hunt_too, hunt_and_suite };

// The child runs that inherit an option from their campaign, hunt or suite. inheritance.hpp applies it.
enum class Heirs : std::uint8_t {
  all_runs,       // It says which system is tested, so it holds even for a regression test.
  planned_runs,   // All but regression tests, which keep the value that they have recorded.
  outside_suite,  // The planned runs, except for those that play tests of the Raft suite.
  mvcc_runs,      // The runs of a hunt that have the workload mvcc.
  free_faults,    // The runs whose faults the parent leaves open.
  preset_runs,    // The runs with --preset, since all others refuse it.
  no_runs         // The parent decides it for each run, so a campaign file must not have it.
};

struct OptionSpec {
  std::string_view name;  // without dashes; also the TOML key
  OptionKind kind = OptionKind::text;
  std::string_view placeholder;  // "DURATION"
  std::string_view fallback;     // the default as text; empty: none
  // --help shows what precedes the first semicolon. An option without a text shares that of the option before it.
  std::string help;
  std::string choices;  // "a|b|c" for choice, and for list when its items are bounded; of text: what to propose
  Use use = Use::rare;
  Parents parents = Parents::run_only;
  Heirs heirs = Heirs::planned_runs;
  std::string_view section = "Options";  // its heading in --help-all
  Output writes = Output::nothing;       // what is written at the path that it names
};

// For the row of an option that names an output.
inline OptionSpec writing(Output output, OptionSpec row) {
  row.writes = output;
  return row;
}

// A row of the table that is no option. It begins a section.
inline OptionSpec heading(std::string_view title) {
  OptionSpec row;
  row.section = title;
  return row;
}

struct HelpExample {
  std::string_view command, purpose;
};

struct VerbSpec {
  std::string_view name;
  std::string_view task;       // its heading in `faultline --help`
  std::string_view arguments;  // "HISTORY…"
  std::string_view summary;
  std::vector<HelpExample> examples;  // never empty
  std::size_t arguments_min = 0;
  std::size_t arguments_max = 0;
  std::vector<OptionSpec> options = {};
  std::optional<OptionSpec> set_option = {};  // --set, which is no key of a configuration
};

// Verbs of the same task are adjacent.
std::span<const VerbSpec> verbs();
const VerbSpec* find_verb(std::string_view name);
// Among those of the verb and the common ones. It does not find --set.
const OptionSpec* find_option(const VerbSpec& verb, std::string_view name);
// Options every verb takes.
std::span<const OptionSpec> common_options();
// Those of the verb, and --set if it takes that.
std::vector<OptionSpec> options_with_set(const VerbSpec& verb);

// Why the text is no value for this option, e.g. `a duration needs a unit; did you mean '30s'?`; nullopt if it is one.
std::optional<std::string> why_not(const OptionSpec& option, std::string_view text);

// The text with each other name of a value replaced by the usual one, such as `clock` for the fault group `clock-skew`.
// A flag becomes "true" or "false".
std::string with_usual_names(const OptionSpec& option, std::string_view text);

struct ExitCode {
  int code;
  std::string_view name, meaning;
};
inline constexpr std::array<ExitCode, 6> exit_codes{
    {{0, "valid", "There is no finding, or the command succeeded"},
     {1, "finding", "The history is invalid, or the run has another finding"},
     {2, "unknown", "A time or memory limit was reached, or the run tested nothing"},
     {3, "harness error", "The run broke, a program is missing, or a file could not be read or written"},
     {64, "bad input", "The command line, a configuration file or a history is wrong"},
     {130, "interrupted", "Ctrl-C or a signal stopped it. The report is still written"}}};

std::string help_text();
// One screen, with the usual options.
std::string help_text(const VerbSpec& verb);
// All options, and the meaning of each workload and fault.
std::string full_help_text(const VerbSpec& verb);
std::string completion_script(std::string_view shell);  // empty for an unknown shell
std::string man_page();

}  // namespace faultline::cli
