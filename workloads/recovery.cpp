#include "recovery.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "maelstrom/logs.hpp"
#include "maelstrom/workloads.hpp"
#include "proposed.hpp"
#include "transactions.hpp"

namespace faultline {
namespace {

constexpr Duration rest_after_refusal = std::chrono::milliseconds(100);
constexpr std::int64_t probe_ttl_ms = 2000;

// The first function of a workload reads, or for locks acquires, a key that nobody has used. A workload that lists no
// functions has those of the first one with its model.
std::string first_function(const WorkloadInfo& workload) {
  std::string_view functions = workload.functions;
  for (const WorkloadInfo& other : workloads()) {
    if (functions.empty() && other.model == workload.model) functions = other.functions;
  }
  return std::string(functions.substr(0, functions.find('|')));
}

Invocation one_step(const char* kind, Worker worker, Value value) {
  return {"txn", Value::list({Value::list({kind, first_probe_number + worker, std::move(value)})}), {}};
}

Invocation on_key(const ProposedCall& call, const std::string& key) { return {call.f, call.value, key}; }

Invocation read_probe(const WorkloadInfo& workload, Worker worker) {
  if (is_proposed(workload)) return on_key(proposed_read_probe(workload), fmt::format("probe{}", worker));
  if (workload.model == "log") return poll_logs(Value::map({{std::to_string(first_probe_number + worker), 0}}));
  if (workload.objects == Objects::transactions) return one_step("r", worker, {});
  if (workload.objects == Objects::accounts) return {"read", {}, {}};
  if (workload.objects == Objects::revisions) return {"range", Value::map({{"key", "probe"}}), {}};
  return {first_function(workload), {}, fmt::format("probe{}", worker)};
}

// `unique` differs between the probes of a run.
Invocation write_probe(const WorkloadInfo& workload, Worker worker, std::int64_t unique) {
  const std::string key = fmt::format("probe{}", worker), fresh_key = fmt::format("{}-{}", key, unique);
  if (is_proposed(workload)) return on_key(proposed_write_probe(workload), fresh_key);
  if (workload.model == "log") return send_to_log(std::to_string(first_probe_number + worker), unique);
  if (workload.model == "echo") return {"echo", fresh_key, key};
  if (workload.model == "unique-ids") return {"generate", {}, key};
  switch (workload.objects) {
    case Objects::values:
      return first_function(workload) == "get" ? Invocation{"put", fmt::format("{},", unique), key}
                                               : Invocation{"write", unique, key};
    case Objects::sets: return {"add", unique, key};
    case Objects::queues: return {"enqueue", unique, key};
    case Objects::locks: return {"acquire", probe_ttl_ms, fresh_key};
    case Objects::leases: return {"grant", probe_ttl_ms, fresh_key};
    case Objects::transactions: return one_step(workload.name.ends_with("append") ? "append" : "w", worker, unique);
    case Objects::accounts:  // the total stays what it is
      return {"transfer",
              Value::map({{"from", unique % bank_accounts}, {"to", (unique + 1) % bank_accounts}, {"amount", 1}}),
              {}};
    case Objects::revisions:  // goes through the log, and makes no revision that the history would lack
      return {"grant", Value::map({{"ttl", probe_ttl_ms / 1000}}), {}};
  }
  FL_ASSERT(false && "unknown objects");
}

// A probe cannot show a kind of request that it does not send.
Availability common_part(const Availability& a, const Availability& b) {
  return {std::min(a.reads, b.reads), std::min(a.writes, b.writes)};
}

}  // namespace

ServiceProbe::ServiceProbe(const WorkloadInfo& workload, const std::vector<std::string>& nodes,
                           std::int64_t first_value)
    : workload_(workload), last_value_(first_value) {
  for (const std::string& name : nodes) nodes_.push_back({.name = name});
}

std::optional<Invocation> ServiceProbe::next(Worker worker, Instant now) {
  Node& node = nodes_.at(static_cast<std::size_t>(worker));
  if (node.release) return node.release;
  const bool has_read = node.reads.succeeded || most().reads == Availability::Level::nowhere;
  const bool has_written = node.writes.succeeded || most().writes == Availability::Level::nowhere;
  if (node.name.empty() || now < node.rests_until || (has_read && has_written)) return std::nullopt;
  node.is_writing = has_read || (!has_written && !node.is_writing);
  Invocation probe = node.is_writing ? write_probe(workload_, worker, ++last_value_) : read_probe(workload_, worker);
  if (!workload_.only_key.empty()) probe.key = workload_.only_key;
  return probe;
}

void ServiceProbe::completed(Worker worker, const Event& completion, Instant now) {
  Node& node = nodes_.at(static_cast<std::size_t>(worker));
  if (std::exchange(node.release, std::nullopt)) return;  // if it failed, the lease ends the lock
  node.awaits_client = completion.extra.get(silent_client_field) == Value(client_is_starting);
  Attempts& attempts = node.is_writing ? node.writes : node.reads;
  const bool is_refused_cas = !workload_.only_key.empty() && completion.error() == Value("precondition-failed");
  attempts.succeeded = completion.type == EventType::ok || is_refused_cas;
  if (attempts.succeeded) {
    was_redirected_ = was_redirected_ || (completion.node().is_string() && completion.node().as_text() != node.name);
    if (completion.f == "acquire" && !is_proposed(workload_))
      node.release = Invocation{"release", completion.value, completion.key};
    return;
  }
  const Value& error = completion.error();
  attempts.error = clip(error.is_string() ? error.as_text() : to_string(completion.type), 200);
  attempts.error.erase(attempts.error.find_last_not_of(" \r\n") + 1);
  node.rests_until = now + rest_after_refusal;
}

Availability::Level ServiceProbe::level_of(Attempts Node::* kind) const {
  const auto serves = [kind](const Node& node) { return (node.*kind).succeeded; };
  if (std::ranges::none_of(nodes_, serves)) return Availability::Level::nowhere;
  const bool all = std::ranges::all_of(nodes_, [&](const Node& node) { return node.name.empty() || serves(node); });
  return all ? Availability::Level::everywhere : Availability::Level::somewhere;
}

Availability ServiceProbe::seen() const { return {level_of(&Node::reads), level_of(&Node::writes), was_redirected_}; }

Availability ServiceProbe::most() const {
  // A further write could make replicas exchange what they would otherwise have lost.
  if (only_converges(workload_)) return {Availability::Level::everywhere, Availability::Level::nowhere};
  const bool can_read = workload_.objects != Objects::locks && workload_.only_key.empty();
  return {can_read ? Availability::Level::everywhere : Availability::Level::nowhere, Availability::Level::everywhere};
}

bool ServiceProbe::shows(const Availability& wanted) const {
  const Availability owed = common_part(wanted, most());
  return seen().reads >= owed.reads && seen().writes >= owed.writes;
}

bool ServiceProbe::holds_a_lock() const {
  return std::ranges::any_of(nodes_, [](const Node& node) { return node.release.has_value(); });
}

bool ServiceProbe::awaits_a_client() const { return std::ranges::any_of(nodes_, &Node::awaits_client); }

SystemEvent ServiceProbe::stall(const Availability& wanted) const {
  const Availability owed = common_part(wanted, most());
  const Availability now = seen();
  const bool lacks_reads = now.reads < owed.reads, lacks_writes = now.writes < owed.writes;
  FL_ASSERT(lacks_reads || lacks_writes);
  // What no node serves is the graver part, and is reported alone.
  const bool no_reads = lacks_reads && now.reads == Availability::Level::nowhere;
  const bool no_writes = lacks_writes && now.writes == Availability::Level::nowhere;
  SystemEvent event{.kind = SystemEvent::Kind::stalled, .whole_cluster = no_reads || no_writes};
  const bool reads = event.whole_cluster ? no_reads : lacks_reads,
             writes = event.whole_cluster ? no_writes : lacks_writes;
  event.what = reads && writes ? "reads or writes" : reads ? "reads" : "writes";
  event.lacks_reads = reads;
  if (!writes) event.failure = FailureKind::partial_stall;
  for (const Node& node : nodes_) {
    if (node.name.empty()) continue;
    const auto answer = [](const Attempts& attempts) { return attempts.succeeded ? "ok" : attempts.error; };
    if (owed.writes != Availability::Level::nowhere) event.log.push_back(node.name + " write: " + answer(node.writes));
    if (owed.reads != Availability::Level::nowhere) event.log.push_back(node.name + " read: " + answer(node.reads));
    const Attempts& failed = writes && !node.writes.succeeded ? node.writes : node.reads;
    if (failed.succeeded || (&failed == &node.reads && !reads)) continue;
    if (event.nodes.empty()) event.line = failed.error;
    event.nodes.push_back(node.name);
  }
  return event;
}

Invocation burst_write(const WorkloadInfo& workload, std::int64_t nth, std::size_t bytes) {
  // These lie above the keys and the values of the probes.
  constexpr std::int64_t first_key = 1000, keys = 100, first_value = 3'000'000;
  Invocation write = write_probe(workload, static_cast<Worker>(first_key + nth % keys), first_value + nth);
  if (write.value.is_string())
    write.value = fmt::format("{:0>{}}", write.value.as_text(), std::max<std::size_t>(bytes, 1));
  return write;
}

std::function<Invocation(std::int64_t, std::size_t)> burst_writes_of(const WorkloadInfo& workload) {
  if (!workload.has_spare_keys()) return nullptr;
  return std::bind_front(burst_write, workload);
}

std::vector<Invocation> reads_of_keys(const WorkloadInfo& workload, const std::vector<Value>& keys) {
  if (workload.objects == Objects::transactions) return transactions_that_read(keys);
  std::vector<Invocation> reads;
  for (const Value& key : keys) reads.push_back({first_function(workload), {}, key});
  return reads;
}

UnreadKeys unread_keys(const WorkloadInfo& workload, const History& history, EventIndex since) {
  // Reading a queue changes it, and what locks and leases hold expires. `mvcc` repeats its own final reads.
  if (are_held(workload.objects) || workload.objects == Objects::queues || workload.objects == Objects::revisions)
    return {};
  const std::string read = first_function(workload);
  std::set<Value> written, seen;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const EventIndex invoked = history.invoked(o);
    const auto note = [&](bool is_read, const Value& key) {
      if (!is_read && history.outcome(o) != Outcome::fail) written.insert(key);
      if (is_read && invoked >= since && history.outcome(o) == Outcome::ok) seen.insert(key);
    };
    if (workload.objects != Objects::transactions) {
      note(history.functions()[history.function(invoked)] == read, history.key(invoked));
      continue;
    }
    for (const Value& step : history.value(invoked).as_list())
      note(step.as_list()[0].as_text() == "r", step.as_list()[1]);
  }
  std::vector<Value> keys;
  std::ranges::set_difference(written, seen, std::back_inserter(keys));
  return {.reads = reads_of_keys(workload, keys), .count = keys.size(), .written = written.size()};
}

}  // namespace faultline
