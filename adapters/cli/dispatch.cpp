// Parses the verb and its options, calls it, and turns what nothing else caught into exit code 3.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <boost/system/system_error.hpp>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>

#include "adapters/live/secrets/secret_search.hpp"
#include "adapters/options/command_line.hpp"
#include "adapters/options/output_options.hpp"
#include "adapters/options/suggestions.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/launcher.hpp"
#include "adapters/platform/spelling.hpp"
#include "commands.hpp"
#include "quick_build.hpp"

namespace faultline::cli {
namespace {

int usage(const std::string& text) {
  std::fputs((text + "\n").c_str(), stderr);
  return usage_exit;
}

int print(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return 0;
}

int unknown_verb(const std::string& word) {
  const std::string advice = advice_for_subcommand(word);
  return usage(fmt::format("faultline: error: unknown subcommand '{}'; {}", escape_controls(word),
                           advice.empty() ? "`faultline --help` lists them" : advice));
}

// `faultline help run --all` is `faultline run --help-all`.
int print_help(const std::vector<std::string>& words) {
  const auto name = std::ranges::find_if(words, [](const std::string& word) { return !word.starts_with('-'); });
  if (name == words.end()) return print(help_text());
  const VerbSpec* verb = find_verb(*name);
  if (verb == nullptr) return unknown_verb(*name);
  const bool wants_all = std::ranges::count(words, "--all") + std::ranges::count(words, "--help-all") > 0;
  return print(wants_all ? full_help_text(*verb) : help_text(*verb));
}

// FAULTLINE_YES takes the values of --yes. An explicit --yes=false overrides it, in child runs too.
Result<void> settle_yes_variable(const VerbSpec& verb, const Request& asked) {
  const char* text = std::getenv("FAULTLINE_YES");
  const bool may_ask = find_option(verb, "yes") != nullptr || verb.name == "campaign";
  if (text == nullptr || !may_ask) return {};
  if (const auto why = why_not({.name = "yes", .kind = OptionKind::flag}, text)) {
    return Error::bad_input(fmt::format("FAULTLINE_YES cannot be '{}': a flag {}", escape_controls(text), *why),
                            "correct the variable, or unset it");
  }
  if (asked.yes.is_given() && !asked.yes()) ::unsetenv("FAULTLINE_YES");
  return {};
}

int call(const VerbSpec& verb, const std::vector<std::string>& words, const Commands& commands) {
  auto asked = Request::parse(verb, words);
  if (!asked) {
    if (!split_command_line(verb, words).is_on("json")) return usage(asked.error().to_string());
    auto plain = Request::parse(*find_verb("doctor"), {"--json"});
    Console console(plain.value());
    return fail(asked.error(), console);
  }
  if (asked.value().help_all()) return print(full_help_text(verb));
  if (asked.value().help()) return print(help_text(verb));
  install_signal_handlers();
  Console console(asked.value());
  if (auto settled = settle_yes_variable(verb, asked.value()); !settled) return fail(settled.error(), console);
  const auto command = commands.find(verb.name);
  if (command == commands.end()) {
    return fail(Error::environment(fmt::format("this program is built without the subcommand '{}'", verb.name),
                                   "use `faultline`; an installed one needs `faultline-full` beside it"),
                console);
  }
  if (auto may_write = check_outputs(verb, asked.value()); !may_write) return fail(may_write.error(), console);
  const bool only_computes = verb.name == "check" || verb.name == "verify" || verb.name == "sim";
  if (!only_computes) live::declare_secrets_of_environment();
  if (only_computes && !asked.value().quiet()) advise_optimised_build_when_slow();
  const int code = command->second(asked.value(), console);
  if (code == unknown_exit && verb.name == "check" && asked.value().time_limit.is_given()) advise_optimised_build();
  return code;
}

int dispatch(const std::vector<std::string>& words, const Commands& commands) {
  if (words.empty()) {
    std::fputs(help_text().c_str(), stderr);
    return usage_exit;
  }
  const std::string& word = words[0];
  if (word == "help") return print_help({words.begin() + 1, words.end()});
  if (word == "--help" || word == "-h" || word == "--help-all") return print_help(words);
  if (word == "--man") return print(man_page());
  if (word == "--version" || word == "version" || word == "-V") {
    const auto tool = tool_versions();
    return print(fmt::format("faultline {} ({}, {})\n", tool.at("version"), tool.at("commit"), tool.at("compiler")));
  }
  if (word == "--completion") {
    const std::string script = completion_script(words.size() > 1 ? words[1] : "");
    return script.empty() ? usage("faultline: error: --completion takes bash, zsh or fish") : print(script);
  }
  const VerbSpec* verb = find_verb(word);
  if (!verb) return unknown_verb(word);
  return call(*verb, {words.begin() + 1, words.end()}, commands);
}

}  // namespace

int run_program(int argc, char** argv, const Commands& commands) {
  try {
    remember_call(argc > 0 ? argv[0] : nullptr);
    remember_launcher(argc, argv);
    return dispatch({argv + 1, argv + argc}, commands);
  } catch (const boost::system::system_error& error) {  // whose what() names a source file of the library
    std::fprintf(stderr, "faultline: error: %s\n", error.code().message().c_str());
    return harness_exit;
  } catch (const std::exception& error) {
    std::fprintf(stderr, "faultline: error: %s\n", error.what());
    return harness_exit;
  }
}

}  // namespace faultline::cli
