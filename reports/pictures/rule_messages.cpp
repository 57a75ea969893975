// The sequence diagram of a broken rule. A page may have no style attribute, so positions are classes that set
// variables: --lanes is the number of lanes, and --first, --last and --sender are lanes of one row, counted from 0.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "rule_pictures.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t most_sequence_lanes = 10;  // nine nodes and a client
constexpr std::size_t most_sequence_rows = 32;
constexpr std::string_view client_lane_name = "client";

// The two spacers of .seq-label shrink by equal amounts. That centres a label over its arrow, except where it would
// then leave the picture.
constexpr const char* sequence_css = R"css(
.seq{container-type:inline-size;font-size:13px;line-height:1.3;overflow-wrap:anywhere}
.seq ol{list-style:none}
.seq-names,.seq-lanes{display:grid;grid-template-columns:repeat(var(--lanes),minmax(0,1fr));justify-items:center}
.seq-names{position:sticky;top:0;z-index:1;background:var(--page);align-items:end;text-align:center;padding-bottom:5px}
.seq li{position:relative;isolation:isolate;display:grid;grid-template-columns:100%;padding:5px 0 3px;
--lane:calc(100%/var(--lanes));--length:calc((var(--last) - var(--first))*var(--lane));
--middle:calc((var(--first) + var(--last) + 1)/2/var(--lanes));--origin:calc((var(--sender) + .5)*var(--lane))}
.seq ol:not(:has(>:nth-child(9))) li{padding-top:12px}
.seq li:last-child{padding-bottom:22px}
.seq-lanes{position:absolute;inset:0;z-index:-1}
.seq-lanes i{border-left:2px solid var(--line)}
.seq-lanes .leads{border-left:10px solid var(--disc)}
.seq-label{grid-area:2/1;display:flex;align-items:end;text-align:center}
.seq-label::before{content:"";flex:0 calc(100 - 100*var(--middle)) calc(100%*var(--middle))}
.seq-label::after{content:"";flex:0 calc(100*var(--middle)) calc(100% - 100%*var(--middle))}
.seq-label bdi{flex:none;max-width:calc(var(--length) - 14px);background:var(--page)}
.seq .short bdi{max-width:max(var(--length) - 14px,19em);padding:0 3px}
.seq .event bdi{max-width:min(19em,100%);margin:3px 0;padding:2px 8px;border:1px solid;border-radius:4px;
color:var(--fault);background:var(--fault-fill)}
.seq-arrow{grid-area:3/1;width:calc(var(--length) - 12px);margin-left:calc((var(--first) + .5)*var(--lane) + 6px)}
.seq-arrow,.seq-arrow svg{overflow:visible}
.seq-remark{position:relative;grid-area:1/1;color:var(--soft);margin-bottom:3px}
.seq-remark bdi{background:var(--page)}
.seq-remark.leads{color:var(--disc)}
.seq-remark.left{margin-right:calc(100% - var(--origin) + 13px);text-align:right}
.seq-remark.right{margin-left:calc(var(--origin) + 13px)}
.seq-remark::before{content:"";position:absolute;top:.65em;width:9px;border-top:1px solid}
.seq-remark.left::before{right:-13px}
.seq-remark.right::before{left:-13px}
.event+.seq-remark{grid-row:3}
.seq .wrong,.seq .wrong .seq-remark{color:var(--bad);font-weight:700;stroke-width:2.4}
.seq .wrong .event bdi{color:inherit;background:var(--bad-fill)}
@container (min-width:460px){.seq-remark.beside{grid-area:2/1/4;align-self:end;margin-bottom:5px}}
@container (max-width:459px){
.seq ol,.seq-names{font-size:12px}
.seq-names:has(:nth-child(9)) b{font-weight:400}
.seq:not(.lanes-2,.lanes-3) .seq-label bdi{max-width:19em}
}
)css";

struct SequenceLane {
  std::string name;
  bool has_led = false;  // in the rows that were drawn so far
};

// The node that broke the rule stands in the middle, since most messages are its own. The client stands last.
std::vector<SequenceLane> sequence_lanes(const RuleViolation& violation, std::span<const RuleViolation::Row> rows) {
  std::vector<SequenceLane> lanes;
  const auto add = [&](const std::string& name, std::size_t limit) {
    if (!name.empty() && lanes.size() < limit && std::ranges::count(lanes, name, &SequenceLane::name) == 0)
      lanes.push_back({name});
  };
  for (const RuleViolation::Row& row : rows) {
    add(row.from, most_sequence_lanes);
    add(row.to, most_sequence_lanes);
  }
  // In a larger cluster, lanes without messages would take the width that the labels need.
  if (violation.logs.size() <= 3) {
    for (const RuleViolation::Log& log : violation.logs) add(log.node, 4);
  }
  std::ranges::sort(lanes, {},
                    [](const SequenceLane& lane) { return std::pair(lane.name == client_lane_name, lane.name); });
  if (std::erase_if(lanes, [&](const SequenceLane& lane) { return lane.name == violation.node; }) > 0)
    lanes.insert(lanes.begin() + std::ssize(lanes) / 2, SequenceLane{violation.node});
  return lanes;
}

// Where a row stands among the lanes. An event has its sender as its receiver.
struct SequencePlace {
  std::size_t sender, receiver, lanes;

