// Reads, writes and leases: random ones, or those that Kubernetes sends.
#include <fmt/format.h>

#include <algorithm>

#include "store_view.hpp"

namespace faultline::mvcc_workload {
namespace {

constexpr std::int64_t values_per_fresh_key = 20;
constexpr std::size_t most_remembered_keys = 32, most_leases = 3;

Value step_of(const Invocation& request) { return Value::map({{request.f, request.value}}); }

// In the reply to a transaction, only the result of a put has no fields.
bool has_put(const Event& completion) {
  return completion.f == "put" || std::ranges::count(items_of(completion.value, "results"), Value::map({})) > 0;
}

class RequestSampler {
 public:
  RequestSampler(const MvccSettings& settings, StoreView& view, Instant now, Rng& rng)
      : settings_(settings), view_(view), now_(now), rng_(rng) {}

  Invocation random() {
    struct Kind {
      bool is_on;
      std::uint64_t weight;
      Invocation (RequestSampler::*sample)();
    };
    const Kind kinds[] = {{true, 6, &RequestSampler::any_put},
                          {true, 4, &RequestSampler::any_range},
                          {settings_.deletes, 4, &RequestSampler::any_delete},
                          {settings_.range_deletes, 1, &RequestSampler::range_delete},
                          {settings_.transactions, 2, &RequestSampler::several_writes},
                          {settings_.compares, 2, &RequestSampler::guarded_write},
                          {settings_.old_ranges && view_.oldest > 0, 2, &RequestSampler::old_range},
                          {settings_.old_ranges_in_writes, 1, &RequestSampler::write_with_old_range},
                          {settings_.leases, 2, &RequestSampler::lease_request}};
    std::uint64_t total = 0;
    for (const Kind& kind : kinds) total += kind.is_on ? kind.weight : 0;
    std::uint64_t at = rng_.below(total);
    for (const Kind& kind : kinds) {
      if (kind.is_on && at < kind.weight) return (this->*kind.sample)();
      at -= kind.is_on ? kind.weight : 0;
    }
    FL_ASSERT(false && "the weights add up");
  }

  // Turns some single ranges into the forms that etcd serves by other code.
  Invocation vary_form(Invocation range) {
    Fields fields(range.value.as_map().begin(), range.value.as_map().end());
    if (settings_.keys_only && rng_.chance(0.3)) fields.emplace_back("keys_only", true);
    if (settings_.range_streams && rng_.chance(0.4)) {
      fields.emplace_back("stream", true);
      // etcd's first chunk has ten keys, so only a wide range gets a second one.
      if (rng_.chance(0.5))
        fields.insert(fields.end(), {{"key", first_key}, {"end", end_of_keys}, {"limit", rng_.between(8, 40)}});
    }
    range.value = Value::map(std::move(fields));
    return range;
  }

  Invocation kubernetes() {
    if (rng_.chance(0.8)) return guarded_write();
    return {"range", Value::map({{"key", view_.any_key(rng_)}}), {}};
  }

 private:
  Invocation put(const std::string& key, Fields fields = {}) {
    fields.insert(fields.end(), {{"key", key}, {"value", ++view_.values}});
    if (settings_.value_bytes > 8) fields.emplace_back("bytes", static_cast<std::int64_t>(settings_.value_bytes));
    return {"put", Value::map(std::move(fields)), {}};
  }
  static Invocation on_key(const char* f, const std::string& key) { return {f, Value::map({{"key", key}}), {}}; }

  Fields some_keys() {
    const std::uint64_t first = rng_.chance(0.5) ? 0 : rng_.below(view_.keys);
    return {{"key", view_.key(first)}, {"end", view_.key(first + 1 + rng_.below(view_.keys - first))}};
  }

  Fields range_fields() {
    if (rng_.chance(0.4)) return {{"key", view_.any_key(rng_)}};
    Fields fields = some_keys();
    if (rng_.chance(0.3)) fields.emplace_back("limit", rng_.between(1, 3));
    return fields;
  }

  Invocation any_put() { return put(view_.any_key(rng_)); }
  Invocation any_delete() { return on_key("delete", view_.any_key(rng_)); }
  Invocation range_delete() { return {"delete", Value::map(some_keys()), {}}; }

  Invocation any_range() {
    Fields fields = range_fields();
    if (settings_.serializable && rng_.chance(0.4)) fields.emplace_back("serializable", true);
    return {"range", Value::map(std::move(fields)), {}};
  }

  Invocation old_range() {
    Fields fields = range_fields();
    const std::int64_t revision = view_.compacted > 1 && rng_.chance(0.3) ? view_.compacted + rng_.between(-1, 1)
                                  : rng_.chance(0.05)                     ? view_.newest + rng_.between(1, 20)
                                                                          : view_.recent(rng_);
    fields.emplace_back("revision", revision);
    return {"range", Value::map(std::move(fields)), {}};
  }

