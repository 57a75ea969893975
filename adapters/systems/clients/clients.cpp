#include "clients.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/steady_timer.hpp>

#include <fmt/format.h>

#include <thread>

#include <faultline/formats.hpp>
#include <faultline/live/daemon.hpp>
#include <faultline/systems/needs.hpp>
#include <faultline/text.hpp>

#include "adapters/live/local/spawn.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "description/pattern.hpp"
#include "history/base/phrases.hpp"
#include "relay.hpp"
#include "removal.hpp"
#include "workloads/proposed.hpp"

namespace faultline::systems {

namespace {

using Steady = std::chrono::steady_clock;
// Without it a client whose node is down would be started again and again, and take most operations from those that can do some.
constexpr auto rest_after_trouble = std::chrono::milliseconds(100);

Error refusal_in(const Answer& answer) {
  return Error::environment(
      "the client cannot use the cluster: " + escape_controls(answer.error),
      "correct that and run again; it was not retried, because failed logins can lock an account");
}

// "a=1, b=off"
std::string settings_in(const Answer& answer) {
  if (!answer.is_ok() || !answer.value.is_map()) return "not known";
  std::vector<std::string> pairs;
  for (const auto& [name, value] : answer.value.as_map())
    pairs.push_back(fmt::format("{}={}", name.as_text(), value.is_string() ? value.as_text() : to_json(value)));
  return escape_controls(clip(live::mask_secrets(join(pairs, ", ")), 1000));
}

}  // namespace

// What the processes of one worker share.
class Clients::Worker {
 public:
  struct Handle final : live::Client {
    explicit Handle(std::shared_ptr<Worker> its) : worker(std::move(its)) {}
    asio::awaitable<void> prepare() override { return worker->prepare(); }
    asio::awaitable<Event> perform(Event invocation) override { return worker->perform(std::move(invocation)); }
    std::shared_ptr<Worker> worker;
  };

  Worker(Clients& all, const asio::any_io_executor& executor, std::size_t number, const NodeName& node)
      : all_(all),
        number_(number),
        route_(all.routes_.try_emplace(number, all.options_.nodes, node).first->second),
        timer_(executor) {}

  [[nodiscard]] bool is_busy() const { return is_busy_; }
  void stay_with(const NodeName& node) { only_node_ = node; }

  // A program that has answered once has started and connected, whatever it has answered.
  asio::awaitable<void> prepare() {
    if (all_.system_.client.run.empty()) co_return;
    const ClientDescription& client = all_.system_.client;
    const std::set<NodeName> nodes{next_node(client.reads_at_leader), next_node(client.writes_at_leader)};
    is_busy_ = true;
    for (const NodeName& node : nodes) co_await ask(node, all_.first_question());
    is_busy_ = false;
  }

  asio::awaitable<Event> perform(Event invocation) {
    const Question question = question_of(invocation);
    const ClientDescription& client = all_.system_.client;
    const bool needs_leader = is_read_only(question) ? client.reads_at_leader : client.writes_at_leader;
    const NodeName node = next_node(needs_leader);
    const Deadline asked = Steady::now();
    Answer answer;
    is_busy_ = true;
    if (question.objects == Objects::locks && question.f == "write") {
      answer = write_behind_fence(invocation);
      if (!all_.mistake_) all_.mistake_ = all_.mistake_in(answer, question, number_);
    } else {
      answer = co_await ask(node, question);
      if (only_node_.empty()) route_.answered(node, needs_leader, answer, all_.node_named(answer.redirect));
    }
    const Deadline answered = Steady::now();
    const auto server = all_.node_named(answer.served_by);
    answer.extra.emplace_back("node", server && server != node ? *server : answering_node(node));
    if (answer.type == EventType::info || !answer.is_own) {
      timer_.expires_after(rest_after_trouble);
      co_await timer_.async_wait(awaited);
    }
    is_busy_ = false;
    co_return completion_of(std::move(invocation), question, std::move(answer), asked - all_.origin_,
                            answered - all_.origin_);
  }

