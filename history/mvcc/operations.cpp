#include "operations.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <unordered_map>

#include <faultline/text.hpp>

#include "keys_only.hpp"
#include "repeated_values.hpp"

namespace faultline::mvcc {
namespace {

constexpr std::int64_t largest_number = std::int64_t{1} << 62;     // so that sums of revisions cannot overflow
constexpr KeyId only_this_key = none, to_the_last_key = none - 1;  // ends of ranges, until the keys are sorted

// An error in the event that is being read. Caught in Operations::of().
struct Misformed {
  std::string problem;
  std::string remedy = "docs/internals/etcd.md describes the operations of this model";
};

[[noreturn]] void expected(std::string_view what, std::string_view field, const Value& found) {
  throw Misformed{fmt::format("\"{}\": expected {}, found {}", field, what, clip(found.to_string(), 80))};
}

std::int64_t number_in(const Value& object, std::string_view field, std::int64_t least = 0) {
  const Value& value = object.get(field);
  if (value.is_null() && least == 0) return 0;
  if (!value.is_integer() || value.as_integer() < least || value.as_integer() > largest_number)
    expected(fmt::format("a whole number from {} to 2^62", least), field, value);
  return value.as_integer();
}

LeaseId lease_in(const Value& object) {
  const Value& value = object.get("lease");
  if (!value.is_null() && !value.is_integer()) expected("a whole number", "lease", value);
  return value.is_null() ? 0 : value.as_integer();
}

bool flag_in(const Value& object, std::string_view field) {
  const Value& value = object.get(field);
  if (!value.is_null() && !value.is_boolean()) expected("true or false", field, value);
  return !value.is_null() && value.as_boolean();
}

std::span<const Value> list_in(const Value& object, std::string_view field) {
  const Value& value = object.get(field);
  if (!value.is_null() && !value.is_list()) expected("a list", field, value);
  return value.is_null() ? std::span<const Value>() : value.as_list();
}

// Appends read(item) to `all` for each item.
template <class T, class Read>
Slice append_each(std::vector<T>& all, std::span<const Value> items, const Read& read) {
  const auto begin = static_cast<std::uint32_t>(all.size());
  for (const Value& item : items) all.push_back(read(item));
  return {begin, static_cast<std::uint32_t>(all.size())};
}

class OperationReader {
 public:
  explicit OperationReader(const History& history) : history_(history) { all_.history = &history; }

  // Once.
  Operations read() {
    all_.requests.reserve(history_.operation_count());
    write_ids_.reserve(history_.operation_count());
    for (operation_ = 0; operation_ < history_.operation_count(); ++operation_) all_.requests.push_back(request());
    read_notes();
    sort_keys();
    if (const WriteId unclear = resolve_repeated_values(all_, repeated_); unclear != none) {
      event_ = history_.invoked(all_.writes[unclear].writer);
      refuse_repeat(all_.writes[unclear], "a reply shows it, and the requests differ; give them different values");
    }
    all_.unresolved_ranges = resolve_keys_only(all_, keys_only_steps_);
    return std::move(all_);
  }

  [[nodiscard]] EventIndex event() const { return event_; }

 private:
  struct WriteHash {
    std::size_t operator()(const std::pair<KeyId, Value>& write) const {
      // Workloads count their values up. Neighbouring buckets keep the table in the cache.
      const Value& value = write.second;
      return (value.is_integer() ? static_cast<std::size_t>(value.as_integer()) : value.hash()) +
             std::size_t{write.first} * 1'000'003;
    }
  };

  Request request() {
    event_ = history_.invoked(operation_);
    const std::string& f = history_.functions()[history_.function(event_)];
    const Value& asked = history_.value(event_);
    Request request = f == "watch" ? watch_request(asked) : plain_request(f, asked);
    request.outcome = history_.outcome(operation_);
    if (request.is_indeterminate()) return request;
    event_ = history_.completed(operation_);
    const Value& reply = history_.value(event_);
    if (!request.is_ok()) {
      const Value& refused = reply.get("refused");
      if (refused.is_string() && refused.as_text() == "compacted") request.refusal = Request::Refusal::compacted;
      if (refused.is_string() && refused.as_text() == "future") request.refusal = Request::Refusal::future;
      return request;
    }
    highest_ = request.header = number_in(reply, "revision", request.kind == Request::Kind::transaction ? 1 : 0);
    if (request.kind == Request::Kind::transaction) read_results(request, f == "transaction", reply);
    if (request.kind == Request::Kind::watch)
      request.responses =
          append_each(all_.responses, list_in(reply, "responses"), [&](auto& r) { return response(r); });
    // A compaction succeeds only at a revision that the store has reached.
    request.highest = highest_ == 0 ? request.compact_at : highest_;
    return request;
  }

