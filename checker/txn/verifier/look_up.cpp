// That a level is broken: each edge is derived anew from what the cited transactions did to the cited keys.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "verify.hpp"

namespace faultline::txn::verifier {
namespace {

using Txn = OperationIndex;

// Orders of writes that a cycle assumes, by the number of the pair: whether its first comes first.
using Assumptions = std::map<std::size_t, bool>;

// Whether every way to decide the pairs meets all assumptions of some cycle (Davis, Logemann and Loveland 1962).
bool leaves_no_way(const std::vector<Assumptions>& cycles, std::uint64_t& steps) {
  steps -= std::min<std::uint64_t>(steps, cycles.size());
  if (cycles.empty() || steps == 0) return false;
  const Assumptions& nearest = *std::ranges::min_element(cycles, {}, [](const Assumptions& one) { return one.size(); });
  if (nearest.empty()) return true;
  const std::size_t pair = nearest.begin()->first;
  return std::ranges::all_of(std::array{false, true}, [&](bool choice) {
    std::vector<Assumptions> left;
    for (const Assumptions& cycle : cycles) {
      if (!cycle.contains(pair) || cycle.at(pair) == choice) left.emplace_back(cycle).erase(pair);
    }
    return leaves_no_way(left, steps);
  });
}

// All that transactions did to one key.
class Ledger {
 public:
  explicit Ledger(const StepReader& reader) : reader_(reader) {}

  void add(Txn txn, const Step& step) {
    if (step.kind == Step::read ? !reader_.is_ok(txn) : reader_.outcome(txn) == Outcome::fail) return;
    steps_[txn].push_back(step);
    if (step.kind != Step::read) writes_[txn].push_back(step.value);
    is_list |= step.kind == Step::append || step.form == Step::list;
    if (step.kind != Step::read)
      is_ambiguous |=
          !writers_.emplace(step.value, txn).second || (step.kind == Step::write && reader_.saw_beginning(step));
    if (step.elements.size() > longest.size()) longest = step.elements;
  }

  std::span<const Step> steps(Txn txn) const {
    return steps_.contains(txn) ? std::span(steps_.at(txn)) : std::span<const Step>();
  }
  std::vector<Token> seen(const Step& step) const {
    return step.kind == Step::read && step.form == Step::one && !reader_.saw_beginning(step)
               ? std::vector{step.value}
               : elements_in(step.elements);
  }
  Txn writer(Token value) const { return writers_.contains(value) ? writers_.at(value) : none; }

  std::span<const Token> writes(Txn txn) const {
    return writes_.contains(txn) ? std::span(writes_.at(txn)) : std::span<const Token>();
  }

  // Whose versions it has read, in order; none: the beginning. Nothing: a read shows no committed state followed by its own writes.
  const std::optional<std::vector<Txn>>& sources(Txn txn) const {
    const auto [found, is_new] = sources_.try_emplace(txn);
    if (is_new) found->second = derive_sources(txn);
    return found->second;
  }
  std::optional<std::vector<Txn>> derive_sources(Txn txn) const {
    std::vector<Txn> all;
    std::vector<Token> own;
    for (const Step& step : steps(txn)) {
      if (step.kind == Step::write) own.clear();
      if (step.kind != Step::read) {
        own.push_back(step.value);
        continue;
      }
      std::vector<Token> rest = seen(step);
      const auto take_off = [&](std::span<const Token> end) {
        return end.size() <= rest.size() && std::equal(end.rbegin(), end.rend(), rest.rbegin()) &&
               (rest.resize(rest.size() - end.size()), true);
      };
      if (!take_off(own)) return std::nullopt;
      if (is_list || own.empty()) all.push_back(rest.empty() ? none : writer(rest.back()));
      for (std::set<Txn> met{none}; !rest.empty();) {
        const Txn other = writer(rest.back());
        if (!met.insert(other).second || (other == txn && (met.size() == 2 || !own.empty()))) return std::nullopt;
        if (!take_off(is_list ? writes(other) : writes(other).last(1))) return std::nullopt;
      }
    }
    return all;
  }

