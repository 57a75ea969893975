// From the SystemEvents of a history to findings. One failure often leaves several events: a fatal line, then an exit,
// then exits at each restart. They make one finding, as do all events with one cause.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <tuple>

#include <faultline/finding.hpp>
#include <faultline/raft_invariants.hpp>

#include "faults.hpp"
#include "history/base/phrases.hpp"
#include "history/finding_classes.hpp"
#include "history/notes/node_cause.hpp"
#include "member_notes.hpp"
#include "run_account.hpp"
#include "words.hpp"

namespace faultline {
namespace {

using EventKind = SystemEvent::Kind;

constexpr std::size_t most_node_findings = 100, most_evidence_lines = 40, most_stack_lines = 2000,
                      most_consequences = 20;

bool is_word_character(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }

bool varies_between_runs(std::string_view word) {
  constexpr std::string_view dates = " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun ";
  const bool is_hexadecimal_id = word.size() >= 8 && word.find_first_not_of("abcdef") == std::string_view::npos;
  return word.find_first_of("0123456789") != std::string_view::npos || is_hexadecimal_id ||
         (word.size() == 3 && dates.find(fmt::format(" {} ", word)) != std::string_view::npos);
}

// "n2", or "n1, n2 and n3".
std::string node_list(const std::vector<std::string>& nodes) {
  const std::string text = join_as_prose(nodes);
  return text.empty() ? "a node" : reports::outside(text);
}

// The last fault that was in force then, or else the last that had begun. The last on one of these nodes is added.
std::string fault_before(const History& history, const std::vector<reports::FaultBand>& bands,
                         const SystemEvent& event) {
  const reports::FaultBand *last = nullptr, *last_here = nullptr;
  const std::vector<std::string> nodes = event.outlier.empty() ? event.nodes : std::vector{event.outlier};
  const auto is_in_force = [&](const reports::FaultBand& band) {
    return band.to == none || history.time(band.to) > event.time;
  };
  for (const reports::FaultBand& band : bands) {
    if (history.time(band.from) == no_time || history.time(band.from) > event.time) break;
    if (band.is_idle || history.time(band.start()) > event.time) continue;
    if (last == nullptr || is_in_force(band) || !is_in_force(*last)) last = &band;
    if (std::ranges::any_of(nodes, [&](const std::string& node) { return band.affected.contains(node); }))
      last_here = &band;
  }
  if (last == nullptr) return {};
  const auto words = [&](const reports::FaultBand& band) {
    return to_text(event.time - history.time(band.start())) + " after " + band.start_in_words();
  };
  return last_here == nullptr || last_here == last ? words(*last) : words(*last) + "; " + words(*last_here);
}

std::string cause_of_outage(const History& history, const SystemEvent& event) {
  const reports::RunAccount account = reports::run_account(history);
  const reports::Outage* outage = account.write_outage_during(event.time, event.waited);
  if (outage == nullptr) return {};
  if (!outage->fault) return outage->others.empty() ? "" : "cause not known; before it, " + outage->others;
  const reports::FaultAccount& fault = account.faults[*outage->fault];
  const Duration delay = reports::between(outage->follows_end ? fault.to : fault.from, outage->from);
  return (delay > Duration() ? to_text(delay) : "just") + " after " + outage->cause;
}

// The first fault after the acknowledgement that can take data away.
std::string loss_after(const History& history, const std::vector<reports::FaultBand>& bands, Instant acknowledged) {
  for (const reports::FaultBand& band : bands) {
    const Instant applied = history.time(band.applied);
    if (!band.may_lose_data() || acknowledged == no_time || applied == no_time || applied < acknowledged) continue;
    const Instant time = band.kind == FaultKind::crash_point ? history.time(band.from) : applied;
    if (time < acknowledged) return {};  // The crash may have come before the write.
    return fmt::format(" The first was acknowledged {} before {}.", to_text(time - acknowledged),
                       band.start_in_words());
  }
  return {};
}

// An indented line continues a message, with a remedy or a stack frame, and says little without its beginning.
const std::string* beginning_of(const std::string& line, const std::vector<std::string>& log) {
  const auto is_indented = [](const std::string& one) { return one.starts_with(' ') || one.starts_with('\t'); };
  if (!is_indented(line)) return nullptr;
  const auto found = std::find_if_not(std::find(log.rbegin(), log.rend(), line), log.rend(), is_indented);
  return found == log.rend() || found->empty() ? nullptr : &*found;
}

std::string quote_of(const SystemEvent& event) {
  if (event.line.empty() && event.log.empty()) return "It had logged nothing.";
  const std::string& line = event.line.empty() ? event.log.back() : event.line;
  if (const std::string* beginning = beginning_of(line, event.log)) {
    const std::string rest = line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
    return fmt::format("Its log says: {} … {}", reports::outside(readable_line(*beginning), 200),
                       reports::outside(rest, 150));
  }
  return (event.line.empty() ? "Its last log line is: " : "Its log says: ") +
         reports::outside(readable_line(line), 300);
}

Finding stall_finding(const SystemEvent& event) {
  const std::string line = reports::outside(event.line, 600);
  if (event.what == "outage") return {.detector = ClassName("outage"), .sentence = line, .signature = "writes"};
  if (event.what == "voters") return {.detector = ClassName("voters"), .sentence = line, .signature = "count"};
  if (event.what == "crash-loop")
    return {.detector = ClassName("crash-loop"), .sentence = line, .signature = "restarts"};
  if (event.what == "failover") return {.detector = ClassName("no-failover"), .sentence = line, .signature = "writes"};
  const std::string what = reports::outside(event.what);
  const std::string who =
      event.whole_cluster ? "no node served " + what : node_list(event.nodes) + " did not serve " + what;
  return {.detector = ClassName("stalled"),
          .sentence = fmt::format("In the wait for recovery, {} within {} (recovers-within). The last answer was: {}",
                                  who, to_text(event.waited), reports::outside(event.line)),
          .signature = what + (event.whole_cluster ? ", all nodes" : ", some nodes"),
          .kind = event.whole_cluster ? event.failure : FailureKind::partial_stall};
}

// An event whose `what` names the rule, and whose `line` says how it was broken.
Finding named_finding(const SystemEvent& event, std::string detector) {
  return {.detector = std::move(detector),
          .sentence = reports::outside(event.line, 400) + ".",
          .signature = event.what.empty() ? "unnamed" : reports::outside(event.what, 200),
          .kind = event.failure};
}

// Class, sentence and signature.
Finding finding_of(const SystemEvent& event) {
  const std::string node = node_list(event.nodes), what = reports::outside(event.what), line = log_template(event.line);
  switch (event.kind) {
    case EventKind::exited:
      return {.detector = ClassName("crashed"),
              .sentence = fmt::format("{} ended without being asked to: {}. {}", node, what, quote_of(event)),
              .signature = (what.empty() ? "ended" : what) + (line.empty() ? "" : ": " + line)};
    case EventKind::restart_failed:
      return {.detector = ClassName("no-restart"),
              .sentence = fmt::format("{} did not start again: {}. {}", node, what, quote_of(event)),
              .signature = line.empty() ? "no log line" : line};
    case EventKind::logged:
      return {.detector = ClassName("logged"),
              .sentence =
                  fmt::format("{} logged a fatal error: {}", node, reports::outside(readable_line(event.line), 300)),
              .signature = line.empty() ? "no log line" : line};
    case EventKind::stalled: return stall_finding(event);
    case EventKind::lost_writes:
      return {
          .detector = ClassName("lost-write"), .sentence = what + ".", .signature = line.empty() ? "appends" : line};
    case EventKind::diverged: return named_finding(event, ClassName("diverged"));
    case EventKind::invariant: return named_finding(event, ClassName("invariant"));
    case EventKind::revision: return named_finding(event, ClassName("revision"));
    case EventKind::asserted:
      // A detector of the run gives its class as the cause.
      if (const FindingClass* row = find_class(event.cause); row != nullptr && row->is_observed())
        return named_finding(event, event.cause);
      return named_finding(event, ClassName("asserted"));
    case EventKind::inconclusive:
    case EventKind::status:
    case EventKind::declared:
    case EventKind::reached:
    case EventKind::expectation: break;
  }
  FL_ASSERT(false && "no finding");
}

bool reports_stuck_nodes(const SystemEvent& event) {
  return event.kind == EventKind::stalled || event.kind == EventKind::restart_failed || is_lag(event);
}

// A run records a stall at once, and again when it has examined the nodes. The second note completes the first.
std::vector<SystemEvent> with_examinations_merged(std::vector<SystemEvent> events) {
  std::vector<SystemEvent> merged;
  std::map<std::tuple<EventKind, std::string, std::vector<std::string>>, std::size_t> unexamined;
  for (SystemEvent& event : events) {
    const std::tuple key(event.kind, event.what, event.nodes);
    if (const auto first = unexamined.find(key); first != unexamined.end() && !event.cause.empty()) {
      event.time = merged[first->second].time;
      merged[first->second] = std::move(event);
      unexamined.erase(first);
      continue;
    }
    if (reports_stuck_nodes(event) && event.cause.empty()) unexamined[key] = merged.size();
    merged.push_back(std::move(event));
  }
  return merged;
}

// Whether the run saw that the event is another failure than the later one of its node, however close they are.
bool has_cause_of_its_own(const SystemEvent& event, const SystemEvent& later) {
  const bool is_specific = !event.cause.empty() && event.cause != event.what;
  // A fatal line may have been recorded before the rest of its report had arrived.
  const bool is_in_report = event.kind == EventKind::logged && std::ranges::count(later.stack, event.line) > 0;
  return is_specific && event.cause != later.cause && !is_in_report;
}

// Drops the events that a later one of their node explains, and gives a failed restart the time of its first try.
std::vector<SystemEvent> without_forerunners(std::vector<SystemEvent> events) {
  constexpr Duration last_breath = std::chrono::seconds(5);
  std::vector<SystemEvent> kept;
  std::map<std::vector<std::string>, std::size_t>
      failed_restart;  // by node: its place in `kept`, while its tries follow
  std::map<std::vector<std::string>, const SystemEvent*> next_exit;
  for (auto event = events.rbegin(); event != events.rend(); ++event) {
    if (event->kind == EventKind::restart_failed) failed_restart[event->nodes] = kept.size();
    if (event->kind == EventKind::exited) next_exit[event->nodes] = &*event;
    if (event->kind == EventKind::exited && !event->while_starting) failed_restart.erase(event->nodes);
    if (event->kind == EventKind::exited && failed_restart.contains(event->nodes) &&
        !has_cause_of_its_own(*event, kept[failed_restart[event->nodes]])) {
      kept[failed_restart[event->nodes]].time = event->time;
      continue;
    }
    const SystemEvent* exit = event->kind == EventKind::logged ? next_exit[event->nodes] : nullptr;
    const bool is_timed = exit != nullptr && exit->time != no_time && event->time != no_time;
    const bool precedes_exit =
        exit != nullptr && (exit->line == event->line || (is_timed && exit->time - event->time < last_breath));
    if (precedes_exit && !has_cause_of_its_own(*event, *exit)) continue;
    kept.push_back(*event);
  }
  std::ranges::reverse(kept);
  std::ranges::stable_sort(kept, {}, &SystemEvent::time);
  return kept;
}

std::vector<std::string> first_lines(const std::vector<std::string>& lines, std::size_t most) {
  return {lines.begin(), lines.begin() + static_cast<std::ptrdiff_t>(std::min(lines.size(), most))};
}

// Whether a daemon or one of its threads has died. A data race, say, leaves both running.
bool is_crash(const SystemEvent& event) {
  if (event.kind != EventKind::logged) return event.kind == EventKind::exited;
  return event.line.find("panicked at") != std::string::npos ||
         event.line.find("xception in thread") != std::string::npos;
}

// Groups events by their cause, and files what followed from a crash under it.
class NodeFindingList {
 public:
  explicit NodeFindingList(const History& history) : history_(history), bands_(reports::fault_bands(history)) {}

