#include "enumeration.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/base/amounts.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "order/turns.hpp"

namespace faultline::campaign {
namespace {

// One choice of all open settings, and the variants that are played with it.
struct SettingsChoice {
  Options settings;
  std::size_t variants = none;  // the first so many of each test
  bool has_usual_numbers = false;
  bool is_for_reads = false;
};

std::vector<SettingsChoice> settings_choices(const SuiteOffer& offer) {
  constexpr std::size_t most_turns = 6;
  std::vector<SettingsChoice> choices;
  std::set<Options::value_type> covered;
  for (std::size_t turn = 0; turn < most_turns; ++turn) {
    SettingsChoice choice{.settings = {}, .has_usual_numbers = turn == 1};
    if (turn > 0) choice.variants = 1;
    for (const auto& [name, values] : offer.parameters)
      choice.settings["parameters." + name] = value_at_turn(values, turn);
    if (turn > 0 && std::ranges::includes(covered, choice.settings)) continue;
    covered.insert(choice.settings.begin(), choice.settings.end());
    choices.push_back(std::move(choice));
  }
  for (const std::string& path : offer.read_paths) {
    if (path != offer.read_paths.front()) choices.push_back({.settings = {}, .is_for_reads = true});
    choices.back().settings["reads"] = path;
  }
  return choices;
}

bool is_played_with(const ChosenVariant& variant, const SettingsChoice& choice, const SuiteOffer& offer) {
  // Each further choice would need a cluster of its own.
  if (offer.other_workloads.contains(variant.needs.function) && !variant.is_named) return false;
  if (choice.is_for_reads) return variant.needs.reads && !suite::is_basic(variant.test);
  if (suite::is_basic(variant.test)) return variant.is_named;
  // With the usual threshold, a snapshot may take more writes than a test can make.
  if (choice.has_usual_numbers && variant.needs.snapshot && (offer.compaction.empty() || variant.needs.avoids_action))
    return false;
  return variant.is_named || variant.position < choice.variants;
}

Options settings_for(const suite::Needs& needs, const SettingsChoice& choice, const SuiteOffer& offer) {
  Options settings = choice.settings;
  if (offer.other_workloads.contains(needs.function)) settings["workload"] = offer.other_workloads.at(needs.function);
  return settings;
}

// Each number that is named like a threshold gets its largest value.
Options rare_snapshots_of(const SuiteOffer& offer) {
  Options settings;
  for (const auto& [name, values] : offer.parameters) {
    const auto number = [](const std::string& value) { return parse_number<std::uint64_t>(value); };
    const std::string& largest = *std::ranges::max_element(values, {}, number);
    const bool is_threshold = name.contains("snap") || name.contains("compact") || name.contains("checkpoint");
    if (is_threshold && number(largest)) settings["parameters." + name] = largest;
  }
  return settings;
}

// A final restart shows what a test has left on the disks. A test's first and third turn have one, unless it leaves
// nothing unusual there, or examines the disks itself.
std::string restart_at_turn(std::size_t turn, const ChosenVariant& variant, const SuiteOffer& offer) {
  const suite::Needs& needs = variant.needs;
  if (suite::is_basic(variant.test) || needs.reads || needs.working_transfer ||
      needs.basics.contains(suite::Basic::power_loss))
    return "";
  if (turn % 2 == 1 || turn > 2 || offer.group_lacks.contains("kill")) return "";
  return turn % 4 == 2 && !offer.group_lacks.contains("power") ? "power" : "kill";
}

std::vector<ChosenVariant> variants_of(const suite::Test& test, bool is_named) {
  std::vector<ChosenVariant> variants;
  for (const std::string& variant : test.variants) {
    variants.push_back({.test = std::string(test.name),
                        .variant = variant,
                        .needs = suite::needs_of(test, variant).value(),
                        .position = variants.size(),
                        .is_named = is_named});
  }
  return variants;
}

Result<std::vector<ChosenVariant>> variants_named(const std::string& name) {
  const std::vector<std::string> parts = split(name, ':');
  const auto test = suite::find_test(parts.empty() ? "" : parts.front());
  if (!test)
    return Error::bad_input("--test: " + test.error().message, test.error().remedy + " (see `faultline suite --list`)");
  std::vector<ChosenVariant> variants = variants_of(*test.value(), true);
  if (parts.size() == 1) return variants;
  std::erase_if(variants, [&](const ChosenVariant& one) { return one.variant != parts[1]; });
  if (variants.empty())
    return Error::bad_input(fmt::format("--test {}: the test has no such variant", escape_controls(name)),
                            "it has: " + join(test.value()->variants, ", "));
  const std::string restart = join({parts.begin() + 2, parts.end()}, ":");
  if (!restart.empty() && restart != "kill" && restart != "power")
    return Error::bad_input(fmt::format("--test {}: the final restart is kill or power", escape_controls(name)),
                            "write TEST, TEST:VARIANT or TEST:VARIANT:RESTART");
  variants.front().restart = restart;
  return variants;
}

// The position of each test among those of its topic, in the order in which failures are best fixed.
std::map<std::string_view, std::size_t> places_in_topics() {
  std::map<std::string_view, std::size_t> places;
  for (const suite::Topic& topic : suite::topics()) {
    std::size_t place = 0;
    for (const suite::Test* test : suite::tests_in_order()) {
      if (std::ranges::count(topic.tests, test->name, &suite::Test::name) > 0) places[test->name] = place++;
    }
  }
  return places;
}

// The place of a test in a round. The topics alternate, so that the first clusters play some tests of each.
std::pair<int, std::size_t> place_in_round(const ChosenVariant& variant) {
  static const std::map<std::string_view, std::size_t> places = places_in_topics();
  if (suite::is_basic(variant.test)) return {0, 0};
  if (variant.needs.groups.contains("upgrade")) return {1, 0};  // It was asked for.
  if (variant.needs.stories > 1) return {3, 0};
  if (has_own_turns(variant.needs)) return {2, 1};
  const auto place = places.find(variant.test);
  // A test of clocks shares no cluster with member changes. Left over from the first, it would displace four nodes.
  const std::size_t delay = variant.needs.groups.contains("clock") ? 2 : 0;
  return {2, delay + (place == places.end() ? 0 : place->second)};
}

std::string lack_of_system_for(const suite::Needs& needs, const SuiteOffer& offer) {
  if (!offer.lack.empty() && !offer.missing_faults.contains("partition")) return offer.lack;
  for (const auto& [group, lack] : offer.group_lacks) {
    if (needs.groups.contains(group) && !offer.missing_faults.contains(group)) return lack;
  }
  if (offer.size_lacks.contains(needs.nodes)) return offer.size_lacks.at(needs.nodes);
  if (needs.commit_index && !offer.commit_index_lack.empty()) return offer.commit_index_lack;
  if (needs.snapshot && !offer.snapshot_lack.empty()) return offer.snapshot_lack;
  if (needs.compaction && !needs.threshold_will_do && !offer.compaction_lack.empty()) return offer.compaction_lack;
  if (needs.reads && !offer.reads_lack.empty()) return offer.reads_lack;
  if (needs.follower_reads && !offer.follower_reads_lack.empty()) return offer.follower_reads_lack;
  if (needs.resending_clients && !offer.resend_lack.empty()) return offer.resend_lack;
  if (offer.function_lacks.contains(needs.function)) return offer.function_lacks.at(needs.function);
  if (needs.large_values && !offer.large_values_lack.empty()) return offer.large_values_lack;
  if (needs.steady_lease && !offer.steady_lease_lack.empty()) return offer.steady_lease_lack;
  if (needs.rollback && !offer.rollback_lack.empty()) return offer.rollback_lack;
  return needs.learner ? offer.learner_lack : "";
}

// Empty if the story does not apply, since then a better machine would not help. Every story needs partitions.
std::string missing_fault_for(const suite::Needs& needs, const SuiteOffer& offer) {
  if (!lack_of_system_for(needs, offer).empty()) return {};
  for (const std::string& group : offer.missing_faults) {
    if (group == "partition" || needs.groups.contains(group)) return group;
  }
  return {};
}

suite::Needs needs_with_restart(const ChosenVariant& variant) {
  suite::Needs needs = variant.needs;
  needs.groups.insert(variant.restart.value_or(""));
  return needs;
}

// The first variant that applies gets what is meant for a test's first: the other settings, and a final restart.
std::vector<ChosenVariant> counting_only_applicable(std::vector<ChosenVariant> variants, const SuiteOffer& offer) {
  std::map<std::string, std::size_t> applicable;  // by test
  for (ChosenVariant& variant : variants) {
    variant.position = applicable[variant.test];
    if (lack_for(needs_with_restart(variant), offer).empty()) ++applicable[variant.test];
  }
  return variants;
}

}  // namespace

// A timeout stays at its shortest, because a longer one only takes longer.
std::string value_at_turn(const std::vector<std::string>& values, std::size_t turn) {
  if (const auto smallest = smallest_amount({values.begin() + 1, values.end()})) {
    const bool is_timeout = smallest->find_first_not_of("0123456789") != std::string::npos;
    return turn == 1 && !is_timeout ? values.front() : *smallest;
  }
  std::vector<std::string> distinct;
  for (const std::string& value : values) {
    if (std::ranges::count(distinct, value) == 0) distinct.push_back(value);
  }
  return distinct[turn % distinct.size()];
}

std::string lack_for(const suite::Needs& needs, const SuiteOffer& offer) {
  const std::string group = missing_fault_for(needs, offer);
  return group.empty() ? lack_of_system_for(needs, offer) : offer.group_lacks.at(group);
}

Result<std::vector<ChosenVariant>> choose_variants(const std::vector<std::string>& names) {
  std::vector<ChosenVariant> chosen;
  for (const std::string& name : names) {
    const auto named = variants_named(name);
    if (!named) return named.error();
    std::ranges::copy(named.value(), std::back_inserter(chosen));
  }
  if (!names.empty()) return chosen;
  for (const suite::Topic& topic : suite::topics()) {
    for (const suite::Test& test : topic.tests) std::ranges::move(variants_of(test, false), std::back_inserter(chosen));
  }
  return chosen;
}

SuiteCases enumerate_cases(const std::vector<ChosenVariant>& variants, const SuiteOffer& offer) {
  constexpr std::size_t runs_of_named_variant = 5;
  const std::vector<SettingsChoice> choices = settings_choices(offer);
  const std::vector<ChosenVariant> counted = counting_only_applicable(variants, offer);
  std::multimap<std::pair<std::size_t, std::pair<int, std::size_t>>, SuiteCase> by_rank;
  for (std::size_t turn = 0; turn < choices.size(); ++turn) {
    for (const ChosenVariant& variant : counted) {
      const suite::Needs& needs = variant.needs;
      const std::string lack = lack_for(needs_with_restart(variant), offer);
      // Most suites are of one version, and nobody misses an upgrade there.
      const bool upgrades = needs.groups.contains("upgrade");
      const bool is_wanted = !upgrades || (offer.has_next_version && (!needs.rollback || offer.rollback_lack.empty()));
      if (!is_wanted && !variant.is_named) continue;
      const bool uses_action = (needs.snapshot || needs.compaction) && !needs.avoids_action;
      if (turn > 0 && (!lack.empty() || !is_played_with(variant, choices[turn], offer))) continue;
      const std::size_t rank = variant.position + turn;
      by_rank.emplace(
          std::pair(has_own_turns(needs) ? turn : rank, place_in_round(variant)),
          SuiteCase{.test = variant.test,
                    .variant = variant.variant,
                    .restart = variant.restart.value_or(restart_at_turn(rank, variant, offer)),
                    .compaction = uses_action ? offer.compaction : "",
                    .settings = settings_for(needs, choices[turn], offer),
                    .rare_snapshots = needs.snapshot || needs.compaction ? Options() : rare_snapshots_of(offer),
                    .needs = needs,
                    .watches_files = needs.snapshot && offer.hides_snapshots && !offer.group_lacks.contains("disk"),
                    .client_timeout = needs.patient_clients ? offer.client_timeout : Duration(),
                    .is_named = variant.is_named,
                    .wanted_passes = variant.restart ? runs_of_named_variant : 1,
                    .runs_alone = variant.is_named || upgrades,
                    .lack = lack,
                    .missing_fault = missing_fault_for(needs_with_restart(variant), offer)});
    }
  }
  SuiteCases cases;
  for (auto& [rank, one] : by_rank) cases.push_back(std::move(one));
  return cases;
}

// The longest test that is left goes to the shard with the least work.
std::set<std::string_view> tests_of_shard(const Shard& shard) {
  std::multimap<int, std::string_view, std::greater<>> by_stories;
  for (const suite::Test* test : suite::tests_in_order()) {
    int stories = 0;
    for (const ChosenVariant& variant : variants_of(*test, false))
      stories += variant.needs.groups.contains("upgrade") ? 1 : variant.needs.stories;  // Few suites have one.
    by_stories.emplace(stories, test->name);
  }
  std::vector<int> work(std::min(shard.count, by_stories.size()));
  std::set<std::string_view> own;
  for (const auto& [stories, test] : by_stories) {
    const auto least = std::ranges::min_element(work);
    *least += stories;
    if (static_cast<std::size_t>(least - work.begin()) == shard.index) own.insert(test);
  }
  return own;
}

}  // namespace faultline::campaign
