#include "recording.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include <faultline/system_event.hpp>
#include <faultline/text.hpp>

#include "facts.hpp"
#include "history/client_names.hpp"

namespace faultline {

namespace {

// Letters and digits only, in lower case: "Timed out", :timed-out and TimedOutException are one word.
std::string squeezed(std::string_view text) {
  std::string word;
  for (const char c : text) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) word += c;
    if (c >= 'A' && c <= 'Z') word += static_cast<char>(c - 'A' + 'a');
  }
  return word;
}

bool tells_of_a_lost_answer(std::string_view text) {
  constexpr std::array<std::string_view, 33> signs{"timeout",
                                                   "timedout",
                                                   "deadline",
                                                   "connectionreset",
                                                   "resetby",
                                                   "econnreset",
                                                   "econnaborted",
                                                   "brokenpipe",
                                                   "epipe",
                                                   "unavailable",
                                                   "disconnect",
                                                   "connectionlost",
                                                   "lostconnection",
                                                   "connectionclosed",
                                                   "connectionisclosed",
                                                   "closedconnection",
                                                   "socketclosed",
                                                   "socketisclosed",
                                                   "closednetworkconnection",
                                                   "closedtheconnection",
                                                   "hangup",
                                                   "hungup",
                                                   "noresponse",
                                                   "noreply",
                                                   "indeterminate",
                                                   "unknownoutcome",
                                                   "unknownresult",
                                                   "leaderchanged",
                                                   "badgateway",
                                                   "interrupted",
                                                   "cancelled",
                                                   "canceled",
                                                   "transportclosing"};
  const std::string word = squeezed(text);
  const bool named = std::any_of(signs.begin(), signs.end(),
                                 [&](std::string_view sign) { return word.find(sign) != std::string::npos; });
  const bool eof = word == "eof" || text.find("EOF") != std::string_view::npos || word == "unexpectedeof";
  return named || eof || word == "unknown" || word == "502" || word == "503" || word == "504";
}

bool has_order(const Engine& engine, const Items& items, const Budget& budget) {
  std::uint64_t polls = 0;
  const std::uint64_t limit = 200 + std::min<std::uint64_t>(items.size() / 10, 2'000) + items.size() / 100;
  const Budget step{.stop = [&] { return ++polls > limit || budget.stopped(); },
                    .memory_limit = budget.memory_limit,
                    .kind_only = true};
  return engine(items, step).kind == VerdictKind::valid;
}

}  // namespace

bool proves_nothing(const Value& error) {
  switch (error.kind()) {
    case Value::Kind::integer: return error.as_integer() >= 502 && error.as_integer() <= 504;
    case Value::Kind::string:
    case Value::Kind::keyword: return tells_of_a_lost_answer(error.as_text());
    case Value::Kind::list: return std::any_of(error.as_list().begin(), error.as_list().end(), proves_nothing);
    case Value::Kind::map:
      return std::any_of(error.as_map().begin(), error.as_map().end(),
                         [](const Value::Entry& entry) { return proves_nothing(entry.second); });
    case Value::Kind::tagged: return proves_nothing(error.tagged_value());
    default: return false;
  }
}

bool is_of_live_run(const History& history) {
  return std::ranges::any_of(std::array{SystemEvent::Kind::status, SystemEvent::Kind::expectation}, [&](auto kind) {
    return std::ranges::count(history.functions(), to_note({.kind = kind}).f) > 0;
  });
}

Anomaly with_other_read(const History& history, const ModelView& model, const Items& items, const Items& core,
                        Anomaly anomaly, const Engine& engine, const Budget& budget, const KeyExcerpt* excerpt) {
  constexpr std::size_t most_tried = 64;
  if (core.size() > most_tried || items.size() * sizeof(Item) > budget.memory_limit / 2) return anomaly;
  if (anomaly.is_culprit_certain && !anomaly.sources.empty()) return anomaly;  // the versions have decided
  for (const Item& read : core) {
    const bool is_named = read.operation == anomaly.culprit || read.operation == anomaly.contradicted;
    if (is_named || read.completed == none || !model.observer(read.call) || budget.stopped()) continue;
    // A search of all of a long key would cost as much again as its verdict did.
    Items rest = excerpt == nullptr ? items : excerpt->window;
    std::erase_if(rest, [&](const Item& item) { return item.operation == read.operation; });
    if (!has_order(engine, rest, budget)) continue;
    std::string rest_has = "the history has";
    if (!anomaly.key.is_null()) rest_has = fmt::format("the operations on {} have", bare(anomaly.key));
    if (excerpt != nullptr) rest_has = "the operations around the two have";
    anomaly.sentence += fmt::format(
        " The {} by client {} ({}) may be the wrong one instead: without it, {} a legal order.",
        escape_controls(read.call.f), client_text(history, read.invoked), place(history, read.completed), rest_has);
    break;
  }
  return anomaly;
}

}  // namespace faultline
