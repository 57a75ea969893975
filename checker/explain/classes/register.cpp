// Classes of registers: a value is put in place by a write, a put or a cas, and seen by a read, a get or a cas.
//
// Words used in the premises: an operation *produces* v if it is not known to have failed and may put v in place;
// *before* and *after* are real time: one had returned before the other was invoked. w *seals off* v from r if w
// certainly put another value in place before r, and whatever produces v is before w or after r, or w saw v itself and v
// is in place during one stretch at most: then v cannot be the value while r runs.
//
// A core may begin at a write, `since` (certificate.hpp): a legal order can be cut in front of it, and nothing that is
// before it comes later. So what is before it produces nothing any more, and neither does the initial value; every
// operation of the core that sees something comes after it, so the premises need not know.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "classify.hpp"
#include "models/delete_answers.hpp"
#include "premises.hpp"

namespace faultline {

namespace {

bool is_read(const Fact& fact) { return fact.call.f == "read" || fact.call.f == "get"; }
bool is_cas(const Fact& fact) { return fact.call.f == "cas"; }
using premises::before;

class Registers {
 public:
  Registers(const Facts& facts, const Value& initial)
      : facts_(facts), core_(facts.core()), since_(facts.since()), initial_(initial) {
    // A missing key of a kv store reads "": nil and "" are the same there.
    for (const Fact& fact : facts.all()) kv_ = kv_ || fact.call.f == "get" || fact.call.f == "put";
    initial_ = plain(initial_);
  }

  std::optional<Naming> name() const {
    for (const Fact* read : core_) {
      if (auto naming = read_of_nothing(*read)) return naming;
    }
    for (const auto part :
         {&Registers::lost_update, &Registers::cas_impossible, &Registers::lost_write, &Registers::stale_read,
          &Registers::inversion, &Registers::lost_update_in_context, &Registers::impossible_source}) {
      if (auto naming = (this->*part)()) return naming;
    }
    return std::nullopt;
  }

 private:
  using Producers = std::vector<const Fact*>;

  Value plain(const Value& value) const { return kv_ && value.is_null() ? Value("") : value; }

  // What the operation puts in place if it has its effect.
  std::optional<Value> product(const Fact& fact) const {
    if (fact.call.f == "write" || fact.call.f == "put") return plain(fact.call.input);
    if (is_cas(fact) && !fact.call.failed && fact.call.input.is_pair()) return plain(fact.call.input.as_list()[1]);
    if (fact.call.f == "append" && fact.failed()) return fact.call.input;  // to an empty key, had it not failed
    return std::nullopt;
  }

  // What a certain operation saw.
  std::optional<Value> sight(const Fact& fact) const {
    if (!fact.certain()) return std::nullopt;
    if (is_read(fact)) return plain(fact.call.output);
    if (is_cas(fact) && !fact.call.failed) return plain(fact.call.input.as_list()[0]);
    return std::nullopt;
  }

  // Everything ever invoked that may put the value in place.
  Producers ever(const Value& value) const {
    Producers found;
    for (const Fact& fact : facts_.all()) {
      if (!fact.failed() && product(fact) == value) found.push_back(&fact);
    }
    return found;
  }

  // What began before the read returned, and would have put its value in place had it not failed or been refused.
  Producers failed_sources(const Fact& read) const {
    Producers found;
    for (const Fact& fact : facts_.all()) {
      if (before(read, fact)) break;
      if (!fact.failed() && !fact.call.failed) continue;
      Fact succeeded = fact;
      succeeded.call.failed = false;
      if (product(succeeded) == sight(read)) found.push_back(&fact);
    }
    return found;
  }

  Producers producers(const Value& value) const {
    Producers found = ever(value);
    if (since_ != nullptr) std::erase_if(found, [&](const Fact* fact) { return before(*fact, *since_); });
    return found;
  }

  bool is_initial(const Value& value) const { return since_ == nullptr && value == initial_; }

