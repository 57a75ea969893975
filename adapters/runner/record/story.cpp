// What happened in a run until one of its findings, as numbered sentences.
#include <fmt/format.h>
#include <faultline/client_names.hpp>
#include <faultline/fault_timeline.hpp>
#include <faultline/identity.hpp>
#include <faultline/story.hpp>
#include <faultline/system_event.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "run_info.hpp"

namespace faultline::runner {
namespace {

std::vector<Moment> operations_in(const History& history, const Anomaly& anomaly) {
  std::vector<Moment> moments;
  for (const OperationIndex o : anomaly.core) {
    const Operation deed = history.operation(o);
    const char* verb = deed.is_ok() ? "completes" : deed.is_open() ? "begins" : "is refused";
    moments.push_back({history.time(deed.is_open() ? deed.invoked : history.completed(o)),
                       {},
                       "step",
                       fmt::format("client {} {} {} {}{}", client_text(history, deed.invoked), verb, deed.f,
                                   clip((deed.input.is_null() ? deed.output : deed.input).to_string(), 60),
                                   deed.key.is_null() ? "" : " on key " + deed.key.to_string())});
  }
  return moments;
}

// By the status probe if the system has one, else by the terms in its answers.
std::vector<Moment> elections_in(const History& history) {
  std::vector<Moment> moments;
  std::map<std::string, bool> leads;
  for (const SystemEvent& sample : system_events(history, SystemEvent::Kind::status)) {
    const std::string node = join(sample.nodes, ", ");
    if (!std::exchange(leads[node], sample.status.leads()) && sample.status.leads())
      moments.push_back(
          {sample.time,
           {},
           "elected",
           node + " is leader" + (sample.status.term ? fmt::format(" in term {}", *sample.status.term) : "")});
  }
  std::int64_t term = 0;
  for (EventIndex event = 0; event < history.size() && leads.empty(); ++event) {
    const Value &told = history.extra(event).get("raft_term"), &node = history.extra(event).get("node");
    if (told.is_integer() && node.is_string() && told.as_integer() > term &&
        std::exchange(term, told.as_integer()) != 0)
      moments.push_back({history.time(event),
                         {},
                         "elected",
                         fmt::format("{} answers in term {}: there was an election", node.as_text(), term)});
  }
  return moments;
}

// The sentence for a fault that was refused, or that waited for a node. Empty if the usual one says it all.
std::string special_step(const InjectedFault& injected) {
  const Decision& decision = injected.decision;
  const Fault& fault = decision.fault;
  if (const std::string refusal = clip(injected.record.refusal(), 120); !refusal.empty()) {
    if (fault.kind != "membership") return fmt::format("{}, which returns an error: {}", sentence(fault), refusal);
    if (fault.parameters.get("change") == Value("grow")) return "the cluster refuses a new member: " + refusal;
    return fmt::format("the cluster refuses to remove {}: {}", join(fault.nodes, ", "), refusal);
  }
  const auto* trigger = std::get_if<EventTrigger>(&decision.when);
  if (trigger == nullptr || !needs_watching(*trigger)) return {};
  const std::string lasts = decision.lasts ? ", for " + to_text(*decision.lasts) : "";
  return fmt::format("{}{}, {}", sentence(fault), lasts, sentence_when(decision));
}

std::vector<std::string> story_until(const History& history, std::vector<Moment> moments, Instant end) {
  for (Moment& election : elections_in(history)) {
    if (election.time <= end) moments.push_back(std::move(election));
  }
  Schedule faults;
  for (const InjectedFault& injected : injected_faults(history)) {
    if (Instant(injected.asked) > end) break;
    if (injected.record.never_fired()) continue;
    if (std::string text = special_step(injected); !text.empty()) {
      moments.push_back({Instant(injected.asked), {}, "step", std::move(text)});
    } else {
      faults.decisions.emplace_back(injected.decision).when = injected.asked;
    }
  }
  std::ranges::stable_sort(moments, {}, &Moment::time);
  return story(faults, moments);
}

}  // namespace

std::vector<std::string> story_of_finding(const History& history, const std::optional<Verdict>& verdict,
                                          const Finding& finding) {
  std::vector<Moment> moments;
  if (verdict && !finding.is_of_nodes()) {
    const auto anomaly = std::ranges::find_if(verdict->anomalies, [&](const Anomaly& one) {
      return finding.cause == (one.cause.empty() ? one.name : one.cause);
    });
    if (anomaly != verdict->anomalies.end()) moments = operations_in(history, *anomaly);
  }
  const Instant last = history.size() == 0 ? Instant() : history.time(static_cast<EventIndex>(history.size() - 1));
  Instant end = std::min(evident_at(finding), last);
  if (!moments.empty()) end = std::ranges::max(moments, {}, &Moment::time).time;
  moments.push_back({end, {}, "violation", finding.sentence});
  return story_until(history, std::move(moments), end);
}

}  // namespace faultline::runner
