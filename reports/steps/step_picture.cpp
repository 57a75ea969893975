// A page may have no style attribute, so positions are classes that set variables: --lanes is the number of lifelines,
// and --first and --last are the outer ones of a row, counted from 0.
#include "step_picture.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <span>

#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using RowKind = PictureRow::Kind;

constexpr std::size_t most_lifelines = 10;  // nine nodes and the clients

// The two spacers of .step-label shrink by equal amounts. That centres a label over its arrow or lifeline, except where
// it would then leave the picture.
constexpr const char* step_picture_css = R"css(
.steps{container-type:inline-size;max-width:960px;margin:10px 0;font-size:13px;line-height:1.3;overflow-wrap:anywhere}
.steps>details{margin:0}
.steps>ol{list-style:none}
.step,.step-head{display:grid;grid-template-columns:var(--split)}
.steps>*{--split:minmax(0,42%) minmax(0,1fr)}
.steps:where(:not(:has(.step-text>small)))>*{--split:minmax(0,33%) minmax(0,1fr)}
.steps.many-lanes>*{--split:minmax(0,31%) minmax(0,1fr)}
.steps.lanes-0>*{--split:minmax(0,1fr)}
.step-names,.step-lines{display:grid;grid-template-columns:repeat(var(--lanes),minmax(0,1fr));justify-items:center}
.step-names{grid-column:-2;align-items:end;text-align:center;padding-bottom:4px}
.step-text{display:flex;gap:6px;align-self:start;padding:7px 14px 3px 0}
.step-text>b{flex:none;min-width:1.4em;text-align:right;color:var(--soft);font-weight:400}
.step-text>span{flex:1;min-width:0}
.step-text small{color:var(--soft);font-size:12px;font-weight:400}
.step-text>small{flex:none;padding:1px 0 0 4px}
.step.found>.step-text,.step.found>.step-text>b{color:var(--bad);font-weight:650}
.step-rows{grid-column:-2;position:relative;isolation:isolate}
.step:last-child>.step-rows{padding-bottom:10px}
.step-lines{position:absolute;inset:0;z-index:-1}
.step-lines i{border-left:1px solid var(--cut)}
.step-row{padding:3px 0;--lane:calc(100%/var(--lanes));--length:calc((var(--last) - var(--first))*var(--lane));
--middle:calc((var(--first) + var(--last) + 1)/2/var(--lanes))}
.step-label{display:flex;align-items:end;text-align:center;text-wrap:balance}
.step-label::before{content:"";flex:0 calc(100 - 100*var(--middle)) calc(100%*var(--middle))}
.step-label::after{content:"";flex:0 calc(100*var(--middle)) calc(100% - 100%*var(--middle))}
.step-label bdi{flex:none;max-width:max(var(--length) - 12px,min(11em,100%));padding:0 3px;background:var(--page)}
.step-event bdi,.step-leader bdi,.step-operation bdi{min-width:calc(var(--length) + 30px);padding:2px 9px;
max-width:max(var(--length) + 30px,min(17em,100%));border:1px solid;border-radius:4px}
.step-event bdi{color:var(--fault);background:var(--fault-fill)}
.step-leader bdi{color:var(--disc-text);background:var(--disc);border-color:var(--disc)}
.step-operation bdi{color:var(--disc);background:var(--ok-fill)}
.step-arrow{display:block;position:relative;width:calc(var(--length) - 4px);margin:3px 0 4px;
margin-left:calc((var(--first) + .5)*var(--lane) + 2px);border-top:1px solid}
.step-arrow.leftwards{transform:scaleX(-1)}
.step-arrow::after{content:"";position:absolute;right:0;top:-4.5px;width:7px;height:7px;border:solid;
border-width:1px 1px 0 0;transform:translateX(-1px) rotate(45deg)}
.step-held{color:var(--unknown)}
.step-lost{color:var(--soft)}
.step-lost .step-arrow{border-color:transparent}
.step-lost .step-arrow::before{content:"";position:absolute;inset:-1px 18px auto 0;border-top:1px dashed}
.step-lost .step-arrow::after{content:"×";top:-9px;right:7px;width:auto;height:auto;border:0;transform:none;
font-size:16px;line-height:16px}
.step-wrong{color:var(--bad);font-weight:650}
.step-wrong .step-arrow{border-top-width:2px}
.step-wrong .step-arrow::after{top:-5.5px;border-width:2px 2px 0 0}
.step-wrong:not(:has(.step-arrow)) bdi{color:inherit;background:var(--bad-fill);border-color:currentColor}
.steps figcaption{color:var(--soft);font-size:12px;margin-top:4px}
@container (max-width:600px){
.steps.steps.steps>*{--split:minmax(0,1fr)}
.step-text{margin:2px 0;padding:3px 6px;border-radius:4px;background:var(--code)}
.step-label,.step-names{font-size:12px}
}
@media print{.step{break-inside:avoid}}
)css";

