// The parts of the page, each of which writes one section or nothing.
#pragma once

#include <string>
#include <string_view>

#include <faultline/report.hpp>

#include "frame.hpp"
#include "html_writer.hpp"
#include "reports/conclusion.hpp"

namespace faultline::reports {

// The contradiction with the values it is about set as code; the words stay as they are.
void write_sentence(HtmlWriter& html, const Conclusion& conclusion);
void write_facts(HtmlWriter& html, const Conclusion& conclusion);
// The time of the leading finding, and the fault that was on then or came before it.
void write_circumstances(HtmlWriter& html, const Conclusion& conclusion);

// A figure with the timeline for wide screens and that for narrow ones. `id` is unique in the page.
void write_timelines(HtmlWriter& html, const History& history, const Anomaly& anomaly, const std::string& id);
// Timeline and longest legal prefix of one anomaly, side by side; the first one of a page comes with the primer. `id` is ours and unique in
// the page.
void write_evidence(HtmlWriter& html, const History& history, const Anomaly& anomaly, std::string_view id,
                    bool with_primer);
void write_revisions(HtmlWriter& html, const History& history, const Anomaly& anomaly, const RevisionView& view,
                     const std::string& id, std::string_view heading_tag);
// Of a valid verdict, if its certificate was asked for: the beginning of the order that was found for one key, drawn and listed.
void write_legal_order(HtmlWriter& html, const ReportInput& input);
// The log or the probes of the finding that the page is about, if that is one of the nodes; and the other such findings.
void write_node_evidence(HtmlWriter& html, const ReportInput& input);
void write_node_findings(HtmlWriter& html, const ReportInput& input);
// The advice, the command and the pictures, if the page is about a broken rule.
void write_leading_rule(HtmlWriter& html, const ReportInput& input);
// How many operations of each kind succeeded. Nothing for an empty history.
void write_outcomes(HtmlWriter& html, const ReportInput& input);
// The picture of the steps of a live finding, and its clues.
void write_account(HtmlWriter& html, const Conclusion& conclusion);
// What happened, sentence by sentence; nothing if nobody told.
void write_story(HtmlWriter& html, const ReportInput& input);
void write_minimal(HtmlWriter& html, const ReportInput& input);
void write_primer(HtmlWriter& html);
void write_others(HtmlWriter& html, const Conclusion& conclusion);

// These two write cards of their own. The second has the latencies and the errors.
void write_member_outages(HtmlWriter& html, const ReportInput& input);
void write_experience(HtmlWriter& html, const ReportInput& input);
void write_faults(HtmlWriter& html, const ReportInput& input);
void write_keys(HtmlWriter& html, const ReportInput& input);
// REQUIRES: the input is a run.
void write_log_files(HtmlWriter& html, const ReportInput& input);
void write_configuration(HtmlWriter& html, const ReportInput& input);
void write_remarks(HtmlWriter& html, const ReportInput& input);

// Of transactions. `heading`: the tag.
void write_transactions(HtmlWriter& html, const History& history, const Anomaly& anomaly, std::string_view heading);
void write_levels(HtmlWriter& html, const Isolation& isolation);

}  // namespace faultline::reports
