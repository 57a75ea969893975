#include "suite_results.hpp"

#include <algorithm>
#include <tuple>

#include "adapters/campaign/ledger/run_options.hpp"
#include "adapters/platform/spelling.hpp"
#include "nemesis/suite/catalogue.hpp"

namespace faultline::campaign {
namespace {

using reports::SuiteState;

// A case that passes alone has only shown what an earlier one had left, if that finding has a case that fails alone.
bool is_bystander(const SuiteCase& one, const SuiteCases& cases) {
  const auto is_culprit = [&](const SuiteCase& other) {
    return other.finding == one.finding && other.has_failed_alone;
  };
  return !one.has_failed_alone && one.passes > 0 && std::ranges::any_of(cases, is_culprit);
}

SuiteState state_of(const SuiteCase& one, const SuiteCases& cases) {
  if (one.has_failed() && !is_bystander(one, cases)) return one.is_known ? SuiteState::known : SuiteState::failed;
  if (one.is_undecided) return SuiteState::undecided;
  if (one.passes > 0) return SuiteState::passed;
  if (!one.lack.empty()) return SuiteState::inapplicable;
  return one.misses > 0 ? SuiteState::not_reached : SuiteState::not_run;
}

void add_variant(reports::SuiteTest& test, const SuiteCase& one, SuiteState state) {
  reports::SuiteVariant variant{.name = one.variant, .state = state};
  if (state == SuiteState::inapplicable) variant.detail = one.lack;
  if (state == SuiteState::not_reached || state == SuiteState::undecided) variant.detail = one.missed_step;
  const auto earlier = std::ranges::find(test.variants, one.variant, &reports::SuiteVariant::name);
  if (earlier == test.variants.end()) {
    test.variants.push_back(std::move(variant));
  } else if (state < earlier->state) {
    *earlier = std::move(variant);
  }
}

reports::SuiteFailure failure_of(const SuiteCase& one, const std::string& command) {
  reports::SuiteFailure failure{.name = one.name(),
                                .finding = one.finding,
                                .command = command + " --test " + shell_word(one.name()),
                                .directory = one.directory,
                                .repeats = one.repeats,
                                .recurrences = one.recurrences};
  for (const auto& [key, value] : one.settings) failure.command += " " + setting_words(key, value);
  return failure;
}

}  // namespace

std::string setting_words(const std::string& key, const std::string& value) {
  constexpr std::string_view prefix = "parameters.";
  if (key.find('.') == std::string::npos) return "--" + key + " " + shell_word(value);
  const bool is_plain_parameter =
      key.starts_with(prefix) && find_option(*find_verb("suite"), key.substr(prefix.size())) == nullptr;
  return "--set " + shell_word(key.substr(is_plain_parameter ? prefix.size() : 0) + "=" + value);
}

std::vector<reports::SuiteTest> test_results(const SuiteCases& cases, const std::string& command) {
  const auto weight = [](const SuiteCase* one) {
    return std::tuple(!one->is_known, one->recurrences, one->has_failed_alone);
  };
  std::vector<reports::SuiteTest> results;
  for (const suite::Topic& topic : suite::topics()) {
    for (const suite::Test& test : topic.tests) {
      reports::SuiteTest result{topic.title, test.name, test.title, test.story, test.source, test.advice};
      std::vector<const SuiteCase*> failed;
      for (const SuiteCase& one : cases) {
        if (one.test != test.name) continue;
        const SuiteState state = state_of(one, cases);
        add_variant(result, one, state);
        if (state == SuiteState::failed || state == SuiteState::known) failed.push_back(&one);
      }
      if (!failed.empty()) result.failure = failure_of(*std::ranges::max(failed, {}, weight), command);
      if (!result.variants.empty()) results.push_back(std::move(result));
    }
  }
  return results;
}

}  // namespace faultline::campaign
