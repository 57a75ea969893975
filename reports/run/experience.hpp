// Experience: what a run was like for its clients, whatever the verdict: latencies and errors. Pure; linear in the history.
#pragma once

#include <faultline/report.hpp>

namespace faultline::reports {

// Of operations that succeeded.
struct Latency {
  std::string fault;  // its name; empty: none was on
  std::size_t operations = 0;
  Duration median{}, p99{}, worst{};
};
std::vector<Latency> latencies(const History& history);

// Texts that differ in their numbers alone are of one kind.
struct ErrorCount {
  std::string text;  // of the first
  std::size_t failed = 0, unknown = 0;
};
// The most frequent first.
std::vector<ErrorCount> error_counts(const History& history);

// "12.3 s into the run (02:14:18.4 UTC)"
std::string moment_text(const ReportInput& input, Instant time);

}  // namespace faultline::reports
