// The matrix of a campaign: from a TOML file to the list of its runs, in an order that depends on nothing but the file.
// keys.hpp lists the keys of the file.
//
// A run is one seed in one cell (target, workload, mix of faults, further lists). Swarm (Groce et al., "Swarm testing", ISSTA 2012):
// each option is drawn from its list, each package of faults is in or out with even odds, from streams of their own name.
//
// Pure. Every problem of the file is found at once, each with line and column; nothing here looks at the machine.
#pragma once

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "build.hpp"
#include "marks.hpp"
#include "reports/identity.hpp"

namespace faultline::campaign {

// Of the file: 1-based.
struct Place {
  std::size_t line = 0, column = 0;
  auto operator<=>(const Place&) const = default;
};

using Options =
    std::map<std::string, std::string>;  // name of an option of `run` or `sim`, or dotted key of --set -> its text

struct Version {
  std::string name;
  std::string path;  // a faultline program, or a folder that is searched first for the programs of the system
};

struct Subject {
  std::string name;
  bool simulated = false;
  Options options;
  std::vector<Version> versions;  // oldest first
  Place place;
  bool is_target_implied = false;  // Its table names no system, so the option `target` is the table's own name.
};

struct Canary {
  std::string name;
  std::vector<std::string> expect;  // classes; any of them
  // Of a [[finding]]: what happens, whether it is documented or a bug, and where that is said.
  std::string what = {}, status = {}, source = {};
};

struct Budget {
  Duration run = std::chrono::minutes(5);  // one run with everything; more is a failure of the harness
  Duration total = Duration::max();        // no run begins after that
  std::size_t parallel = 0;                // runs at once; 0: one per core
  std::size_t parallel_live = 0;           // live runs among them; 0: half
  std::size_t retries = 1;                 // of a run that the harness could not finish
  Duration shrink = std::chrono::seconds(60);
  std::size_t candidates = 200;  // smaller runs tried per failure; 0: failures are not shrunk
  // The schedule of a live failure that is not known is run again with fewer faults for so long; 0s: it is not.
  Duration shrink_live = std::chrono::minutes(5);
  std::uint64_t disk = 2ULL << 30;
};

inline constexpr std::size_t none = static_cast<std::size_t>(-1);

struct RunSpec {
  std::size_t index = 0;
  std::string id;  // "0007-raft-sim-register-partition-3": a name for a folder
  std::size_t target = 0, cell = 0;
  std::size_t canary = none;
  std::uint64_t seed = 0;
  Options options;                           // with workload and nemesis
  bool has_fresh_seed = false;               // The run chooses one, and `seed` is only its number in the cell.
  bool upgrades_later = false;               // See Request.
  std::map<std::string, Place> places = {};  // of the options that its matrix gives, and not its target
};

struct Cell {
  std::size_t target = 0, canary = none;
  std::string workload, nemesis;        // nemesis with further lists behind it: "kill nodes=5"
  std::size_t control_of = none;        // a canary
  std::set<std::string> settings = {};  // from those lists: "nodes=5"

  [[nodiscard]] bool is_compared() const { return canary == none && control_of == none; }
};

// A hunt or a suite, which plans its own runs. Its matrix has those that are done.
struct Hunt {
  std::size_t target = 0;
  std::optional<std::uint64_t> seed = {};   // default: random
  std::vector<std::string> workloads = {};  // default: those of the system
  std::string regressions = {};  // a directory of regression tests; default: `regressions` beside the description
};

struct Matrix {
  std::string name, history;  // history: as written; empty: none
  Budget budget;
  std::vector<Subject> targets;
  std::vector<Canary> canaries;
  std::vector<KnownFinding> known;
  std::vector<Cell> cells;
  std::deque<RunSpec> runs;
  std::optional<Hunt> hunt = {};
  std::string hash;        // of all that decides what is run
  Build build = {};        // The command line adds it.
  Baseline baseline = {};  // from the earlier nights, or from --baseline

  // Those that have runs other than canaries and their controls.
  [[nodiscard]] std::set<std::size_t> compared_targets() const {
    std::set<std::size_t> compared;
    for (const Cell& cell : cells) {
      if (cell.is_compared()) compared.insert(cell.target);
    }
    return compared;
  }
  [[nodiscard]] bool simulated(const RunSpec& run) const { return targets[run.target].simulated; }
};

// The faults of a live matrix that names none. Stored plans of earlier versions have partitions, kills and pauses instead of
// those of `run`.
enum class UnnamedFaults : std::uint8_t { of_run, without_clock };

// `path` is for messages. Bad input: all problems, one a line.
Result<Matrix> read_matrix(std::string_view path, std::string_view bytes,
                           UnnamedFaults unnamed = UnnamedFaults::of_run);
// The tables of a file that is no campaign, for the suite of one target. Errors are as above.
Result<std::vector<KnownFinding>> read_known_findings(std::string_view path, std::string_view bytes,
                                                      const Subject& tested);

// What follows `faultline`, but for --json and --out.
std::vector<std::string> command_of(const Matrix& matrix, const RunSpec& run);

// As a run is started. It shares its options with other runs, so it ignores those that it has no use for.
std::vector<std::string> child_command(const Matrix& matrix, RunSpec run);

inline bool is_deterministic(const RunSpec& run) {
  return run.options.contains("deterministic") && run.options.at("deterministic") == "true";
}

}  // namespace faultline::campaign
