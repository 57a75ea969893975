#include "telling.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include <faultline/text.hpp>

#include "excerpt.hpp"
#include "history/client_names.hpp"
#include "history/difference.hpp"
#include "judge.hpp"

namespace faultline::txn {
namespace {

class Teller {
 public:
  Teller(const Index& index, const LevelProof& proof)
      : index_(index), reader_(*index.reader), history_(reader_.history()), proof_(proof), wrong_(*proof.refutation) {
    cited_.insert(wrong_.transactions.begin(), wrong_.transactions.end());
    if (wrong_.cycles.empty()) keys_.insert(token(wrong_.key));
    for (const Cycle& cycle : wrong_.cycles) {
      for (const Dependency& edge : cycle) {
        cited_.insert({edge.from, edge.to, edge.via});
        cited_.insert(edge.witnesses.begin(), edge.witnesses.end());
        if (edge.kind != Dependency::session && edge.kind != Dependency::real_time) keys_.insert(token(edge.key));
      }
    }
    cited_.erase(none);
    const std::vector<OperationIndex> cited(cited_.begin(), cited_.end());
    difference_ = first_difference(history_, cited);
    long_keys_ = long_keys_of(history_, cited);
    find_writers();
  }

  Anomaly tell(const CheckOptions& options) {
    anomaly_.name = wrong_.anomaly;
    anomaly_.level = proof_.level;
    anomaly_.key = wrong_.key;
    anomaly_.sentence = wrong_.cycles.empty() ? direct_sentence(token(wrong_.key)) : cases_sentence();
    cited_.insert(introduced_.begin(), introduced_.end());
    anomaly_.doubt = "it was not shrunk";
    if (options.explain) shrink(options);
    anomaly_.core.assign(cited_.begin(), cited_.end());
    if (!cited_.contains(anomaly_.culprit)) anomaly_.culprit = anomaly_.contradicted = none;
    return std::move(anomaly_);
  }

 private:
  using Written = std::pair<Token, Token>;  // key and value

  Token token(const Value& key) const { return *reader_.find(key); }

  // Of the cited keys that it has not seen yet.
  void find_writers() {
    std::vector<bool> is_new;
    for (const Index::Key& key : index_.keys)
      is_new.push_back(keys_.contains(key.token) && !keys_with_writers_.contains(key.token));
    Id scanned = none;
    for (const Index::Write& write : index_.writes) {
      if (write.txn == none || !is_new[write.key] || std::exchange(scanned, write.txn) == write.txn) continue;
      for (const Step& step : steps_in(reader_.steps(write.txn))) {
        if (step.kind == Step::read || !keys_.contains(step.key) || keys_with_writers_.contains(step.key)) continue;
        if (reader_.outcome(write.txn) != Outcome::fail || !writers_.contains({step.key, step.value}))
          writers_[{step.key, step.value}] = write.txn;
      }
    }
    keys_with_writers_ = keys_;
  }

  // --- words ---

  // Each transaction is taken apart once.
  const std::vector<Step>& steps(Id txn, Token key, bool reads) const {
    const auto [its, is_new] = steps_.try_emplace(txn);
    for (const Step& step : is_new ? steps_in(reader_.steps(txn)) : std::vector<Step>()) {
      auto& alike = its->second[{step.key, step.kind == Step::read}];
      if (step.kind != Step::read) write_places_.try_emplace({txn, step.key, step.value}, alike.size());
      alike.push_back(step);
    }
    return its->second[{key, reads}];
  }
  std::vector<Token> seen_by(const Step& read) const {
    return read.form == Step::one && !reader_.saw_beginning(read) ? std::vector{read.value}
                                                                  : elements_in(read.elements);
  }
  Id writer_of(Token key, Token value) const {
    return writers_.contains({key, value}) ? writers_.at({key, value}) : none;
  }
  std::string shown(Token token) const {
    constexpr std::size_t limit = 40;
    const Value value = reader_.value_of(token);
    return around_difference(value, difference_, limit).value_or(clip(value.to_string(), limit));
  }

