#include "faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <utility>

#include <faultline/time.hpp>

#include "history/base/long_durations.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/faults/leaders.hpp"
#include "history/value_parts.hpp"
#include "words.hpp"

namespace faultline::reports {

namespace {

// "n1 | n2 n3" when the nodes fall apart into groups, else empty.
std::string groups_text(const FaultRecord& fault) {
  std::set<std::string> left = fault.cluster;
  std::vector<std::vector<std::string>> groups;
  while (!left.empty()) {
    std::vector<std::string> group{*left.begin()};
    left.erase(left.begin());
    for (std::size_t i = 0; i < group.size(); ++i) {
      for (auto other = left.begin(); other != left.end();) {
        if (fault.connects(group[i], *other)) {
          group.push_back(*other);
          other = left.erase(other);
        } else {
          ++other;
        }
      }
    }
    std::sort(group.begin(), group.end());
    groups.push_back(std::move(group));
  }
  if (groups.size() < 2) return {};
  std::stable_sort(groups.begin(), groups.end(), [](const auto& a, const auto& b) { return a.size() < b.size(); });
  std::string text;
  for (const auto& group : groups) {
    if (!text.empty()) text += " |";
    for (const std::string& node : group) text += (text.empty() ? "" : " ") + outside(node, 40);
  }
  return text;
}

constexpr std::size_t most_links_named = 5;

struct CutLink {
  std::string from, to;
  bool is_one_way = false;