  Request plain_request(const std::string& f, const Value& asked) {
    Request request;
    if (f == "put" || f == "range" || f == "delete") {
      request.kind = Request::Kind::transaction;
      request.is_serializable = f == "range" && flag_in(asked, "serializable");
      request.is_keys_only = f == "range" && flag_in(asked, "keys_only");
      request.then_steps = append_each(all_.steps, {&asked, 1}, [&](auto& one) { return step(f, one, false); });
    } else if (f == "transaction") {
      request.kind = Request::Kind::transaction;
      request.conditions = append_each(all_.conditions, list_in(asked, "if"), [&](auto& c) { return condition(c); });
      request.then_steps = steps_of(list_in(asked, "then"), false);
      request.else_steps = steps_of(list_in(asked, "else"), true);
    } else if (f == "grant" || f == "revoke") {
      request.kind = f == "grant" ? Request::Kind::grant : Request::Kind::revoke;
      request.lease = lease_in(asked);
      request.ttl_seconds = number_in(asked, "ttl");
    } else if (f == "compact") {
      request.kind = Request::Kind::compact;
      request.compact_at = number_in(asked, "revision");
    } else if (f == "begin") {
      all_.scope.others_write |= flag_in(asked, "others_write");
      all_.scope.others_compact |= flag_in(asked, "others_compact");
      all_.scope.is_partial |= flag_in(asked, "partial");
      all_.scope.values_repeat |= flag_in(asked, "values_repeat");
    } else if (f != "defragment") {
      throw Misformed{fmt::format("the model mvcc has no operation '{}'", escape_controls(clip(f, 40))),
                      "it has: begin, put, range, delete, transaction, grant, revoke, compact, defragment, watch"};
    }
    return request;
  }

  KeyId key_in(const Value& object, std::string_view field) {
    const Value& key = object.get(field);
    if (!key.is_string()) expected("a string", field, key);
    const auto [found, is_new] = key_ids_.try_emplace(key.as_text(), static_cast<KeyId>(all_.keys.size()));
    if (is_new) all_.keys.emplace_back(key.as_text());
    return found->second;
  }

  KeyRange range_in(const Value& object) {
    const KeyId begin = key_in(object, "key");
    const Value& end = object.get("end");
    if (end.is_null()) return {begin, only_this_key};
    const bool is_open = end.is_string() && end.as_text() == std::string_view("\0", 1);
    return {begin, is_open ? to_the_last_key : key_in(object, "end")};
  }

  WriteId write_in(const Value& object, KeyId key) {
    const Value& value = object.get("value");
    if (value.is_null()) expected("a value", "value", value);
    const auto [found, is_new] = write_ids_.try_emplace({key, value}, static_cast<WriteId>(all_.writes.size()));
    if (is_new) all_.writes.push_back({.key = key, .value = value});
    return found->second;
  }

  Condition condition(const Value& object) {
    const bool is_on_version = !object.get("version").is_null();
    return {key_in(object, "key"), is_on_version, number_in(object, is_on_version ? "version" : "mod")};
  }

  Slice steps_of(std::span<const Value> items, bool is_else) {
    return append_each(all_.steps, items, [&](const Value& item) {
      if (!item.is_map() || item.as_map().size() != 1 || !item.as_map()[0].first.is_string())
        expected("an object with one field: put, range or delete", is_else ? "else" : "then", item);
      return step(item.as_map()[0].first.as_text(), item.as_map()[0].second, is_else);
    });
  }

  RequestStep step(std::string_view kind, const Value& object, bool is_else) {
    if (kind == "delete") return {.kind = RequestStep::Kind::remove, .keys = range_in(object)};
    if (kind == "range")
      return {.keys = range_in(object), .limit = number_in(object, "limit"), .revision = number_in(object, "revision")};
    if (kind != "put") expected("put, range or delete", "step", Value(kind));
    const KeyId key = key_in(object, "key");
    WriteId id = write_in(object, key);
    if (all_.writes[id].writer != none) id = repeat_of(id);
    Write& write = all_.writes[id];
    write.writer = operation_;
    write.is_in_else = is_else;
    write.lease = lease_in(object);
    return {.kind = RequestStep::Kind::put, .keys = {key, only_this_key}, .write = id};
  }

  [[noreturn]] void refuse_repeat(const Write& write, const char* remedy) const {
    throw Misformed{fmt::format("the value {} is written twice to the key {}", clip(write.value.to_string(), 40),
                                escape_controls(clip(all_.keys[write.key], 80))),
                    remedy};
  }

