#include "watchers.hpp"

#include <algorithm>

namespace faultline::mvcc_workload {
namespace {

using std::chrono::milliseconds;
constexpr std::int64_t poll_ms = 100;

Value create_request(std::int64_t& names, Fields fields) {
  fields.emplace_back("watch", ++names);
  return Value::map({{"create", Value::map(std::move(fields))}});
}

Value progress_request() { return Value::map({{"progress", true}}); }

std::int64_t sample_start(const MvccSettings& settings, const StoreView& view, Rng& rng) {
  if (view.oldest == 0) return 0;
  std::vector<std::int64_t> starts{0, view.newest};
  if (settings.start_recent) starts.insert(starts.end(), 2, view.recent(rng));
  if (settings.start_compacted && view.compacted > 0) starts.insert(starts.end(), 2, view.compacted);
  if (settings.start_future)
    starts.insert(starts.end(), 2, view.newest + 1 + rng.between(1, rng.chance(0.5) ? 20 : 300));
  return rng.pick(starts);
}

Fields sample_watch(const MvccSettings& settings, const StoreView& view, Rng& rng) {
  Fields fields{{"start", sample_start(settings, view, rng)}};
  if (rng.chance(0.6)) {
    fields.insert(fields.end(), {{"key", first_key}, {"end", end_of_keys}});
  } else {
    const std::uint64_t first = rng.below(view.keys);
    fields.emplace_back("key", view.key(first));
    if (rng.chance(0.5)) fields.emplace_back("end", view.key(first + 1 + rng.below(view.keys - first)));
  }
  if (rng.chance(0.15)) fields.emplace_back(rng.chance(0.5) ? "no_put" : "no_delete", true);
  if (rng.chance(0.4)) fields.emplace_back("prev_kv", true);
  if (rng.chance(0.3)) fields.emplace_back("fragment", true);
  if (settings.notify && rng.chance(0.5)) fields.emplace_back("notify", true);
  return fields;
}

}  // namespace

Invocation Stream::poll(std::vector<Value> requests, Fields more) const {
  more.insert(more.end(), {{"stream", id}, {"wait", poll_ms}});
  if (!requests.empty()) more.emplace_back("requests", Value::list(std::move(requests)));
  return {"watch", Value::map(std::move(more)), {}};
}

void Stream::observe(const Event& event) {
  const auto forget = [&](std::int64_t name) {
    std::erase_if(watches, [&](const Watch& one) { return one.id == name; });
  };
  if (event.type == EventType::invoke) {
    if (!event.value.get("open").is_null())
      *this = {.id = number_of(event.value, "stream"), .resume = resume, .is_half_duplex = is_half_duplex};
    for (const Value& request : items_of(event.value, "requests")) {
      if (const Value& create = request.get("create"); create.is_map())
        watches.push_back({number_of(create, "watch"), create});
      forget(number_of(request, "cancel"));
      has_requested_progress |= !request.get("progress").is_null();
    }
    return;
  }
  for (const Value& response : items_of(event.value, "responses")) {
    const auto watch = std::ranges::find(watches, number_of(response, "watch"), &Watch::id);
    if (watch == watches.end()) continue;
    if (const auto events = items_of(response, "events"); !events.empty()) {
      watch->seen = number_of(events.back(), "mod");
      resume = std::max(resume, watch->seen + 1);
    }
    resume = std::max(resume, number_of(response, "compacted"));
    if (!response.get("compacted").is_null() || !response.get("canceled").is_null()) forget(watch->id);
  }
  // The completion does not list the unsent requests, so such a stream ends as well.
  const bool has_unsent = !event.value.get("unsent").is_null();
  is_half_duplex |= has_unsent;
  if (event.type == EventType::ok && !has_unsent && event.value.get("closed").is_null()) return;
  id = 0;
  watches.clear();
}

void Watcher::observe(const Event& event, Instant now) {
  if (event.f == "watch") stream_.observe(event);
  if (event.type == EventType::invoke) return;
  if (stream_.id == 0 && (event.f == "watch" || event.type != EventType::ok)) due_ = now + milliseconds(50);
  if (event.f != "range") return;
  const auto page = items_of(event.value, "kvs");
  if (event.type != EventType::ok) {
    listing_ = {};
    return;
  }
  if (listing_.revision == 0) listing_.revision = number_of(event.value, "revision");
  listing_.is_complete = std::ssize(page) >= number_of(event.value, "count") || page.empty();
  if (!page.empty()) listing_.from = std::string(page.back().get("key").as_text()) + '\0';
}

Invocation Watcher::open(std::vector<Value> requests, std::int64_t& names, Instant closes) {
  closes_ = closes;
  return Stream{.id = ++names}.poll(std::move(requests), {{"open", true}});
}

Invocation Watcher::next(const MvccSettings& settings, const StoreView& view, std::int64_t& names, Instant now,
                         Rng& rng) {
  due_ = now + milliseconds(poll_ms / 2);
  if (!is_witness_) {
    if (settings.stalls && rng.chance(0.05)) due_ += milliseconds(rng.between(200, 3000));
    return settings.kubernetes ? list_and_watch(settings, view, names, now, rng)
                               : explore(settings, view, names, now, rng);
  }
  if (!stream_.watches.empty()) return stream_.poll();
  const std::int64_t start = stream_.resume > 0 || settings.others_write ? stream_.resume : 1;
  return open({create_request(names, {{"key", first_key}, {"end", end_of_keys}, {"start", start}})}, names, never);
}

Invocation Watcher::explore(const MvccSettings& settings, const StoreView& view, std::int64_t& names, Instant now,
                            Rng& rng) {
  const bool opens = stream_.id == 0 || now >= closes_ || (stream_.watches.empty() && stream_.is_half_duplex);
  if (!opens && stream_.is_half_duplex) return stream_.poll();
  std::vector<Value> requests;
  std::uint64_t room =
      settings.watches - (opens ? 0 : std::min<std::uint64_t>(stream_.watches.size(), settings.watches));
  const bool may_create = opens || settings.create_after_progress || !stream_.has_requested_progress;
  if (may_create && room == 0 && rng.chance(0.2)) {
    requests.push_back(Value::map({{"cancel", rng.pick(stream_.watches).id}}));
    room = 1;
  }
  const std::uint64_t creates = !may_create || room == 0 || !(opens || rng.chance(0.5)) ? 0 : 1 + rng.below(room);
  for (std::uint64_t i = 0; i < creates; ++i)
    requests.push_back(create_request(names, sample_watch(settings, view, rng)));
  if (settings.progress && rng.chance(opens ? 0.5 : 0.15)) {
    const std::size_t earliest = settings.create_after_progress ? 0 : requests.size();
    const std::size_t at = earliest + rng.below(requests.size() - earliest + 1);
    requests.insert(requests.begin() + static_cast<std::ptrdiff_t>(at), progress_request());
  }
  if (!opens) return stream_.poll(std::move(requests));
  return open(std::move(requests), names, now + milliseconds(rng.between(300, rng.chance(0.5) ? 2000 : 15'000)));
}

Invocation Watcher::list_and_watch(const MvccSettings& settings, const StoreView& view, std::int64_t& names,
                                   Instant now, Rng& rng) {
  if (!stream_.watches.empty() && now < closes_) {
    const bool asks = settings.progress && !stream_.is_half_duplex && rng.chance(0.15);
    return asks ? stream_.poll({progress_request()}) : stream_.poll();
  }
  Fields fields{{"key", listing_.is_complete ? first_key : listing_.from}, {"end", end_of_keys}};
  if (!listing_.is_complete) {
    due_ = now;
    fields.insert(fields.end(), {{"limit", view.slides ? 50 : 4}, {"revision", listing_.revision}});
    if (settings.range_streams) fields.emplace_back("stream", true);
    return {"range", Value::map(std::move(fields)), {}};
  }
  fields.insert(fields.end(),
                {{"start", std::exchange(listing_, {}).revision + 1}, {"prev_kv", true}, {"notify", settings.notify}});
  return open({create_request(names, std::move(fields))}, names, now + milliseconds(rng.between(1000, 10'000)));
}

}  // namespace faultline::mvcc_workload