  // REQUIRES: the crashes that may explain the event have been added.
  void add(const SystemEvent& event) {
    Finding finding = described(event);
    auto index = static_cast<std::size_t>(std::ranges::find(found_, finding.cause, &Finding::cause) - found_.begin());
    if (const Crash* crash = crash_behind(event, finding.cause)) {
      index = crash->finding;
      add_consequence(found_[index], finding);
    } else if (index < found_.size()) {
      add_occurrence(found_[index], finding);
    } else if (found_.size() < most_node_findings) {
      found_.push_back(with_evidence(std::move(finding), event));
    } else {
      return;
    }
    if (!is_crash(event) && event.kind != EventKind::restart_failed) return;
    for (const std::string& node : event.nodes)
      last_crashes_[node] = {.finding = index, .time = event.time, .lasts = event.kind != EventKind::exited};
  }

  std::vector<Finding> take() && {
    std::ranges::stable_sort(found_, {}, &Finding::time);
    return std::move(found_);
  }

 private:
  struct Crash {
    std::size_t finding = 0;
    Instant time = no_time;
    bool lasts = false;  // no restart has replaced what died
  };

  static Finding described(const SystemEvent& event) {
    Finding finding = finding_of(event);
    finding.origin = Origin::nodes;
    finding.cause = cause_of(event);
    finding.nodes = event.nodes;
    finding.outlier = event.outlier;
    if (is_lag(event)) finding.advice = lag_advice;
    finding.stack = first_lines(event.stack, most_stack_lines);
    if (!event.detail.empty())
      finding.sentence += (finding.sentence.ends_with('.') ? " " : ". ") + reports::outside(event.detail, 1200);
    return finding;
  }