  WriteId repeat_of(WriteId first) {
    const Write write = all_.writes[first];
    if (!all_.scope.values_repeat)
      refuse_repeat(write, "the model mvcc needs a new value for each put to a key, or values_repeat in `begin`");
    std::vector<WriteId>& puts = repeated_[first];
    if (puts.empty()) puts.push_back(first);
    puts.push_back(static_cast<WriteId>(all_.writes.size()));
    all_.writes.push_back(write);
    return puts.back();
  }

  KeyValue key_value(const Value& object, bool has_value = true) {
    const KeyId key = key_in(object, "key");
    const Revision mod = number_in(object, "mod", 1);
    highest_ = std::max(highest_, mod);
    if (flag_in(object, "deleted")) return {.key = key, .mod = mod};
    return {key,
            has_value ? write_in(object, key) : none,
            number_in(object, "create"),
            mod,
            number_in(object, "version"),
            lease_in(object)};
  }

  KeyValue live_key_value(const Value& object) {
    const KeyValue read = key_value(object);
    if (read.write == none) expected("a key with a value", "kvs", object);
    return read;
  }

  void read_results(Request& request, bool has_branches, const Value& reply) {
    request.took_else = has_branches && !flag_in(reply, "succeeded");
    const Slice steps = request.took_else ? request.else_steps : request.then_steps;
    const std::span<const Value> results = has_branches ? list_in(reply, "results") : std::span(&reply, 1);
    if (results.size() != steps.size()) expected("one result for each step", "results", reply.get("results"));
    for (std::uint32_t i = 0; i < steps.size(); ++i) {
      RequestStep& step = all_.steps[steps.begin + i];
      if (step.kind == RequestStep::Kind::put) {
        request.made_revision = true;
        continue;
      }
      const bool deletes = step.kind == RequestStep::Kind::remove;
      step.count = number_in(results[i], deletes ? "deleted" : "count");
      step.found = append_each(all_.key_values, list_in(results[i], "kvs"), [&](auto& kv) {
        const bool lacks_value = request.is_keys_only && kv.get("value").is_null();
        return lacks_value ? key_value(kv, /*has_value=*/false) : live_key_value(kv);
      });
      if (request.is_keys_only) keys_only_steps_.push_back(steps.begin + i);
      if (!deletes || step.count == 0) continue;
      request.made_revision = true;
      if (step.keys.end != only_this_key && results[i].get("kvs").is_null())
        expected("the keys that the delete of a range removed", "kvs", Value());
    }
  }

  WatchId watch_named(std::int64_t name) {
    const auto [found, is_new] = watch_ids_.try_emplace(name, static_cast<WatchId>(all_.watches.size()));
    if (is_new) all_.watches.push_back({.name = name, .keys = {0, 0}});
    return found->second;
  }

  Request watch_request(const Value& asked) {
    const std::int64_t stream = number_in(asked, "stream");
    for (const Value& request : list_in(asked, "requests")) {
      if (flag_in(request, "progress")) progress_requests_[stream] = operation_;
      const Value& create = request.get("create");
      if (create.is_null()) continue;
      const KeyRange keys = range_in(create);
      Watch& watch = all_.watches[watch_named(number_in(create, "watch"))];
      if (watch.creator != none) throw Misformed{fmt::format("watch {} is created twice", watch.name)};
      watch.creator = operation_;
      watch.keys = keys;
      watch.start = number_in(create, "start");
      watch.sees_puts = !flag_in(create, "no_put");
      watch.sees_deletes = !flag_in(create, "no_delete");
      watch.wants_previous = flag_in(create, "prev_kv");
      if (const auto earlier = progress_requests_.find(stream); earlier != progress_requests_.end())
        watch.earlier_progress_request = earlier->second;
    }
    return {.kind = Request::Kind::watch};
  }

  WatchResponse response(const Value& object) {
    using enum WatchResponse::Kind;
    WatchResponse read{.watch = watch_named(number_in(object, "watch"))};
    next_numbers_.resize(all_.watches.size());
    std::int64_t& next_number = next_numbers_[read.watch];
    read.number = object.get("n").is_null() ? next_number : number_in(object, "n", next_number);
    next_number = read.number + 1;
    if (all_.watches[read.watch].creator == none && !all_.scope.is_partial)
      throw Misformed{fmt::format("watch {} has a response, but was not created", all_.watches[read.watch].name)};
    if (!object.get("events").is_null()) {
      read.kind = events;
      read.events = append_each(all_.events, list_in(object, "events"), [&](const Value& event) {
        const Value& previous = event.get("prev");
        return WatchEvent{key_value(event), previous.is_null() ? KeyValue() : live_key_value(previous),
                          flag_in(event, "update")};
      });
      return read;
    }
    constexpr std::pair<const char*, WatchResponse::Kind> kinds[] = {
        {"created", created}, {"progress", progress}, {"compacted", compacted}, {"due", due}};
    for (const auto& [field, kind] : kinds) {
      if (object.get(field).is_null()) continue;
      read.kind = kind;
      read.revision = number_in(object, field);
      read.is_requested = flag_in(object, "requested");
      if (kind == created || kind == progress) highest_ = std::max(highest_, read.revision);
      return read;
    }
    if (object.get("canceled").is_null())
      expected("created, events, progress, compacted, canceled or due", "responses", object);
    return read;
  }

