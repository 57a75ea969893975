// One worker of a run: it routes each operation to a node, and turns the answer into a completion.
#include <boost/asio/steady_timer.hpp>

#include <faultline/systems/target.hpp>

#include "clients.hpp"
#include "relay.hpp"
#include "workloads/addressed.hpp"
#include "workloads/proposed.hpp"
#include "workloads/recovery.hpp"

namespace faultline::systems {

// What the processes of one worker share.
class Clients::Worker {
 public:
  struct Handle final : live::Client {
    explicit Handle(std::shared_ptr<Worker> its, std::shared_ptr<Pool> its_pool = {})
        : worker(std::move(its)), pool(std::move(its_pool)) {}
    asio::awaitable<void> prepare() override { return worker->prepare(); }
    asio::awaitable<Event> perform(Event invocation) override { return worker->perform(std::move(invocation)); }
    std::shared_ptr<Worker> worker;
    std::shared_ptr<Pool> pool;  // it lives as long as the world has a client of this worker
  };

  Worker(Clients& all, const asio::any_io_executor& executor, std::size_t number, const NodeName& node)
      : all_(all),
        number_(number),
        routes_(all.routes_.try_emplace(number, all.options_.nodes, node).first->second),
        timer_(executor) {}

  [[nodiscard]] bool is_busy() const { return is_busy_; }
  void stay_with(const NodeName& node) { only_node_ = node; }

  // A program that has answered once has started and connected, whatever it has answered.
  asio::awaitable<void> prepare() {
    if (all_.system_.client.run.empty()) co_return;
    const std::set<NodeName> nodes{next_node(/*is_read=*/true), next_node(/*is_read=*/false)};
    is_busy_ = true;
    for (const NodeName& node : nodes) {
      const Answer answer = co_await start_program(node);
      // The program for the leader would otherwise start within the run, and take the CPU from its first seconds.
      const auto hint = all_.node_named(answer.redirect);
      if (hint && !links_.contains(*hint)) co_await start_program(*hint);
    }
    is_busy_ = false;
  }