 private:
  // The way to one node.
  struct Link {
    live::Endpoint address;
    std::optional<Relay> relay;
    std::shared_ptr<Channel> channel;
  };

  [[nodiscard]] NodeName next_node(bool needs_leader) const {
    if (!only_node_.empty()) return only_node_;
    const auto& leaders = all_.options_.leaders;
    return route_.next(needs_leader, needs_leader && leaders ? leaders() : std::vector<NodeName>());
  }

  asio::awaitable<Answer> ask(NodeName node, Question question) {
    if (all_.is_refused_) co_return Answer{.type = EventType::fail, .error = "not sent: access was refused"};
    Link& link = links_[node];
    if (!link.channel || !is_at(node, link.address)) connect(node, link);
    Answer answer = co_await link.channel->ask(question, Steady::now() + all_.options_.timeout);
    if (!answer.is_ok() && !all_.mistake_) all_.mistake_ = all_.mistake_in(answer, question, number_);
    if (all_.is_refusal(answer)) all_.is_refused_ = true;
    if (answer.type == EventType::info && !all_.system_.client.reconnects) link.channel.reset();
    co_return answer;
  }

  Question question_of(const Event& invocation) {
    if (const WorkloadInfo& workload = all_.options_.workload; is_proposed(workload)) {
      return {.f = invocation.f,
              .key = all_.key(invocation.key.as_text()),
              .value = invocation.value,
              .process = invocation.process,
              .is_proposed = true,
              .is_proposed_read = is_proposed_read(workload, invocation.f)};
    }
    if (invocation.f == "grant") all_.lease_ttl_ = invocation.value;
    return {.f = invocation.f,
            .key = all_.key(invocation.key.is_null() ? "t" : invocation.key.as_text()),
            .value = invocation.f == "keep" ? all_.lease_ttl_ : invocation.value,
            .objects = all_.options_.workload.objects,
            .process = invocation.process};
  }

  // What a lock protects stands outside the system under test.
  Answer write_behind_fence(const Event& invocation) {
    const Value& token = invocation.value.as_list()[0];
    if (!token.is_integer())
      return {.mistake = R"(fenced-lock needs a whole number as "token" in the answer to acquire)"};
    if (!all_.fence_.refuses(invocation.key, token.as_integer())) return {.type = EventType::ok, .is_own = true};
    return {.type = EventType::fail, .error = "a newer token was seen", .is_own = true};
  }

  [[nodiscard]] bool is_at(const NodeName& node, const live::Endpoint& address) const {
    return !all_.options_.address || all_.options_.address(node, number_) == address;
  }

  // While a request was in flight, a restarted container may have been given the address of one that is down.
  [[nodiscard]] NodeName answering_node(const NodeName& asked) const {
    const auto link = links_.find(asked);
    if (link == links_.end() || is_at(asked, link->second.address)) return asked;
    const auto heir = std::ranges::find_if(all_.options_.nodes,
                                           [&](const NodeName& node) { return is_at(node, link->second.address); });
    return heir == all_.options_.nodes.end() ? asked : *heir;
  }

  void connect(const NodeName& node, Link& link) {
    link.channel.reset();
    Site site = all_.options_.site(node, number_);
    link.address = site.route.to;
    if (all_.options_.are_cut_off && all_.system_.client.http.empty())
      site = link.relay.emplace(timer_.get_executor(), site.route).before(site);
    link.channel = all_.channel(timer_.get_executor(), std::move(site), number_);
  }

