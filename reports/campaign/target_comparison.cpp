#include "target_comparison.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <numbers>
#include <numeric>
#include <ranges>

#include "history/base/phrases.hpp"
#include "html/frame.hpp"
#include "text/escapes.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr const char* method_of_comparison =
    "A failover lasts from the fault that took the leader away to the next successful write. An outage is half a "
    "second "
    "or more without one. Latencies are those of successes outside faults and outages, and depend on what else the "
    "machine ran.";

// REQUIRES: there is one.
Duration median_of(std::vector<Duration> times) {
  std::ranges::sort(times);
  return std::midpoint(times[(times.size() - 1) / 2].count(), times[times.size() / 2].count()) * Duration(1);
}

std::string times_text(const std::vector<Duration>& times) {
  if (times.empty()) return "none";
  if (times.size() == 1) return to_text(times.front()) + " (once)";
  return fmt::format("{} (of {}), longest {}", to_text(median_of(times)), grouped(times.size()),
                     to_text(std::ranges::max(times)));
}

std::string latency_text(const Timings& timings) {
  constexpr std::uint64_t least_for_the_99th = 100;
  const std::uint64_t count = timings.latency_count();
  if (count == 0) return "none";
  const std::string tail =
      count < least_for_the_99th ? "" : ", 99 % within " + to_text(timings.latency_at(99).value_or(Duration()));
  return fmt::format("{}{} ({})", to_text(timings.latency_at(50).value_or(Duration())), tail,
                     counted(count, "operation"));
}

std::string differing_settings(const ComparedTarget& target, std::span<const ComparedTarget> all) {
  constexpr std::size_t most_shown = 8;
  std::vector<std::string> differing;
  for (const auto& [name, value] : target.settings) {
    const auto has_it = [&](const ComparedTarget& other) {
      return other.settings.contains(name) && other.settings.at(name) == value;
    };
    if (!std::ranges::all_of(all, has_it)) differing.push_back(outside(name, 80) + "=" + outside(value, 80));
  }
  if (const std::size_t count = differing.size(); count > most_shown) {
    differing.resize(most_shown);
    differing.push_back(fmt::format("and {} more", count - most_shown));
  }
  return differing.empty() ? "–" : join(differing, ", ");
}

struct FindingCounts {
  std::size_t all = 0, known = 0;

  [[nodiscard]] std::string text() const {
    if (known == 0) return counted(all, "finding");
    return known == all ? counted(all, "known finding") : fmt::format("{}, {} known", counted(all, "finding"), known);
  }
};

FindingCounts findings_of(const CampaignReport& report, const ComparedTarget& target) {
  FindingCounts counts;
  for (const CampaignFinding& finding : report.findings) {
    if (finding.target != target.name || !finding.canary.empty()) continue;
    ++counts.all;
    counts.known += finding.state == FindingState::known ? 1 : 0;
  }
  return counts;
}

std::string failover_sentence(const CampaignReport& report) {
  std::vector<const ComparedTarget*> timed;
  for (const ComparedTarget& target : report.targets) {
    if (!target.timings.failovers.empty()) timed.push_back(&target);
  }
  if (timed.size() < 2) return "Too few failovers were seen to compare them.";
  const auto median = [](const ComparedTarget* target) { return median_of(target->timings.failovers); };
  const ComparedTarget& fastest = **std::ranges::min_element(timed, {}, median);
  if (std::ranges::any_of(timed, [&](const ComparedTarget* other) { return other->cells != fastest.cells; }))
    return "The targets had different workloads or faults, so their times cannot be compared.";
  std::vector<std::string> slower;
  for (const ComparedTarget* other : timed) {
    if (are_shorter(fastest.timings.failovers, other->timings.failovers, timed.size() * (timed.size() - 1) / 2))
      slower.push_back(fmt::format("{} ({})", outside(other->name), to_text(median(other))));
  }
  if (slower.empty()) return "These failovers are too few or too alike to show that one target is faster.";
  return fmt::format("The target {} (median {}) fails over faster than {}.", outside(fastest.name),
                     to_text(median(&fastest)), join(slower, " and "));
}

