// What a client gets wrong. A mistake is named only when it is proved: a second client, the witness, sees what really happened.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/formats.hpp>
#include <faultline/systems/target.hpp>
#include <faultline/text.hpp>

#include "clients/clients.hpp"
#include "clients/relay.hpp"
#include "examine_reconnection.hpp"
#include "workloads/proposed.hpp"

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
      {"log", R"([["poll",0], ["send",1], ["poll",0]])"},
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

// The operations with which retries, caches and timeouts are tried: they put a number into one object and read it.
struct Access {
  std::string_view workload;
  Objects objects = Objects::values;
  std::string_view read, write;  // `f`, or for a transaction the kind of step
  bool accumulates = false;      // a write adds its number, and replaces nothing
};

// Of each kind of objects, the first that the client knows is tried.
constexpr Access accesses[] = {
    {"register", Objects::values, "read", "write"},  {"cas-register", Objects::values, "read", "write"},
    {"kv-append", Objects::values, "get", "put"},    {"append", Objects::transactions, "r", "append", true},
    {"wr", Objects::transactions, "r", "w"},         {"long-fork", Objects::transactions, "r", "w"},
    {"write-skew", Objects::transactions, "r", "w"}, {"set", Objects::sets, "read", "add", true}};

// These have the operations of `wr`.
std::string exercise_of(std::string_view workload) {
  return std::string(workload == "long-fork" || workload == "write-skew" ? "wr" : workload);
}

class ClientExam {
 public:
  ClientExam(Clients& clients, NodeName served)
      : clients_(clients), desk_(clients.options()), node_(std::move(served)) {}

  std::vector<Finding> run() {
    const WorkloadInfo& chosen = clients_.options().workload;
    if (is_proposed(chosen)) return {};
    // The other trials need new objects.
    if (!chosen.only_key.empty()) return {exercise(chosen)};
    std::vector<Finding> findings;
    for (const WorkloadInfo& workload : clients_.system().workloads) {
      if (exercises().contains(exercise_of(workload.name)))
        findings.push_back(on_some_node([&] { return exercise(workload); }));
    }
    const auto works = [&](std::string_view name) {
      return std::ranges::any_of(findings, [&](const Finding& one) { return one.name == name && one.state == ok; });
    };
    std::set<Objects> tried;
    for (const Access& access : accesses) {
      const bool is_redundant = access.objects == Objects::sets && !tried.empty();
      if (!works(access.workload) || is_redundant || !tried.insert(access.objects).second) continue;
      access_ = access;
      if (access.objects == Objects::values) findings.push_back(answers_of_writes());
      for (const auto trial : {&ClientExam::cached_reads, &ClientExam::retries, &ClientExam::timeouts}) {
        findings.push_back(through_relay(trial));
        if (access.objects == Objects::transactions) findings.back().name.insert(0, "txn ");
      }
    }
    if (tried.empty())
      findings.push_back({degraded, "client", "retries, caches and timeouts were not checked",
                          "that needs a register, a set or transactions"});
    findings.push_back(through_relay(&ClientExam::reconnection));
    return findings;
  }

 private:
  Site site() const { return clients_.options().site(node_, 0); }
  std::shared_ptr<Channel> open(Site at) { return clients_.channel(desk_.executor(), std::move(at), 0); }
  void take_new_key() { key_ = clients_.key(fmt::format("doctor{}", ++keys_)); }
  Value value(int n) const { return access_.write == "put" ? Value(fmt::format("{},", n)) : Value(n); }
  Question operation(std::string_view f, Value argument) const {
    if (access_.objects != Objects::transactions)
      return {.f = std::string(f), .key = key_, .value = std::move(argument), .objects = access_.objects};
    return {.f = "txn",
            .key = key_,
            .value = Value::list({Value::list({f, 0, std::move(argument)})}),
            .objects = access_.objects};
  }
  Question read() const { return operation(access_.read, {}); }
  Question write(int n) const { return operation(access_.write, value(n)); }
  // How often a read shows the number.
  std::ptrdiff_t times_in(const Answer& answer, int n) const {
    const Value seen =
        access_.objects == Objects::transactions ? pointed_at(answer.value, "/0/2").value_or(Value()) : answer.value;
    return seen.is_list() ? std::ranges::count(seen.as_list(), value(n)) : seen == value(n) ? 1 : 0;
  }
  // A new one each time: it remembers nothing.
  Answer witness(const Question& question) { return desk_.ask(open(site()), question); }