  [[nodiscard]] Finding with_evidence(Finding finding, const SystemEvent& event) const {
    finding.time = event.time;
    if (finding.cause == reports::rollback_cause) {
      // The cluster went back after the last write that it lost. The first only dates the backup.
      if (event.time >= Instant())
        finding.rolled_back = std::clamp(event.waited, Duration(), Instant::max() - event.time);
      finding.time += finding.rolled_back;
    } else if (event.kind == EventKind::lost_writes) {
      finding.sentence += loss_after(history_, bands_, event.time);
    } else {
      if (finding.detector == "outage") finding.fault_before = cause_of_outage(history_, event);
      if (finding.fault_before.empty()) finding.fault_before = fault_before(history_, bands_, event);
    }
    finding.evidence = first_lines(event.log, most_evidence_lines);
    if (finding.detector == "outage" && event.log.empty()) {
      for (const auto& [node, own] : reports::outages_by_node(history_))
        finding.evidence.push_back(node + ": " + own.front().sentence());
    }
    finding.key_line = event.line;
    if (event.line.empty() && !event.log.empty() && readable_line(event.log.back()) != event.log.back())
      finding.key_line = event.log.back();
    return finding;
  }

  static void add_consequence(Finding& crash, const Finding& later) {
    if (crash.consequences.size() < most_consequences && std::ranges::count(crash.consequences, later.sentence) == 0)
      crash.consequences.push_back(later.sentence);
  }