  // The latest of these operations that seals the value off from r, if any.
  const Fact* seal_among(const std::vector<const Fact*>& writes, const Value& value, const Fact& r) const {
    const auto overwrites = [&](const Fact* w) { return before(*w, r) && product(*w) && *product(*w) != value; };
    if (std::ranges::none_of(writes, overwrites)) return nullptr;
    Producers sources = producers(value);
    std::erase_if(sources, [&](const Fact* y) { return y == &r || before(r, *y); });
    // What is after the source that returns last is after all of them.
    const auto last =
        std::ranges::max_element(sources, {}, [](const Fact* y) { return std::pair(!y->certain(), y->returned); });
    const bool is_once = once(value, r);
    const Fact* found = nullptr;
    for (const Fact* w : writes) {
      if (overwrites(w) && ((is_once && sight(*w) == value) || last == sources.end() || before(**last, *w))) found = w;
    }
    return found;
  }

  const Fact* seal(const Value& value, const Fact& r) const { return seal_among(core_, value, r); }

  // Until r has returned, the value is in place during one unbroken stretch at most.
  bool once(const Value& value, const Fact& r) const {
    const Producers all = producers(value);
    const auto count = std::count_if(all.begin(), all.end(), [&](const Fact* y) { return !before(r, *y); });
    return count + (is_initial(value) ? 1 : 0) == 1;
  }

  // But for these reads, the core consists of operations that change the value.
  bool hinges_on(const std::vector<const Fact*>& reads) const {
    return std::all_of(core_.begin(), core_.end(), [&](const Fact* fact) {
      const bool changes = product(*fact) && product(*fact) != sight(*fact);
      return changes || std::find(reads.begin(), reads.end(), fact) != reads.end();
    });
  }

  Naming make(ClassName name, const Fact& culprit, const Fact* contradicted, std::string sentence) const {
    return premises::name(facts_, name, culprit, contradicted, std::move(sentence));
  }

  // never-written, failed-write, future-read: a read of a value that is not the initial one, and whatever produces it
  // is after the read (or failed, or does not exist).
  std::optional<Naming> read_of_nothing(const Fact& read) const {
    if (!is_read(read)) return std::nullopt;
    const Value value = *sight(read);
    if (value == initial_) return std::nullopt;
    const std::string saw = capital(facts_.saw(read));
    const Producers made = ever(value), failed = failed_sources(read);
    const std::string text = shown(value);
    if (!made.empty()) {
      if (!std::all_of(made.begin(), made.end(), [&](const Fact* y) { return before(read, *y); })) return std::nullopt;
      if (!failed.empty()) {
        return make("future-read", read, made[0],
                    fmt::format("{}, but {}, and the first write of {} that did not fail began {}: {}.", saw,
                                facts_.had_failed(*failed.back()), text,
                                facts_.apart(read.returned, made[0]->invoked, "later"), facts_.act(*made[0])));
      }
      return make("future-read", read, made[0],
                  fmt::format("{}, {} the {} write of {} began: {}.", saw,
                              facts_.apart(read.returned, made[0]->invoked, "before"),
                              made.size() == 1 ? "only" : "first", text, facts_.act(*made[0])));
    }
    if (failed.empty())
      return make("never-written", read, nullptr, fmt::format("{}, but no operation ever wrote {}.", saw, text));
    const std::string others = failed.size() == 1 ? fmt::format("and nothing else wrote {}", text)
                                                  : fmt::format("as had every other write of {}", text);
    // A refusal that is checked cannot be shown beside the core: without the writes before it, it might look wrong.
    const Fact* contradicted = failed.back()->failed() ? failed.back() : nullptr;
    return make("failed-write", read, contradicted,
                fmt::format("{}, but {}, {}.", saw, facts_.had_failed(*failed.back()), others));
  }

  std::optional<Naming> lost_update() const { return lost_update_among(core_); }

  // A read of what one of the two has written may stand for it in the core.
  std::optional<Naming> lost_update_in_context() const {
    constexpr std::size_t most_compared = 50;
    std::vector<const Fact*> swaps;
    for (const Fact& fact : facts_.all()) {
      if ((fact.kept || fact.is_context) && is_cas(fact) && sight(fact)) swaps.push_back(&fact);
    }
    std::ranges::sort(swaps, {}, &Fact::returned);
    return swaps.size() <= most_compared ? lost_update_among(swaps) : std::nullopt;
  }