  [[nodiscard]] std::string text() const { return from + (is_one_way ? "→" : "–") + to; }
};

std::vector<CutLink> cut_links(const FaultRecord& partition) {
  std::vector<CutLink> links;
  for (const auto& [receiver, senders] : partition.grudge) {
    for (const std::string& sender : senders) {
      const bool is_mutual = partition.grudge.contains(sender) && partition.grudge.at(sender).contains(receiver);
      if (!is_mutual) links.push_back({outside(sender, 40), outside(receiver, 40), true});
      if (is_mutual && receiver < sender) links.push_back({outside(receiver, 40), outside(sender, 40)});
    }
  }
  return links;
}

// "n1–n3, n2→n4", or "6 links"
std::string links_text(const std::vector<CutLink>& links) {
  if (links.size() > most_links_named) return counted(links.size(), "link");
  std::string text;
  for (const CutLink& link : links) text += (text.empty() ? "" : ", ") + link.text();
  return text;
}

std::string links_in_words(const std::vector<CutLink>& links) {
  if (links.empty()) return "some links were cut";
  if (links.size() > 1) return (links.size() > most_links_named ? "" : "the links ") + links_text(links) + " were cut";
  const CutLink& link = links.front();
  return link.is_one_way ? fmt::format("the link from {} to {} was cut one way", link.from, link.to)
                         : fmt::format("the link between {} and {} was cut", link.from, link.to);
}

// "delay 4s, loss 0.2"
std::string packet_effects(const Value& parameters) {
  std::string text;
  for (const char* name : {"delay", "jitter", "loss", "duplicate", "reorder", "corrupt", "rate"}) {
    if (const Value& amount = parameters.get(name); !amount.is_null())
      text += fmt::format("{}{} {}", text.empty() ? "" : ", ", name, outside(bare_text(amount), 12));
  }
  return text;
}

std::string clock_change(const FaultRecord& fault) {
  const Value &by = fault.parameter("by"), &rate = fault.parameter("rate");
  if (fault.parameter("change") == Value("freeze")) return "frozen";
  if (!by.is_string()) return rate.is_null() ? "" : "×" + show(rate, 8);
  const auto step = parse_clock_step(by.as_text());
  if (!step) return {};
  const std::string size = long_duration_text(std::chrono::abs(*step));
  if (fault.parameter("change") == Value("strobe")) return "±" + size;
  return (*step < Duration() ? "-" : "+") + size;
}

std::string fault_amount(const FaultRecord& fault) {
  if (fault.kind == FaultKind::action) return fault.parameter("interrupt").is_null() ? "" : "killed";
  if (fault.kind == FaultKind::load) return show_key(fault.parameter("pattern"), 12);
  if (fault.kind == FaultKind::packet) return packet_effects(fault.resolved.get("parameters"));
  if (fault.kind == FaultKind::clock) return clock_change(fault);
  const std::int64_t pages = fault.count("rolled_back_pages");
  return pages > 0 ? counted(static_cast<std::uint64_t>(pages), "page") + " lost" : "";
}

std::string fault_target(const FaultRecord& fault) {
  if (fault.kind == FaultKind::mark) return show_key(fault.asked, 80);
  std::string text = cut_of(fault) == Cut::some_links ? links_text(cut_links(fault)) : groups_text(fault);
  if (fault.grudge.empty()) {
    for (const auto& [node, role] : fault.victims) text += (text.empty() ? "" : " ") + outside(node, 40);
  }
  const Value& shape = fault.parameter("shape");
  return cut(text.empty() && shape.is_string() ? "(" + outside(shape.as_text(), 40) + ")" : text, 80);
}

void add_change_of_version(FaultBand& band, const FaultRecord& fault) {
  for (const Value& change : {fault.stop.done.get("change"), fault.start.done.get("change")}) {
    if (!change.is_map()) continue;
    band.is_downgrade = change.get("downgrade") == Value(true);
    band.versions = fmt::format("from {} to {}", outside(bare_text(change.get("from")), 40),
                                outside(bare_text(change.get("to")), 40));
  }
  for (const auto& [node, program] : entries_in(fault.stop.done.get("upgraded")))
    band.changed_later.insert(bare_text(node));
}

FaultBand band_of(const FaultRecord& fault) {
  const Value &links = fault.parameter("links"), &action = fault.parameter("name");
  FaultBand band{.kind = fault.kind,
                 .kind_name = outside(fault.kind_name, 40),
                 .target = fault_target(fault),
                 .from = fault.start.invoked,
                 .to = fault.stop.invoked,
                 .applied = fault.start.is_complete() ? fault.start.completed : fault.start.invoked,
                 .hits_leader = fault.found_leader(),
                 .cuts_power = fault.cuts_power(),
                 .is_idle = fault.never_fired(),
                 .amount = fault_amount(fault),
                 .is_inbound = links.is_list() && !links.as_list().empty()};
  for (const auto& [node, role] : fault.victims) band.affected.insert(node);
  if (fault.kind == FaultKind::action && action.is_string()) band.action = outside(action.as_text(), 40);
  for (const Value& undone : {fault.start.done.get("undone"), fault.stop.done.get("undone")}) {
    if (undone.is_string()) band.undone = outside(undone.as_text(), 400);
  }
  if (fault.kind == FaultKind::upgrade) add_change_of_version(band, fault);
  band.cut = cut_of(fault);
  // A node is cut off only from others that are not.
  if (band.cut == Cut::some_links || band.affected == fault.cluster) band.links = links_in_words(cut_links(fault));
  band.was_unread = fault.stop.done.get("unread").is_list() && fault.count("clock_reads") == 0;
  band.had_no_effect = fault.had_no_effect();
  band.upsets_timers = fault.kind == FaultKind::clock && upsets_timers(fault.resolved);
  band.holds_syncs = fault.kind == FaultKind::kill && !fault.parameter("hold").is_null();
  band.has_undone_entries = fault.count("undone_entries") > 0;
  band.undone_at = fault.stop.is_complete() ? fault.stop.completed : fault.stop.invoked;
  // Only the end of a crash point tells that it was reached.
  if (fault.kind == FaultKind::crash_point && band.to != none) band.applied = band.to;
  return band;
}

std::string ending_word(const FaultBand& band) {
  if (band.kind == FaultKind::pause) return "resume";
  if (band.kind == FaultKind::kill) return "restart";
  if (band.kind == FaultKind::membership) return "return of the members";
  if (band.kind == FaultKind::partition) return "heal";
  return "end of " + (band.action.empty() ? band.kind_name : band.action);
}

}  // namespace

Cut cut_of(const FaultRecord& partition) {
  if (groups_text(partition).empty()) return Cut::some_links;
  const auto hears = [&](const std::string& receiver, const std::string& sender) {
    return !partition.grudge.contains(receiver) || !partition.grudge.at(receiver).contains(sender);
  };
  bool receives = false, sends = false;
  for (const auto& [victim, role] : partition.victims) {
    for (const std::string& other : partition.cluster) {
      if (partition.victims.contains(other) && partition.connects(victim, other)) continue;
      receives |= hears(victim, other);
      sends |= hears(other, victim);
    }
  }
  if (receives) return sends ? Cut::some_links : Cut::outbound;
  return sends ? Cut::inbound : Cut::both_ways;
}

const char* cut_label(Cut cut) {
  return std::array{"links cut", "cut off", "cannot receive", "cannot send"}.at(static_cast<std::size_t>(cut));
}

std::set<std::string> restarted_for_clocks(const Value& report_of_healing) {
  std::set<std::string> nodes;
  for (const auto& [node, error] : entries_in(report_of_healing.get("clocks"))) {
    if (error.is_null()) nodes.insert(bare_text(node));
  }
  return nodes;
}

std::set<std::string> restarted_for_clocks(const History& history) {
  std::set<std::string> nodes;
  for (const EventIndex note : history.notes()) {
    if (history.functions()[history.function(note)] == "heal-all")
      nodes.merge(restarted_for_clocks(history.value(note).get("done")));
  }
  return nodes;
}

std::string node_names(const std::set<std::string>& nodes) {
  std::vector<std::string> names;
  for (const std::string& node : nodes) names.push_back(outside(node, 80));
  return cut(join_as_prose(names));
}

std::vector<FaultBand> fault_bands(const History& history) {
  std::vector<FaultBand> bands;
  for (const FaultRecord& fault : fault_records(history)) {
    if (fault.start.error.empty() || fault.works_while_starting()) bands.push_back(band_of(fault));
  }
  const std::vector<Leadership> leaders = bands.empty() ? std::vector<Leadership>() : sampled_leaderships(history);
  for (FaultBand& band : bands) band.hits_leader |= band.affected.contains(leader_at(leaders, history.time(band.from)));
  // One server leads nobody.
  std::set<std::string> nodes;
  for (OperationIndex o = 0;
       !bands.empty() && nodes.size() < 2 && o < std::min<std::size_t>(history.operation_count(), 1000); ++o) {
    if (std::string node = node_text(history, o); !node.empty()) nodes.insert(std::move(node));
  }
  for (FaultBand& band : bands) band.hits_leader &= nodes.size() > 1;
  return bands;
}

std::string fault_phase(const History& history, const std::vector<FaultBand>& bands, OperationIndex operation) {
  if (operation == none || operation >= history.operation_count()) return {};
  const Value& node = history.operation_extra(operation, "node");
  const std::string node_name = node.is_null() ? std::string() : bare_text(node);
  const EventIndex began = history.invoked(operation);
  const auto since = [&](EventIndex event) -> std::optional<Duration> {
    const Instant a = history.time(event);
    const Instant b = history.time(began);
    if (a == no_time || b == no_time || b < a) return std::nullopt;
    return elapsed(a.time_since_epoch().count(), b.time_since_epoch().count());
  };
  // Later bands replace earlier ones of the same rank; a rank is: still on and about this node, on, ended and about
  // this node. Within a rank, a skew comes last, since a finding names the skews that may explain it.
  std::string best;
  std::pair best_rank(0, false);
  for (const FaultBand& band : bands) {
    if (band.from > began) break;
    if (band.was_unread) continue;
    const bool here = band.affected.empty() || band.affected.contains(node_name);
    const bool on = band.to == none || band.to > began;
    const std::pair rank((on ? 2 : 0) + (here ? 1 : 0), band.kind != FaultKind::clock);
    if (rank.first == 0 || rank < best_rank) continue;
    best_rank = rank;
    const auto distance = since(on ? band.from : band.to);
    if (on) {
      best = (distance ? to_text(*distance) + " into " : "during ") + band.label();
    } else if (band.kind == FaultKind::mark || (band.cuts_power && !band.is_idle)) {
      const auto since_start = since(band.start());
      best = (since_start ? to_text(*since_start) + " after " : "after ") + band.start_in_words();
    } else {
      best = (distance ? to_text(*distance) + " after " : "after ") + ending_word(band) +
             (band.target.empty() ? "" : " of " + band.target);
    }
  }
  return best;
}

void FaultyTimes::add(const FaultBand& band) {
  if (!joined_.empty() && band.from <= joined_.back().second) {
    joined_.back().second = std::max(joined_.back().second, band.to);
  } else {
    joined_.emplace_back(band.from, band.to);
  }
}

bool FaultyTimes::cover(const History& history, OperationIndex o) const {
  const EventIndex began = history.invoked(o);
  const EventIndex ended = history.completed(o) == none ? began : history.completed(o);
  const auto after = std::upper_bound(joined_.begin(), joined_.end(), ended,
                                      [](EventIndex e, const Stretch& s) { return e < s.first; });
  return after != joined_.begin() && std::prev(after)->second >= began;
}

std::string FaultBand::label() const {
  if (kind == FaultKind::mark) return target;
  if (kind == FaultKind::clock && !amount.empty()) return "clock " + amount + " on " + target;
  const std::string nodes = target.empty() ? "" : (is_inbound ? " to " : " ") + target;
  return (kind == FaultKind::packet ? "packet fault" : name()) + nodes + (amount.empty() ? "" : ", " + amount);
}

std::string FaultBand::end_in_words() const {
  if (kind == FaultKind::mark) return "the end of “" + target + "”";
  if (kind == FaultKind::partition) return "the partition was healed";
  const bool is_stop = kind == FaultKind::kill || kind == FaultKind::pause;
  if (!is_stop || affected.empty())
    return fmt::format("the {} fault{} ended", name(), affected.empty() ? "" : " on " + node_names(affected));
  return node_names(affected) + (affected.size() > 1 ? " were " : " was ") +
         (kind == FaultKind::kill ? "restarted" : "resumed");
}

std::string FaultBand::start_in_words() const {
  if (kind != FaultKind::crash_point || is_idle || affected.empty()) return in_words();
  return fmt::format("{} was set to {} at a file call", node_names(affected), cuts_power ? "lose power" : "crash");
}

std::string FaultBand::in_words() const {
  if (kind == FaultKind::mark) return "“" + target + "”";
  if (kind == FaultKind::partition && !links.empty()) return links;
  if (kind_name == "gate") return "a test took control of the messages";
  const char* const role = hits_leader && affected.size() == 1 ? "the leader " : "";
  const std::string who = affected.empty() ? "a node" : role + node_names(affected);
  if (cut == Cut::inbound) return "the links to " + who + " were cut one way";
  if (cut == Cut::outbound) return "the links from " + who + " were cut one way";
  if (is_idle) return "a crash point was set on " + who + ", and never reached";
  if (cuts_power) return who + " lost power";
  if (kind == FaultKind::crash_point) return who + " crashed";
  if (kind == FaultKind::action)
    return who + " was asked to " + (action == "transfer" ? "transfer leadership" : action) +
           (amount.empty() ? "" : ", and killed");
  if (kind == FaultKind::load)
    return amount == "burst" ? who + " was sent a burst of writes" : "the clients were held back";
  const std::string packets = (is_inbound ? "packets to " : "packets of ") + who;
  if (kind == FaultKind::clog) return packets + " were held back";
  if (kind == FaultKind::packet) return "a fault began on " + packets + (amount.empty() ? "" : " (" + amount + ")");
  if (kind == FaultKind::clock)
    return "the clock of " + who + " was changed" + (amount.empty() ? "" : " (" + amount + ")");
  if (kind == FaultKind::upgrade && !versions.empty())
    return fmt::format("{} {} {} {}{}", who, affected.size() > 1 ? "were" : "was",
                       is_downgrade ? "downgraded" : "upgraded", versions,
                       changed_later.empty() ? "" : ", and later " + node_names(changed_later));
  constexpr std::pair<FaultKind, const char*> done_to[] = {
      {FaultKind::partition, "cut off"},   {FaultKind::kill, "killed"},      {FaultKind::pause, "paused"},
      {FaultKind::restart, "restarted"},   {FaultKind::upgrade, "upgraded"}, {FaultKind::wipe, "wiped"},
      {FaultKind::pressure, "slowed down"}};
  for (const auto& [its, done] : done_to) {
    if (its == kind) return who + (affected.size() > 1 ? " were " : " was ") + done;
  }
  constexpr std::pair<FaultKind, const char*> about[] = {
      {FaultKind::swizzle_clog, "links were held back, node by node"},
      {FaultKind::io_error, "file system calls on {} began to fail"},
      {FaultKind::fsync_error, "a sync of {} was made to fail"},
      {FaultKind::enospc, "the disk of {} filled up"},
      {FaultKind::slow_disk, "the disk of {} was slowed down"},
      {FaultKind::bit_flip, "bits flipped on the disk of {}"},
      {FaultKind::truncate, "a file of {} was cut short"},
      {FaultKind::membership, "the members of the cluster changed"}};
  for (const auto& [its, words] : about) {
    if (its == kind) return fmt::format(fmt::runtime(words), who);
  }
  return (kind_name == "fault" ? "a fault" : "the fault “" + kind_name + "”") + " began" +
         (affected.empty() ? "" : " on " + who);
}

}  // namespace faultline::reports
