#include "router.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "../figures.hpp"

namespace faultline::maelstrom {
namespace {

Value body_of(const std::string& line) {
  const auto message = parse_json(line);
  return message ? message.value().get("body") : Value();
}

}  // namespace

Router::Router(RouterOptions options)
    : options_(std::move(options)),
      nodes_(options_.nodes.size()),
      pipes_(nodes_.size()),
      links_(options_.latency, Rng(options_.seed).fork("links")),
      services_(Rng(options_.seed).fork("services")),
      log_(options_.run_directory) {
  for (const NodeName& name : options_.nodes) indices_.emplace(name, indices_.size());
  gate_.read_with(options_.reader);
}

Result<void> Router::start() {
  if (auto ready = pipes_.set_up(); !ready) return ready;
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
  return {};
}

void Router::stop() {
  if (!thread_.joinable()) return;
  thread_.request_stop();
  pipes_.wake();
  thread_.join();
  const std::lock_guard lock(mutex_);
  log_.flush();
}

void Router::run(const std::stop_token& stop) {
  for (Instant next = Instant::max(); !stop.stop_requested();) {
    const std::vector<std::size_t> writers = pipes_.wait(next - live::steady_now());
    std::unique_lock lock(mutex_);
    const auto let_others_in = [&lock] {
      lock.unlock();
      lock.lock();
    };
    for (const std::size_t node : writers) {
      for (std::string& line : pipes_.read(node)) {
        if (const auto routed = route(node, line, live::steady_now()); !routed) reject(node, line, routed.error());
        let_others_in();
      }
    }
    const Instant now = live::steady_now();
    check_backlog(writers, now);
    while (auto message = links_.take(now)) {
      deliver(std::move(*message), now);
      let_others_in();
    }
    pipes_.flush();
    next = links_.next_arrival();
    std::vector<Gated> gated = std::exchange(gated_, {});
    lock.unlock();
    for (Gated& one : gated) submit(std::move(one));
  }
}

// It takes the line away only if it succeeds.
Result<void> Router::route(std::size_t node, std::string& line, Instant now) {
  ++nodes_[node].lines;
  if (line.size() > Pipes::most_bytes) return Error::environment("it is longer than 16 MiB");
  if (line.find_first_not_of(" \t\r") == std::string::npos) return {};
  auto read = reader_.read(line);
  if (!read) return read.error();
  Envelope& envelope = read.value();
  const auto exists = [this](const std::string& name) {
    return indices_.contains(name) || is_client(name) || is_service(name);
  };
  constexpr const char* use_init = "take the names of the nodes from `init`";
  if (!exists(envelope.source)) return Error::environment("its `src` does not exist", use_init);
  if (!exists(envelope.destination)) return Error::environment("its `dest` does not exist", use_init);
  if (!envelope.has_id) line.insert(line.find('{') + 1, "\"id\":" + std::to_string(++last_id_) + ",");
  Message message{options_.nodes[node],     std::move(envelope.destination), std::move(line),
                  std::move(envelope.type), std::move(envelope.body),        now};
  message.source = std::move(envelope.source);
  if (is_client(message.to)) {
    answer_client(std::move(message), envelope.in_reply_to.value_or(0));
    return {};
  }
  const bool is_forwarded = is_client(message.source);
  ++(is_forwarded ? client_messages_ : server_messages_);
  const bool is_to_peer = message.to != message.from && !is_service(message.to);
  have_peers_talked_ = have_peers_talked_ || (is_to_peer && !is_forwarded);
  if (is_to_peer && !nodes_[node].hears_peers) admit_peers(node);
  if (is_to_peer && options_.reader)
    message.read =
        std::make_shared<const live::ReadMessages>(options_.reader->read_json(message.from, message.to, message.body));
  if (is_to_peer && gate_.is_engaged()) {
    const bool is_reply = envelope.in_reply_to > 0 ||
                          (message.read && std::ranges::any_of(message.read->contents, &RaftMessage::is_reply));
    gated_.push_back({std::move(message), is_reply});
  } else {
    links_.send(std::move(message), now);
  }
  return {};
}

void Router::reject(std::size_t node, const std::string& line, const Error& why) {
  if (problem_) return;
  problem_ = Error::environment(
      fmt::format("node {}: line {} of its stdout is no message, because {}: {}", options_.nodes[node],
                  nodes_[node].lines, why.message, quoted_line(line)),
      why.remedy.empty() ? "print one message on each line of stdout, and everything else to stderr" : why.remedy);
}

// Beyond a client's deadline, timeouts and missing elements would be the router's doing, and be blamed on the nodes.
void Router::check_backlog(const std::vector<std::size_t>& writers, Instant now) {
  constexpr std::chrono::seconds longest{5};
  const auto waiting = std::ranges::find_if(writers, [this](std::size_t node) { return pipes_.was_full(node); });
  if (waiting == writers.end()) return backlog_.reset();
  const std::int64_t routed = server_messages_ + client_messages_;
  if (!backlog_) backlog_ = {now, routed};
  const std::int64_t seconds = (now - backlog_->since) / std::chrono::seconds(1);
  if (problem_ || seconds < longest.count()) return;
  problem_ = Error::environment(
      fmt::format("for {} s the nodes, such as {}, sent more than the {} messages a second that Faultline could route",
                  seconds, options_.nodes[*waiting], (routed - backlog_->earlier_messages) / seconds),
      "look for retries without a pause in messages.jsonl, lower --rate, or use the optimised build (./faultline "
      "--optimised)");
}

void Router::submit(Gated gated) {
  const suite::GatedMessage waiting{.from = gated.message.from,
                                    .to = gated.message.to,
                                    .is_reply = gated.is_reply,
                                    .size = gated.message.body.size()};
  const live::ReadMessages read{gated.message.read ? gated.message.read->contents : std::vector<RaftMessage>()};
  auto decided = [this, message = std::move(gated.message)](bool passes) mutable {
    const std::lock_guard lock(mutex_);
    const Instant now = live::steady_now();
    message.is_lost = !passes;
    message.was_kept = now - message.sent > live::Gate::time_to_decide;
    if (!passes) return record(message, now);
    links_.send(std::move(message), now);
    pipes_.wake();
  };
  gate_.submit(waiting, std::move(decided), {}, read);
}

void Router::serve(const Message& message, Instant now) {
  record(message, now);
  // Services would answer each other's replies for ever.
  if (is_service(message.source)) return;
  const Value request = body_of(message.line);
  const Value& id = request.get("msg_id");
  const Value body = services_.answer(message.to, message.source, request);
  Message reply = make_message(message.to, message.source, body, {"in_reply_to", id});
  if (is_client(reply.to)) return answer_client(std::move(reply), id.is_integer() ? id.as_integer() : 0);
  ++server_messages_;
  links_.send(std::move(reply), now);
}

void Router::deliver(Message message, Instant now) {
  if (is_service(message.to)) return serve(message, now);
  const std::size_t node = indices_.at(message.to);
  message.is_lost = message.is_lost || pipes_.has_ended(node);
  if (!message.is_lost && !nodes_[node].hears_peers && message.from != message.to && indices_.contains(message.from)) {
    constexpr std::size_t most_early = 1000;
    if (nodes_[node].early.size() < most_early) return nodes_[node].early.push_back(std::move(message));
    ++overflows_;
    message.is_lost = true;
  }
  if (!message.is_lost && message.read) message.read->delivered();
  if (!message.is_lost && !pipes_.write(node, message.line)) {
    ++overflows_;
    message.is_lost = true;
  }
  record(message, now);
}

void Router::answer_client(Message message, std::int64_t in_reply_to) {
  ++client_messages_;
  if (links_.has_cuts() && !have_peers_talked_) ++independent_replies_;
  const auto request = requests_.find(message.to);
  if (in_reply_to < 1 || (request != requests_.end() && in_reply_to > request->second.message_id))
    warning_ = fmt::format("{} sent a client a message whose `in_reply_to` is not the `msg_id` of a request: {}",
                           message.from, quoted_line(message.body));
  const bool is_awaited = request != requests_.end() && request->second.message_id == in_reply_to;
  message.is_lost = !is_awaited || links_.drops(message.from, request->second.worker);
  record(message, live::steady_now());
  if (!message.is_lost) requests_.extract(request).mapped().on_reply(std::move(message.line));
}

// All clients share one lane of the picture.
void Router::record(const Message& message, Instant ended) {
  using enum live::MessageLog::Fate;
  const auto lane = [](std::string_view name) { return is_client(name) ? "clients" : name; };
  const auto steady = [](Instant time) { return std::chrono::steady_clock::time_point(time.time_since_epoch()); };
  const auto arrival = message.was_kept ? kept : delivered;
  log_.record({lane(message.from), lane(message.to), steady(message.sent), steady(std::max(message.sent, ended)),
               message.is_lost ? lost : arrival, message.type, message.body});
}

Message Router::make_message(const std::string& from, const std::string& to, const Value& body, Value::Entry id) {
  std::vector<Value::Entry> fields(body.as_map().begin(), body.as_map().end());
  if (!id.second.is_null()) fields.push_back(std::move(id));
  std::string json = to_json(Value::map(std::move(fields)));
  std::string line = fmt::format(R"({{"id":{},"src":"{}","dest":"{}","body":{}}})", ++last_id_, from, to, json);
  return {from, to, std::move(line), std::string(body.get("type").as_text()), std::move(json), live::steady_now()};
}

// Returns the line to send, and awaits its answer.
std::string Router::greeting(std::size_t node, const Value& body) {
  const Message message = make_message(new_client(), options_.nodes[node], body, {"msg_id", 1});
  nodes_[node].awaited = message.type;
  requests_[message.from] = {.node = message.to, .on_reply = std::bind_front(&Router::greeted, this, node)};
  ++client_messages_;
  record(message, message.sent);
  return message.line;
}

void Router::greeted(std::size_t node, const std::string& reply) {
  const std::string awaited = std::exchange(nodes_[node].awaited, {});
  if (body_of(reply).get("type") != Value(awaited + "_ok") && !problem_) {
    problem_ = Error::environment(
        fmt::format("node {} answered `{}` with {}", options_.nodes[node], awaited, quoted_line(reply)),
        fmt::format("answer {}_ok, or choose the workload that the program is written for", awaited));
  }
  if (awaited == "init" && !options_.topology.is_null())
    pipes_.write(node, greeting(node, Value::map({{"type", "topology"}, {"topology", options_.topology}})));
  if (nodes_[node].awaited.empty()) admit_peers(node);
}

void Router::admit_peers(std::size_t node) {
  nodes_[node].hears_peers = true;
  for (Message& message : std::exchange(nodes_[node].early, {})) deliver(std::move(message), live::steady_now());
}

Result<live::DaemonStreams> Router::open_streams(const NodeName& node) {
  const std::lock_guard lock(mutex_);
  const std::size_t index = indices_.at(node);
  nodes_[index].hears_peers = false;
  nodes_[index].lines = 0;
  const Value all = Value::list(std::vector<Value>(options_.nodes.begin(), options_.nodes.end()));
  return pipes_.open(index, greeting(index, Value::map({{"type", "init"}, {"node_id", node}, {"node_ids", all}})));
}

void Router::daemon_started(const NodeName& node) {
  const std::lock_guard lock(mutex_);
  pipes_.close_daemon_ends(indices_.at(node));
}

void Router::with_links(const std::function<void(Links&)>& use) {
  const std::lock_guard lock(mutex_);
  use(links_);
  pipes_.wake();
}

// Elsewhere a partition that drops nothing may have missed the traffic. The router sees all of it, so nodes that serve
// without any have been tested.
live::NetworkCounters Router::counters() const {
  const std::lock_guard lock(mutex_);
  live::NetworkCounters counters = links_.counters();
  if (independent_replies_ > 0) counters["independent_replies"] = independent_replies_;
  return counters;
}

std::string Router::new_client() { return fmt::format("c{}", clients_++); }

bool Router::ask(const std::string& client, const Value& body, Request request) {
  const std::lock_guard lock(mutex_);
  const std::size_t node = indices_.at(request.node);
  if (pipes_.has_ended(node) || !nodes_[node].awaited.empty()) return false;
  Message message = make_message(client, request.node, body, {"msg_id", request.message_id});
  message.is_lost = links_.drops(request.node, request.worker);
  requests_[client] = std::move(request);
  ++client_messages_;
  deliver(std::move(message), live::steady_now());
  pipes_.flush();
  return true;
}

void Router::forget_request(const std::string& client) {
  const std::lock_guard lock(mutex_);
  requests_.erase(client);
}

void Router::report(Error problem) {
  const std::lock_guard lock(mutex_);
  if (!problem_) problem_ = std::move(problem);
}

void Router::warn(std::string warning) {
  const std::lock_guard lock(mutex_);
  warning_ = std::move(warning);
}

Result<void> Router::readiness(std::size_t node) const {
  const std::lock_guard lock(mutex_);
  if (nodes_[node].awaited.empty()) return {};
  return Error::environment(
      fmt::format("none to `{}`; a reply needs `in_reply_to`, a newline, and a flush of stdout", nodes_[node].awaited));
}

std::optional<Error> Router::problem() const {
  const std::lock_guard lock(mutex_);
  return problem_;
}

RunRemarks Router::remarks() const {
  const std::lock_guard lock(mutex_);
  RunRemarks remarks{.warning = warning_, .dropped_messages = overflows_ + links_.overflows()};
  if (const auto operations = static_cast<double>(operations_); operations > 0) {
    remarks.messages_per_operation = fmt::format("{:.2f} between servers ({} in all), {:.2f} with clients ({})",
                                                 static_cast<double>(server_messages_) / operations, server_messages_,
                                                 static_cast<double>(client_messages_) / operations, client_messages_);
  }
  if (remarks.dropped_messages > 0) {
    remarks.warning = fmt::format("Faultline dropped {} messages because the nodes sent far more than they read",
                                  remarks.dropped_messages);
  }
  return remarks;
}

}  // namespace faultline::maelstrom
