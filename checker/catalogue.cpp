// The catalogue: shapes, names, and how a model is made.
#include <faultline/assert.hpp>
#include <faultline/checker.hpp>
#include <faultline/models.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "checker/consistency.hpp"
#include "cumulative/cumulative.hpp"
#include "models/plain.hpp"
#include "models/words.hpp"

namespace faultline {

using models::elements_of;
using models::shown;

namespace {

constexpr std::string_view bank = "bank", multi_register = "multi-register", bank_total = "bank-total",
                           consensus = "consensus", atomic_commit = "atomic-commit", bank_overdraft = "bank-overdraft",
                           bank_total_overdraft = "bank-total-overdraft";
constexpr std::array<std::string_view, 22> listed_models{
    Register::name,    CasRegister::name,   Kv::name,        Mutex::name,
    Set::name,         Counter::name,       FifoQueue::name, UnorderedQueue::name,
    Stack::name,       PriorityQueue::name, UniqueIds::name, AppendList::name,
    FencedMutex::name, Fencing::name,       Lease::name,     bank,
    multi_register,    bank_total,          consensus,       atomic_commit,
    bank_overdraft,    bank_total_overdraft};

// Far beyond any run, and so that sums of a few do not wrap around.
bool is_moment(const Value& value) {
  constexpr std::int64_t farthest = std::int64_t{1} << 52;
  return value.is_integer() && value.as_integer() >= 0 && value.as_integer() < farthest;
}

bool is_sighting(const Value& value) {
  if (!value.get("alive").is_boolean() || !is_moment(value.get("from")) || !is_moment(value.get("to"))) return false;
  for (const char* name : {"ttl", "steady"}) {
    if (!value.get(name).is_null() && !is_moment(value.get(name))) return false;
  }
  return value.get("from").as_integer() <= value.get("to").as_integer();
}

// A balance or an amount: sums of many do not wrap around.
bool is_money(const Value& value) {
  constexpr std::int64_t most = std::int64_t{1} << 52;
  return value.is_integer() && value.as_integer() > -most && value.as_integer() < most;
}

bool is_transfer(const Value& value) {
  if (!value.is_map()) return false;
  const auto has = [&](std::string_view name, auto suits) {
    return std::any_of(value.as_map().begin(), value.as_map().end(), [&](const Value::Entry& entry) {
      const Value& key = entry.first;
      return (key.is_string() || key.is_keyword()) && key.as_text() == name && suits(entry.second);
    });
  };
  const auto is_account = [](const Value& account) { return !account.is_null(); };
  const auto is_amount = [](const Value& amount) { return is_money(amount) && amount.as_integer() >= 0; };
  return has("from", is_account) && has("to", is_account) && has("amount", is_amount);
}

// A read may show nil for a balance: that is the database's fault, which the model refuses.
bool is_balance(const Value& value) { return value.is_null() || is_money(value); }

bool are_balances(const Value& value) {
  if (value.is_list()) return std::all_of(value.as_list().begin(), value.as_list().end(), is_balance);
  return value.is_map() && std::all_of(value.as_map().begin(), value.as_map().end(),
                                       [](const Value::Entry& entry) { return is_balance(entry.second); });
}

// Of a snapshot nothing is written, of an assignment nothing read.
bool touches_keys(const Value& value, bool writes) {
  const auto all = micro_operations(value, writes);
  return all && std::all_of(all->begin(), all->end(), [&](const MicroOperation& one) { return one.writes == writes; });
}

}  // namespace

std::string_view to_string(Shape shape) {
  switch (shape) {
    case Shape::anything: return "any value";
    case Shape::pair: return "a pair [from to]";
    case Shape::integer: return "an integer";
    case Shape::optional_integer: return "an integer or nil";
    case Shape::string: return "a string";
    case Shape::optional_string: return "a string or nil";
    case Shape::boolean: return "true or false";
    case Shape::elements: return "a list or a set";
    case Shape::optional_list: return "a list or nil";
    case Shape::token_and_value: return "a pair [token value]";
    case Shape::sighting: return "a map of alive, from and to";
    case Shape::renewal: return "a map of alive, from and to, with ttl if it is alive";
    case Shape::something: return "a value";
    case Shape::optional_boolean: return "true, false or nil";
    case Shape::token_or_false: return "an integer, or false";
    case Shape::transfer: return "a map of from, to and amount";
    case Shape::balances: return "a map from accounts to balances";
    case Shape::transaction: return "a list of [:r key value] and [:w key value]";
    case Shape::snapshot: return "a map of keys, or a list of [:r key value]";
    case Shape::assignment: return "a map of keys, or a list of [:w key value]";
  }
  FL_ASSERT(false && "unknown shape");
}

bool fits(Shape shape, const Value& value) {
  switch (shape) {
    case Shape::anything: return true;
    case Shape::pair: return value.is_pair();
    case Shape::integer: return value.is_integer();
    case Shape::optional_integer: return value.is_integer() || value.is_null();
    case Shape::string: return value.is_string();
    case Shape::optional_string: return value.is_string() || value.is_null();
    case Shape::boolean: return value.is_boolean();
    case Shape::elements:
      return value.is_list() || (value.is_tagged() && value.tag() == "set" && value.tagged_value().is_list());
    case Shape::optional_list: return value.is_list() || value.is_null();
    case Shape::token_and_value: return value.is_pair() && value.as_list()[0].is_integer();
    case Shape::sighting: return is_sighting(value);
    case Shape::renewal: return is_sighting(value) && (!value.get("alive").as_boolean() || !value.get("ttl").is_null());
    case Shape::something: return !value.is_null();
    case Shape::optional_boolean: return value.is_boolean() || value.is_null();
    case Shape::token_or_false: return value.is_integer() || value == Value(false);
    case Shape::transfer: return is_transfer(value);
    case Shape::balances: return are_balances(value);
    case Shape::transaction: return value.is_list() && micro_operations(value, false).has_value();
    case Shape::snapshot: return touches_keys(value, false);
    case Shape::assignment: return touches_keys(value, true);
  }
  FL_ASSERT(false && "unknown shape");
}

std::span<const std::string_view> model_names() { return listed_models; }

std::string_view canonical_model(std::string_view name) {
  constexpr std::pair<std::string_view, std::string_view> aliases[] = {{"list-append", transactions_model},
                                                                       {"rw-register", transactions_model},
                                                                       {"txn-list-append", transactions_model},
                                                                       {"txn-rw-register", transactions_model},
                                                                       {"long-fork", transactions_model},
                                                                       {"lin-kv", CasRegister::name},
                                                                       {"kafka", "log"}};
  for (const auto& [alias, model] : aliases) {
    if (alias == name) return model;
  }
  return name;
}

const FunctionSpec* find_function(std::span<const FunctionSpec> functions, std::string_view f) {
  const auto found =
      std::find_if(functions.begin(), functions.end(), [&](const FunctionSpec& spec) { return spec.f == f; });
  return found == functions.end() ? nullptr : &*found;
}

namespace {

Error bad_initial(std::string_view model, std::string_view wanted, const Value& found) {
  return Error::bad_input(fmt::format("the initial value of {} must be {}, found {}", model, wanted, shown(found)));
}

std::string joined(std::span<const std::string_view> words) { return fmt::format("{}", fmt::join(words, ", ")); }

std::span<const FunctionSpec> functions_of(std::string_view model) {
  auto made = make_model(model);
  FL_ASSERT(made.ok());
  return known_functions(made.value());
}

Bag bag_of(std::span<const Value> values, bool once) {
  Bag bag;
  for (const Value& value : values) {
    if (!once || bag.count(value) == 0) bag = bag.with(value);
  }
  return bag;
}

bool is_queue(std::string_view name) {
  return name == FifoQueue::name || name == UnorderedQueue::name || name == Stack::name || name == PriorityQueue::name;
}

bool holds_elements(std::string_view name) {
  return is_queue(name) || name == Set::name || name == UniqueIds::name || name == AppendList::name;
}

// REQUIRES: holds_elements(name).
AnyModel container(std::string_view name, std::span<const Value> elements, bool least_first) {
  if (name == Set::name) return Set{bag_of(elements, true)};
  if (name == UniqueIds::name) return UniqueIds{bag_of(elements, true)};
  if (name == UnorderedQueue::name) return UnorderedQueue{bag_of(elements, false)};
  if (name == Stack::name) {
    Pile pile;
    for (const Value& element : elements) pile = pile.pushed(element);
    return Stack{pile};
  }
  if (name == PriorityQueue::name) {
    Ranking ranking;
    for (const Value& element : elements) ranking = ranking.with(element);
    return PriorityQueue{.initial = ranking, .least_first = least_first};
  }
  Line line;
  for (const Value& element : elements) line = line.pushed(element);
  if (name == AppendList::name) return AppendList{line};
  return FifoQueue{line};
}

Result<AnyModel> make_container(std::string_view name, const ModelOptions& options) {
  const Value& initial = options.initial;
  if (!initial.is_null() && !fits(Shape::elements, initial)) {
    return bad_initial(name, to_string(Shape::elements), initial);
  }
  const std::span<const Value> elements = initial.is_null() ? std::span<const Value>() : elements_of(initial);
  AnyModel model = container(name, elements, options.least_first);
  if (!options.capacity) return model;
  return AnyModel(make_bounded(model, *options.capacity));
}

std::optional<Error> misplaced_option(std::string_view name, const ModelOptions& options) {
  const auto only = [&](std::string_view option, std::string_view kinds) {
    return Error::bad_input(fmt::format("{} applies to {}, not to the model {}", option, kinds, name));
  };
  if (options.least_first && name != PriorityQueue::name) return only("least-first", PriorityQueue::name);
  if (options.capacity && !is_queue(name)) return only("capacity", "queues and stacks");
  return std::nullopt;
}

}  // namespace

Result<AnyModel> make_model(std::string_view name, const ModelOptions& options) {
  if (std::ranges::count(listed_models, name) == 0 && std::ranges::count(cumulative_models, name) == 0) {
    std::vector<std::string_view> all(listed_models.begin(), listed_models.end());
    all.insert(all.end(), cumulative_models.begin(), cumulative_models.end());
    all.insert(all.end(), {transactions_model, mvcc_model});
    all.insert(all.end(), convergence_models.begin(), convergence_models.end());
    all.insert(all.end(), message_models.begin(), message_models.end());
    const std::string_view guess = nearest(name, all);
    return Error::bad_input(
        fmt::format("unknown model {}", escape_controls(name)),
        guess.empty() ? "models: " + joined(all) : fmt::format("did you mean {}? models: {}", guess, joined(all)));
  }
  if (auto misplaced = misplaced_option(name, options)) return *misplaced;
  if (holds_elements(name)) return make_container(name, options);
  const Value& initial = options.initial;
  const auto wrong = [&](std::string_view wanted) -> Result<AnyModel> { return bad_initial(name, wanted, initial); };
  if (name == Register::name) return AnyModel(Register{initial});
  if (name == CasRegister::name) return AnyModel(CasRegister{initial});
  if (name == Kv::name) {
    if (initial.is_null()) return AnyModel(Kv{});
    return initial.is_string() ? AnyModel(Kv{std::string(initial.as_text())}) : AnyModel(make_store(initial));
  }
  if (name == Mutex::name) {
    if (initial.is_null()) return AnyModel(Mutex{});
    return initial.is_boolean() ? AnyModel(Mutex{initial.as_boolean()}) : wrong("true (held) or false (free)");
  }
  if (name == Counter::name) {
    if (initial.is_null()) return AnyModel(Counter{});
    return initial.is_integer() ? AnyModel(Counter{initial.as_integer()}) : wrong("an integer");
  }
  if (name == versioned_kv_model) return initial.is_null() ? AnyModel(make_versioned_kv()) : wrong("nil");
  if (name == counter_with_total_model) {
    if (!fits(Shape::optional_integer, initial)) return wrong("an integer");
    return AnyModel(make_counter_with_total(initial.is_null() ? 0 : initial.as_integer()));
  }
  if (name == consensus) return initial.is_null() ? AnyModel(make_consensus()) : wrong("nil");
  if (name == atomic_commit)
    return fits(Shape::optional_integer, initial)
               ? AnyModel(make_atomic_commit(initial.is_null() ? 1 : initial.as_integer()))
               : wrong("the number of participants");
  if (name.starts_with(bank)) {
    if (!initial.is_null() && !is_money(initial) && !fits(Shape::balances, initial))
      return wrong("a map from accounts to balances, or their total");
    const Overdraft overdraft = name == bank || name == bank_total ? Overdraft::forbidden : Overdraft::allowed;
    return AnyModel(name.starts_with(bank_total) ? make_bank_total(initial, overdraft) : make_bank(initial, overdraft));
  }
  if (name == multi_register)
    return initial.is_list() ? wrong("a map of keys, or one value for all") : AnyModel(make_multi_register(initial));
  if (name == Lease::name) return initial.is_null() ? AnyModel(Lease{}) : wrong("nil: a key begins without a lease");
  FL_ASSERT(name == FencedMutex::name || name == Fencing::name);
  if (!initial.is_null() && !initial.is_integer()) return wrong("an integer, the last token");
  const auto token = initial.is_null() ? std::nullopt : std::optional(initial.as_integer());
  return name == Fencing::name ? AnyModel(Fencing{token}) : AnyModel(FencedMutex{token});
}

Error unknown_function(std::string_view model, std::string_view f, std::string_view place) {
  std::vector<std::string_view> known;
  for (const FunctionSpec& spec : functions_of(model)) known.push_back(spec.f);
  std::vector<std::string_view> elsewhere;
  for (const std::string_view other : listed_models) {
    if (find_function(functions_of(other), f) != nullptr) elsewhere.push_back(other);
  }
  if (elsewhere.empty() && find_function(functions_of(counter_with_total_model), f) != nullptr)
    elsewhere.push_back(counter_with_total_model);
  std::string remedy =
      elsewhere.empty()
          ? fmt::format("no model supports {}; models: {}", escape_controls(f), joined(listed_models))
          : fmt::format("{} is supported by {}: choose it with --model", escape_controls(f), joined(elsewhere));
  return Error::bad_input(fmt::format("{}{}model {} does not support {}; it supports {}", place,
                                      place.empty() ? "" : ": ", model, escape_controls(f), joined(known)),
                          std::move(remedy));
}

}  // namespace faultline
