#include "faults.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <functional>
#include <string_view>
#include <utility>

#include <faultline/time.hpp>

#include "words.hpp"

namespace faultline::reports {

namespace {

using Drops = std::map<std::string, std::set<std::string>>;

std::string name_of(const Value& value) {
  return value.is_string() || value.is_keyword() ? std::string(value.as_text()) : value.to_string();
}

// The map that describes the fault, wherever the note carries it.
const Value& description(const Value& value) {
  const Value& inner = value.get("fault");
  return inner.is_map() ? inner : value;
}

std::vector<std::string> named_nodes(const Value& fault) {
  std::vector<std::string> names;
  const Value& nodes = fault.get("nodes");
  if (!nodes.is_list()) return names;
  for (const Value& node : nodes.as_list()) names.push_back(name_of(node));
  return names;
}

Drops named_drops(const Value& fault) {
  Drops drops;
  const Value& grudge = fault.get("grudge");
  if (!grudge.is_map()) return drops;
  for (const auto& [node, dropped] : grudge.as_map()) {
    if (!dropped.is_list()) continue;
    for (const Value& other : dropped.as_list()) drops[name_of(node)].insert(name_of(other));
  }
  return drops;
}

std::set<std::string> everyone(const Drops& drops) {
  std::set<std::string> all;
  for (const auto& [node, dropped] : drops) {
    all.insert(node);
    all.insert(dropped.begin(), dropped.end());
  }
  return all;
}

bool hear_each_other(const Drops& drops, const std::string& a, const std::string& b) {
  const auto refuses = [&](const std::string& x, const std::string& y) {
    const auto found = drops.find(x);
    return found != drops.end() && found->second.contains(y);
  };
  return !refuses(a, b) && !refuses(b, a);
}

// Nodes that no longer reach a majority; if there are none, all that were cut from somebody.
std::set<std::string> cut_off(const Drops& drops) {
  const std::set<std::string> all = everyone(drops);
  std::set<std::string> minority;
  for (const std::string& node : all) {
    const auto reached = std::count_if(all.begin(), all.end(),
                                       [&](const std::string& other) { return hear_each_other(drops, node, other); });
    if (static_cast<std::size_t>(reached) * 2 <= all.size()) minority.insert(node);
  }
  return minority.empty() ? all : minority;
}

// "n1 | n2 n3" when the nodes fall apart into groups, else empty.
std::string groups_text(const Drops& drops) {
  std::set<std::string> left = everyone(drops);
  std::vector<std::vector<std::string>> groups;
  while (!left.empty()) {
    std::vector<std::string> group{*left.begin()};
    left.erase(left.begin());
    for (std::size_t i = 0; i < group.size(); ++i) {
      for (auto other = left.begin(); other != left.end();) {
        if (hear_each_other(drops, group[i], *other)) {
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

// "delay 4s, loss 0.2"
std::string packet_effects(const Value& parameters) {
  std::string text;
  for (const char* name : {"delay", "jitter", "loss", "duplicate", "reorder", "corrupt", "rate"}) {
    if (const Value& amount = parameters.get(name); !amount.is_null())
      text += fmt::format("{}{} {}", text.empty() ? "" : ", ", name, outside(name_of(amount), 12));
  }
  return text;
}

// A fault on single links is about the nodes that receive their packets.
std::vector<std::string> receivers_of(const Value& links) {
  std::vector<std::string> names;
  for (const Value& link : links.is_list() ? links.as_list() : std::span<const Value>()) {
    if (link.is_pair()) names.push_back(name_of(link.as_list()[1]));
  }
  return names;
}

// What it really did, as far as this note tells.
void measure(FaultBand& band, const Value& fault) {
  const Value &parameters = fault.get("parameters"), &pages = fault.get("done").get("rolled_back_pages");
  if (pages.is_integer() && pages.as_integer() > 0)
    band.amount = counted(static_cast<std::uint64_t>(pages.as_integer()), "page") + " lost";
  if (band.kind == "action" && parameters.get("name").is_string()) {
    band.action = outside(parameters.get("name").as_text(), 40);
    if (!parameters.get("interrupt").is_null()) band.amount = "killed";
  }
  if (band.kind == "load") band.amount = show_key(parameters.get("pattern"), 12);
  if (band.kind == "packet") band.amount = packet_effects(parameters);
  if (band.kind != "clock") return;
  if (const Value& by = parameters.get("by"); by.is_string()) {
    const bool is_back = by.as_text().starts_with('-');
    const auto far = parse_duration(by.as_text().substr(is_back ? 1 : 0));
    if (far)
      band.amount = (parameters.get("change") == Value("strobe") ? "±" : is_back ? "-" : "+") + to_text(far.value());
  } else if (!parameters.get("rate").is_null()) {
    band.amount = "×" + show(parameters.get("rate"), 8);
  }
}

// Only the end of a crash point tells whether it was reached.
void measure_end(FaultBand& band, const Value& fault) {
  if (band.kind != "crash_point") return;
  measure(band, fault);
  const Value &done = fault.get("done"), &crashed = done.get("crashed");
  band.is_idle = done.is_map() &&
                 (crashed.is_null() || crashed == Value(0) || crashed == Value::map({}) || crashed == Value::list({}));
}

void describe(FaultBand& band, const Value& value) {
  const Value& fault = description(value);
  const Drops drops = named_drops(fault);
  const std::vector<std::string> receivers = receivers_of(fault.get("parameters").get("links"));
  const std::vector<std::string> nodes = receivers.empty() ? named_nodes(fault) : receivers;
  band.is_inbound |= !receivers.empty();
  if (!drops.empty()) {
    band.affected = cut_off(drops);
    band.target = groups_text(drops);
  }
  if (!nodes.empty() && drops.empty()) {
    band.affected = std::set<std::string>(nodes.begin(), nodes.end());
    band.target.clear();
    for (const std::string& node : band.affected) band.target += (band.target.empty() ? "" : " ") + outside(node, 40);
  }
  const Value& shape = fault.get("parameters").get("shape");
  if (band.target.empty() && shape.is_string()) band.target = "(" + outside(shape.as_text(), 40) + ")";
  band.target = cut(band.target, 80);
  const Value& disk = fault.get("parameters").get("disk");
  band.cuts_power |= disk.is_string() && disk != Value("keep");
  const Value& selector = shape.is_null() ? fault.get("parameters").get("target") : shape;
  band.hits_leader |= selector == Value("primaries") || selector == Value("leader");
  band.hits_leader &= fault.get("parameters").get("fallback").is_null();  // none was found, and another node was hit
  measure(band, fault);
}

// A description without what was counted under it.
Value without_counts(const Value& fault) {
  if (!fault.is_map()) return fault;
  std::vector<Value::Entry> entries(fault.as_map().begin(), fault.as_map().end());
  std::erase_if(entries, [](const Value::Entry& entry) { return entry.first == Value("done"); });
  return Value::map(std::move(entries));
}

// A stop names its fault by the number of the decision, or repeats what the start asked for or hit. One that names none
// ends every fault of its kind.
struct OpenBand {
  std::size_t band;
  Value decision, asked, hit;

  [[nodiscard]] bool is_named_by(const Value& its_decision, const Value& fault) const {
    return !decision.is_null() && !its_decision.is_null() ? decision == its_decision : fault == asked || fault == hit;
  }
};

class BandReader {
 public:
  explicit BandReader(const History& history) : history_(history) {}

  std::vector<FaultBand> read() {
    for (const EventIndex note : history_.notes()) {
      const std::string_view f = history_.functions()[history_.function(note)];
      if (completes_a_decision(note, f)) continue;
      if (f.starts_with("start-") || f == "start") {
        start(note, f == "start" ? "fault" : f.substr(6));
      } else if (f.starts_with("stop-") || f == "stop") {
        stop(note, f == "stop" ? "fault" : f.substr(5));
      } else if (f == "mark") {
        mark(note);
      } else if (f == "heal-all") {
        heal_all(note);
      }
    }
    return std::move(bands_);
  }

 private:
  // The operations of a schedule's decisions may overlap, so their completions find the band by the decision.
  bool completes_a_decision(EventIndex note, std::string_view f) {
    const auto invoked = invoked_decisions_.find(history_.extra(note).get("decision"));
    if (invoked == invoked_decisions_.end() || history_.type(note) == EventType::invoke) return false;
    const Value& described = description(history_.value(note));
    FaultBand& band = bands_[invoked->second];
    if (!f.starts_with("start-")) {
      measure_end(band, described);
      return true;
    }
    describe(band, described);
    band.applied = note;
    std::vector<OpenBand>& open = open_[std::string(f.substr(6))];
    const auto its = std::ranges::find(open, invoked->second, &OpenBand::band);
    if (its != open.end() && names_target(described)) its->hit = without_counts(described);
    return true;
  }

  void mark(EventIndex note) {
    if (history_.value(note) != Value("end")) {
      marks_.push_back(bands_.size());
      bands_.push_back({.kind = "mark", .target = show_key(history_.value(note), 80), .from = note, .to = note});
    } else if (!marks_.empty()) {
      bands_[marks_.back()].to = note;
      marks_.pop_back();
    }
  }

  void start(EventIndex note, std::string_view kind_name) {
    const std::string kind(kind_name);
    const Value& described = description(history_.value(note));
    const Value fault = without_counts(described);
    std::vector<OpenBand>& open = open_[kind];
    // The second note of a pair tells what was really done. Where neither is an invocation, a note about other nodes is
    // another fault.
    const bool completes =
        !open.empty() && history_.type(note) != EventType::invoke && unanswered_.contains(kind) &&
        (history_.type(bands_[open.back().band].from) == EventType::invoke || fault.get("kind").is_null() ||
         fault == open.back().asked || !names_target(open.back().asked));
    if (completes) {
      FaultBand& band = bands_[open.back().band];
      describe(band, described);
      band.applied = note;
      if (names_target(fault)) open.back().hit = fault;
      unanswered_.erase(kind);
      return;
    }
    FaultBand band{.kind = outside(kind, 40), .from = note, .applied = note};
    describe(band, described);
    const Value& decision = history_.extra(note).get("decision");
    if (history_.type(note) == EventType::invoke && !decision.is_null()) invoked_decisions_[decision] = bands_.size();
    open.push_back({bands_.size(), decision, fault, fault});
    bands_.push_back(std::move(band));
    unanswered_.insert(kind);
    unanswered_stops_.erase(kind);
  }

  void stop(EventIndex note, std::string_view kind_name) {
    const std::string kind(kind_name);
    unanswered_.erase(kind);
    const Value& described = description(history_.value(note));
    std::vector<OpenBand>& open = open_[kind];
    const auto named = std::ranges::find_if(open, [&, fault = without_counts(described)](const OpenBand& one) {
      return one.is_named_by(history_.extra(note).get("decision"), fault);
    });
    // The completion of a stop must not end a second fault of the same kind.
    if (const auto before = unanswered_stops_.extract(kind);
        before && history_.type(note) != EventType::invoke &&
        (named == open.end() || before.mapped() == EventType::invoke)) {
      if (kind == "crash_point" && last_closed_ < bands_.size()) measure_end(bands_[last_closed_], described);
      return;
    }
    if (named == open.end()) {
      close_all(open, note);
    } else {
      close(*named, note);
      open.erase(named);
    }
    unanswered_stops_[kind] = history_.type(note);
  }

  // Its completion lists what was still on, with the counts.
  void heal_all(EventIndex note) {
    for (auto& [kind, open] : open_) {
      healed_.insert(healed_.end(), open.begin(), open.end());
      close_all(open, note);
    }
    unanswered_.clear();
    unanswered_stops_.clear();
    if (history_.type(note) == EventType::invoke) return;
    const Value& stopped = history_.value(note).get("stopped");
    for (const Value& fault : stopped.is_list() ? stopped.as_list() : std::span<const Value>()) {
      const auto its = std::ranges::find(healed_, without_counts(fault), &OpenBand::hit);
      if (its == healed_.end()) continue;
      measure_end(bands_[its->band], fault);
      healed_.erase(its);
    }
    healed_.clear();
  }

  void close(const OpenBand& open, EventIndex note) {
    FaultBand& band = bands_[last_closed_ = open.band];
    band.to = note;
    if (band.kind == "crash_point") band.applied = note;
  }

  void close_all(std::vector<OpenBand>& open, EventIndex note) {
    for (const OpenBand& one : open) close(one, note);
    open.clear();
  }

  static bool names_target(const Value& fault) {
    return !fault.get("nodes").is_null() || !fault.get("grudge").is_null();
  }

  const History& history_;
  std::vector<FaultBand> bands_;
  std::size_t last_closed_ = SIZE_MAX;
  std::vector<std::size_t> marks_;  // that have not ended
  std::map<std::string, std::vector<OpenBand>> open_;
  std::map<Value, std::size_t> invoked_decisions_;     // their bands
  std::vector<OpenBand> healed_;                       // by a heal-all that has not completed
  std::set<std::string> unanswered_;                   // kinds whose last start may still be completed
  std::map<std::string, EventType> unanswered_stops_;  // likewise for stops, with the type of that note
};

std::string ending_word(std::string_view kind) {
  if (kind == "pause") return "resume";
  if (kind == "kill") return "restart";
  if (kind == "membership") return "return of the members";
  return kind == "partition" ? "heal" : "end of " + std::string(kind);
}

}  // namespace

std::vector<FaultBand> fault_bands(const History& history) {
  std::vector<FaultBand> bands = BandReader(history).read();
  // One server leads nobody.
  std::set<std::string> nodes;
  for (OperationIndex o = 0;
       !bands.empty() && nodes.size() < 2 && o < std::min<std::size_t>(history.operation_count(), 1000); ++o) {
    if (std::string node = node_text(history, o); !node.empty()) nodes.insert(std::move(node));
  }
  for (FaultBand& band : bands) band.hits_leader &= nodes.size() > 1;
  return bands;
}

bool overlaps(const History& history, const FaultBand& band, OperationIndex operation) {
  const EventIndex began = history.invoked(operation);
  const EventIndex ended = history.completed(operation) == none ? began : history.completed(operation);
  return ended >= band.from && began <= band.to;  // none is the largest index
}

std::string fault_phase(const History& history, const std::vector<FaultBand>& bands, OperationIndex operation) {
  if (operation == none || operation >= history.operation_count()) return {};
  const Value& node = history.operation_extra(operation, "node");
  const std::string node_name = node.is_null() ? std::string() : name_of(node);
  const EventIndex began = history.invoked(operation);
  const auto since = [&](EventIndex event) -> std::optional<Duration> {
    const Instant a = history.time(event);
    const Instant b = history.time(began);
    if (a == no_time || b == no_time || b < a) return std::nullopt;
    return elapsed(a.time_since_epoch().count(), b.time_since_epoch().count());
  };
  // Later bands replace earlier ones of the same rank; a rank is: still on and about this node, on, ended and about
  // this node.
  std::string best;
  int best_rank = 0;
  for (const FaultBand& band : bands) {
    if (band.from > began) break;
    const bool here = band.affected.empty() || band.affected.contains(node_name);
    const bool on = band.to == none || band.to > began;
    const int rank = on ? (here ? 3 : 2) : here ? 1 : 0;
    if (rank == 0 || rank < best_rank) continue;
    best_rank = rank;
    const auto distance = since(on ? band.from : band.to);
    if (on) {
      best = (distance ? to_text(*distance) + " into " : "during ") + band.label();
    } else if (band.kind == "mark" || (band.cuts_power && !band.is_idle)) {
      best = (since(band.from) ? to_text(*since(band.from)) + " after " : "after ") + band.in_words();
    } else {
      best = (distance ? to_text(*distance) + " after " : "after ") +
             ending_word(band.action.empty() ? band.kind : band.action) +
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
  if (kind == "mark") return target;
  if (kind == "clock" && !amount.empty()) return "clock " + amount + " on " + target;
  const std::string nodes = target.empty() ? "" : (is_inbound ? " to " : " ") + target;
  return (kind == "packet" ? "packet fault" : name()) + nodes + (amount.empty() ? "" : ", " + amount);
}

std::string FaultBand::in_words() const {
  if (kind == "mark") return "“" + target + "”";
  if (kind == "partition" && (affected.empty() || target.find('|') == std::string::npos)) return "some links were cut";
  std::string who = hits_leader && affected.size() == 1 ? "the leader " : "";
  for (const std::string& node : affected)
    who += (node == *affected.begin() ? "" : node == *affected.rbegin() ? " and " : ", ") + outside(node, 80);
  who = affected.empty() ? "a node" : cut(who);
  if (is_idle) return "a crash point was set on " + who + ", and never reached";
  if (cuts_power) return who + " lost power";
  if (kind == "crash_point") return who + " crashed";
  if (kind == "action")
    return who + " was asked to " + (action == "transfer" ? "transfer leadership" : action) +
           (amount.empty() ? "" : ", and killed");
  if (kind == "load") return amount == "burst" ? who + " was sent a burst of writes" : "the clients were held back";
  const std::string packets = (is_inbound ? "packets to " : "packets of ") + who;
  if (kind == "clog") return packets + " were held back";
  if (kind == "packet") return "a fault began on " + packets + (amount.empty() ? "" : " (" + amount + ")");
  if (kind == "clock") return "the clock of " + who + " was changed" + (amount.empty() ? "" : " (" + amount + ")");
  constexpr std::pair<std::string_view, const char*> done_to[] = {
      {"partition", "cut off"}, {"kill", "killed"}, {"pause", "paused"},        {"restart", "restarted"},
      {"upgrade", "upgraded"},  {"wipe", "wiped"},  {"pressure", "slowed down"}};
  for (const auto& [its, done] : done_to) {
    if (its == kind) return who + (affected.size() > 1 ? " were " : " was ") + done;
  }
  constexpr std::pair<std::string_view, const char*> about[] = {{"swizzle_clog", "links were held back, node by node"},
                                                                {"io_error", "file system calls on {} began to fail"},
                                                                {"fsync_error", "a sync of {} was made to fail"},
                                                                {"enospc", "the disk of {} filled up"},
                                                                {"slow_disk", "the disk of {} was slowed down"},
                                                                {"bit_flip", "bits flipped on the disk of {}"},
                                                                {"truncate", "a file of {} was cut short"},
                                                                {"membership", "the members of the cluster changed"}};
  for (const auto& [its, words] : about) {
    if (its == kind) return fmt::format(fmt::runtime(words), who);
  }
  return (kind == "fault" ? "a fault" : "the fault “" + kind + "”") + " began" + (affected.empty() ? "" : " on " + who);
}

}  // namespace faultline::reports
