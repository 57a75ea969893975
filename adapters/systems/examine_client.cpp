// What a client gets wrong. A mistake is named only when it is proved: a second client, the witness, sees what really happened.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/formats.hpp>
#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "clients/clients.hpp"
#include "clients/relay.hpp"

namespace faultline::systems {
namespace {

using enum Finding::State;

// By workload, on one new key: [f, argument, the right result]. "refused" is `fail`; without a result any will do.
const Texts& exercises() {
  static const Texts all{
      {"register", R"([["read",null,null], ["write",1], ["read",null,1]])"},
      {"cas-register", R"([["write",1], ["cas",[1,2]], ["cas",[1,3],"refused"], ["read",null,2]])"},
      {"kv-append", R"([["put","1,"], ["append","2,"], ["get",null,"1,2,"]])"},
      {"set", R"([["add",1], ["read",null,[1]]])"},
      {"queue", R"([["enqueue",1], ["enqueue",2], ["dequeue",null,1], ["dequeue",null,2], ["dequeue",null,null]])"},
      {"append", R"([["txn",[["append",0,1]]], ["txn",[["append",0,2],["r",0,null]],[["append",0,2],["r",0,[1,2]]]]])"},
      {"wr", R"([["txn",[["w",0,1]]], ["txn",[["r",0,null],["w",0,2]],[["r",0,1],["w",0,2]]]])"},
      {"bank", R"([["transfer",{"from":0,"to":1,"amount":6}], ["transfer",{"from":0,"to":1,"amount":6},"refused"],
                   ["read",null,[4,16,10,10,10,10,10,10]]])"},
      {"lock", R"([["acquire",10000], ["release",null]])"},
      {"lease", R"([["grant",10000], ["keep",10000,true], ["read",null,true]])"}};
  return all;
}

std::string shown(const Answer& answer) {
  if (!answer.mistake.empty()) return "with a mistake: " + answer.mistake;
  return fmt::format("`{}` ({})", to_string(answer.type),
                     answer.is_ok() ? clip(to_json(answer.value), 80) : escape_controls(answer.error));
}

class ClientExam {
 public:
  ClientExam(Clients& clients, NodeName served)
      : clients_(clients), desk_(clients.options()), node_(std::move(served)) {}

  std::vector<Finding> run() {
    std::vector<Finding> findings;
    for (const WorkloadInfo& workload : clients_.system().workloads) {
      if (exercises().contains(std::string(workload.name))) findings.push_back(exercise(workload));
    }
    const auto works = [&](std::string_view name) {
      return std::ranges::any_of(findings, [&](const Finding& one) { return one.name == name && one.state == ok; });
    };
    has_strings_ = !works("register") && !works("cas-register");
    if (has_strings_ && !works("kv-append")) {
      findings.push_back({degraded, "client", "retries, caches and timeouts were not looked for",
                          "that needs read and write, or get and put"});
      return findings;
    }
    findings.push_back(answers_of_writes());
    for (const auto trial : {&ClientExam::cached_reads, &ClientExam::retries, &ClientExam::timeouts})
      findings.push_back(on_some_node(trial));
    return findings;
  }

 private:
  Site site() const { return clients_.options().site(node_, 0); }
  std::shared_ptr<Channel> open(Site at) { return clients_.channel(desk_.executor(), std::move(at), 0); }
  void take_new_key() { key_ = clients_.key(fmt::format("doctor{}", ++keys_)); }
  Value value(int n) const { return has_strings_ ? Value(fmt::format("{},", n)) : Value(n); }
  Question read() const { return {.f = has_strings_ ? "get" : "read", .key = key_}; }
  Question write(int n) const { return {.f = has_strings_ ? "put" : "write", .key = key_, .value = value(n)}; }
  // A new one each time: it remembers nothing.
  Answer witness(const Question& question) { return desk_.ask(open(site()), question); }

  Finding exercise(const WorkloadInfo& workload) {
    const std::string name(workload.name);
    const Value steps = parse_json(exercises().at(name)).value();
    const auto channel = open(site());
    take_new_key();
    for (const Value& step : steps.as_list()) {
      const auto parts = step.as_list();
      const Question question{
          .f = std::string(parts[0].as_text()), .key = key_, .value = parts[1], .objects = workload.objects};
      const Answer answer = question.f == "read" ? witness(question) : desk_.ask(channel, question);
      const std::string told = fmt::format("{}{} was answered {}", question.f,
                                           parts[1].is_null() ? "" : " " + to_json(parts[1]), shown(answer));
      if (answer.is_unsupported())
        return {degraded, name, "the client does not know " + question.f, "teach it, if the system has that"};
      if (parts.back() == Value("refused")) {
        if (answer.type == EventType::fail) continue;
        return {answer.is_ok() || !answer.mistake.empty() ? wrong : degraded, name,
                told + " although it had to be refused", "what was refused is `fail` (for HTTP: `refused` or `done`)"};
      }
      if (!answer.is_ok())
        return {answer.mistake.empty() ? degraded : wrong, name, told,
                R"(what it does not know is `fail` with the error "unsupported")"};
      if (parts.size() == 3 && answer.value != parts[2])
        return {wrong, name, told + " instead of " + to_json(parts[2]),
                "answer with the value as it was written: a number as a number, none as null"};
    }
    return {ok, name, "--workload " + name, {}};
  }

