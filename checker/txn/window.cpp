#include "window.hpp"

#include <algorithm>
#include <set>

#include "judge.hpp"
#include "models/plain.hpp"

namespace faultline::txn {
namespace {

bool is_step(const Value& step) {
  return step.is_list() && step.as_list().size() == 3 &&
         (step.as_list()[0].is_string() || step.as_list()[0].is_keyword());
}
bool is_read(const Value& step) { return step.as_list()[0].as_text().starts_with('r'); }
bool is_append(const Value& step) { return step.as_list()[0].as_text() == "append"; }
const Value& key_in(const Value& step) { return step.as_list()[1]; }
const Value& value_in(const Value& step) { return step.as_list()[2]; }

// An interactive transaction may list a write only in its completion.
void add_new_writes(std::vector<Value>& steps, std::span<const Value> completed) {
  const std::set<Value> invoked(steps.begin(), steps.end());
  std::ranges::copy_if(completed, std::back_inserter(steps),
                       [&](const Value& step) { return !is_read(step) && !invoked.contains(step); });
}

// How many elements the list under this key begins with.
std::size_t initial_length(const Value& initial, const Value& key) {
  for (const auto& [name, value] : initial.is_map() ? initial.as_map() : std::span<const Value::Entry>()) {
    if (value.is_list() && name_of_key(name) == name_of_key(key)) return value.as_list().size();
  }
  return initial.is_list() ? initial.as_list().size() : 0;
}

}  // namespace

std::optional<OnlineViolation> Window::feed(const Event& event) {
  const EventIndex at = next_event_++;
  if (event.process < 0 || is_over_) return std::nullopt;
  const bool has_steps = event.type == EventType::invoke || event.type == EventType::ok;
  const bool is_list_of_steps = event.value.is_list() && std::ranges::all_of(event.value.as_list(), is_step);
  const bool fits = event.key.is_null() && running_.contains(event.process) == (event.type != EventType::invoke) &&
                    (!has_steps || is_list_of_steps);
  if (!fits || recent_.size() > options_.most_waiting) {
    status_.given_up = 1;
    status_.reason = fits ? "too many transactions overlap" : "an event is not a transaction";
    is_over_ = true;
    return std::nullopt;
  }
  const EventIndex invoked = running_.try_emplace(event.process, at).first->second;
  Transaction& txn = recent_[invoked];
  txn.invoked = invoked;
  if (has_steps) txn.steps.assign(event.value.as_list().begin(), event.value.as_list().end());
  if (event.type == EventType::info && is_list_of_steps) add_new_writes(txn.steps, event.value.as_list());
  if (event.type == EventType::invoke) return std::nullopt;
  running_.erase(event.process);
  txn.completed = at;
  txn.end = event.type;
  last_ = {.event = at, .time = event.time};
  ++status_.operations;
  if ((is_over_ = event.type == EventType::ok && reads_a_fork(txn))) return last_;
  return ++unjudged_ > std::max<std::size_t>(256, recent_.size() / 2) ? look() : std::nullopt;
}

bool Window::reads_a_fork(const Transaction& txn) {
  return std::ranges::any_of(txn.steps, [&](const Value& step) {
    if (!is_read(step) || !value_in(step).is_list()) return false;
    Value shorter = value_in(step);
    Value& longest = by_key_[key_in(step)].longest;
    if (longest.is_null()) longest = shorter;
    if (longest.as_list().size() < shorter.as_list().size()) longest.swap(shorter);
    return !std::equal(shorter.as_list().begin(), shorter.as_list().end(), longest.as_list().begin());
  });
}

History Window::excerpt() {
  std::map<EventIndex, Transaction> all = recent_;
  for (const auto& entry : recent_) {
    for (const Value& step : entry.second.steps) {
      Key& key = by_key_[key_in(step)];
      if (std::exchange(key.last_used, next_event_) == next_event_) continue;
      for (const Transaction& writer : key.writers) {
        const auto [known, is_new] = all.emplace(writer.invoked, writer);
        if (!is_new) known->second.steps.insert(known->second.steps.end(), writer.steps.begin(), writer.steps.end());
      }
    }
  }
  std::set<std::pair<Value, Value>> written;
  for (const auto& entry : all) {
    for (const Value& step : entry.second.steps) {
      if (!is_read(step)) written.emplace(key_in(step), value_in(step));
    }
  }
  std::map<EventIndex, Event> events;
  for (const auto& entry : all) {
    const Transaction& txn = entry.second;
    std::vector<Value> steps;
    for (const Value& step : txn.steps) {
      const auto is_known = [&](const Value& value) {
        return value.is_null() || written.contains({key_in(step), value});
      };
      // A forgotten write was replaced before this one began, so to read it is as wrong as to read what nobody wrote.
      const auto is_settled = [&](const Transaction& writer) {
        return writer.end == EventType::ok && writer.completed < txn.invoked;
      };
      if (is_read(step) && value_in(step).is_list()) {
        const auto read = value_in(step).as_list();
        const auto preloaded = read.first(std::min(read.size(), initial_length(options_.initial, key_in(step))));
        std::vector<Value> elements(preloaded.begin(), preloaded.end());
        std::ranges::copy_if(read.subspan(preloaded.size()), std::back_inserter(elements), is_known);
        steps.push_back(Value::list({step.as_list()[0], key_in(step), Value::list(std::move(elements))}));
      } else if (is_known(value_in(step)) || std::ranges::any_of(by_key_[key_in(step)].writers, is_settled)) {
        steps.push_back(step);
      }
    }
    Event event{.process = txn.invoked, .f = "txn", .value = Value::list(std::move(steps))};
    events[txn.invoked] = event;
    event.type = txn.end;
    if (txn.completed != none) events[txn.completed] = std::move(event);
  }
  History history;
  for (auto& entry : events) FL_ASSERT(history.append(std::move(entry.second)).ok());
  return history;
}

void Window::retire(const Transaction& txn) {
  for (const Value& step : txn.steps) {
    if (is_read(step) || txn.end == EventType::fail || (txn.end == EventType::info && is_append(step))) continue;
    auto& writers = by_key_[key_in(step)].writers;
    if (writers.empty() || writers.back().invoked != txn.invoked)
      writers.push_back({txn.invoked, txn.completed, txn.end});
    writers.back().steps.push_back(step);
  }
}

void Window::forget() {
  // The first invocation of those that had not completed by then.
  const auto overlapping = [&](EventIndex moment) {
    const auto first =
        std::ranges::find_if(recent_, [&](const auto& entry) { return entry.second.completed >= moment; });
    return first == recent_.end() ? moment : std::min(moment, first->first);
  };
  const EventIndex horizon = overlapping(overlapping(next_event_));
  std::erase_if(recent_,
                [&](const auto& entry) { return entry.second.completed < horizon && (retire(entry.second), true); });
  const EventIndex oldest = overlapping(horizon);
  std::vector<EventIndex> uses;
  for (auto& [name, key] : by_key_) {
    uses.push_back(key.last_used);
    EventIndex replaced_before = 0;
    for (const Transaction& writer : key.writers) {
      if (writer.end == EventType::ok && writer.completed < oldest)
        replaced_before = std::max(replaced_before, writer.invoked);
    }
    std::erase_if(key.writers, [&](const Transaction& writer) {
      return writer.end == EventType::ok && writer.completed < replaced_before;
    });
  }
  if (constexpr std::size_t most_keys = 10'000; uses.size() > most_keys) {
    std::ranges::nth_element(uses, uses.end() - most_keys / 2);
    const EventIndex idle_since = std::min(oldest, *(uses.end() - most_keys / 2));
    std::erase_if(by_key_, [&](const auto& entry) {
      return entry.second.last_used < idle_since &&
             std::ranges::count(entry.second.writers, EventType::info, &Transaction::end) == 0;
    });
  }
}

std::optional<OnlineViolation> Window::look() {
  if (is_over_ || std::exchange(unjudged_, 0) == 0) return std::nullopt;
  if ((is_over_ = breaks(excerpt(), levels().front(), options_.initial))) return last_;
  forget();
  return std::nullopt;
}

OnlineStatus Window::status() const {
  constexpr std::size_t bytes_of_a_transaction = 512;  // about
  OnlineStatus status = status_;
  status.keys = 1;
  status.waiting = unjudged_;
  status.bytes = recent_.size() * bytes_of_a_transaction;
  for (const auto& entry : by_key_) status.bytes += (1 + entry.second.writers.size()) * bytes_of_a_transaction;
  return status;
}

}  // namespace faultline::txn