  std::string key_text(Token key) const {
    const Value value = reader_.value_of(key);
    if (!value.is_string() && !value.is_keyword()) return "key " + shown(key);
    const std::string text(value.as_text());
    return escape_controls(long_keys_.clipped(text).value_or(clip(text, longest_key_shown)));
  }

  // "x = [… 4 5]"
  std::string text_of(const Step& read) const {
    if (read.form != Step::list)
      return key_text(read.key) + (read.form == Step::one ? " = " + shown(read.value) : " as empty");
    const std::vector<Token> all = reader_.recorded_elements(read);
    std::vector<std::string> words(all.size() > 3 ? 1 : 0, "…");
    for (std::size_t i = all.size() > 3 ? all.size() - 2 : 0; i < all.size(); ++i) words.push_back(shown(all[i]));
    return fmt::format("{} = [{}]", key_text(read.key), fmt::join(words, " "));
  }

  // The read in which it saw the key as the writer had left it.
  std::string read_text(Id txn, const Value& key, Id writer) const {
    const std::vector<Step>& reads = steps(txn, token(key), true);
    for (const Step& read : reads) {
      const std::vector<Token> seen = seen_by(read);
      if ((seen.empty() ? none : writer_of(read.key, seen.back())) == writer) return text_of(read);
    }
    return text_of(reads.back());
  }

  // "append of 3 to x"
  std::string write_text(Id txn, const Value& key) const {
    const Step write = steps(txn, token(key), false).back();
    return fmt::format("{} of {} to {}", write.kind == Step::append ? "append" : "write", shown(write.value),
                       key_text(write.key));
  }

  std::string introduce(Id txn) {
    if (introduced_.empty()) anomaly_.culprit = txn;
    if (!introduced_.insert(txn).second) return fmt::format("T{}", txn);
    return fmt::format("T{} (client {}, {})", txn, client_text(history_, history_.invoked(txn)), reader_.place(txn));
  }

  std::optional<Duration> gap_of(const Dependency& edge) const {
    const Instant end = history_.time(history_.completed(edge.from)), begin = history_.time(history_.invoked(edge.to));
    return end == no_time || begin == no_time || begin < end ? std::nullopt : std::optional(begin - end);
  }
  std::string time_text(const Dependency& edge) const {
    return fmt::format("completed {}before T{} began", gap_of(edge) ? to_text(*gap_of(edge)) + " " : "", edge.to);
  }

  // --- anomalies without a cycle ---

  // What is wrong with this value that was read, if it is what the anomaly is about.
  std::string fault_of(Id txn, const Step& read, const std::vector<Token>& seen, std::size_t at, bool is_repeated) {
    const std::string& name = wrong_.anomaly;
    const Id writer = writer_of(read.key, seen[at]);
    if (name == "duplicate-elements" && is_repeated) return cited_.insert(writer == none ? txn : writer), " twice";
    if (writer == none) return name == "unwritten-read" ? ", which no transaction wrote" : "";
    if (name == "G1a" && reader_.outcome(writer) == Outcome::fail) {
      if (history_.completed(txn) < history_.invoked(writer))
        return ", before its only writer " + introduce(writer) + " began, so it may be left from an earlier test";
      return ", which " + introduce(writer) + " wrote, although that failed";
    }
    if (name == "future-read" && writer == txn) return " before it wrote that itself";
    const bool ends_its_part = at + 1 == seen.size() || writer_of(read.key, seen[at + 1]) != writer;
    const std::vector<Step>& writes = steps(writer, read.key, false);
    if (name == "G1b" && writer != txn && ends_its_part && writes.back().value != seen[at])
      return fmt::format(", a state in the middle of {}, which went on to write {}", introduce(writer),
                         shown(writes.back().value));
    const auto nth = writes.begin() + static_cast<std::ptrdiff_t>(write_places_.at({writer, read.key, seen[at]}));
    const bool is_split = (nth != writes.begin() && (at == 0 || nth[-1].value != seen[at - 1])) ||
                          (nth + 1 != writes.end() && at + 1 < seen.size() && nth[1].value != seen[at + 1]);
    return name == "split-appends" && is_split
               ? ", and not beside the other appends of " + introduce(writer) + " in their order"
               : "";
  }