  // Two cas succeeded from the same value to others, and it cannot have come back between them.
  // REQUIRES: the operations are in order of their return.
  std::optional<Naming> lost_update_among(const std::vector<const Fact*>& operations) const {
    for (const Fact* second : operations) {
      for (const Fact* first : operations) {
        if (first == second) break;
        if (!is_cas(*first) || !is_cas(*second) || !sight(*first) || sight(*first) != sight(*second)) continue;
        const Value from = *sight(*first);
        if (*product(*first) == from || *product(*second) == from) continue;
        if (!share_one_write(*first, *second)) continue;
        Naming naming = make("lost-update", *second, first,
                             fmt::format("{} and {} both succeeded in replacing the same {}.",
                                         capital(facts_.act(*first)), facts_.act(*second), facts_.key_is(from)));
        naming.is_culprit_certain = before(*first, *second);
        return naming;
      }
    }
    return std::nullopt;
  }

  // Of what produces the value that both saw, and was not overwritten before both began, there is exactly one, or all
  // are before both. REQUIRES: the second returned last.
  bool share_one_write(const Fact& first, const Fact& second) const {
    const Value value = *sight(first);
    const Fact& earlier = first.invoked < second.invoked ? first : second;
    const Fact* overwrite = nullptr;
    for (const Fact& fact : facts_.all()) {
      if (before(fact, earlier) && product(fact) && *product(fact) != value) overwrite = &fact;
    }
    Producers sources = ever(value);
    std::erase_if(sources, [&](const Fact* y) {
      return before(second, *y) || sight(*y) == value || (overwrite != nullptr && before(*y, *overwrite));
    });
    const bool is_still_initial = overwrite == nullptr && value == initial_;
    if (sources.empty()) return is_still_initial;
    if (sources.size() == 1 && !is_still_initial) return true;
    return std::ranges::all_of(sources, [&](const Fact* y) { return before(*y, earlier); });
  }

  std::optional<Naming> cas_impossible() const {
    for (const Fact* cas : core_) {
      if (!is_cas(*cas)) continue;
      const Value from = plain(cas->call.input.as_list()[0]);
      const Fact* against = nullptr;
      if (cas->call.failed ? !always(from, *cas, against) : !never(from, *cas, against)) continue;
      const std::string what = facts_.key_name("the register"), value = facts_.text(from),
                        act = capital(facts_.act(*cas));
      if (cas->call.failed) {
        return make("cas-impossible", *cas, against,
                    fmt::format("{} failed, although {} was {} all the while it ran, {}.", act, what, value,
                                against == nullptr ? "from the beginning" : "since " + facts_.act(*against)));
      }
      const std::string_view did = only_finds_nothing(cas->call) ? "found nothing" : "succeeded";
      if (against == nullptr) {
        const bool later = ever(from).size() > (product(*cas) == from ? 1U : 0U);
        return make("cas-impossible", *cas, against,
                    fmt::format("{} {}, but {} was {} {}.", act, did, what, later ? "not yet" : "never", value));
      }
      return make("cas-impossible", *cas, against,
                  fmt::format("{} {}, but {} was never {} while it ran: {} it began.", act, did, what, value,
                              facts_.had_completed_before(*against, *cas)));
    }
    return std::nullopt;
  }

  // Sealed off; or not the initial value, and whatever produces it is after the cas.
  bool never(const Value& value, const Fact& cas, const Fact*& against) const {
    against = seal(value, cas);
    if (against != nullptr) return true;
    const Producers all = producers(value);
    return !is_initial(value) &&
           std::all_of(all.begin(), all.end(), [&](const Fact* y) { return y == &cas || before(cas, *y); });
  }

  // Put in place before the cas by one operation (or the initial value), and whatever produces another value is before
  // that one or after the cas.
  bool always(const Value& value, const Fact& cas, const Fact*& against) const {
    const auto undisturbed_since = [&](const Fact* w) {
      return std::all_of(facts_.all().begin(), facts_.all().end(), [&](const Fact& z) {
        return z.failed() || !product(z) || *product(z) == value || (w != nullptr && before(z, *w)) || before(cas, z);
      });
    };
    for (const Fact* w : core_) {
      if (before(*w, cas) && product(*w) == value && undisturbed_since(w)) {
        against = w;
        return true;
      }
    }
    return is_initial(value) && undisturbed_since(nullptr);
  }

