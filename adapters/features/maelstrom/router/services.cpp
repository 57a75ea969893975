#include "services.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include <algorithm>

namespace faultline::maelstrom {
namespace {

Value error_body(int code, const std::string& text) {
  return Value::map({{"type", "error"}, {"code", code}, {"text", text}});
}

Value unsupported(const Value& request) {
  return error_body(10, "this service has no request " + to_json(request.get("type")));
}

// Performs the request on the value of its key, and returns the reply.
Value perform_on(std::optional<Value>& cell, const Value& request, bool may_create = true) {
  const Value& type = request.get("type");
  if (type == Value("write")) {
    cell = request.get("value");
    return Value::map({{"type", "write_ok"}});
  }
  const bool is_cas = type == Value("cas");
  if (!is_cas && type != Value("read")) return unsupported(request);
  const bool creates = is_cas && may_create && request.get("create_if_not_exists") == Value(true);
  if (!cell && !creates) return error_body(20, "key does not exist");
  if (!is_cas) return Value::map({{"type", "read_ok"}, {"value", cell.value_or(Value())}});
  if (cell && *cell != request.get("from"))
    return error_body(22,
                      fmt::format("current value {} is not {}", cell->to_string(), request.get("from").to_string()));
  cell = request.get("to");
  return Value::map({{"type", "cas_ok"}});
}

}  // namespace

bool is_service(std::string_view name) {
  return name == "lin-kv" || name == "seq-kv" || name == "lww-kv" || name == "lin-tso";
}

Value Services::answer(std::string_view service, const std::string& caller, const Value& request) {
  if (service == "lin-kv") return perform_on(linear_[request.get("key")], request);
  if (service == "seq-kv") return answer_sequentially(caller, request);
  if (service == "lww-kv") return answer_from_a_replica(request);
  if (request.get("type") != Value("ts")) return unsupported(request);
  return Value::map({{"type", "ts_ok"}, {"ts", next_timestamp_++}});
}

Value Services::answer_sequentially(const std::string& caller, const Value& request) {
  constexpr std::size_t kept_states = 32;
  const Value& key = request.get("key");
  std::int64_t& seen = seen_[caller];
  seen = rng_.between(std::max<std::int64_t>(seen, changes_ - std::ssize(replaced_)), changes_);
  Cell& newest = sequential_[key];
  Cell old = newest;
  for (auto change = replaced_.begin(); change != replaced_.begin() + (changes_ - seen); ++change) {
    if (change->first == key) old = change->second;
  }
  Cell tried = old;
  if (Value reply = perform_on(tried, request); tried == old) return reply;
  replaced_.emplace_front(key, newest);
  if (replaced_.size() == kept_states) replaced_.pop_back();
  seen = ++changes_;
  return perform_on(newest, request);
}

Value Services::answer_from_a_replica(const Value& request) {
  Replica& from = rng_.pick(replicas_);
  if (Replica& to = rng_.pick(replicas_); &to != &from) {
    to.clock = std::max(to.clock, from.clock);
    for (const Value& key : std::exchange(from.unmerged, {})) {
      if (from.cells[key].stamp >= to.cells[key].stamp) to.cells[key] = from.cells[key];
    }
  }
  Replica& replica = rng_.pick(replicas_);
  Stamped& stamped = replica.cells[request.get("key")];
  Value reply = perform_on(stamped.cell, request, /*may_create=*/false);
  if (request.get("type") != Value("read") && reply.get("type") != Value("error")) {
    stamped.stamp = ++replica.clock;
    replica.unmerged.insert(request.get("key"));
  }
  return reply;
}

}  // namespace faultline::maelstrom
