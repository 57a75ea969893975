#include "html_faults.hpp"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "html/frame.hpp"
#include "pictures/chart_axis.hpp"
#include "pictures/run_chart.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

struct FaultTableRow {
  std::string what;
  Instant began = no_time;
  std::string lasted = "–", writes_stopped = "–";
  std::string remark = {};
  Duration outage = {};
};

// Only words of ours get a capital, and no node's name.
std::string as_row_title(std::string words) {
  for (const std::string_view start : {"the ", "a ", "some ", "packets ", "links ", "bits ", "file "}) {
    if (words.starts_with(start)) words.front() = static_cast<char>(words.front() - 'a' + 'A');
  }
  return words;
}

// What a row adds to the name of an outage's cause, or says in its place.
std::string remark_on(const Outage& outage, bool names_cause) {
  if (!outage.fault) {
    const std::string election = outage.has_election ? "During an election. " : "";
    return election + (outage.others.empty() ? "" : "Its cause is not known; before it, " + outage.others);
  }
  if (!names_cause) return outage.others.empty() ? "" : "While " + outage.others;
  return "After " + outage.cause + (outage.others.empty() ? "" : ", while " + outage.others);
}

FaultTableRow row_of_fault(const FaultAccount& fault, const RequestWait& longest_wait) {
  FaultTableRow row{as_row_title(fault.band.in_words()), fault.from};
  if (fault.band.had_no_effect) row.remark = "It had no effect";
  if (fault.band.to == none) row.lasted = "to the end";
  if (fault.from != no_time && fault.to > fault.from) row.lasted = to_text(between(fault.from, fault.to));
  if (fault.write_outage) {
    row.outage = fault.write_outage->lasted;
    row.writes_stopped = fault.write_outage->length();
    row.remark = remark_on(*fault.write_outage, fault.write_outage->cause != fault.band.in_words());
  } else if (fault.failover && fault.failover < shortest_outage) {
    row.outage = *fault.failover;
    row.writes_stopped = to_text(*fault.failover);
  } else if (fault.band.kind == FaultKind::mark && longest_wait.lasted > Duration()) {
    // The sentence of a deployment names the longest wait, however short it was.
    const bool is_meanwhile = fault.from <= longest_wait.from && (fault.to == no_time || longest_wait.from <= fault.to);
    if (is_meanwhile) row.writes_stopped = to_text(longest_wait.lasted);
  }
  return row;
}

FaultTableRow row_of_outage(const Outage& outage) {
  FaultTableRow row{.what = "No write succeeded", .began = outage.from, .outage = outage.lasted};
  if (outage.of_reads) row.what = "No read succeeded";
  (outage.of_reads ? row.lasted : row.writes_stopped) = outage.length();
  row.remark = remark_on(outage, /*names_cause=*/true);
  return row;
}

bool is_in_row_of_fault(const Outage& outage, const RunAccount& account) {
  if (outage.of_reads || !outage.fault) return false;
  const auto& longest = account.faults[*outage.fault].write_outage;
  return longest && longest->from == outage.from;
}

struct FaultTable {
  const ChartAxis& axis;
  std::string_view noun;

  void write(HtmlWriter& html, std::span<FaultTableRow> rows) const {
    if (rows.empty()) return;
    std::ranges::stable_sort(rows, {}, &FaultTableRow::began);
    html.open("table", {{"class", "figures faults"}}).open("thead").open("tr").element("th", {{"scope", "col"}}, noun);
    for (const char* head : {"began", "lasted", "writes stopped for"}) {
      if (axis.has_times()) html.element("th", {{"scope", "col"}, {"class", "num"}}, head);
    }
    html.close("tr").close("thead").open("tbody");
    for (const FaultTableRow& row : rows) {
      html.open("tr").open("td").value(row.what);
      if (!row.remark.empty()) html.text(" ").value_element("small", {}, row.remark);
      html.close("td");
      for (const std::string& cell : {axis.text(row.began), row.lasted, row.writes_stopped}) {
        if (axis.has_times()) html.element("td", {{"class", "num"}}, cell);
      }
      html.close("tr").line_break();
    }
    html.close("tbody").close("table");
  }
};

}  // namespace

void write_fault_table(HtmlWriter& html, const History& history, const RunAccount& account) {
  constexpr std::size_t usual_rows = 8, most_folded = 1000;
  std::vector<FaultTableRow> rows;
  rows.reserve(account.faults.size());
  for (const FaultAccount& fault : account.faults) rows.push_back(row_of_fault(fault, account.longest_write_wait));
  for (const Outage* outage : distinct_outages(account)) {
    if (!is_in_row_of_fault(*outage, account)) rows.push_back(row_of_outage(*outage));
  }
  const auto is_mark = [](const FaultAccount& fault) { return fault.band.kind == FaultKind::mark; };
  const ChartAxis axis(history);
  const FaultTable table{axis, std::ranges::all_of(account.faults, is_mark) ? "what happened" : "fault"};
  if (rows.size() <= usual_rows + 2) return table.write(html, rows);

  std::ranges::stable_sort(rows, std::greater(), &FaultTableRow::outage);
  const bool has_outages = rows.front().outage > Duration();
  const std::size_t more = rows.size() - usual_rows;
  html.open("h2").text(account.faults.empty() ? counted(rows.size(), "outage")
                                              : counted(account.faults.size(), "fault"));
  html.element("span", {{"class", "more"}}, has_outages ? " · the longest outages" : " · the first ones").close("h2");
  table.write(html, std::span(rows).first(usual_rows));
  const std::string part = more > most_folded ? grouped(most_folded) + " of " : "";
  write_fold(html, part + grouped(more) + " more", [&](HtmlWriter& fold) {
    table.write(fold, std::span(rows).subspan(usual_rows, std::min(more, most_folded)));
  });
}

}  // namespace faultline::reports