// In the order of RowKind.
constexpr std::array<std::string_view, 6> row_kind_names{"message", "lost", "held", "event", "leader", "operation"};

std::string_view name_of_kind(RowKind kind) { return row_kind_names.at(static_cast<std::size_t>(kind)); }

class StepDrawing {
 public:
  StepDrawing(HtmlWriter& html, const StepPicture& picture)
      : html_(html),
        picture_(picture),
        lanes_(std::span(picture.nodes).first(std::min(picture.nodes.size(), most_lifelines))) {}

  void draw() {
    const char* crowding = lanes_.size() > 5 ? " many-lanes" : "";
    html_.open("figure", {{"class", fmt::format("steps lanes-{}{}", lanes_.size(), crowding)}});
    list_earlier_steps();
    draw_names();
    html_.open("ol", {{"aria-label", "Steps and messages"}});
    std::size_t number = picture_.first_number;
    for (const PictureStep& step : picture_.steps) draw_step(step, step.text.empty() ? 0 : number++);
    html_.close("ol");
    if (const std::string text = caption(); !text.empty()) html_.value_element("figcaption", {}, text);
    html_.close("figure").line_break();
  }

 private:
  void list_earlier_steps() {
    if (picture_.earlier.empty() || picture_.first_number <= picture_.earlier.size()) return;
    html_.open("details").element("summary", {}, counted(picture_.first_number - 1, "earlier step"));
    html_.open("ol", {{"class", "story"}, {"start", std::to_string(picture_.first_number - picture_.earlier.size())}});
    for (const std::string& text : picture_.earlier) html_.value_element("li", {}, outside(text, 600));
    html_.close("ol").close("details");
  }

  void draw_names() {
    if (lanes_.empty()) return;
    html_.open("div", {{"class", "step-head"}, {"aria-hidden", "true"}}).open("div", {{"class", "step-names"}});
    for (const std::string& node : lanes_) html_.value_element("b", {}, outside(node, 40)).text(" ");
    html_.close("div").close("div");
  }

  // What a long sentence adds after its first clause is set smaller, so that the steps can be skimmed.
  void write_step_text(const PictureStep& step, std::size_t number) {
    constexpr std::size_t longest_plain = 60;
    const std::string text = outside(step.text, 600);
    const std::size_t addition = text.size() > longest_plain ? std::min(text.find("; "), text.find(" (")) : text.npos;
    html_.open("p", {{"class", "step-text"}}).element("b", {}, std::to_string(number)).text(" ");
    html_.open("span").open("bdi").text(text.substr(0, addition));
    html_.element("small", {}, text.substr(std::min(addition, text.size())));
    html_.close("bdi").close("span");
    if (!step.time.empty()) html_.text(" ").element("small", {}, outside(step.time, 20));
    html_.close("p");
  }

  void draw_step(const PictureStep& step, std::size_t number) {
    html_.open("li", {{"class", step.is_finding ? "step found" : "step"}});
    if (!step.text.empty()) write_step_text(step, number);
    html_.open("div", {{"class", "step-rows"}}).open("span", {{"class", "step-lines"}});
    for (std::size_t lane = 0; lane < lanes_.size(); ++lane) html_.element("i", {}, "");
    html_.close("span");
    for (const PictureRow& row : step.rows) row.is_arrow() ? draw_arrow(row) : draw_labels(row);
    html_.close("div").close("li").line_break();
  }

  // It is lanes_.size() for a node without a lifeline.
  [[nodiscard]] std::size_t lane_of(const std::string& node) const {
    return static_cast<std::size_t>(std::ranges::find(lanes_, node) - lanes_.begin());
  }

