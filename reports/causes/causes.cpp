// From the anomalies of a verdict, one for each key, to anomalies that show the earliest wrong answer of each cause.

#include <fmt/format.h>

#include <algorithm>
#include <new>

#include "bursts.hpp"
#include "reports/causes.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {
namespace reports {
namespace {

// The event at which an anomaly is complete.
EventIndex last_answer_of(const History& history, const Anomaly& anomaly) {
  EventIndex last = 0;
  for (const OperationIndex o : anomaly.core) {
    if (history.completed(o) != none) last = std::max(last, history.completed(o));
  }
  return last;
}

// The search for an order also finds misses that no single write proves, as with repeated values. They get a
// circumstance too, but are never called lost.
ReadAnalysis with_misses_of(const History& history, const std::vector<Anomaly>& anomalies, ReadAnalysis reads) {
  const auto completion = [&](const WrongRead& wrong) { return history.completed(wrong.read); };
  for (const Anomaly& anomaly : anomalies) {
    if (!is_about_missed_write(anomaly) || !anomaly.is_culprit_certain || anomaly.contradicted == none) continue;
    const EventIndex known = history.completed(anomaly.contradicted);
    const auto later = std::ranges::upper_bound(reads.wrong, last_answer_of(history, anomaly), {}, completion);
    const bool is_traced = std::any_of(reads.wrong.begin(), later, [&](const WrongRead& wrong) {
      return wrong.missed != none && history.key(history.invoked(wrong.read)) == anomaly.key;
    });
    if (is_traced || known == none) continue;
    const WrongRead miss{.read = anomaly.culprit,
                         .missed = anomaly.contradicted,
                         .known = known,
                         .newest_missed = anomaly.contradicted,
                         .last_shown = known};
    reads.wrong.insert(std::ranges::upper_bound(reads.wrong, completion(miss), {}, completion), miss);
  }
  return reads;
}

// Either of two reads may be the wrong one, so the circumstances of one of them are no cause.
bool is_disagreement(const Anomaly& anomaly) { return anomaly.name == "inversion" && !anomaly.is_culprit_certain; }

class CauseNamer {
 public:
  CauseNamer(const History& history, const Verdict& verdict, const CheckOptions& options)
      : history_(history),
        verdict_(verdict),
        options_(options),
        reads_(with_misses_of(history, verdict.anomalies, analyse_reads(history, verdict, options))),
        roles_(history),
        losses_(history, reads_, roles_),
        bursts_(bursts_of(history, roles_, losses_, reads_.wrong)) {}

  // Gives each cause a counterexample that ends with its earliest wrong answer.
  void prove_each_cause() {
    constexpr int most_attempts = 3;
    std::map<Group, int> attempts;
    for (const Burst& burst : bursts_) {
      if (leaders_.contains(group_of(burst)) || ++attempts[group_of(burst)] > most_attempts) continue;
      auto proof = proof_for(burst);
      if (!proof) continue;
      const bool is_only_inversion =
          is_disagreement(*proof) || class_of(*proof, burst) != class_of_cause(*proof, burst);
      const auto stale = is_only_inversion ? stale_read_like(burst) : std::nullopt;
      leaders_.emplace(group_of(burst), stale ? *stale : described(std::move(*proof), burst));
    }
  }

  // The first anomaly of each cause in order of time, then the checker's anomalies that repeat a cause on another key.
  std::vector<Anomaly> anomalies() {
    std::vector<Anomaly> firsts, repeats;
    for (Anomaly anomaly : verdict_.anomalies) {
      const Burst* burst = burst_of(anomaly);
      if (burst == nullptr) {
        firsts.push_back(std::move(anomaly));
      } else if (const auto leader = leaders_.find(group_of(*burst)); leader == leaders_.end()) {
        leaders_.emplace(group_of(*burst), described(std::move(anomaly), *burst));
      } else if (const Anomaly& first = leader->second; first.key != anomaly.key) {
        if (!is_disagreement(anomaly)) anomaly.name = class_of(anomaly, *burst);
        const bool is_told_by_class = first.cause.empty() && first.name == anomaly.name;
        if (!is_told_by_class) anomaly.cause = reported_cause(first);
        repeats.push_back(std::move(anomaly));
      }
    }
    for (const auto& [group, anomaly] : leaders_) firsts.push_back(anomaly);
    std::ranges::stable_sort(firsts, {}, [&](const Anomaly& anomaly) { return last_answer_of(history_, anomaly); });
    std::ranges::move(repeats, std::back_inserter(firsts));
    return firsts;
  }

