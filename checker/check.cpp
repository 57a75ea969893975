#include <faultline/assert.hpp>
#include <faultline/certificate.hpp>
#include <faultline/checker.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <new>
#include <numeric>
#include <optional>
#include <tuple>

#include "checker/consistency.hpp"
#include "cumulative/cumulative.hpp"
#include "engines.hpp"
#include "explain/explain.hpp"
#include "explain/time_limit.hpp"
#include "hinges.hpp"
#include "models/delete_answers.hpp"
#include "models/kv_register.hpp"
#include "models/plain.hpp"
#include "mvcc/verdict.hpp"
#include "parallel.hpp"
#include "prepare.hpp"
#include "proof/given_model.hpp"
#include "proof/sweep.hpp"
#include "recording_hints.hpp"
#include "register/register.hpp"
#include "tested.hpp"
#include "txn/judge.hpp"
#include "weak/weak.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_explained = 5;  // anomalies; a sixth would not be read
constexpr std::string_view interrupted = "interrupted";
constexpr std::string_view not_judged = "another key is already invalid";
constexpr std::string_view out_of_memory = "the process ran out of memory";  // though no limit was reached

// All of them are in a complete order.
template <class Operations>
std::size_t completed_of(const Operations& operations) {
  return static_cast<std::size_t>(
      std::count_if(operations.begin(), operations.end(), [](const auto& o) { return o.completed != none; }));
}

// How a register's key is compiled and judged straight from the columns of the history: no Items are made for it.
struct ColumnEngine {
  std::function<RegisterProblem(std::span<const OperationIndex>, const Budget&)> compile;
  std::function<SearchResult(const RegisterProblem&, const Budget&)> search;

  explicit operator bool() const { return search != nullptr; }
};

KeyVerdict undecided(std::string_view why) {
  return {.kind = VerdictKind::unknown, .engine = "none", .order = {}, .reason = std::string(why)};
}

// Where a key's history died, and what else the engine knows of the reason. Until it has been explained, that stands where
// a valid key has its order: with millions of keys, nothing else has room for it.
std::vector<OperationIndex> noted_death(SearchResult found) {
  std::vector<OperationIndex> note = std::move(found.core);
  for (const ItemPrice& one : found.prices) note.insert(note.end(), {one.item, one.price});
  note.insert(note.end(), {static_cast<OperationIndex>(found.prices.size()), found.since, found.died_at});
  return note;
}

SearchResult death_of(const KeyVerdict& key) {
  SearchResult found{.kind = VerdictKind::invalid, .core = key.order};
  const auto take = [&] {
    const OperationIndex last = found.core.back();
    found.core.pop_back();
    return last;
  };
  found.died_at = take();
  found.since = take();
  found.prices.resize(take());
  for (ItemPrice& one : found.prices) {
    one.price = take();
    one.item = take();
  }
  return found;
}

// Translates every operation that the result names.
template <class Translate>
void renumber(SearchResult& found, Translate translate) {
  for (std::vector<std::uint32_t>* numbers : {&found.order, &found.core}) {
    for (std::uint32_t& i : *numbers) i = translate(i);
  }
  for (ItemPrice& one : found.prices) one.item = translate(one.item);
  if (found.since != none) found.since = translate(found.since);
}

// The first completion of an item that a legal prefix lacks, or none.
EventIndex first_unexplained(const Items& items, const std::vector<std::uint32_t>& prefix) {
  std::vector<bool> placed(items.size());
  for (const std::uint32_t i : prefix) placed[i] = true;
  EventIndex first = none;
  for (std::size_t i = 0; i < items.size(); ++i) {
    if (!placed[i]) first = std::min(first, items[i].completed);
  }
  return first;
}

