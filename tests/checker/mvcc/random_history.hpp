// Valid `mvcc` histories, made by concurrent clients of a ModelStore.
#pragma once

#include <algorithm>

#include <faultline/history.hpp>
#include <faultline/rng.hpp>

#include "model_store.hpp"

namespace faultline::testing {

struct MvccShape {
  std::size_t operations = 7, clients = 3;
  std::int64_t keys = 3;
  double indeterminate = 0.3;  // of the writes
  bool has_witness = true;     // a watch of all keys, which is polled last
  bool has_old_ranges = true, has_compaction = false, has_leases = false;
  std::size_t poll_every = 0;  // operations; 0: only at the end
  bool has_others = false;     // other clients make revisions too; the caller adds the `begin` that says so
  std::size_t outage = 0;      // Of every 100 operations, the last so many get no reply.
};

class RandomMvccHistory {
 public:
  RandomMvccHistory(const MvccShape& shape, std::uint64_t seed) : shape_(shape), rng_(seed), clients_(shape.clients) {
    for (std::size_t i = 0; i < clients_.size(); ++i) clients_[i].process = static_cast<Process>(i) + 1;
  }

  std::vector<Event> events() && {
    const auto is_busy = [](const Client& client) { return client.state != State::idle; };
    while (begun_ < shape_.operations || std::ranges::any_of(clients_, is_busy)) advance(rng_.pick(clients_));
    if (shape_.has_witness) poll();
    return std::move(events_);
  }

 private:
  // A late write has completed as `info`, and may still take effect.
  enum class State : std::uint8_t { idle, invoked, performed, late };
  struct Request {
    std::string f;
    Value value;
  };
  struct Client {
    Process process = 0;
    State state = State::idle;
    Request request = {};
    Value reply = {};
  };

  void advance(Client& client) {
    const bool is_cut_off = client.state == State::performed && begun_ % 100 >= 100 - shape_.outage;
    const bool is_lost = is_cut_off || (client.request.f != "range" && rng_.chance(shape_.indeterminate / 2));
    switch (client.state) {
      case State::idle: return begin(client);
      case State::invoked:
        if (is_lost) return complete(client, EventType::info, client.request.value, State::late);
        client.reply = perform(client.request);
        client.state = State::performed;
        return;
      case State::performed:
        if (is_lost) return complete(client, EventType::info, client.request.value, State::idle);
        return complete(client, client.reply.get("refused").is_null() ? EventType::ok : EventType::fail, client.reply,
                        State::idle);
      case State::late:
        if (rng_.chance(0.5)) perform(client.request);
        client.state = State::idle;
    }
  }

  Value perform(const Request& request) {
    while (shape_.has_others && rng_.chance(0.2)) store_.add_foreign_revision();
    Value reply = store_.perform(request.f, request.value);
    if (!shape_.has_old_ranges) store_.forget_old_keys();
    return reply;
  }

  void begin(Client& client) {
    if (begun_ == shape_.operations) return;
    if (++begun_; shape_.poll_every > 0 && begun_ % shape_.poll_every == 0) poll();
    client.request = sample();
    client.state = State::invoked;
    events_.push_back({.process = client.process, .f = client.request.f, .value = client.request.value});
  }

  void complete(Client& client, EventType type, Value value, State next) {
    events_.push_back({.type = type, .process = client.process, .f = client.request.f, .value = std::move(value)});
    if (type == EventType::info) client.process += std::ssize(clients_);
    client.state = next;
  }

  void poll() {
    Value asked = Value::map({{"stream", 1}});
    const Value create = Value::map({{"watch", 1}, {"key", "a"}, {"end", "z"}, {"start", 1}});
    if (!std::exchange(is_watching_, true))
      asked = with_field(asked, "requests", Value::list({Value::map({{"create", create}})}));
    const std::vector<Value> fresh(store_.events().begin() + delivered_, store_.events().end());
    delivered_ = std::ssize(store_.events());
    std::vector<Value> responses;
    if (!fresh.empty())
      responses.push_back(Value::map({{"watch", 1}, {"n", responses_++}, {"events", Value::list(fresh)}}));
    events_.push_back({.process = 0, .f = "watch", .value = asked});
    events_.push_back({.type = EventType::ok,
                       .process = 0,
                       .f = "watch",
                       .value = Value::map({{"responses", Value::list(responses)}})});
  }

  static Value key(std::int64_t n) { return std::string(1, static_cast<char>('a' + n)); }
  std::int64_t any_key() { return rng_.between(0, shape_.keys - 1); }
  std::int64_t near_revision() { return std::max<std::int64_t>(store_.revision() + rng_.between(-2, 1), 1); }

  Value keys_from(std::int64_t first, bool may_span) {
    const Value one = Value::map({{"key", key(first)}});
    return may_span && rng_.chance(0.4) ? with_field(one, "end", key(rng_.between(first + 1, shape_.keys))) : one;
  }

  Request step(std::int64_t first, bool may_span) {
    if (rng_.chance(0.45)) {
      const std::int64_t lease = shape_.has_leases && leases_ > 0 && rng_.chance(0.5) ? rng_.between(1, leases_) : 0;
      return {"put", Value::map({{"key", key(first)}, {"value", ++values_}, {"lease", lease}})};
    }
    if (rng_.chance(0.5)) return {"delete", keys_from(first, may_span)};
    Value range = keys_from(first, true);
    if (rng_.chance(0.2)) range = with_field(range, "limit", 1);
    if (shape_.has_old_ranges && rng_.chance(0.25)) range = with_field(range, "revision", near_revision());
    return {"range", range};
  }

  Value branch() {
    std::vector<Value> steps;
    const std::int64_t first = any_key();
    for (std::int64_t i = 0, count = rng_.between(0, 2); i < count; ++i) {
      const Request one = step((first + i) % shape_.keys, false);
      steps.push_back(Value::map({{one.f, one.value}}));
    }
    return Value::list(std::move(steps));
  }

  Request sample() {
    if (shape_.has_compaction && rng_.chance(0.15)) return {"compact", Value::map({{"revision", near_revision()}})};
    if (shape_.has_leases && (leases_ == 0 || rng_.chance(0.05)))
      return {"grant", Value::map({{"lease", ++leases_}, {"ttl", 60}})};
    if (shape_.has_leases && rng_.chance(0.15)) return {"revoke", Value::map({{"lease", rng_.between(1, leases_)}})};
    if (rng_.chance(0.75)) return step(any_key(), true);
    std::vector<Value> conditions;
    if (rng_.chance(0.6)) {
      const Value::Entry test =
          rng_.chance(0.5) ? Value::Entry("version", rng_.between(0, 1)) : Value::Entry("mod", near_revision());
      conditions.push_back(Value::map({{"key", key(any_key())}, test}));
    }
    return {"transaction", Value::map({{"if", Value::list(conditions)}, {"then", branch()}, {"else", branch()}})};
  }

  MvccShape shape_;
  Rng rng_;
  ModelStore store_;
  std::vector<Client> clients_;
  std::vector<Event> events_;
  std::size_t begun_ = 0;
  std::int64_t values_ = 0, leases_ = 0, delivered_ = 0, responses_ = 0;
  bool is_watching_ = false;
};

inline History history_of(const std::vector<Event>& events) {
  History history;
  for (const Event& event : events) (void)history.append(event).value();
  return history;
}

}  // namespace faultline::testing