  static void add_occurrence(Finding& first, const Finding& again) {
    ++first.count;
    for (const std::string& node : again.nodes) {
      if (std::ranges::count(first.nodes, node) == 0 && first.nodes.size() < most_node_findings)
        first.nodes.push_back(node);
    }
    // The examination at the end of a run repeats an event, and may add to its sentence.
    if (again.sentence.starts_with(first.sentence)) first.sentence = again.sentence;
    if (first.stack.empty()) first.stack = again.stack;
    if (again.detector != first.detector) add_consequence(first, again);
  }

  // The node's last crash, unless a fault has killed the node since: that may be the reason for its state as well.
  [[nodiscard]] const Crash* last_crash_of(const std::string& node, Instant until) const {
    const auto crash = last_crashes_.find(node);
    if (crash == last_crashes_.end()) return nullptr;
    const bool was_killed = std::ranges::any_of(bands_, [&](const reports::FaultBand& band) {
      const Instant began = history_.time(band.from);
      return band.may_lose_data() && !band.is_idle && began > crash->second.time && began < until &&
             band.affected.contains(node);
    });
    return was_killed ? nullptr : &crash->second;
  }

  // The crash of which the event is a consequence, or null.
  [[nodiscard]] const Crash* crash_behind(const SystemEvent& event, const std::string& cause) const {
    if (!reports_stuck_nodes(event)) return nullptr;
    const Crash* latest = nullptr;
    std::size_t crashed = 0;
    for (const std::string& node : event.nodes) {
      const Crash* crash = last_crash_of(node, event.time);
      if (crash == nullptr) continue;
      ++crashed;
      if (latest == nullptr || crash->time > latest->time) latest = crash;
    }
    if (latest == nullptr) return nullptr;
    if (event.kind == EventKind::restart_failed) {
      const bool hangs_silently = event.hangs && event.detail.empty() && !reports_trouble(event.line);
      return hangs_silently || cause == event.what || cause == found_[latest->finding].cause ? latest : nullptr;
    }
    // A cluster should outlive the crash of one node that was restarted. If it does not, that is a second bug.
    const bool is_still_failing = latest->lasts || latest->time >= event.time;
    const bool explains_all = event.whole_cluster && (is_still_failing || 2 * crashed > event.nodes.size());
    return explains_all || crashed == event.nodes.size() ? latest : nullptr;
  }