// Keys of one kind keep their order. In place, but for four bytes a key, and for nothing if there is nothing to do.
void put_worst_first(std::vector<KeyVerdict>& keys) {
  const auto worse = [](const KeyVerdict& a, const KeyVerdict& b) { return a.kind > b.kind; };
  if (std::is_sorted(keys.begin(), keys.end(), worse)) return;
  std::vector<std::uint32_t> from;  // by place: which key comes there
  from.reserve(keys.size());
  for (const VerdictKind kind : {VerdictKind::invalid, VerdictKind::unknown, VerdictKind::valid}) {
    for (std::uint32_t i = 0; i < keys.size(); ++i) {
      if (keys[i].kind == kind) from.push_back(i);
    }
  }
  for (std::uint32_t start = 0; start < keys.size(); ++start) {
    if (from[start] == start) continue;
    KeyVerdict first = std::move(keys[start]);
    std::uint32_t place = start;
    while (from[place] != start) {
      keys[place] = std::move(keys[from[place]]);
      place = std::exchange(from[place], place);
    }
    keys[place] = std::move(first);
    from[place] = place;
  }
}

class Check {
 public:
  Check(const History& history, const ModelRules& rules, ModelView view, AtFirst at_first, Engine engine,
        ColumnEngine columns, const CheckOptions& options)
      : history_(history),
        rules_(rules),
        view_(std::move(view)),
        at_first_(std::move(at_first)),
        engine_(std::move(engine)),
        columns_(std::move(columns)),
        options_(options) {
    verdict_.model = rules.model;
  }

  Result<Verdict> run() {
    const Duration begun = now();
    auto prepared = Preparation::make(history_, rules_, options_, budget_of_all());
    if (!prepared) return prepared.error();
    keys_.emplace(std::move(prepared).value());
    verdict_.operations = history_.operation_count();
    verdict_.keys = keys_->keys();
    verdict_.failed_operations = keys_->failed();
    verdict_.open_operations = keys_->open();
    verdict_.ignored = keys_->ignored();
    verdict_.unchecked = keys_->unchecked();
    if (!may_hold_verdicts()) {
      verdict_.unfinished = stopped_by_memory;
      conclude();
      return std::move(verdict_);
    }
    verdict_.by_key.resize(keys_->keys());
    search_all();
    search_again();
    leave_the_rest();
    if (options_.explain) explain_anomalies(explaining_limit(options_, now() - begun));
    sum_up();
    conclude();
    verdict_.cost.time = now() - begun;
    return std::move(verdict_);
  }

 private:
  Duration now() const { return options_.elapsed ? options_.elapsed() : Duration{}; }
  bool cancelled() const { return options_.cancelled && options_.cancelled(); }
  [[nodiscard]] bool out_of_time(Duration at) const { return options_.elapsed && at >= options_.time_limit; }
  bool spent() const { return cancelled() || out_of_time(now()); }
  [[nodiscard]] std::string_view why_stopped() const { return cancelled() ? interrupted : stopped_by_time; }

  [[nodiscard]] Budget budget_of_all() {
    return {.stop = [this] { return poll(true); },
            .memory_limit = options_.memory_limit,
            .why = [this] { return why_stopped(); }};
  }

  // What is held for all keys, whatever the searches need.
  [[nodiscard]] std::uint64_t held_for_all() const {
    constexpr std::uint64_t least = 8;  // bytes that even the order of one operation takes
    const std::uint64_t orders =
        options_.certify
            ? std::max<std::uint64_t>(history_.operation_count() * sizeof(OperationIndex), least * keys_->keys())
            : 0;
    return keys_->bytes() + keys_->keys() * sizeof(KeyVerdict) + orders;
  }
  [[nodiscard]] bool may_hold_verdicts() const {
    constexpr std::size_t few = 1000;  // keys, whose verdicts take next to nothing
    return keys_->keys() <= few || held_for_all() <= options_.memory_limit;
  }

  // The rest is shared by the searches that run at once.
  [[nodiscard]] std::uint64_t memory_for_each(std::size_t searches) const {
    if (options_.memory_limit == UINT64_MAX) return UINT64_MAX;
    const std::uint64_t held = held_for_all();
    return held >= options_.memory_limit ? 0 : (options_.memory_limit - held) / std::max<std::size_t>(searches, 1);
  }

