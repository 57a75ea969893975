#include "catalogue.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "nemesis/strict.hpp"
#include "topics.hpp"

namespace faultline::suite {
namespace {

void append_after_its_premises(std::vector<const Test*>& order, const Test& test) {
  if (std::ranges::count(order, &test) > 0) return;
  for (const std::string_view name : test.relies_on) append_after_its_premises(order, *find_test(name).value());
  order.push_back(&test);
}

std::vector<const Test*> ordered_tests() {
  std::vector<const Test*> all, order;
  for (const Topic& topic : topics()) {
    for (const Test& test : topic.tests) all.push_back(&test);
  }
  std::ranges::stable_sort(all, {}, [](const Test* test) {
    return std::pair(test->is_general, !is_basic(test->name) && !test->is_fundamental);
  });
  for (const Test* test : all) append_after_its_premises(order, *test);
  return order;
}

}  // namespace

const std::vector<Topic>& topics() {
  static const std::vector<Topic> all{basic_tests(),      election_tests(), replication_tests(), late_message_tests(),
                                      durability_tests(), client_tests(),   read_tests(),        membership_tests(),
                                      progress_tests(),   clock_tests(),    upgrade_tests()};
  return all;
}

bool is_basic(std::string_view test) { return std::ranges::count(topics().front().tests, test, &Test::name) > 0; }

const std::vector<const Test*>& tests_in_order() {
  static const std::vector<const Test*> order = ordered_tests();
  return order;
}

Result<const Test*> find_test(std::string_view name) {
  std::vector<std::string_view> names;
  for (const Topic& topic : topics()) {
    for (const Test& test : topic.tests) {
      if (test.name == name) return &test;
      names.push_back(test.name);
    }
  }
  return unknown_word("test", name, names);
}

Result<Needs> needs_of(const Test& test, std::string_view variant) {
  // A control runs on the same kind of cluster as its test.
  std::vector<std::string> words = split(variant, '+');
  const bool is_control = std::erase(words, control_word) > 0;
  Scenario scenario(join(words, "+"));
  test.script(scenario);
  Needs needs = scenario.needs();
  needs.reads = needs.basics.contains(Basic::reads);
  if (test.proves) needs.basics.erase(*test.proves);
  if (is_control) needs.working_transfer = false;
  if (scenario.unused_words().empty()) return needs;
  return Error::bad_input(fmt::format("the test {} has no variant {}", test.name, in_quotes(variant)),
                          "use one of " + join(test.variants, ", "));
}

}  // namespace faultline::suite
