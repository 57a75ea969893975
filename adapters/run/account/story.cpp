// What happened in a run until one of its findings. A step is told only if the history shows that it happened.
#include <faultline/system_event.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "differing_key.hpp"
#include "fault_steps.hpp"
#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "history/finding_classes.hpp"
#include "history/notes/fault_record.hpp"
#include "history/notes/faults/leaders.hpp"
#include "history/notes/node_cause.hpp"
#include "history/notes/raft/rule_notes.hpp"
#include "history/notes/stored_fields.hpp"
#include "nemesis/episode_records.hpp"
#include "record/run_info.hpp"
#include "reports/identity.hpp"
#include "reports/words.hpp"
#include "test_steps.hpp"

namespace faultline::runner {
namespace {

// What the picture says on the lifelines of the finding's nodes.
std::string label_of_finding(const Finding& finding) {
  if (finding.is_lag()) return "stays behind";
  if (const FindingClass* row = find_class(finding.detector); row != nullptr && row->is_observed())
    return std::string(row->label);
  std::string words = finding.detector;
  std::ranges::replace(words, '-', ' ');
  return words;
}

// A node's data may have been damaged in an earlier test, whose steps the account leaves out.
std::string past_of(const NodeName& node, const History& history, Instant end) {
  std::vector<std::string> sentences;
  if (const auto snapshot = last_snapshot_sent_to(node, history, end)) {
    sentences.push_back(fmt::format("{} earlier, {} sent {} a snapshot up to entry {}{}.",
                                    to_text(end - snapshot->time), snapshot->from, node, snapshot->index,
                                    snapshot->was_committed ? ", when it had already committed later entries" : ""));
  }
  std::optional<Instant> restart;
  for (const FaultRecord& fault : fault_records(history)) {
    const bool has_killed = fault.kind == FaultKind::kill && fault.start.invoked_at <= end;
    const auto victims = stored_fields::strings_in<Nodes>(fault.resolved.get("nodes"));
    if (has_killed && std::ranges::count(victims, node) > 0) restart = fault.start.invoked_at;
  }
  if (restart) sentences.push_back(fmt::format("{} was last killed {} earlier.", node, to_text(end - *restart)));
  return join(sentences, " ");
}

class AccountWriter {
 public:
  explicit AccountWriter(const History& history)
      : history_(history), samples_(system_events(history, SystemEvent::Kind::status)) {}

  FindingAccount write(const Anomaly* anomaly, const Finding& finding) {
    const Instant last = history_.empty() ? Instant() : history_.time(static_cast<EventIndex>(history_.size() - 1));
    end_ = std::min(evident_at(finding), last);
    if (anomaly != nullptr) add_operations(anomaly->core);
    add_operations(finding.operations);
    // The comparison of replicas sets `outlier` if all other nodes agree.
    const Nodes blamed = finding.outlier.empty() ? finding.nodes : Nodes{finding.outlier};
    // The audits of earlier episodes have passed, but what a node lost in them may show only once it leads or restarts.
    const LastEpisode episode = last_episode_before(history_, end_);
    const std::optional<PlayedTest> test = last_test_before(history_, end_);
    begin_ = test ? test->steps.front().time : episode.began;
    for (Told& step : power_loss_steps(history_, blamed, end_)) {
      if (step.time < begin_) steps_.push_back(std::move(step));
    }
    add_exits();
    if (test) add_test(*test);
    for (Told& step : fault_steps(history_, begin_, end_)) add(std::move(step));
    add_elections();
    add_observations();
    std::ranges::stable_sort(steps_, {}, &Told::time);
    for (const Finding::ClockSkew& skew : finding.skews) keep_in_picture(skew);
    std::string sentence = finding.sentence;
    if (sentence.ends_with('.')) sentence.pop_back();
    const auto key = differing_key(history_, finding);
    steps_.push_back(
        {end_, key ? key->nodes : blamed, key ? key->label : label_of_finding(finding), std::move(sentence)});
    FindingAccount account{.steps = std::move(steps_), .episode = episode.text};
    if (test) account.clues = {test->about};
    if (!finding.outlier.empty()) account.past_of_outlier = past_of(finding.outlier, history_, end_);
    if (test && !account.past_of_outlier.empty()) account.clues.front().lines.push_back(account.past_of_outlier);
    return account;
  }

 private:
  using Told = FindingAccount::Step;

  void add(Told step) {
    if (step.time >= begin_ && step.time <= end_) steps_.push_back(std::move(step));
  }

