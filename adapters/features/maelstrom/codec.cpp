#include "codec.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "history/base/parse_number.hpp"
#include "workloads/maelstrom/logs.hpp"
#include "workloads/service/requests.hpp"

namespace faultline::maelstrom {
namespace {

// Nodes expect numbers. The workload's keys are r0, r1, …, those of episodes r02000, …, and those of probes probe0, ….
std::int64_t key_number(const Value& key) {
  constexpr std::int64_t range = 100'000'000;
  const std::string_view name = key.as_text(), digits = name.substr(name.find_first_of("0123456789"));
  const std::int64_t number = leading_number<std::int64_t>(digits).value_or(0);
  if (name.starts_with("probe")) return 2 * range + number;
  return digits.size() > 1 && digits.front() == '0' ? range + number : number;
}

// Returns an empty text if the reply has no result.
std::string_view result_field(const WorkloadInfo& workload, const std::string& f) {
  static const std::map<std::string_view, std::string_view> fields{{"echo", "echo"}, {"generate", "id"},
                                                                   {"txn", "txn"},   {"send", "offset"},
                                                                   {"poll", "msgs"}, {"assign", "offsets"}};
  if (f == "read") return workload.name == "broadcast" ? "messages" : "value";
  return fields.contains(f) ? fields.at(f) : "";
}

Result<Event> completion_for_error(const WorkloadInfo& workload, Event invocation, const Value& reply) {
  constexpr std::int64_t no_such_key = 20, other_value = 22;
  static const std::map<std::int64_t, const char*> definite{{1, "node-not-found"},
                                                            {10, "not-supported"},
                                                            {11, "temporarily-unavailable"},
                                                            {12, "malformed-request"},
                                                            {14, "abort"},
                                                            {no_such_key, "key-does-not-exist"},
                                                            {21, "key-already-exists"},
                                                            {other_value, "precondition-failed"},
                                                            {30, "conflict"}};
  // Go's library leaves out a code of 0.
  const Value stated = reply.get("code").is_null() ? Value(0) : reply.get("code");
  if (!stated.is_integer()) return Error::environment("its `code` is no integer");
  std::int64_t code = stated.as_integer();
  if (code == no_such_key && invocation.f == "read" && workload.only_key.empty()) {
    invocation.type = EventType::ok;
    return invocation;
  }
  if (code == no_such_key && invocation.f == "cas") code = other_value;
  const Value& text = reply.get("text");
  if (text.is_string()) invocation = invocation.with("text", clip(text.as_text(), 200));
  const bool is_definite = definite.contains(code);
  return unsuccessful(std::move(invocation), is_definite,
                      is_definite ? definite.at(code) : fmt::format("error {}", code));
}

Result<Value> transaction_result(const WorkloadInfo& workload, const Value& asked, const Value& answered) {
  const auto answers = [&](const Value& request, const Value& step) {
    if (request.as_list()[0] != Value("r")) return step == request;
    if (!step.is_list() || step.as_list().size() != 3) return false;
    const Value& read = step.as_list()[2];
    const bool fits = read.is_null() || read.is_list() == (workload.name == "txn-list-append");
    return fits && std::ranges::equal(step.as_list().first(2), request.as_list().first(2));
  };
  if (answered.is_list() && std::ranges::equal(asked.as_list(), answered.as_list(), answers)) return answered;
  return Error::environment("`txn` must repeat the steps of the request, with the reads filled in");
}

bool is_requested(const Value& poll, const Value& key) { return !log_step(poll)[1].get(key.as_text()).is_null(); }

// Go writes an empty map as null.
Result<Event> with_committed_offsets(const Event& assign, const Value& offsets) {
  const auto is_offset = [](const Value::Entry& entry) { return entry.second.is_integer() || entry.second.is_null(); };
  if (!offsets.is_null() && !(offsets.is_map() && std::ranges::all_of(offsets.as_map(), is_offset)))
    return Error::environment("`offsets` must map keys to integers");
  // Users may read `committed`. The checker does not, since that name is an outcome in other histories.
  return assign.with("committed", offsets).with(committed_offsets_field, offsets);
}

// Keys that were not requested are recorded too, since their messages may be invented.
Result<Value> poll_result(const Value& asked, const Value& messages) {
  const Error malformed = Error::environment("`msgs` must map keys to lists of [offset, message]");
  if (!messages.is_map()) return malformed;
  std::vector<Value::Entry> by_key;
  for (const auto& [key, records] : messages.as_map()) {
    if (records.is_null()) continue;
    if (!are_log_records(records)) return malformed;
    if (is_requested(asked, key) || !is_unrecorded_log(key)) by_key.emplace_back(key, records);
  }
  return poll_logs(Value::map(std::move(by_key))).value;
}

Result<Value> recorded_result(const WorkloadInfo& workload, const Event& invocation, const Value& result) {
  const std::string& f = invocation.f;
  const auto mistyped = [&](const char* type) {
    return Error::environment(fmt::format("`{}` must be {}", result_field(workload, f), type));
  };
  if (f == "txn") return transaction_result(workload, invocation.value, result);
  if (f == "poll") return poll_result(invocation.value, result);
  if ((f == "send" || workload.model.ends_with("counter")) && !result.is_integer()) return mistyped("an integer");
  if (f == "send") {
    const auto step = log_step(invocation.value);
    return send_to_log(step[1], Value::list({result, step[2]})).value;
  }
  if (f == "generate" && result.is_null()) return mistyped("a value other than null");
  if (workload.objects != Objects::sets || result.is_list()) return result;
  // Go writes an empty slice as null.
  if (result.is_null()) return Value::list({});
  return mistyped("a list");
}

}  // namespace

Value request_for(const WorkloadInfo& workload, const Event& invocation) {
  const std::string& f = invocation.f;
  const Value& value = invocation.value;
  const Value::Entry type{"type", f};
  if (f == "echo" || f == "txn") return Value::map({type, {f, value}});
  if (f == "send") return Value::map({type, {"key", log_step(value)[1]}, {"msg", log_step(value)[2]}});
  if (f == "poll") return Value::map({type, {"offsets", log_step(value)[1]}});
  if (f == "commit_offsets") return Value::map({type, {"offsets", value}});
  if (f == "assign" && invocation.extra.get(rewind_field) == Value(true)) return {};
  if (f == "assign") return Value::map({{"type", "list_committed_offsets"}, {"keys", value}});
  if (f == "add" && workload.name == "broadcast") return Value::map({{"type", "broadcast"}, {"message", value}});
  if (f == "add") return Value::map({type, {workload.objects == Objects::sets ? "element" : "delta", value}});
  if (!workload.only_key.empty()) return Value::map({type});
  const Value::Entry key{"key", key_number(invocation.key)};
  if (f == "cas") return Value::map({type, key, {"from", value.as_list()[0]}, {"to", value.as_list()[1]}});
  return f == "write" ? Value::map({type, key, {"value", value}}) : Value::map({type, key});
}

Event unsuccessful(Event invocation, bool is_definite, const std::string& error) {
  const bool only_reads = service::is_named(invocation.f, {"read", "poll", "assign", "echo"});
  invocation.type = is_definite || only_reads ? EventType::fail : EventType::info;
  return invocation.with("error", error);
}

Result<Event> completion_for(const WorkloadInfo& workload, Event invocation, const Value& reply) {
  if (reply.get("type") == Value("error")) return completion_for_error(workload, std::move(invocation), reply);
  const std::string expected = std::string(request_for(workload, invocation).get("type").as_text()) + "_ok";
  if (reply.get("type") != Value(expected)) return Error::environment("its type must be " + expected + " or error");
  invocation.type = EventType::ok;
  const std::string_view field = result_field(workload, invocation.f);
  if (field.empty()) return invocation;
  if (std::ranges::count(reply.as_map(), Value(field), &Value::Entry::first) == 0)
    return Error::environment(fmt::format("it has no `{}`", field));
  if (invocation.f == "assign") return with_committed_offsets(invocation, reply.get(field));
  auto result = recorded_result(workload, invocation, reply.get(field));
  if (!result) return result.error();
  invocation.value = std::move(result).value();
  return invocation;
}

std::optional<Event> commit_after(const Event& invocation, const Event& completion) {
  if (completion.f != "poll" || completion.type != EventType::ok) return std::nullopt;
  std::vector<Value::Entry> offsets;
  for (const auto& [key, records] : log_step(completion.value)[1].as_map()) {
    if (is_requested(invocation.value, key) && !records.as_list().empty())
      offsets.emplace_back(key, std::ranges::max(records.as_list()).as_list()[0]);
  }
  if (offsets.empty()) return std::nullopt;
  return Event{.f = "commit_offsets", .value = Value::map(std::move(offsets))};
}

std::string surplus_field(const WorkloadInfo& workload, const Event& invocation, const Value& reply) {
  if (reply.get("type") == Value("error")) return {};
  for (const auto& [name, value] : reply.as_map()) {
    if (name.is_string() &&
        !service::is_named(name.as_text(), {"type", "msg_id", "in_reply_to", result_field(workload, invocation.f)}))
      return std::string(name.as_text());
  }
  return {};
}

}  // namespace faultline::maelstrom
