// Settings: every option of a verb with the value that won, and where it came from.
//
// Precedence: default < configuration file < --set < flag. Everything is validated before anything starts and all
// problems are reported together, each with its place and what to do; afterwards the typed accessors cannot fail.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>
#include <faultline/value.hpp>

#include "option_name.hpp"
#include "options.hpp"

namespace faultline::cli {

struct CommandLine;

class Settings {
 public:
  // What the user typed after the verb. Reads the configuration file of `run` if one is named.
  static Result<Settings> parse(const VerbSpec& verb, const std::vector<std::string>& words);
  // A file alone, e.g. the run.toml of an earlier run. If `section` is not empty, only that table of the file is read.
  static Result<Settings> from_file(const VerbSpec& verb, const std::string& path, std::string_view section = {});
  // The inverse of to_toml(). A value that is not valid is left out.
  static Settings from_toml(const VerbSpec& verb, const std::string& text);

  [[nodiscard]] const std::vector<std::string>& arguments() const { return arguments_; }

  // Given by the user (file, --set or flag), not by default.
  [[nodiscard]] bool given(OptionName name) const;
  // Given, and not a flag that is turned off.
  [[nodiscard]] bool asks_for(OptionName name) const;
  [[nodiscard]] bool flag(OptionName name) const;
  [[nodiscard]] std::string text(OptionName name) const;
  // As it is stored or passed on to a child run: with a reference in place of each secret; see secret_options.hpp.
  [[nodiscard]] std::string concealed_text(OptionName name) const;
  // Bad input if a stored secret is not known, because its variable is not set.
  [[nodiscard]] Result<void> require_secrets() const;
  [[nodiscard]] std::uint64_t number(OptionName name) const;
  [[nodiscard]] Duration duration(OptionName name) const;
  [[nodiscard]] std::optional<Duration> optional_duration(OptionName name) const;
  [[nodiscard]] std::optional<std::uint64_t> optional_size(OptionName name) const;
  [[nodiscard]] double rate(OptionName name) const;
  [[nodiscard]] double share(OptionName name) const;
  [[nodiscard]] std::vector<std::string> list(OptionName name) const;
  [[nodiscard]] Value value(OptionName name) const;
  // "5s" for nemesis.pause.interval, if it was set.
  [[nodiscard]] std::optional<std::string> nemesis_parameter(std::string_view package, std::string_view name) const;
  [[nodiscard]] const std::map<std::string, std::string>& nemesis_parameters() const { return nemesis_; }

  // The target is one of the catalogue, and no --system is given.
  [[nodiscard]] bool is_from_catalogue() const;
  [[nodiscard]] bool is_described() const { return given("system") || is_from_catalogue(); }
  // REQUIRES: is_described().
  [[nodiscard]] std::string description_path() const;
  // Of the description, by name, with their secrets concealed.
  [[nodiscard]] const std::map<std::string, std::string>& parameters() const { return parameters_; }
  // Whether `--set NAME=…` was taken for the option of that name.
  [[nodiscard]] bool is_option_set_by_key(const std::string& name) const { return set_by_key_.contains(name); }

  // The KEY=VALUE pairs of `replay --set`. They are for the recorded run, whose settings take them by set_keys().
  [[nodiscard]] const std::vector<std::string>& deferred_keys() const { return deferred_keys_; }
  Result<void> set_keys(const std::vector<std::string>& pairs);

  void set_parameter(const std::string& name, const std::string& text);
  void set(OptionName name, const std::string& text);
  void set_nemesis_parameter(const std::string& dotted, std::string text) { nemesis_[dotted] = std::move(text); }
  void unset(OptionName name) { values_.erase(std::string(name)); }
  void unset_nemesis_parameter(const std::string& dotted) { nemesis_.erase(dotted); }

  // All values, resolved, as a configuration that repeats the run. Only a guest, which inherits no variables, needs
  // it with the secrets.
  [[nodiscard]] std::string to_toml(bool with_defaults = true, bool with_secrets = false) const;

 private:
  explicit Settings(const VerbSpec& verb) : verb_(&verb) {}
  // Returns false if they are not those that the verb takes.
  bool take_arguments(const CommandLine& line, std::vector<std::string>& problems);
  void take_keys(const CommandLine& line, std::vector<std::string>& problems);
  void read_file(const std::string& path, std::vector<std::string>& problems, std::string_view section = {});
  void read_toml(const Result<std::string>& source, const std::string& path, std::vector<std::string>& problems,
                 std::string_view section);
  void assign(std::string_view name, const std::string& text, const std::string& place,
              std::vector<std::string>& problems);
  void assign_dotted(const std::string& name, const std::string& text, const std::string& place,
                     std::vector<std::string>& problems);
  void assign_keys(const std::vector<std::string>& pairs, std::vector<std::string>& problems);
  [[nodiscard]] const std::string* find(std::string_view name) const;

  const VerbSpec* verb_;
  std::vector<std::string> arguments_, deferred_keys_;
  std::map<std::string, std::string, std::less<>> values_;  // given ones only
  std::map<std::string, std::string> nemesis_;              // "pause.interval" -> "5s"
  std::map<std::string, std::string> parameters_;
  std::set<std::string> set_by_key_;
};

// The values of nemesis.GROUP.mechanism; empty if the fault group has only one.
std::vector<std::string> mechanisms_of(std::string_view group);

}  // namespace faultline::cli