  // The largest keys first, so that no thread begins a long one when the others are done; but in order where only the
  // keys up to the first invalid one count. Small ones need no place in a list: they follow as they come.
  [[nodiscard]] bool goes_first(std::size_t key) const {
    constexpr std::size_t small = 256;
    return !options_.stop_at_first && keys_->operations(key).size() > small;
  }
  [[nodiscard]] std::vector<std::size_t> large_keys() const {
    std::vector<std::size_t> keys;
    for (std::size_t key = 0; key < keys_->keys(); ++key) {
      if (goes_first(key)) keys.push_back(key);
    }
    std::stable_sort(keys.begin(), keys.end(), [this](std::size_t a, std::size_t b) {
      return keys_->operations(a).size() > keys_->operations(b).size();
    });
    return keys;
  }

  void search_all() {
    const std::size_t at_once = std::min<std::size_t>(std::max(options_.threads, 1U), keys_->keys());
    const std::uint64_t memory = memory_for_each(at_once);
    const std::vector<std::size_t> large = large_keys();
    const auto search_next = [&](std::size_t i) {
      const std::size_t key = i < large.size() ? large[i] : i - large.size();
      if (i < large.size() || !goes_first(key)) search(key, memory, at_once <= 1);
    };
    for_each_in_parallel(large.size() + (large.size() < keys_->keys() ? keys_->keys() : 0), options_.threads,
                         search_next, [this] { tell_progress(); });
  }

  // A key that ran out of its share of memory gets all of it: so the verdict does not depend on the number of threads.
  void search_again() {
    if (options_.threads <= 1) return;
    for (std::size_t key = 0; key < keys_->keys(); ++key) {
      const KeyVerdict& found = verdict_.by_key[key];
      const bool short_of_memory = found.reason == stopped_by_memory || found.reason == out_of_memory;
      if (short_of_memory && !spent()) search(key, memory_for_each(1), true);
    }
  }

  void search(std::size_t key, std::uint64_t memory, bool alone) {
    KeyVerdict judged;
    const Duration begun = now();
    if (skips(key) || cancelled() || out_of_time(begun)) {
      judged = undecided(skips(key) ? not_judged : why_stopped());
    } else {
      const auto stop = [this, alone, key] { return poll(alone) || skips(key); };
      const Budget budget{.stop = std::cref(stop), .memory_limit = memory, .why = [this, key] {
                            return skips(key) ? not_judged : why_stopped();
                          }};
      // The monitor for versioned registers needs Items, and saves more time than it takes to make them.
      const bool versions = options_.engine == "auto" && keys_->names_versions(key);
      const bool straight = columns_ && !versions;
      try {
        judged = straight ? judge_columns(key, budget) : judge_items(key, budget);
      } catch (const std::bad_alloc&) {  // the process may have less than the limit it was given
        judged = undecided(out_of_memory);
      }
      judged.cost.time = now() - begun;
    }
    judged.key = keys_->key(key);
    judged.operations = keys_->operations(key).size();
    if (judged.kind == VerdictKind::invalid) lower(first_invalid_, key);
    ++done_[static_cast<std::size_t>(judged.kind)];
    configurations_ += judged.cost.configurations;
    verdict_.by_key[key] = std::move(judged);
  }

  KeyVerdict judge_columns(std::size_t key, const Budget& budget) const {
    SearchResult found = columns_.search(columns_.compile(keys_->operations(key), budget), budget);
    return kept(std::move(found), 0, [](OperationIndex o) { return o; });
  }

  KeyVerdict judge_items(std::size_t key, Budget budget) const {
    const auto made = keys_->items(key, budget);
    if (!made.unfinished.empty()) return undecided(made.unfinished);
    if (made.items.empty()) return {.kind = VerdictKind::valid, .engine = "none", .order = {}, .reason = {}};
    const std::uint64_t held = made.items.capacity() * sizeof(Item);
    if (budget.memory_limit != UINT64_MAX) budget.memory_limit -= held;
    SearchResult found = engine_(made.items, budget);
    if (found.kind == VerdictKind::valid) found.prefix = completed_of(made.items);
    if (found.kind == VerdictKind::unknown && found.legal_before == none && found.prefix <= found.order.size())
      found.legal_before = first_unexplained(made.items, found.order);
    return kept(std::move(found), held, [&](std::uint32_t i) { return made.items[i].operation; });
  }

