// Samples: one history and verdict for each thing a report may have to say, built by hand. The golden files, the structural tests and
// the pages that people look at all use them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include <faultline/report.hpp>

namespace faultline::samples {

struct Sample {
  std::string name;
  std::unique_ptr<History> history;
  ReportInput input;  // points at `history`
};

// Each of the kinds a reader may meet.
std::vector<Sample> all();
// Pages that only a browser can judge: what nodes said of themselves; a counterexample 64 operations wide and 400 deep.
std::vector<Sample> pages();
// So many operations by 50 workers on 20 keys under faults, and one read of a value nobody wrote near the end.
// REQUIRES: at least 10.
Sample sized(std::size_t operations);
// 30 s of three nodes with four faults. Two of those stop the cluster, and it stops once more by itself.
Sample survived();
// An hour with 450 faults, on nodes with long names.
Sample long_run(std::size_t nodes);
// A command upgrades two of three members, which answer HTTP 500 meanwhile.
Sample deployment();
// 200 writes without nodes or times. Those during a partition fail.
Sample without_times();
// A stale read whose every text, from key to file name, is `text`.
Sample hostile(const std::string& text);
// A read misses a write, which a later one sees or not.
Sample after_power_loss(bool comes_back);
// A linearizable history beside a node that "crashed", "logged", "stalled", had "no-restart" or "lost-appends"; or an exit that is "excused", or
// an "inconclusive" run.
Sample failed_node(const std::string& name);
// The sample of that name in all(). REQUIRES: there is one.
Sample named(const std::string& name);

}  // namespace faultline::samples
