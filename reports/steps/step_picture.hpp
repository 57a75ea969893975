// StepPicture: how a finding came about, as one column of time. Each node has a lifeline, and the numbered steps stand
// beside the few messages that matter. Pure.
//
// It is drawn as HTML, so the browser wraps its labels, which keep their size at any width and cannot overlap. Without
// a style sheet it reads as a list. Any field may come from a file, and may be empty or inconsistent.
#pragma once

#include <faultline/value.hpp>

#include <cstdint>
#include <string>
#include <vector>

#include "html/html_writer.hpp"

namespace faultline::reports {

// An arrow from the first of its nodes to the second, or a label on the lifelines of all its nodes.
struct PictureRow {
  enum class Kind : std::uint8_t { message, lost_message, held_message, event, leader, operation };

  Kind kind = Kind::message;
  std::vector<std::string> nodes;
  std::string label;
  bool is_wrong = false;

  [[nodiscard]] bool is_arrow() const { return kind <= Kind::held_message; }
  friend bool operator==(const PictureRow&, const PictureRow&) = default;
};

struct PictureStep {
  std::string text;                   // empty for the messages before the first step, which have no number
  std::string time = {};              // empty if it is not known
  std::vector<PictureRow> rows = {};  // the step itself, and the messages between it and the next one
  bool is_finding = false;

  friend bool operator==(const PictureStep&, const PictureStep&) = default;
};

struct StepPicture {
  std::vector<std::string> nodes = {};    // in the order of their lifelines; empty: the steps are only listed
  std::vector<std::string> earlier = {};  // the last steps before those that are drawn
  std::size_t first_number = 1;           // of the first step that is drawn
  std::vector<PictureStep> steps = {};
  std::string caption = {};  // what was left out, and other remarks

  friend bool operator==(const StepPicture&, const StepPicture&) = default;
};

// Draws nothing for a picture without steps.
void draw_step_picture(HtmlWriter& html, const StepPicture& picture);
std::string step_picture_style();

// A run stores its pictures, so that the page of a campaign can show them without checking the run again.
Value picture_value(const StepPicture& picture);
StepPicture stored_picture(const Value& value);

}  // namespace faultline::reports