std::string safety_sentence(const CampaignReport& report) {
  std::vector<std::string> parts;
  for (const ComparedTarget& target : report.targets) {
    if (const FindingCounts counts = findings_of(report, target); counts.all > 0) {
      parts.push_back(fmt::format("{} has {}", outside(target.name), counts.text()));
    } else if (target.runs == target.without_verdict) {
      parts.push_back(outside(target.name) + " has no run with a verdict");
    }
  }
  if (parts.empty()) return report.targets.size() == 2 ? "Neither has a finding." : "None has a finding.";
  return "The target " + join(parts, ", and ") + ".";
}

}  // namespace

bool are_shorter(std::span<const Duration> first, std::span<const Duration> second, std::size_t comparisons) {
  // A little below a twentieth, since the normal distribution only approximates that of few samples.
  constexpr double level = 0.04;
  std::vector<Duration> sorted(std::from_range, second);
  std::ranges::sort(sorted);
  double wins = 0;
  for (const Duration time : first) {
    const auto equal = std::ranges::equal_range(sorted, time);
    wins += static_cast<double>(sorted.end() - equal.end()) + (static_cast<double>(equal.size()) / 2);
  }
  const auto pairs = static_cast<double>(first.size() * second.size());
  const double lead = wins - (pairs / 2) - 0.5;
  const double deviation = std::sqrt(pairs * static_cast<double>(first.size() + second.size() + 1) / 12);
  return lead > 0 && std::erfc(lead / deviation / std::numbers::sqrt2) <= level / static_cast<double>(comparisons);
}

TextTable comparison_table(const CampaignReport& report) {
  TextTable table{{"target", "version", "settings that differ", "runs", "findings", "median failover", "median outage",
                   "median latency"}};
  for (const ComparedTarget& target : report.targets) {
    const FindingCounts findings = findings_of(report, target);
    const std::string undecided = fmt::format(", {} without a verdict", target.without_verdict);
    table.rows.push_back({outside(target.name),
                          report.versions.contains(target.name) ? outside(report.versions.at(target.name)) : "–",
                          differing_settings(target, report.targets),
                          grouped(target.runs) + (target.without_verdict == 0 ? "" : undecided),
                          findings.all == 0 ? "none" : findings.text(), times_text(target.timings.failovers),
                          times_text(target.timings.outages), latency_text(target.timings)});
  }
  return table;
}

std::string comparison_sentence(const CampaignReport& report) {
  return report.targets.empty() ? "" : failover_sentence(report) + " " + safety_sentence(report);
}

void write_comparison(HtmlWriter& html, const CampaignReport& report) {
  if (report.targets.empty()) return;
  write_card(html, {"The targets compared"}, [&report](HtmlWriter& card) {
    card.value_element("p", {}, comparison_sentence(report));
    write_text_table(card, comparison_table(report));
    card.element("p", {{"class", "advice"}}, method_of_comparison);
  });
}

std::string comparison_for_markdown(const CampaignReport& report) {
  constexpr std::size_t most_rows = 20;
  if (report.targets.empty()) return {};
  const TextTable table = comparison_table(report);
  const auto row_text = [](const std::vector<std::string>& cells) {
    std::string text = "|";
    for (const std::string& cell : cells) text += " " + prose(cell) + " |";
    return text + "\n";
  };
  std::string text = "\n" + prose(comparison_sentence(report)) + "\n\n" + row_text(table.heads) + "|";
  for (std::size_t column = 0; column < table.heads.size(); ++column) text += "---|";
  text += "\n";
  for (const auto& row : table.rows | std::views::take(most_rows)) text += row_text(row);
  return text + (table.rows.size() > most_rows ? "\nThe other targets are in index.html.\n" : "");
}

}  // namespace faultline::reports
