#include "leaders.hpp"

#include <faultline/system_event.hpp>

#include <algorithm>
#include <map>
#include <utility>

#include "history/base/parse_number.hpp"
#include "value_parts.hpp"

namespace faultline {
namespace {

std::string leader_name(const Value& name) { return name.is_null() ? "" : bare_text(name); }

// JSON encoders of protocol buffers write 64-bit integers as text.
std::optional<std::int64_t> term_in(const Value& value) {
  if (value.is_integer()) return value.as_integer();
  return value.is_string() ? parse_number<std::int64_t>(value.as_text()) : std::nullopt;
}

// Reads only the fields that it needs, since a long run has very many samples.
std::vector<RoleSample> samples_noted_as(const History& history, std::string_view function) {
  std::vector<RoleSample> samples;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] != function) continue;
    const Value& fields = history.value(note);
    const Value& nodes = fields.get("nodes");
    const bool lists_node = nodes.is_list() && !nodes.as_list().empty();
    const Value& sampled = fields.get("time");
    samples.push_back({.node = leader_name(lists_node ? nodes.as_list().front() : fields.get("name")),
                       .leads = fields.get("role") == Value("leader"),
                       .term = term_in(fields.get("term")),
                       .note = note,
                       .time = sampled.is_integer() ? Instant(Duration(sampled.as_integer())) : history.time(note)});
  }
  std::ranges::stable_sort(samples, {}, &RoleSample::time);
  return samples;
}

void begin_leadership(std::vector<Leadership>& list, Leadership next) {
  if (!list.empty() && list.back().to == no_time) list.back().to = next.from;
  list.push_back(std::move(next));
}

std::vector<Leadership> leaderships_in(const std::vector<RoleSample>& samples) {
  std::vector<Leadership> list;
  std::map<std::string, bool> has_claimed;
  for (const RoleSample& sample : samples) {
    const bool is_new_claim = !std::exchange(has_claimed[sample.node], sample.leads);
    Leadership* const last = list.empty() ? nullptr : &list.back();
    const bool is_of_last = last != nullptr && last->node == sample.node;
    if (!sample.leads) {
      if (is_of_last && last->to == no_time) last->to = sample.time;
      continue;
    }
    // A deposed leader that is cut off keeps claiming to lead.
    const bool has_terms = last != nullptr && last->term && sample.term;
    if (has_terms ? *sample.term < *last->term : !is_new_claim && !is_of_last) continue;
    if (is_of_last && (!has_terms || sample.term == last->term)) {
      last->to = no_time;
    } else if (is_new_claim || sample.term != last->term) {
      begin_leadership(list, {sample.node, sample.term, sample.note, sample.time});
    }
  }
  return list;
}

std::vector<Leadership> leaderships_in_answers(const History& history) {
  std::vector<Leadership> list;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (history.process(event) == nemesis_process || history.type(event) == EventType::invoke) continue;
    const Value& extra = history.extra(event);
    if (extra.is_null()) continue;
    const auto term = term_in(extra.get("raft_term"));
    const Value& leader = extra.get("leader");
    if (!term && leader.is_null()) continue;
    const auto last_term = list.empty() ? std::nullopt : list.back().term;
    // An answer of an earlier term comes from a node that is behind.
    if (last_term && (!term || *term < *last_term)) continue;
    const std::string node = leader_name(leader);
    const bool is_new = list.empty() || (term ? last_term && *term > *last_term : node != list.back().node);
    if (is_new) begin_leadership(list, {node, term, event, history.time(event)});
    if (list.back().node.empty()) list.back().node = node;
    list.back().term = term;
  }
  return list;
}

// A probe sees a new leader late. A success in its term shows that it was elected by then.
void date_by_answers(std::vector<Leadership>& list, const History& history) {
  std::size_t next = 1;
  for (EventIndex event = 0; event < history.size(); ++event) {
    if (history.process(event) == nemesis_process || history.type(event) != EventType::ok) continue;
    const Instant time = history.time(event);
    while (next < list.size() && list[next].from <= time) ++next;
    if (next == list.size()) return;
    Leadership &former = list[next - 1], &leader = list[next];
    const bool is_of_new_term =
        leader.term > former.term && leader.term == term_in(history.extra(event).get("raft_term"));
    if (!is_of_new_term || time <= former.from) continue;
    leader.seen = event;
    leader.from = time;
    former.to = std::min(former.to, time);
  }
}

}  // namespace

std::vector<RoleSample> role_samples(const History& history) {
  auto probed = samples_noted_as(history, to_note({.kind = SystemEvent::Kind::status}).f);
  return probed.empty() ? samples_noted_as(history, "member") : probed;
}

std::vector<Leadership> sampled_leaderships(const History& history) {
  auto probed = leaderships_in(samples_noted_as(history, to_note({.kind = SystemEvent::Kind::status}).f));
  return probed.empty() ? leaderships_in(samples_noted_as(history, "member")) : probed;
}

std::vector<Leadership> leaderships(const History& history) {
  auto sampled = sampled_leaderships(history);
  if (sampled.empty()) return leaderships_in_answers(history);
  date_by_answers(sampled, history);
  return sampled;
}

std::map<std::pair<std::string, std::int64_t>, Instant> first_sightings(const History& history) {
  std::map<std::pair<std::string, std::int64_t>, Instant> times;
  for (const Leadership& leader : leaderships(history)) {
    if (leader.term) times.try_emplace({leader.node, *leader.term}, leader.from);
  }
  return times;
}

std::string leader_at(std::span<const Leadership> leaderships, Instant time) {
  const auto later = std::ranges::upper_bound(leaderships, time, {}, &Leadership::from);
  if (later == leaderships.begin() || time == no_time) return {};
  const Leadership& latest = *std::prev(later);
  return latest.to == no_time || time <= latest.to ? latest.node : std::string();
}

}  // namespace faultline
