#include "database.hpp"

#include <algorithm>

#include <faultline/rng.hpp>

namespace faultline::test {
namespace {

class Database {
 public:
  Database(const DatabaseOptions& options, const std::function<void(const Event&)>& record)
      : options_(options), record_(record), rng_(options.seed), cells_(options.keys) {
    for (std::size_t key = 0; key < options.keys; ++key) active_.push_back(key);
    for (std::size_t i = 0; i < options.clients; ++i) clients_.push_back({.process = static_cast<Process>(i)});
  }

  void run() {
    for (std::size_t begun = 0, ended = 0; ended < options_.transactions;) {
      Client& client = clients_[rng_.below(clients_.size())];
      if (client.steps.empty()) {
        if (begun++ < options_.transactions) begin(client);
      } else if (!client.end) {
        client.end = commit(client) ? EventType::ok : EventType::fail;
      } else {
        end(client);
        ++ended;
      }
    }
  }

 private:
  struct Access {
    std::size_t key;
    bool writes;
    Value value;
  };
  struct Client {
    Process process;
    std::vector<Access> steps;
    std::size_t snapshot = 0;
    std::optional<EventType> end;
  };
  struct Cell {
    std::int64_t handed_out = 0;
    std::vector<std::pair<std::size_t, Value>> writes;  // each with its commit
  };

  void record(const Client& client, EventType type) {
    std::vector<Value> steps;
    for (const Access& step : client.steps) {
      const char* word = !step.writes ? "r" : options_.data == DatabaseOptions::lists ? "append" : "w";
      steps.push_back(Value::list(
          {word, static_cast<std::int64_t>(step.key), step.writes || type == EventType::ok ? step.value : Value()}));
    }
    record_({.type = type,
             .process = client.process,
             .f = "txn",
             .value = Value::list(std::move(steps)),
             .time = now_ += std::chrono::microseconds(10)});
  }

  void begin(Client& client) {
    for (const std::size_t length = 1 + rng_.below(4); client.steps.size() < length;) {
      std::size_t& key = active_[rng_.below(active_.size())];
      const bool writes = rng_.chance(0.5);
      if (!writes || options_.data == DatabaseOptions::registers_read_first) client.steps.push_back({key, false});
      if (writes) client.steps.push_back({key, true, ++cells_[key].handed_out});
      if (std::cmp_less(cells_[key].handed_out, options_.writes_per_key)) continue;
      key = cells_.size();
      cells_.emplace_back();
    }
    client.snapshot = commits_;
    record(client, EventType::invoke);
  }

  [[nodiscard]] Value read(std::size_t key, std::size_t commit) const {
    const auto& writes = cells_[key].writes;
    std::vector<Value> seen;
    for (const auto& write : writes) {
      if (write.first <= commit || writes.back().first == commits_) seen.push_back(write.second);
    }
    return options_.data == DatabaseOptions::lists ? Value::list(std::move(seen))
           : seen.empty()                          ? Value()
                                                   : seen.back();
  }

  bool commit(Client& client) {
    const auto reads = commits_ < options_.correct_until ? DatabaseOptions::at_commit : options_.reads;
    const auto collides = [&](const Access& step) {
      return step.writes && !cells_[step.key].writes.empty() && cells_[step.key].writes.back().first > client.snapshot;
    };
    if (rng_.chance(options_.failed) ||
        (reads == DatabaseOptions::from_snapshot && std::ranges::any_of(client.steps, collides)))
      return false;
    const auto older = [&] { return commits_ - rng_.below(std::min<std::size_t>(commits_, 20) + 1); };
    std::size_t seen = ++commits_;
    if (reads == DatabaseOptions::from_snapshot) seen = client.snapshot;
    if (reads == DatabaseOptions::old_if_alone && std::ranges::none_of(client.steps, &Access::writes)) seen = older();
    for (Access& step : client.steps) {
      if (step.writes) {
        cells_[step.key].writes.emplace_back(commits_, step.value);
      } else {
        step.value = read(step.key, reads == DatabaseOptions::any_committed ? older() : seen);
      }
    }
    return true;
  }

  void end(Client& client) {
    const bool is_lost = rng_.chance(options_.unknown);
    record(client, is_lost ? EventType::info : *client.end);
    client = {.process = client.process + static_cast<Process>(is_lost ? options_.clients : 0)};
  }

  const DatabaseOptions& options_;
  const std::function<void(const Event&)>& record_;
  Rng rng_;
  std::vector<Cell> cells_;
  std::vector<std::size_t> active_;
  std::vector<Client> clients_;
  std::size_t commits_ = 0;
  Instant now_{};
};

}  // namespace

void run_database(const DatabaseOptions& options, const std::function<void(const Event&)>& record) {
  Database(options, record).run();
}

History database_history(const DatabaseOptions& options) {
  History history;
  run_database(options, [&](const Event& event) { FL_ASSERT(history.append(event).ok()); });
  return history;
}

}  // namespace faultline::test