  Finding exercise(const WorkloadInfo& workload) {
    const std::string name(workload.name);
    const Value steps = parse_json(exercises().at(exercise_of(name))).value();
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
        return {degraded, name, "the client does not support " + question.f, "implement it, if the system supports it"};
      if (parts.back() == Value("refused")) {
        if (answer.type == EventType::fail) continue;
        return {answer.is_ok() || !answer.mistake.empty() ? wrong : degraded, name,
                told + " although it had to be refused", "report a refusal as `fail` (for HTTP: `refused` or `done`)"};
      }
      if (!answer.is_ok())
        return {answer.mistake.empty() ? degraded : wrong, name, told,
                R"(answer an unsupported operation with `fail` and the error "unsupported")"};
      if (parts.size() == 3 && answer.value != parts[2])
        return {wrong, name, told + " instead of " + to_json(parts[2]),
                clients_.system().client.run.empty()
                    ? R"(set the request's `value` to the JSON pointer of the result, as in value = "/value")"
                    : "answer with the value as it was written: a number as a number, and a missing key as null"};
    }
    return {ok, name, "--workload " + name, {}};
  }

  Finding answers_of_writes() {
    take_new_key();
    const auto channel = open(site());
    desk_.ask(channel, write(1));
    const Answer answer = desk_.ask(channel, write(2));
    if (answer.value.is_null() || answer.value == value(2))
      return {ok, "writes", "the answer to a write does not change its recorded value", {}};
    return {
        degraded, "writes",
        fmt::format("the server's answer to a write is taken for its value: write 2 was answered {}", shown(answer)),
        R"(remove "value" from the answer; it is ignored)"};
  }

  // A follower may refuse, or send its clients on to another node, past the relay.
  Finding on_some_node(const std::function<Finding()>& trial) {
    std::vector<NodeName> nodes = clients_.options().nodes;
    std::ranges::rotate(nodes, std::ranges::find(nodes, node_));
    std::optional<Finding> first;
    for (const NodeName& node : nodes) {
      node_ = node;
      Finding found = trial();
      if (found.state != degraded) return found;
      if (!first) first = std::move(found);
    }
    node_ = nodes.front();
    return *first;
  }

  Finding through_relay(Finding (ClientExam::*trial)(Relay&, const std::shared_ptr<Channel>&)) {
    return on_some_node([&] {
      take_new_key();
      Relay relay(desk_.executor(), site().route);
      return (this->*trial)(relay, open(relay.before(site())));
    });
  }

  static Finding unseen(std::string name) {
    return {degraded, std::move(name), "not checked: no operation succeeded through {client}",
            "let the client talk to {client}"};
  }

  Finding cached_reads(Relay& relay, const std::shared_ptr<Channel>& client) {
    const bool is_prepared =
        desk_.ask(client, write(1)).is_ok() && desk_.ask(client, read()).is_ok() && witness(write(2)).is_ok();
    const std::uint64_t before = relay.bytes_asked();
    const Answer answer = desk_.ask(client, read());
    if (!is_prepared || !answer.is_ok()) return unseen("reads");
    if (times_in(answer, 2) > 0) return {ok, "reads", "a read sees what another client has written", {}};
    if (before > 0 && relay.bytes_asked() == before)
      return {wrong, "reads", "the client caches reads: it answered with an old value, and did not ask the node",
              "ask the node every time"};
    return {wrong, "reads", "a read returned an old value without any fault",
            "look for a cache in the client; otherwise the system has one"};
  }

  // Lets answers pass until the write is done, and holds the next. Whether that came to be.
  bool hold_acknowledgement(Relay& relay, const Desk::Pending& writing) {
    while (!clients_.options().is_stopping()) {
      relay.hold_answers(true);
      desk_.run_until([&] { return relay.has_answer() || writing->has_value(); });
      if (!relay.has_answer()) return false;
      if (times_in(witness(read()), 1) > 0) return true;
    }
    return false;
  }

  Finding retries(Relay& relay, const std::shared_ptr<Channel>& client) {
    const auto writing = desk_.begin(client, write(1));
    const bool is_prepared = hold_acknowledgement(relay, writing) && witness(write(2)).is_ok();
    relay.cut_connections();
    const Answer answer = desk_.finish(writing);
    if (!is_prepared) return unseen("retries");
    if (times_in(witness(read()), 1) > (access_.accumulates ? 1 : 0))
      return {wrong, "retries", "the client retries: after a broken connection one write took effect twice",
              "send once, and answer `info`; turn off the retries of its library"};
    if (answer.type == EventType::fail)
      return {wrong, "retries",
              "the client reports a broken connection as a failure: the write took effect, and the client answered " +
                  shown(answer),
              "once the request has been sent, answer `info`"};
    return {ok, "retries", "a write whose connection breaks is not retried", {}};
  }

  Finding timeouts(Relay& relay, const std::shared_ptr<Channel>& client) {
    const auto writing = desk_.begin(client, write(1));
    const bool is_prepared = hold_acknowledgement(relay, writing);
    const Answer answer = desk_.finish(writing);
    if (!is_prepared) return unseen("timeouts");
    if (answer.type == EventType::fail)
      return {
          wrong, "timeouts",
          "the client reports a timeout as a failure: the write took effect, and the client answered " + shown(answer),
          "once the request has been sent, answer `info`"};
    if (answer.is_ok())
      return {wrong, "timeouts", "the client answered `ok` before the node had replied",
              "wait for the reply; if there is none, answer `info`"};
    return {ok, "timeouts", "a write without an answer is `info`", {}};
  }

  Finding reconnection(Relay& relay, const std::shared_ptr<Channel>& client) {
    if (!desk_.ask(client, clients_.first_question()).is_ok() || relay.bytes_asked() == 0) return unseen("reconnects");
    relay.cut_connections();
    return reconnection_of(clients_, desk_, client, node_, "its connection broke");
  }

  Clients& clients_;
  Desk desk_;
  NodeName node_;
  Access access_;
  int keys_ = 0;
  std::string key_;
};

}  // namespace