  // `operation_of` maps what the engine numbered to operations; `held` is what it was given.
  template <class OperationOf>
  KeyVerdict kept(SearchResult found, std::uint64_t held, OperationOf operation_of) const {
    KeyVerdict judged{.kind = found.kind,
                      .engine = std::move(found.engine),
                      .longest_prefix = found.prefix,
                      .cost = found.cost,
                      .order = {},
                      .reason = {}};
    if (found.kind == VerdictKind::unknown) judged.reason = std::move(found.reason);
    judged.legal_before = found.legal_before;
    judged.cost.peak_bytes += held;
    if (found.kind != VerdictKind::valid) {
      const auto completed = std::count_if(found.order.begin(), found.order.end(), [&](std::uint32_t i) {
        const Outcome outcome = history_.outcome(operation_of(i));
        return outcome == Outcome::ok || outcome == Outcome::fail;
      });
      judged.longest_prefix = std::max(judged.longest_prefix, static_cast<std::size_t>(completed));
    }
    renumber(found, operation_of);
    if (found.kind == VerdictKind::valid && options_.certify) judged.order = std::move(found.order);
    if (found.kind == VerdictKind::invalid) judged.order = noted_death(std::move(found));
    return judged;
  }

  // With stop_at_first the keys behind the first invalid one are left, whether or not some thread has come to them already: so what is
  // reported does not depend on the number of threads.
  [[nodiscard]] bool skips(std::size_t key) const { return options_.stop_at_first && key > first_invalid_; }
  static void lower(std::atomic<std::size_t>& least, std::size_t value) {
    for (std::size_t seen = least; value < seen && !least.compare_exchange_weak(seen, value);) continue;
  }
  void leave_the_rest() {
    for (std::size_t key = 0; key < keys_->keys(); ++key) {
      if (!skips(key)) continue;
      KeyVerdict& left = verdict_.by_key[key];
      left = {.key = std::move(left.key),
              .kind = VerdictKind::unknown,
              .engine = "none",
              .operations = left.operations,
              .order = {},
              .reason = std::string(not_judged)};
    }
  }

  bool poll(bool alone) {
    if (alone) tell_progress();
    return spent();
  }

  void tell_progress() {
    constexpr Duration between = std::chrono::milliseconds(100);
    if (!options_.progress || now() - last_progress_ < between) return;
    last_progress_ = now();
    const auto done = [this](VerdictKind kind) { return done_[static_cast<std::size_t>(kind)].load(); };
    const CheckProgress progress{.keys_total = verdict_.by_key.size(),
                                 .keys_valid = done(VerdictKind::valid),
                                 .keys_invalid = done(VerdictKind::invalid),
                                 .keys_unknown = done(VerdictKind::unknown),
                                 .configurations = configurations_};
    options_.progress(progress);
  }

  void sum_up() {
    for (KeyVerdict& key : verdict_.by_key) {
      verdict_.cost.configurations += key.cost.configurations;
      verdict_.cost.peak_bytes = std::max(verdict_.cost.peak_bytes, key.cost.peak_bytes);
      if (key.kind == VerdictKind::invalid) key.order = {};  // its noted death
    }
    put_worst_first(verdict_.by_key);
  }

  void explain_anomalies(Duration limit) {
    const Duration begun = now();
    const Budget budget{.stop = [this, begun, limit] { return poll(true) || now() - begun > limit; },
                        .memory_limit = memory_for_each(1),
                        .why = [this] { return why_stopped(); }};
    const Stop is_overdue = [&] { return options_.explain_briefly && now() - begun > with_time_for_prefix(limit); };
    for (std::size_t key = 0; key < keys_->keys() && verdict_.anomalies.size() < most_explained; ++key) {
      if (verdict_.by_key[key].kind == VerdictKind::invalid) explain_anomaly(key, budget, is_overdue);
      // The core of a further key would stay as long as its history, and slow to confirm.
      if (options_.explain_briefly && !verdict_.anomalies.empty() && budget.stopped()) break;
    }
    verdict_.explaining = now() - begun;
    // A class before none, few operations before many, a wide gap before a narrow one.
    const auto telling = [](const Anomaly& a) {
      return std::tuple(a.name == "no-legal-order", a.core.size() + a.context.size(), -a.gap.value_or(Duration{}));
    };
    std::stable_sort(verdict_.anomalies.begin(), verdict_.anomalies.end(),
                     [&](const Anomaly& a, const Anomaly& b) { return telling(a) < telling(b); });
  }

