#include "conclusion.hpp"

#include "properties/property_list.hpp"
#include "run/run_account.hpp"
#include "story.hpp"

namespace faultline {

Conclusion::Conclusion(const ReportInput& concluded, reports::Commands shown)
    : input(concluded),
      findings(reports::findings(input)),
      checks(reports::run_properties(input, findings)),
      headline(faultline::headline(input)),
      sentence(reports::first_sentence(*this)),
      commands(std::move(shown)) {}

const reports::RunAccount& Conclusion::account() const {
  if (!known_account) known_account = std::make_shared<const reports::RunAccount>(reports::run_account(*input.history));
  return *known_account;
}

std::string contradiction(const ReportInput& input) { return Conclusion(input).sentence; }
RunOutcome outcome_of(const ReportInput& input) { return outcome_of(Conclusion(input)); }
std::string render_terminal(const ReportInput& input, const TerminalStyle& style) {
  return render_terminal(Conclusion(input), style);
}
std::string render_verdict_json(const ReportInput& input) { return render_verdict_json(Conclusion(input)); }
std::string render_report_json(const ReportInput& input) { return render_report_json(Conclusion(input)); }
std::string render_markdown(const ReportInput& input) { return render_markdown(Conclusion(input)); }
std::string render_junit(const ReportInput& input) { return render_junit(Conclusion(input)); }
std::string render_annotations(const ReportInput& input) { return render_annotations(Conclusion(input)); }
void write_html(const ReportInput& input, const ReportSink& sink) { write_html(Conclusion(input), sink); }

}  // namespace faultline
