#include "request_waits.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>

#include "history/base/refusals.hpp"
#include "history/client_names.hpp"
#include "history/txn/steps.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

bool has_only_reads(const History& history, EventIndex invocation) {
  if (std::string_view steps = history.packed(invocation); !steps.empty()) {
    while (!steps.empty()) {
      if (txn::take_step(steps).kind != txn::Step::read) return false;
    }
    return true;
  }
  const auto is_read = [](const Value& step) {
    return step.is_list() && !step.as_list().empty() && step.as_list()[0] == Value("r");
  };
  const Value& steps = history.value(invocation);
  return steps.is_list() && std::ranges::all_of(steps.as_list(), is_read);
}

// A refusal on the merits of the request is an answer too.
bool was_answered(const History& history, OperationIndex request) {
  const Outcome outcome = history.outcome(request);
  if (outcome != Outcome::fail) return outcome == Outcome::ok;
  const Value& error = history.extra(history.completed(request)).get("error");
  if (!error.is_string()) return error.is_null();
  return is_lost_to_other_client(error.as_text());
}

// The longest time without a request that is still part of the clients' rhythm.
Duration ordinary_pause(const History& history, std::span<const OperationIndex> requests) {
  constexpr Duration least = std::chrono::milliseconds(250);
  constexpr std::size_t most_samples = 1000;
  // With random arrivals, one pause in 30,000 is longer than this many medians.
  constexpr int medians = 15;
  std::vector<Duration> pauses;
  for (std::size_t i = 1; i < requests.size(); i += 1 + requests.size() / most_samples)
    pauses.push_back(
        between(history.time(history.invoked(requests[i - 1])), history.time(history.invoked(requests[i]))));
  if (pauses.empty()) return least;
  const auto median = pauses.begin() + std::ssize(pauses) / 2;
  std::ranges::nth_element(pauses, median);
  return std::max(least, medians * std::clamp<Duration>(*median, Duration(), std::chrono::hours(1)));
}

// A run heals its faults when its time is up, and then only waits for the requests that are in flight.
bool ends_workload(const History& history, EventIndex event) {
  return history.process(event) == nemesis_process && history.functions()[history.function(event)] == "heal-all";
}

class ClientStates {
 public:
  void set(Process client, bool is_waiting) {
    remove(client);
    (is_waiting ? waiting_ : free_).insert(client);
  }
  void remove(Process client) {
    waiting_.erase(client);
    free_.erase(client);
  }
  [[nodiscard]] bool are_most_waiting() const { return waiting_.size() > free_.size(); }

 private:
  std::set<Process> waiting_, free_;
};

class WaitFinder {
 public:
  WaitFinder(const History& history, std::span<const OperationIndex> requests)
      : history_(history), requests_(requests), ordinary_pause_(ordinary_pause(history, requests)) {}

  RequestWaits find(Duration limit) && {
    for (const EventIndex event : own_events()) {
      const OperationIndex request = history_.operation_of(event);
      if (history_.type(event) == EventType::invoke) {
        see_invocation(event, request);
      } else if (was_answered(history_, request)) {
        see_answer(event, request);
      } else {
        see_failure(event);
      }
    }
    if (since_ != no_time) end_wait(asked_until(static_cast<EventIndex>(history_.size() - 1)), true);
    const Duration usual = served_ / std::max<std::int64_t>(answers_, 1);
    for (const RequestWait& wait : std::exchange(found_.unusual, {})) {
      const bool is_usual = wait.lasted <= limit && wait.lasted / 20 < usual;
      (is_usual ? found_.others : found_.unusual).push_back(wait);
    }
    return std::move(found_);
  }

 private:
  [[nodiscard]] std::vector<EventIndex> own_events() const {
    std::vector<EventIndex> events;
    events.reserve(2 * requests_.size());
    for (const OperationIndex request : requests_) events.push_back(history_.invoked(request));
    const auto invocations = std::ssize(events);
    for (const OperationIndex request : requests_) {
      const EventIndex completion = history_.completed(request);
      if (completion != none && history_.time(completion) != no_time) events.push_back(completion);
    }
    std::sort(events.begin() + invocations, events.end());
    std::inplace_merge(events.begin(), events.begin() + invocations, events.end());
    return events;
  }