  // Whatever time is left: an invalid verdict without a core could not be checked by anybody.
  void explain_anomaly(std::size_t key, const Budget& budget, const Stop& is_overdue) {
    const SearchResult found = death_of(verdict_.by_key[key]);
    const bool is_long_register = columns_ && keys_->operations(key).size() >= least_excerpted;
    std::optional<Anomaly> anomaly;
    if (is_long_register && found.prices.empty()) anomaly = explain_excerpt(key, found.died_at, budget, is_overdue);
    if (!anomaly) anomaly = explain_items(key, found, budget, is_overdue);
    if (!anomaly) return;
    anomaly->key = keys_->key(key);
    verdict_.anomalies.push_back(std::move(*anomaly));
  }

  // Explaining takes some three times what the items do.
  [[nodiscard]] Items items_to_explain(std::size_t key, const Budget& budget) const {
    return keys_->items(key, {.stop = {}, .memory_limit = budget.memory_limit / 4}).items;
  }

  std::optional<Anomaly> explain_items(std::size_t key, SearchResult found, Budget budget, const Stop& is_overdue) {
    const Items items = items_to_explain(key, budget);
    if (items.empty()) return std::nullopt;
    if (budget.memory_limit != UINT64_MAX) budget.memory_limit -= items.capacity() * sizeof(Item);
    renumber(found, [&](OperationIndex o) {
      return static_cast<std::uint32_t>(std::ranges::lower_bound(items, o, {}, &Item::operation) - items.begin());
    });
    return explain(history_, view_, items, found, engine_, budget, is_overdue);
  }

  std::optional<Anomaly> explain_excerpt(std::size_t key, EventIndex died_at, const Budget& budget,
                                         const Stop& is_overdue) {
    const auto item = [this](OperationIndex o) { return keys_->item(o).value(); };
    const auto all_items = [&] { return items_to_explain(key, budget); };
    const Budget whatever_time{.stop = {}, .memory_limit = budget.memory_limit};
    // The problem is a temporary, so that its memory is free again for the explanation.
    const auto excerpt = excerpt_of(
        history_, view_,
        {.problem = columns_.compile(keys_->operations(key), whatever_time), .item = item, .all_items = all_items},
        died_at, engine_, budget);
    return excerpt ? explain(history_, view_, *excerpt, engine_, budget, is_overdue) : std::nullopt;
  }

  void conclude() {
    if (verdict_.unfinished.empty()) verdict_.unfinished = keys_->unfinished();
    if (!verdict_.unfinished.empty()) {
      verdict_.reason = fmt::format("The search stopped: {}, before it had begun.", verdict_.unfinished);
      return;
    }
    if (history_.operation_count() == 0) {
      verdict_.reason = history_.empty() ? "Nothing to check: the history is empty."
                                         : "Nothing to check: the history holds no client operations.";
      return;
    }
    verdict_.kind = VerdictKind::valid;
    for (const KeyVerdict& key : verdict_.by_key) {
      if (key.kind > verdict_.kind) verdict_.kind = key.kind;
      if (verdict_.engine.empty() || verdict_.engine == "none") verdict_.engine = key.engine;
      const bool same = key.engine == verdict_.engine || key.engine == "none";
      if (verdict_.kind == VerdictKind::valid && !same) verdict_.engine = "mixed";
    }
    if (verdict_.kind == VerdictKind::invalid) verdict_.reason = reason_invalid();
    if (verdict_.kind == VerdictKind::unknown) verdict_.reason = reason_unknown();
    if (verdict_.kind == VerdictKind::valid) doubt();
  }