  // etcd refuses a transaction that writes a key twice.
  Invocation several_writes() {
    const std::uint64_t first = rng_.below(view_.keys), count = std::min<std::uint64_t>(2 + rng_.below(2), view_.keys);
    std::vector<std::string> keys;
    for (std::uint64_t i = 0; i < count; ++i) keys.push_back(view_.key((first + i) % view_.keys));
    std::vector<Value> steps;
    for (const std::string& key : keys) {
      steps.push_back(step_of(settings_.deletes && rng_.chance(0.4) ? on_key("delete", key) : put(key)));
      if (rng_.chance(0.3)) steps.push_back(step_of({"range", Value::map(range_fields()), {}}));
    }
    return {"transaction", Value::map({{"then", Value::list(std::move(steps))}}), {}};
  }

  // Creates, updates or deletes a key if it is as it was last seen, and otherwise reads it.
  Invocation guarded_write() {
    const std::string key = view_.any_key(rng_);
    const auto seen = view_.mod.find(key);
    const std::int64_t mod = seen == view_.mod.end() ? 0 : seen->second;
    const bool deletes = mod != 0 && (settings_.deletes || settings_.kubernetes) && rng_.chance(0.3);
    const Value write = step_of(deletes ? on_key("delete", key) : put(key)), read = step_of(on_key("range", key));
    return {"transaction",
            Value::map({{"if", Value::list({Value::map({{"key", key}, {"mod", mod}})})},
                        {"then", Value::list({write})},
                        {"else", Value::list({read})}}),
            {}};
  }

  // Nothing overwrites its key, so a member that applies the put although the range is refused keeps the evidence.
  Invocation write_with_old_range() {
    const Value write = step_of(put(fmt::format("t{}", view_.values + 1)));
    return {"transaction", Value::map({{"then", Value::list({write, step_of(old_range())})}}), {}};
  }

  Invocation lease_request() {
    std::erase_if(view_.leases, [&](const StoreView::Lease& lease) { return lease.expires <= now_; });
    if (view_.leases.empty() || (view_.leases.size() < most_leases && rng_.chance(0.1))) {
      // Random in a shared cluster, where small numbers may be taken.
      const std::int64_t id =
          settings_.others_write ? rng_.between(std::int64_t{1} << 40, std::int64_t{1} << 52) : ++view_.values;
      return {"grant", Value::map({{"lease", id}, {"ttl", rng_.between(2, 3)}}), {}};
    }
    const std::int64_t lease = rng_.pick(view_.leases).id;
    if (rng_.chance(0.9)) return put(view_.any_key(rng_), {{"lease", lease}});
    std::erase_if(view_.leases, [&](const StoreView::Lease& one) { return one.id == lease; });
    return {"revoke", Value::map({{"lease", lease}}), {}};
  }

  const MvccSettings& settings_;
  StoreView& view_;
  Instant now_;
  Rng& rng_;
};

}  // namespace

StoreView::StoreView(std::size_t key_count, const MvccSettings& settings)
    : keys(key_count), slides(settings.fresh_keys), oldest(settings.others_write ? 0 : 1) {}

std::string StoreView::key(std::uint64_t n) const {
  if (!slides) return fmt::format("k{:0{}}", n, std::to_string(keys).size());
  return fmt::format("k{:07}", n + static_cast<std::uint64_t>(values / values_per_fresh_key));
}

std::int64_t StoreView::recent(Rng& rng) const { return std::max<std::int64_t>(newest - rng.between(0, 50), oldest); }

void StoreView::observe(const Event& event, Instant now) {
  if (event.process == nemesis_process) {
    if (event.f == "start-action") compacted = std::max(compacted, number_of(event.value.get("done"), "revision"));
    return;
  }
  if (event.type == EventType::invoke && event.f == "compact")
    compacted = std::max(compacted, number_of(event.value, "revision"));
  if (event.type != EventType::ok) return;
  const std::int64_t revision = number_of(event.value, "revision");
  newest = std::max(newest, revision);
  if (event.f == "put") last_put = std::max(last_put, revision);
  if (oldest == 0 && has_put(event)) oldest = revision;
  if (event.f == "grant")
    leases.push_back({number_of(event.value, "lease"), now + std::chrono::seconds(number_of(event.value, "ttl"))});
  const auto remember = [&](const Value& result) {
    for (const Value& kv : items_of(result, "kvs")) {
      if (number_of(result, "deleted") > 0) {
        mod.erase(kv.get("key"));
      } else {
        mod[kv.get("key")] = number_of(kv, "mod");
      }
    }
  };
  remember(event.value);
  for (const Value& result : items_of(event.value, "results")) remember(result);
  while (mod.size() > most_remembered_keys) mod.erase(mod.begin());
}

Invocation sample_request(const MvccSettings& settings, StoreView& view, Instant now, Rng& rng) {
  RequestSampler sample(settings, view, now, rng);
  Invocation request = settings.kubernetes ? sample.kubernetes() : sample.random();
  if (request.f == "range") return sample.vary_form(std::move(request));
  // The write changes the key, or its reply shows it anew.
  for (const Value& condition : items_of(request.value, "if")) view.mod.erase(condition.get("key"));
  return request;
}

}  // namespace faultline::mvcc_workload