  // The picture shows only the last steps, and the clock may have been skewed long before them.
  void keep_in_picture(const Finding::ClockSkew& skew) {
    constexpr std::size_t surely_drawn = 8;
    const auto shows_skew = [&](const Told& step) {
      return step.kind == Told::Kind::clock_skew &&
             std::ranges::find_first_of(step.nodes, skew.nodes) != step.nodes.end();
    };
    if (std::ranges::none_of(std::span(steps_).last(std::min(steps_.size(), surely_drawn)), shows_skew))
      steps_.push_back({end_, skew.nodes, skew.label, skew.clause, Told::Kind::clock_skew});
  }

  // A test tells its own faults and elections, so the other steps begin after its last one.
  void add_test(const PlayedTest& test) {
    steps_.insert(steps_.end(), test.steps.begin(), test.steps.end());
    begin_ = test.steps.back().time + Duration(1);
    for (Told& step : pending_crash_steps(history_, begin_, end_)) add(std::move(step));
    for (const FaultRecord& fault : fault_records(history_)) {
      if (fault.kind_name == "gate" && fault.stop.invoked != none)
        add({fault.stop.invoked_at, {}, "", "The test ends, and all messages pass again"});
    }
  }

  [[nodiscard]] const SystemEvent* sample_of(const NodeName& node, Instant time) const {
    const SystemEvent* last = nullptr;
    for (const SystemEvent& sample : samples_) {
      if (sample.time <= time && sample.nodes == Nodes{node}) last = &sample;
    }
    return last;
  }

  // " at n1 (leader in term 3, commit 17, as of 40 ms before; at the answer follower in term 4, …)"
  [[nodiscard]] std::string server_text(const NodeName& node, Instant sent, Instant answered,
                                        const Value& answered_term) const {
    const auto text_of = [](const SystemEvent& sample, Instant time) {
      const NodeStatus status{.role = sample.status.role, .term = sample.status.term, .commit = sample.status.commit};
      return fmt::format("{}, as of {} before", status.to_string(), to_text(time - sample.time));
    };
    const SystemEvent *first = sample_of(node, sent), *last = sample_of(node, answered);
    if (first == nullptr || last == nullptr) return node.empty() ? "" : " at " + node;
    if (answered_term.is_integer() && last->status.term && answered_term.as_integer() > *last->status.term)
      return fmt::format(" at {} (in term {})", node, answered_term.as_integer());
    return fmt::format(" at {} ({}{})", node, text_of(*first, sent),
                       first == last ? "" : "; at the answer " + text_of(*last, answered));
  }

  void add_operations(std::span<const OperationIndex> operations) {
    constexpr std::size_t most_operations = 50;
    for (const OperationIndex o : operations.last(std::min(operations.size(), most_operations))) {
      const Operation deed = history_.operation(o);
      const Instant sent = history_.time(deed.invoked);
      if (sent > end_) continue;
      const bool has_ended = !deed.is_open() && history_.time(history_.completed(o)) <= end_;
      const char* ending = deed.is_ok() ? "completes" : "is refused";
      const char* verb = has_ended ? ending : "begins";
      const Instant time = has_ended ? history_.time(history_.completed(o)) : sent;
      const NodeName node = stored_fields::as_string(history_.operation_extra(o, "node"));
      const std::string what =
          fmt::format("{} {}", deed.f, clip((deed.input.is_null() ? deed.output : deed.input).to_string(), 60));
      const std::string server =
          server_text(node, sent, time, has_ended ? history_.operation_extra(o, "raft_term") : Value());
      steps_.push_back({time,
                        {node},
                        what,
                        fmt::format("client {} {} {}{}{}", client_text(history_, deed.invoked), verb, what,
                                    deed.key.is_null() ? "" : " on key " + deed.key.to_string(), server),
                        Told::Kind::operation});
    }
  }

  // By the status probe if the system has one, else by the terms in its answers.
  void add_elections() {
    std::map<Nodes, bool> leads;
    auto first_seen = first_sightings(history_);
    for (const SystemEvent& sample : samples_) {
      if (std::exchange(leads[sample.nodes], sample.status.leads()) || !sample.status.leads()) continue;
      const std::string term = sample.status.term ? fmt::format(" in term {}", *sample.status.term) : "";
      const std::string label = sample.status.term ? fmt::format("leader, term {}", *sample.status.term) : "leader";
      const auto first = first_seen.extract({join(sample.nodes, ", "), sample.status.term.value_or(-1)});
      add({first ? first.mapped() : sample.time, sample.nodes, label,
           join(sample.nodes, ", ") + " is seen as leader" + term, Told::Kind::leader});
    }
    std::int64_t term = 0;
    for (EventIndex event = 0; event < history_.size() && leads.empty(); ++event) {
      const Value& told = history_.extra(event).get("raft_term");
      const NodeName node = stored_fields::as_string(history_.extra(event).get("node"));
      if (told.is_integer() && !node.empty() && told.as_integer() > term && std::exchange(term, told.as_integer()) != 0)
        add({history_.time(event),
             {node},
             "new term",
             fmt::format("{} answers in term {}: there was an election", node, term)});
    }
  }

