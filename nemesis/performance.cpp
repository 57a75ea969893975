// The generator that performs a schedule as process -1.
#include <faultline/nemesis.hpp>
#include <faultline/schedule.hpp>

#include <algorithm>

#include "strict.hpp"
#include "victims.hpp"

namespace faultline {

namespace {

// How long it may take to see that something has happened, if nobody ends the wait.
constexpr Duration look_again = std::chrono::milliseconds(20);

// A decision that begins, or ends.
struct Due {
  Instant time;
  std::size_t decision;
  bool ends = false;
  std::shared_ptr<const Fault> aimed = nullptr;  // with its relative victims filled in
};

bool is_before(const Due& a, const Due& b) { return a.time < b.time; }

struct Script {
  Schedule schedule;
  HasHappened happened;
  Nodes nodes;
};

// In order, each as soon as its time has come and the nemesis is free.
struct Performance final : Generator::Node {
  Step op(const Context& context) const override;
  [[nodiscard]] std::optional<Generator> update(const Context& context, const Event& event) const override;
  // REQUIRES: the nemesis is free.
  void begin_waiting_for_recovery(Instant now);

  std::shared_ptr<const Script> script;
  std::vector<Due> due;              // by time
  std::vector<std::size_t> watched;  // wait for a frame, a call, a role or a log line
  std::vector<std::size_t> patient;  // wait for the start or the heal of another
  std::vector<std::size_t> paced;    // wait for recovery, each in its turn; the next is last
  Instant stops_waiting = never;     // for the next of those; never: an earlier decision has not ended