  // A legal order of operations that could not have contradicted each other proves nothing.
  void doubt() {
    verdict_.reason = why_untested(history_, *keys_, rules_, options_, at_first_);
    if (!verdict_.reason.empty()) verdict_.kind = VerdictKind::unknown;
  }

  [[nodiscard]] std::string reason_invalid() const {
    if (!verdict_.anomalies.empty()) return verdict_.anomalies.front().sentence;
    const KeyVerdict& worst = verdict_.by_key.front();
    return fmt::format("No legal order of the {} operations{} exists.", worst.operations, on_key(worst.key));
  }

  [[nodiscard]] std::string reason_unknown() const {
    const auto undecided = std::count_if(verdict_.by_key.begin(), verdict_.by_key.end(),
                                         [](const KeyVerdict& key) { return key.kind == VerdictKind::unknown; });
    const KeyVerdict& first = verdict_.by_key.front();
    return fmt::format(
        "The search stopped: {}; {} of {} keys undecided, the first after a legal prefix of {} operations{}.",
        first.reason, undecided, verdict_.keys, first.longest_prefix, on_key(first.key));
  }

  static std::string on_key(const Value& key) {
    constexpr std::size_t longest_key = 200;
    return key.is_null() ? "" : " on key " + clip(key.to_string(), longest_key);
  }

  const History& history_;
  const ModelRules& rules_;
  const ModelView view_;
  const AtFirst at_first_;
  const Engine engine_;
  const ColumnEngine columns_;  // may be empty
  const CheckOptions& options_;
  std::optional<Preparation> keys_;
  std::atomic<std::size_t> first_invalid_{SIZE_MAX};
  // Read while the searches go on, by whoever tells the progress.
  std::array<std::atomic<std::size_t>, 3> done_{};  // keys by VerdictKind
  std::atomic<std::uint64_t> configurations_{0};
  Duration last_progress_{};
  Verdict verdict_;
};

// The register engines take columns; empty for all others. Only an order that is asked for is put into the history's
// terms.
ColumnEngine column_engine(const AnyModel& model, const History& history, const CheckOptions& options) {
  const auto which = register_engine(options.engine);
  if (!which || !speaks_in_columns(history, options.returns)) return {};
  RegisterRules rules{.initial = {}, .failed_cas = options.failed_cas, .nil_read = options.nil_read};
  if (const auto* read_write = std::get_if<Register>(&model)) {
    rules.initial = read_write->initial;
  } else if (const auto* with_cas = std::get_if<CasRegister>(&model)) {
    rules.initial = with_cas->initial;
  } else if (const auto initial = kv_initial(model); initial && options.engine == "auto" && kv_is_register(history)) {
    rules.initial = *initial;
    rules.empty_text = EmptyText::nil;
  } else {
    return {};
  }
  const auto compile_key = [&history, rules](std::span<const OperationIndex> operations, const Budget& budget) {
    return compile(history, operations, rules, budget);
  };
  const auto search = [which, certify = options.certify](const RegisterProblem& problem, const Budget& budget) {
    if (problem.operations.empty() && problem.unfinished.empty())
      return SearchResult{.kind = VerdictKind::valid, .engine = "none", .reason = {}};
    SearchResult found = search_register(problem, budget, *which, certify ? Witness::always : Witness::if_needed);
    if (found.kind == VerdictKind::valid) {
      found.prefix = completed_of(problem.operations);
      if (!certify) found.order.clear();
    }
    renumber(found, [&](std::uint32_t position) { return problem.operations[position].operation; });
    return found;
  };
  return {.compile = compile_key, .search = search};
}

