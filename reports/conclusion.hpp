// Conclusion: what a ReportInput amounts to. It is derived once, and every format renders that one value. Pure.
#pragma once

#include <memory>

#include <faultline/report.hpp>

#include "commands.hpp"
#include "reports/outcome.hpp"

namespace faultline {

namespace reports {
struct RunAccount;
}

struct Conclusion {
  // REQUIRES: the input outlives it, and does not change meanwhile.
  explicit Conclusion(const ReportInput& concluded)
      : Conclusion(concluded, reports::commands_from_anywhere(concluded)) {}
  Conclusion(const ReportInput& concluded, reports::Commands shown);
  // NOLINTNEXTLINE(google-explicit-constructor): Most parts of a report need only the input.
  operator const ReportInput&() const { return input; }

  // It takes a pass over the history, so it is made once, and only if a format asks for it.
  [[nodiscard]] const reports::RunAccount& account() const;

  const ReportInput& input;
  mutable std::shared_ptr<const reports::RunAccount> known_account;  // The sentence may need it.
  const std::vector<Finding> findings;                               // see reports::findings()
  const std::vector<Property> checks;                                // empty unless it is of a live run
  const std::string headline, sentence;
  const reports::Commands commands;
};

// The installed functions of these names conclude their input, and call these.
RunOutcome outcome_of(const Conclusion& conclusion);
std::string render_terminal(const Conclusion& conclusion, const TerminalStyle& style);
std::string render_verdict_json(const Conclusion& conclusion);
std::string render_report_json(const Conclusion& conclusion);
std::string render_markdown(const Conclusion& conclusion);
std::string render_junit(const Conclusion& conclusion);
std::string render_badge(const Conclusion& conclusion);
std::string render_annotations(const Conclusion& conclusion);
void write_html(const Conclusion& conclusion, const ReportSink& sink);

}  // namespace faultline
