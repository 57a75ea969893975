#include "one_store.hpp"

#include <fmt/format.h>

#include <thread>

#include <faultline/live/leftovers.hpp>

#include "history/base/phrases.hpp"
#include "start_failure.hpp"

namespace faultline::systems {
namespace {

class OneStoreCheck {
 public:
  OneStoreCheck(Clients& clients, const NodeName& server)
      : clients_(clients), writers_(clients.options().nodes), desk_(clients.options()) {
    std::ranges::rotate(writers_, std::ranges::find(writers_, server));
  }

  Result<void> run() {
    const auto first = write_new_key();
    const auto second = first ? write_new_key() : std::nullopt;
    if (!second) return {};
    if (shows(read(first->key, {second->node}).at(second->node), *second)) {
      return Error::environment(
          "two keys are one object: a read of one returned the value that was written to the other",
          "put {key} into each request, or let the client program use the `key` that it is given");
    }
    return await_replication(*second);
  }

 private:
  struct Write {
    std::string key, digits;
    NodeName node;
  };

  static bool shows(const Answer& answer, const Write& write) {
    return answer.is_ok() && answer.value.to_string().find(write.digits) != std::string::npos;
  }

  // All at once. A program that is still starting is asked again.
  std::map<NodeName, Answer> ask(const Question& question, const std::vector<NodeName>& nodes) {
    const Deadline until = Steady::now() + clients_.system().node.ready_limit;
    std::map<NodeName, Desk::Pending> pending;
    for (const NodeName& node : nodes) {
      if (!channels_[node]) channels_[node] = clients_.channel(desk_.executor(), clients_.options().site(node, 0), 0);
      pending[node] = desk_.begin(channels_[node], question);
    }
    std::map<NodeName, Answer> answers;
    for (const NodeName& node : nodes) {
      Answer& answer = answers[node] = desk_.finish(pending[node]);
      while (answer.is_starting && Steady::now() < until) answer = desk_.ask(channels_[node], question);
      if (answer.type == EventType::info) channels_.erase(node);
    }
    return answers;
  }

  std::map<NodeName, Answer> read(const std::string& key, const std::vector<NodeName>& nodes) {
    Question question = clients_.first_question();
    question.key = key;
    return ask(question, nodes);
  }

  std::optional<Write> write_new_key() {
    for (const NodeName& node : writers_) {
      Question question = clients_.first_write().value();
      const Write write{clients_.key("ready-" + live::fresh_run_id()), std::to_string(++last_value_), node};
      question.key = write.key;
      question.value = question.value.is_string() ? Value(write.digits + ",") : Value(last_value_);
      const Answer answer = ask(question, {node}).at(node);
      if (answer.is_ok()) return write;
      if (answer.type == EventType::info && !answer.is_own) break;  // each further node could take a timeout
    }
    return std::nullopt;
  }

  // A node may cache its first answer for good, so each round also has a key that was not read too early.
  Result<void> await_replication(const Write& oldest) {
    const Duration limit = clients_.system().node.recovery_limit;
    const Deadline until = Steady::now() + limit;
    std::vector<NodeName> blind = clients_.options().nodes;
    const auto look_for = [&](const Write& write) {
      for (const auto& [node, answer] : read(write.key, blind)) {
        if (!answer.is_ok() || shows(answer, write)) std::erase(blind, node);
      }
    };
    look_for(oldest);
    const auto has_others = [&] { return std::ssize(blind) > std::ranges::count(blind, oldest.node); };
    for (Duration pause = std::chrono::milliseconds(50); has_others() && Steady::now() < until; pause *= 2) {
      const auto newest = write_new_key();
      const Deadline next = std::min(until, Steady::now() + pause);
      do {
        if (clients_.options().is_stopping()) return {};
        std::this_thread::sleep_for(std::min<Duration>(pause, std::chrono::milliseconds(200)));
        look_for(oldest);
      } while (has_others() && Steady::now() < next);
      if (newest) look_for(*newest);
    }
    // A write that not even its own node shows is lost, which is for the run to prove.
    if (blind.empty() || std::ranges::count(blind, oldest.node) > 0) return {};
    const auto cause = closed_peer_ports(clients_);
    return Error::environment(
        fmt::format("the nodes have not formed one cluster: a write through {} did not reach {} within {}", oldest.node,
                    join(blind, ", "), to_text(limit)),
        cause ? cause->message + "; " + cause->remedy
              : "see in their logs whether they have joined; check {peers}, `bootstrap` and `after`, or raise [node] "
                "recovers-within");
  }

  Clients& clients_;
  std::vector<NodeName> writers_;
  Desk desk_;
  std::map<NodeName, std::shared_ptr<Channel>> channels_;
  std::int64_t last_value_ = 900'000;  // above the values of the workload, and below those of the recovery check
};

}  // namespace

Result<void> check_one_store(Clients& clients, const NodeName& server) {
  const Objects objects = clients.options().workload.objects;
  const bool has_plain_keys = (objects == Objects::values || objects == Objects::sets) && clients.first_write();
  return has_plain_keys ? OneStoreCheck(clients, server).run() : Result<void>();
}

}  // namespace faultline::systems
