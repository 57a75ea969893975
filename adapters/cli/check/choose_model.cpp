#include "choose_model.hpp"

#include <faultline/checker.hpp>
#include <faultline/models.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "fields_option.hpp"
#include "history/base/phrases.hpp"
#include "history/mvcc/operations.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "reading/plain_words.hpp"

namespace faultline::cli {

namespace {

// What the operations of a history tell about the object.
struct Signs {
  std::vector<std::string_view> functions;  // that were asked for, without faults
  bool lists = false;                       // a read returned several elements
  bool tokens = false;                      // acquisitions return tokens
  bool keys = false;                        // several keys were read or written at once
};

bool touches_keys(const Value& value) {
  return value.is_list() && !value.as_list().empty() &&
         (fits(Shape::snapshot, value) || fits(Shape::assignment, value));
}

// A read of {:x nil, :y nil} or of [:x :y] that returns a map of these keys.
bool names_keys(const Value& asked, const Value& result) {
  if (!result.is_map() || result.as_map().empty()) return false;
  if (asked.is_map())
    return !asked.as_map().empty() && std::ranges::all_of(asked.as_map(), &Value::is_null, &Value::Entry::second);
  return asked.is_list() && std::ranges::all_of(result.as_map(), [&](const Value::Entry& entry) {
           return std::ranges::contains(asked.as_list(), entry.first);
         });
}

Signs signs_of(const History& history) {
  Signs signs;
  std::vector<bool> asked(history.functions().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const FunctionId id = history.operation_function(o);
    const std::string_view f = history.functions()[id];
    if (!asked[id]) signs.functions.push_back(f);
    asked[id] = true;
    if (f == "write") signs.keys = signs.keys || touches_keys(history.value(history.invoked(o)));
    if (history.outcome(o) != Outcome::ok) continue;
    const Value& result = history.value(history.completed(o));
    if (f == "read") signs.lists = signs.lists || fits(Shape::elements, result);
    if (f == "read")
      signs.keys = signs.keys || touches_keys(result) || names_keys(history.value(history.invoked(o)), result);
  }
  signs.tokens = std::ranges::any_of(signs.functions, [](std::string_view f) { return f.ends_with("acquire"); }) &&
                 has_tokens(history);
  return signs;
}

bool suits(std::string_view name, const Signs& signs) {
  const auto asks = [&](std::string_view f) {
    return std::find(signs.functions.begin(), signs.functions.end(), f) != signs.functions.end();
  };
  if ((name == "register" || name == "cas-register") && signs.keys) return false;
  if (name == "mutex" && signs.tokens) return false;
  if ((name == "fenced-mutex" || name == "fencing") && (asks("acquire") || asks("try_acquire")) && !signs.tokens)
    return false;
  if (name.ends_with("-queue") && (asks("push") || asks("pop")) && !asks("enqueue") && !asks("dequeue")) return false;
  if (name == "counter-with-total" && !asks("fetch_add") && !asks("fetch_sub")) return false;
  // Both know add and read.
  if (name == "set" && asks("read") && !signs.lists && !asks("contains") && !asks("remove")) return false;
  if (name == "counter" && signs.lists) return false;
  const auto model = make_model(name);
  return model.ok() && std::all_of(signs.functions.begin(), signs.functions.end(), [&](std::string_view f) {
           return std::visit([&](const auto& concrete) { return concrete.accepts(f); }, model.value());
         });
}

// By the first operation. Jepsen calls those of some tests read, write and insert; steps named "read" and "write" are a multi-register's.
bool has_transactions(const History& history) {
  if (history.operation_count() == 0) return false;
  const Operation first = history.operation(0);
  if (first.f == "insert") return first.input.is_pair();
  const Value step = first.input.is_list() && !first.input.as_list().empty() ? first.input.as_list().front() : Value();
  const Value kind = step.is_list() && step.as_list().size() == 3 ? step.as_list().front() : Value();
  const std::string_view word = kind.is_string() || kind.is_keyword() ? kind.as_text() : "";
  return word == "r" || word == "w" || (first.f == "txn" && word != "read" && word != "write");
}

// A queue may also call its operations send and poll, but does not list them as steps.
bool has_log_steps(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string_view f = history.functions()[history.operation_function(o)];
    if (f != "send" && f != "poll") continue;
    const Value& steps = history.value(history.invoked(o));
    if (!steps.is_list() || steps.as_list().empty()) continue;
    const Value& step = steps.as_list()[0];
    return step.is_list() && !step.as_list().empty() &&
           (step.as_list()[0] == Value(f) || step.as_list()[0] == Value::keyword(f));
  }
  return false;
}

// A put of {"key":…} alone may as well be one of a key-value store.
bool has_revisions(const History& history) {
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation operation = history.operation(o);
    if (!mvcc::is_mvcc_operation(operation)) return false;
    if (operation.f == "begin" || operation.output.get("revision").is_integer()) return true;
  }
  return false;
}

