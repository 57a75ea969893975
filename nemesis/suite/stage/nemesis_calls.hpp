// NemesisCalls: the invocations of the nemesis that a player wants, and what came of them. Pure; one thread.
#pragma once

#include <faultline/event.hpp>
#include <faultline/grudge.hpp>
#include <optional>

namespace faultline::composed {

Fault fault_on(Nodes nodes, std::string kind, std::vector<Value::Entry> parameters = {});

class NemesisCalls {
 public:
  // It is also the `decision` of the notes. 0 stands for no fault, which is always settled and never injected.
  using Id = std::size_t;

  // With `lasts`, the fault is stopped so long after its start has completed.
  Id start(const Fault& fault, std::optional<Duration> lasts = {});
  // The stop waits for the start, and a second one does nothing.
  void stop(Id id);
  // An operation that is no fault, such as await_replicas_f.
  Id ask(const char* f);

  // The invocations that are due.
  std::vector<Event> take(Instant now);
  void complete(const Event& completion);

  // Whether all that was asked of it so far has completed.
  [[nodiscard]] bool is_settled(Id id) const;
  // Whether all are, and no fault is about to stop by itself.
  [[nodiscard]] bool is_idle() const;
  // Whether neither the world nor the system has refused its start or its stop.
  [[nodiscard]] bool has_succeeded(Id id) const;
  // What the world reported of its last step, or the answer to ask().
  [[nodiscard]] Value report(Id id) const { return id == 0 ? Value() : calls_[id - 1].report; }
  // Why the world or the system first refused it; empty if neither has.
  [[nodiscard]] const std::string& refusal(Id id) const { return calls_.at(id - 1).refusal; }
  [[nodiscard]] bool is_refused_by_system(Id id) const { return !report(id).get("refused").is_null(); }
  // When the last start or stop completed. An older status sample may be out of date.
  [[nodiscard]] Instant last_change() const { return last_change_; }

 private:
  enum class Stage : std::uint8_t { wanted, starting, in_force, stopping, over };
  struct Call {
    std::string name;  // the kind of a fault, or the `f` of a question
    Value fault;
    std::optional<Duration> lasts;
    Stage stage = Stage::wanted;
    Instant started = {};
    std::string refusal = {};
    Value report = {};
  };

  Id add(Call call);

  std::vector<Call> calls_;
  std::vector<Id> open_;  // not over
  Instant last_change_ = Instant::min();
};

}  // namespace faultline::composed