  Finding answers_of_writes() {
    take_new_key();
    const auto channel = open(site());
    desk_.ask(channel, write(1));
    const Answer answer = desk_.ask(channel, write(2));
    if (answer.value.is_null() || answer.value == value(2))
      return {ok, "writes", "the answer to a write holds no other value", {}};
    return {
        degraded, "writes",
        fmt::format("the server's answer to a write is taken for its value: write 2 was answered {}", shown(answer)),
        R"(leave "value" out; it is ignored)"};
  }

  // A node may send its clients on to another, past the relay.
  Finding on_some_node(Finding (ClientExam::*trial)(Relay&, const std::shared_ptr<Channel>&)) {
    Finding found;
    std::vector<NodeName> nodes = clients_.options().nodes;
    std::ranges::rotate(nodes, std::ranges::find(nodes, node_));
    for (const NodeName& node : nodes) {
      node_ = node;
      take_new_key();
      Relay relay(desk_.executor(), site().route);
      found = (this->*trial)(relay, open(relay.before(site())));
      if (found.state != degraded) break;
    }
    return found;
  }

  static Finding unseen(std::string name) {
    return {degraded, std::move(name), "not looked for: no operation succeeded through {client}",
            "let the client talk to {client}"};
  }

  Finding cached_reads(Relay& relay, const std::shared_ptr<Channel>& client) {
    const bool is_prepared =
        desk_.ask(client, write(1)).is_ok() && desk_.ask(client, read()).is_ok() && witness(write(2)).is_ok();
    const std::uint64_t before = relay.bytes_asked();
    const Answer answer = desk_.ask(client, read());
    if (!is_prepared || !answer.is_ok()) return unseen("reads");
    if (answer.value == value(2)) return {ok, "reads", "a read sees what another client has written", {}};
    if (before > 0 && relay.bytes_asked() == before)
      return {wrong, "reads", "the client caches reads: it answered with an old value, and did not ask the node",
              "ask the node every time"};
    return {wrong, "reads", "a read returned an old value without any fault",
            "look for a cache in the client; else it is the system's"};
  }

  // Lets answers pass until the write is done, and holds the next. Whether that came to be.
  bool hold_acknowledgement(Relay& relay, const Desk::Pending& writing) {
    while (!clients_.options().is_stopping()) {
      relay.hold_answers(true);
      desk_.run_until([&] { return relay.has_answer() || writing->has_value(); });
      if (!relay.has_answer()) return false;
      if (witness(read()).value == value(1)) return true;
    }
    return false;
  }

  Finding retries(Relay& relay, const std::shared_ptr<Channel>& client) {
    const auto writing = desk_.begin(client, write(1));
    const bool is_prepared = hold_acknowledgement(relay, writing) && witness(write(2)).is_ok();
    relay.cut_connections();
    const Answer answer = desk_.finish(writing);
    if (!is_prepared) return unseen("retries");
    if (witness(read()).value == value(1))
      return {wrong, "retries", "the client retries: after a broken connection one write was done twice",
              "send once, and answer `info`; turn off the retries of its library"};
    if (answer.type == EventType::fail)
      return {wrong, "retries",
              "the client tells a broken connection as a failure: the write was done, and answered " + shown(answer),
              "once it was sent, answer `info`"};
    return {ok, "retries", "a write whose connection breaks is done once", {}};
  }

  Finding timeouts(Relay& relay, const std::shared_ptr<Channel>& client) {
    const auto writing = desk_.begin(client, write(1));
    const bool is_prepared = hold_acknowledgement(relay, writing);
    const Answer answer = desk_.finish(writing);
    if (!is_prepared) return unseen("timeouts");
    if (answer.type == EventType::fail)
      return {wrong, "timeouts",
              "the client tells timeouts as failures: the write was done, and answered " + shown(answer),
              "once it was sent, answer `info`"};
    if (answer.is_ok())
      return {wrong, "timeouts", "the client answered `ok` without the node's answer",
              "wait for it; without it, answer `info`"};
    return {ok, "timeouts", "a write without an answer is `info`", {}};
  }

  Clients& clients_;
  Desk desk_;
  NodeName node_;
  bool has_strings_ = false;
  int keys_ = 0;
  std::string key_;
};

}  // namespace

std::vector<Finding> examine_client(live::Target& target) {
  Clients& clients = dynamic_cast<HasClients&>(target).clients();
  const auto served = clients.wait_until_served();
  if (!served) return {{wrong, "client", served.error().message, served.error().remedy}};
  return ClientExam(clients, served.value()).run();
}

}  // namespace faultline::systems