 private:
  // A cause. Where there is none, wrong reads and wrong comparisons still have different classes.
  using Group = std::pair<std::string, bool>;

  [[nodiscard]] Group group_of(const Burst& burst) const {
    const std::string cause = burst.cause(history_);
    return {cause, cause.empty() && is_plain_read(history_, burst.first().read)};
  }

  [[nodiscard]] std::optional<Anomaly> proof_for(const Burst& burst) const {
    const WrongRead& wrong = burst.first();
    for (const Anomaly& anomaly : verdict_.anomalies) {
      const bool shows_the_write = !burst.is_loss || anomaly.contradicted == wrong.acknowledged;
      if (anomaly.culprit == wrong.read && shows_the_write) return anomaly;
    }
    return explain_wrong_read(history_, verdict_, options_, reads_, wrong);
  }

  // The burst of the last wrong read in the counterexample. A read that misses an element once more is not listed as
  // wrong, and belongs to the last miss of its key.
  [[nodiscard]] const Burst* burst_of(const Anomaly& anomaly) const {
    const EventIndex end = last_answer_of(history_, anomaly);
    const bool is_miss = is_about_missed_write(anomaly);
    const Burst* best = nullptr;
    std::tuple<bool, bool, EventIndex> best_rank;
    for (const Burst& burst : bursts_) {
      for (const WrongRead* wrong : burst.reads) {
        const EventIndex answered = history_.completed(wrong->read);
        if (answered > end || history_.key(history_.invoked(wrong->read)) != anomaly.key) continue;
        const bool is_in_core = std::ranges::binary_search(anomaly.core, wrong->read);
        const bool is_related = is_miss ? wrong->missed != none : is_in_core;
        const std::tuple rank(is_in_core, wrong->missed == anomaly.contradicted, answered);
        if (!is_related || (best != nullptr && rank <= best_rank)) continue;
        best = &burst;
        best_rank = rank;
      }
    }
    return best;
  }

  // The first read with the same cause that has missed an acknowledged write, if that can be proved. A burst also has
  // reads that a more specific cause fits, and those would not illustrate this one.
  [[nodiscard]] std::optional<Anomaly> stale_read_like(const Burst& first) const {
    const auto fits = [&](const WrongRead* wrong) {
      if (wrong->acknowledged == none || !is_plain_read(history_, wrong->read)) return false;
      return !first.circumstance || circumstances_of(history_, roles_, losses_, *wrong).front() == *first.circumstance;
    };
    for (const Burst& burst : bursts_) {
      if (group_of(burst) != group_of(first)) continue;
      const auto stale = std::ranges::find_if(burst.reads, fits);
      if (stale == burst.reads.end()) continue;
      const Burst rest{.reads = {stale, burst.reads.end()}, .circumstance = burst.circumstance};
      auto proof = proof_for(rest);
      if (!proof) break;
      return described(std::move(*proof), rest);
    }
    return std::nullopt;
  }

  // An inversion is called stale only if its own read has missed an acknowledged write in the recorded history.
  [[nodiscard]] std::string class_of(const Anomaly& anomaly, const Burst& burst) const {
    const auto shows_it_stale = [&](const WrongRead& wrong) {
      return wrong.read == anomaly.culprit && wrong.acknowledged != none;
    };
    if (anomaly.name == "inversion" && !burst.is_loss && std::ranges::none_of(reads_.wrong, shows_it_stale))
      return anomaly.name;
    return class_of_cause(anomaly, burst);
  }