  std::string fork_sentence(const std::string& who, Token key) {
    // The second read was the longest of its time.
    std::vector<Step> longest_reads;
    for (const Step& read : steps(wrong_.transactions[1], key, true)) {
      if (longest_reads.empty() || read.elements.size() > longest_reads.back().elements.size())
        longest_reads.push_back(read);
    }
    for (const Step& one : steps(wrong_.transactions[0], key, true)) {
      for (const Step& other : longest_reads) {
        if (one.elements.starts_with(other.elements) || other.elements.starts_with(one.elements)) continue;
        const std::vector<Token> a = reader_.recorded_elements(one), b = reader_.recorded_elements(other);
        const auto differ = std::ranges::mismatch(a, b);
        cited_.insert({writer_of(key, *differ.in1), writer_of(key, *differ.in2)});
        cited_.erase(none);
        return fmt::format("{} read {} as element {} of {}, and {} read {} there.", who, shown(*differ.in1),
                           differ.in1 - a.begin() + 1, key_text(key), introduce(wrong_.transactions[1]),
                           shown(*differ.in2));
      }
    }
    FL_ASSERT(false && "two reads were incompatible");
  }

  std::string direct_sentence(Token key) {
    const Id txn = wrong_.transactions.front();
    const std::string who = introduce(txn), &name = wrong_.anomaly;
    const std::vector<Step>& reads = steps(txn, key, true);
    if (name == "incompatible-order") return fork_sentence(who, key);
    if (name == "lost-update")
      return fmt::format("{} and {} both read {}, and both changed it.", who, introduce(wrong_.transactions[1]),
                         text_of(reads.front()));
    if (name == "write-behind-read")
      return fmt::format("{} read {}, although the same client made that {} only later, in {}.", who,
                         read_text(txn, wrong_.key, wrong_.transactions[1]),
                         write_text(wrong_.transactions[1], wrong_.key), introduce(wrong_.transactions[1]));
    for (const Step& read : reads) {
      if (name == "unwritten-read" && reader_.lost_initial(read))
        return fmt::format("{} read {} without its initial value {}, which no transaction removed.", who, key_text(key),
                           clip(reader_.initial_of(key).to_string(), 40));
      const std::vector<Token> seen = seen_by(read);
      std::set<Token> before;
      for (std::size_t at = 0; at < seen.size(); ++at) {
        const std::string fault = fault_of(txn, read, seen, at, !before.insert(seen[at]).second);
        if (!fault.empty()) return fmt::format("{} read {} in {}{}.", who, shown(seen[at]), key_text(key), fault);
      }
    }
    std::vector<std::string> deeds;
    for (const Step& step : steps_in(reader_.steps(txn))) {
      if (step.key == key)
        deeds.push_back(step.kind == Step::read
                            ? "read " + text_of(step)
                            : (step.kind == Step::write ? "wrote " : "appended ") + shown(step.value));
    }
    return fmt::format("{} {}: it {}.", who, name == "internal" ? "did not see its own write" : "saw a key change",
                       clip(fmt::format("{}", fmt::join(deeds, ", then ")), 400));
  }

  // --- cycles ---

  // How one that reads from another, or follows it, knows of it.
  std::string acquaintance(Id known, Id knower) {
    for (const Index::Read& read : index_.reads_of(knower)) {
      if (index_.writer(read.version) != known) continue;
      const Token key = index_.keys[index_.writes[read.version].key].token;
      keys_.insert(key);
      return fmt::format("T{} saw T{}'s {}", knower, known, write_text(known, reader_.value_of(key)));
    }
    return fmt::format("one client did T{} and then T{}", known, knower);
  }

