// Deterministic histories of a cas register with five values, as partitions leave them, for benchmarks and tests.
//
// Two fifths of the clients are cut off twice. Their changes then time out, and a fifth of those take effect. From 80 % of
// the operations on, they may be served from a copy of their own for a while. Without that, the history is linearizable.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include <faultline/history.hpp>
#include <faultline/rng.hpp>

namespace faultline::synthetic {

struct SplitBrainOptions {
  std::size_t operations = 5'000;
  unsigned clients = 10;
  std::size_t cut_off = 100;  // the operations of all clients during each of the two partitions
  std::size_t split = 950;    // the same while there are two copies
  std::uint64_t seed = 1;
};

class SplitBrain {
 public:
  explicit SplitBrain(const SplitBrainOptions& options)
      : options_(options), rng_(options.seed), clients_(options.clients) {
    for (Client& client : clients_) client.process = next_process_++;
  }

  // In each step, a random client thinks, invokes, takes effect or completes.
  History run() {
    for (std::size_t in_flight = 0; history_.operation_count() < options_.operations || in_flight > 0;) {
      const auto number = static_cast<unsigned>(rng_.below(options_.clients));
      Client& client = clients_[number];
      if (client.operation == none) {
        if (history_.operation_count() == options_.operations || !rng_.chance(0.1)) continue;
        invoke(client);
        ++in_flight;
      } else if (!client.outcome) {
        apply(client, number % 5 < 2);
      } else {
        complete(client);
        --in_flight;
      }
    }
    return std::move(history_);
  }

 private:
  struct Client {
    Process process = 0;
    OperationIndex operation = none;
    std::optional<Value> expected = {}, stored = {};  // A read has neither.
    std::optional<Outcome> outcome = {};
    Value seen = {};
  };

  [[nodiscard]] bool is_within(std::size_t percent, std::size_t length) const {
    const std::size_t begin = options_.operations * percent / 100;
    return history_.operation_count() >= begin && history_.operation_count() < begin + length;
  }

  void invoke(Client& client) {
    const std::uint64_t kind = rng_.below(3);
    if (kind > 0) client.stored = Value(rng_.between(0, 4));
    if (kind > 1) client.expected = Value(rng_.between(0, 4));
    if (kind == 0) client.operation = history_.invoke(client.process, "read");
    if (kind == 1) client.operation = history_.invoke(client.process, "write", *client.stored);
    if (kind == 2)
      client.operation = history_.invoke(client.process, "cas", Value::list({*client.expected, *client.stored}));
  }

  void apply(Client& client, bool is_in_minority) {
    const bool is_split = is_within(80, options_.split);
    if (!is_split) copy_ = held_;
    Value& held = is_split && is_in_minority ? copy_ : held_;
    const bool times_out = is_in_minority && (is_within(20, options_.cut_off) || is_within(50, options_.cut_off));
    const bool fits = !client.expected || *client.expected == held;
    client.seen = held;
    if (client.stored && fits && (!times_out || rng_.chance(0.2))) held = *client.stored;
    client.outcome = fits ? Outcome::ok : Outcome::fail;
    if (times_out) client.outcome = Outcome::info;
  }

  void complete(Client& client) {
    if (client.outcome == Outcome::ok) history_.ok(client.operation, client.stored ? Value() : client.seen);
    if (client.outcome == Outcome::fail) history_.fail(client.operation);
    if (client.outcome == Outcome::info) history_.info(client.operation);
    client = Client{.process = client.outcome == Outcome::info ? next_process_++ : client.process};
  }

  const SplitBrainOptions options_;
  Rng rng_;
  std::vector<Client> clients_;
  Process next_process_ = 0;
  Value held_, copy_;
  History history_;
};

inline History split_brain(const SplitBrainOptions& options) { return SplitBrain(options).run(); }

}  // namespace faultline::synthetic