  bool has_read(Txn txn, Txn source) const { return sources(txn) && std::ranges::count(*sources(txn), source) > 0; }

  bool is_seen(Txn txn) const {
    if (!seen_writers_) {
      seen_writers_.emplace();
      for (const auto& entry : steps_) {
        for (const Step& step : entry.second) {
          for (const Token value : seen(step)) seen_writers_->insert(writer(value));
        }
      }
    }
    return seen_writers_->contains(txn);
  }

  // Of its client before `txn`: the last that was ok and read a version, or wrote.
  Txn last_before(Txn txn, bool reads) const {
    const auto client = [&](Txn of) { return reader_.history().process(reader_.history().invoked(of)); };
    for (auto at = std::make_reverse_iterator(steps_.lower_bound(txn)); at != steps_.rend(); ++at) {
      const Txn other = at->first;
      if (reader_.is_ok(other) && client(other) == client(txn) &&
          (reads ? sources(other) != std::vector<Txn>() : !writes(other).empty()))
        return other;
    }
    return none;
  }

  bool is_list = false, is_ambiguous = false;
  std::string_view longest;

 private:
  const StepReader& reader_;
  std::map<Txn, std::vector<Step>> steps_;
  std::map<Txn, std::vector<Token>> writes_;
  std::map<Token, Txn> writers_;
  // Derived on demand, after the last add().
  mutable std::map<Txn, std::optional<std::vector<Txn>>> sources_;
  mutable std::optional<std::set<Txn>> seen_writers_;
};

class LookUp {
 public:
  LookUp(const StepReader& reader, const Level& level, const Refutation& claim, const std::function<bool()>& stop)
      : reader_(reader),
        history_(reader.history()),
        level_(level),
        claim_(claim),
        stop_(stop),
        nothing_(reader),
        is_isolated_(level.rule == Level::snapshot || level.rule == Level::serial) {}

  Objection run(std::uint64_t steps) {
    if (Objection wrong = open_ledgers(); !wrong.empty()) return wrong;
    if (claim_.cycles.empty())
      return contradict_each_other() ? "" : "what the transactions did to the key does not refute it";
    std::vector<Assumptions> cases;
    for (const Cycle& cycle : claim_.cycles) {
      if (cycle.empty()) return "a cycle is empty";
      for (std::size_t i = 0; i < cycle.size(); ++i) {
        if (is_out_of_time(1000)) return Objection(out_of_time);
        const Dependency &edge = cycle[i], &next = cycle[(i + 1) % cycle.size()];
        const bool to_beginning = edge.to == none && edge.kind == Dependency::known;
        if (edge.from == edge.to || !has_committed(edge.from) || (edge.to != next.from && !to_beginning))
          return "the edges do not form a cycle of committed transactions";
        if (level_.rule != Level::serial && edge.kind == Dependency::rw && next.kind == Dependency::rw)
          return "the level allows two rw in a row";
        if (!is_shown(edge))
          return fmt::format("the history does not show {} from T{} to T{}", to_string(edge.kind), edge.from, edge.to);
      }
      cases.push_back(std::exchange(assumed_, {}));
    }
    return leaves_no_way(cases, steps) ? ""
           : steps == 0                ? Objection(out_of_time)
                                       : "there is an order of the writes that closes none of the cycles";
  }

 private:
  // A small proof is finished whatever the clock says.
  bool is_out_of_time(std::uint64_t work) {
    const std::uint64_t before = std::exchange(work_, work_ + work);
    return before >> 16 != work_ >> 16 && stop_ && stop_();
  }

