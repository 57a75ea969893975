// Waits until a cluster serves its clients, and says why if it does not.
#include <fmt/format.h>

#include <thread>

#include <faultline/live/leftovers.hpp>
#include <faultline/text.hpp>

#include "clients.hpp"
#include "history/base/phrases.hpp"
#include "workloads/proposed.hpp"

namespace faultline::systems {
namespace {

std::string answers_by_node(const std::map<NodeName, Answer>& answers, const std::string& f) {
  std::string lines;
  for (const auto& [node, answer] : answers)
    lines += fmt::format("\n  {} at {}: {}", f, node, answer.is_ok() ? "ok" : escape_controls(answer.error));
  return lines;
}

}  // namespace

Question Clients::proposed_question(const std::string& f, Value value, std::string key) const {
  return {.f = f,
          .key = std::move(key),
          .value = std::move(value),
          .is_proposed = true,
          .is_proposed_read = is_proposed_read(options_.workload, f),
          .is_proposed_write = system_.client.run.empty() && is_proposed_write(options_.workload, f)};
}

Question Clients::first_question() const {
  Question question{.f = split(options_.workload.functions, '|').front(),
                    .key = options_.key_prefix + "ready-" + live::fresh_run_id(),
                    .objects = options_.workload.objects};
  if (options_.on_new_key) unused_keys_.insert(question.key);
  if (is_proposed(options_.workload)) {
    const ProposedCall probe = proposed_read_probe(options_.workload);
    if (probe.f.empty()) return {.f = "ready", .is_probe = true};  // any answer shows that a client program has started
    return proposed_question(probe.f, probe.value, question.key);
  }
  if (question.f == "acquire") question.value = 1000;
  if (question.f == "poll") question.value = 0;
  if (question.f == "txn") question.value = Value::list({Value::list({"r", 0, {}})});
  return question;
}

std::optional<Question> Clients::first_write() const {
  const WorkloadInfo& workload = options_.workload;
  if (workload.objects == Objects::locks || is_proposed(workload) || !workload.only_key.empty()) return std::nullopt;
  for (const std::string& f : split(workload.functions, '|')) {
    if (f != "txn" && f != "write" && f != "put" && f != "add" && f != "enqueue" && f != "send") continue;
    Question question = first_question();
    question.f = f;
    question.value = f == "put" ? Value("1,") : Value(1);
    if (f == "txn") question.value = Value::list({Value::list({workload.name == "append" ? "append" : "w", 0, 1})});
    return question;
  }
  return std::nullopt;
}

Result<NodeName> Clients::wait_until_served(const StartFailure& start_failure) const {
  if (first_question().is_probe) return options_.nodes.front();
  return ask_until_served({.next = [this] { return first_question(); },
                           .what = fmt::format("`{}` of a new key", first_question().f),
                           .start_failure = start_failure,
                           // Somebody else's cluster gets no write that a run has not announced.
                           .tries_writes = !options_.stops_at_refusal});
}

Result<NodeName> Clients::wait_until_writable() const {
  const std::optional<Question> write = first_write();
  if (!write) return wait_until_served();
  return ask_until_served(
      {.next = [this] { return *first_write(); }, .what = fmt::format("`{}` of a new key", write->f)});
}

Result<NodeName> Clients::ask_until_served(const Inquiry& inquiry) const {
  const Deadline begun = Steady::now();
  // Some stores serve no read in a new term until something has been written.
  const Deadline writes_from = begun + std::min<Duration>(system_.node.ready_limit / 3, std::chrono::seconds(2));
  Desk desk(options_);
  std::map<NodeName, std::shared_ptr<Channel>> channels;
  const auto ask = [&](const NodeName& node, const Question& question) {
    if (!channels[node]) channels[node] = channel(desk.executor(), options_.site(node, 0), 0);
    Answer answer = desk.ask(channels[node], question);
    if (answer.type == EventType::info) channels.erase(node);
    return answer;
  };
  Unserved unserved;
  std::size_t forbidden = 0;
  for (std::size_t tried = 0; Steady::now() < begun + system_.node.ready_limit && !options_.is_stopping(); ++tried) {
    const NodeName& node = options_.nodes[tried % options_.nodes.size()];
    unserved.question = inquiry.next();
    Answer& last = unserved.last = ask(node, unserved.question);
    // A single node may answer so because it does not lead.
    forbidden = last.error.starts_with("HTTP 403") ? forbidden + 1 : 0;
    if (forbidden == options_.nodes.size()) last.is_fatal = true;
    if (inquiry.on_answer) inquiry.on_answer(last);
    if (auto mistake = mistake_in(last, unserved.question, 0)) return *mistake;
    if (last.is_ok()) return node;
    unserved.answers[node] = last;
    if (auto hopeless = inquiry.start_failure ? inquiry.start_failure(/*has_timed_out=*/false) : std::nullopt)
      return *hopeless;
    const bool is_time_to_write = inquiry.tries_writes && !unserved.has_written && Steady::now() >= writes_from;
    if (const auto write = is_time_to_write ? first_write() : std::nullopt) {
      unserved.write = write->f;
      unserved.write_answers[node] = ask(node, *write);
      unserved.has_written = unserved.write_answers[node].is_ok();
      if (unserved.has_written) has_needed_write_ = true;
    }
    std::this_thread::sleep_for(rest_after_trouble);
  }
  return why_unserved(inquiry, unserved);
}

// The nodes' own failures come first, because they explain every answer.
Error Clients::why_unserved(const Inquiry& inquiry, const Unserved& unserved) const {
  const std::string answers =
      answers_by_node(unserved.answers, unserved.question.f) + answers_by_node(unserved.write_answers, unserved.write);
  if (auto cause = inquiry.start_failure ? inquiry.start_failure(/*has_timed_out=*/true) : std::nullopt)
    return Error::environment(cause->message + answers, cause->remedy);
  const std::string slow = "; for a slow cluster, raise [node] ready.within";
  std::string remedy = "answer a read of a missing key with `ok` and null (for HTTP, set `absent`)" + slow;
  if (!unserved.last.is_own && system_.client.requests().empty()) {
    remedy = "the client must answer each line of its input with one line, and flush it";
  } else if (options_.stops_at_refusal && !unserved.last.location.empty()) {
    remedy = "name every node in --endpoints, as the redirects do, or add --cluster";
  } else if (unserved.question.is_probe) {
    remedy = "check the client's access to the cluster" + slow;
  } else if (!unserved.write_answers.empty() && !unserved.has_written) {
    remedy =
        "no write succeeded either: see in the nodes' logs whether they have found each other and elected a leader" +
        slow;
  }
  return failure(fmt::format("no {} succeeded within {}; last answer: {}{}", inquiry.what,
                             to_text(system_.node.ready_limit), escape_controls(unserved.last.error), answers),
                 0, remedy);
}

}  // namespace faultline::systems