  // A compaction whose revision was not recorded may have been at any.
  void read_notes() {
    std::map<Value, EventIndex> pending;  // by decision, since those of a schedule may overlap
    for (const EventIndex note : history_.notes()) {
      const std::string& f = history_.functions()[history_.function(note)];
      all_.has_clock_faults |= f == "start-clock";
      const Value& fault = history_.value(note);
      if (f != "start-action" || fault.get("parameters").get("name") != Value("compact")) continue;
      const Value& decision = history_.extra(note).get("decision");
      if (history_.type(note) == EventType::invoke) {
        pending[decision] = note;
        continue;
      }
      const auto invoked = pending.extract(decision);
      if (const Value& revision = fault.get("done").get("revision"); revision.is_integer())
        all_.noted_compactions.push_back({invoked ? invoked.mapped() : 0, note, revision.as_integer()});
    }
    all_.scope.others_compact |= !pending.empty();
  }

  // Gives keys their final ids.
  void sort_keys() {
    std::vector<KeyId> order(all_.keys.size()), rank(all_.keys.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::sort(order, {}, [&](KeyId key) -> const std::string& { return all_.keys[key]; });
    std::vector<std::string> sorted;
    for (const KeyId key : order) {
      rank[key] = static_cast<KeyId>(sorted.size());
      sorted.push_back(std::move(all_.keys[key]));
    }
    all_.keys = std::move(sorted);
    const auto count = static_cast<KeyId>(rank.size());
    KeyRange used{count, 0};
    const auto use = [&](KeyId& key) {
      key = rank[key];
      used = {std::min(used.begin, key), std::max(used.end, key + 1)};
    };
    const auto bound = [&](KeyRange& keys) {
      keys.begin = rank[keys.begin];
      keys.end = keys.end == only_this_key     ? keys.begin + 1
                 : keys.end == to_the_last_key ? count
                                               : std::max(keys.begin, rank[keys.end]);
    };
    for (Write& write : all_.writes) use(write.key);
    for (KeyValue& shown : all_.key_values) use(shown.key);
    for (WatchEvent& event : all_.events) {
      use(event.now.key);
      if (event.previous.write != none) use(event.previous.key);
    }
    for (Condition& one : all_.conditions) use(one.key);
    for (RequestStep& one : all_.steps) bound(one.keys);
    for (Watch& watch : all_.watches) {
      if (watch.creator != none) bound(watch.keys);
    }
    all_.used_keys = used;
  }

  const History& history_;
  Operations all_;
  OperationIndex operation_ = 0;
  EventIndex event_ = 0;
  Revision highest_ = 0;  // in the reply that is being read
  std::unordered_map<std::string_view, KeyId> key_ids_;
  std::unordered_map<std::pair<KeyId, Value>, WriteId, WriteHash> write_ids_;
  std::unordered_map<std::int64_t, WatchId> watch_ids_;
  std::map<std::int64_t, OperationIndex> progress_requests_;  // the last of each stream
  std::vector<std::int64_t> next_numbers_;                    // by watch: the least `n` of its next response
  RepeatedPuts repeated_;
  std::vector<std::uint32_t> keys_only_steps_;
};

}  // namespace

Result<Operations> Operations::of(const History& history) {
  OperationReader reader(history);
  try {
    return reader.read();
  } catch (const Misformed& wrong) {
    const EventIndex event = reader.event();
    if (history.line(event) != 0) return Error::at_line(history.line(event), wrong.problem, wrong.remedy);
    return Error::bad_input(fmt::format("event {}: {}", event, wrong.problem), wrong.remedy);
  }
}

std::vector<KeyId> Operations::deleted_by(const RequestStep& step) const {
  std::vector<KeyId> deleted;
  if (step.kind != RequestStep::Kind::remove || step.count == 0) return deleted;
  for (const KeyValue& shown : found(step)) deleted.push_back(shown.key);
  if (deleted.empty() && step.keys.end == step.keys.begin + 1) deleted.push_back(step.keys.begin);
  return deleted;
}

}  // namespace faultline::mvcc