  [[nodiscard]] std::size_t first() const { return std::min(sender, receiver); }
  [[nodiscard]] std::size_t last() const { return std::max(sender, receiver); }
  [[nodiscard]] bool is_event() const { return sender == receiver; }
  [[nodiscard]] bool points_right() const { return sender < receiver; }
  // The label of an arrow that spans less than a quarter of the picture may be wider than the arrow.
  [[nodiscard]] bool is_short() const { return 4 * (last() - first()) < lanes; }

  [[nodiscard]] std::string label_class() const {
    if (is_event()) return "seq-label event";
    return is_short() ? "seq-label short" : "seq-label";
  }
  // A remark stands behind the arrow's tail if there is space. Otherwise it gets a line of its own above the label.
  [[nodiscard]] std::string remark_class() const {
    const std::size_t lanes_behind = points_right() ? sender : lanes - 1 - sender;
    if (!is_short() && 4 * lanes_behind >= lanes)
      return points_right() ? "seq-remark beside left" : "seq-remark beside right";
    return 2 * sender >= lanes ? "seq-remark left" : "seq-remark right";
  }
};

void draw_sequence_arrow(HtmlWriter& html, const SequencePlace& place) {
  const bool points_right = place.points_right();
  // The head does not turn with the line, so a short line slopes less.
  const std::string tail_y = place.is_short() ? "9" : "3";
  const std::string tail = points_right ? "0" : "100%";
  const std::string tip = points_right ? "100%" : "0";
  html.open("svg", {{"class", "seq-arrow"}, {"width", "0"}, {"height", "16"}, {"aria-hidden", "true"}});
  html.open("g", {{"stroke", "currentColor"}, {"fill", "none"}});
  html.empty("line", {{"x1", tail}, {"y1", tail_y}, {"x2", tip}, {"y2", "11"}});
  html.open("svg", {{"x", tip}, {"y", "11"}});
  html.empty("path", {{"d", points_right ? "M-9-5 0 0-9.5 4" : "M9-5 0 0 9.5 4"}});
  html.close("svg").close("g").close("svg");
}

void draw_sequence_row(HtmlWriter& html, const RuleViolation::Row& row, const SequencePlace& place,
                       std::span<const SequenceLane> lanes) {
  html.open("li", {{"class", fmt::format("first-{} last-{} sender-{}{}", place.first(), place.last(), place.sender,
                                         row.is_wrong ? " wrong" : "")}});
  html.open("span", {{"class", "seq-lanes"}});
  for (const SequenceLane& lane : lanes) html.element("i", {{"class", lane.has_led ? "leads" : ""}}, "");
  html.close("span").open("span", {{"class", "visually-hidden"}}).value(outside(row.from, 40));
  if (!row.to.empty()) html.text(" to ").value(outside(row.to, 40));
  html.text(row.is_wrong ? ", against the rule: " : ": ").close("span");
  if (!row.label.empty()) html.value_element("span", {{"class", place.label_class()}}, outside(row.label));
  if (!place.is_event()) draw_sequence_arrow(html, place);
  if (!row.remark.empty()) {
    const std::string kind = place.remark_class() + (row.is_of_leader ? " leads" : "");
    html.value_element("div", {{"class", kind}}, outside(row.remark));
  }
  html.close("li").line_break();
}

}  // namespace

void draw_rule_messages(HtmlWriter& html, const RuleViolation& violation) {
  // The wrong message is among the last.
  const auto rows = std::span(violation.rows).last(std::min(violation.rows.size(), most_sequence_rows));
  std::vector<SequenceLane> lanes = sequence_lanes(violation, rows);
  const auto lane_named = [&](const std::string& name) {
    return static_cast<std::size_t>(std::ranges::find(lanes, name, &SequenceLane::name) - lanes.begin());
  };
  html.open("div", {{"class", fmt::format("seq lanes-{}", lanes.size())}});
  html.open("div", {{"class", "seq-names"}, {"aria-hidden", "true"}});
  for (const SequenceLane& lane : lanes) html.value_element("b", {}, fitted(lane.name, 24)).text(" ");
  html.close("div").open("ol");
  std::size_t omitted = violation.rows.size();
  for (const RuleViolation::Row& row : rows) {
    const SequencePlace place{.sender = lane_named(row.from),
                              .receiver = lane_named(row.to.empty() ? row.from : row.to),
                              .lanes = lanes.size()};
    if (place.last() == lanes.size()) continue;
    if (row.is_of_leader) lanes[place.sender].has_led = true;
    draw_sequence_row(html, row, place, lanes);
    --omitted;
  }
  html.close("ol").close("div");
  if (omitted > 0) html.element("p", {{"class", "legend"}}, counted(omitted, "row") + " could not be drawn.");
}

std::string rule_messages_style() {
  std::string css = sequence_css + 1;
  for (std::size_t lane = 0; lane < most_sequence_lanes; ++lane) {
    css += fmt::format(".lanes-{0}{{--lanes:{0}}}", lane + 1);
    for (const char* name : {"first", "last", "sender"}) css += fmt::format(".{0}-{1}{{--{0}:{1}}}", name, lane);
  }
  return css + "\n";
}

}  // namespace faultline::reports
