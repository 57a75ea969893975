#include "outage_causes.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "fault_times.hpp"
#include "history/base/phrases.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

// A request that was sent this long before a fault may be the first that it hits.
constexpr Duration in_flight = std::chrono::milliseconds(100);
// A node that returns with a higher term deposes the leader only once it has reconnected.
constexpr Duration reconnection = std::chrono::seconds(5);
// A change of a role or a term may be seen this much later than it happened.
constexpr Duration sampling_delay = std::chrono::milliseconds(500);

// A fault that was in force when an outage began, or had ended shortly before.
struct Antecedent {
  std::size_t index = 0;
  const FaultBand* band = nullptr;
  bool has_ended = false;
  Duration age{};  // of its start, or else of its end
  bool has_hit_leader = false;

  [[nodiscard]] bool is_recent() const { return age < std::chrono::seconds(1); }
  [[nodiscard]] std::string words() const { return has_ended ? band->end_in_words() : band->in_words(); }
};
using Antecedents = std::vector<Antecedent>;

Instant latest_start_before(const Outage& outage) { return outage.from + std::min(in_flight, outage.lasted); }

// The earliest first.
Antecedents antecedents_of(const Outage& outage, std::span<const FaultAccount> faults, const Leadership* leader) {
  Antecedents all;
  for (const std::size_t index : faults_begun_by(faults, latest_start_before(outage)) | std::views::reverse) {
    const FaultAccount& fault = faults[index];
    const FaultBand& band = fault.band;
    const bool is_idle = band.is_idle || band.was_unread || (band.had_no_effect && !takes_node_away(band));
    if (is_idle || fault.from == no_time) continue;
    Antecedent one{index, &band, fault.to != no_time && between(fault.to, outage.from) >= -in_flight};
    one.age = between(one.has_ended ? fault.to : fault.from, outage.from);
    one.has_hit_leader =
        (leader != nullptr && band.affected.contains(leader->node)) || (band.hits_leader && one.is_recent());
    const bool may_still_matter = one.has_ended ? can_stop_service(band) && one.age < reconnection : can_delay(band);
    if (one.is_recent() || may_still_matter) all.push_back(one);
  }
  return all;
}

std::optional<Antecedent> the_only(const Antecedents& all, const auto& fits) {
  if (std::ranges::count_if(all, fits) != 1) return std::nullopt;
  return *std::ranges::find_if(all, fits);
}

// Of several, the first has taken it away.
std::optional<Antecedent> holder_of_leader(const Antecedents& all) {
  const auto holder = std::ranges::find_if(
      all, [](const Antecedent& one) { return !one.has_ended && one.has_hit_leader && takes_node_away(*one.band); });
  return holder == all.end() ? std::nullopt : std::optional(*holder);
}

// A skew or a change of the load is never chosen by its time alone, since a correct cluster serves through both.
std::optional<Antecedent> chosen_by_time(const Antecedents& all, bool knows_leader) {
  constexpr Duration same_moment = std::chrono::milliseconds(300);
  const auto has_just_hit_leader = [](const Antecedent& one) {
    return !one.has_ended && one.is_recent() && one.has_hit_leader && can_delay(*one.band) &&
           can_stop_service(*one.band);
  };
  if (auto one = the_only(all, has_just_hit_leader)) return one;
  const auto has_begun_with_it = [&](const Antecedent& one) {
    return !one.has_ended && one.age < same_moment && can_stop_service(*one.band);
  };
  if (auto one = the_only(all, has_begun_with_it)) return one;
  if (all.size() != 1 || !can_stop_service(*all.front().band)) return std::nullopt;
  // The cluster has served without that follower for a while.
  const Antecedent& only = all.front();
  const bool was_dispensable = knows_leader && !only.has_ended && !only.is_recent() && takes_node_away(*only.band);
  return was_dispensable ? std::nullopt : std::optional(only);
}

// "n3 was down"
std::string state_under(const FaultBand& band) {
  if (!takes_node_away(band) || band.affected.empty()) return "another fault was in force (" + band.label() + ")";
  const char* state = "down";
  if (band.kind == FaultKind::pause) state = "paused";
  if (band.kind == FaultKind::partition) state = band.cut == Cut::both_ways ? "cut off" : "cut off one way";
  return fmt::format("{} {} {}", node_names(band.affected), band.affected.size() == 1 ? "was" : "were", state);
}

std::string last_few(std::vector<std::string> parts) {
  constexpr std::ptrdiff_t most_named = 3;
  return join({parts.end() - std::min(std::ssize(parts), most_named), parts.end()}, ", and ");
}

void blame(Outage& outage, const Antecedent& cause, const Antecedents& all) {
  outage.fault = cause.index;
  outage.cause = cause.words();
  outage.follows_end = cause.has_ended;
  std::vector<std::string> states;
  for (const Antecedent& other : all) {
    const bool adds_no_node = takes_node_away(*other.band) && !cause.has_ended &&
                              std::ranges::includes(cause.band->affected, other.band->affected);
    if (other.index != cause.index && !other.has_ended && can_delay(*other.band) && !adds_no_node)
      states.push_back(state_under(*other.band));
  }
  outage.others = last_few(std::move(states));
}

