#include "episode_clients.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/schedule.hpp>
#include <faultline/text.hpp>

#include "workloads/addressed.hpp"
#include "workloads/padding.hpp"
#include "workloads/proposed.hpp"
#include "workloads/recovery.hpp"
#include "workloads/service/requests.hpp"

namespace faultline::composed {
namespace {

// More at once would make the first wait until all have connected, and a leader that is cut off steps down sooner.
constexpr std::size_t requests_at_once = 16;
constexpr std::size_t most_awaited_in_flight = 12, most_clients_of_a_node = 200;
constexpr std::size_t programs_starting_at_once = 4;  // They share the CPU with the nodes, whose timers keep running.

constexpr std::uint64_t first_key = 2000;
// No step writes this key, so any node may answer a read of it from its own state.
constexpr std::uint64_t unwritten_key = first_key - 1;

bool is_awaited(const ClientRequest& request) { return request.effort >= ClientRequest::Effort::once; }

// The usual error of a request that was answered on its merits.
constexpr const char* no_value_yet = "precondition-failed";

bool error_has(const Event& completion, std::initializer_list<std::string_view> phrases) {
  const std::string_view error = completion.error().is_string() ? completion.error().as_text() : "";
  return std::ranges::any_of(phrases, [&](std::string_view phrase) { return error.find(phrase) != error.npos; });
}

bool was_starting(const Event& completion) {
  return completion.extra.get(silent_client_field) == Value(client_is_starting);
}

void add_to_receipt(const ClientRequest& request, std::int64_t written, const Event& completion) {
  Receipt& receipt = *request.receipt;
  --receipt.waiting;
  if (completion.type == EventType::ok) {
    ++receipt.acknowledged;
    if (request.kind == ClientRequest::Kind::read) {
      receipt.values[request.key] = completion.value;
    } else {
      receipt.written = written;
    }
  } else if (error_has(completion, {"onnection refused", "not sent:"}) || was_starting(completion)) {
    ++receipt.undelivered;
  } else if (error_has(completion, {"imeout", "timed out", "eadline", "no answer", "HTTP 504"})) {
    ++receipt.timed_out;
  } else if (completion.type == EventType::fail) {
    ++receipt.refused;
  }
}

}  // namespace

EpisodeClients::EpisodeClients(const WorkloadInfo& workload, bool deletes, Nodes nodes, bool are_programs)
    : has_operations_(!is_proposed(workload) && workload.only_key.empty() &&
                      (workload.objects == Objects::values || workload.objects == Objects::sets)),
      has_sets_(workload.objects == Objects::sets),
      has_strings_(workload.model == "kv"),
      swaps_(workload.model == "cas-register"),
      deletes_(deletes),
      are_programs_(are_programs),
      nodes_(std::move(nodes)),
      most_per_node_(std::min(most_clients_of_a_node, most_addressed_clients / nodes_.size())) {}

// They lie above the hot and the cold keys of a store that takes a key as a number. Every key is read at the end of a run,
// so there must not be many.
std::uint64_t EpisodeClients::fresh_key() {
  constexpr std::uint64_t count = 1500;
  return first_key + keys_++ % count;
}

void EpisodeClients::send(ClientRequest request) {
  if (!has_operations_ && request.kind == ClientRequest::Kind::read) return;
  if (is_awaited(request)) ++awaited_;
  if (!has_operations_) return;
  const auto place = is_awaited(request) ? waiting_.end() : waiting_.begin();
  waiting_.insert(place, std::move(request));
}

void EpisodeClients::give_up() {
  std::erase_if(waiting_, is_awaited);
  for (auto& [client, flight] : flights_) {
    if (is_awaited(flight.request)) flight.request.effort = ClientRequest::Effort::if_free;
  }
  awaited_ = 0;
  last_error_.clear();
}

void EpisodeClients::hang_up() {
  using enum ClientRequest::Counts;
  for (auto& [client, flight] : flights_) {
    ClientRequest::Counts& counts = flight.request.counts;
    if (counts == timely_answer || counts == acknowledgement) counts = no_answer;
  }
}

void EpisodeClients::prompt_resend(const NodeName& node) {
  send({.key = unwritten_key, .node = node, .effort = ClientRequest::Effort::once, .prompts_resend = true});
}

std::size_t EpisodeClients::in_flight(const NodeName& node, ClientRequest::Kind kind) const {
  const auto is_such = [&](const auto& one) { return one.second.node == node && one.second.request.kind == kind; };
  return static_cast<std::size_t>(std::ranges::count_if(flights_, is_such));
}

std::vector<ClientRequest> EpisodeClients::awaited() const {
  std::vector<ClientRequest> all(waiting_.begin(), waiting_.end());
  for (const auto& [client, flight] : flights_) all.push_back(flight.request);
  std::erase_if(all, [](const ClientRequest& request) { return request.effort != ClientRequest::Effort::until_ok; });
  return all;
}

std::optional<ClientRequest> EpisodeClients::lowest_awaited() const {
  const std::vector<ClientRequest> all = awaited();
  // One that has not been sent yet may be waiting only for its turn.
  const auto order = [](const ClientRequest& request) {
    return std::tuple(request.attempts == 0, request.key, request.node);
  };
  return all.empty() ? std::nullopt : std::optional(std::ranges::min(all, {}, order));
}

Nodes EpisodeClients::awaited_nodes() const {
  Nodes nodes;
  std::ranges::transform(awaited(), std::back_inserter(nodes), &ClientRequest::node);
  return nodes;
}

std::size_t EpisodeClients::nth_client(const NodeName& node, std::size_t nth) const {
  return static_cast<std::size_t>(std::ranges::find(nodes_, node) - nodes_.begin()) + nth * nodes_.size();
}

// A program that had to start first would send its request too late for the step.
std::size_t EpisodeClients::client_count(const NodeName& node) const {
  if (!are_programs_) return most_per_node_;
  std::size_t count = kept_clients_per_node;
  while (running_.contains(nth_client(node, count))) ++count;
  return count;
}

// One client of each node is left to the requests that are awaited.
std::size_t EpisodeClients::free_clients(const NodeName& node) const {
  std::size_t free = 0;
  for (std::size_t nth = client_count(node) - 1; nth-- > 0;) free += flights_.contains(nth_client(node, nth)) ? 0 : 1;
  return free;
}

std::optional<std::size_t> EpisodeClients::free_client(const NodeName& node, const ClientRequest& request) const {
  if (request.client) return flights_.contains(*request.client) ? std::nullopt : request.client;
  const std::size_t usable = client_count(node) - (is_awaited(request) ? 0 : 1);
  for (std::size_t nth = 0; nth < usable; ++nth) {
    if (!flights_.contains(nth_client(node, nth))) return nth_client(node, nth);
  }
  return std::nullopt;
}

bool EpisodeClients::start_programs(const NodeName& node, std::size_t requests) {
  keeps_further_programs_ = true;
  if (ignores_reads(node)) return true;
  if (!has_sent_all()) return false;
  std::size_t starting = 0;
  for (std::size_t nth = 0; nth < std::min(requests + 1, most_per_node_); ++nth) {
    const std::size_t client = nth_client(node, nth);
    if (running_.contains(client)) continue;
    if (!flights_.contains(client)) {
      send({.key = unwritten_key,
            .node = node,
            .effort = ClientRequest::Effort::if_free,
            .stays = true,
            .client = client});
    }
    if (++starting == programs_starting_at_once) break;
  }
  return starting == 0;
}

void EpisodeClients::stop_programs() {
  keeps_further_programs_ = false;
  running_.erase(running_.lower_bound(kept_clients_per_node * nodes_.size()), running_.end());
}

// A program may be ended after an indeterminate answer. The further ones are used again all the same, since the
// clients behind them could not be used otherwise.
void EpisodeClients::note_program(std::size_t client, const Flight& flight, const Event& completion) {
  const bool is_usual = client < kept_clients_per_node * nodes_.size();
  if (completion.type == EventType::info) {
    if (is_usual) running_.erase(client);
    if (flight.request.client) ignoring_reads_.insert(flight.node);
  } else if (!was_starting(completion) && (is_usual || keeps_further_programs_)) {
    running_.insert(client);
  }
}

Event EpisodeClients::invocation_of(const ClientRequest& request) {
  using enum ClientRequest::Kind;
  const char letter = has_strings_ ? 'k' : 'r';
  const Value key = fmt::format("{}0{}", has_sets_ ? 's' : letter, request.key);
  if (request.kind == read) return {.f = has_strings_ ? "get" : "read", .key = key};
  if (has_sets_) return {.f = "add", .key = key, .value = ++last_value_};
  if (request.kind == remove && deletes_) return {.f = "delete", .key = key};
  if (request.kind == ClientRequest::Kind::swap && swaps_)
    return {.f = "cas", .key = key, .value = Value::list({last_written_value_, ++last_value_})};
  const std::int64_t number = request.repeats != 0 ? request.repeats : ++last_value_;
  if (!has_strings_) return {.f = "write", .key = key, .value = number};
  return {.f = request.kind == append ? "append" : "put", .key = key, .value = fmt::format("{},", number)};
}

std::vector<Event> EpisodeClients::take(Instant now, const NodeName& leader, const Nodes& reachable,
                                        Duration patience) {
  std::size_t awaited_in_flight = 0;
  for (auto& [client, flight] : flights_) {
    if (!is_awaited(flight.request)) continue;
    if (now - flight.sent < patience * static_cast<Duration::rep>(1 + flight.request.attempts)) {
      ++awaited_in_flight;
      continue;
    }
    if (flight.request.kind == ClientRequest::Kind::read) ignoring_reads_.insert(flight.node);
    conclude(flight.request, /*is_over=*/flight.request.effort == ClientRequest::Effort::once, now);
    flight.request.effort = ClientRequest::Effort::if_free;
  }
  std::vector<Event> invocations;
  for (auto next = waiting_.begin(); next != waiting_.end() && invocations.size() < requests_at_once;) {
    NodeName node = next->node;
    const bool tries_leader = next->attempts % 2 == 0 && std::ranges::count(reachable, leader) > 0;
    if (node.empty()) node = tries_leader ? leader : reachable[next->attempts / 2 % reachable.size()];
    // One that rests after a failure keeps its place, so that a refusing cluster is not sent all the others.
    if (is_awaited(*next) && awaited_in_flight++ >= most_awaited_in_flight) {
      ++next;
      continue;
    }
    const auto client = next->due <= now ? free_client(node, *next) : std::nullopt;
    if (client) {
      Event& invocation = invocations.emplace_back(invocation_of(*next).with(addressee_field, node));
      if (next->value_size > 0) invocation = invocation.with(value_size_field, next->value_size);
      if (next->counts == ClientRequest::Counts::value) invocation = invocation.with(awaits_write_field, true);
      if (next->stays) invocation = invocation.with(stays_field, true);
      if (next->loses_reply_within > Duration())
        invocation = invocation.with(loses_reply_field, next->loses_reply_within.count());
      if (next->prompts_resend) invocation = invocation.with(prompts_resend_field, true);
      if (keeps_further_programs_) invocation = invocation.with(keeps_clients_field, true);
      if (next->receipt) {
        ++next->receipt->sent;
        ++next->receipt->waiting;
      }
      invocation.process =
          first_addressed_process + static_cast<Process>(*client) + retirements_[*client] * most_addressed_clients;
      flights_.emplace(*client, Flight{*next, node, now, next->repeats != 0 ? next->repeats : last_value_});
      if (next->effort == ClientRequest::Effort::backlog) ++unanswered_backlog_;
    }
    next = client || !is_awaited(*next) ? waiting_.erase(next) : std::next(next);
  }
  return invocations;
}

void EpisodeClients::conclude(ClientRequest request, bool is_over, Instant now) {
  constexpr Duration first_rest = std::chrono::milliseconds(25);
  if (is_over) {
    --awaited_;
    return;
  }
  request.due = now + first_rest * static_cast<Duration::rep>(++request.attempts);
  waiting_.push_front(std::move(request));
}

Event EpisodeClients::as_recorded(Event completion) {
  using enum ClientRequest::Counts;
  const auto flight = flights_.find(addressed_client_of(completion.process));
  if (completion.process < first_addressed_process || flight == flights_.end()) return completion;
  const ClientRequest& request = flight->second.request;
  if (request.receipt) add_to_receipt(request, flight->second.value, completion);
  const bool is_ok = completion.type == EventType::ok;
  if (request.counts == value && is_ok && service::is_absent(completion.value)) {
    completion.type = EventType::fail;
    completion.value = {};
    return completion.with("error", no_value_yet).with(lacks_write_field, true);
  }
  if (request.counts == no_answer || (request.counts == acknowledgement && !is_ok)) {
    completion.type = EventType::info;
    if (is_ok) return completion.with("error", "the test did not wait for the answer");
  }
  return completion;
}

void EpisodeClients::complete(const Event& completion) {
  const bool is_ok = completion.type == EventType::ok;
  if (is_ok && shows_recovery(completion.f)) {
    ++acknowledged_writes_;
    if (needs_workload()) --awaited_;
  }
  if (completion.process < first_addressed_process) return;
  const auto flight = flights_.extract(addressed_client_of(completion.process));
  FL_ASSERT(!flight.empty());
  const ClientRequest& request = flight.mapped().request;
  if (are_programs_) note_program(flight.key(), flight.mapped(), completion);
  if (completion.type == EventType::info) {
    ++retirements_[flight.key()];
  } else if (request.effort == ClientRequest::Effort::backlog) {
    --unanswered_backlog_;
  }
  if (request.kind != ClientRequest::Kind::read && completion.type != EventType::fail) ++ended_writes_;
  if (is_ok && request.kind != ClientRequest::Kind::read && request.value_size == 0) {
    last_written_key_ = request.key;
    last_written_value_ = flight.mapped().value;
  }
  if (is_ok && request.kind == ClientRequest::Kind::read) ignoring_reads_.erase(flight.mapped().node);
  if (!is_ok && request.effort == ClientRequest::Effort::until_ok && completion.error().is_string())
    last_error_ = clip(completion.error().as_text(), 200);
  const bool is_repeated = request.effort == ClientRequest::Effort::until_ok ||
                           (request.kind == ClientRequest::Kind::read && completion.error() == Value(no_value_yet));
  if (is_awaited(request)) conclude(request, is_ok || !is_repeated, completion.time);
}

}  // namespace faultline::composed
