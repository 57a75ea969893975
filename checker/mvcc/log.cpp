#include "log.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/read/mapping/layout.hpp"

namespace faultline::mvcc {
namespace {

std::string node_of(const History& history, OperationIndex operation) {
  const Value& node = history.operation_extra(operation, "node");
  return node.is_string() ? escape_controls(clip(node.as_text(), 40)) : "";
}

}  // namespace

Log::Log(const Operations& operations_of_history, Scope its_scope, std::span<const OperationIndex> chosen)
    : all(operations_of_history),
      history(*all.history),
      scope(its_scope),
      operations(chosen),
      includes(all.requests.size()),
      floors(all.requests.size()),
      chains(all.keys.size()),
      placed(all.requests.size()),
      is_threatened(all.keys.size(), scope.is_partial) {
  for (const OperationIndex o : operations) {
    includes[o] = true;
    if (const Request& request = all.requests[o];
        request.kind == Request::Kind::compact && request.outcome != Outcome::fail)
      compactions.emplace(request.compact_at, history.invoked(o));
  }
  for (const NotedCompaction& noted : all.noted_compactions) compactions.emplace(noted.revision, noted.invoked);
}

void Log::close() {
  std::vector<Span> spans{{first_revision, first_revision}};
  for (const Entry& entry : entries) {
    if (entry.owner == none) continue;
    const Request& owner = all.requests[entry.owner];
    if (!owner.is_ok() && has_step(all.branch(owner, entry.took_else), RequestStep::Kind::remove)) continue;
    spans.back().last + 1 == entry.revision ? void(++spans.back().last)
                                            : spans.push_back({entry.revision, entry.revision});
  }
  spans.insert(spans.end(), witnessed.begin(), witnessed.end());
  std::ranges::sort(spans, {}, &Span::first);
  for (const Span& span : spans) {
    if (complete.empty() || span.first > complete.back().last + 1) complete.push_back(span);
    complete.back().last = std::max(complete.back().last, span.last);
  }
}

Revision Log::last_blank(Revision until) const {
  const auto after = std::ranges::upper_bound(complete, until, {}, &Span::first);
  if (after == complete.begin()) return first_revision;
  const Span& span = *std::prev(after);
  return until > span.last ? until : std::max(span.first - 1, first_revision);
}

Revision Log::last_full_read(Revision until) const {
  const auto after = std::ranges::upper_bound(full_reads, until);
  return after == full_reads.begin() ? first_revision : *std::prev(after);
}

KeyState Log::state_after(const Change* last, KeyId key, Revision at) const {
  KeyState state{.last = last};
  Revision known_until = first_revision;
  if (last != nullptr && last->gone_by <= at) {
    known_until = last->gone_by;
  } else if (last != nullptr) {
    known_until = std::max(last->revision, last->seen_until);
    if (!last->is_delete()) state.put = last;
  }
  const bool may_change = is_threatened[key] || (state.put != nullptr && all.writes[state.put->write].lease != 0);
  const Revision blank = may_change ? last_blank(at) : first_revision;
  state.is_certain = blank <= known_until || blank <= last_full_read(at);
  return state;
}

KeyState Log::state_at(KeyId key, Revision at) const {
  const std::vector<ChangeId>& chain = chains[key];
  const auto after = std::ranges::upper_bound(chain, at, {}, [this](ChangeId id) { return changes[id].revision; });
  return state_after(after == chain.begin() ? nullptr : &changes[*std::prev(after)], key, at);
}

std::optional<bool> Log::conditions_hold(const Request& request, Revision at) const {
  std::optional<bool> hold = true;
  for (const Condition& condition : all.conditions_of(request)) {
    const KeyState state = state_at(condition.key, at);
    const std::int64_t actual = state.put == nullptr      ? 0
                                : condition.is_on_version ? state.put->version
                                                          : state.put->revision;
    if (!state.is_certain || (state.put != nullptr && actual == 0)) {
      hold.reset();
    } else if (actual != condition.number) {
      return false;
    }
  }
  return hold;
}

std::span<const Change> Log::changes_between(Revision first, Revision last) const {
  const auto begin = std::ranges::lower_bound(changes, first, {}, &Change::revision);
  return {begin, std::ranges::upper_bound(begin, changes.end(), last, {}, &Change::revision)};
}

KeyId Log::spared_key(std::span<const RequestStep> branch, const Entry& entry) const {
  for (const RequestStep& step : branch) {
    for (KeyId key = step.keys.begin; step.kind == RequestStep::Kind::remove && key < step.keys.end; ++key) {
      if (std::ranges::binary_search(changes_of(entry), key, {}, &Change::key)) continue;
      if (const KeyState state = state_at(key, entry.revision - 1); state.is_certain && state.put != nullptr)
        return key;
    }
  }
  return none;
}

bool Log::was_compaction_requested(Revision least, EventIndex before) const {
  return std::any_of(compactions.lower_bound(least), compactions.end(),
                     [before](const auto& compaction) { return compaction.second < before; });
}

OperationIndex Log::first_to_show(Revision revision) const {
  return history.operation_of(static_cast<EventIndex>(std::ranges::lower_bound(shown_by, revision) - shown_by.begin()));
}

std::string Log::key_text(KeyId key) const { return escape_controls(clip(all.keys[key], 80)); }

std::string Log::write_text(WriteId write) const {
  return key_text(all.writes[write].key) + " = " + clip(all.writes[write].value.to_string(), 40);
}

std::string Log::change_text(const Change& change) const {
  return change.is_delete() ? "the delete of " + key_text(change.key) : "the put of " + write_text(change.write);
}

std::string Log::place(OperationIndex operation) const {
  const bool is_answered = !all.requests[operation].is_indeterminate();
  const EventIndex event = is_answered ? history.completed(operation) : history.invoked(operation);
  const std::uint32_t line = history.line(event);
  if (const Value& source = history.extra(event).get(mapped::source_in_report); line == 0 && source.is_string())
    return fmt::format("({})", escape_controls(source.as_text()));
  const std::string node = node_of(history, operation);
  return fmt::format("({} {}{}{})", line != 0 ? "line" : "event", line != 0 ? line : event, node.empty() ? "" : ", ",
                     node);
}

std::string Log::watch_text(WatchId watch, OperationIndex poll) const {
  const std::string node = node_of(history, poll);
  return fmt::format("Watch {}{}{}", all.watches[watch].name, node.empty() ? "" : " on ", node);
}

bool analyse(Log& log, const std::function<bool()>& stop, bool searches) {
  check_real_time(log);
  build_log(log);
  if (!log.violations.empty() && forks_the_log(log.violations.begin()->first)) {
    log.violations.erase(std::next(log.violations.begin()), log.violations.end());
    return true;
  }
  if (stop()) return false;
  check_watches(log);
  log.close();
  // After one wrong state, the others follow from it.
  for (const auto pass : {check_reads, check_changes, check_leases, match_causes}) {
    if (stop()) return false;
    const std::size_t before = log.violations.size();
    pass(log);
    if (log.violations.size() > before) break;
  }
  if (!searches || log.scope.is_partial || !log.violations.empty() || !log.undecided.empty()) return true;
  assign_causes(log, stop);
  return log.undecided.empty() || !stop();
}

}  // namespace faultline::mvcc