  // The class under which all anomalies of the burst's cause are filed.
  [[nodiscard]] std::string class_of_cause(const Anomaly& anomaly, const Burst& burst) const {
    if (burst.is_loss) return anomaly.name == "lost-element" ? anomaly.name : "lost-write";
    if (!is_about_missed_write(anomaly)) return anomaly.name;
    if (anomaly.name == "lost-write" || burst.circumstance) return "stale-read";
    // It is chance whether the first stale answer of a bug comes just before the acknowledgement. The class is the
    // identity here, and must not depend on that.
    const auto misses_acknowledged = [](const WrongRead& wrong) { return wrong.acknowledged != none; };
    if (anomaly.name != "inversion" || std::ranges::none_of(reads_.wrong, misses_acknowledged)) return anomaly.name;
    return misses_element(burst.first()) ? "lost-element" : "stale-read";
  }

  [[nodiscard]] bool misses_element(const WrongRead& wrong) const {
    if (wrong.missed == none) return false;
    const std::string& f = history_.functions()[history_.operation_function(wrong.missed)];
    return f == "add" || f == "append";
  }

  // The power loss of the answering node, unless the roles explain the answer without it.
  [[nodiscard]] const FaultBand* rollback_behind(const Burst& burst) const {
    const bool is_explained =
        burst.circumstance == Circumstance::deposed_leader || burst.circumstance == Circumstance::applied_twice;
    return is_explained || burst.first().missed == none ? nullptr : losses_.rollback_before(burst.first());
  }

  [[nodiscard]] const FaultBand* fault_behind_loss(const Burst& burst) const {
    using enum Losses::Suspects;
    if (const FaultBand* rollback = rollback_behind(burst)) return rollback;
    if (!burst.circumstance || burst.circumstance == Circumstance::amnesia)
      return losses_.fault_before(burst.first(), all);
    return losses_.fault_before(burst.first(),
                                burst.circumstance == Circumstance::outgoing_writer ? of_writer : of_reader);
  }

  // Names the loss and the fault before it, as far as there are any.
  [[nodiscard]] std::string fault_sentence(const Burst& burst) const {
    const FaultBand* fault = burst.is_loss ? fault_behind_loss(burst) : rollback_behind(burst);
    std::string words = fault == nullptr ? "" : fault->in_words();
    const bool has_short_list = fault != nullptr && !fault->undone.empty() && fault->undone.size() <= longest_call_list;
    if (has_short_list) words += ", which undid the unsynced file calls " + fault->undone;
    if (!burst.is_loss) {
      // A crash point fires at an unknown time between its start and its end.
      const WrongRead& wrong = burst.first();
      const bool is_between =
          fault != nullptr && fault->from > wrong.known && fault->applied < history_.invoked(wrong.read);
      return is_between ? "Between the write and the read " + words + "." : "";
    }
    return fmt::format("Acknowledged {} is gone{}.", operation_text(history_, burst.first().acknowledged, false, 40),
                       words.empty() ? "" : " after " + words);
  }

  // How long the missed write had been known when the read began.
  [[nodiscard]] Duration staleness(const WrongRead& wrong) const {
    if (wrong.known == none) return {};
    return bounded_time(history_, history_.invoked(wrong.read)) - bounded_time(history_, wrong.known);
  }

  // The earliest wrong read may be stale by microseconds, which a reader takes for an error of measurement.
  [[nodiscard]] std::string clearer_witness(const Burst& first) const {
    constexpr Duration beyond_doubt = std::chrono::milliseconds(100);
    const Duration own = staleness(first.first());
    if (first.is_loss || own >= beyond_doubt) return {};
    const WrongRead* clearest = &first.first();
    for (const Burst& burst : bursts_) {
      if (group_of(burst) != group_of(first)) continue;
      for (const WrongRead* wrong : burst.reads) {
        if (staleness(*wrong) > staleness(*clearest)) clearest = wrong;
      }
    }
    if (staleness(*clearest) < std::max(10 * own, beyond_doubt) ||
        !explain_wrong_read(history_, verdict_, options_, reads_, *clearest))
      return {};
    return fmt::format(" Another read with this cause, {} into the run, is stale by {}.",
                       to_text(bounded_time(history_, history_.invoked(clearest->read)).time_since_epoch()),
                       to_text(staleness(*clearest)));
  }