Result<History> perform_in_order(live::Target& target, const std::vector<Event>& invocations) {
  Clients& clients = dynamic_cast<HasClients&>(target).clients();
  Desk desk(clients.options());
  const std::vector<NodeName>& nodes = clients.options().nodes;
  std::shared_ptr<Channel> channel;
  History history;
  std::size_t failures = 0;
  for (Event invocation : invocations) {
    if (!channel)
      channel = clients.channel(desk.executor(), clients.options().site(nodes[failures % nodes.size()], 0), 0);
    const Question question = clients.proposed_question(invocation.f, invocation.value, clients.key("doctor"));
    const Answer answer = desk.ask(channel, question);
    invocation.process = static_cast<Process>(failures);
    for (const Event& event : {invocation, completion_of(invocation, question, answer, {}, {})}) {
      if (auto appended = history.append(event); !appended) return appended.error();
    }
    if (answer.is_ok() || answer.error == "precondition-failed") continue;
    // Another node may serve it.
    channel.reset();
    ++failures;
    if (!answer.is_own || !answer.mistake.empty())
      return Error::environment(fmt::format("{} was answered {}", escape_controls(question.f), shown(answer)));
  }
  return history;
}

void make_one_write(live::Target& target) {
  (void)dynamic_cast<HasClients&>(target).clients().wait_until_writable().ok();  // examine_client() reports a failure.
}

std::vector<Finding> examine_client(live::Target& target) {
  Clients& clients = dynamic_cast<HasClients&>(target).clients();
  const auto served = clients.wait_until_served();
  if (!served) return {{wrong, "client", served.error().message, served.error().remedy}};
  const auto writer = clients.wait_until_writable();
  if (writer) return ClientExam(clients, writer.value()).run();
  std::vector<Finding> findings = ClientExam(clients, served.value()).run();
  findings.insert(
      findings.begin(),
      {degraded, "first write", writer.error().message,
       "check the client's write, and that the nodes elect a leader; if that is slow, raise [node] ready.within"});
  return findings;
}

}  // namespace faultline::systems
