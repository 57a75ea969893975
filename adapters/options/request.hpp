// Request: what the user has asked of a subcommand. A command gets it as a constant. To ask for something else, as a
// replay does, it changes a copy.
//
// The build makes a field of each row of the option tables: --time-limit is `time_limit`, and `time_limit()` is its
// value. The options of other subcommands stay empty.
#pragma once

#include <faultline/result.hpp>

#include <map>
#include <set>

#include "typed_option.hpp"

namespace faultline::cli {

// The keys nemesis.GROUP.NAME, as in {"pause.interval", "5s"}.
using FaultKeys = std::map<std::string, std::string>;

struct Request {
  // Nothing is given.
  explicit Request(const VerbSpec& of = *find_verb("run"));
  // Reads the configuration file of `run`, then --set, then the flags; the later one wins. All problems are reported
  // together, each with its place.
  static Result<Request> parse(const VerbSpec& verb, const std::vector<std::string>& words);
  // A configuration of `run` alone, such as a run.toml. If `section` is not empty, only that table of the file is read.
  static Result<Request> from_file(const std::string& path, std::string_view section = {});

  // For a name that comes from a row or a file. REQUIRES: some subcommand has that option.
  Option& operator[](std::string_view name);
  const Option& operator[](std::string_view name) const { return const_cast<Request&>(*this)[name]; }
  // A copy with these options in place of its own.
  [[nodiscard]] Request including(const OptionList& others) const;
  // A copy with the KEY=VALUE pairs of --set.
  [[nodiscard]] Result<Request> including_keys(const std::vector<std::string>& pairs) const;

  // On the command line. An option that a file gives with its default asks for nothing, since a run.toml has them all.
  [[nodiscard]] bool is_typed(const Option& option) const;
  // The target is one of the catalogue, and no --system is given.
  [[nodiscard]] bool is_from_catalogue() const;
  [[nodiscard]] bool is_described() const { return system.is_given() || is_from_catalogue(); }
  // REQUIRES: is_described().
  [[nodiscard]] std::string description_path() const;
  // Empty if it is not given.
  [[nodiscard]] std::string fault_key(const std::string& name) const;
  // Bad input if a stored secret is not known, because its variable is not set.
  [[nodiscard]] Result<void> require_secrets() const;
  // As a configuration file. Only a guest, which inherits no variables, needs it with the secrets.
  [[nodiscard]] std::string to_toml(bool with_defaults = true, bool with_secrets = false) const;

  const VerbSpec* verb;
  std::vector<std::string> arguments;
#include "request_fields.inc"
  FaultKeys fault_keys;
  std::map<std::string, std::string> parameters;  // of the description, with their secrets concealed
  std::set<std::string> flags;                    // the options that came from flags
  bool is_stored = false;                         // It is from a run that has taken place, and that must still open.
  std::set<std::string> keys_of_set;              // the options and fault keys that came from --set
  std::vector<std::string> deferred_keys;         // the pairs of `replay --set`, which are for the recorded run
  bool upgrades_later = false;  // This run only examines the system, and those after it may upgrade it.
};

// The values of nemesis.GROUP.mechanism; empty if the fault group has only one.
std::vector<std::string> mechanisms_of(std::string_view group);

}  // namespace faultline::cli
