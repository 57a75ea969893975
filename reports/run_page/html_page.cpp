// report.html: the page of one run or history. Its first screen shows what the run survived, or what went wrong.
//
// The text and the pictures are static: complete in mail, in print and with scripts off. Behind them stand the whole
// history as data and the shell (reports/web), which draws it. Values from the system under test reach that script as
// data alone, and it may only ever make text of them.
#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "commands.hpp"
#include "conclusion.hpp"
#include "facts.hpp"
#include "html/frame.hpp"
#include "html/html_broken_rule.hpp"
#include "html/html_checks.hpp"
#include "html/html_parts.hpp"
#include "html/html_writer.hpp"
#include "html_faults.hpp"
#include "isolation.hpp"
#include "page_data/page_data.hpp"
#include "pictures/run_chart.hpp"
#include "run/goal_list.hpp"
#include "run/member_notes.hpp"
#include "run/run_account.hpp"
#include "shell.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {

using namespace reports;

namespace {

std::string page_title(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  std::string title = conclusion.headline;
  if (effective_verdict(input) == VerdictKind::invalid) {
    const Finding& finding = conclusion.findings.front();
    if (!finding.key.is_null()) title += " · " + show_key(finding.key, 40);
    if (!went_unnoticed(input)) title += " · " + outside(finding.detector, 40);
  }
  if (input.run) title += " · " + outside(input.run->workload, 40) + " on " + outside(input.run->target, 40);
  return title;
}

// The shell fills it; without scripts it stays away.
void write_shell_card(HtmlWriter& html, const std::string& id, std::string_view title) {
  html.open("div", {{"class", "card"}, {"id", id}, {"hidden", "hidden"}}).element("h2", {}, title);
  html.close("div").line_break();
}

class RunPage {
 public:
  explicit RunPage(const Conclusion& conclusion)
      : conclusion_(conclusion),
        input_(conclusion.input),
        account_(conclusion.account()),
        chart_(run_chart(conclusion, account_)),
        commands_(commands_from_page(input_)),
        has_members_(!member_notes(*input_.history).empty()),
        has_finding_(tone(input_) == Tone::bad),
        anomaly_(has_finding_ ? leading_anomaly(input_) : nullptr),
        node_finding_(leading_node_finding(input_)) {}

  [[nodiscard]] PageFrame frame() const {
    const auto breaks_rule = [](const Finding& finding) { return finding.violation != nullptr; };
    return {.title = page_title(conclusion_),
            .subject = subject(input_),
            .tone = tone_class(tone(input_)),
            .verdict = conclusion_.headline,
            .sentence = part(write_sentence),
            .tabs = {{"summary", "Summary", [this](HtmlWriter& html) { write_summary(html); }},
                     {"history", "History", [this](HtmlWriter& html) { write_history(html); }},
                     {"logs", "Logs", [this](HtmlWriter& html) { write_logs(html); }},
                     {"configuration", "Configuration", [this](HtmlWriter& html) { write_setup(html); }}},
            .css = run_chart_style() + (std::ranges::any_of(input_.observed, breaks_rule) ? broken_rule_style() : ""),
            .script = shell_script(),
            .folder = run_folder(input_),
            .index_page = input_.index_page};
  }

 private:
  using Part = std::function<void(HtmlWriter&, const Conclusion&)>;

  [[nodiscard]] PageContent part(const Part& write) const {
    return [this, write](HtmlWriter& html) { write(html, conclusion_); };
  }
  void card(HtmlWriter& html, const Part& write) const { write_card(html, {}, part(write)); }

  void write_summary(HtmlWriter& html) const {
    // What a deployment's members did is the picture of its finding too.
    const bool opens_with_chart = !has_finding_ || (anomaly_ == nullptr && has_members_);
    if (opens_with_chart) write_chart(html);
    if (has_finding_) write_card(html, {}, [this](HtmlWriter& inside) { write_finding(inside); });
    if (anomaly_ != nullptr || !has_finding_) write_card(html, {}, [this](HtmlWriter& inside) { write_steps(inside); });
    if (!opens_with_chart) write_chart(html);
    write_columns(
        html, ColumnWidths::even, [this](HtmlWriter& column) { write_what_was_tried(column); },
        [this](HtmlWriter& column) { write_card(column, {}, [this](HtmlWriter& inside) { write_result(inside); }); });
    card(html, write_node_findings);
    card(html, write_others);
    if (const Isolation* isolation = isolation_of(input_))
      write_card(html, {}, [isolation](HtmlWriter& inside) { write_levels(inside, *isolation); });
    if (tone(input_) != Tone::good) write_card(html, {"Details"}, part(write_facts));
    card(html, write_remarks);
  }

