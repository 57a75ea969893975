#include "verdict.hpp"

#include <fmt/format.h>

#include <numeric>

#include <faultline/text.hpp>

#include "checker/verdict_worth.hpp"
#include "counterexample.hpp"

namespace faultline::mvcc {
namespace {

std::vector<Exercised> counters_of(const Log& log) {
  std::uint64_t compactions = log.all.noted_compactions.size(), complete = 0;
  for (const Request& request : log.all.requests)
    compactions += request.kind == Request::Kind::compact && request.is_ok();
  const auto cancelled = std::ranges::count(log.all.responses, WatchResponse::Kind::compacted, &WatchResponse::kind);
  std::vector<Exercised> counters{{"revisions", log.entries.size()},
                                  {"watches", log.all.watches.size()},
                                  {"watch events", log.all.events.size()},
                                  {"watches cancelled", static_cast<std::uint64_t>(cancelled)},
                                  {"compactions", compactions}};
  if (!log.violations.empty() || (log.scope.others_write && log.entries.empty())) return counters;
  const Revision first = log.scope.others_write ? log.entries.front().revision : first_revision + 1;
  const Revision last = std::max(log.newest, first - 1);
  for (const Span& span : log.complete)
    complete +=
        static_cast<std::uint64_t>(std::max<Revision>(std::min(span.last, last) - std::max(span.first, first) + 1, 0));
  counters.insert(counters.begin() + 1,
                  {"revisions of unknown content", static_cast<std::uint64_t>(last - first + 1) - complete});
  return counters;
}

// A form is listed only if the history asks for it.
std::vector<Exercised> counters_of_range_forms(const Operations& all) {
  const History& history = *all.history;
  std::uint64_t keys_only = 0, streamed = 0, chunked = 0;
  bool asks_for_streams = false;
  for (OperationIndex o = 0; o < all.requests.size(); ++o) {
    const Request& request = all.requests[o];
    if (!request.is_ok() || request.kind != Request::Kind::transaction || request.made_revision) continue;
    keys_only += request.is_keys_only;
    if (history.value(history.invoked(o)).get("stream").is_null()) continue;
    asks_for_streams = true;
    const Value chunks = history.value(history.completed(o)).get("chunks");
    streamed += chunks.is_integer();
    chunked += chunks.is_integer() && chunks.as_integer() > 1;
  }
  std::vector<Exercised> counters;
  if (keys_only > 0) counters.push_back({"keys-only ranges", keys_only - all.unresolved_ranges});
  if (all.unresolved_ranges > 0) counters.push_back({"keys-only ranges not compared", all.unresolved_ranges});
  if (asks_for_streams)
    counters.insert(counters.end(), {{"streamed ranges", streamed}, {"ranges in several chunks", chunked}});
  return counters;
}

void explain(Verdict& verdict, const Log& log, const Violation& violation, const std::function<bool()>& stop) {
  const Counterexample example = shrink(log, violation, stop);
  const Violation& shown = example.violation;
  verdict.anomalies.push_back({.name = std::string(name_of(shown.rule)),
                               .sentence = shown.sentence,
                               .culprit = shown.culprit,
                               .contradicted = shown.other == shown.culprit ? none : shown.other,
                               .core = example.operations,
                               .one_minimal = example.is_minimal,
                               .doubt = example.is_minimal ? "" : "there was no time to shrink it further",
                               .excerpt = excerpt_of(log.all, example, stop),
                               .revisions = view_of(log, shown)});
  verdict.anomalies.back().cause = cause_of(shown.rule);
  MvccProof::Violation proof{
      .name = std::string(name_of(shown.rule)),
      .culprit = shown.culprit,
      .key = shown.key == none ? "" : log.all.keys[shown.key],
      .revisions = {shown.revision},
      .operations = example.scope.is_partial ? example.operations : std::vector<OperationIndex>()};
  proof.revisions.insert(proof.revisions.end(), shown.rivals.begin(), shown.rivals.end());
  verdict.mvcc->violations.push_back(std::move(proof));
}

// A gap in the numbers hides what the watch missed there. Only a poll without a reply excuses it.
std::string why_responses_are_missing(const Log& log) {
  std::vector<std::int64_t> expected(log.all.watches.size());
  std::set<Value> lossy_streams;
  for (const OperationIndex o : log.operations) {
    const Request& request = log.all.requests[o];
    if (request.kind != Request::Kind::watch) continue;
    const Value stream = log.history.value(log.history.invoked(o)).get("stream");
    if (!request.is_ok()) lossy_streams.insert(stream);
    for (const WatchResponse& response : log.all.responses_of(request)) {
      const std::int64_t number = std::exchange(expected[response.watch], response.number + 1);
      if (number == response.number || lossy_streams.contains(stream)) continue;
      return fmt::format(
          "Undecided: response {} of watch {} is missing {}. Number the responses of each watch from 0, or leave out "
          "\"n\".",
          number, log.all.watches[response.watch].name, log.place(o));
    }
  }
  return {};
}

// A silent watch is legal. But if streams ended with errors and none was ever answered, watches were not tested.
std::string why_no_watch_ran(const Log& log) {
  const auto is_answer = [](const WatchResponse& response) { return response.kind != WatchResponse::Kind::canceled; };
  if (log.all.watches.empty() || std::ranges::any_of(log.all.responses, is_answer)) return {};
  for (const OperationIndex o : log.operations) {
    const Request& request = log.all.requests[o];
    if (request.kind != Request::Kind::watch || request.outcome == Outcome::open) continue;
    Value error = log.history.value(log.history.completed(o)).get("closed");
    if (request.is_ok() && error.is_null() && request.responses.size() == 0) continue;
    if (error.is_null()) error = log.history.operation_extra(o, "error");
    const std::string text = error.is_string() ? escape_controls(clip(error.as_text(), 200)) : "no reason was recorded";
    return fmt::format("Watches were not tested: none received a response. The first ended {}: {}.", log.place(o),
                       text);
  }
  return {};
}

// Why a history without violations proves nothing; empty if it does.
std::string why_inconclusive(const Log& log) {
  if (log.scope.is_partial)
    return "Undecided: the history is partial, and these operations do not contradict each other.";
  if (!log.undecided.empty()) return "Undecided: " + log.undecided + ".";
  if (std::string gap = why_responses_are_missing(log); !gap.empty()) return gap;
  if (std::string refusal = why_no_watch_ran(log); !refusal.empty()) return refusal;
  if (std::ranges::any_of(log.changes, [](const Change& change) { return change.seen_until > 0; })) return {};
  const std::string causes = causes_of_failure(log.history);
  return fmt::format("Nothing was tested: no read or watch showed a value that was written{}.",
                     causes.empty() ? "" : " (" + causes + ")");
}

}  // namespace

Result<Verdict> verdict_of(const History& history, const CheckOptions& options) {
  const auto elapsed = [&] { return options.elapsed ? options.elapsed() : Duration(); };
  const Duration began = elapsed();
  const auto read = Operations::of(history);
  if (!read) return read.error();
  const Operations& all = read.value();
  Verdict verdict{
      .model = std::string(mvcc_model), .engine = "revisions", .operations = all.requests.size(), .keys = 1};
  for (const Request& request : all.requests) {
    verdict.failed_operations += request.outcome == Outcome::fail;
    verdict.open_operations += request.is_indeterminate();
  }
  constexpr std::uint64_t bytes_per_item = 256;
  verdict.cost.peak_bytes = bytes_per_item * (all.requests.size() + all.events.size() + all.key_values.size() / 4);
  std::string stopped(verdict.cost.peak_bytes > options.memory_limit ? stopped_by_memory : "");
  const std::function<bool()> stop = [&] {
    if (options.cancelled && options.cancelled()) stopped = "interrupted";
    if (elapsed() >= options.time_limit) stopped = stopped_by_time;
    return !stopped.empty();
  };
  std::vector<OperationIndex> operations(all.requests.size());
  std::iota(operations.begin(), operations.end(), 0);
  Log log(all, all.scope, operations);
  const bool is_finished = !stop() && analyse(log, stop);
  const Duration decided = elapsed();
  verdict.counters = counters_of(log);
  std::ranges::move(counters_of_range_forms(all), std::back_inserter(verdict.counters));
  if (all.unresolved_ranges > 0) {
    verdict.unchecked.push_back(
        fmt::format("keys-only ranges that several indeterminate puts can explain ({})", all.unresolved_ranges));
  }
  verdict.mvcc.emplace();
  if (!log.violations.empty()) {
    verdict.kind = VerdictKind::invalid;
    const auto has_explained_enough = [&] {
      return !options.explain || stop() || elapsed() - decided > options.explain_limit;
    };
    for (const auto& [rule, violation] : log.violations) explain(verdict, log, violation, has_explained_enough);
    verdict.reason = verdict.anomalies.front().sentence;
  } else {
    verdict.reason = is_finished ? why_inconclusive(log) : "The search stopped: " + stopped + ".";
    if (verdict.reason.empty()) verdict.kind = VerdictKind::valid;
    verdict.mvcc->causes = std::move(log.causes);
  }
  verdict.by_key = {{.kind = verdict.kind,
                     .engine = verdict.engine,
                     .operations = verdict.operations,
                     .reason = verdict.kind == VerdictKind::unknown && !is_finished ? stopped : ""}};
  verdict.explaining = elapsed() - decided;
  verdict.cost.time = elapsed() - began;
  return verdict;
}

}  // namespace faultline::mvcc