  // Of all keys that a cited transaction has touched.
  Objection open_ledgers() {
    std::vector<Txn> cited = claim_.transactions;
    for (const Cycle& cycle : claim_.cycles) {
      for (const Dependency& edge : cycle) {
        cited.insert(cited.end(), {edge.from, edge.via == none ? edge.from : edge.via});
        cited.insert(cited.end(), edge.witnesses.begin(), edge.witnesses.end());
      }
    }
    for (const Txn txn : std::set(cited.begin(), cited.end())) {
      if (txn >= history_.operation_count()) return fmt::format("there is no T{}", txn);
      for (const Step& step : steps_in(reader_.steps(txn))) ledgers_.try_emplace(step.key, reader_);
    }
    for (Txn txn = 0; txn < history_.operation_count(); ++txn) {
      for (std::string_view steps = reader_.steps(txn); !steps.empty();) {
        if (is_out_of_time(1)) return Objection(out_of_time);
        const Step step = take_step(steps);
        if (const auto found = ledgers_.find(step.key); found != ledgers_.end()) found->second.add(txn, step);
      }
    }
    return std::ranges::any_of(ledgers_, [](const auto& entry) { return entry.second.is_ambiguous; })
               ? "a value is written twice"
               : "";
  }

  const Ledger& ledger_of(const Value& key) const {
    const auto token = reader_.find(key);
    return token && ledgers_.contains(*token) ? ledgers_.at(*token) : nothing_;
  }

  bool contradict_each_other() const {
    if (claim_.transactions.empty()) return false;
    const Ledger& key = ledger_of(claim_.key);
    const Txn one = claim_.transactions.front(), other = claim_.transactions.back();
    for (const Step& step : key.steps(one)) {
      const std::vector<Token> elements = key.seen(step);
      if (std::set(elements.begin(), elements.end()).size() < elements.size()) return true;
    }
    if (level_.rule != Level::uncommitted && have_forked({key.steps(one), key.steps(other)})) return true;
    const auto& sources = key.sources(one);
    if (!sources || (is_isolated_ && !key.sources(other))) return level_.rule != Level::uncommitted;
    if (level_.rule == Level::writes_follow_reads && !sources->empty() && sources->back() == other)
      return key.last_before(other, true) == one && key.sources(other) == std::vector<Txn>();
    if (level_.rule >= Level::atomic && level_.rule <= Level::serial &&
        std::set(sources->begin(), sources->end()).size() > 1)
      return true;
    return is_isolated_ && one != other && !sources->empty() && key.has_read(other, sources->front()) &&
           !key.writes(one).empty() && !key.writes(other).empty();
  }

  bool has_committed(Txn txn) const {
    return reader_.is_ok(txn) ||
           (level_.rule != Level::uncommitted && std::ranges::any_of(ledgers_, [&](const auto& entry) {
              return !entry.second.writes(txn).empty() && entry.second.is_seen(txn);
            }));
  }
  bool completed_before(Txn a, Txn b) const { return reader_.is_ok(a) && history_.completed(a) < history_.invoked(b); }
  bool in_session(Txn a, Txn b) const {
    return completed_before(a, b) && history_.process(history_.invoked(a)) == history_.process(history_.invoked(b));
  }

  bool is_shown(const Dependency& edge) {
    const Ledger& key = ledger_of(edge.key);
    switch (edge.kind) {
      case Dependency::session: return level_.timing != Level::any && in_session(edge.from, edge.to);
      case Dependency::real_time: return level_.timing == Level::strict && completed_before(edge.from, edge.to);
      case Dependency::wr: return level_.rule != Level::uncommitted && key.has_read(edge.to, edge.from);
      case Dependency::ww: return writes_before(edge, edge.from);
      case Dependency::rw: return is_isolated_ && key.has_read(edge.from, edge.via) && writes_before(edge, edge.via);
      case Dependency::known: break;
    }
    if (edge.via == none || key.writes(edge.from).empty()) return false;
    return level_.rule > Level::serial ? is_promised(edge, key) : key.has_read(edge.via, edge.to) && is_known(edge);
  }

  bool is_known(const Dependency& edge) const {
    if (level_.rule != Level::causal && (level_.rule != Level::atomic || !edge.witnesses.empty())) return false;
    std::vector<Txn> way = edge.witnesses;
    way.push_back(edge.via);
    Txn known = edge.from;
    return std::ranges::all_of(way, [&](Txn knower) {
      const Txn source = std::exchange(known, knower);
      return has_committed(knower) &&
             ((level_.timing == Level::session && in_session(source, knower)) ||
              std::ranges::any_of(ledgers_, [&](const auto& entry) { return entry.second.has_read(knower, source); }));
    });
  }

