// What the formats of a campaign's report share: counts as words, states as words and glyphs.
#pragma once

#include <string>
#include <string_view>

#include "reports/campaign_report.hpp"

namespace faultline::reports {

std::string_view state_word(FindingState state);  // "new", "again", "known", "overdue"
// "3 of 10 runs", "intermittent: 3 of 10 runs", with the campaigns if there are any.
std::string rate_text(const CampaignFinding& finding);
std::string_view canary_word(const CampaignCanary& canary);  // "found", "not found", "not run"
// "47 min", "3.2 s"
std::string time_text(double seconds);
// "✓ 10", "✗ 2/10 ? 1": what became of the runs of a cell.
std::string cell_text(const CampaignCell& cell);
// good, bad, unknown, broken, known, planted: the tone of a cell.
std::string_view cell_tone(const CampaignCell& cell);
// A line for each goal that makes the campaign undecided.
std::vector<std::string> required_gaps(const CampaignReport& report);
// The faults that the machine could not inject, which are not among those gaps.
std::vector<TestGoal> missing_faults(const std::vector<Property>& checks);
// A line for each cause that was excused, with its count and an example.
std::vector<std::string> campaign_excuses(const CampaignReport& report);
// Every run counts this situation. The others are counted only by the faults that aim at them.
inline constexpr std::string_view leader_change_situation = "new-leader";
// Whether a fault of this group or kind took effect in any run.
bool has_taken_effect(const CampaignReport& report, const std::string& fault);
// "at least 31 times; struck at 9 of its 9 file calls", "not seen: the description has no [membership]"
std::string frequency_text(const HuntSituation& situation);
// campaign_sentence() without the amounts, which a page lists beside it.
std::string brief_campaign_sentence(const CampaignReport& report);
std::string_view verdict_tone(const CampaignReport& report);  // good, bad, unknown, broken

// Reports keep these apart. A finding that matches an issue still fails the campaign, until a [[known]] table accepts it.
enum class FindingGroup : std::uint8_t { unmatched, matched, accepted };
FindingGroup group_of(const CampaignFinding& finding);

// The command that repeats it, as it is typed in the working directory.
std::string repeat_line(const CampaignReport& report, const CampaignFinding& finding);
// "new", "known issue", "still failing since 2026-11-01"
std::string state_text(const CampaignFinding& finding);
// What a finding is called: its cause, or else its class.
std::string cause_text(const std::string& cause, const std::string& anomaly);
// The faults of a cell; for a hunt, its stage.
std::string mix_text(const CampaignReport& report, const std::string& mix);
std::string with_commas(const std::vector<std::string>& words);
// class_text() of each in "I:RD, H:stale-read".
std::string classes_text(std::string_view names);

inline constexpr std::string_view advice_on_planted_bugs =
    "A campaign that misses an expected finding would miss a new one. Check that its faults had an effect and that the "
    "system still has this behaviour; then give it more seeds or time. If it failed in another way, add that class to "
    "`expect`.";

}  // namespace faultline::reports