// `given` has searches of its own for the model, or is null.
Result<Verdict> check_fitted(const History& history, const AnyModel& model, const CheckOptions& options,
                             const GivenModel* given = nullptr) {
  auto engine = make_engine(model, options.engine);
  if (!engine) return engine.error();
  if (given != nullptr && given->search) engine.value() = given->search;
  const ModelRules rules = rules_of(model);
  ModelView view = view_of(model, std::string(kind_in(model, history)), options.initial);
  if (const PlainModel* cumulative = as_cumulative(model)) {
    view.keeps_changes = true;
    view.search_until = [cumulative](const Items& items, std::uint64_t max_steps, const Stop& stop) {
      // The core is long, so a built-in model gets as many steps as the verifier has. Those of another may cost more.
      const std::uint64_t steps = is_own_model(cumulative->name) ? max_steps : VerifyOptions().max_steps;
      return sweep(*cumulative, items, steps, stop);
    };
  }
  if (given != nullptr && given->find_prefix) view.search_until = given->find_prefix;
  if (given != nullptr) view.most_changes_shrunk = given->most_changes_shrunk;
  ColumnEngine columns = column_engine(model, history, options);
  return Check(history, rules, std::move(view), at_first(model), std::move(engine).value(), std::move(columns), options)
      .run();
}

Error returns_do_not_apply(const PlainModel& model) {
  return Error::bad_input(fmt::format("--returns does not apply to the model {}", model.name), "remove it");
}

Result<Verdict> check_any(const History& history, const AnyModel& given, const CheckOptions& options) {
  if (const auto plain = with_plain_answers(history, options.returns)) return check_any(*plain, given, options);
  const AnyModel model = fitted(given, history, options);
  const PlainModel* cumulative = as_cumulative(model);
  if (cumulative != nullptr && cumulative->name != counter_with_total_model && options.returns != Returns::ignored)
    return returns_do_not_apply(*cumulative);
  if (cumulative == nullptr || cumulative->name != versioned_kv_model) return check_fitted(history, model, options);
  const auto versioned = with_versions_in_values(history, options.nil_read);
  if (!versioned) return versioned.error();
  auto verdict = check_fitted(versioned.value().history, model, options);
  if (verdict) std::ranges::copy(versioned.value().remarks, std::back_inserter(verdict.value().ignored));
  return verdict;
}

}  // namespace

Result<Verdict> check_with(const GivenModel& given, const History& history, const CheckOptions& options) {
  if (options.returns != Returns::ignored) return returns_do_not_apply(given.model);
  const Checker search = [&](const History& events, const CheckOptions& how) {
    return check_fitted(events, given.model, how, &given);
  };
  auto verdict = search(history, options);
  if (verdict) add_timeout_hint(history, search, options, verdict.value());
  return verdict;
}

Result<Verdict> check(const History& history, std::string_view name, const CheckOptions& options) {
  if (lacks_clock(options)) return check(history, name, with_clock(options));
  const std::string_view model = canonical_model(name);
  const bool asks_for_less = !options.consistency.empty() && options.consistency != consistency_levels[0] &&
                             !keeps_bank_total(model, options.consistency);
  if (model == mvcc_model && !asks_for_less) return mvcc::verdict_of(history, options);
  if (model == transactions_model || asks_for_less || std::ranges::count(convergence_models, model) > 0 ||
      weak::has_messages(model)) {
    if (model != transactions_model && !options.consistency.empty()) {
      if (auto known = refuse_level(model, options.consistency); !known) return known.error();
    }
    auto verdict = model == transactions_model ? txn::judge(history, options) : weak::judge(history, model, options);
    if (verdict && verdict.value().kind == VerdictKind::invalid && !weak::has_messages(model)) {
      add_recording_hint(history, checker_of(model), options, verdict.value());
      add_level_hint(verdict.value());
    }
    return verdict;
  }
  const auto made =
      make_model(model, {.initial = options.initial, .least_first = options.least_first, .capacity = options.capacity});
  if (!made) return made.error();
  auto verdict = check_any(history, made.value(), options);
  if (verdict && verdict.value().kind == VerdictKind::invalid) tell_hinges(history, model, options, verdict.value());
  return verdict;
}

Result<Verdict> check(const History& history, const AnyModel& given, const CheckOptions& options) {
  if (lacks_clock(options)) return check(history, given, with_clock(options));
  const Checker search = [&](const History& events, const CheckOptions& how) { return check_any(events, given, how); };
  auto verdict = search(history, options);
  if (verdict) add_recording_hint(history, search, with_explaining_deadline(options, verdict.value()), verdict.value());
  return verdict;
}

}  // namespace faultline
