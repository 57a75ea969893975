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

// A fault that ends when another begins makes way for it.
bool is_before(const Due& a, const Due& b) { return std::tuple(a.time, !a.ends) < std::tuple(b.time, !b.ends); }

// Whether the fault does not keep a healthy follower behind, and its end would cure a stuck one or come too early.
bool outlasts_the_check(const Fault& fault) {
  if (fault.kind == "load") return fault.parameters.get("pattern") != Value("burst");
  return fault.parameters.get("once") == Value(true) || fault.parameters.get("until_caught_up") == Value(true);
}

struct Script {
  Schedule schedule;
  HasHappened happened;
  Nodes nodes;
  bool checks_replicas = false;
};

// Each decision begins as soon as its time has come and the nemesis is free. It ends only after its start has completed.
struct Performance final : Generator::Node {
  Step op(const Context& context) const override;
  [[nodiscard]] std::optional<Generator> update(const Context& context, const Event& event) const override;
  void begin_waiting_for_recovery(Instant now);

  std::shared_ptr<const Script> script;
  std::vector<Due> due;              // by time
  std::vector<std::size_t> watched;  // wait for a frame, a call, a role or a log line
  std::vector<std::size_t> patient;  // wait for the start or the heal of another
  std::vector<std::size_t> paced;    // wait for recovery, each in its turn; the next is last
  Instant stops_waiting = never;     // for the next of those; never: an earlier decision has not ended

 private:
  enum class Check : std::uint8_t { done, needed, in_flight };

  void add(const Due& one) { due.insert(std::upper_bound(due.begin(), due.end(), one, is_before), one); }
  [[nodiscard]] const Decision& decision_at(std::size_t index) const { return script->schedule.decisions[index]; }
  [[nodiscard]] const EventTrigger& trigger(std::size_t index) const {
    return std::get<EventTrigger>(decision_at(index).when);
  }
  [[nodiscard]] bool sees_events();
  void release_paced(Instant now);
  void release_patient(const Event& completion);
  void complete(const Event& completion);
  [[nodiscard]] bool has_episode_ended() const;
  [[nodiscard]] bool is_check_pending() const { return check_ != Check::done && disturbing_.empty(); }
  [[nodiscard]] bool is_held(const Due& one) const;
  [[nodiscard]] bool wants_check(Instant now) const;
  [[nodiscard]] Step ask(const Context& context) const;
  [[nodiscard]] Step perform(const Context& context, std::size_t position) const;
  [[nodiscard]] Step begin_check(const Context& context) const;

