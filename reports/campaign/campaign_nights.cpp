// The last nights on a campaign's page: a row of squares for each finding, and the counts of each night.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "campaign_parts.hpp"
#include "changes.hpp"
#include "finding_title.hpp"
#include "html/frame.hpp"
#include "html_overview.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

using TrendNight = FindingTrend::Night;

std::vector<CampaignNight> nights_with_tonight(const CampaignReport& report) {
  std::vector<CampaignNight> nights = report.nights;
  nights.push_back(campaign_night(report));
  return nights;
}

std::string day_of(const CampaignNight& night) { return outside(night.utc.substr(0, 10)); }

Square square_of_night(TrendNight night) {
  switch (night) {
    case TrendNight::not_seen: return {"good", "", "not seen"};
    case TrendNight::seen: return {"bad", "✗", "seen"};
    case TrendNight::accepted: return {"unknown", "✗", "seen, and accepted"};
    case TrendNight::not_tested: break;
  }
  return {"untested", "–", "not tested"};
}

Square square_of_verdict(const std::string& verdict) {
  if (verdict == "clean") return {"good", "", "passed"};
  if (verdict == "violated") return {"bad", "✗", "failed"};
  return verdict == "broken" ? Square{"broken", "!", "did not finish"} : Square{"untested", "?", "unknown"};
}

struct NightRow {
  std::string title, link;
  std::vector<Square> squares;
  std::string_view tone;
  std::string status;
};

void write_night_row(HtmlWriter& html, NightRow row, std::span<const CampaignNight> nights) {
  html.open("li");
  row.link.empty() ? html.value_element("span", {}, row.title)
                   : html.value_element("a", {{"href", row.link}}, row.title);
  html.text(" ").open("span", {{"class", "squares"}});
  for (std::size_t night = 0; night < nights.size(); ++night) {
    Square& square = row.squares.at(night);
    square.words = date_and_commit(nights[night].utc, nights[night].commit) + ": " + square.words;
    write_square(html, square);
  }
  html.close("span").text(" ").value_element("small", {{"class", std::string(row.tone)}}, row.status).close("li");
}

// REQUIRES: the trend has an entry for each of the nights.
NightRow row_of_trend(const CampaignReport& report, const FindingTrend& trend, std::span<const CampaignNight> nights) {
  NightRow row{
      .title = distinct_title(trend.finding_class, trend.cause), .tone = "untested", .status = "not tested since"};
  if (has_several_targets(report)) row.title += " · " + outside(trend.target);
  std::ranges::transform(trend.nights, std::back_inserter(row.squares), square_of_night);
  const auto tonight = std::ranges::find(report.findings, trend.id, &CampaignFinding::id);
  if (tonight != report.findings.end() && trend.nights.back() >= TrendNight::seen) {
    row.link = "#" + anchor_of(*tonight);
    row.tone = tone_of(*tonight);
    row.status = status_text(*tonight);
    return row;
  }
  std::size_t last_seen = 0;
  for (std::size_t night = 0; night < nights.size(); ++night) {
    if (trend.nights[night] >= TrendNight::seen) last_seen = night;
  }
  const std::string& commit = nights[last_seen].commit;
  row.tone = trend.nights.back() == TrendNight::not_seen ? "good" : "untested";
  row.status = "last seen " + day_of(nights[last_seen]) + (commit.empty() ? "" : ", at " + outside(commit, 40));
  return row;
}

}  // namespace

void write_last_nights(HtmlWriter& html, const CampaignReport& report, std::span<const FindingTrend> trends) {
  constexpr std::size_t most_rows = 30;
  if (report.nights.empty()) return;
  const std::vector<CampaignNight> all = nights_with_tonight(report);
  const auto nights = std::span(all).last(std::min(all.size(), most_nights_shown));
  write_card(html, {fmt::format("The last {} nights", nights.size())}, [&](HtmlWriter& card) {
    card.open("ul", {{"class", "rows nights"}});
    for (const FindingTrend& trend : trends.first(std::min(trends.size(), most_rows))) {
      if (trend.nights.size() == nights.size()) write_night_row(card, row_of_trend(report, trend, nights), nights);
    }
    NightRow verdicts{.title = "The night as a whole",
                      .tone = "untested",
                      .status = day_of(nights.front()) + " to " + day_of(nights.back())};
    for (const CampaignNight& night : nights) verdicts.squares.push_back(square_of_verdict(night.verdict));
    write_night_row(card, std::move(verdicts), nights);
    card.close("ul");
    if (trends.size() > most_rows)
      card.element("p", {{"class", "advice"}},
                   counted(trends.size() - most_rows, "more finding") + " had no room here.");
    std::vector<Square> legend;
    for (const TrendNight kind :
         {TrendNight::not_seen, TrendNight::seen, TrendNight::accepted, TrendNight::not_tested}) {
      const auto has_kind = [kind](const FindingTrend& trend) { return std::ranges::count(trend.nights, kind) > 0; };
      if (std::ranges::any_of(trends, has_kind)) legend.push_back(square_of_night(kind));
    }
    if (!legend.empty()) write_square_legend(card, legend);
  });
}

void write_night_counts(HtmlWriter& html, const CampaignReport& report) {
  constexpr std::size_t most_rows = 30;
  if (report.nights.empty()) return;
  const std::vector<CampaignNight> nights = nights_with_tonight(report);
  TextTable table{{"campaign", "verdict", "runs", "valid", "findings", "new", "known", "unknown", "broken", "took"}};
  for (auto night = nights.rbegin(); night != nights.rend() && table.rows.size() < most_rows; ++night) {
    table.rows.push_back({date_and_commit(night->utc, night->commit), square_of_verdict(night->verdict).words,
                          grouped(night->runs), grouped(night->valid), grouped(night->findings), grouped(night->fresh),
                          grouped(night->known), grouped(night->unknown), grouped(night->broken),
                          time_text(night->seconds)});
  }
  write_table_card(html, fmt::format("Trend over {} campaigns", nights.size()), table);
}

}  // namespace faultline::reports