  // By the guarantees of a session.
  bool is_promised(const Dependency& edge, const Ledger& key) const {
    const bool writes = edge.via == edge.to && !key.writes(edge.to).empty();
    if (level_.rule == Level::read_your_writes || level_.rule == Level::monotonic_writes)
      return key.last_before(edge.via, false) == edge.from &&
             (level_.rule == Level::monotonic_writes ? writes : key.has_read(edge.via, edge.to));
    std::vector<Txn> read;
    for (const Txn txn : {key.last_before(edge.via, true), edge.via}) {
      for (const Txn source : key.sources(txn).value_or(std::vector<Txn>())) read.push_back(source);
    }
    if (level_.rule == Level::writes_follow_reads) return writes && !read.empty() && read.back() == edge.from;
    return std::find(std::ranges::find(read, edge.from), read.end(), edge.to) != read.end();
  }

  // Whether the version of `earlier` (none: the beginning) precedes that of edge.to, or may be assumed to.
  bool writes_before(const Dependency& edge, Txn earlier) {
    const Ledger& key = ledger_of(edge.key);
    if (key.writes(edge.to).empty() || earlier == edge.to || (earlier != none && key.writes(earlier).empty()))
      return false;
    if (earlier == none) return true;
    if (!edge.witnesses.empty())
      return std::ranges::any_of(key.steps(edge.witnesses.front()),
                                 [&](const Step& step) { return lists_before(key, step, earlier, edge.to); });
    if (!is_isolated_) return false;
    // Nothing comes between a version and the one whose writer has read it, so whole lines of descent precede each other.
    const std::vector<Txn> a = descent(key, earlier), b = descent(key, edge.to);
    if (std::ranges::count(b, earlier) > 0) return true;
    if (a.back() == b.back() || b.back() == none) return false;
    if (a.back() == none) return true;
    const std::size_t pair =
        pairs_.try_emplace({edge.key, std::min(a.back(), b.back()), std::max(a.back(), b.back())}, pairs_.size())
            .first->second;
    return assumed_.try_emplace(pair, a.back() < b.back()).first->second == (a.back() < b.back());
  }

  bool lists_before(const Ledger& key, const Step& read, Txn earlier, Txn later) const {
    std::vector<Txn> writers;
    for (const Token element : elements_in(read.elements)) writers.push_back(key.writer(element));
    const auto first = std::ranges::find(writers, earlier);
    if (level_.rule == Level::uncommitted)
      return read.elements == key.longest && std::find(first, writers.end(), later) != writers.end();
    return first < std::ranges::find(writers, later);
  }

  static std::vector<Txn> descent(const Ledger& key, Txn txn) {
    std::vector<Txn> line{txn};
    for (std::set<Txn> met{none}; !key.is_list && met.insert(line.back()).second;) {
      if (const auto sources = key.sources(line.back()); sources && !sources->empty()) line.push_back(sources->back());
    }
    return line;
  }

  const StepReader& reader_;
  const History& history_;
  const Level& level_;
  const Refutation& claim_;
  const std::function<bool()>& stop_;
  std::uint64_t work_ = 0;
  const Ledger nothing_;
  const bool is_isolated_;
  std::map<Token, Ledger> ledgers_;
  std::map<std::tuple<Value, Txn, Txn>, std::size_t> pairs_;
  Assumptions assumed_;  // by the cycle under way
};

}  // namespace

Objection look_up(const StepReader& reader, const Level& level, const Refutation& refutation,
                  const VerifyOptions& options) {
  const Objection wrong = LookUp(reader, level, refutation, options.stop).run(options.max_steps);
  return !wrong.empty() || is_named_rightly(reader, level, refutation) ? wrong : Objection(wrong_name);
}

}  // namespace faultline::txn::verifier