  // As stale-read, and more: nobody ever saw the write; nothing that could have overwritten it began before its effect
  // was missed twice, by different processes, from different nodes as far as nodes are known.
  std::optional<Naming> lost_write() const {
    for (const Fact* read : core_) {
      if (!is_read(*read)) continue;
      const Fact* write = seal(*sight(*read), *read);
      if (write == nullptr || is_cas(*write) || is_seen(*product(*write))) continue;
      // If this read is late enough for that, so is every later one.
      if (may_be_overwritten(*write, read->returned)) continue;
      for (const Fact& other : facts_.all()) {
        if (since_ != nullptr && !before(*since_, other)) continue;
        if (!other.certain() || !is_read(other) || other.process == read->process ||
            seal_among({write}, *sight(other), other) == nullptr)
          continue;
        const auto node = facts_.node(*read), other_node = facts_.node(other);
        if (node && other_node && *node == *other_node) continue;
        if (may_be_overwritten(*write, std::max(read->returned, other.returned))) continue;
        return make("lost-write", *read, write,
                    fmt::format("{} completed, yet no operation ever saw it: {} {}.", capital(facts_.act(*write)),
                                facts_.apart(write->returned, read->invoked, "afterwards"), facts_.saw(*read)));
      }
    }
    return std::nullopt;
  }

  bool is_seen(const Value& value) const {
    return std::any_of(facts_.all().begin(), facts_.all().end(),
                       [&](const Fact& fact) { return sight(fact) == value; });
  }

  bool may_be_overwritten(const Fact& write, EventIndex until) const {
    return std::any_of(facts_.all().begin(), facts_.all().end(), [&](const Fact& z) {
      return &z != &write && !z.failed() && product(z) && !before(z, write) && z.invoked < until;
    });
  }

  // Something certainly put another value in place before the read, and seals off the value read; or the read alone contradicts
  // what was put in place, the latest of it before the read, and would have been right before it began.
  std::optional<Naming> stale_read() const {
    for (const Fact* read : core_) {
      if (!is_read(*read)) continue;
      const Value value = *sight(*read);
      const Fact* write = seal(value, *read);
      if (write == nullptr && hinges_on({read}) && facts_.was_right_before(*read, read->invoked))
        write = latest_other(value, *read);
      if (write == nullptr || is_written_anew(*write, *read)) continue;
      Naming naming = make("stale-read", *read, write, stale_read_sentence(facts_, *read, *write));
      naming.is_culprit_certain = is_overwritten(*read);
      if (const Fact* cas = naming.is_culprit_certain ? nullptr : cas_to_doubt(value))
        naming.sentence += fmt::format(" Either that read is stale, or {} compared wrongly.", facts_.act(*cas));
      return naming;
    }
    return std::nullopt;
  }

  // A write of the value that was read began after the other operation and in time for the read, so the value is not an
  // old one. A cas counts only if it was acknowledged.
  bool is_written_anew(const Fact& other, const Fact& read) const {
    return std::ranges::any_of(ever(*sight(read)), [&](const Fact* y) {
      const bool writes = !is_cas(*y) || (y->certain() && sight(*y) != product(*y));
      return writes && before(other, *y) && !before(read, *y);
    });
  }

  // Unless real time shows it, the proof rests on a comparison. This is the likeliest: one of the core, or else one that stores the
  // value, or else the last.
  const Fact* cas_to_doubt(const Value& value) const {
    const auto rank = [&](const Fact* cas) { return std::tuple(cas->kept, product(*cas) == value, cas->certain()); };
    const Fact* found = nullptr;
    for (const Fact& fact : facts_.all()) {
      const bool is_shown = is_cas(fact) && (fact.kept || fact.is_context);
      if (is_shown && (found == nullptr || rank(&fact) >= rank(found))) found = &fact;
    }
    return found;
  }

  const Fact* latest_other(const Value& value, const Fact& read) const {
    const Fact* latest = nullptr;
    for (const Fact* w : core_) {
      if (before(*w, read) && product(*w) && *product(*w) != value) latest = w;
    }
    return latest;
  }

  // A read of `new` before a read of `old`, and `old` cannot come back: either whatever produces it is before whatever
  // produces `new`; or it is in place during one stretch only, which certainly began before the read of `new`; or these two reads
  // alone contradict what was put in place, and `old` would have been right before the first.
  std::optional<Naming> inversion() const {
    for (const Fact* newer : core_) {
      for (const Fact* older : core_) {
        if (!is_read(*newer) || !is_read(*older) || !before(*newer, *older)) continue;
        const Value fresh = *sight(*newer), old = *sight(*older);
        if (fresh == old) continue;
        const bool is_older = cannot_come_back(*newer, *older) ||
                              (hinges_on({newer, older}) && facts_.was_right_before(*older, newer->invoked));
        if (!is_older || is_written_anew(*newer, *older)) continue;
        if (is_known_to_be_older(*newer, *older))
          return make("inversion", *older, newer, inversion_sentence(facts_, *newer, *older));
        Naming naming = make("inversion", *older, newer, disagreement_sentence(*newer, *older));
        naming.is_culprit_certain = false;
        return naming;
      }
    }
    return std::nullopt;
  }