  // `hidden_words` say what the position shows, for those who cannot see it.
  void open_row(const PictureRow& row, std::size_t first, std::size_t last, const std::string& hidden_words) {
    const char* emphasis = row.is_wrong ? " step-wrong" : "";
    html_.open(
        "div",
        {{"class", fmt::format("step-row step-{} first-{} last-{}{}", name_of_kind(row.kind), first, last, emphasis)}});
    html_.value_element("span", {{"class", "visually-hidden"}}, hidden_words + (row.is_wrong ? ", wrongly: " : ": "));
    html_.value_element("span", {{"class", "step-label"}}, outside(row.label));
    drawn_kinds_.insert(row.kind);
  }

  void draw_arrow(const PictureRow& row) {
    const std::size_t from = row.nodes.size() == 2 ? lane_of(row.nodes.front()) : lanes_.size();
    const std::size_t to = row.nodes.size() == 2 ? lane_of(row.nodes.back()) : lanes_.size();
    if (std::max(from, to) == lanes_.size() || from == to) {
      ++undrawn_rows_;
      return;
    }
    const char* fate = row.kind == RowKind::lost_message ? ", lost" : "";
    open_row(row, std::min(from, to), std::max(from, to),
             fmt::format("{} to {}{}", outside(lanes_[from], 40), outside(lanes_[to], 40), fate));
    html_.element("span", {{"class", from < to ? "step-arrow" : "step-arrow leftwards"}}, "").close("div");
  }

  // Neighbours share one label.
  void draw_labels(const PictureRow& row) {
    const auto is_meant = [&row](const std::string& node) { return std::ranges::count(row.nodes, node) > 0; };
    auto first = std::ranges::find_if(lanes_, is_meant);
    if (first == lanes_.end()) ++undrawn_rows_;
    while (first != lanes_.end()) {
      const auto end = std::find_if_not(first, lanes_.end(), is_meant);
      open_row(row, lane_of(*first), lane_of(*std::prev(end)), outside(join({first, end}, ", ")));
      html_.close("div");
      first = std::find_if(end, lanes_.end(), is_meant);
    }
  }

  [[nodiscard]] std::string caption() const {
    std::vector<std::string> sentences;
    if (drawn_kinds_.contains(RowKind::lost_message)) sentences.emplace_back("× marks messages that were lost.");
    if (!picture_.caption.empty()) sentences.push_back(outside(picture_.caption, 600));
    if (undrawn_rows_ > 0) sentences.push_back(counted(undrawn_rows_, "row") + " could not be drawn.");
    return join(sentences, " ");
  }

  HtmlWriter& html_;
  const StepPicture& picture_;
  const std::span<const std::string> lanes_;
  std::set<RowKind> drawn_kinds_;
  std::size_t undrawn_rows_ = 0;
};

}  // namespace

void list_fields(auto& io, PictureRow& row) {
  io("kind", stored_fields::as_word(row.kind, row_kind_names));
  io("nodes", row.nodes);
  io("label", row.label);
  io("wrong", row.is_wrong);
}

void list_fields(auto& io, PictureStep& step) {
  io("text", step.text);
  io("time", step.time);
  io("rows", step.rows);
  io("finding", step.is_finding);
}

void list_fields(auto& io, StepPicture& picture) {
  io("nodes", picture.nodes);
  io("earlier", picture.earlier);
  io("first", picture.first_number);
  io("steps", picture.steps);
  io("caption", picture.caption);
}

void draw_step_picture(HtmlWriter& html, const StepPicture& picture) {
  if (!picture.steps.empty()) StepDrawing(html, picture).draw();
}

std::string step_picture_style() {
  std::string css = step_picture_css + 1;
  for (std::size_t lane = 0; lane < most_lifelines; ++lane)
    css += fmt::format(".lanes-{1}{{--lanes:{1}}}.first-{0}{{--first:{0}}}.last-{0}{{--last:{0}}}", lane, lane + 1);
  return css + "\n";
}

Value picture_value(const StepPicture& picture) { return stored_fields::stored_value(picture); }

StepPicture stored_picture(const Value& value) {
  auto picture = stored_fields::read_stored<StepPicture>(value, {.most_items = 500});
  if (stored_fields::as_number(value.get("first")) < 1) picture.first_number = 1;
  return picture;
}

}  // namespace faultline::reports