  std::string known_text(const Dependency& edge) {
    std::vector<std::string> hops;
    Id known = edge.from;
    for (const Id witness : edge.witnesses) hops.push_back(acquaintance(std::exchange(known, witness), witness));
    hops.push_back(acquaintance(known, edge.via));
    if (keys_.size() > keys_with_writers_.size()) find_writers();
    if (hops.size() > 4) hops = {hops.front(), "…", hops.back()};
    if (edge.via == edge.to)
      return fmt::format("{}, before the {}", fmt::join(hops, ", "), write_text(edge.to, edge.key));
    return fmt::format("{}, and T{} read {} instead of T{}'s {}", fmt::join(hops, ", "), edge.via,
                       read_text(edge.via, edge.key, edge.to), edge.from, write_text(edge.from, edge.key));
  }

  std::string reason_for(const Dependency& edge) {
    switch (edge.kind) {
      case Dependency::ww:
        return fmt::format("T{}'s {} came before T{}'s {}", edge.from, write_text(edge.from, edge.key), edge.to,
                           write_text(edge.to, edge.key));
      case Dependency::wr: return fmt::format("T{} saw T{}'s {}", edge.to, edge.from, write_text(edge.from, edge.key));
      case Dependency::rw:
        return fmt::format("T{} read {} and so missed T{}'s {}", edge.from, read_text(edge.from, edge.key, edge.via),
                           edge.to, write_text(edge.to, edge.key));
      case Dependency::session: return fmt::format("one client did T{} and then T{}", edge.from, edge.to);
      case Dependency::real_time: return fmt::format("T{} {}", edge.from, time_text(edge));
      case Dependency::known: break;
    }
    return known_text(edge);
  }

  // A read, and what had completed before it: the write that it missed, or a read that saw that. Empty: the cycle is another.
  std::string stale_sentence(const Cycle& cycle) {
    const Dependency &missed = cycle.front(), &time = cycle.back();
    const bool was_seen = cycle.size() == 3 && cycle[1].kind == Dependency::wr && cycle[1].key == missed.key;
    if (missed.kind != Dependency::rw || (time.kind != Dependency::real_time && time.kind != Dependency::session) ||
        (cycle.size() != 2 && !was_seen))
      return {};
    const std::string reader = introduce(missed.from), earlier = introduce(time.from),
                      read = read_text(missed.from, missed.key, missed.via);
    anomaly_.key = missed.key;
    anomaly_.contradicted = time.from;
    anomaly_.gap = gap_of(time);
    if (!was_seen)
      return fmt::format("Stale read: {} read {}, although the {} by {} had {}.", reader, read,
                         write_text(missed.to, missed.key), earlier, time_text(time));
    return fmt::format("{}: {} read {}, although {} had read {} and {}.", going_back(missed.to, missed.key), reader,
                       read, earlier, read_text(time.from, missed.key, missed.to), time_text(time));
  }

  std::string_view going_back(Id writer, const Value& key) const {
    return steps(writer, token(key), false).back().kind == Step::append ? "A list shrank" : "A value went back";
  }

  [[nodiscard]] bool ended_before(Id one, Id other) const {
    return one != none && other != none && reader_.is_ok(one) && history_.completed(one) < history_.invoked(other);
  }

  // Whether the case puts a write before one that had already completed.
  [[nodiscard]] bool reverses_time(const Cycle& cycle) const {
    return std::ranges::any_of(cycle, [this](const Dependency& edge) {
      return (edge.kind == Dependency::ww && ended_before(edge.to, edge.from)) ||
             (edge.kind == Dependency::rw && ended_before(edge.to, edge.via));
    });
  }