  // The event by which all that the read may have returned had been stored; none if that is unknown, 0 for the initial
  // value. It rests on real time alone, and on no comparison of a cas.
  EventIndex stored_by(const Fact& read) const {
    const Value value = *sight(read);
    Producers sources = ever(value);
    std::erase_if(sources, [&](const Fact* y) { return before(read, *y); });
    EventIndex stored = 0;
    for (const Fact* y : sources) stored = std::max(stored, y->returned);
    if (sources.size() != 1 || value == initial_) return stored;
    for (const Fact& other : facts_.all()) {
      if (is_read(other) && sight(other) == value) stored = std::min(stored, other.returned);
    }
    return stored;
  }

  // Some write began after the read's value had been stored, and completed before the read.
  bool is_overwritten(const Fact& read) const {
    const EventIndex stored = stored_by(read);
    return std::ranges::any_of(facts_.all(), [&](const Fact& w) {
      return before(w, read) && product(w) && product(w) != sight(read) && w.invoked >= stored;
    });
  }

  // Otherwise the first read may be the stale one.
  bool is_known_to_be_older(const Fact& first, const Fact& second) const {
    const auto is_newer = [&, stored = stored_by(second)](const Fact* y) {
      return y->invoked >= stored || before(first, *y);
    };
    return is_overwritten(second) || (sight(first) != initial_ && std::ranges::all_of(ever(*sight(first)), is_newer));
  }

  std::string disagreement_sentence(const Fact& first, const Fact& second) const {
    return fmt::format(
        "{}; {} {}. No order of the writes allows both, and the history does not show which of the two is wrong.",
        capital(facts_.saw(first)), facts_.apart(first.returned, second.invoked, "later"), facts_.saw(second));
  }

  bool cannot_come_back(const Fact& newer, const Fact& older) const {
    const Value fresh = *sight(newer), old = *sight(older);
    const Producers olds = producers(old), news = producers(fresh);
    // Producers are in order of invocation, so what is before the first is before all.
    const auto is_before_news = [&](const Fact* y) { return before(*y, *news.front()); };
    if (!is_initial(fresh) && !news.empty() && std::ranges::all_of(olds, is_before_news)) return true;
    const bool began =
        is_initial(old) || (olds.size() == 1 && before(*olds[0], newer)) ||
        std::any_of(core_.begin(), core_.end(), [&](const Fact* r) { return sight(*r) == old && before(*r, newer); });
    return once(old, older) && began;
  }

  // A cas, or a read of a value that only cas could put in place, none of which can have found the value it expected: that was
  // neither there at first, nor put in place in time by a write or by a cas that could.
  std::optional<Naming> impossible_source() const {
    if (core_.size() > largest_traced) return std::nullopt;
    for (const Fact* read : core_) {
      if (!sight(*read) || reachable(read->returned).contains(*sight(*read))) continue;
      if (is_cas(*read)) {
        if (is_acknowledged_by(*sight(*read), *read)) continue;
        Naming naming =
            make("cas-impossible", *read, nullptr,
                 fmt::format("{} succeeded, but {}.", capital(facts_.act(*read)), was_never(*sight(*read), *read)));
        // Or a cas without an answer has stored the value, although its comparison failed.
        const auto is_too_late = [&](const Fact* y) { return y == read || before(*read, *y); };
        naming.is_culprit_certain = std::ranges::all_of(producers(*sight(*read)), is_too_late);
        return naming;
      }
      const Fact* source = nullptr;
      for (const Fact* cas : producers(*sight(*read))) {
        const bool better = source == nullptr || (cas->certain() && !source->certain());
        if (cas->invoked < read->returned && better) source = cas;
      }
      if (source == nullptr) continue;
      const Value wanted = plain(source->call.input.as_list()[0]);
      // What overlaps the start of the core may have found a value from before it.
      if (is_acknowledged_by(wanted, *read) || (since_ != nullptr && !before(*since_, *source))) continue;
      const std::string was = was_never(wanted, *read);
      const std::string sentence =
          source->certain()
              ? fmt::format("{} succeeded, but {}; and yet {}.", capital(facts_.act(*source)), was, facts_.saw(*read))
              : fmt::format("{}, which {} would have put there; but {}.", capital(facts_.saw(*read)),
                            facts_.act(*source), was);
      Naming naming = make("cas-impossible", *read, source, sentence);
      naming.is_culprit_certain = false;
      return naming;
    }
    return std::nullopt;
  }

