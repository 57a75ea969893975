// Section: one table of a description while it is read. What is wrong with a value is noted with its place, and a harmless one is returned,
// so that all problems are found at once. Keys that nobody has asked for are problems when the section goes.
#pragma once

#include <toml++/toml.h>

#include <functional>

#include <faultline/systems/description.hpp>

namespace faultline::systems {

// What the sections of one description share.
struct Reading {
  std::multimap<std::pair<unsigned, unsigned>, std::string> problems;  // by line and column
  Texts parameters;                                                    // are filled into every text
  std::set<std::string> placeholders;                                  // the others, as far as texts were read

  // The same problem at the same place is noted once.
  void complain(const toml::source_region& at, const std::string& problem);
};
// The placeholders that a text may hold.
using Allowed = std::vector<std::string>;
Allowed with(Allowed some, const Allowed& more);
// "did you mean 'x'?", or the list.
std::string instead_of(std::string_view word, const std::vector<std::string>& known);
// Whether it could be a placeholder without a dot.
bool is_plain_name(const std::string& name);

class Section {
 public:
  // `table` may be null: it is not there.
  Section(const toml::table* table, Reading& reading) : table_(table), reading_(reading) {}
  ~Section();
  Section(const Section&) = delete;
  Section& operator=(const Section&) = delete;

  explicit operator bool() const { return table_ != nullptr; }
  // Null: it is not there.
  const toml::node* find(std::string_view key);
  [[nodiscard]] std::vector<std::string> keys() const;
  // At the key's value, else at the table.
  void complain(std::string_view key, const std::string& problem);

  Section section(std::string_view key);
  std::string text(std::string_view key, const Allowed& allowed = {}, std::string otherwise = {});
  bool flag(std::string_view key, bool otherwise = false);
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

  const toml::table* table_;
  Reading& reading_;
  std::vector<std::string> asked_;
};

}  // namespace faultline::systems
