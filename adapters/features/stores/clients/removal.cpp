#include "removal.hpp"

#include <thread>

namespace faultline::systems {
namespace {

// Gives up after three rounds of the nodes, or half a minute, in which no request has succeeded.
Answer send_all(const Clients& clients, const std::vector<Question>& questions) {
  constexpr std::size_t most_rounds = 3;
  constexpr auto longest_standstill = std::chrono::seconds(30);
  ClientsOptions patient = uninterrupted(clients.options());
  // The limit of an operation may be too short for a program to start.
  patient.timeout = std::max<Duration>(patient.timeout, std::chrono::seconds(5));
  Desk desk(patient);
  std::shared_ptr<Channel> channel;
  std::size_t node = 0;
  for (const Question& question : questions) {
    const Deadline until = std::chrono::steady_clock::now() + longest_standstill;
    for (std::size_t attempt = 1;; ++attempt) {
      if (!channel) channel = clients.channel(desk.executor(), patient.site(patient.nodes[node], 0), 0);
      Answer answer = desk.ask(channel, question);
      if (answer.is_ok() || (question.f == "delete" && answer.error == "precondition-failed")) break;
      const bool is_final = answer.is_unsupported() || !answer.mistake.empty() || clients.is_refusal(answer);
      if (is_final || attempt == most_rounds * patient.nodes.size() || std::chrono::steady_clock::now() > until)
        return answer;
      channel.reset();
      node = (node + 1) % patient.nodes.size();
      if (attempt >= patient.nodes.size()) std::this_thread::sleep_for(std::chrono::milliseconds(300));
    }
  }
  return {.type = EventType::ok};
}

}  // namespace

Answer send_teardown(const Clients& clients) { return send_all(clients, {{.f = "teardown", .is_probe = true}}); }

Answer delete_keys(const Clients& clients, const std::set<std::string>& keys) {
  std::vector<Question> questions;
  questions.reserve(keys.size());
  for (const std::string& key : keys)
    questions.push_back({.f = "delete", .key = key, .objects = clients.options().workload.objects});
  return send_all(clients, questions);
}

}  // namespace faultline::systems