  // Where the order of some writes is unknown, each cycle holds only in its own case.
  std::string cases_sentence() {
    constexpr std::size_t most_drawn = 4, most_told = 2;
    std::vector<Cycle> cycles = wrong_.cycles;
    const std::size_t reversed =
        std::ranges::stable_partition(cycles, [this](const Cycle& one) { return !reverses_time(one); }).size();
    for (std::size_t n = 0; n < std::min(cycles.size(), most_drawn); ++n) {
      auto& told = anomaly_.cycles.emplace_back();
      for (const Dependency& edge : cycles[n]) told.push_back({edge, reason_for(edge)});
    }
    if (cycles.size() == 1) return cycle_sentence(cycles.front());
    if (cycles.size() == reversed + 1)
      return cycle_sentence(cycles.front()) +
             " This takes the writes in their order in time; any other order leads to a cycle, too.";
    std::string text = "The order of some writes is unknown, and each order leads to a cycle.";
    for (std::size_t n = 0; n < most_told; ++n)
      text += fmt::format(" Case {} of {}: {}", n + 1, cycles.size(), cycle_sentence(cycles[n]));
    return text;
  }

  std::string cycle_sentence(Cycle cycle) {
    constexpr std::size_t most_told = 6;
    std::ranges::rotate(cycle, std::ranges::find_if(cycle, [](const Dependency& edge) {
                          return edge.kind == Dependency::rw || edge.kind == Dependency::known;
                        }));
    if (std::string stale = stale_sentence(cycle); !stale.empty()) return stale;
    const Dependency& first = cycle.front();
    const bool reads_behind = first.kind == Dependency::known && first.via != first.to &&
                              (cycle.size() == 1 || (cycle.size() == 2 && cycle[1].kind != Dependency::known));
    const std::string one = introduce(reads_behind ? first.via : first.from),
                      other = introduce(reads_behind ? first.from : first.to);
    if (reads_behind) {
      const std::string what = wrong_.anomaly == "non-monotonic-read"
                                   ? fmt::format("{} for {} after {}", going_back(first.from, first.key), one, other)
                                   : fmt::format("{} missed a write of {}", one, other);
      return fmt::format("{}: {}.", what, reason_for(first));
    }
    std::vector<std::string> reasons;
    for (std::size_t i = 0; i < std::min(cycle.size(), most_told); ++i) reasons.push_back(reason_for(cycle[i]));
    if (cycle.size() > most_told) reasons.push_back(fmt::format("and so on, through {} transactions", cycle.size()));
    const bool is_skew = wrong_.anomaly == "G2-item" && cycle.size() == 2 && cycle[1].kind == Dependency::rw;
    const bool is_fork = wrong_.anomaly == "G-nonadjacent" && cycle.size() == 4 && cycle[1].kind == Dependency::wr &&
                         cycle[3].kind == Dependency::wr;
    return fmt::format("{}{} and {} must each come before the other: {}.{}",
                       is_skew   ? "Write skew: "
                       : is_fork ? "Long fork: "
                                 : "",
                       one, other, fmt::join(reasons, "; "), order_evidence(cycle));
  }

  // A cycle of writes alone proves nothing without a read that shows their order.
  std::string order_evidence(const Cycle& cycle) {
    if (std::ranges::any_of(cycle, [](const Dependency& edge) {
          return edge.kind == Dependency::wr || edge.kind == Dependency::rw || edge.kind == Dependency::known;
        }))
      return {};
    std::string text;
    std::set<std::pair<Id, Value>> told;
    for (const Dependency& edge : cycle) {
      if (edge.witnesses.empty() || told.size() == 3 || !told.emplace(edge.witnesses[0], edge.key).second) continue;
      const auto& reads = steps(edge.witnesses[0], token(edge.key), true);
      const auto longest = std::ranges::max_element(reads, {}, &Step::count);
      text += fmt::format(" {} read {}.", introduce(edge.witnesses[0]), text_of(*longest));
    }
    return text;
  }

  // --- shrinking ---

