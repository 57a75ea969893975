#include "chart_canvas.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <utility>

namespace faultline::reports {
namespace {

bool continues_character(char byte) { return (static_cast<unsigned char>(byte) & 0xc0) == 0x80; }

// The first byte of a character stands for all of it.
double byte_width(char byte) {
  constexpr std::string_view slim = " ijlftrI.,:;'|!()[]/-", broad = "mwMW@%+=<>#~^&";
  if (continues_character(byte)) return 0;
  if (static_cast<unsigned char>(byte) >= 0x80 || broad.find(byte) != std::string_view::npos) return 12;
  if (slim.find(byte) != std::string_view::npos) return 4.6;
  return byte >= 'A' && byte <= 'Z' ? 9.5 : 7.7;
}

struct AnchorFacts {
  const char* name;
  double share_before;  // of the label's width
};

AnchorFacts facts_of(ChartCanvas::Anchor anchor) {
  if (anchor == ChartCanvas::Anchor::start) return {"start", 0};
  return anchor == ChartCanvas::Anchor::middle ? AnchorFacts{"middle", 0.5} : AnchorFacts{"end", 1};
}

}  // namespace

double label_width(std::string_view text) {
  double width = 0;
  for (const char byte : text) width += byte_width(byte);
  return width;
}

std::string label_start(std::string_view text, double room) {
  constexpr std::size_t fewest_bytes = 8;
  if (label_width(text) <= room) return std::string(text);
  double width = label_width("…");
  std::size_t end = 0;
  while (end < text.size() && width + byte_width(text[end]) <= room) width += byte_width(text[end++]);
  return end < fewest_bytes ? "" : std::string(text.substr(0, end)) + "…";
}

void ChartCanvas::box(std::string_view look, const Box& box, std::string_view tooltip) {
  shapes_.open("rect", {{"class", std::string(look)},
                        {"x", coordinate(box.left)},
                        {"y", coordinate(box.top)},
                        {"width", coordinate(box.right - box.left)},
                        {"height", coordinate(box.bottom - box.top)}});
  if (!tooltip.empty()) shapes_.element("title", {}, tooltip);
  shapes_.close("rect");
}

void ChartCanvas::path(std::string_view look, const std::string& steps) {
  if (!steps.empty()) shapes_.empty("path", {{"class", std::string(look)}, {"d", steps}});
}

bool ChartCanvas::try_label(const Label& label) {
  constexpr double half_height = 6.5, air = 4, to_baseline = 4;
  const AnchorFacts anchor = facts_of(label.anchor);
  const double width = label_width(label.text), left = label.x - anchor.share_before * width;
  const Box box{left, label.middle - half_height, left + width, label.middle + half_height};
  const auto touches = [&box](const Box& other) {
    return box.left < other.right + air && other.left < box.right + air && box.top < other.bottom &&
           other.top < box.bottom;
  };
  if (label.text.empty() || box.left < 0 || box.right > width_ || std::ranges::any_of(taken_, touches)) return false;
  taken_.push_back(box);
  labels_.element("text",
                  {{"class", std::string(label.look)},
                   {"x", fmt::format("{:.2f}%", 100 * label.x / width_)},
                   {"y", coordinate(label.middle + to_baseline)},
                   {"text-anchor", anchor.name}},
                  label.text);
  return true;
}

void ChartCanvas::write_to(HtmlWriter& html, const Outline& outline, ChartCanvas background) && {
  const std::string height = coordinate(outline.height);
  html.open("svg", {{"class", outline.class_name},
                    {"width", "100%"},
                    {"height", height},
                    {"role", "img"},
                    {"aria-labelledby", outline.id}});
  html.element("desc", {{"id", outline.id}}, outline.title);
  html.open("svg",
            {{"viewBox", fmt::format("0 0 {} {}", coordinate(width_), height)}, {"preserveAspectRatio", "none"}});
  html.append(std::move(background.shapes_)).append(std::move(shapes_)).close("svg").line_break();
  html.append(std::move(labels_)).close("svg").line_break();
}

}  // namespace faultline::reports
