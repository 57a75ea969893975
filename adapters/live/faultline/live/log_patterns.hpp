// LogPatterns: which lines of a node's log are fatal.
//
// The default patterns match the forms that runtimes print for assertions, panics and sanitizer reports, never a single
// word: lines at level ERROR are normal under faults. Patterns are Perl regular expressions, searched anywhere in a line.
// Immutable; any thread.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// One regular expression.
class LinePattern {
 public:
  // REQUIRES: it passes check().
  explicit LinePattern(const std::string& pattern);
  // Bad input: the pattern is malformed.
  static Result<void> check(const std::string& pattern);

  [[nodiscard]] bool matches(std::string_view line) const;
  [[nodiscard]] bool has_group() const;
  // Returns the text of the first group that took part in the match, or nothing if the line does not match.
  [[nodiscard]] std::optional<std::string> capture(std::string_view line) const;

 private:
  struct Compiled;
  std::shared_ptr<const Compiled> compiled_;
};

class LogPatterns {
 public:
  // `fatal` adds to the defaults; a line that matches one of `harmless` is never fatal. `turned_off` are the fatal
  // lines after which a daemon stays up and serves nothing. REQUIRES: each passes check().
  explicit LogPatterns(const std::vector<std::string>& fatal = {}, const std::vector<std::string>& harmless = {},
                       const std::vector<std::string>& turned_off = {});
  // Bad input: the pattern is malformed, or matches every line.
  static Result<void> check(const std::string& pattern);

  [[nodiscard]] bool is_fatal(std::string_view line) const;
  [[nodiscard]] bool awaits_restart(std::string_view line) const;
  // Whether the line speaks of an error. Good enough to choose what to quote, not to report a finding.
  [[nodiscard]] bool reads_like_an_error(std::string_view line) const;

 private:
  struct Compiled;
  std::shared_ptr<const Compiled> compiled_;
};

}  // namespace faultline::live