  void see_invocation(EventIndex event, OperationIndex request) {
    // Clients back off between attempts that fail.
    const bool is_retry = has_failed_ && !is_served_after_workload(event) &&
                          (!was_answered(history_, request) || between(since_, asked_) >= shortest_outage);
    end_wait_if_clients_stopped(
        event, is_retry ? std::max<Duration>(ordinary_pause_, std::chrono::seconds(1)) : ordinary_pause_);
    if (unserved_since_ == no_time || between(last_sent(), history_.time(event)) > longest_silence)
      begin_unserved_time(event);
    ++unanswered_;
    asked_ = history_.time(event);
    if (since_ == no_time || (reads_insist_on_other_nodes() && was_answered(history_, request))) since_ = asked_;
    ++sent_;
    is_answerer_asked_ |= went_to_answerer(request);
    has_only_addressed_reads_ &= is_addressed_read(request);
  }

  void see_answer(EventIndex event, OperationIndex request) {
    end_wait_if_clients_stopped(event, ordinary_pause_);
    const Instant now = history_.time(event);
    if (was_held_with_others(event, request)) {
      while (!found_.unusual.empty() && found_.unusual.back().from >= unserved_since_) found_.unusual.pop_back();
      if (since_ == no_time || since_ > unserved_since_) since_ = unserved_since_;
    }
    if (since_ != no_time) end_wait(now, false);
    unserved_since_ = no_time;
    if (const Duration pause = between(answered_, now); answered_ != no_time && pause < ordinary_pause_)
      served_ += std::max(pause, Duration());
    answered_ = now;
    ++answers_;
    newest_answered_ = std::max(newest_answered_, request);
    if (last_request() > newest_answered_) {
      since_ = asked_ = now;
      begin_unserved_time(event);
    }
    last_answer_ = event;
    is_answerer_asked_ = since_ != no_time && went_to_answerer(last_request());
    has_only_addressed_reads_ = since_ == no_time || is_addressed_read(last_request());
  }

  void begin_unserved_time(EventIndex event) {
    unserved_since_ = history_.time(event);
    unserved_event_ = event;
    unanswered_ = 0;
  }

  // Clients may seem to have stopped asking while some of them wait. If the next answer is a late one too, they had not.
  [[nodiscard]] bool was_held_with_others(EventIndex answer, OperationIndex request) const {
    constexpr std::size_t fewest_requests = 3;
    const Duration took = between(history_.time(history_.invoked(request)), history_.time(answer));
    if (unserved_since_ == no_time || unanswered_ < fewest_requests || took <= ordinary_pause_) return false;
    const auto ends_it = [this](EventIndex event) { return ends_workload(history_, event); };
    return std::ranges::none_of(std::views::iota(unserved_event_, answer), ends_it);
  }

  void see_failure(EventIndex event) {
    if (since_ == no_time) return;
    has_failed_ = true;
    if (between(last_sent(), history_.time(event)) <= ordinary_pause_) asked_ = history_.time(event);
  }

  [[nodiscard]] OperationIndex last_request() const { return requests_[sent_ - 1]; }
  [[nodiscard]] Instant last_sent() const { return history_.time(history_.invoked(last_request())); }

  void end_wait_if_clients_stopped(EventIndex event, Duration longest_pause) {
    const Instant now = history_.time(event);
    if (since_ == no_time || between(asked_, now) <= ordinary_pause_) return;
    const Instant asked = asked_until(event);
    if (between(asked, now) > longest_pause) end_wait(asked, true);
  }

  // Clients that all wait for an answer cannot send more, so their silence is part of the wait. This returns the last
  // time before `end` at which most of them were waiting, whatever they had asked for.
  [[nodiscard]] Instant asked_until(EventIndex end) const {
    ClientStates clients = recent_senders();
    Instant until = asked_;
    for (EventIndex event = history_.invoked(last_request()) + 1; event <= end; ++event) {
      const Instant now = history_.time(event);
      if (clients.are_most_waiting()) until = std::max(until, now);
      if (between(until, now) > ordinary_pause_ || ends_workload(history_, event)) break;
      if (history_.process(event) != nemesis_process) see_client(clients, event);
    }
    return until;
  }