  // An acknowledged operation says that it put the value in place in time. If that is impossible, it is the one to name.
  bool is_acknowledged_by(const Value& value, const Fact& observer) const {
    return std::ranges::any_of(producers(value), [&](const Fact* y) { return y->certain() && !before(observer, *y); });
  }

  // "x was never 2". REQUIRES: the value is not reachable when the observer returns.
  std::string was_never(const Value& value, const Fact& observer) const {
    const std::string what = facts_.key_name("the register");
    const Producers made = ever(value);
    const bool may_have_been = value == initial_ || (!made.empty() && !before(observer, *made.front()));
    if (since_ != nullptr && may_have_been)
      return fmt::format("{} had not been {} since {}", what, facts_.text(value), facts_.act(*since_));
    const bool comes_later = reachable(none).contains(value) || std::ranges::any_of(made, &Fact::certain);
    return fmt::format("{} was {} {}", what, comes_later ? "not yet" : "never", facts_.text(value));
  }

  // What may have been in place by then: the initial value, what is written, and what a cas makes of any of these.
  std::set<Value> reachable(EventIndex until) const {
    std::set<Value> values;
    std::vector<Value> fresh;
    const auto add = [&](const Value& value) {
      if (values.insert(value).second) fresh.push_back(value);
    };
    if (since_ == nullptr) add(initial_);
    std::map<Value, std::vector<Value>> cas;  // what is made of a value
    for (const Fact& fact : facts_.all()) {
      if (fact.failed() || !product(fact) || fact.invoked > until) continue;
      if (since_ != nullptr && before(fact, *since_)) continue;
      if (is_cas(fact)) {
        cas[plain(fact.call.input.as_list()[0])].push_back(*product(fact));
      } else {
        add(*product(fact));
      }
    }
    while (!fresh.empty()) {
      const Value value = fresh.back();
      fresh.pop_back();
      for (const Value& next : cas[value]) add(next);
    }
    return values;
  }

  static constexpr std::size_t largest_traced = 8;  // operations of a core; tracing looks at the whole key each time

  const Facts& facts_;
  const std::vector<const Fact*> core_;
  const Fact* const since_;
  Value initial_;
  bool kv_ = false;
};

// A node that first reported a higher version of the object, then a lower one. It does not by itself exclude a legal
// order.
std::optional<Naming> non_monotonic(const Facts& facts) {
  const auto deletes = [](const Fact& fact) {
    return !is_read(fact) && !fact.failed() && (fact.call.input.is_null() || fact.call.input == Value(""));
  };
  if (std::ranges::any_of(facts.all(), deletes)) return std::nullopt;  // Versions may then begin anew.
  const auto core = facts.core();
  const auto version = [&](const Fact* fact) { return facts.history().operation_extra(fact->operation, "version"); };
  for (const Fact* late : core) {
    for (const Fact* early : core) {
      const auto node = facts.node(*early);
      if (!before(*early, *late) || !node || facts.node(*late) != node) continue;
      if (!version(early).is_integer() || !version(late).is_integer() ||
          version(late).as_integer() >= version(early).as_integer())
        continue;
      return Naming{.name = ClassName("non-monotonic"),
                    .sentence = fmt::format("{} reported revision {} of {} ({}); {} it reported the older {} ({}).",
                                            *node, version(early).as_integer(), facts.key_name("the register"),
                                            facts.where(*early), facts.apart(early->returned, late->invoked, "later"),
                                            version(late).as_integer(), facts.where(*late)),
                    .culprit = late->operation,
                    .contradicted = early->operation,
                    .gap = facts.duration(early->returned, late->invoked)};
    }
  }
  return std::nullopt;
}

}  // namespace

std::optional<Naming> classify_register(const Facts& facts, const Value& initial) {
  if (auto naming = Registers(facts, initial).name()) return naming;
  return non_monotonic(facts);
}

}  // namespace faultline