  // An earlier exit, even an excused one, may have left what the node then fails on.
  void add_exits() {
    for (const SystemEvent& exit : system_events(history_, SystemEvent::Kind::exited)) {
      if (exit.time >= end_) continue;
      const std::string words = exit.line.empty() && !exit.log.empty() ? exit.log.back() : exit.line;
      add({exit.time, exit.nodes, "exits",
           fmt::format("{} ends by itself ({}): {}", join(exit.nodes, ", "), exit.what,
                       clip(readable_line(words), 160))});
    }
  }

  void add_observations() {
    for (const EventIndex note : history_.notes()) {
      const std::string& f = history_.functions()[history_.function(note)];
      const Value& fields = history_.value(note);
      if (f == await_replicas_f && fields.get("caught_up").is_list() && begin_ != Instant::min())
        add({history_.time(note), {}, "all agree", "the audit finds no difference between the nodes"});
      if (f == "mark" && fields.is_string()) {
        const std::string text(fields.as_text());
        add({history_.time(note), {}, text, text == "end" ? "it ends" : "“" + text + "” begins"});
      }
      if (f != "situation") continue;
      const std::string name = stored_fields::as_string(fields.get("name"));
      const NodeName node = stored_fields::as_string(fields.get("node"));
      const bool is_by_log = name == name_of(composed::Situation::return_by_log);
      if (!is_by_log && name != name_of(composed::Situation::return_by_snapshot)) continue;
      const char* const by_snapshot = fields.get("certain") == Value(true) ? " by snapshot" : ", probably by snapshot";
      const char* const how = is_by_log ? "" : by_snapshot;
      add({history_.time(note),
           {node},
           "caught up",
           fmt::format("{} has caught up{}", node.empty() ? "it" : node, how)});
    }
  }

  const History& history_;
  const std::vector<SystemEvent> samples_;
  Instant begin_ = Instant::min(), end_ = Instant::max();
  std::vector<Told> steps_;
};

}  // namespace

FindingAccount account_of_finding(const History& history, const std::optional<Verdict>& verdict,
                                  const Finding& finding) {
  if (!verdict || finding.is_of_nodes()) return AccountWriter(history).write(nullptr, finding);
  std::vector<const Anomaly*> of_cause;
  for (const Anomaly& anomaly : verdict->anomalies) {
    if (finding.cause == (anomaly.cause.empty() ? anomaly.name : anomaly.cause)) of_cause.push_back(&anomaly);
  }
  if (of_cause.empty()) return AccountWriter(history).write(nullptr, finding);
  // A finding has the time of its earliest wrong answer, but its sentence may be about a later one that proves a loss.
  const auto earliest = std::ranges::find_if(of_cause, [&](const Anomaly* anomaly) {
    return std::ranges::any_of(anomaly->core, [&](OperationIndex o) {
      return history.completed(o) != none && history.time(history.completed(o)) == finding.time;
    });
  });
  if (earliest == of_cause.begin() || earliest == of_cause.end())
    return AccountWriter(history).write(of_cause.front(), finding);
  Finding first_seen = finding;
  first_seen.sentence = (*earliest)->sentence;
  return AccountWriter(history).write(*earliest, first_seen);
}

std::vector<std::string> numbered_steps(const FindingAccount& account) {
  constexpr std::size_t most_steps = 30;
  const std::size_t skipped = account.steps.size() - std::min(account.steps.size(), most_steps);
  std::vector<std::string> lines;
  if (skipped > 0) lines.push_back(fmt::format("(steps 1 to {} are omitted)", skipped));
  for (std::size_t n = skipped; n < account.steps.size(); ++n) {
    const FindingAccount::Step& step = account.steps[n];
    lines.push_back(
        fmt::format("{}. {}. ({})", n + 1, reports::outside(step.text, 600), to_text(step.time.time_since_epoch())));
  }
  return lines;
}

}  // namespace faultline::runner