  const History& history_;
  const std::vector<reports::FaultBand> bands_;
  std::vector<Finding> found_;
  std::map<std::string, Crash> last_crashes_;  // by node
};

std::vector<Finding> findings_of_events(const History& history, std::vector<SystemEvent> events) {
  std::erase_if(events, [](const SystemEvent& one) { return !one.is_finding(); });
  if (events.empty()) return {};
  events = without_forerunners(with_examinations_merged(std::move(events)));
  // A stall has the time at which the wait began, but a crash during the wait explains it too.
  std::ranges::stable_partition(events,
                                [](const SystemEvent& one) { return one.kind != EventKind::stalled && !is_lag(one); });
  NodeFindingList list(history);
  for (const SystemEvent& event : events) list.add(event);
  return std::move(list).take();
}

}  // namespace

std::string log_template(std::string_view line) {
  constexpr std::size_t longest = 200;
  std::string masked;
  while (!line.empty()) {
    const auto length = [&line](auto belongs) {
      return static_cast<std::size_t>(std::ranges::find_if_not(line, belongs) - line.begin());
    };
    const std::size_t path = length([](char c) { return is_word_character(c) || c == '/' || c == '.' || c == '-'; });
    const std::size_t word = length(is_word_character);
    const bool is_path = line.substr(0, path).find('/') != std::string_view::npos;
    const std::size_t taken = is_path ? path : std::max<std::size_t>(word, 1);
    if (is_path || (word > 0 && varies_between_runs(line.substr(0, word)))) {
      // One mark for a timestamp, an address or a list, however many parts it has.
      const std::size_t end = masked.find_last_not_of(" -:.,+");
      end != std::string::npos&& masked[end] == '#' ? masked.resize(end + 1) : masked.push_back('#');
    } else {
      masked += line.substr(0, taken);
    }
    line.remove_prefix(taken);
    if (masked.size() > 2 * longest) break;
  }
  // Not by clip(), which would add the length.
  masked = reports::harmless(masked);
  std::size_t end = std::min(masked.size(), longest);
  while (end < masked.size() && (masked[end] & 0xc0) == 0x80) --end;
  return masked.substr(0, end);
}

std::vector<Finding> node_findings(const History& history) { return node_findings(history, system_events(history)); }

std::vector<Finding> node_findings(const History& history, std::vector<SystemEvent> events) {
  std::ranges::move(broken_invariants(history), std::back_inserter(events));
  return findings_of_events(history, std::move(events));
}

std::vector<Finding> observed_findings(const History& history, const std::vector<Analysis>& analyses,
                                       const std::vector<SystemEvent>& unrecorded) {
  const auto applies = [&](Analysis analysis) { return std::ranges::count(analyses, analysis) > 0; };
  std::vector<SystemEvent> events = system_events(history);
  events.append_range(unrecorded);
  std::erase_if(events, [&](const SystemEvent& event) {
    const bool is_of_workload = event.kind == EventKind::lost_writes && event.line != reports::write_once_signature;
    return !applies(is_of_workload ? Analysis::durability : Analysis::nodes);
  });
  if (applies(Analysis::raft)) std::ranges::move(broken_invariants(history), std::back_inserter(events));
  return findings_of_events(history, std::move(events));
}

}  // namespace faultline