  Clients& all_;
  const std::size_t number_;
  Route& route_;
  asio::steady_timer timer_;
  std::map<NodeName, Link> links_;
  NodeName only_node_;  // empty: it follows the route
  bool is_busy_ = false;
};

Desk::Pending Desk::begin(std::shared_ptr<Channel> channel, Question question, std::optional<Duration> limit) {
  auto pending = std::make_shared<std::optional<Answer>>();
  asio::co_spawn(loop_, channel->ask(std::move(question), Steady::now() + limit.value_or(options_.timeout)),
                 [pending, channel](const std::exception_ptr&, Answer answer) { *pending = std::move(answer); });
  return pending;
}

void Desk::run_until(const std::function<bool()>& is_so) {
  loop_.restart();
  while (!is_so() && !options_.is_stopping() && !loop_.stopped()) loop_.run_one_for(std::chrono::milliseconds(50));
}

Answer Desk::finish(const Pending& pending) {
  run_until([&] { return pending->has_value(); });
  return pending->value_or(Answer{.error = "the run was ended"});
}

Result<std::string> run_beside(const Description& system, const Command& command, Duration limit,
                               const std::function<bool()>& is_stopping) {
  return live::output_of(live::run_command(live::within(system.file.parent_path(), live::as_command({}), command), "",
                                           "", limit, is_stopping),
                         command.front());
}

Clients::~Clients() {
  std::error_code ignored;
  if (has_built_) std::filesystem::remove_all(options_.folder / "build", ignored);
}

Result<void> Clients::build() {
  if (system_.client.run.empty()) return {};
  std::error_code error;
  has_built_ = std::filesystem::create_directories(options_.folder / "build", error);
  if (error) return Error::environment("cannot create " + options_.folder.string() + ": " + error.message());
  for (const Command& command : system_.client.build) {
    Texts values = need_values(system_);
    values.insert({{"build", options_.folder / "build"}, {"here", system_.file.parent_path()}});
    const auto built = run_beside(system_, filled(command, values), std::chrono::minutes(10), options_.is_stopping);
    if (!built) return Error::environment("the client cannot be built: " + built.error().message);
  }
  return {};
}

std::filesystem::path Clients::log_of(std::size_t worker) const {
  return options_.folder / fmt::format("{}.log", worker);
}

Error Clients::failure(const std::string& what, std::size_t worker, std::string remedy) const {
  std::string log;
  for (const std::string& line : split(live::tail_of(log_of(worker), 10), '\n'))
    log += line.empty() ? "" : "\n  | " + line;
  return Error::environment(what + (log.empty() ? "" : "\n  log: " + log_of(worker).string() + log), std::move(remedy));
}

std::optional<Error> Clients::mistake_in(const Answer& answer, const Question& question, std::size_t worker) const {
  if (!answer.mistake.empty()) return failure("the client does not work: " + answer.mistake, worker, {});
  if (is_refusal(answer)) return refusal_in(answer);
  if (!answer.is_unsupported()) return std::nullopt;
  if (question.is_probe)
    return Error::environment(
        fmt::format("the client does not support `{}`, which the description requires", question.f));
  return Error::environment(
      fmt::format("the client does not support `{}`, which the workload {} needs", question.f, options_.workload.name),
      "implement it, or choose another --workload; [workloads] lists those that the client supports");
}

// A client that gives up a little earlier can say what it knows, and need not be restarted.
Site Clients::completed(Site site, std::size_t worker, Duration limit) const {
  site.values.insert({{"build", options_.folder / "build"},
                      {"worker", std::to_string(worker)},
                      {"workload", std::string(options_.workload.name)},
                      {"timeout", fmt::format("{:.3f}", 0.8 * std::chrono::duration<double>(limit).count())}});
  return site;
}

std::shared_ptr<Channel> Clients::probe_channel(asio::any_io_executor executor, Site site, const std::string& log,
                                                Duration limit) const {
  return program_channel(std::move(executor), system_, completed(std::move(site), options_.concurrency, limit),
                         options_.folder / (log + ".log"));
}

std::optional<NodeName> Clients::node_named(const std::string& text) {
  if (text.empty()) return std::nullopt;
  if (std::ranges::count(options_.nodes, text) > 0) return text;
  for (const NodeName& node : options_.nodes) {
    auto& [route, address] = client_addresses_[node];
    if (address.empty() || (options_.address && options_.address(node, 0) != route)) {
      const Site site = options_.site(node, 0);
      route = site.route.to;
      address = site.values.at("client");
    }
    if (address == text) return node;
  }
  return std::nullopt;
}

std::shared_ptr<Channel> Clients::channel(asio::any_io_executor executor, Site site, std::size_t worker) const {
  site = completed(std::move(site), worker, options_.timeout);
  if (system_.client.http.empty())
    return program_channel(std::move(executor), system_, std::move(site), log_of(worker));
  return http_channel(
      std::move(executor), system_, std::move(site), [this, worker](std::string_view authority) -> std::optional<Site> {
        for (const NodeName& node : options_.nodes) {
          Site other = options_.site(node, worker);
          other.node = node;
          if (authority == other.values.at("client") || authority == node + ":" + other.values.at("client.port"))
            return other;
        }
        return std::nullopt;
      });
}

Question Clients::first_question() const {
  Question question{.f = split(options_.workload.functions, '|').front(),
                    .key = options_.key_prefix + "ready-" + live::fresh_run_id(),
                    .objects = options_.workload.objects};
  if (options_.on_new_key) unused_keys_.insert(question.key);
  if (is_proposed(options_.workload)) {
    const ProposedCall probe = proposed_read_probe(options_.workload);
    return {.f = probe.f, .key = question.key, .value = probe.value, .is_proposed = true};
  }
  if (question.f == "acquire") question.value = 1000;
  if (question.f == "txn") question.value = Value::list({Value::list({"r", 0, {}})});
  return question;
}

Result<NodeName> Clients::wait_until_served() const {
  return ask_until_served([this] { return first_question(); }, fmt::format("`{}` of a new key", first_question().f));
}

Result<void> Clients::set_up() {
  if (!system_.client.has_setup) return greet_nodes();
  needs_teardown_ = true;  // also after an attempt whose answer is lost
  const auto note = [this](const Answer& answer) {
    may_be_set_up_ = may_be_set_up_ || answer.type != EventType::fail;
    if (is_refusal(answer)) needs_teardown_ = may_be_set_up_;
  };
  const auto done = ask_until_served([] { return Question{.f = "setup", .is_probe = true}; }, "`setup`", note);
  return done ? greet_nodes() : done.error();
}

// One node after the other, so that one which refuses the login is not tried by all workers at once.
Result<void> Clients::greet_nodes() {
  const bool asks_for_settings = system_.client.has_settings;
  if (!asks_for_settings && !(options_.stops_at_refusal && options_.nodes.size() > 1)) return {};
  Desk desk(options_);
  std::map<std::string, std::vector<NodeName>> nodes_by_settings;
  for (const NodeName& node : options_.nodes) {
    const Question question = asks_for_settings ? Question{.f = "settings", .is_probe = true} : first_question();
    const Answer answer = desk.ask(channel(desk.executor(), options_.site(node, 0), 0), question);
    if (auto mistake = mistake_in(answer, question, 0)) return *mistake;
    if (asks_for_settings) nodes_by_settings[settings_in(answer)].push_back(node);
  }
  std::vector<std::string> parts;
  parts.reserve(nodes_by_settings.size());
  for (const auto& [settings, nodes] : nodes_by_settings)
    parts.push_back(nodes_by_settings.size() == 1 ? settings : join(nodes, ", ") + ": " + settings);
  settings_ = join(parts, "; ");
  return {};
}

Texts Clients::facts() const { return settings_.empty() ? Texts() : Texts{{"server settings", settings_}}; }

Result<NodeName> Clients::ask_until_served(const std::function<Question()>& next, const std::string& what,
                                           const std::function<void(const Answer&)>& on_answer) const {
  const Deadline until = Steady::now() + system_.node.ready_limit;
  Question question;
  Desk desk(options_);
  std::map<NodeName, std::shared_ptr<Channel>> channels;
  Answer last;
  std::size_t forbidden = 0;
  for (std::size_t tried = 0; Steady::now() < until && !options_.is_stopping(); ++tried) {
    const NodeName& node = options_.nodes[tried % options_.nodes.size()];
    if (!channels[node]) channels[node] = channel(desk.executor(), options_.site(node, 0), 0);
    question = next();
    last = desk.ask(channels[node], question);
    // A single node may answer so because it does not lead.
    forbidden = last.error.starts_with("HTTP 403") ? forbidden + 1 : 0;
    if (forbidden == options_.nodes.size()) last.is_fatal = true;
    if (on_answer) on_answer(last);
    if (auto mistake = mistake_in(last, question, 0)) return *mistake;
    if (last.is_ok()) return node;
    if (last.type == EventType::info) channels.erase(node);
    std::this_thread::sleep_for(rest_after_trouble);
  }
  const bool is_silent = !last.is_own && system_.client.http.empty();
  return failure(fmt::format("no {} succeeded within {}; last answer: {}", what, to_text(system_.node.ready_limit),
                             escape_controls(last.error)),
                 0,
                 is_silent ? "the client must answer each line of its input with one line, and flush it"
                 : question.is_probe
                     ? "check the client's access to the cluster; for a slow cluster, raise [node] ready.within"
                     : "answer a read of a missing key with `ok` and null (for HTTP, set `absent`); for a slow "
                       "cluster, raise [node] ready.within");
}

std::unique_ptr<live::Client> Clients::open(asio::any_io_executor executor, Process process, const NodeName& node) {
  const std::size_t number = static_cast<std::size_t>(process) % options_.concurrency;
  auto worker = system_.client.reconnects ? workers_[number].lock() : nullptr;
  if (!worker || worker->is_busy()) workers_[number] = worker = std::make_shared<Worker>(*this, executor, number, node);
  return std::make_unique<Worker::Handle>(std::move(worker));
}

std::unique_ptr<live::Client> Clients::open_extra(asio::any_io_executor executor, Process process,
                                                  const NodeName& node) {
  auto worker =
      std::make_shared<Worker>(*this, executor, static_cast<std::size_t>(process) % options_.concurrency, node);
  worker->stay_with(node);
  return std::make_unique<Worker::Handle>(std::move(worker));
}

std::string Clients::key(std::string_view name) {
  if (options_.key_prefix.empty() || system_.client.has_setup) return options_.key_prefix + std::string(name);
  const auto [key, is_new] = keys_.insert(options_.key_prefix + std::string(name));
  if (is_new && options_.on_new_key) options_.on_new_key(*key);
  return *key;
}

Result<void> Clients::tear_down() {
  if (!std::exchange(needs_teardown_, false)) return {};
  const Answer last = send_teardown(*this);
  if (last.is_ok() || !may_be_set_up_) return {};
  return Error::environment(
      fmt::format("the data that `setup` created for the run {} may remain in the cluster; `teardown`: {}",
                  options_.site(options_.nodes.front(), 0).values.at("run"), escape_controls(last.error)));
}

Result<void> Clients::remove_keys() {
  if (system_.client.has_setup) return tear_down();
  const std::set<std::string> keys = std::exchange(keys_, {});
  if (keys.empty()) return {};
  const Answer last = delete_keys(*this, keys);
  lacks_delete_ = last.is_unsupported();
  if (!last.is_ok())
    return Error::environment(fmt::format("keys that begin with {} remain in the cluster; `delete`: {}",
                                          options_.key_prefix, escape_controls(last.error)));
  // These were only read, and a client need not be able to delete a key that is missing.
  delete_keys(*this, std::exchange(unused_keys_, {}));
  return {};
}

}  // namespace faultline::systems