  void write_chart(HtmlWriter& html) const {
    if (!chart_) return;
    const bool follows_finding = has_finding_ && !html.is_blank();
    write_card(html, {.title = follows_finding ? "The whole run" : "", .id = "coverage"},
               [this](HtmlWriter& inside) { draw_run_chart(inside, *chart_); });
  }

  void write_finding(HtmlWriter& html) const {
    // The picture of a simulated run would push the command off the first screen.
    const bool opens_with_command = anomaly_ == nullptr && !input_.space_time.steps.empty() && !commands_.lines.empty();
    if (!caveat(input_).empty()) html.element("p", {{"class", "caveat"}}, caveat(input_));
    if (const std::vector<Finding>& found = conclusion_.findings; !found.empty() && !found.front().advice.empty())
      html.element("p", {{"class", "advice"}}, found.front().advice);
    if (anomaly_ != nullptr) {
      write_evidence(html, *input_.history, *anomaly_, "main", true);
    } else {
      write_leading_rule(html, input_);
      if (opens_with_command) write_commands(html, std::span(commands_.lines).first(1), commands_.directory);
      write_steps(html);
      write_node_evidence(html, input_);
    }
    write_circumstances(html, conclusion_);
    if (const std::string hint = probe_hint(input_); !hint.empty())
      html.element("p", {{"class", "advice"}}, "Hint: " + hint + ".");
    // A broken rule has the first command beside its advice.
    write_page_commands(html, !opens_with_command && (node_finding_ == nullptr || !node_finding_->violation));
  }

  void write_steps(HtmlWriter& html) const {
    if (!has_members_) write_account(html, conclusion_);
    if (input_.account.steps.size() < 2) write_story(html, input_);
  }

  void write_page_commands(HtmlWriter& html, bool with_first) const {
    const std::span<const CommandLine> commands = commands_.lines;
    if (commands.empty()) return;
    html.open("div", {{"id", "reproduce"}});
    if (with_first) write_commands(html, commands.first(1), commands_.directory);
    html.open("div", {{"class", "folds"}});
    write_fold(html, "More commands",
               [&](HtmlWriter& fold) { write_commands(fold, commands.subspan(1), commands_.directory_of_others); });
    write_minimal(html, input_);
    html.close("div").close("div");
  }

  // Without faults, the operations are what was tried.
  [[nodiscard]] bool opens_with_outcomes() const { return !has_finding_ && account_.faults.empty(); }

  void write_what_was_tried(HtmlWriter& html) const {
    write_card(html, {}, [this](HtmlWriter& inside) { write_fault_table(inside, *input_.history, account_); });
    if (has_members_) write_member_outages(html, input_);
    if (opens_with_outcomes()) card(html, write_outcomes);
  }

  void write_result(HtmlWriter& html) const {
    for (const std::string& gap : gap_lines_without_properties(input_))
      html.value_element("p", {{"class", "caveat"}}, "Not tested: " + gap);
    for (const Qualification& one : qualifications(input_))
      html.value_element("p", {{"class", "caveat"}}, outside(one.line(), 500));
    write_checks(html, conclusion_.checks);
    if (!has_finding_) write_page_commands(html, true);
  }

  void write_history(HtmlWriter& html) const {
    if (!input_.history->empty()) write_shell_card(html, "whole-history", "Whole history");
    if (!opens_with_outcomes()) card(html, write_outcomes);
    if (!has_members_) write_member_outages(html, input_);
    write_experience(html, input_);
    card(html, [](HtmlWriter& inside, const ReportInput& input) { write_faults(inside, input); });
    if (!went_unnoticed(input_)) card(html, write_keys);
    card(html, write_legal_order);
  }

  void write_logs(HtmlWriter& html) const {
    if (!input_.run || input_.run->logs.empty()) return;
    write_shell_card(html, "log-lines", "Logs of the nodes");
    card(html, write_log_files);
  }

  void write_setup(HtmlWriter& html) const {
    if (tone(input_) == Tone::good) write_card(html, {"Details"}, part(write_facts));
    card(html, write_configuration);
  }

  const Conclusion& conclusion_;
  const ReportInput& input_;
  const RunAccount& account_;
  std::optional<RunChart> chart_;
  Commands commands_;
  bool has_members_, has_finding_;
  const Anomaly* anomaly_;
  const Finding* node_finding_;
};

}  // namespace

void write_html(const Conclusion& conclusion, const ReportSink& sink) {
  const RunPage page(conclusion);
  const PageFrame frame = page.frame();
  HtmlWriter html;
  open_page(html, frame);
  html.open("script", {{"type", "application/octet-stream;base64"}, {"id", "faultline-data"}});
  sink(html.take_piece());
  write_page_data(conclusion.input, sink);
  close_page(html.close("script").line_break(), frame);
  sink(html.take());
}

std::string render_html(const ReportInput& input) {
  std::string page;
  write_html(input, [&page](std::string_view piece) { page += piece; });
  return page;
}

}  // namespace faultline
