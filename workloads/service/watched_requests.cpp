// How a ServiceWatch turns requests and their answers into expectations.
#include <faultline/text.hpp>

#include "requests.hpp"
#include "service_watch.hpp"
#include "workloads/addressed.hpp"

namespace faultline::service {
namespace {

std::string node_named_in(const Event& event, const char* field, const std::string& otherwise) {
  const Value& node = event.extra.get(field);
  return node.is_string() ? std::string(node.as_text()) : otherwise;
}

std::string answer_text(const Event& completion) {
  if (!completion.error().is_string()) return "no answer";
  std::string text = clip(completion.error().as_text(), 200);
  return text.erase(text.find_last_not_of(" \r\n") + 1);
}

}  // namespace

bool ServiceWatch::is_owed(const Request& request, const Event& invocation) const {
  if (!is_unconditional(invocation) || std::ranges::count(duty_->nodes, request.node) == 0) return false;
  // What has never worked is a mistake in the description, and no stall.
  const Serving& serving = of(request.need);
  if (std::max(serving.workers.level(), serving.addressed.level()) == Availability::Level::nowhere) return false;
  if (request.need == Need::writes) return true;
  const bool can_be_read = has_read_absent_key_ || invocation.key.is_null() || written_keys_.contains(invocation.key);
  return duty_->kind == Duty::Kind::recovery && can_be_read;
}

std::vector<Subject> ServiceWatch::subjects_of(const Request& request, const Value& key) const {
  const Serving& serving = of(request.need);
  // A leader with damaged files may refuse the keys in them.
  const bool is_key_owed = !key.is_null() && faults_.damaged().empty();
  const bool is_node_owed =
      duty_->kind == Duty::Kind::recovery && options_.nodes.size() > 1 && !faults_.damaged().contains(request.node);
  const bool does_node_serve = (request.is_addressed ? serving.addressed : serving.workers).is_everywhere();
  std::vector<Subject> subjects{{request.need}};
  if (is_key_owed) subjects.push_back({request.need, {}, key});
  if (is_node_owed && does_node_serve) subjects.push_back({request.need, request.node});
  // A worker that follows hints is refused now and then, and its next request is for another key.
  if (is_key_owed && is_node_owed && serving.addressed.is_everywhere())
    subjects.push_back({request.need, request.node, key});
  return subjects;
}

void ServiceWatch::see_invocation(const Event& invocation) {
  const auto need = need_of(invocation);
  if (!need) return;
  const std::size_t worker = static_cast<std::size_t>(invocation.process) % options_.workers;
  const std::string& own_node = options_.nodes[worker % options_.nodes.size()];
  Request request{*need, node_named_in(invocation, addressee_field, own_node), is_addressed(invocation), now_, duty_};
  request.awaits_write = invocation.extra.get(awaits_write_field) == Value(true);
  if (invocation.f == "delete") written_keys_.erase(invocation.key);
  if (*need == Need::writes && unserved_since_ == no_time) unserved_since_ = now_;
  // The final probes are repeated only on the nodes that fail them, so they can prolong an outage, but not begin one.
  const bool is_in_outage = outage_ && !outage_->has_ended();
  if (*need == Need::writes && options_.limits.outage && (is_in_outage || step_words_.property != "recovery")) {
    if (!is_in_outage) outage_ = std::make_shared<Wait>(Wait{{{}, outage_duty_, now_}});
    request.waits.push_back(outage_);
  }
  if (is_owed(request, invocation)) {
    for (const Subject& subject : subjects_of(request, invocation.key)) request.waits.push_back(open(subject));
  }
  for (const WaitPointer& wait : request.waits) ++wait->requests_in_flight;
  requests_.insert_or_assign(invocation.process, std::move(request));
}

void ServiceWatch::see_completion(const Event& completion) {
  const auto found = requests_.extract(completion.process);
  if (!found) return;
  const Request& request = found.mapped();
  if (request.awaits_write) see_awaited_write(request, completion);
  const bool is_evidence = !says_nothing_of_service(completion);
  if (is_answered(completion)) {
    see_served(request, completion);
  } else if (is_evidence && is_unconditional(completion)) {
    of(request.need).addressed.count_anew();
    if (!request.is_addressed) of(request.need).workers.count_anew();
  }
  for (const WaitPointer& wait : request.waits) {
    --wait->requests_in_flight;
    if (wait->is_concluded) continue;
    wait->last_answer = now_;
    if (is_evidence) add_failure(*wait, request, completion);
    conclude(*wait);
  }
}

void ServiceWatch::see_served(const Request& request, const Event& completion) {
  const bool is_ok = completion.type == EventType::ok;
  if (request.need == Need::writes && outage_ && !outage_->has_ended()) {
    outage_->was_served = true;
    end(*outage_, now_);
  }
  // A node that is stuck may still refuse a compare-and-set, or renew a lease, by what it has in memory.
  if (!is_unconditional(completion) && !(is_ok && is_named(completion.f, {"cas", "delete"}))) return;
  if (request.need == Need::writes) unserved_since_ = no_time;
  if (is_ok && request.need == Need::writes && completion.f != "delete") written_keys_.insert(completion.key);
  if (is_ok && request.need == Need::reads && is_absent(completion.value)) has_read_absent_key_ = true;
  const std::string server = node_named_in(completion, "node", request.node);
  if (faults_.see_answer(server, request.sent)) update_duty();
  // It may have been on its way when the faults changed.
  if (request.duty != duty_) return;
  for (const std::string& node : {std::string(), request.node, server}) {
    meet({request.need, node});
    meet({request.need, node, completion.key});
  }
  if (duty_->kind == Duty::Kind::failover && request.need == Need::writes &&
      std::ranges::count(duty_->nodes, server) > 0) {
    has_majority_served_ = true;
    note_failover();
  }
  if (duty_->kind != Duty::Kind::recovery || !is_ok || !is_unconditional(completion)) return;
  of(request.need).addressed.see_served(request.is_addressed ? request.node : server);
  if (!request.is_addressed) of(request.need).workers.see_served(request.node);
}

// Without positions in the status, only its reads show that a follower stays behind. A write that no node shows is lost
// instead, and so is one that the leader lacks.
void ServiceWatch::see_awaited_write(const Request& request, const Event& completion) {
  const std::string node = node_named_in(completion, "node", request.node);
  const Subject subject{Need::progress, node};
  if (options_.has_exact_positions || request.duty != duty_ || duty_->kind != Duty::Kind::recovery) return;
  if (completion.type == EventType::ok) {
    shown_key_ = completion.key;
    return meet(subject);
  }
  const bool must_follow =
      node != leader_ && std::ranges::count(duty_->nodes, node) > 0 && !faults_.damaged().contains(node);
  if (completion.extra.get(lacks_write_field) != Value(true) || completion.key != shown_key_ || !must_follow) return;
  const WaitPointer wait = open(subject);
  Expectation::Failures& failures = wait->failures[node];
  failures = {failures.count + 1, request.sent, "no value for an acknowledged write that other nodes show"};
  wait->last_answer = now_;
}

void ServiceWatch::add_failure(Wait& wait, const Request& request, const Event& completion) const {
  constexpr std::size_t most_named_keys = 3;
  // A request that was still in flight when the wait ended counts if it had been waiting for long by then.
  const Duration long_wait = std::min<Duration>(std::chrono::seconds(2), wait.duty->limit / 4);
  if (wait.has_ended() && wait.ended - request.sent < long_wait) return;
  const Value& silence = completion.extra.get(silent_client_field);
  if (silence == Value(client_is_starting)) return;
  // A client program that gives no answer may be waiting for a node that is away.
  const bool is_node_to_blame = silence.is_null() || wait.duty->kind == Duty::Kind::recovery;

  const std::string server = node_named_in(completion, "node", request.node);
  std::set<std::string> failed{server, node_named_in(completion, "via", server)};
  // A worker that has followed a hint to a node that is away has not asked its own node.
  if (request.is_addressed || std::ranges::count(wait.duty->nodes, server) > 0) failed.insert(request.node);
  for (const std::string& node : failed) {
    Expectation::Failures& failures = wait.failures[node];
    ++failures.count;
    if (is_node_to_blame) failures.last_sent = std::max(failures.last_sent, request.sent);
    failures.last_answer = answer_text(completion);
  }
  if (!completion.key.is_null() && wait.failed_keys.size() < most_named_keys) wait.failed_keys.insert(completion.key);
}

}  // namespace faultline::service
