#include "html_broken_rule.hpp"

#include <algorithm>
#include <utility>

#include "frame.hpp"
#include "pictures/rule_pictures.hpp"
#include "steps/finding_pictures.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* broken_rule_css = R"css(
.rule-evidence{container-type:inline-size;margin:10px 0}
.rule-parts{display:grid;grid-template-columns:minmax(0,1fr);gap:16px 28px}
.rule-parts :is(h2,h3){font-size:14px;font-weight:700;color:var(--text);margin:16px 0 6px}
.rule-parts>div>:first-child{margin-top:0}
.rule-parts .more{font-weight:400;font-size:12px}
.rule-parts .legend{margin-top:10px}
.rule-parts p{overflow-wrap:anywhere}
.rule-parts pre{margin:0;padding:8px 10px;border:0;border-radius:4px;background:var(--code);font-size:13px;
white-space:pre-wrap;overflow-wrap:anywhere}
.rule-parts pre strong{color:var(--bad)}
.rule-parts a{white-space:nowrap}
body:has(#history[hidden]) .rule-parts a[href="#history"]{display:none}
@container (min-width:1000px){.rule-parts:has(>div+div){grid-template-columns:minmax(0,1fr) max(340px,32%)}}
)css";

// The position after the JSON string that opens at `quote`, or the end of a text that was cut short.
std::size_t end_of_json_string(std::string_view json, std::size_t quote) {
  for (std::size_t at = quote + 1; at < json.size(); ++at) {
    if (json[at] == '"') return at + 1;
    if (json[at] == '\\') ++at;
  }
  return json.size();
}

struct JsonStretch {
  std::size_t begin = 0, end = 0;
};

// A key with its value; empty if there is none. The outermost wins, since a message and its entries both have a term.
// No parser would do, because the text may end anywhere.
JsonStretch outermost_json_member(std::string_view json, const std::string& key) {
  const std::string quoted = '"' + key + '"';
  JsonStretch member;
  std::optional<int> member_depth;
  int depth = 0;
  for (std::size_t at = 0; at < json.size(); ++at) {
    if (json[at] == '"') {
      const std::size_t end = end_of_json_string(json, at);
      const std::size_t next = json.find_first_not_of(' ', end);
      const bool is_key = json.substr(at, end - at) == quoted && next < json.size() && json[next] == ':';
      if (is_key && (!member_depth || depth < *member_depth)) {
        member = {at, json.size()};
        member_depth = depth;
      }
      at = end - 1;
      continue;
    }
    const bool closes = json[at] == '}' || json[at] == ']';
    if ((closes || json[at] == ',') && member_depth == depth) member.end = std::min(member.end, at);
    if (closes) --depth;
    if (json[at] == '{' || json[at] == '[') ++depth;
  }
  return member;
}

// JSON has no spaces at which a line could wrap, so it may wrap after each comma.
void write_wrapping_json(HtmlWriter& html, std::string_view json) {
  for (std::size_t end = json.find_first_of(",\n"); end != std::string_view::npos; end = json.find_first_of(",\n")) {
    html.text(json.substr(0, end));
    if (json[end] == ',') {
      html.text(",").empty("wbr");
    } else {
      html.line_break();
    }
    json.remove_prefix(end + 1);
  }
  html.text(json);
}

void write_wrong_message(HtmlWriter& html, const RuleViolation& violation) {
  constexpr std::size_t most_characters = 4000;
  std::string_view message = violation.message;
  html.open("pre", {{"class", "mono"}});
  if (const std::size_t newline = message.find('\n'); newline != std::string_view::npos) {
    html.value(outside(message.substr(0, newline))).line_break();
    message.remove_prefix(newline + 1);
  }
  const std::string body = cut(message, most_characters);
  const JsonStretch wrong = violation.field.empty() ? JsonStretch() : outermost_json_member(body, violation.field);
  write_wrapping_json(html.open("bdi"), body.substr(0, wrong.begin));
  if (wrong.end > wrong.begin) {
    write_wrapping_json(html.open("strong"), body.substr(wrong.begin, wrong.end - wrong.begin));
    html.close("strong");
  }
  write_wrapping_json(html, body.substr(wrong.end));
  html.close("bdi").close("pre");
}

void write_logs_and_message(HtmlWriter& html, const RuleViolation& violation, const RuleContext& context) {
  const std::string_view heading = context.heading_tag;
  const auto followed = context.consequences.empty() ? std::span(violation.followed) : context.consequences;
  const bool shows_logs = std::ranges::any_of(violation.logs, [](const auto& log) { return !log.terms.empty(); });
  if (!shows_logs && violation.message.empty() && followed.empty()) return;
  html.open("div");
  if (shows_logs) {
    html.open(heading).text("Logs at that moment");
    html.element("span", {{"class", "more"}}, ", as the messages show them").close(heading);
    draw_rule_logs(html, violation);
  }
  if (!violation.message.empty()) write_wrong_message(html.element(heading, {}, "The message"), violation);
  if (!followed.empty()) html.element(heading, {}, "What followed");
  for (const std::string& sentence : followed) {
    html.open("p").value(spoken(sentence));
    if (&sentence == &followed.back() && !context.history_link.empty())
      html.text(" ").element("a", {{"href", context.history_link}}, "See the history");
    html.close("p");
  }
  html.close("div");
}

}  // namespace

void write_rule_advice(HtmlWriter& html, const RuleViolation& violation, const std::string& own_advice) {
  html.element("p", {{"class", "advice"}}, own_advice.empty() ? rule_advice(&violation) : own_advice);
  if (violation.is_guess) html.element("p", {{"class", "caveat"}}, guessed_fields_caveat);
}

void write_rule_evidence(HtmlWriter& html, const RuleViolation& violation, const RuleContext& context) {
  html.open("div", {{"class", "rule-evidence"}}).open("div", {{"class", "rule-parts"}});
  if (!violation.rows.empty()) {
    draw_step_picture(html.open("div"), picture_of_rule(violation));
    html.close("div");
  }
  write_logs_and_message(html, violation, context);
  html.close("div").close("div").line_break();
}

void write_rule_fold(HtmlWriter& html, const RuleViolation& violation, const RuleContext& context) {
  HtmlWriter parts;
  write_logs_and_message(parts, violation, context);
  if (parts.is_blank()) return;
  write_fold(html, "The logs and the message", [&parts](HtmlWriter& fold) {
    fold.open("div", {{"class", "rule-parts"}}).append(std::move(parts)).close("div");
  });
}

std::string broken_rule_style() { return broken_rule_css + rule_logs_style(); }

}  // namespace faultline::reports