  std::vector<Due> in_flight_;           // each with the time at which it began
  std::vector<std::size_t> disturbing_;  // have begun and not ended, and may keep a follower behind
  Check check_ = Check::done;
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

// Whether the next decision that waits for recovery has its turn.
bool Performance::has_episode_ended() const {
  if (paced.empty() || stops_waiting != never) return false;
  const auto is_earlier = [&](const Due& one) { return one.decision < paced.back(); };
  return std::ranges::none_of(due, is_earlier) && std::ranges::none_of(in_flight_, is_earlier);
}

void Performance::begin_waiting_for_recovery(Instant now) {
  if (!has_episode_ended()) return;
  const Duration within = std::get<RecoveryTrigger>(trigger(paced.back()).what).within;
  if (within == Duration() || !is_check_pending()) stops_waiting = now + within;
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

void Performance::complete(const Event& completion) {
  if (completion.f == await_replicas_f) {
    if (check_ == Check::in_flight) check_ = Check::done;
    // Further episodes could only cure the nodes that the check has found, before the run examines them.
    if (!completion.value.get("behind").is_null() || !completion.value.get("differing").is_null()) {
      paced.clear();
      stops_waiting = never;
    }
    return;
  }
  // A world that performs one operation at a time need not repeat the extras of an invocation.
  const Value& id = completion.extra.get("decision");
  const auto found = std::ranges::find_if(in_flight_, [&](const Due& one) {
    return id.is_null() || id == Value(static_cast<std::int64_t>(decision_at(one.decision).id));
  });
  if (found == in_flight_.end()) return;
  const Due done = *found;
  in_flight_.erase(found);
  const Decision& decision = decision_at(done.decision);
  const Value& late = completion.extra.get("late");
  const Instant began = done.time + Duration(late.is_integer() ? late.as_integer() : 0);
  if (done.ends) {
    std::erase(disturbing_, done.decision);
  } else if (decision.lasts && *decision.lasts < never - began) {
    add({began + *decision.lasts, done.decision, true, done.aimed});
  }
  if (script->checks_replicas && decision.fault.kind != "load") check_ = Check::needed;
  release_patient(completion);
}

// Inside a fault that is still in force it ends on time, since no check is possible then.
bool Performance::is_held(const Due& one) const {
  const bool needs_no_check = !script->checks_replicas || (check_ == Check::done && disturbing_.empty());
  if (!one.ends || needs_no_check || !outlasts_the_check(decision_at(one.decision).fault)) return false;
  return std::ranges::all_of(
      disturbing_, [&](std::size_t decision) { return std::ranges::count(in_flight_, decision, &Due::decision) > 0; });
}

bool Performance::wants_check(Instant now) const {
  if (check_ != Check::needed || !disturbing_.empty() || !in_flight_.empty()) return false;
  return has_episode_ended() ||
         std::ranges::any_of(due, [&](const Due& one) { return one.time <= now && is_held(one); });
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
  Instant next_look = std::min(stops_waiting, watched.empty() ? never : context.now + look_again);
  for (std::size_t position = 0; position < due.size(); ++position) {
    if (due[position].time > context.now) {
      next_look = std::min(next_look, due[position].time);
      break;
    }
    if (!is_held(due[position])) return perform(context, position);
  }
  if (wants_check(context.now)) return begin_check(context);
  const bool has_more = !due.empty() || !watched.empty() || !paced.empty() || !in_flight_.empty();
  return has_more ? Step::pending(next_look) : Step::exhausted();
}

Step Performance::begin_check(const Context& context) const {
  auto rest = std::make_shared<Performance>(*this);
  rest->check_ = Check::in_flight;
  return Step::invoke(context.only(WorkerSet::of(nemesis_worker)), {await_replicas_f, {}, {}},
                      Generator(std::move(rest)));
}

Step Performance::perform(const Context& context, std::size_t position) const {
  Due next = due[position];
  const Decision& decision = decision_at(next.decision);
  const auto* on = std::get_if<EventTrigger>(&decision.when);
  // A punctual fault with a time ends as written, so that it stays in order with the others.
  if (on != nullptr || context.now - next.time > punctuality) next.time = context.now;
  auto rest = std::make_shared<Performance>(*this);
  rest->due.erase(rest->due.begin() + static_cast<std::ptrdiff_t>(position));
  rest->in_flight_.push_back(next);
  if (!next.ends && !outlasts_the_check(decision.fault)) rest->disturbing_.push_back(next.decision);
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
  const bool matters = is_of_nemesis ? event.type != EventType::invoke
                                     : stops_waiting != never && event.type == EventType::ok && shows_recovery(event.f);
  if (!matters) return std::nullopt;
  auto next = std::make_shared<Performance>(*this);
  if (is_of_nemesis) {
    next->complete(event);
    next->begin_waiting_for_recovery(event.time);
  } else {
    next->release_paced(event.time);
  }
  return Generator(std::move(next));
}

Result<Generator> perform_script(Script given) {
  if (!given.schedule.episodes.empty()) return Error::bad_input("composed episodes can only be played in a live run");
  Performance start;
  start.script = std::make_shared<const Script>(std::move(given));
  const Script& script = *start.script;
  std::string unseen;
  for (std::size_t i = 0; i < script.schedule.decisions.size(); ++i) {
    const Decision& decision = script.schedule.decisions[i];
    if (script.nodes.empty() && victims_in(decision) != HealTrigger::Victims::own)
      return Error::bad_input(
          fmt::format("scheduled fault {} has relative victims, and the nodes are not known", decision.id));
    if (const auto* at = std::get_if<Duration>(&decision.when)) {
      start.due.push_back({Instant(*at), i});
    } else if (const auto& on = std::get<EventTrigger>(decision.when); needs_watching(on)) {
      start.watched.push_back(i);
      unseen += fmt::format("{}{}", unseen.empty() ? "" : ", ", decision.id);
    } else {
      (std::holds_alternative<HealTrigger>(on.what) ? start.patient : start.paced).push_back(i);
    }
  }
  if (!script.happened && !unseen.empty()) {
    return Error::bad_input(fmt::format("this target cannot observe these trigger events: {}", unseen),
                            "give these faults an \"at\" instead of their \"on\"");
  }
  std::stable_sort(start.due.begin(), start.due.end(), is_before);
  std::ranges::reverse(start.paced);
  start.begin_waiting_for_recovery(Instant());
  return make_generator<Performance>(std::move(start));
}

}  // namespace

bool shows_recovery(std::string_view f) {
  constexpr std::array<std::string_view, 8> local{"read",  "get",        "range", "watch",
                                                  "begin", "defragment", "poll",  "assign"};
  return std::ranges::count(local, f) == 0;
}

Result<Generator> replay(const Schedule& schedule, HasHappened happened, const Nodes& nodes) {
  return perform_script({schedule, std::move(happened), nodes});
}

Result<Generator> replay_with_checks(const Schedule& schedule, HasHappened happened, const Nodes& nodes) {
  return perform_script({schedule, std::move(happened), nodes, /*checks_replicas=*/true});
}

}  // namespace faultline
