
#include <array>

#include "fault_evidence.hpp"
#include "history/notes/fault_record.hpp"

namespace faultline {
namespace {

std::int64_t counter_amount(const Value& counter) {
  constexpr std::int64_t largest = std::int64_t{1} << 48;  // so that the counters of any file can be added
  if (counter.is_list()) return std::ssize(counter.as_list());
  if (counter.is_map()) return std::ssize(counter.as_map());
  return counter.is_integer() ? std::clamp<std::int64_t>(counter.as_integer(), 0, largest) : 0;
}

}  // namespace

FaultKind fault_kind_named(std::string_view name) {
  constexpr auto names = std::to_array<std::string_view>(
      {"partition", "kill",        "restart",  "upgrade",  "pause",       "membership", "clog",      "swizzle_clog",
       "packet",    "crash_point", "clock",    "io_error", "fsync_error", "enospc",     "slow_disk", "bit_flip",
       "truncate",  "wipe",        "pressure", "action",   "load",        "mark"});
  static_assert(names.size() == static_cast<std::size_t>(FaultKind::other));
  return static_cast<FaultKind>(std::ranges::find(names, name) - names.begin());
}

Duration FaultStep::took() const {
  return invoked_at == no_time || completed_at == no_time ? Duration() : completed_at - invoked_at;
}

bool FaultRecord::works_while_starting() const {
  return is_one_of({FaultKind::restart, FaultKind::upgrade, FaultKind::membership, FaultKind::action});
}

bool FaultRecord::cuts_power() const { return parameter("disk").is_string() && parameter("disk") != Value("keep"); }

bool FaultRecord::took_effect() const {
  if (!was_injected() || stop.done.get("bypassed").is_string()) return false;
  // Only a world that can see the nodes' files lists those with data.
  if (start.done.get("with_data").is_list())
    return count("with_data") + count("rolled_back_pages") + count("undone_entries") > 0;
  return std::ranges::any_of(evidence_of(kind_name), [this](const Evidence& one) { return count(one.counter) > 0; });
}

bool FaultRecord::was_measured() const {
  return !evidence_of(kind_name).empty() && (stop.done.is_map() || start.done.get("with_data").is_list());
}

std::int64_t FaultRecord::count(std::string_view counter) const {
  return counter_amount(start.done.get(counter)) + counter_amount(stop.done.get(counter));
}

std::map<std::string, std::int64_t> FaultRecord::counters() const {
  std::map<std::string, std::int64_t> all;
  for (const Value& done : {start.done, stop.done}) {
    if (!done.is_map()) continue;
    for (const auto& [name, counter] : done.as_map()) {
      if (name.is_string() && counter_amount(counter) > 0) all[std::string(name.as_text())] += counter_amount(counter);
    }
  }
  return all;
}

std::string FaultRecord::refusal() const {
  const Value& refused = start.done.get("refused");
  const Value& reason = refused.is_map() && !refused.as_map().empty() ? refused.as_map().front().second : refused;
  return reason.is_string() ? std::string(reason.as_text()) : "";
}

bool FaultRecord::never_fired() const {
  return kind == FaultKind::crash_point && stop.done.is_map() && count("crashed") == 0;
}

bool FaultRecord::aims_at_leader() const {
  return std::ranges::any_of(std::array{&asked, &resolved}, [](const Value* fault) {
    const Value& parameters = fault->get("parameters");
    const Value& selector = parameters.get(parameters.get("shape").is_null() ? "target" : "shape");
    return selector == Value("primaries") || selector == Value("leader");
  });
}

bool FaultRecord::hit_leader() const {
  const auto led = [](const auto& victim) { return victim.second == "leader"; };
  return was_injected() && (found_leader() || std::ranges::any_of(victims, led));
}

std::set<std::string> FaultRecord::nodes_of_grudge() const {
  std::set<std::string> all;
  for (const auto& [node, dropped] : grudge) {
    all.insert(node);
    all.insert(dropped.begin(), dropped.end());
  }
  return all;
}

bool FaultRecord::connects(const std::string& a, const std::string& b) const {
  const auto drops = [this](const std::string& receiver, const std::string& sender) {
    const auto found = grudge.find(receiver);
    return found != grudge.end() && found->second.contains(sender);
  };
  return !drops(a, b) && !drops(b, a);
}

std::optional<double> slight_drift(const Value& clock_fault) {
  constexpr double most = 1.25;
  const Value &parameters = clock_fault.get("parameters"), &rate = parameters.get("rate");
  if (parameters.get("change") != Value("rate")) return std::nullopt;
  if (rate == Value(1)) return 0.0;
  if (!rate.is_real() || rate.as_real() > most || rate.as_real() < 1 / most) return std::nullopt;
  return std::max(rate.as_real(), 1 / rate.as_real()) - 1;
}

bool upsets_timers(const Value& clock_fault) {
  const Value& clock = clock_fault.get("parameters").get("clock");
  return clock.is_string() && clock != Value("wall") && !slight_drift(clock_fault);
}

}  // namespace faultline
