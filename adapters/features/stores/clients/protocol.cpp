#include "protocol.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "adapters/description/pattern.hpp"
#include "history/base/base64.hpp"
#include "history/base/hex.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "history/unreadable_reply.hpp"
#include "unreadable.hpp"
#include "workloads/maelstrom/logs.hpp"
#include "workloads/padding.hpp"

namespace faultline::systems {
namespace {

constexpr std::size_t longest_error = 200;

std::string plain_text(const Value& value) { return value.is_string() ? std::string(value.as_text()) : to_json(value); }

using Arguments = std::map<std::string, Value>;

// A text that is one argument and nothing else keeps its type.
Value filled_json(const Value& json, const Arguments& arguments, const Texts& values) {
  if (json.is_list()) {
    return Value::list(json.as_list(), [&](const Value& item) { return filled_json(item, arguments, values); });
  }
  if (json.is_map()) {
    std::vector<Value::Entry> entries;
    for (const auto& [name, item] : json.as_map())
      entries.emplace_back(filled(name.as_text(), values), filled_json(item, arguments, values));
    return Value::map(std::move(entries));
  }
  if (!json.is_string()) return json;
  for (const auto& [name, argument] : arguments) {
    if (json.as_text() == "{" + name + "}") return argument;
  }
  return filled(json.as_text(), values);
}

// Adds the question's placeholders to `values`, and returns them with their types.
Arguments add_arguments(const Question& question, Texts& values) {
  Arguments arguments{{"key", question.key}, {"value", question.value}, {"process", question.process}};
  if (question.sequence > 0) arguments.emplace("sequence", question.sequence);
  if (question.value.is_pair())
    arguments.insert({{"from", question.value.as_list()[0]}, {"to", question.value.as_list()[1]}});
  if (question.is_proposed && question.value.is_map()) {
    for (const auto& [name, member] : question.value.as_map()) arguments.emplace("value." + plain_text(name), member);
  } else if (question.is_proposed && question.value.is_list()) {
    for (std::size_t i = 0; i < question.value.as_list().size(); ++i)
      arguments.emplace(fmt::format("value.{}", i), question.value.as_list()[i]);
  }
  if (!question.revision.is_null()) arguments.emplace("revision", question.revision);
  for (const auto& [name, argument] : arguments) {
    values[name] = values[name + ".text"] = plain_text(argument);
    values[name + ".base64"] = to_base64(values[name]);
  }
  return arguments;
}

// Nothing: the body does not have it.
std::optional<Value> result_in(std::string body, const Question& question, const Mapping& mapping) {
  body.erase(body.find_last_not_of("\r\n") + 1);
  std::optional<Value> result = body;
  if (mapping.value != "text" && !(mapping.value == "json" && looks_padded(body))) {
    const auto json = parse_json(body);
    if (!json) return std::nullopt;
    result = pointed_at(json.value(), mapping.value);
    if (!result && mapping.may_be_missing) return Value();
  }
  if (result && result->is_string() && mapping.is_base64) result = from_base64(result->as_text());
  return !result || question.f == "get" ? result : as_written(*result);
}

bool states_an_error(const Value& value) {
  if (value.is_list()) return !value.as_list().empty();
  if (value.is_map()) return !value.as_map().empty();
  if (!value.is_string()) return !value.is_null() && value != Value(false) && value != Value(0);
  const std::string text = lower_case(value.as_text());
  return !text.empty() && text != "ok" && text != "none" && text != "success";
}

// The first member, at any depth, that is named like an error and states one.
std::optional<Value> error_member(const Value& json) {
  for (const Value& item : json.is_list() ? json.as_list() : std::span<const Value>()) {
    if (auto error = error_member(item)) return error;
  }
  if (!json.is_map()) return std::nullopt;
  for (const auto& [name, item] : json.as_map()) {
    const std::string word = lower_case(plain_text(name));
    if ((word == "error" || word == "errors" || word == "err") && states_an_error(item)) return item;
    if (auto error = error_member(item)) return error;
  }
  return std::nullopt;
}

// Whether the body of a 2xx reports an error, other than that of a key that may be missing.
bool reports_an_error(const std::string& body, const Mapping& mapping) {
  if (body.find_first_of("{[") == std::string::npos) return false;
  const auto json = parse_json(body);
  if (!json) return false;
  const auto error = mapping.error.empty() ? error_member(json.value()) : pointed_at(json.value(), mapping.error);
  if (!error || !states_an_error(*error)) return false;
  return !mapping.may_be_missing || mapped::missing_key_text(*error).empty();
}

std::string_view object_field(Objects objects) {
  if (objects == Objects::sets) return R"(,"object":"set")";
  if (objects == Objects::accounts) return R"(,"object":"bank")";
  return objects == Objects::leases ? R"(,"object":"lease")" : "";
}

// As the model `lease` wants it.
Value lease_result(const Question& question, const Value& said, Duration asked, Duration answered) {
  using std::chrono::milliseconds;
  std::vector<Value::Entry> result{
      {"alive", question.f == "grant" || (!said.is_null() && said != Value(false))},
      {"from", static_cast<std::int64_t>(std::chrono::floor<milliseconds>(asked).count())},
      {"to", static_cast<std::int64_t>(std::chrono::ceil<milliseconds>(answered).count())}};
  if (question.f != "read") result.emplace_back("ttl", question.value);
  return Value::map(std::move(result));
}

// A store that tells a read "no such key" has answered it. Taken for a failure, that would hide every lost key.
Answer with_missing_key_understood(const Question& question, Answer answer) {
  const bool is_read = !question.is_proposed && (question.f == "read" || question.f == "get");
  if (!is_read || answer.is_ok() || !answer.is_own || mapped::missing_key_text(answer.error).empty()) return answer;
  if (answer.is_listed_refusal) {
    answer.extra.emplace_back(listed_refusal_field, true);
    return answer;
  }
  answer.extra.emplace_back("reply", std::exchange(answer.error, {}));
  answer.type = EventType::ok;
  answer.value = {};
  answer.unreadable = Answer::Unreadable::no;
  return answer;
}

// Puts the result of a send or a poll into the step that the model `log` wants.
void complete_log_step(Event& completion, Answer& answer) {
  const auto [key, argument] = log_arguments(completion);
  const bool is_send = completion.f == "send";
  const bool fits = is_send ? answer.value.is_integer() : are_log_records(answer.value);
  if (!fits && !answer.value.is_null()) {
    completion.type = is_send ? EventType::info : EventType::fail;
    answer.error = (is_send ? "the value is no offset: " : "the value is no list of [offset, message]: ") +
                   clip(to_json(answer.value), longest_error);
    answer.extra.emplace_back("error", answer.error);
    mark_unreadable(answer, plain_text(answer.value));
  } else if (is_send) {
    completion.value = send_to_log(key, Value::list({answer.value, argument})).value;
  } else {
    completion.value = poll_logs(Value::map({{key, answer.value}})).value;
  }
}

}  // namespace

Value::Entry log_arguments(const Event& invocation) {
  const auto step = log_step(invocation.value);
  return invocation.f == "send" ? Value::Entry(step[1], step[2]) : step[1].as_map().front();
}

Value as_written(const Value& value) {
  if (value.is_list()) {
    return Value::list(value.as_list(), as_written);
  }
  if (!value.is_string()) return value;
  if (value.as_text().empty()) return {};
  const auto parsed = parse_json(value.as_text());
  return parsed ? parsed.value() : value;
}

std::optional<Value> pointed_at(Value json, std::string_view pointer) {
  for (std::string step : split(pointer == "json" ? "" : pointer.substr(1), '/')) {
    for (std::size_t at = 0; (at = step.find('~', at)) != step.npos; ++at)
      step.replace(at, 2, step[at + 1] == '1' ? "/" : "~");
    const std::size_t index = leading_number<std::size_t>(step).value_or(SIZE_MAX);
    if (json.is_list() && index < json.as_list().size()) {
      json = json.as_list()[index];
    } else if (json.is_map() && std::ranges::count(json.as_map(), Value(step), &Value::Entry::first) > 0) {
      json = json.get(step);
    } else {
      return std::nullopt;
    }
  }
  return json;
}

bool reads_like_a_refused_login(std::string_view error) {
  const std::string text = lower_case(error);
  const auto says = [&text](const char* words) { return text.find(words) != std::string::npos; };
  return says("authentication failed") || says("access denied for user") || says("wrongpass") ||
         says("authorization violation");
}

bool is_read_only(const Question& question) {
  if (question.is_proposed) return question.is_proposed_read;
  if (question.f != "txn") return question.f == "read" || question.f == "get" || question.f == "poll";
  return std::ranges::all_of(question.value.as_list(),
                             [](const Value& step) { return step.as_list()[0] == Value("r"); });
}

bool has_result(const Question& question) {
  return question.is_proposed ? !question.is_proposed_write : has_result(question.f);
}

std::string line_of(std::int64_t id, const Question& question, std::string_view node) {
  const std::string sequence = question.sequence > 0 ? fmt::format(",\"sequence\":{}", question.sequence) : "";
  return fmt::format("{{\"id\":{},\"f\":{},\"key\":\"{}\",\"value\":{},\"process\":{},\"node\":\"{}\"{}{}}}\n", id,
                     to_json(question.f), question.key, to_json(question.value), question.process, node,
                     object_field(question.objects), sequence);
}

Answer answer_of(const Value& said, const Question& question) {
  Answer answer{.value = said.get("value"), .is_own = true};
  if (const Value& error = said.get("error"); !error.is_null()) answer.error = clip(plain_text(error), longest_error);
  for (const char* name : {"revision", "version"}) {
    if (said.get(name).is_integer()) answer.extra.emplace_back(name, said.get(name));
  }
  if (said.get("node").is_string()) answer.served_by = said.get("node").as_text();
  if (said.get("redirect").is_string()) answer.redirect = said.get("redirect").as_text();
  const bool gives_token = question.f == "acquire" && !question.is_proposed;
  if (gives_token && !said.get("token").is_null()) answer.value = said.get("token");
  answer.is_fatal = said.get("fatal") == Value(true) || reads_like_a_refused_login(answer.error);
  const std::string type = plain_text(said.get("type"));
  const bool may_be_false = question.is_probe || (has_result(question) && !gives_token);
  if (type == "ok" && (!answer.error.empty() || (answer.value == Value(false) && !may_be_false))) {
    answer.mistake = R"(it says "ok" together with an error or `false`; what was refused is "fail")";
  } else if (type == "ok" || type == "fail") {
    answer.type = type == "ok" ? EventType::ok : EventType::fail;
  } else if (type != "info") {
    answer.mistake = R"(its "type" is none of "ok", "fail" and "info")";
  }
  return answer;
}

std::string HttpRequest::bytes(std::string_view host) const {
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\n{}", method, path, own_host.empty() ? host : own_host, rest);
}

std::string text_request_of(const Mapping& mapping, const Question& question, Texts values) {
  add_arguments(question, values);
  return filled(mapping.body, values);
}

HttpRequest request_of(const Mapping& mapping, const Question& question, Texts values) {
  const Arguments arguments = add_arguments(question, values);
  Texts in_path;
  for (const std::string& name : placeholders_in(mapping.path)) in_path[name] = percent_encoded(values[name], "-_.:");
  const std::string body =
      mapping.json.is_null() ? filled(mapping.body, values) : to_json(filled_json(mapping.json, arguments, values));
  HttpRequest request{.method = mapping.method, .path = filled(mapping.path, in_path)};
  bool has_type = false;
  for (const auto& [name, text] : filled(mapping.headers, values)) {
    const std::string known = lower_case(name);
    has_type = has_type || known == "content-type";
    if (known == "host") request.own_host = text;
    // Only the sender knows how long the body is.
    if (known != "host" && known != "content-length" && known != "transfer-encoding")
      request.rest += fmt::format("{}: {}\r\n", name, text);
  }
  if (!body.empty() || mapping.method != "GET") request.rest += fmt::format("Content-Length: {}\r\n", body.size());
  if (!mapping.json.is_null() && !has_type) request.rest += "Content-Type: application/json\r\n";
  request.rest += "\r\n" + body;
  return request;
}

bool is_absent_as_for_read(unsigned status, const Mapping& deletion, const ClientDescription& client) {
  if (!deletion.absent.empty() || deletion.refused.contains(status) || client.certainly_not.contains(status))
    return false;
  // At another path, a 404 may mean that the server has no such route.
  const auto route = [](const Mapping& mapping) { return mapping.path.substr(0, mapping.path.find('?')); };
  return std::ranges::any_of(std::array{"read", "get"}, [&](const char* f) {
    const auto read = client.http.find(f);
    return read != client.http.end() && read->second.absent.contains(status) && route(read->second) == route(deletion);
  });
}

Answer answer_of(const http::Reply& reply, const Question& question, const Mapping& mapping,
                 const std::set<unsigned>& certainly_not) {
  const Answer refused{.type = EventType::fail, .error = "precondition-failed", .is_own = true};
  const auto unclear = [&](EventType type, std::string_view why) {
    const std::string body = reply.body.substr(0, reply.body.find_last_not_of("\r\n") + 1);
    return Answer{.type = type,
                  .error = fmt::format("HTTP {}{} {}", reply.status, why, clip(body, longest_error)),
                  .is_own = true,
                  .is_fatal = reply.status == 401};
  };
  const auto unreadable = [&](std::string_view why) {
    Answer answer = unclear(EventType::info, why);
    if (has_result(question)) mark_unreadable(answer, reply.body);
    return answer;
  };
  if (mapping.refused.contains(reply.status)) return refused;
  if (mapping.absent.contains(reply.status))
    return has_result(question) || question.f == "delete" ? Answer{.type = EventType::ok, .is_own = true} : refused;
  if (reply.status / 100 != 2) {
    Answer failure = unclear(certainly_not.contains(reply.status) ? EventType::fail : EventType::info, "");
    failure.is_listed_refusal = certainly_not.contains(reply.status);
    return failure;
  }
  if (reports_an_error(reply.body, mapping)) return unclear(EventType::info, " with an error:");
  if (mapping.done) {
    const auto json = parse_json(reply.body);
    if (!json) return unreadable(" without JSON:");
    // Gateways of protocol buffers leave out what is false.
    const Value done = pointed_at(json.value(), *mapping.done).value_or(false);
    if (!done.is_boolean()) return unreadable(" where `done` is neither true nor false:");
    if (!done.as_boolean()) return refused;
  }
  Mapping of_key = mapping;
  of_key.value = filled(mapping.value, {{"key", question.key}});
  const auto result = has_result(question) ? result_in(reply.body, question, of_key) : Value();
  if (!result) {
    of_key.is_base64 = false;
    if (!result_in(reply.body, question, of_key)) return unreadable(" with nothing at `value`:");
    Answer damaged = unclear(EventType::info, " whose value is not base64:");
    damaged.unreadable = Answer::Unreadable::damaged;
    return damaged;
  }
  Answer answer{.type = EventType::ok, .value = *result, .is_own = true};
  if (const auto json = mapping.revision.empty() ? Result<Value>(Value()) : parse_json(reply.body);
      json && !json.value().is_null())
    answer.revision = pointed_at(json.value(), mapping.revision).value_or(Value());
  return answer;
}

Event completion_of(Event invocation, const Question& question, Answer answer, Duration asked, Duration answered) {
  answer = with_missing_key_understood(question, std::move(answer));
  Event completion = std::move(invocation);
  completion.type = answer.type;
  if (question.is_proposed) {
    if (answer.is_ok()) completion.value = answer.value;
    if (!answer.is_ok() && question.is_proposed_read) completion.type = EventType::fail;
    if (!answer.is_ok())
      answer.extra.emplace_back("error", answer.error.empty() ? "no reason was given" : answer.error);
  } else if (!answer.is_ok()) {
    // A read changes nothing. Whoever asks for a release uses the lock no longer, and it may end by itself.
    if (question.f == "read" || question.f == "get" || question.f == "poll") completion.type = EventType::fail;
    if (question.f == "release") completion.type = EventType::info;
    // The system has not refused this `cas`, so the checker must not take it for a comparison.
    if (answer.is_unsent) answer.error = unsent_cas_error;
    answer.extra.emplace_back("error", answer.error.empty() ? "no reason was given" : answer.error);
  } else if (question.f == "send" || question.f == "poll") {
    complete_log_step(completion, answer);
  } else if (question.objects == Objects::leases) {
    completion.value = lease_result(question, answer.value, asked, answered);
  } else if (has_result(question)) {
    const Value absent = question.f == "get"                 ? Value("")
                         : question.objects == Objects::sets ? Value::list({})
                                                             : Value();
    completion.value = answer.value.is_null() ? absent : answer.value;
  }
  if (answer.unreadable == Answer::Unreadable::damaged) answer.extra.emplace_back(damaged_reply_field, answer.error);
  if (answer.unreadable == Answer::Unreadable::unclear)
    answer.extra.emplace_back(unclear_reply_field,
                              "if it is a refusal, add a pattern for it to `certainly-not` under [client.replies]");
  completion.extra = Value::map(std::move(answer.extra));
  return completion;
}

}  // namespace faultline::systems