  [[nodiscard]] Anomaly described(Anomaly anomaly, const Burst& burst) const {
    const auto prepend = [&](const std::string& sentence) {
      if (!sentence.empty()) anomaly.sentence = sentence + " " + anomaly.sentence;
    };
    if (is_disagreement(anomaly)) return anomaly;
    const WrongRead& wrong = burst.first();
    std::string cause = burst.cause(history_);
    if (cause.empty()) cause = class_of_cause(anomaly, burst);
    anomaly.name = class_of(anomaly, burst);
    if (cause != anomaly.name) anomaly.cause = cause;
    if (burst.circumstance) prepend(circumstance_sentence(history_, roles_, losses_, wrong, *burst.circumstance));
    prepend(fault_sentence(burst));
    if (anomaly.name == "lost-element" && anomaly.contradicted == wrong.missed && is_shown_later(history_, wrong))
      anomaly.sentence += " A later read shows it, so it was stale and is not lost.";
    anomaly.sentence += clearer_witness(burst);
    return anomaly;
  }

  const History& history_;
  const Verdict& verdict_;
  const CheckOptions& options_;
  const ReadAnalysis reads_;
  const Roles roles_;
  const Losses losses_;
  const std::vector<Burst> bursts_;
  std::map<Group, Anomaly> leaders_;
};

// A crash may be what exposed an anomaly, but it never excuses one.
void mention_earlier_crashes(const History& history, Verdict& verdict) {
  const std::vector<SystemEvent> exits = system_events(history, SystemEvent::Kind::exited);
  for (Anomaly& anomaly : verdict.anomalies) {
    const SystemEvent* crash = nullptr;
    for (const SystemEvent& exit : exits) {
      const bool is_earlier = exit.time != no_time && exit.time < history.time(last_answer_of(history, anomaly));
      if (is_earlier && exit.is_finding() && !exit.nodes.empty()) crash = &exit;
    }
    if (crash == nullptr) continue;
    anomaly.sentence +=
        fmt::format(" This was seen together with an earlier crash of {}.", outside(crash->nodes.front(), 80));
    verdict.reason = verdict.anomalies.front().sentence;
  }
}

// Tracing each read of a long register costs several times what its verdict did. Without notes, there are no faults or roles
// that it could name as a cause.
bool is_worth_tracing(const History& history, const Verdict& verdict) {
  constexpr std::size_t most_operations = 100'000;
  const bool is_register = verdict.model == "register" || verdict.model == "cas-register" || verdict.model == "kv";
  const auto is_long = [](const KeyVerdict& key) {
    return key.kind == VerdictKind::invalid && key.operations > most_operations;
  };
  return !is_register || !history.notes().empty() || std::ranges::none_of(verdict.by_key, is_long);
}

void name_causes(const History& history, Verdict& verdict, const CheckOptions& options) {
  if (verdict.anomalies.empty()) return;
  if (can_analyse_reads(verdict) && is_worth_tracing(history, verdict)) {
    try {
      CauseNamer namer(history, verdict, options);
      namer.prove_each_cause();
      verdict.anomalies = namer.anomalies();
    } catch (const std::bad_alloc&) {
      // The violation is proved already, and must not become an unknown verdict.
      verdict.ignored.emplace_back("the causes of the anomalies, for lack of memory");
    }
    verdict.reason = verdict.anomalies.front().sentence;
  }
  mention_earlier_crashes(history, verdict);
}

}  // namespace
}  // namespace reports

void name_lost_data(const History& history, Verdict& verdict, const CheckOptions& reached_with) {
  if (!reached_with.elapsed) return reports::name_causes(history, verdict, reached_with);
  const Duration begun = reached_with.elapsed();
  CheckOptions options = reached_with;
  if (options.explain_limit < options.time_limit - begun) options.time_limit = begun + options.explain_limit;
  reports::name_causes(history, verdict, options);
  const Duration spent = reached_with.elapsed() - begun;
  verdict.explaining += spent;
  verdict.cost.time += spent;
}

}  // namespace faultline
