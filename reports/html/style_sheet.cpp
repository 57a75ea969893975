#include "style_sheet.hpp"

#include "palette.hpp"
#include "shell.hpp"
#include "steps/step_picture.hpp"

namespace faultline::reports {

namespace {

constexpr const char* page_rules = R"css(
*{box-sizing:border-box}
html{-webkit-text-size-adjust:100%;text-size-adjust:100%}
body{margin:0;background:var(--page);color:var(--text);font:14px/1.45 system-ui,-apple-system,"Segoe UI",Roboto,"Helvetica Neue",Arial,sans-serif;font-variant-numeric:tabular-nums}
.page{max-width:1480px;margin:0 auto;padding:18px 30px 28px}
h1,h2,h3,p,dl,dd,ol,figure,table{margin:0;padding:0}
h1{font-size:26px;line-height:1.2;font-weight:700;letter-spacing:-.01em}
h2{font-size:13px;font-weight:650;color:var(--soft);margin-bottom:8px}
h2 .more{font-weight:400}
h3{font-size:13px;font-weight:650;margin:14px 0 4px}
code,.mono,.cmd,.op-text{font-family:ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono","Liberation Mono",monospace;font-size:.92em}
bdi{unicode-bidi:isolate}
bdi,.sentence,svg text{white-space-collapse:preserve}
a{color:inherit}
:focus-visible{outline:2px solid var(--focus);outline-offset:2px}
.bad{--tone:var(--bad)}.good{--tone:var(--good)}.unknown{--tone:var(--unknown)}.broken{--tone:var(--broken)}
.sentence{font-size:20px;line-height:1.38;margin:12px 0;max-width:72em;overflow-wrap:anywhere;text-wrap:pretty}
.sentence code{background:var(--code);border-radius:4px;padding:1px 6px;font-size:.88em;box-decoration-break:clone;-webkit-box-decoration-break:clone}
.sentence strong{font-weight:700;white-space:nowrap}
.facts{display:flex;flex-wrap:wrap;gap:6px 28px}
.facts dt{color:var(--soft);font-size:12px}
.facts dd{font-weight:600;overflow-wrap:anywhere;text-wrap:balance}
.evidence{display:grid;grid-template-columns:minmax(0,1fr) minmax(320px,392px);gap:16px 34px;margin-top:16px}
section{margin-top:22px}
.evidence>section{margin-top:0;min-width:0}
.table{overflow-x:auto}
table{border-collapse:collapse;width:100%}
th{font-size:12px;font-weight:400;color:var(--soft);text-align:left}
th,td{padding:4px 10px 4px 0;vertical-align:baseline;border-bottom:1px solid var(--line)}
th:last-child,td:last-child{padding-right:0}
tbody th{font-size:inherit;color:inherit}
td,tbody th{overflow-wrap:anywhere}
.n{width:34px;white-space:nowrap}
.num{text-align:right;white-space:nowrap}
.disc{display:inline-block;min-width:18px;height:18px;border-radius:9px;padding:0 4px;background:var(--disc);color:var(--disc-text);font-size:11px;line-height:18px;text-align:center}
.disc.x{background:var(--bad);color:var(--bad-disc-text)}
.disc.ctx{background:none;color:var(--soft);box-shadow:inset 0 0 0 1.5px var(--soft)}
.disc.maybe{background:none;color:var(--open);box-shadow:inset 0 0 0 1.5px var(--open)}
.state{white-space:pre-wrap}
.changed{background:var(--change);border-radius:3px;font-weight:650;padding:0 5px;margin-left:-5px}
.candidates{margin-top:12px}
.candidates caption{text-align:left;font-size:13px;font-weight:650;color:var(--soft);padding-bottom:3px}
.candidates th+th,.candidates .what td+td{width:23%}
.candidates .why{color:var(--soft);font-size:13px;border-bottom:1px solid var(--line);padding-top:0}
.candidates tr.what td{border-bottom:0;padding-bottom:1px}
.revisions td:first-child{width:5em;padding-left:8px}
.revisions tr.wrong td{background:var(--bad-fill)}
.core{margin:8px 0 0;padding-left:18px}
.candidates tr.stuck td{background:var(--bad-fill)}
.candidates tr.stuck td:first-child{box-shadow:inset 3px 0 var(--bad);padding-left:8px}
.candidates tr.stuck .op-text{color:var(--bad);font-weight:650}
.candidates tr.stuck .why{color:var(--text)}
.commands{list-style:none;background:var(--code);border-radius:6px;margin:10px 0 0;padding:5px 10px}
.commands li{display:flex;flex-wrap:wrap;gap:0 14px;align-items:baseline;padding:1px 0}
.cmd{user-select:all;-webkit-user-select:all;overflow-wrap:anywhere}
.commands .note,.directory{color:var(--soft);font-size:12.5px}
.directory{margin-top:3px}
.legend{display:flex;flex-wrap:wrap;gap:1px 16px;color:var(--soft);font-size:12px;list-style:none;padding:0;margin:4px 0 0}
.legend b{color:var(--text);font-weight:650}
details{margin-top:8px}
summary{cursor:pointer;color:var(--soft);font-size:13px;min-height:24px;overflow-wrap:anywhere}
details pre{background:var(--panel);border:1px solid var(--line);border-radius:6px;padding:9px 12px;margin:6px 0 0;overflow-x:auto;font-size:12px;line-height:1.5}
.primer{max-width:72em;color:var(--text)}
.primer p{margin:6px 0}
.others{list-style:none;padding:0}
.others>li{border-top:1px solid var(--line);padding:8px 0}
.others .what{font-weight:650;margin-right:8px}
.config{display:grid;grid-template-columns:repeat(auto-fill,minmax(290px,1fr));gap:2px 30px}
.config div{display:flex;gap:10px;border-bottom:1px solid var(--line);padding:3px 0}
.config dt{color:var(--soft);flex:0 0 11em}
.config dd{overflow-wrap:anywhere;min-width:0}
.word{white-space:nowrap}.word.valid{color:var(--good)}.word.invalid{color:var(--bad);font-weight:650}.word.undecided{color:var(--unknown)}
.remarks{color:var(--soft);padding-left:1.2em;margin:0}
.excerpt{margin:10px 0}.excerpt pre{background:var(--panel);border:1px solid var(--line);border-radius:6px;padding:9px 12px;margin:4px 0 0;font-size:12px;line-height:1.35;white-space:pre-wrap;overflow-wrap:anywhere}.excerpt strong{color:var(--bad)}
.untested{--tone:var(--soft)}
.caveat{border-left:3px solid var(--unknown);padding-left:10px;margin-bottom:10px}
.story{padding-left:2em}.story li{margin:3px 0}
h2,h3,li{overflow-wrap:anywhere}
.figures td+td{overflow-wrap:normal}
.figures th.num{white-space:normal}.figures :is(td,th).num{padding:4px 0 4px 14px}
.figures td small{display:block;color:var(--soft);font-size:12.5px}
.on-paper{display:none}
footer{margin-top:24px;color:var(--soft);font-size:12px}
)css";

// Pages are as wide as --edge lets them be. The script sets "tabbed" on the root, and "shown" on one tab.
constexpr const char* frame_rules = R"css(
.framed{--edge:max(40px,50% - 720px);--gap:14px;background:var(--ground)}
.top{background:var(--page);border-bottom:1px solid var(--line);padding:14px var(--edge) 0}
.framed>nav{background:var(--page);color:var(--soft);font-size:13px;padding:10px var(--edge) 0}
.subject{color:var(--soft);font-size:13px;overflow-wrap:anywhere}
.top h1{color:var(--tone);margin-top:4px;overflow-wrap:anywhere}
.top .sentence{font-size:18px;margin:8px 0 0;padding-bottom:12px}
.tabs{display:flex;flex-wrap:wrap;gap:0 26px;margin-top:-6px}
.tabs a{color:var(--soft);text-decoration:none;padding:6px 0 7px;border-bottom:2px solid transparent}
.tabs a:hover{color:var(--text)}
.tabs a[aria-current]{color:var(--text);font-weight:700;border-color:var(--text)}
.framed>main{padding:4px var(--edge) 0}
.framed>footer{margin:0;padding:18px var(--edge) 24px}
.tab{margin:0}
.tab-title{font-size:18px;color:var(--text);margin:28px 0 0}
.tab:first-child>.tab-title{display:none}
@media screen{.tabbed .tab:not(.shown),.tabbed .tab-title{display:none}}
.card{background:var(--page);border:1px solid var(--line);border-radius:8px;margin-top:var(--gap);padding:14px 18px;
min-width:0}
.card>:first-child,.card>:first-child>.commands:first-child,.card>:first-child>section:first-child{margin-top:0}
.card>h2,.card>section>h2{font-size:15px;font-weight:700;color:var(--text)}
.card>h2.finding-title{font-size:18px;line-height:1.3;color:var(--tone)}
.card :is(th,td){border-color:var(--faint)}
.card tbody:last-child>tr:last-child>*{border-bottom:0}
.card>h2:not(:first-child){margin-top:16px}
.card h2 .more{color:var(--soft);font-size:13px}
.card .evidence h2{color:var(--text)}
.when{margin-top:10px;overflow-wrap:anywhere}
.lead{font-size:15px;margin:4px 0;overflow-wrap:anywhere}
.advice{color:var(--soft);font-size:13px;margin:4px 0;overflow-wrap:anywhere}
.columns{display:grid;grid-template-columns:repeat(2,minmax(0,1fr));gap:0 var(--gap);align-items:start}
.columns.uneven{grid-template-columns:minmax(0,2fr) minmax(0,1fr)}
.folds{display:flex;flex-wrap:wrap;gap:0 18px}
.folds>details{min-width:0}
.folds>details[open]{flex-basis:100%}
.checks{container-type:inline-size}
.checks ul{list-style:none;margin:0;padding:0}
.checks li{display:grid;grid-template-columns:26px minmax(0,6fr) minmax(0,5fr);align-items:baseline;padding:4px 0}
.checks li+li{border-top:1px solid var(--faint)}
.checks b{color:var(--tone)}
.checks li>span{padding-right:12px}
.checks .bad>span{color:var(--bad);font-weight:650}
.checks li>div{color:var(--soft);font-size:13px;overflow-wrap:break-word}
@container (max-width:480px){.checks li{grid-template-columns:26px minmax(0,1fr)}.checks li>div{grid-column:2}}
@media (max-width:1000px){.framed{--edge:20px}.columns,.columns.uneven{grid-template-columns:minmax(0,1fr)}}
@media (max-width:560px){
.framed{--edge:14px;--gap:10px}
.framed>main{padding:0 6px}
.top .sentence{font-size:16px}
.tabs{gap:0 18px}
.card{padding:12px 10px}
}
@media print{
.framed{--edge:0px;--gap:6px;background:none;zoom:.78}
.framed>footer{padding:6px 0 0}
.top{padding-top:0}
.columns{grid-template-columns:repeat(2,minmax(0,1fr))}
.config{grid-template-columns:repeat(3,minmax(0,1fr));gap:0 14px}
.config div{padding:1px 0}
.config dt{flex-basis:8em}
.tabs{display:none}
.tab-title{font-size:12pt;margin-top:10px}
.card{padding:6px 10px}
}
)css";

constexpr const char* picture_rules = R"css(
svg.timeline{width:100%;height:auto;overflow:visible}
.picture:has(.crowded){max-height:440px;overflow-y:auto;border-bottom:1px solid var(--line)}
.wide{display:block}
.narrow{display:none}
.timeline text{font:12px ui-monospace,SFMono-Regular,Menlo,Consolas,"DejaVu Sans Mono","Liberation Mono",monospace;fill:var(--text);unicode-bidi:isolate}
.timeline .lane{fill:var(--text)}
.timeline .label{paint-order:stroke;stroke:var(--page);stroke-width:3px;stroke-linejoin:round}
.timeline .rule{stroke:var(--line)}
.timeline .axis{stroke:var(--soft)}
.timeline .tick{fill:var(--soft);font-size:11px}
.timeline .tint{fill:var(--fault-tint)}
.timeline .stripe{fill:var(--fault-fill)}
.timeline .edge{stroke:var(--fault);stroke-dasharray:1 2}
.timeline .fault{fill:var(--fault);font-size:11px}
.timeline .cut{fill:var(--page)}
.timeline .zigzag{fill:none;stroke:var(--cut)}
.timeline .drop{stroke:var(--bad);stroke-dasharray:2 3}
.timeline .gap{stroke:var(--bad);stroke-width:1.5}
.timeline .gap-label{fill:var(--bad);font-weight:700;paint-order:stroke;stroke:var(--page);stroke-width:5px;stroke-linejoin:round}
.timeline .ok .shape{fill:var(--ok-fill);stroke:var(--ok);stroke-width:1.3}
.timeline .open .fill{fill:var(--open-fill);stroke:none}
.timeline .open .shape{fill:none;stroke:var(--open);stroke-width:1.3;stroke-dasharray:5 3}
.timeline .runs-off{fill:var(--open);font-weight:700}
.timeline .fail .shape{fill:none;stroke:var(--fail);stroke-width:1.3}
.timeline .hatch{stroke:var(--fail);stroke-width:1.2}
.timeline .bad .shape{fill:var(--bad-fill);stroke:var(--bad);stroke-width:2.6}
.timeline .bad .label{fill:var(--bad);font-weight:700}
.timeline .ctx .shape,.timeline .ctx .fill{fill:none;stroke:var(--soft);stroke-width:1}
.timeline .ctx .fill{stroke:none}
.timeline .ctx .label,.timeline .ctx .runs-off{fill:var(--soft);font-weight:400}
.timeline .tail{stroke:var(--soft);stroke-dasharray:2 4}
.timeline .mark{fill:var(--disc)}
.timeline .number{fill:var(--disc-text);font-size:11px;font-weight:700}
.timeline .ctx .mark{fill:var(--page);stroke:var(--soft)}
.timeline .ctx .number{fill:var(--soft)}
.timeline .bad .mark{fill:var(--bad)}
.timeline .bad .number{fill:var(--bad-disc-text)}
@media (max-width:900px){.evidence{grid-template-columns:minmax(0,1fr)}.page{padding:16px 20px 24px}}
@media (max-width:560px){
.page{padding:12px 16px 20px}
h1{font-size:22px}
.sentence{font-size:17px}
.facts{display:grid;grid-template-columns:1fr 1fr;gap:6px 16px}
.wide{display:none}
.narrow{display:block}
.bites th:nth-child(n+5),.bites td:nth-child(n+5),.long th:nth-child(n+4):nth-child(-n+8),.long td:nth-child(n+4):nth-child(-n+8){display:none}
}
@media (forced-colors:active){.timeline text,.timeline rect,.timeline path,.timeline line,.timeline circle{forced-color-adjust:none}}
@media print{
@page{size:A4;margin:12mm}
body{font-size:9pt;-webkit-print-color-adjust:exact;print-color-adjust:exact}
.page{max-width:none;padding:0;zoom:.85}
.sentence{font-size:13pt}
.facts{gap:4px 20px}
.evidence{grid-template-columns:minmax(0,1fr);gap:10px}
.wide{display:block}
.narrow{display:none}
.picture:has(.crowded){max-height:none;overflow:visible;border:0}
svg.crowded{max-height:130mm}
th,td{padding-top:1px;padding-bottom:1px}
section{margin-top:8px}tr,figure{break-inside:avoid}h2{break-after:avoid}
details:not([open],.checks *),.on-screen,.long tr:nth-child(n+9){display:none}
.on-paper{display:block}
.cmd{user-select:auto}
}
)css";

}  // namespace

std::string page_style() { return "\n" + palette_css() + (page_rules + 1); }

std::string style_sheet() {
  return page_style() + (frame_rules + 1) + (picture_rules + 1) + step_picture_style() + std::string(shell_rules());
}

}  // namespace faultline::reports
