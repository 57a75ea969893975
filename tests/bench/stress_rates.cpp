// Prints how often a stress test finds each planted race, and how often it fails the same object without the race.
//
//   stress_rates [RUNS [CORRECT_RUNS]]      100 runs of each race and 20 of each correct object by default
//
// Each race is tried on an idle machine, and then beside a thread that computes. Exits with 1 if a correct object fails.
#include <fmt/format.h>

#include <cstdlib>
#include <thread>

#include "tests/adapters/testing/planted_races.hpp"

namespace {

int failures(faultline::AssertionOutcome (*test)(const faultline::StressOptions&), int runs, std::string_view reason) {
  int count = 0;
  for (int run = 0; run < runs; ++run) {
    const faultline::AssertionOutcome outcome = test({});
    if (!outcome.passed && outcome.message.find(reason) != std::string::npos) ++count;
  }
  return count;
}

}  // namespace

int main(int argc, char** argv) {
  const int runs = argc > 1 ? std::stoi(argv[1]) : 100;
  const int correct_runs = argc > 2 ? std::stoi(argv[2]) : 20;
  fmt::print("| race | found in {0} runs | beside a busy loop | failures of the correct object in {1} runs |\n", runs,
             correct_runs);
  fmt::print("|---|---|---|---|\n");
  int false_alarms = 0;
  for (const auto& subject : faultline::planted::subjects) {
    const int idle = failures(subject.with_race, runs, "Not linearizable");
    std::atomic<bool> is_measured{false};
    std::thread busy([&] {
      while (!is_measured) continue;
    });
    const int beside_load = failures(subject.with_race, runs, "Not linearizable");
    is_measured = true;
    busy.join();
    const int wrong = failures(subject.correct, correct_runs, "");
    false_alarms += wrong;
    fmt::print("| {} | {} | {} | {} |\n", subject.name, idle, beside_load, wrong);
    std::fflush(stdout);
  }
  return false_alarms == 0 ? 0 : 1;
}
