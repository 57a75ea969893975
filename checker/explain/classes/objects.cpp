// Classes of kv stores with appends, sets, counters, ids and append lists.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "premises.hpp"

namespace faultline {

using namespace premises;

namespace {

// The fewest times `piece` can occur when the text is cut into the given pieces; none if it cannot be cut so.
std::optional<std::size_t> fewest_uses(std::string_view text, const std::set<std::string_view>& pieces,
                                       std::string_view piece) {
  constexpr std::size_t impossible = SIZE_MAX;
  std::vector<std::size_t> fewest(text.size() + 1, impossible);
  fewest[0] = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (fewest[at] == impossible) continue;
    for (const std::string_view next : pieces) {
      if (next.empty() || text.substr(at, next.size()) != next) continue;
      std::size_t& there = fewest[at + next.size()];
      there = std::min(there, fewest[at] + (next == piece ? 1 : 0));
    }
  }
  return fewest.back() == impossible ? std::nullopt : std::optional(fewest.back());
}

// The one append of a text, whose text the result holds twice however it is cut into the texts that were ever written.
std::optional<Naming> double_append(const Facts& facts, const Fact& get, const Value& initial) {
  const std::string_view text = get.call.output.as_text();
  std::set<std::string_view> pieces;
  std::map<std::string_view, std::size_t> issued;
  if (initial.is_string()) pieces.insert(initial.as_text());
  for (const std::string_view f : {"put", "append"}) {
    for (const Fact* fact : effects(facts, f)) {
      pieces.insert(fact->call.input.as_text());
      ++issued[fact->call.input.as_text()];
    }
  }
  for (const Fact* append : effects(facts, "append")) {
    const std::string_view piece = append->call.input.as_text();
    const std::size_t first = text.find(piece);
    const bool initially = initial.is_string() && initial.as_text() == piece;
    if (piece.empty() || initially || issued[piece] != 1 || first == std::string_view::npos) continue;
    if (text.find(piece, first + piece.size()) == std::string_view::npos) continue;
    const auto fewest = fewest_uses(text, pieces, piece);
    if (!fewest || *fewest < 2) continue;
    return name(facts, "double-apply", get, append,
                fmt::format("{} was issued once, but {} shows it {}.", capital(facts.act(*append)), facts.act(get),
                            times(*fewest)));
  }
  return std::nullopt;
}

Naming inversion(const Facts& facts, const Fact& newer, const Fact& older) {
  return name(facts, "inversion", older, &newer, inversion_sentence(facts, newer, older));
}

// The result cannot be cut into texts that were there at first or may have been written by then.
std::optional<Naming> made_of_nothing(const Facts& facts, const Fact& get, const Value& initial) {
  const std::string_view text = get.call.output.as_text();
  std::set<std::string_view> pieces;
  if (initial.is_string()) pieces.insert(initial.as_text());
  for (const std::string_view f : {"put", "append"}) {
    for (const Fact* fact : effects(facts, f)) {
      if (!before(get, *fact)) pieces.insert(fact->call.input.as_text());
    }
  }
  if (text.empty() || fewest_uses(text, pieces, {})) return std::nullopt;
  std::vector<const Fact*> failed;
  for (const Fact& fact : facts.all()) {
    if (!fact.failed() || fact.call.f == "get" || !fact.call.input.is_string() || before(get, fact)) continue;
    if (text.find(fact.call.input.as_text()) != text.npos && pieces.insert(fact.call.input.as_text()).second)
      failed.push_back(&fact);
  }
  for (const Fact* write : failed) {
    if (fewest_uses(text, pieces, write->call.input.as_text()) > 0U) {
      return name(facts, "failed-write", get, write,
                  fmt::format("{}, but {}, and that text cannot be made without it.", capital(facts.saw(get)),
                              facts.had_failed(*write)));
    }
  }
  return name(
      facts, "never-written", get, nullptr,
      fmt::format("{}, but nothing that had been put or appended by then makes that text.", capital(facts.saw(get))));
}

// A get before a get whose result is a beginning of the first's, and whatever could clear the key is before the first or after the
// second: texts only grow in between.
std::optional<Naming> append_inversion(const Facts& facts) {
  const auto text = [](const Fact& get) {
    return get.call.output.is_null() ? std::string_view() : get.call.output.as_text();
  };
  const auto core = facts.core();
  const auto puts = effects(facts, "put");
  for (const Fact* newer : core) {
    for (const Fact* older : core) {
      if (newer->call.f != "get" || older->call.f != "get" || !before(*newer, *older)) continue;
      if (text(*older).size() >= text(*newer).size() || !text(*newer).starts_with(text(*older))) continue;
      const bool kept = std::all_of(puts.begin(), puts.end(),
                                    [&](const Fact* put) { return before(*put, *newer) || before(*older, *put); });
      if (kept) return inversion(facts, *newer, *older);
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Naming> classify_append(const Facts& facts, const Value& initial) {
  const auto core = facts.core();
  for (const Fact* get : core) {
    if (get->call.f != "get") continue;
    if (!get->call.output.is_null()) {
      if (auto naming = double_append(facts, *get, initial)) return naming;
      if (auto naming = made_of_nothing(facts, *get, initial)) return naming;
    }
    const std::string_view text = get->call.output.is_null() ? std::string_view() : get->call.output.as_text();
    const auto puts = effects(facts, "put");
    for (const Fact* append : core) {
      // Appended before the get, and whatever could clear the key is before the append or after the get.
      if (append->call.f != "append" || !before(*append, *get) ||
          text.find(append->call.input.as_text()) != std::string_view::npos)
        continue;
      const bool kept = std::all_of(puts.begin(), puts.end(),
                                    [&](const Fact* put) { return before(*put, *append) || before(*get, *put); });
      if (kept) return misses(facts, *get, *append, "does not show " + shown(append->call.input));
    }
  }
  return append_inversion(facts);
}

namespace {

// What one read or `contains` says about the elements of a set.
struct Look {
  const Fact& fact;
  std::vector<Value> seen;
  bool asks;  // for one element

  explicit Look(const Fact& f) : fact(f), asks(f.call.f == "contains") {
    if (!asks) seen = elements_or_none(f.call.output);
    if (asks && f.call.output == Value(true)) seen.push_back(f.call.input);
  }
  [[nodiscard]] bool misses(const Value& element) const {
    return asks ? fact.call.input == element && fact.call.output == Value(false) : !contains(seen, element);
  }
  [[nodiscard]] std::string claim(const Value& element) const {
    return asks ? "answered " + shown(fact.call.output)
                : fmt::format("{} {}", misses(element) ? "does not have" : "has", shown(element));
  }
};

// It was removed before the look, and whatever could have added it is before the removal or after the look.
std::optional<Naming> seen_though_removed(const Facts& facts, const Look& look, const Value& element) {
  const FactList additions = effects(facts, "add", element);
  for (const Fact* removal : effects(facts, "remove", element)) {
    const bool gone = before(*removal, look.fact) &&
                      std::all_of(additions.begin(), additions.end(),
                                  [&](const Fact* add) { return before(*add, *removal) || before(look.fact, *add); });
    if (!gone) continue;
    return name(facts, "unexpected", look.fact, removal,
                fmt::format("{} {}, although {} it began and no client added it again.", capital(facts.act(look.fact)),
                            look.claim(element), facts.had_completed_before(*removal, look.fact)));
  }
  return std::nullopt;
}

// It was there at first or added before the look, and whatever could have removed it is before that or after the look.
std::optional<Naming> missed(const Facts& facts, const Look& look, const std::vector<Value>& beginning) {
  const auto stays = [&](const Value& element, const Fact* since) {
    const FactList removals = effects(facts, "remove", element);
    return std::all_of(removals.begin(), removals.end(), [&](const Fact* removal) {
      return (since != nullptr && before(*removal, *since)) || before(look.fact, *removal);
    });
  };
  for (const Fact* add : facts.core()) {
    const Value& element = add->call.input;
    if (add->call.f == "add" && before(*add, look.fact) && look.misses(element) && stays(element, add))
      return misses(facts, look.fact, *add, look.claim(element));
  }
  for (const Value& element : beginning) {
    if (!look.misses(element) || !stays(element, nullptr)) continue;
    return name(facts, "lost-element", look.fact, nullptr,
                fmt::format("{} {}, although it was there from the beginning.", capital(facts.act(look.fact)),
                            look.claim(element)));
  }
  return std::nullopt;
}

// An element that was seen before a look that does not show it. REQUIRES: nothing is ever removed.
std::optional<Naming> seen_then_missed(const Facts& facts) {
  const FactList core = facts.core();
  for (const Fact* newer : core) {
    if (newer->call.f != "read" && newer->call.f != "contains") continue;
    const Look first(*newer);
    for (const Fact* older : core) {
      if ((older->call.f != "read" && older->call.f != "contains") || !before(*newer, *older)) continue;
      const Look second(*older);
      for (const Value& element : first.seen) {
        if (!second.misses(element)) continue;
        return name(facts, "inversion", *older, newer,
                    fmt::format("{} {}; {} {} {}.", capital(facts.act(*newer)), first.claim(element),
                                facts.apart(newer->returned, older->invoked, "later"), facts.act(*older),
                                second.claim(element)));
      }
    }
  }
  return std::nullopt;
}

// Of two states of a set that only grows, one holds the other.
std::optional<Naming> fractured(const Facts& facts) {
  FactList reads = facts.core();
  std::erase_if(reads, [](const Fact* fact) { return fact->call.f != "read" || !fact->certain(); });
  if (reads.size() != 2) return std::nullopt;
  std::array seen{Look(*reads[0]).seen, Look(*reads[1]).seen};
  for (auto& elements : seen) std::ranges::sort(elements);
  std::array<std::vector<Value>, 2> only;
  for (const std::size_t i : {0, 1}) std::ranges::set_difference(seen[i], seen[1 - i], std::back_inserter(only[i]));
  if (only[0].empty() || only[1].empty()) return std::nullopt;
  return name(facts, "fractured-read", *reads[1], reads[0],
              fmt::format("{0} has {2} without {3}, and {1} has {3} without {2}, although neither was removed.",
                          capital(facts.act(*reads[0])), facts.act(*reads[1]), shown(only[0][0]), shown(only[1][0])));
}

}  // namespace

std::optional<Naming> classify_set(const Facts& facts, const Value& initial) {
  const std::vector<Value> beginning = elements_or_none(initial);
  for (const Fact* read : facts.core()) {
    if (read->call.f != "read" && read->call.f != "contains") continue;
    const Look look(*read);
    for (std::size_t i = 0; i < look.seen.size(); ++i) {
      const Value& element = look.seen[i];
      if (std::find(look.seen.begin(), look.seen.end(), element) !=
          look.seen.begin() + static_cast<std::ptrdiff_t>(i)) {
        return name(facts, "duplicate", *read, nullptr,
                    fmt::format("{} has {} twice.", capital(facts.act(*read)), shown(element)));
      }
      if (!contains(beginning, element)) {
        if (auto naming = unexpected(facts, *read, look.claim(element), element, {"add", "added"})) return naming;
      }
      if (auto naming = seen_though_removed(facts, look, element)) return naming;
    }
    if (auto naming = missed(facts, look, beginning)) return naming;
  }
  if (!effects(facts, "remove").empty()) return std::nullopt;
  if (auto naming = seen_then_missed(facts)) return naming;
  return fractured(facts);
}

namespace {

// What an addition adds; none if sums of such amounts might wrap around.
std::optional<std::int64_t> amount_of(const Call& call) {
  const std::int64_t n = call.input.is_null() ? 1 : call.input.as_integer();
  if (n > INT32_MAX || n < -INT32_MAX) return std::nullopt;
  return call.f == "dec" ? -n : n;
}

bool adds_up(const Facts& facts, std::int64_t start) {
  const bool small = start <= INT32_MAX && start >= -INT32_MAX;
  return small && std::all_of(facts.all().begin(), facts.all().end(), [](const Fact& fact) {
           return fact.call.f == "read" || fact.failed() || amount_of(fact.call);
         });
}

// A read below all that was certainly added when it began, or above all that may have been added when it returned;
// whatever can be taken away counts as taken away, and as not, respectively. REQUIRES: it adds up.
std::optional<Naming> out_of_range(const Facts& facts, const Fact& read, std::int64_t start) {
  std::int64_t least = start, most = start;
  for (const Fact& fact : facts.all()) {
    if (fact.call.f == "read" || fact.failed() || before(read, fact)) continue;
    const std::int64_t amount = *amount_of(fact.call);
    const bool done = before(fact, read);
    if (done || amount < 0) least += amount;
    if (done || amount > 0) most += amount;
  }
  const std::int64_t seen = read.call.output.as_integer();
  if (seen >= least && seen <= most) return std::nullopt;
  const bool lost = seen < least;
  return name(facts, lost ? ClassName("lost-update") : ClassName("unexpected"), read, nullptr,
              fmt::format("{} returned {}, but {} {}.", capital(facts.act(read)), seen,
                          lost ? "what had completed before it began makes at least"
                               : "all that had begun before it returned makes at most",
                          lost ? least : most));
}

// Nothing is ever taken away. REQUIRES: it adds up.
bool only_grows(const Facts& facts) {
  return std::all_of(facts.all().begin(), facts.all().end(), [](const Fact& fact) {
    return fact.call.f == "read" || fact.failed() || *amount_of(fact.call) >= 0;
  });
}

}  // namespace

// First where a single addition explains everything: one that may have happened when the read returned.
std::optional<Naming> classify_counter(const Facts& facts, const Value& initial) {
  const std::int64_t start = initial.is_integer() ? initial.as_integer() : 0;
  for (const Fact* read : facts.core()) {
    if (read->call.f != "read") continue;
    std::vector<const Fact*> additions;
    for (const Fact& fact : facts.all()) {
      if (fact.call.f != "read" && !fact.failed() && !before(*read, fact)) additions.push_back(&fact);
    }
    if (additions.size() != 1) continue;
    const Fact& only = *additions[0];
    const std::int64_t amount = amount_of(only.call).value_or(0);
    const std::int64_t seen = read->call.output.as_integer();
    if (amount == 0 || start > INT32_MAX || start < INT32_MIN) continue;
    if (seen == start + 2 * amount) {
      return name(facts, "double-apply", *read, &only,
                  fmt::format("{} was issued once, but {} returned {}, as if it had been applied twice.",
                              capital(facts.act(only)), facts.act(*read), seen));
    }
    if (seen == start && before(only, *read)) {
      return misses(facts, *read, only, fmt::format("returned {}", seen));
    }
  }
  if (!adds_up(facts, start)) return std::nullopt;
  for (const Fact* read : facts.core()) {
    if (read->call.f != "read") continue;
    if (auto naming = out_of_range(facts, *read, start)) return naming;
  }
  if (!only_grows(facts)) return std::nullopt;
  const auto core = facts.core();
  for (const Fact* newer : core) {  // a read before a read that returns less, where nothing is ever taken away
    for (const Fact* older : core) {
      if (newer->call.f != "read" || older->call.f != "read" || !before(*newer, *older)) continue;
      if (older->call.output < newer->call.output) return inversion(facts, *newer, *older);
    }
  }
  return std::nullopt;
}

// Two operations got the same id, or one that was given out before the history began.
std::optional<Naming> classify_unique_ids(const Facts& facts, const Value& initial) {
  const std::vector<Value> beginning = elements_or_none(initial);
  std::map<Value, const Fact*> holders;
  for (const Fact* fact : facts.core()) {
    const Value& id = fact->call.output;
    if (contains(beginning, id)) {
      return name(facts, "duplicate", *fact, nullptr,
                  fmt::format("{} was given {} ({}), which had been given out before the history began.",
                              capital(facts.who(*fact)), shown(id), facts.where(*fact)));
    }
    const auto [holder, fresh] = holders.emplace(id, fact);
    if (fresh) continue;
    const Fact& first = *holder->second;
    return name(facts, "duplicate", *fact, &first,
                fmt::format("{} was given {} ({}), and {} was given the same ({}).", capital(facts.who(first)),
                            shown(id), facts.where(first), facts.who(*fact), facts.where(*fact)));
  }
  return std::nullopt;
}

namespace {

std::string list_text(const Fact& read) { return shown(Value::list(elements_or_none(read.call.output))); }

// A read before a read that returns a shorter list (nothing is ever removed), or two reads that disagree on a place.
std::optional<Naming> disagreement(const Facts& facts) {
  const auto core = facts.core();
  for (const Fact* newer : core) {
    for (const Fact* older : core) {
      if (newer == older || newer->call.f != "read" || older->call.f != "read") continue;
      const auto many = elements_or_none(newer->call.output), few = elements_or_none(older->call.output);
      if (few.size() > many.size()) continue;
      const bool part = std::equal(few.begin(), few.end(), many.begin());
      if (part && few.size() < many.size() && before(*newer, *older)) return inversion(facts, *newer, *older);
      if (part) continue;
      return name(facts, "reordered", *older, newer,
                  fmt::format("{} returned {}, but {} returned {}: a list that only grows cannot have been both.",
                              capital(facts.act(*newer)), list_text(*newer), facts.act(*older), list_text(*older)));
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Naming> classify_append_list(const Facts& facts, const Value& initial) {
  const std::vector<Value> beginning = elements_or_none(initial);
  const auto core = facts.core();
  for (const Fact* read : core) {
    if (read->call.f != "read") continue;
    const std::vector<Value> seen = elements_or_none(read->call.output);
    for (const Value& value : seen) {
      const auto there = std::count(beginning.begin(), beginning.end(), value);
      if (there == 0) {
        if (auto naming = unexpected(facts, *read, "has " + shown(value), value, {"append", "appended"})) return naming;
      }
      // More often than it was there at first and can have been appended.
      FactList appends = effects(facts, "append", value);
      std::erase_if(appends, [&](const Fact* append) { return before(*read, *append); });
      const auto shows = std::count(seen.begin(), seen.end(), value);
      if (shows <= there + static_cast<std::ptrdiff_t>(appends.size())) continue;
      return name(facts, "duplicate", *read, appends.empty() ? nullptr : appends[0],
                  fmt::format("{} shows {} {}, but it was {} only {}.", capital(facts.act(*read)), shown(value),
                              times(static_cast<std::size_t>(shows)), there == 0 ? "appended" : "there",
                              times(appends.size() + static_cast<std::size_t>(there))));
    }
    for (const Fact* append : core) {  // nothing is ever removed
      if (append->call.f == "append" && before(*append, *read) && !contains(seen, append->call.input))
        return misses(facts, *read, *append, "does not have " + shown(append->call.input));
    }
  }
  return disagreement(facts);
}

}  // namespace faultline