  bool keep_if_wrong(const std::set<Id>& transactions, const Value& initial, const std::function<bool()>& stop) {
    std::set<Written> hidden;
    for (const auto& [written, writer] : writers_) {
      if (!transactions.contains(writer)) hidden.insert(hidden.end(), written);
    }
    std::vector<Event> events = excerpt(reader_, transactions, keys_, hidden);
    if (!breaks(history_of(events), *find_level(proof_.level), initial, stop)) return false;
    anomaly_.excerpt = std::move(events);
    cited_ = transactions;
    return true;
  }

  // Adds whom the cited have read, and who has read those whose outcome is unknown.
  void widen() {
    for (const Id txn : std::set(cited_)) {
      for (const Step& step : steps_in(reader_.steps(txn))) {
        if (const auto seen = seen_by(step); step.kind == Step::read && !seen.empty())
          cited_.insert(writer_of(step.key, seen.back()));
      }
      for (const Index::Read& read : index_.reads_of(txn)) {
        if (keys_.contains(index_.keys[index_.writes[read.version].key].token))
          cited_.insert(index_.writer(read.version));
      }
      index_.versions_of(txn, [&](Id version) {
        const Index::Write& write = index_.writes[version];
        const Index::Key& key = index_.keys[write.key];
        if (reader_.is_ok(txn) || (write.first_read == none && write.before == none)) return;
        cited_.insert(write.first_read != none ? index_.reads[write.first_read].txn : key.longest_reader);
        keys_.insert(key.token);
      });
    }
    if (keys_.size() > keys_with_writers_.size()) find_writers();
    cited_.erase(none);
  }

  void shrink(const CheckOptions& options) {
    constexpr std::size_t most_to_try = 200;
    const auto now = [&] { return options.elapsed ? options.elapsed() : Duration(); };
    const std::function<bool()> stop = [&, began = now()] {
      const bool is_over = (options.cancelled && options.cancelled()) || now() >= options.time_limit ||
                           now() - began > options.explain_limit;
      if (is_over) anomaly_.doubt = "there was no time to shrink it";
      return is_over;
    };
    anomaly_.doubt = "there are too many transactions to try removing each";
    if (cited_.size() > 10 * most_to_try || stop()) return;
    std::set<Id> needed = introduced_;
    for (const auto& cycle : anomaly_.cycles) {
      for (const ToldDependency& told : cycle)
        needed.insert({told.edge.from, told.edge.to, told.edge.kind == Dependency::known ? told.edge.via : none});
    }
    for (std::size_t round = 0; !keep_if_wrong(cited_, options.initial, stop); ++round) {
      const std::size_t before = cited_.size() + keys_.size();
      widen();
      if (stop() || round == most_to_try || before == cited_.size() + keys_.size()) return;
    }
    if (cited_.size() > most_to_try) return;
    for (const Id txn : std::set(cited_)) {
      std::set<Id> fewer = cited_;
      fewer.erase(txn);
      if (stop()) return;
      if (!needed.contains(txn)) keep_if_wrong(fewer, options.initial, stop);
    }
    anomaly_.doubt = "the transactions that the explanation names were kept";
  }

  const Index& index_;
  const StepReader& reader_;
  const History& history_;
  const LevelProof& proof_;
  const Refutation& wrong_;
  std::size_t difference_ = 0;  // see difference.hpp
  LongTexts long_keys_{longest_key_shown};
  std::set<Id> cited_, introduced_;
  std::set<Token> keys_, keys_with_writers_;
  mutable std::map<Id, std::map<std::pair<Token, bool>, std::vector<Step>>> steps_;  // see steps()
  mutable std::map<std::tuple<Id, Token, Token>, std::size_t> write_places_;         // among the writes of one to a key
  std::map<Written, Id> writers_;                                                    // of these keys
  Anomaly anomaly_;
};

}  // namespace

Anomaly tell(const Index& index, const LevelProof& proof, const CheckOptions& options) {
  return Teller(index, proof).tell(options);
}

}  // namespace faultline::txn
