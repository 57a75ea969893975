// Classes of locks and of the tokens they give out. Any client may release, so locks are a matter of counting: a lock is
// taken and released in turns.
#include <fmt/format.h>

#include <algorithm>

#include "premises.hpp"

namespace faultline {

using namespace premises;

namespace {

bool acquires(const Fact& fact) { return fact.call.f == "acquire" && !fact.call.failed; }

std::string lock_name(const Facts& facts) {
  const std::string name = facts.key_name("");
  return name.empty() ? "the lock" : name.starts_with("lock") ? name : "lock " + name;
}

// Both have returned and neither has been asked to let go: from the later return to the first release by one of the two.
Naming two_holders(const Facts& facts, const FactList& releases, const Fact& first, const Fact& second) {
  const EventIndex both = std::max(first.returned, second.returned);
  const Fact* end = nullptr;
  for (const Fact* release : releases) {
    if (release->invoked > both && (end == nullptr || release->invoked < end->invoked)) end = release;
  }
  const auto last = static_cast<EventIndex>(facts.history().size() - 1);
  const auto overlap = end == nullptr ? std::nullopt : facts.duration(both, end->invoked);
  const std::string how_long = overlap                          ? " for " + to_text(*overlap)
                               : end == nullptr && both != last ? " until the history ends"
                                                                : " at once";
  if (first.process == second.process) {
    return name(facts, "reentry", second, &first,
                fmt::format("{} acquired {} ({}) while it already held it ({}).", capital(facts.who(second)),
                            lock_name(facts), facts.where(second), facts.where(first)));
  }
  Naming naming =
      name(facts, "two-holders", second, &first,
           fmt::format("Two clients held {}{}: {} acquired it ({}) while {} held it ({}).", lock_name(facts), how_long,
                       facts.who(second), facts.where(second), facts.who(first), facts.where(first)));
  if (overlap) naming.overlap = {both, end->invoked};
  return naming;
}

// When an acquisition had returned, there were two more that had returned than releases that had been asked for: so another
// holder was left. It is the last whose client had not asked for a release since.
std::optional<Naming> overdrawn(const Facts& facts, const FactList& releases, bool held_at_first) {
  for (const Fact* second : facts.core()) {
    if (!acquires(*second)) continue;
    std::size_t acquired = held_at_first ? 1 : 0, released = 0;
    const Fact* holder = nullptr;
    const auto let_go_since = [&](const Fact& acquire) {
      return std::any_of(releases.begin(), releases.end(), [&](const Fact* release) {
        return release->process == acquire.process && release->invoked > acquire.returned &&
               release->invoked < second->returned;
      });
    };
    for (const Fact* release : releases) released += release->invoked < second->returned;
    for (const Fact& fact : facts.all()) {
      if (!acquires(fact) || !fact.certain() || fact.returned > second->returned) continue;
      ++acquired;
      const bool later = holder == nullptr || fact.returned > holder->returned;
      if (&fact != second && later && !let_go_since(fact)) holder = &fact;
    }
    if (acquired <= released + 1) continue;
    if (holder == nullptr) {
      const std::string why = released == 0 ? "from the beginning, and no client had released it"
                                            : fmt::format("still: by then it had been taken {} and released {} at most",
                                                          times(acquired), times(released));
      return name(facts, "two-holders", *second, nullptr,
                  fmt::format("{} succeeded, but {} was held {}.", capital(facts.act(*second)), lock_name(facts), why));
    }
    FactList theirs = releases;
    std::erase_if(theirs, [&](const Fact* release) {
      return release->process != second->process && release->process != holder->process;
    });
    return two_holders(facts, theirs, *holder, *second);
  }
  return std::nullopt;
}

// When a release had returned, more of them had than acquisitions had been asked for.
std::optional<Naming> not_held(const Facts& facts, const FactList& releases, bool held_at_first) {
  const FactList acquisitions = effects(facts, "acquire");
  for (const Fact* release : facts.core()) {
    if (release->call.f != "release") continue;
    std::size_t acquired = held_at_first ? 1 : 0, released = 0;
    const Fact* other = nullptr;
    for (const Fact* acquire : acquisitions) acquired += acquire->invoked < release->returned;
    for (const Fact* fact : releases) {
      if (!fact->certain() || fact->returned > release->returned) continue;
      ++released;
      if (fact != release && (other == nullptr || fact->returned > other->returned)) other = fact;
    }
    if (released <= acquired) continue;
    const bool since = other != nullptr && std::none_of(acquisitions.begin(), acquisitions.end(), [&](const Fact* a) {
                         return a->invoked > other->invoked && a->invoked < release->returned;
                       });
    const std::string why = acquired == 0 ? "no client had ever acquired it"
                            : since       ? "no client had acquired it since " + facts.act(*other)
                                          : fmt::format("by then it had been released {}, and acquired {} at most",
                                                        times(released), times(acquired));
    return name(facts, "not-held", *release, other,
                fmt::format("{} succeeded, but {} was free: {}.", capital(facts.act(*release)), lock_name(facts), why));
  }
  return std::nullopt;
}

std::optional<Naming> classify_holders(const Facts& facts, bool held_at_first) {
  const FactList core = facts.core();
  const FactList releases = effects(facts, "release");
  for (const Fact* second : core) {
    for (const Fact* first : core) {
      if (first == second) break;
      if (!acquires(*first) || !acquires(*second)) continue;
      const auto outside = [&](const Fact* release) {
        return (before(*release, *first) && before(*release, *second)) ||
               (before(*first, *release) && before(*second, *release));
      };
      if (!std::all_of(releases.begin(), releases.end(), outside)) continue;
      return two_holders(facts, releases, *first, *second);
    }
  }
  if (auto naming = overdrawn(facts, releases, held_at_first)) return naming;
  return not_held(facts, releases, held_at_first);
}

}  // namespace

// Two acquisitions, and whatever could release the lock is before both or after both; or more acquisitions than releases
// make room for, or the other way round.
std::optional<Naming> classify_mutex(const Facts& facts, const Value& initial) {
  return classify_holders(facts, initial == Value(true));
}

namespace {

// A write or release under a token that was not the last one at first, and that no acquisition can have given out by then.
std::optional<Naming> unknown_token(const Facts& facts, const Fact& use, const Value& initial) {
  if (use.call.f == "acquire" || use.call.input.is_null()) return std::nullopt;
  const Value& token = use.call.f == "write" ? use.call.input.as_list()[0] : use.call.input;
  const FactList acquisitions = effects(facts, "acquire");
  const bool given =
      token == initial || std::any_of(acquisitions.begin(), acquisitions.end(), [&](const Fact* acquire) {
        return (!acquire->certain() || acquire->call.output == token) && !before(use, *acquire);
      });
  if (given) return std::nullopt;
  return name(
      facts, "unexpected", use, nullptr,
      fmt::format("{} succeeded, but no client had been given token {}.", capital(facts.act(use)), shown(token)));
}

}  // namespace

// Two acquisitions with one token, or the later with the smaller; a write accepted after a greater token was given out.
std::optional<Naming> classify_tokens(const Facts& facts, const Value& initial) {
  const FactList core = facts.core();
  for (const Fact* use : core) {
    if (auto naming = unknown_token(facts, *use, initial)) return naming;
  }
  for (const Fact* second : core) {
    for (const Fact* first : core) {
      if (first == second || !acquires(*first)) continue;
      const Value& newest = first->call.output;
      const std::string given =
          fmt::format("{} was given token {} ({})", capital(facts.who(*first)), shown(newest), facts.where(*first));
      if (acquires(*second) && second->call.output == newest && first->returned < second->returned) {
        return name(
            facts, "duplicate", *second, first,
            fmt::format("{}, and {} was given the same one ({}).", given, facts.who(*second), facts.where(*second)));
      }
      if (!before(*first, *second)) continue;
      const std::string later = facts.apart(first->returned, second->invoked, "later");
      if (acquires(*second) && second->call.output < newest) {
        return name(facts, "decreasing-token", *second, first,
                    fmt::format("{}; {} {} was given the smaller {} ({}).", given, later, facts.who(*second),
                                shown(second->call.output), facts.where(*second)));
      }
      if (second->call.f == "write" && second->call.input.as_list()[0] < newest) {
        return name(facts, "stale-token", *second, first,
                    fmt::format("{}; {} a write by {} with the older token {} was accepted ({}).", given, later,
                                facts.who(*second), shown(second->call.input.as_list()[0]), facts.where(*second)));
      }
    }
  }
  return std::nullopt;
}

std::optional<Naming> classify_fenced_mutex(const Facts& facts, const Value& initial) {
  if (auto naming = classify_tokens(facts, initial)) return naming;
  return classify_holders(facts, false);
}

}  // namespace faultline