  asio::awaitable<Event> perform(Event invocation) {
    // The generator keeps a consumer's position, so the system need not hear of this.
    if (has_logs() && invocation.f == "assign") {
      invocation.type = EventType::ok;
      co_return invocation;
    }
    Question question = question_of(invocation);
    const bool is_read = is_read_only(question);
    // A burst is not recorded, and borrows the process of a worker.
    const bool is_burst = !only_node_.empty() && !is_addressed(invocation);
    const bool is_forced =
        !only_node_.empty() && invocation.extra.get(stays_field) == Value(true) && !may_stay(is_read);
    const bool stays = is_burst || is_forced || may_stay(is_read);
    NodeName node = stays ? only_node_ : next_node(is_read);
    // By the time of the answer, the node may stand for another member.
    const NodeName first_node = node, first_member = member_of(node);
    const Deadline asked = Steady::now();
    Answer answer;
    is_busy_ = true;
    if (invocation.extra.get(prompts_resend_field) == Value(true)) all_.resend_prompts_.push_back(only_node_);
    const Value reply_limit = invocation.extra.get(loses_reply_field);
    if (question.objects == Objects::locks && question.f == "write") {
      answer = write_behind_fence(invocation);
      if (!all_.mistake_) all_.mistake_ = all_.mistake_in(answer, question, number_);
    } else if (reply_limit.is_integer() && all_.system_.client.resends) {
      question.sequence = ++all_.sequences_[question.process];
      Reply outcome = co_await lose_reply_and_resend(node, question, Duration(reply_limit.as_integer()));
      answer = std::move(outcome.answer);
      node = std::move(outcome.node);
    } else if (stays) {
      if (all_.system_.client.numbers_requests && !is_burst) question.sequence = ++all_.sequences_[question.process];
      answer = co_await ask(node, question);
      if (is_forced && answer.is_ok() && !may_stay(is_read))
        answer = {.type = is_read ? EventType::fail : EventType::info,
                  .error = "acknowledged by a node that does not lead",
                  .is_own = true};
    } else {
      if (all_.system_.client.numbers_requests) question.sequence = ++all_.sequences_[question.process];
      Reply outcome = co_await route(node, question, is_read);
      answer = std::move(outcome.answer);
      node = std::move(outcome.node);
    }
    const Deadline answered = Steady::now();
    if (!answer.pathless_location.empty()) answer.extra.emplace_back(pathless_location_field, answer.pathless_location);
    const auto server = all_.node_named(answer.served_by);
    const bool is_elsewhere = server && server != node;
    const NodeName answering = is_elsewhere ? *server : answering_node(node);
    answer.extra.emplace_back("node", answering == first_node ? first_member : member_of(answering));
    if (is_elsewhere && !answer.is_served()) answer.extra.emplace_back("via", node);
    if (!answer.is_own && !all_.system_.client.run.empty())
      answer.extra.emplace_back(silent_client_field, answer.is_starting ? client_is_starting : "no answer");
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

  struct Reply {
    NodeName node;  // the last that was asked
    Answer answer;
  };

  // Programs that start together share the CPU, so the limit counts from the last one that has answered.
  asio::awaitable<Answer> start_program(NodeName node) {
    const Duration limit = all_.system_.node.ready_limit;
    all_.last_start_ = Steady::now();
    Answer answer = co_await ask(node, all_.first_question());
    while (answer.is_starting && Steady::now() < all_.last_start_ + limit)
      answer = co_await ask(node, all_.first_question());
    if (!answer.is_starting) all_.last_start_ = Steady::now();
    if (answer.is_starting && !all_.mistake_) {
      all_.mistake_ = all_.failure("a client program did not read its first request within " + to_text(limit), number_,
                                   "raise [node] ready.within, or lower --concurrency");
    }
    co_return answer;
  }

  [[nodiscard]] bool needs_leader(bool is_read) const {
    return is_read ? all_.system_.client.reads_at_leader : all_.system_.client.writes_at_leader;
  }

  // Where the description sends an operation to the leader, another node's answer promises nothing.
  [[nodiscard]] bool may_stay(bool is_read) const {
    if (only_node_.empty()) return false;
    return !needs_leader(is_read) ||
           (all_.options_.leaders && std::ranges::count(all_.options_.leaders(), only_node_) > 0);
  }

  NodeName next_node(bool is_read) {
    if (may_stay(is_read)) return only_node_;
    const bool is_at_leader = needs_leader(is_read);
    const auto claims = is_at_leader && all_.options_.leaders ? all_.options_.leaders() : std::vector<NodeName>();
    return is_read ? routes_.next_read(is_at_leader, claims) : routes_.next_write(is_at_leader, claims);
  }

  // A write waits for its turn at a node that other workers' writes keep busy, and goes elsewhere if those hang.
  asio::awaitable<Reply> route(NodeName node, Question question, bool is_read) {
    using Room = VisitingWrites::Room;
    const Deadline deadline = Steady::now() + all_.options_.timeout;
    const Deadline patience = Steady::now() + all_.options_.timeout / 4;
    VisitingWrites::Ticket ticket;
    if (!is_read && !needs_leader(is_read) && all_.visits_.hangs_at(node, Steady::now()))
      node = routes_.doubt_hint(node);
    if (const auto visited = is_read ? std::nullopt : routes_.visited_by_write(node)) {
      while (all_.visits_.room_at(*visited, Steady::now()) == Room::busy && Steady::now() < patience) {
        timer_.expires_after(std::chrono::milliseconds(1));
        co_await timer_.async_wait(awaited);
      }
      if (all_.visits_.room_at(*visited, Steady::now()) == Room::stuck) {
        question.avoids = *visited;
        node = routes_.other_than(*visited);
      } else {
        ticket = all_.visits_.enter(*visited, Steady::now());
      }
    }
    Reply outcome{.node = node, .answer = {}};
    if (!is_read && all_.system_.client.resends) {
      outcome = co_await resend_until_known(node, question, deadline, /*was_sent=*/false);
    } else {
      outcome.answer = co_await ask(node, question, deadline);
    }
    learn(outcome, is_read);
    co_return outcome;
  }

  // The world abandons an operation after three timeouts, so the wait for the prompt may take nearly two.
  asio::awaitable<Reply> lose_reply_and_resend(NodeName node, Question question, Duration reply_limit) {
    const Duration timeout = all_.options_.timeout;
    const Deadline last_prompt = Steady::now() + timeout * 7 / 4;
    const std::size_t earlier_prompts = all_.resend_prompts_.size();
    Reply first{.node = node, .answer = {}};
    first.answer = co_await ask(node, question, Steady::now() + std::min(reply_limit, timeout));
    if (first.answer.type == EventType::fail) co_return first;
    while (all_.resend_prompts_.size() == earlier_prompts && Steady::now() < last_prompt) {
      timer_.expires_after(std::chrono::milliseconds(2));
      co_await timer_.async_wait(awaited);
    }
    if (all_.resend_prompts_.size() == earlier_prompts) {
      first.answer = {.type = EventType::info, .error = "the test has discarded the reply", .is_own = true};
      co_return first;
    }
    const NodeName next = all_.resend_prompts_.back();
    co_return co_await resend_until_known(next, question, Steady::now() + timeout, /*was_sent=*/true);
  }

  // Once an attempt may have taken effect, only a success is a definite answer.
  asio::awaitable<Reply> resend_until_known(NodeName node, Question question, Deadline deadline, bool was_sent) {
    const Duration attempt_limit = all_.options_.timeout / 3;
    Reply last{.node = node, .answer = {}};
    last.answer = co_await ask(node, question, std::min(deadline, Steady::now() + attempt_limit));
    if (last.answer.type != EventType::info && !was_sent) co_return last;
    while (!last.answer.is_served() && !all_.mistake_ && Steady::now() + 2 * rest_after_trouble < deadline) {
      timer_.expires_after(rest_after_trouble);
      co_await timer_.async_wait(awaited);
      const auto hint = all_.node_named(last.answer.redirect);
      if (all_.options_.nodes.size() > 1) last.node = hint ? *hint : routes_.other_than(last.node);
      last.answer = co_await ask(last.node, question, std::min(deadline, Steady::now() + attempt_limit));
    }
    if (!last.answer.is_ok()) last.answer.type = EventType::info;
    co_return last;
  }

  void learn(const Reply& outcome, bool is_read) {
    const Answer& answer = outcome.answer;
    const Trip trip{.asked = outcome.node,
                    .answered = all_.node_named(answer.served_by).value_or(outcome.node),
                    .redirect = all_.node_named(answer.redirect.empty() ? answer.location : answer.redirect)};
    if (is_read) return routes_.read_answered(trip, needs_leader(is_read), answer);
    routes_.write_answered(trip, needs_leader(is_read), answer);
    const std::lock_guard lock(all_.servers_mutex_);
    all_.servers_.answered(trip, answer);
  }

  asio::awaitable<Answer> ask(NodeName node, Question question) {
    return ask(std::move(node), std::move(question), Steady::now() + all_.options_.timeout);
  }

  asio::awaitable<Answer> ask(NodeName node, Question question, Deadline deadline) {
    if (all_.is_refused_) co_return Answer{.type = EventType::fail, .error = "not sent: access was refused"};
    Link& link = links_[node];
    if (!link.channel || !is_at(node, link.address)) connect(node, link);
    Answer answer = co_await link.channel->ask(question, deadline);
    if (!answer.is_ok() && !all_.mistake_) all_.mistake_ = all_.mistake_in(answer, question, number_);
    if (all_.is_refusal(answer)) all_.is_refused_ = true;
    if (answer.type == EventType::info && !all_.system_.client.reconnects) link.channel.reset();
    co_return answer;
  }

  [[nodiscard]] NodeName member_of(const NodeName& node) const {
    return all_.options_.member_of ? all_.options_.member_of(node) : node;
  }

  [[nodiscard]] bool has_logs() const { return all_.options_.workload.model == "log"; }

  Question question_of(const Event& invocation) {
    if (is_proposed(all_.options_.workload)) {
      Question question = all_.proposed_question(invocation.f, invocation.value, all_.key(invocation.key.as_text()));
      question.process = invocation.process;
      return question;
    }
    if (has_logs()) {
      const auto [key, value] = log_arguments(invocation);
      return {.f = invocation.f,
              .key = all_.key(key.as_text()),
              .value = value,
              .objects = Objects::queues,
              .process = invocation.process};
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
    if (all_.options_.are_cut_off && all_.system_.client.requests().empty())
      site = link.relay.emplace(timer_.get_executor(), site.route).before(site);
    link.channel = all_.channel(timer_.get_executor(), std::move(site), number_);
  }

  Clients& all_;
  const std::size_t number_;
  WorkerRoutes& routes_;
  asio::steady_timer timer_;
  std::map<NodeName, Link> links_;
  NodeName only_node_;  // empty: it follows the route
  bool is_busy_ = false;
};

std::unique_ptr<live::Client> Clients::open(asio::any_io_executor executor, Process process, const NodeName& node) {
  const std::size_t number = static_cast<std::size_t>(process) % options_.concurrency;
  // Connections are cheap, but programs are kept: one that has to start would soon be replaced in its turn.
  const bool keeps_clients = system_.client.reconnects || !system_.client.run.empty();
  auto pool = keeps_clients ? pools_[number].lock() : nullptr;
  if (!pool) pools_[number] = pool = std::make_shared<Pool>();
  // If the last one is not busy, its process has retired after trouble, and needs new connections.
  const auto is_free = [](const auto& worker) { return !worker->is_busy(); };
  if (!system_.client.reconnects && !pool->empty() && is_free(pool->back())) std::erase_if(*pool, is_free);
  const auto free = std::find_if(pool->rbegin(), pool->rend(), is_free);
  const auto worker = free == pool->rend() ? std::make_shared<Worker>(*this, executor, number, node) : *free;
  std::erase(*pool, worker);
  pool->push_back(worker);
  return std::make_unique<Worker::Handle>(worker, std::move(pool));
}

std::unique_ptr<live::Client> Clients::open_extra(asio::any_io_executor executor, Process process,
                                                  const NodeName& node) {
  auto worker =
      std::make_shared<Worker>(*this, executor, static_cast<std::size_t>(process) % options_.concurrency, node);
  worker->stay_with(node);
  return std::make_unique<Worker::Handle>(std::move(worker));
}

}  // namespace faultline::systems