  // The clients that have sent the last requests, in their state after the last one.
  [[nodiscard]] ClientStates recent_senders() const {
    std::set<Process> senders;
    for (std::size_t i = sent_; i-- > 0;) {
      const EventIndex invocation = history_.invoked(requests_[i]);
      if (between(history_.time(invocation), last_sent()) > ordinary_pause_) break;
      senders.insert(history_.process(invocation));
    }
    ClientStates clients;
    for (EventIndex event = history_.invoked(last_request()) + 1; event-- > 0 && !senders.empty();) {
      if (senders.erase(history_.process(event)) > 0) see_client(clients, event);
    }
    return clients;
  }

  void see_client(ClientStates& clients, EventIndex event) const {
    const Process client = history_.process(event);
    // A client that has timed out continues under another number.
    if (history_.type(event) == EventType::info) return clients.remove(client);
    const EventIndex completion = history_.completed(history_.operation_of(event));
    const bool is_slow =
        completion == none || between(history_.time(event), history_.time(completion)) > ordinary_pause_;
    clients.set(client, history_.type(event) == EventType::invoke && is_slow);
  }

  // The pause before the final reads is the run's own. If they are served at once, the outage ended unseen in it.
  [[nodiscard]] bool is_served_after_workload(EventIndex invocation) const {
    EventIndex event = history_.invoked(last_request());
    while (event < invocation && !ends_workload(history_, event)) ++event;
    if (event == invocation) return false;
    for (const OperationIndex request : requests_.subspan(sent_)) {
      if (between(history_.time(invocation), history_.time(history_.invoked(request))) > ordinary_pause_) break;
      if (was_answered(history_, request)) return true;
    }
    return false;
  }

  [[nodiscard]] bool went_to_answerer(OperationIndex request) const {
    return last_answer_ == none || history_.operation_extra(request, "node") ==
                                       history_.operation_extra(history_.operation_of(last_answer_), "node");
  }

  [[nodiscard]] bool is_addressed_read(OperationIndex request) const {
    return !history_.extra(history_.invoked(request)).get(addressee_field).is_null() &&
           only_observes(history_.functions()[history_.operation_function(request)]);
  }

  // Addressed and final reads may insist on a node. If that is down, they say nothing of the node that has just answered.
  [[nodiscard]] bool reads_insist_on_other_nodes() {
    if (is_answerer_asked_ || last_answer_ == none) return false;
    if (has_only_addressed_reads_) return true;
    if (!workload_end_) {
      workload_end_ = none;
      for (auto event = static_cast<EventIndex>(history_.size()); event-- > 0 && *workload_end_ == none;) {
        if (ends_workload(history_, event)) workload_end_ = event;
      }
    }
    return *workload_end_ != none && history_.invoked(history_.operation_of(last_answer_)) > *workload_end_;
  }

  void end_wait(Instant end, bool is_cut_short) {
    const RequestWait wait{since_, between(since_, end), is_cut_short};
    if (!reads_insist_on_other_nodes()) {
      if (wait.lasted >= shortest_outage) found_.unusual.push_back(wait);
      if (wait.lasted > found_.longest.lasted) found_.longest = wait;
    }
    since_ = no_time;
    has_failed_ = false;
  }

  const History& history_;
  const std::span<const OperationIndex> requests_;
  const Duration ordinary_pause_;

  std::size_t sent_ = 0;  // of `requests_`
  OperationIndex newest_answered_ = 0;
  Instant answered_ = no_time;
  EventIndex last_answer_ = none;
  std::optional<EventIndex> workload_end_;  // the last healing, once it has been looked for
  std::int64_t answers_ = 0;
  Duration served_{};  // the time in which answers came at their usual pace

  // Since the last answer, or since the last long silence, whether or not most clients were waiting.
  Instant unserved_since_ = no_time;
  EventIndex unserved_event_ = 0;
  std::size_t unanswered_ = 0;

  // The current wait.
  Instant since_ = no_time;
  Instant asked_ = no_time;  // the last sign that the clients were still asking
  bool has_failed_ = false;
  bool is_answerer_asked_ = false;  // a request has gone to the node that gave the last answer
  bool has_only_addressed_reads_ = true;

  RequestWaits found_;
};

std::vector<Instant> answer_times(const History& history, std::span<const OperationIndex> requests) {
  std::vector<Instant> times;
  for (const OperationIndex request : requests) {
    if (was_answered(history, request) && history.time(history.completed(request)) != no_time)
      times.push_back(history.time(history.completed(request)));
  }
  std::ranges::sort(times);
  return times;
}

