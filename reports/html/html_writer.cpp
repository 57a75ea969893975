#include "html_writer.hpp"

#include <faultline/assert.hpp>

#include <fmt/format.h>

#include <cmath>
#include <utility>

#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {

std::string coordinate(double value) {
  FL_ASSERT(std::isfinite(value));
  std::string text = fmt::format("{:.1f}", value);
  if (text.ends_with(".0")) text.resize(text.size() - 2);
  return text == "-0" ? "0" : text;
}

namespace {

// Jenkins and others serve pages under a policy that switches the style sheet off. These attributes keep pictures and tables readable then;
// any rule of the style sheet overrides them.
std::string_view unstyled_look(std::string_view tag, std::string_view kind) {
  if (tag == "table") return R"( cellpadding="4")";
  const bool is_for_small_screens =
      kind.find("narrow") != std::string_view::npos || kind == "for-tablet" || kind == "for-phone";
  if (tag == "svg" && is_for_small_screens) return R"( display="none")";
  if (tag == "svg" && !kind.empty()) return R"( font-size="12" font-family="monospace" fill="currentColor")";
  if (tag == "text") return kind == "number" || kind == "on-leader" ? R"( fill="#fff")" : "";
  if (kind.empty() || (tag != "rect" && tag != "line" && tag != "path")) return "";
  if (kind == "shape" || kind == "zigzag" || kind == "skew") return R"( fill="none" stroke="#38c")";
  if (kind == "gap" || kind == "drop" || kind == "moment") return R"( stroke="#d43")";
  if (kind == "mark" || kind == "leader" || kind == "successes" || kind == "clean") return R"( fill="#26a")";
  if (kind == "outage" || kind == "violated") return R"( fill="#d43")";
  if (kind.starts_with("dots-")) return R"( stroke="#888" stroke-width="2" stroke-linecap="round")";
  if (kind == "hit" || kind == "not-serving") return R"( fill="#cbe" stroke="#63a")";
  return tag == "rect" || kind == "fill" || kind == "faulty" ? R"( fill="#8883")" : R"( stroke="#888")";
}

}  // namespace

void HtmlWriter::tag(std::string_view name, Attributes attributes, std::string_view end) {
  out_ += '<';
  out_ += name;
  std::string_view kind;
  for (const Attribute& attribute : attributes) {
    if (attribute.name == "class") kind = attribute.value;
    FL_ASSERT(attribute.name != "style" && !attribute.name.starts_with("on"));
    if (attribute.value.empty() && (attribute.name == "class" || attribute.name == "id")) continue;
    out_ += ' ';
    out_ += attribute.name;
    out_ += "=\"";
    out_ += xml(attribute.value);
    out_ += '"';
  }
  out_ += unstyled_look(name, kind);
  out_ += end;
}

HtmlWriter& HtmlWriter::open(std::string_view name, Attributes attributes) {
  tag(name, attributes, ">");
  open_.emplace_back(name);
  return *this;
}

HtmlWriter& HtmlWriter::close(std::string_view name) {
  FL_ASSERT(!open_.empty());
  FL_ASSERT(open_.back() == name);
  open_.pop_back();
  out_ += "</";
  out_ += name;
  out_ += '>';
  return *this;
}

HtmlWriter& HtmlWriter::empty(std::string_view name, Attributes attributes) {
  tag(name, attributes, "/>");
  return *this;
}

HtmlWriter& HtmlWriter::text(std::string_view text) {
  out_ += xml(text);
  return *this;
}

HtmlWriter& HtmlWriter::value(std::string_view text) { return element("bdi", {}, text); }

HtmlWriter& HtmlWriter::element(std::string_view tag, Attributes attributes, std::string_view text) {
  return open(tag, attributes).text(text).close(tag);
}

HtmlWriter& HtmlWriter::value_element(std::string_view tag, Attributes attributes, std::string_view text) {
  return open(tag, attributes).value(text).close(tag);
}

HtmlWriter& HtmlWriter::column_heads(const std::vector<std::string>& names, bool is_numbered) {
  open("thead").open("tr");
  if (is_numbered) element("th", {{"scope", "col"}, {"class", "n"}}, "#");
  for (const std::string& name : names) element("th", {{"scope", "col"}}, name);
  return close("tr").close("thead").open("tbody");
}

HtmlWriter& HtmlWriter::style(std::string_view css) {
  FL_ASSERT(css.find("</") == std::string_view::npos);
  out_ += "<style>";
  out_ += css;
  out_ += "</style>";
  return *this;
}

HtmlWriter& HtmlWriter::script(std::string_view javascript) {
  FL_ASSERT(javascript.find("</script") == std::string_view::npos);
  FL_ASSERT(javascript.find("<!--") == std::string_view::npos);
  out_ += "<script>";
  out_ += javascript;
  out_ += "</script>";
  return *this;
}

HtmlWriter& HtmlWriter::doctype() {
  out_ += "<!DOCTYPE html>\n";
  return *this;
}

HtmlWriter& HtmlWriter::line_break() {
  out_ += '\n';
  return *this;
}

HtmlWriter& HtmlWriter::append(HtmlWriter part) {
  out_ += part.take();
  return *this;
}

std::string HtmlWriter::take_piece() { return std::exchange(out_, {}); }

std::string HtmlWriter::take() {
  FL_ASSERT(open_.empty());
  return std::move(out_);
}

}  // namespace faultline::reports