// The simplest first.
std::vector<std::string_view> suitable_models(const Signs& signs) {
  std::vector<std::string_view> suitable;
  for (const std::string_view name : {"register",       "cas-register",   "kv",
                                      "mutex",          "fenced-mutex",   "set",
                                      "counter",        "append-list",    "fifo-queue",
                                      "stack",          "unique-ids",     "bank",
                                      "bank-total",     "multi-register", "unordered-queue",
                                      "priority-queue", "fencing",        "lease",
                                      "consensus",      "atomic-commit",  "counter-with-total"}) {
    if (suits(name, signs)) suitable.push_back(name);
  }
  return suitable;
}

// The name under which the model knows an operation of another name; empty if none comes to mind.
std::string synonym_in(const AnyModel& model, std::string_view f) {
  constexpr std::array<std::string_view, 10> synonyms{" put write set store update insert upsert w ",
                                                      " get read load fetch lookup select r ",
                                                      " delete remove del rm erase unset ",
                                                      " cas compareandswap compareandset cmpxchg ",
                                                      " enqueue push enq offer produce ",
                                                      " dequeue pop deq poll consume ",
                                                      " inc incr increment incrby ",
                                                      " dec decr decrement decrby ",
                                                      " acquire lock ",
                                                      " release unlock "};
  const std::string word = mapped::squeezed(f);
  const auto group =
      std::ranges::find_if(synonyms, [&](std::string_view alike) { return mapped::is_listed(alike, word); });
  std::string_view names = group == synonyms.end() ? std::string_view(word) : *group;
  if (f.starts_with("read-") || f.ends_with("-read")) names = "read get";
  for (const std::string& name : split(names, ' ')) {
    if (std::visit([&](const auto& concrete) { return concrete.accepts(name); }, model)) return name;
  }
  return {};
}

struct Renaming {
  std::vector<std::string> entries;
  std::size_t unknown = 0;  // For so many of them the user has to find the name.
};

std::optional<Renaming> renaming_for(std::string_view name, const Signs& signs) {
  const auto model = make_model(name);
  if (!model) return std::nullopt;
  Renaming renaming;
  for (const std::string_view f : signs.functions) {
    if (std::visit([&](const auto& concrete) { return concrete.accepts(f); }, model.value())) continue;
    const std::string synonym = synonym_in(model.value(), f);
    if (synonym.empty()) ++renaming.unknown;
    renaming.entries.push_back(fmt::format("f.{}={}", synonym.empty() ? "NAME" : synonym, mapped::quoted_word(f)));
  }
  return renaming;
}

// A model that converges has the operations of the object that it replicates.
std::string_view model_with_operations_of(std::string_view model) {
  if (model == "set-full" || model == "g-set") return "set";
  if (model == "g-counter" || model == "pn-counter") return "counter";
  return model == "total-queue" ? "unordered-queue" : model;
}

