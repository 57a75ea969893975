#include "catalogue.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "nemesis/strict.hpp"
#include "scripts/topics.hpp"

namespace faultline::suite {

const std::vector<Topic>& topics() {
  static const std::vector<Topic> all{election_tests(), replication_tests(), late_message_tests(), durability_tests(),
                                      client_tests(),   read_tests(),        membership_tests(),   progress_tests()};
  return all;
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
  Scenario scenario(variant);
  test.script(scenario);
  if (scenario.unused_words().empty()) return scenario.needs();
  return Error::bad_input(fmt::format("the test {} has no variant {}", test.name, in_quotes(variant)),
                          "use one of " + join(test.variants, ", "));
}

}  // namespace faultline::suite
