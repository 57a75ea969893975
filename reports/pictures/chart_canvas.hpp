// ChartCanvas: an SVG that fills the width of its container. Its shapes stretch, while its labels keep their size.
//
// Everything is placed for the least width at which the picture is shown. At any greater width the labels only move
// further apart, so labels that do not overlap there overlap nowhere.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "html/html_writer.hpp"

namespace faultline::reports {

// In pixels, at 12 px in the widest of the usual fonts.
double label_width(std::string_view text);
// The beginning of a text that is too long, with "…". It is empty if too little of it would be left.
std::string label_start(std::string_view text, double room);

class ChartCanvas {
 public:
  enum class Anchor : std::uint8_t { start, middle, end };
  struct Label {
    std::string text;
    double x = 0, middle = 0;  // the middle of its height
    std::string_view look = {};
    Anchor anchor = Anchor::start;
  };
  struct Box {
    double left = 0, top = 0, right = 0, bottom = 0;
  };

  explicit ChartCanvas(double width) : width_(width) {}

  HtmlWriter& shapes() { return shapes_; }
  void box(std::string_view look, const Box& box, std::string_view tooltip = {});
  void path(std::string_view look, const std::string& steps);
  // Draws it unless it would leave the picture or touch an earlier label, and returns whether it did.
  bool try_label(const Label& label);

  struct Outline {
    std::string class_name, id, title;
    double height = 0;
  };
  // `background` is drawn behind all shapes.
  void write_to(HtmlWriter& html, const Outline& outline, ChartCanvas background) &&;

 private:
  double width_;
  HtmlWriter shapes_, labels_;
  std::vector<Box> taken_;
};

}  // namespace faultline::reports