void list_antecedents(Outage& outage, Antecedents all) {
  std::ranges::stable_sort(all, std::greater(), &Antecedent::age);
  std::vector<std::string> events;
  for (const Antecedent& one : all) {
    events.push_back(one.words());
    outage.follows_end = outage.follows_end || one.has_ended;
  }
  outage.others = last_few(std::move(events));
}

// Whether no message of that node can reach the others.
bool is_silenced(const std::string& node, std::span<const FaultAccount> faults, Instant time) {
  return std::ranges::any_of(faults_begun_by(faults, time), [&](std::size_t index) {
    const FaultBand& band = faults[index].band;
    const bool lasts = faults[index].to == no_time || between(time, faults[index].to) > in_flight;
    return lasts && takes_node_away(band) && band.cut != Cut::inbound && band.affected.contains(node);
  });
}

// The one fault that can have kept the leader's heartbeats from that node just before that time.
std::optional<std::size_t> fault_that_raised_term(const std::string& node, std::span<const FaultAccount> faults,
                                                  Instant time) {
  std::vector<std::size_t> in_force, ended;
  for (const std::size_t index : faults_begun_by(faults, time)) {
    const FaultAccount& fault = faults[index];
    if (!can_delay(fault.band) || !fault.band.affected.contains(node)) continue;
    if (is_in_force(fault, time)) {
      in_force.push_back(index);
    } else if (between(fault.to, time) < reconnection) {
      ended.push_back(index);
    }
  }
  const std::vector<std::size_t>& candidates = in_force.empty() ? ended : in_force;
  return candidates.size() == 1 ? std::optional(candidates.front()) : std::nullopt;
}

}  // namespace

OutageCauses::OutageCauses(const History& history, const RunAccount& account)
    : faults_(account.faults), leaders_(account.leaders) {
  if (faults_.empty() || leaders_.empty()) return;
  for (const RoleSample& sample : role_samples(history)) {
    auto& terms = terms_[sample.node];
    if (sample.term && (terms.empty() || *sample.term > terms.rbegin()->first)) terms[*sample.term] = sample.time;
  }
}

const Leadership* OutageCauses::leader_before(Instant time) const {
  const auto next = std::ranges::upper_bound(leaders_, time, {}, &Leadership::from);
  return next == leaders_.begin() || std::prev(next)->node.empty() ? nullptr : &*std::prev(next);
}

bool OutageCauses::has_election(const Outage& outage) const {
  const auto next = std::ranges::upper_bound(leaders_, outage.from, {}, &Leadership::from);
  return next != leaders_.begin() && next != leaders_.end() && between(outage.end(), next->from) < sampling_delay;
}

Instant OutageCauses::first_seen_beyond(const std::string& node, std::int64_t term) const {
  const auto terms = terms_.find(node);
  if (terms == terms_.end()) return Instant::max();
  const auto higher = terms->second.upper_bound(term);
  return higher == terms->second.end() ? Instant::max() : higher->second;
}

// Once the leader has stepped down, all nodes take the new term at about the same time. So only a node that had it
// before the outage is known to be its source.
std::optional<OutageCauses::Deposer> OutageCauses::deposer_in(const Outage& outage) const {
  const Leadership* const leader = leader_before(outage.from);
  if (leader == nullptr || !leader->term) return std::nullopt;
  const Instant deposed = first_seen_beyond(leader->node, *leader->term);
  if (between(outage.end(), deposed) > sampling_delay) return std::nullopt;
  std::optional<Deposer> found;
  for (const std::string& node : terms_ | std::views::keys) {
    const Instant ahead = first_seen_beyond(node, *leader->term);
    const bool was_ahead = between(ahead, std::min(outage.from, deposed)) > in_flight;
    if (!was_ahead || is_silenced(node, faults_, outage.from)) continue;
    const auto fault = fault_that_raised_term(node, faults_, ahead);
    if (!fault || (found && found->fault != *fault)) return std::nullopt;
    // Of several nodes that one fault has hit, any may have been the first to get through.
    found = {found ? "a node" : outside(node), *fault};
  }
  return found;
}

Outage OutageCauses::explain(const RequestWait& wait, bool of_reads) const {
  Outage outage{wait, of_reads};
  const Leadership* const leader = leader_before(outage.from);
  const Antecedents all = antecedents_of(outage, faults_, leader);
  if (const auto holder = holder_of_leader(all)) {
    blame(outage, *holder, all);
  } else if (const auto deposer = deposer_in(outage)) {
    const FaultAccount& fault = faults_[deposer->fault];
    blame(outage, {deposer->fault, &fault.band, !is_in_force(fault, latest_start_before(outage))}, all);
    outage.cause +=
        fmt::format(", and {} deposed the leader {} with a higher term", deposer->node, outside(leader->node));
  } else if (const auto chosen = chosen_by_time(all, leader != nullptr)) {
    blame(outage, *chosen, all);
  } else {
    outage.has_election = has_election(outage);
    list_antecedents(outage, all);
  }
  return outage;
}

}  // namespace faultline::reports