// "\"r\" is a register, \"c\" a counter", if every key suits some model by itself. Otherwise it is empty.
std::string kinds_of_keys(const History& history) {
  std::vector<Signs> by_key(history.keys().size());
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    Signs& signs = by_key[history.operation_key_id(o)];
    const std::string_view f = history.functions()[history.operation_function(o)];
    if (!std::ranges::contains(signs.functions, f)) signs.functions.push_back(f);
    signs.lists |=
        f == "read" && history.outcome(o) == Outcome::ok && fits(Shape::elements, history.value(history.completed(o)));
  }
  std::set<std::pair<std::vector<std::string_view>, bool>> seen;
  std::map<std::string_view, std::string> examples;  // by model
  for (std::size_t key = 1; key < by_key.size(); ++key) {
    if (by_key[key].functions.empty() || !seen.emplace(by_key[key].functions, by_key[key].lists).second) continue;
    const auto suitable = suitable_models(by_key[key]);
    if (suitable.empty()) return {};
    examples.try_emplace(suitable.front(),
                         fmt::format("{} is a {}", clip(history.keys()[key].to_string(), 40), suitable.front()));
  }
  return examples.size() < 2 ? "" : fmt::to_string(fmt::join(examples | std::views::values, ", "));
}

}  // namespace

Error with_naming_advice(Error error, const History& history, std::string_view model, const Request& request) {
  constexpr std::size_t most_entries = 12;
  if (error.kind != ErrorKind::bad_input || model == transactions_model) return error;
  const Signs signs = signs_of(history);
  std::optional<Renaming> best;
  const auto cost = [](const Renaming& renaming) { return std::pair(renaming.unknown, renaming.entries.size()); };
  for (const std::string_view name : model_names()) {
    if (model != "auto" && model_with_operations_of(model) != name) continue;
    auto renaming = renaming_for(name, signs);
    if (!renaming) continue;
    // Unlike a register, a kv takes "" for a missing key, as most stores with keys do.
    const bool wins_tie = best && cost(*renaming) == cost(*best) && name == "kv" && history.keys().size() > 1;
    if (!best || cost(*renaming) < cost(*best) || wins_tie) best = std::move(renaming);
  }
  if (!best || best->entries.empty() || best->entries.size() > most_entries) return error;
  if (model == "auto" && suitable_models(signs).empty() && !kinds_of_keys(history).empty()) return error;
  // Where another model knows the operations, the error already names it.
  if (best->unknown > 0 && !suitable_models(signs).empty()) return error;
  error.remedy += fmt::format("{}to rename operations, pass {}{}", error.remedy.empty() ? "" : "\n  ",
                              fields_with(request, join(best->entries, ",")),
                              best->unknown > 0 ? "; skip=OPERATION leaves out one that changes nothing" : "");
  return error;
}

Result<std::string> choose_model(const History& history) {
  if (has_revisions(history)) return std::string(mvcc_model);
  if (has_log_steps(history)) return std::string("log");
  if (has_transactions(history)) return std::string(transactions_model);
  const Signs signs = signs_of(history);
  if (std::ranges::count(signs.functions, "broadcast") > 0) return std::string("broadcast");
  if (signs.functions.size() == 1 && signs.functions[0] == "echo") return std::string("echo");
  const auto suitable = suitable_models(signs);
  if (!suitable.empty()) return std::string(suitable.front());
  if (const std::string kinds = kinds_of_keys(history); !kinds.empty()) {
    return Error::bad_input(
        fmt::format("the keys are objects of different kinds, and a check has one model: {}", kinds),
        "put the keys of each kind in a file of their own; each key is checked by itself anyway");
  }
  return Error::bad_input(fmt::format("no model supports all operations of this history: {}",
                                      escape_controls(fmt::to_string(fmt::join(signs.functions, ", ")))),
                          fmt::format("name one with --model: {}, txn, mvcc", fmt::join(model_names(), ", ")));
}

std::string also_possible(const History& history, std::string_view chosen) {
  if (chosen == "register" || chosen == "cas-register" || chosen == transactions_model || chosen == mvcc_model)
    return "";  // others only know more
  auto suitable = suitable_models(signs_of(history));
  std::erase(suitable, chosen);
  return suitable.empty() ? "" : fmt::format("; also possible: {}", fmt::join(suitable, ", "));
}

}  // namespace faultline::cli
