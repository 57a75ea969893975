// Histories of a correct object under concurrent clients, and a brute-force judge that knows only the object's rules.
#pragma once

#include <faultline/certificate.hpp>
#include <faultline/history.hpp>
#include <faultline/rng.hpp>
#include <faultline/verified.hpp>

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace faultline::test {

struct Simulated {
  std::string f;
  Value argument;
  Value result = {};
  Process process = 0;
  std::size_t invoked = 0, completed = 0;
  bool is_lost = false;  // The client got no answer.
};

// An object whose state is a Value. `perform` changes the state and returns the result.
struct SimulatedObject {
  Value initial;
  std::function<Simulated(const Value& state, Rng&)> choose;
  std::function<Value(Value& state, const Simulated&)> perform;
};

struct Load {
  std::size_t operations = 0, clients = 1;
  double lost = 0;  // The share of operations without an answer. Half of them take effect.
};

// Each step takes a random client further: it invokes, its operation takes effect, or it completes.
inline std::vector<Simulated> simulate(const SimulatedObject& object, const Load& load, Rng& rng) {
  struct Client {
    Process process = 0;
    std::optional<std::size_t> operation = {};
    bool is_performed = false;
  };
  std::vector<Client> clients(load.clients);
  Process processes = 0;
  for (Client& client : clients) client.process = processes++;
  std::vector<Simulated> all;
  Value state = object.initial;
  for (std::size_t events = 0; events < 2 * load.operations;) {
    Client& client = rng.pick(clients);
    if (!client.operation) {
      if (all.size() == load.operations) continue;
      client.operation = all.size();
      all.push_back(object.choose(state, rng));
      all.back().process = client.process;
      all.back().invoked = events++;
      continue;
    }
    Simulated& operation = all[*client.operation];
    if (!client.is_performed) {
      operation.is_lost = rng.chance(load.lost);
      if (!operation.is_lost || rng.chance(0.5)) operation.result = object.perform(state, operation);
      client.is_performed = true;
      continue;
    }
    operation.completed = events++;
    client = {.process = operation.is_lost ? processes++ : client.process};
  }
  return all;
}

// `record` fills in an event whose type, process and f are set.
inline History recorded(const std::vector<Simulated>& operations,
                        const std::function<void(const Simulated&, Event&)>& record) {
  std::vector<Event> events(2 * operations.size());
  for (const Simulated& operation : operations) {
    const EventType ending = operation.is_lost ? EventType::info : EventType::ok;
    events[operation.invoked] = {.process = operation.process, .f = operation.f, .value = operation.argument};
    events[operation.completed] = {
        .type = ending, .process = operation.process, .f = operation.f, .value = operation.result};
    for (const std::size_t i : {operation.invoked, operation.completed}) {
      if (record) record(operation, events[i]);
    }
  }
  History history;
  for (Event& event : events) FL_ASSERT(history.append(std::move(event)).ok());
  return history;
}

// Tries every order that real time allows, with every subset of the lost operations.
inline bool has_legal_order(const SimulatedObject& object, const Value& state, const std::vector<Simulated>& left) {
  if (std::ranges::all_of(left, &Simulated::is_lost)) return true;
  for (std::size_t i = 0; i < left.size(); ++i) {
    const auto precedes = [&](const Simulated& other) { return !other.is_lost && other.completed < left[i].invoked; };
    if (std::ranges::any_of(left, precedes)) continue;
    Value next = state;
    if (object.perform(next, left[i]) != left[i].result && !left[i].is_lost) continue;
    std::vector<Simulated> rest = left;
    rest.erase(rest.begin() + static_cast<std::ptrdiff_t>(i));
    if (has_legal_order(object, next, rest)) return true;
  }
  return false;
}

// The certificate as `faultline verify` gets it.
inline Certificate stored(const VerifiedVerdict& checked) {
  FL_ASSERT(checked.certificate.has_value());
  return parse_certificate(to_json(checked.certificate.value_or(Certificate()))).value();
}

}  // namespace faultline::test