// The end of the workload, if none of these requests was sent after it. The probes that follow are not in the history.
Instant end_of_use(const History& history, std::span<const OperationIndex> requests) {
  for (EventIndex event = requests.empty() ? 0 : history.invoked(requests.back()); event < history.size(); ++event) {
    if (ends_workload(history, event) && history.time(event) != no_time) return history.time(event);
  }
  return Instant::max();
}

// `total` are the waits in which no request of any kind was answered.
void join_waits(RequestWaits& waits, const History& history, std::span<const OperationIndex> requests,
                std::span<const RequestWait> total) {
  const std::vector<Instant> answers = answer_times(history, requests);
  const Duration pause = ordinary_pause(history, requests);
  std::map<Instant, RequestWait> unusual, others;  // by their start
  for (const RequestWait& wait : waits.unusual) unusual[wait.from] = wait;
  for (const RequestWait& wait : waits.others) others[wait.from] = wait;
  const Instant last_use = end_of_use(history, requests);
  for (const RequestWait& outage : total) {
    if (outage.from >= last_use) break;
    const auto next = std::ranges::upper_bound(answers, outage.from);
    const Instant before = next == answers.begin() ? Instant::min() : *std::prev(next);
    const Instant after = next == answers.end() ? Instant::max() : *next;
    // The clients may have no use for this kind of request at that time, as for writes during the final reads.
    bool is_in_use = between(before, outage.from) <= pause && between(outage.end(), after) <= pause;
    Instant from = outage.from, end = std::min({outage.end(), after, last_use});
    for (auto* parts : {&unusual, &others}) {
      for (auto part = parts->lower_bound(before); part != parts->end() && part->first < after;) {
        if (between(part->second.end(), from) > pause || between(end, part->first) > pause) {
          ++part;
          continue;
        }
        from = std::min(from, part->first);
        end = std::max(end, part->second.end());
        is_in_use = true;
        part = parts->erase(part);
      }
    }
    if (!is_in_use) continue;
    const bool is_cut_short = end < after && (outage.is_cut_short || between(end, after) > pause);
    const RequestWait& whole = unusual[from] = {from, between(from, is_cut_short ? end : after), is_cut_short};
    if (whole.lasted > waits.longest.lasted) waits.longest = whole;
  }
  waits.unusual = unusual | std::views::values | std::ranges::to<std::vector>();
  waits.others = others | std::views::values | std::ranges::to<std::vector>();
}

}  // namespace

Duration between(Instant from, Instant to) {
  return elapsed(from.time_since_epoch().count(), to.time_since_epoch().count());
}

Requests requests_in(const History& history) {
  enum class Asks : std::uint8_t { nothing, read, write, steps };
  std::vector<Asks> by_function;
  for (const std::string& f : history.functions()) {
    Asks& asks = by_function.emplace_back(only_observes(f) ? Asks::read : Asks::write);
    if (f == "txn") asks = Asks::steps;
    if (f == "watch" || f == "begin" || f == "defragment" || f == "assign") asks = Asks::nothing;
  }
  Requests requests;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Asks asks = by_function[history.operation_function(o)];
    if (asks == Asks::nothing || history.time(history.invoked(o)) == no_time) continue;
    const bool reads = asks == Asks::read || (asks == Asks::steps && has_only_reads(history, history.invoked(o)));
    (reads ? requests.reads : requests.writes).push_back(o);
  }
  return requests;
}

RequestWaits waits_of(const History& history, std::span<const OperationIndex> requests, Duration limit) {
  return WaitFinder(history, requests).find(limit);
}

WaitsByKind waits_by_kind(const History& history, const Requests& requests) {
  WaitsByKind waits{waits_of(history, requests.reads), waits_of(history, requests.writes)};
  if (std::max(waits.of_reads.longest.lasted, waits.of_writes.longest.lasted) < shortest_outage / 2) return waits;
  std::vector<OperationIndex> all;
  std::ranges::merge(requests.reads, requests.writes, std::back_inserter(all));
  const std::vector<RequestWait> total = waits_of(history, all).unusual;
  join_waits(waits.of_reads, history, requests.reads, total);
  join_waits(waits.of_writes, history, requests.writes, total);
  return waits;
}

}  // namespace faultline::reports
