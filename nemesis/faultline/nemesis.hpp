// The nemesis: packages of faults by name, composed into one generator for process -1; and the process that performs
// what it asks.
//
// A history shows it as notes, `start-KIND` and `stop-KIND`, at the end `heal-all`. An invocation's value is the fault
// as asked for, {"kind":"partition","parameters":{"shape":"primaries"}}; its completion's (always info) the fault as it
// was resolved and what was done: {"kind":"partition","grudge":{…},"parameters":{…},"done":{"dropped_packets":812}},
// with the extra `error` if it failed.
//
// A kind is what is done (a power loss is a kill whose disk forgets); a package is what may be asked for by name, with weights for its
// kinds, targets and sizes.
//
// To run several packages at once, kinds take turns: a shuffled deck, so that each kind comes early; sometimes a second
// kind begins before the first has ended. The first fault of each kind hits the primaries, unless its weights rule that out, so that a short run, too,
// sees the leader change.
#pragma once

#include <faultline/fault.hpp>
#include <faultline/generator.hpp>

#include <deque>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace faultline {

// What can be done to a system, whoever asks for it.
struct Kind {
  std::string_view name;
  std::string_view colour;  // a hint for programs that draw faults themselves; reports have a palette of their own
  std::string_view description;
  std::string_view package = {};  // the one that draws it, or the first of several
};

// One for each alternative of action::Any.
std::span<const Kind> kinds();
// nullptr if there is none of that name.
const Kind* find_kind(std::string_view name);

// What a package leaves to chance, as weighted words: which shape, which disk, how large.
struct Choice {
  std::string_view word;
  std::uint64_t weight;  // as a live run has it
};
struct Question {
  std::string_view name;
  std::span<const Choice> choices;
};

// The weights that one run gives to some questions of a package, in the order of their choices.
using Weights = std::map<std::string, std::vector<std::uint64_t>, std::less<>>;

// An action of a described system. `on` is "leader", "follower", "any" or the name of a node.
struct NamedAction {
  std::string name, on;
  bool is_delicate = false;  // another fault at the same time could leave it half done, for good
};

// What a package is told when it draws a fault.
struct Drawing {
  bool first = false;                        // of this run: hits the primaries, where the kind has targets
  Duration lasts = std::chrono::seconds(5);  // about how long
  Duration scale = std::chrono::seconds(1);  // the system's election timeout: durations are drawn around it
  std::size_t clients = 0;                   // c0 … c<n-1>; 0: not known, none is named
  std::vector<std::string> files;            // globs of the files a disk fault may be about; empty: any file
  std::optional<double> drift;               // what the system was promised of monotonic clocks; none: nothing
  std::size_t versions = 1;                  // of the daemon, that upgrades choose from
  const Weights* taste = nullptr;            // null: the package's own weights
  bool only_files = false;                   // no disk fault is about other files than `files`
  std::vector<NamedAction> actions = {};     // that the package `actions` chooses from
  bool has_leader = true;
  bool rolls_back = true;  // upgrades may choose an earlier version
};

// A drawn fault for a system without leaders: it hits any one node instead of the leader or a follower.
Fault without_roles(Fault fault);

struct Package {
  std::string_view name;  // as in --nemesis
  std::string_view kind;  // of its faults; of packages with several the first
  std::string_view description;
  std::span<const Question> questions;
  // The fault to ask for next.
  Fault (*draw)(const Drawing& drawing, Rng& rng);
  bool is_simulated = true;  // false: only live clusters take it
};

// The package of sequences, faults that belong together, by the name that stored scenarios have. Only draw_schedule() draws them whole.
inline constexpr std::string_view sequences_package = "plays";

// The package that performs Drawing::actions.
inline constexpr std::string_view actions_package = "actions";
// Whether an action of this name has a package of its own: compact, defragment, transfer.
bool is_built_in_action(std::string_view name);

std::span<const Package> packages();
// Bad input: an unknown name, with its nearest match.
Result<const Package*> find_package(std::string_view name);

// The weights with which a question of the package is always answered by this word.
std::vector<std::uint64_t> only_choice(const Package& package, std::string_view question, std::string_view word);

struct NemesisOptions {
  std::uint64_t seed = 0;
  // The mean time a fault lasts; gaps last 0.6 of it. Both are drawn within 30 % of the mean; the first gap is half as
  // long.
  Duration interval = std::chrono::seconds(5);
  std::map<std::string, Duration> intervals;           // by package, where it differs
  double overlap = 0.25;                               // how often a second kind joins in the middle of a fault
  std::map<std::string, Weights, std::less<>> tastes;  // by package, where it differs
  Drawing drawing;                                     // `first`, `lasts` and `taste` are filled in for each fault
};

struct Nemesis {
  Generator faults;  // endless; for on_nemesis(); exhausted if no package was asked for
  Generator heal;    // for Plan::heal
};

// Bad input: an unknown or repeated name (with its nearest match), an interval for a package not asked for, values out
// of range.
Result<Nemesis> make_nemesis(std::span<const std::string> names, const NemesisOptions& options);

// Process -1 at work, for worlds: resolves the faults it is asked for, applies and heals them through the port,
// remembers what is active. One owner; perform() blocks as long as the port does, so a live world calls it from a
// thread of its own. While one perform() waits in the port's apply(), heal() or await_replicas(), another may begin: it
// touches nothing of this object after that call.
class NemesisProcess {
 public:
  explicit NemesisProcess(Rng rng) : rng_(std::move(rng)) {}

  // The completion: same process, f, key and extras, type info, no time. Never throws; whatever fails is in its `error`. A
  // `stop` ends the oldest active fault that was asked for with the same value and `decision`; a fault with explicit nodes or grudge
  // even if it is not remembered. A fault that could not be applied stays active, for it may have been applied in part.
  Event perform(const Event& invocation, FaultPort& port);

 private:
  struct Active {
    Value asked, decision;
    Fault fault;
  };
  Event start(const Event& invocation, FaultPort& port);
  Event stop(const Event& invocation, FaultPort& port);
  Event heal_all(const Event& invocation, FaultPort& port);

  Rng rng_;
  std::uint64_t decisions_ = 0;
  std::deque<Active> active_;
};

// The fault in a note's value, without what was done.
Result<Fault> fault_of_note(const Value& value);

}  // namespace faultline
