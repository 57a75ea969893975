#include "engines.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "cumulative/search.hpp"
#include "models/concrete.hpp"
#include "models/delete_answers.hpp"
#include "models/kv_register.hpp"
#include "models/plain.hpp"
#include "models/words.hpp"
#include "monitors/monitor.hpp"
#include "monitors/sets/members.hpp"
#include "monitors/tallies.hpp"
#include "register/appends.hpp"
#include "register/register.hpp"
#include "search/containers/container_search.hpp"
#include "search/generic.hpp"
#include "search/own_model.hpp"
#include "unseen.hpp"

namespace faultline {

namespace {

// "wgl" is the field's name for "depth-first", which results keep as the name of that engine.
constexpr std::array<std::string_view, 8> all_engines{"auto",    "wgl",   "depth-first", "frontier",
                                                      "generic", "zones", "monitor",     "versioned"};

std::optional<GenericEngine> generic_of(std::string_view name) {
  if (name == "auto" || name == "generic") return GenericEngine::both;
  if (name == "frontier") return GenericEngine::frontier;
  if (name == "wgl" || name == "depth-first") return GenericEngine::depth_first;
  return std::nullopt;
}

Error unknown_engine(std::string_view name) {
  const std::string_view near = nearest(name, all_engines);
  return Error::bad_input(fmt::format("unknown engine {}{}", escape_controls(name),
                                      near.empty() ? "" : fmt::format("; did you mean {}?", near)),
                          fmt::format("engines: {}", fmt::join(all_engines, ", ")));
}

// Whether there are no other functions among them. Their names are views of few strings.
bool only(const Items& items, std::initializer_list<std::string_view> known) {
  std::vector<const char*> met;
  return std::all_of(items.begin(), items.end(), [&](const Item& item) {
    const std::string_view f = item.call.f;
    if (std::find(met.begin(), met.end(), f.data()) != met.end()) return true;
    met.push_back(f.data());
    return std::find(known.begin(), known.end(), f) != known.end();
  });
}

// What the monitor of the model knows; it is not asked about anything else.
template <class M>
bool knows(const Items& items) {
  if constexpr (std::is_same_v<M, Counter>) return only(items, {"add", "inc", "dec", "read"});
  if constexpr (std::is_same_v<M, Mutex>) return only(items, {"acquire", "release"});
  if constexpr (std::is_same_v<M, Set>) return only(items, {"add", "read", "contains"});
  if constexpr (std::is_same_v<M, Stack>) return only(items, {"push", "pop"});
  if constexpr (std::is_same_v<M, UniqueIds>) return only(items, {"generate"});
  if constexpr (std::is_same_v<M, AppendList>) return only(items, {"append", "read"});
  if constexpr (std::is_same_v<M, FencedMutex> || std::is_same_v<M, Fencing>) {
    return only(items, {"acquire", "release", "write"});
  }
  return only(items, {"enqueue", "dequeue"});
}

// Near-linear deciders; nullopt where the model has none or the values repeat.
template <class M>
std::optional<SearchResult> monitor(const M& model, const Items& items, const Budget& budget) {
  if (!knows<M>(items)) return std::nullopt;
  if constexpr (std::is_same_v<M, Counter>) return monitor_counter(items, model.initial, budget);
  const bool refusals = std::any_of(items.begin(), items.end(), [](const Item& item) { return item.call.failed; });
  if (refusals) return std::nullopt;  // a lock that was seen held: monitors know locks that are taken and released
  if constexpr (std::is_same_v<M, Mutex>) return monitor_mutex(items, model.initial, budget);
  if constexpr (std::is_same_v<M, Set>) {
    if (model.initial.size() > 0) return monitor_members(items, model.initial.sorted(), budget);
  }
  if (!model.equal(model.init(), M{}.init())) return std::nullopt;  // monitors begin with the empty object
  if constexpr (std::is_same_v<M, FifoQueue>) return monitor_queue(items, QueueKind::fifo, budget);
  if constexpr (std::is_same_v<M, UnorderedQueue>) return monitor_queue(items, QueueKind::unordered, budget);
  if constexpr (std::is_same_v<M, Set>) return monitor_set(items, budget);
  if constexpr (std::is_same_v<M, Stack>) return monitor_stack(items, budget);
  if constexpr (std::is_same_v<M, PriorityQueue>) return monitor_priority_queue(items, budget, model.least_first);
  if constexpr (std::is_same_v<M, UniqueIds>) return monitor_unique_ids(items, budget);
  if constexpr (std::is_same_v<M, AppendList>) return monitor_append_list(items, budget);
  if constexpr (std::is_same_v<M, FencedMutex>) return monitor_fenced_mutex(items, budget);
  if constexpr (std::is_same_v<M, Fencing>) return monitor_fencing(items, budget);
  return std::nullopt;
}

// The search for a queue or stack whose values repeat; nullopt for other models, or if it gives up.
template <class M>
std::optional<SearchResult> search_container(const M& model, const Items& items, const Budget& budget) {
  if constexpr (std::is_same_v<M, FifoQueue> || std::is_same_v<M, Stack>) {
    const auto is_plain = [](const Item& item) {
      const bool inserts = item.call.f == "enqueue" || item.call.f == "push";
      return !item.call.failed && !(inserts && item.call.input.is_null());
    };
    if (knows<M>(items) && std::ranges::all_of(items, is_plain) && model.equal(model.init(), M{}.init()))
      return std::is_same_v<M, Stack> ? search_stack(items, budget) : search_queue(items, budget);
  }
  return std::nullopt;
}

// What a set that may lose elements holds at first. REQUIRES: a plain set, whose states are those of Set (plain.hpp).
std::vector<Value> first_members(const PlainModel& set) {
  const PlainModel::State state = set.init();
  return static_cast<const Set::State*>(state.get())->sorted();
}

// Monitors know no capacity, peek or size. But what they refute without these stays refuted with them. The shrinker gets
// no such answer, since the verifier has only the general search for these objects and could not confirm its core.
std::optional<SearchResult> refuted_by_monitor(const PlainModel& model, const Items& items, const Budget& budget) {
  const std::optional<AnyModel> container = PlainModel::Rules::of(model).unbounded();
  if (!container || budget.kind_only) return std::nullopt;
  Items some;
  for (const Item& item : items) {
    if ((item.call.f == "enqueue" || item.call.f == "push") && item.call.input.is_null()) return std::nullopt;
    if (!item.call.failed && !models::inspects(item.call)) some.push_back(item);
  }
  const auto found = with_concrete(*container, [&]<class M>(const M& concrete) -> std::optional<SearchResult> {
    if constexpr (is_container_model<M>) return some.empty() ? std::nullopt : monitor(concrete, some, budget);
    return std::nullopt;
  });
  if (!found || found->kind != VerdictKind::invalid) return std::nullopt;
  return SearchResult{.kind = found->kind, .died_at = found->died_at, .engine = found->engine};
}

// The general search without operations that it need not place.
template <class M>
SearchResult search_seen(const Items& items, const M& model, const Budget& budget) {
  std::vector<std::uint32_t> seen;
  if constexpr (std::is_same_v<M, Kv>) {
    seen = without_unseen_updates(items, model.initial);
  } else {
    const bool stack = std::is_same_v<M, Stack>;
    seen = without_unseen_insertions(items, stack ? "push" : "enqueue", stack ? "pop" : "dequeue");
  }
  if (seen.size() == items.size()) return search_generic(items, model, budget, GenericEngine::both);
  Items some;
  some.reserve(seen.size());
  for (const std::uint32_t i : seen) some.push_back(items[i]);
  SearchResult result = search_generic(some, model, budget, GenericEngine::both);
  for (std::uint32_t& i : result.order) i = seen[i];
  for (std::uint32_t& i : result.core) i = seen[i];
  return result;
}

template <class M>
SearchResult decide(const M& model, std::string_view name, const Items& items, const Budget& budget) {
  constexpr bool is_register = std::is_same_v<M, Register> || std::is_same_v<M, CasRegister>;
  if constexpr (is_register) {
    if (name == "auto" || name == "versioned") {
      // Where it has no room others may do with less.
      auto found =
          only(items, {"read", "write", "cas"}) ? monitor_versioned(items, model.initial, budget) : std::nullopt;
      if (found && (name == "versioned" || found->reason != stopped_by_memory)) return *found;
    }
    if (name == "versioned") {
      return {.engine = "versioned", .reason = "the versions are missing or do not state a legal order"};
    }
    // Registers have engines of their own, also under the names of the generic ones; `generic` remains as a second
    // opinion.
    if (const auto which = register_engine(name)) return search_register(items, model.initial, budget, *which);
  }
  if (name == "zones") return {.engine = "zones", .reason = "the engine zones checks only registers"};
  if (name == "versioned") return {.engine = "versioned", .reason = "the engine versioned checks only registers"};
  if (name == "auto" || name == "monitor") {
    if constexpr (!std::is_same_v<M, PlainModel>) {
      if (auto found = monitor(model, items, budget)) return *found;
    } else if (model.name == Set::name && only(items, {"add", "remove", "read", "contains"})) {
      if (auto found = monitor_members(items, first_members(model), budget)) return *found;
    } else if (auto found = refuted_by_monitor(model, items, budget)) {
      return *found;
    }
    if (name == "monitor") return {.engine = "monitor", .reason = "the monitor cannot decide this history"};
  }
  // The generic engines remain as a second opinion under their own names.
  if constexpr (std::is_same_v<M, Kv>) {
    if (auto found = name == "auto" ? search_appends(items, model.initial, budget) : std::nullopt) return *found;
  }
  if constexpr (std::is_same_v<M, Kv> || is_container_model<M>) {
    if (auto found = name == "auto" ? search_container(model, items, budget) : std::nullopt) return *found;
    if (name == "auto") return search_seen(items, model, budget);
  }
  return search_generic(items, model, budget, *generic_of(name));
}

// Whether the order has every completed item, and the model accepts it.
bool is_complete_and_legal(const AnyModel& model, const Items& items, const std::vector<std::uint32_t>& order) {
  auto left = std::ranges::count_if(items, [](const Item& item) { return item.completed != none; });
  return with_concrete(model, [&](const auto& concrete) {
    std::optional state = concrete.init();
    for (auto i = order.begin(); state && i != order.end(); ++i) {
      state = concrete.step(*state, items[*i].call);
      if (items[*i].completed != none) --left;
    }
    return state && left == 0;
  });
}

}  // namespace

std::span<const std::string_view> engine_names() { return all_engines; }

Result<Engine> make_engine(const AnyModel& model, std::string_view name) {
  if (std::find(all_engines.begin(), all_engines.end(), name) == all_engines.end()) return unknown_engine(name);
  // Under their own names, the generic engines remain as a second opinion on a kv store.
  const std::optional<Value> initial = name == "auto" || name == "zones" ? kv_initial(model) : std::nullopt;
  const Engine chosen([model, initial, name = std::string(name)](const Items& items, const Budget& budget) {
    if (initial && kv_is_register(items))
      return search_register(compile(items, *initial, budget, EmptyText::nil), budget, *register_engine(name));
    if (const PlainModel* cumulative = as_cumulative(model); cumulative != nullptr && name == "auto")
      return search_cumulative(items, *cumulative, budget);
    return with_concrete(model, [&](const auto& concrete) { return decide(concrete, name, items, budget); });
  });
  if (!kv_initial(model) && !std::holds_alternative<Register>(model) && !std::holds_alternative<CasRegister>(model))
    return chosen;
  // The register engines take a delete that answered true for a plain write; see delete_answers.hpp.
  return Engine([model = kv_initial(model) ? AnyModel(make_store(*kv_initial(model))) : model, chosen](
                    const Items& items, const Budget& budget) {
    SearchResult found = chosen(items, budget);
    const bool is_in_doubt =
        found.kind == VerdictKind::valid && std::ranges::any_of(items, has_deleted_value, &Item::call);
    if (!is_in_doubt || is_complete_and_legal(model, items, found.order)) return found;
    return with_concrete(model, [&](const auto& concrete) { return decide(concrete, "generic", items, budget); });
  });
}

Result<Engine> make_engine(std::function<std::unique_ptr<Space>()> make_space, std::string_view name) {
  const auto generic = generic_of(name);
  if (!generic) return unknown_engine(name);
  const SpaceFactory factory = [make = std::move(make_space)](const Items&, const Budget&) { return make(); };
  return Engine([factory, generic, is_auto = name == "auto"](const Items& items, const Budget& budget) {
    return is_auto ? search_own_model(items, factory, budget) : search_generic(items, factory, budget, *generic);
  });
}

}  // namespace faultline
