// The rows of the picture of a violation: a few revisions of the log, beside what the culprit observed of each.
#include <fmt/format.h>

#include "counterexample.hpp"
#include "history/base/phrases.hpp"

namespace faultline::mvcc {
namespace {

constexpr std::ptrdiff_t rows_each_side = 3;

// Something that a watch received, or its start.
struct Arrival {
  Revision revision = 0;
  std::string text;
  OperationIndex poll = none;
};

std::string brief(const Log& log, KeyId key, WriteId write) {
  return write == none ? "delete " + log.key_text(key) : "put " + log.write_text(write);
}

std::string logged_at(const Log& log, Revision revision) {
  constexpr std::size_t most = 3;
  std::vector<std::string> parts;
  const auto changes = log.changes_between(revision, revision);
  for (const Change& change : changes.first(std::min(most, changes.size())))
    parts.push_back(brief(log, change.key, change.write));
  if (changes.size() > most) parts.push_back(fmt::format("{} more", changes.size() - most));
  if (parts.empty()) parts.emplace_back(revision > log.newest ? "(not reached)" : "(no known change)");
  return join(parts, ", ") + (log.compactions.contains(revision) ? " · compaction" : "");
}

std::vector<Arrival> arrivals_of(const Log& log, WatchId id) {
  std::vector<Arrival> arrivals;
  for (const OperationIndex o : log.operations) {
    for (const WatchResponse& response : log.all.responses_of(log.all.requests[o])) {
      if (response.watch != id) continue;
      if (response.kind == WatchResponse::Kind::progress) arrivals.push_back({response.revision, "progress", o});
      if (response.kind == WatchResponse::Kind::compacted) arrivals.push_back({response.revision, "cancelled", o});
      for (const WatchEvent& event : log.all.events_of(response))
        arrivals.push_back({event.now.mod, brief(log, event.now.key, event.now.write), o});
    }
  }
  return arrivals;
}

// The arrival that breaks the rule, or the first one after what is missing.
std::ptrdiff_t decisive(const std::vector<Arrival>& arrivals, const Violation& violation) {
  Revision last = 0;
  const auto found = std::ranges::find_if(arrivals, [&](const Arrival& arrival) {
    const Revision before = std::exchange(last, arrival.revision);
    if (arrival.poll != violation.culprit) return arrival.poll > violation.culprit;
    const bool is_missing = violation.key != none;
    if (violation.rule == Rule::watch_out_of_order)
      return arrival.revision == violation.revision && before >= arrival.revision;
    return is_missing ? arrival.revision >= violation.revision : arrival.revision == violation.revision;
  });
  return found - arrivals.begin();
}

// Arrivals are numbered, since rows are in the order of revisions.
void add_arrivals(std::map<Revision, std::vector<std::string>>& observed, const Log& log, const Violation& violation) {
  const Watch& watch = log.all.watches[violation.watch];
  const std::vector<Arrival> arrivals = arrivals_of(log, violation.watch);
  const std::ptrdiff_t at = decisive(arrivals, violation), first = std::max<std::ptrdiff_t>(at - rows_each_side, 0);
  if (watch.start > 0 && (first == 0 || violation.revision < watch.start))
    observed[watch.start].emplace_back("starts here");
  for (std::ptrdiff_t i = first; i < std::min(at + rows_each_side, std::ssize(arrivals)); ++i) {
    const Arrival& arrival = arrivals[static_cast<std::size_t>(i)];
    observed[arrival.revision].push_back(fmt::format("#{} {}", i + 1, arrival.text));
  }
  const auto is_of_that_revision = [&](const Arrival& arrival) { return arrival.revision == violation.revision; };
  const bool is_lost = violation.rule == Rule::watch_split_revision || violation.rule == Rule::watch_missed_event ||
                       violation.rule == Rule::watch_missed_compacted_delete || violation.rule == Rule::watch_stalled;
  if (is_lost) {
    observed[violation.revision].push_back(log.key_text(violation.key) + " is missing");
  } else if (const auto late = std::ranges::find_if(arrivals.begin() + at, arrivals.end(), is_of_that_revision);
             observed[violation.revision].empty()) {
    observed[violation.revision].push_back(
        late == arrivals.end() ? "not received" : fmt::format("#{} {}", late - arrivals.begin() + 1, late->text));
  }
}

}  // namespace

RevisionView view_of(const Log& log, const Violation& violation) {
  std::map<Revision, std::vector<std::string>> observed;
  RevisionView view{.forks_the_log = forks_the_log(violation.rule)};
  if (violation.watch != none) {
    view.observer = log.watch_text(violation.watch, violation.culprit) + " received";
    add_arrivals(observed, log, violation);
  } else {
    view.observer = "The reply " + log.place(violation.culprit) + " shows";
    observed[violation.revision].push_back(violation.observed);
    if (violation.other != none && log.all.requests[violation.other].made_revision)
      observed[log.all.requests[violation.other].header];
    if (violation.rule == Rule::revision_went_back || violation.rule == Rule::stale_read)
      observed[log.floors[violation.culprit]].emplace_back("(shown by an earlier reply)");
  }
  for (Revision near = violation.revision - 2; near <= std::min(violation.revision + 2, log.newest); ++near)
    observed[near];
  for (const auto& [revision, texts] : observed) {
    if (revision > first_revision || !texts.empty())
      view.rows.push_back({revision, logged_at(log, revision), join(texts, ", "), revision == violation.revision});
  }
  return view;
}

}  // namespace faultline::mvcc