 private:
  void add(const Due& one) { due.insert(std::upper_bound(due.begin(), due.end(), one, is_before), one); }
  [[nodiscard]] const Decision& decision_at(std::size_t index) const { return script->schedule.decisions[index]; }
  [[nodiscard]] const EventTrigger& trigger(std::size_t index) const {
    return std::get<EventTrigger>(decision_at(index).when);
  }
  [[nodiscard]] bool sees_events();
  void release_paced(Instant now);
  void release_patient(const Event& completion);
  [[nodiscard]] Step ask(const Context& context) const;
  [[nodiscard]] Step perform(const Context& context) const;
};

// Moves those whose event has come; whether there were any.
bool Performance::sees_events() {
  const auto moved = std::erase_if(watched, [&](std::size_t decision) {
    const auto when = script->happened(decision_at(decision).id);
    if (when) add({*when + trigger(decision).after, decision});
    return when.has_value();
  });
  return moved > 0;
}

void Performance::begin_waiting_for_recovery(Instant now) {
  if (paced.empty() || stops_waiting != never) return;
  if (std::ranges::any_of(due, [&](const Due& one) { return one.decision < paced.back(); })) return;
  stops_waiting = now + std::get<RecoveryTrigger>(trigger(paced.back()).what).within;
}

void Performance::release_paced(Instant now) {
  add({now + trigger(paced.back()).after, paced.back()});
  paced.pop_back();
  stops_waiting = never;
}

void Performance::release_patient(const Event& completion) {
  const bool has_started = completion.f.starts_with("start-");
  const Value& performed = completion.extra.get("decision");
  std::erase_if(patient, [&](std::size_t index) {
    const auto& awaited = std::get<HealTrigger>(trigger(index).what);
    if (awaited.at_start != has_started || performed != Value(static_cast<std::int64_t>(awaited.decision)))
      return false;
    Due next{completion.time + trigger(index).after, index};
    if (awaited.victims != HealTrigger::Victims::own) {
      const auto earlier = fault_of_note(completion.value);
      Rng rng = Rng(script->schedule.seed).fork("victims").fork(decision_at(index).id);
      next.aimed = std::make_shared<const Fault>(aimed_relative_to(decision_at(index).fault, awaited.victims,
                                                                   earlier ? nodes_hit_by(earlier.value()) : Nodes(),
                                                                   script->nodes, rng));
    }
    add(next);
    return true;
  });
}

Step Performance::op(const Context& context) const {
  const bool has_waited = context.now >= stops_waiting;
  if (watched.empty() && !has_waited) return ask(context);
  auto seen = std::make_shared<Performance>(*this);
  if (has_waited) seen->release_paced(stops_waiting);
  if (!seen->sees_events() && !has_waited) return ask(context);
  Step step = seen->ask(context);
  if (!step.next) step.next = Generator(std::move(seen));
  return step;
}

Step Performance::ask(const Context& context) const {
  const Instant next_look = std::min(stops_waiting, watched.empty() ? never : context.now + look_again);
  if (!due.empty()) {
    return due.front().time <= context.now ? perform(context) : Step::pending(std::min(due.front().time, next_look));
  }
  const bool is_busy = !context.free.contains(nemesis_worker);
  return watched.empty() && paced.empty() && (patient.empty() || !is_busy) ? Step::exhausted()
                                                                           : Step::pending(next_look);
}

Step Performance::perform(const Context& context) const {
  const Due& next = due.front();
  const Decision& decision = decision_at(next.decision);
  auto rest = std::make_shared<Performance>(*this);
  rest->due.erase(rest->due.begin());
  const auto* on = std::get_if<EventTrigger>(&decision.when);
  if (on != nullptr && !next.ends && decision.lasts && *decision.lasts < never - context.now)
    rest->add({context.now + *decision.lasts, next.decision, true, next.aimed});
  Step step = Step::invoke(
      context.only(WorkerSet::of(nemesis_worker)),
      {(next.ends ? "stop-" : "start-") + decision.fault.kind, to_value(next.aimed ? *next.aimed : decision.fault), {}},
      Generator(std::move(rest)));
  if (!step.is_invoke()) return step;
  step.event = step.event.with("decision", static_cast<std::int64_t>(decision.id));
  if (on != nullptr && !next.ends) step.event = step.event.with("on", to_value(*on));
  return step;
}

std::optional<Generator> Performance::update(const Context&, const Event& event) const {
  const bool is_of_nemesis = event.process == nemesis_process;
  const bool matters = is_of_nemesis ? event.type != EventType::invoke && !(patient.empty() && paced.empty())
                                     : stops_waiting != never && event.type == EventType::ok && shows_recovery(event.f);
  if (!matters) return std::nullopt;
  auto next = std::make_shared<Performance>(*this);
  if (is_of_nemesis) {
    next->release_patient(event);
    next->begin_waiting_for_recovery(event.time);
  } else {
    next->release_paced(event.time);
  }
  return Generator(std::move(next));
}

}  // namespace

bool shows_recovery(std::string_view f) {
  constexpr std::array<std::string_view, 6> local{"read", "get", "range", "watch", "begin", "defragment"};
  return std::ranges::count(local, f) == 0;
}

Result<Generator> replay(const Schedule& schedule, HasHappened happened) {
  return replay(schedule, std::move(happened), {});
}

Result<Generator> replay(const Schedule& schedule, HasHappened happened, const Nodes& nodes) {
  auto script = std::make_shared<const Script>(Script{schedule, std::move(happened), nodes});
  Performance start;
  std::string unseen;
  for (std::size_t i = 0; i < schedule.decisions.size(); ++i) {
    const Decision& decision = schedule.decisions[i];
    if (nodes.empty() && victims_in(decision) != HealTrigger::Victims::own)
      return Error::bad_input(
          fmt::format("scheduled fault {} has relative victims, and the nodes are not known", decision.id));
    if (const auto* at = std::get_if<Duration>(&decision.when)) {
      start.due.push_back({Instant(*at), i});
      if (decision.lasts && *decision.lasts < Duration::max() - *at)
        start.due.push_back({Instant(*at + *decision.lasts), i, true});
    } else if (const auto& on = std::get<EventTrigger>(decision.when); needs_watching(on)) {
      start.watched.push_back(i);
      unseen += fmt::format("{}{}", unseen.empty() ? "" : ", ", decision.id);
    } else {
      (std::holds_alternative<HealTrigger>(on.what) ? start.patient : start.paced).push_back(i);
    }
  }
  if (!script->happened && !unseen.empty()) {
    return Error::bad_input(fmt::format("this target cannot observe these trigger events: {}", unseen),
                            "give these faults an \"at\" instead of their \"on\"");
  }
  std::stable_sort(start.due.begin(), start.due.end(), is_before);
  std::ranges::reverse(start.paced);
  start.script = std::move(script);
  start.begin_waiting_for_recovery(Instant());
  return make_generator<Performance>(std::move(start));
}

}  // namespace faultline
