// Target: all that the simulator knows of a kind of system: how one is made, which options it has, and what it promises under which faults.
//
// Constant while runs go on; its functions are called from many threads at once, each for a run of its own.
#pragma once

#include <faultline/sim/run.hpp>
#include <faultline/sim/sim_world.hpp>
#include <faultline/workload.hpp>

namespace faultline::sim {

// Of the system itself: `--options NAME=VALUE`, and SimRun::own.
struct Option {
  enum Kind : std::uint8_t { word, number, real, flag, duration };
  std::string name;
  std::vector<std::string> words = {};         // one is drawn unless one is named
  std::vector<std::string> unsafe_words = {};  // may be named, and are never drawn
  Kind kind = word;                            // options without words are for Target::draw to fill in
};

// Fills options in by name; what is named already is left alone, and so is the stream of any other.
class Draw {
 public:
  explicit Draw(std::uint64_t seed) : root_(Rng(seed).fork("options")) {}

  template <class T, class Make>
  void fill(std::optional<T>& option, std::string_view name, const Make& make) const {
    Rng rng = stream(name);
    if (!option) option = static_cast<T>(make(rng));
  }
  template <class Make>
  void fill(OwnOptions& own, const std::string& name, const Make& make) const {
    Rng rng = stream(name);
    if (!own.contains(name)) own.emplace(name, make(rng));
  }
  [[nodiscard]] Rng stream(std::string_view name) const { return root_.fork(name); }

 private:
  Rng root_;
};

// Uniform in the number of binary digits, without floating point: the same in every build. REQUIRES: 1 <= low <= high.
std::uint64_t log_uniform(Rng& rng, std::uint64_t low, std::uint64_t high);

// What faults and the length of a run are measured in, unless Target::draw says otherwise.
inline constexpr Duration usual_timeout = std::chrono::milliseconds(100);

// A system that has more to say than System::after_step().
struct WatchedSystem : System {
  virtual void attach(SimWorld& /*world*/) {}  // after the first boots
  // Not empty: why nothing that follows would prove anything.
  [[nodiscard]] virtual std::string excuse() const { return {}; }
  // The liveness phase.
  virtual Liveness converge(SimWorld& /*world*/) { return {}; }
  // In the end: its probes, and further violations.
  virtual void conclude(SimResult& /*result*/) const {}
};

struct Target {
  std::string name;
  std::function<std::unique_ptr<System>(const SimRun&)> system;  // the run outlives it
  std::vector<Option> options = {};
  // One is drawn. Empty: there are no clients, and invariants alone judge.
  std::vector<std::string> workloads = {"register", "cas-register", "kv-append"};
  std::vector<std::string> further_workloads = {};           // may be named, and are never drawn
  std::function<Workload(const SimRun&)> own_workload = {};  // instead of those of workload.hpp
  std::string consistency = {};                              // what it promises; empty: the strictest level
  std::vector<std::string> untolerated = {"membership"};  // packages of faults that are only drawn when they are named
  std::vector<std::string> frames = {};                   // kinds of messages at which faults may begin
  std::vector<std::size_t> nodes = {3, 3, 3, 4, 5};       // one is drawn
  std::pair<std::uint64_t, std::uint64_t> operations = {60, 300};  // of a run
  // Draws and checks what the lists above cannot say, before the rest is drawn: its own options, the scale of time, the world.
  std::function<Result<void>(SimRun&, Drawing&)> draw = {};
  // Of a run that failed: why theory says so; empty: it does not.
  std::function<std::string(const SimResult&)> expected = {};
};

}  // namespace faultline::sim
