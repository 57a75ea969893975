// Section: one table of a description while it is read. Its texts may hold placeholders and parameters.
#pragma once

#include <functional>

#include <faultline/systems/description.hpp>

#include "adapters/platform/toml_table.hpp"

namespace faultline::systems {

// What the sections of one description share.
struct Reading : TomlProblems {
  Texts parameters;                    // are filled into every text
  std::set<std::string> placeholders;  // the others, as far as texts were read
};
// The placeholders that a text may hold.
using Allowed = std::vector<std::string>;
Allowed with(Allowed some, const Allowed& more);
// Whether it could be a placeholder without a dot.
bool is_plain_name(const std::string& name);

class Section : public TomlTable {
 public:
  Section(const toml::table* table, Reading& reading) : TomlTable(table, reading), reading_(reading) {}

  Section section(std::string_view key) { return {table_at(key), reading_}; }
  std::string text(std::string_view key, const Allowed& allowed = {}, std::string otherwise = {});
  // Above zero. It may be given by a parameter.
  Duration duration(std::string_view key, Duration otherwise);
  // One text or a list of them.
  std::vector<std::string> list(std::string_view key);
  Command words(std::string_view key, const Allowed& allowed = {});
  std::vector<Command> commands(std::string_view key, const Allowed& allowed);
  // One command or table, or a list of commands and tables. `read` makes a probe of a table.
  std::vector<Probe> steps(std::string_view key, const Allowed& allowed, const std::function<Probe(Section&)>& read);
  Texts texts(std::string_view key, const Allowed& allowed);
  // One regular expression or a list of them.
  std::vector<std::string> patterns(std::string_view key, bool may_match_all = false);
  // One number or a list of them.
  std::set<unsigned> numbers(std::string_view key, unsigned least, unsigned most);
  Value value(std::string_view key, const Allowed& allowed);

 private:
  std::string text_of(const toml::node& node, std::string_view key, const Allowed& allowed);
  Command words_of(const toml::node& node, std::string_view key, const Allowed& allowed);
  Value value_of(const toml::node& node, std::string_view key, const Allowed& allowed);

  Reading& reading_;
};

}  // namespace faultline::systems
