#include "mvcc.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <faultline/text.hpp>

#include "text.hpp"

namespace faultline::etcd {
namespace {

constexpr char padding = '.';

struct StepName {
  std::string_view f, path, request, response;
};
constexpr StepName step_names[] = {{"put", "/v3/kv/put", "request_put", "response_put"},
                                   {"range", "/v3/kv/range", "request_range", "response_range"},
                                   {"delete", "/v3/kv/deleterange", "request_delete_range", "response_delete_range"}};

const StepName* step_named(std::string_view f) {
  const auto* const found = std::ranges::find(step_names, f, &StepName::f);
  return found == std::end(step_names) ? nullptr : found;
}

// {"put":{…}}
std::pair<const StepName*, Value> step_in(const Value& step) {
  for (const StepName& name : step_names) {
    if (!step.get(name.f).is_null()) return {&name, step.get(name.f)};
  }
  return {};
}

Error unknown_mvcc_operation(std::string_view what) {
  return Error::bad_input(fmt::format("the workload mvcc has no operation {}", escape_controls(clip(what, 80))));
}

Result<std::string> step_body(const StepName& step, const Value& asked, const CodecOptions& options) {
  const std::string keys = mvcc_range_fields(asked, options.key_prefix);
  if (step.f == "delete") return fmt::format(R"({{{},"prev_kv":true}})", keys);
  if (step.f == "range") {
    return fmt::format(R"({{{},"limit":"{}","revision":"{}","serializable":{}{}}})", keys, whole_number(asked, "limit"),
                       whole_number(asked, "revision"),
                       is_set(asked, "serializable") || options.reads == Reads::serializable,
                       is_set(asked, "keys_only") ? R"(,"keys_only":true)" : "");
  }
  auto value = to_stored(asked.get("value"));
  if (!value) return value;
  value.value().resize(std::max(value.value().size(), static_cast<std::size_t>(whole_number(asked, "bytes"))), padding);
  return fmt::format(R"({{{},"value":"{}","lease":"{}"}})", keys, to_base64(value.value()),
                     whole_number(asked, "lease"));
}

Result<Request> transaction_request(const Value& asked, const CodecOptions& options) {
  std::vector<std::string> compares, branches[2];
  for (const Value& condition : listed_in(asked, "if")) {
    const bool is_on_version = !condition.get("version").is_null();
    compares.push_back(
        fmt::format(R"({{{},"result":"EQUAL",{}:"{}"}})", mvcc_range_fields(condition, options.key_prefix),
                    is_on_version ? R"("target":"VERSION","version")" : R"("target":"MOD","mod_revision")",
                    whole_number(condition, is_on_version ? "version" : "mod")));
  }
  bool writes = false;
  for (const bool is_else : {false, true}) {
    for (const Value& item : listed_in(asked, is_else ? "else" : "then")) {
      const auto [step, fields] = step_in(item);
      const auto body = step == nullptr ? unknown_mvcc_operation(item.to_string()) : step_body(*step, fields, options);
      if (!body) return body.error();
      writes |= step->f != "range";
      branches[is_else ? 1 : 0].push_back(fmt::format(R"({{"{}":{}}})", step->request, body.value()));
    }
  }
  return Request{"/v3/kv/txn",
                 fmt::format(R"({{"compare":[{}],"success":[{}],"failure":[{}]}})", fmt::join(compares, ","),
                             fmt::join(branches[0], ","), fmt::join(branches[1], ",")),
                 writes};
}

Result<std::vector<Value::Entry>> step_result(const StepName& step, std::string_view prefix, Json reply,
                                              bool is_keys_only = false) {
  if (step.f == "put") return std::vector<Value::Entry>();
  const char* const counter = step.f == "delete" ? "deleted" : "count";
  const auto count = integer_field(reply, counter);
  const auto listed = list_field(reply, step.f == "delete" ? "prev_kvs" : "kvs");
  if (!count || !listed) return Error::environment("its keys are malformed");
  std::vector<Value> kvs;
  for (const Json json : *listed) {
    auto fields = mvcc_key_value(json, prefix);
    if (!fields) return Error::environment("a key is malformed");
    if (is_keys_only && bytes_field(json, "value") == "")
      std::erase_if(*fields, [](const Value::Entry& entry) { return entry.first == Value("value"); });
    kvs.push_back(Value::map(std::move(*fields)));
  }
  return std::vector<Value::Entry>{{counter, *count}, {"kvs", Value::list(std::move(kvs))}};
}

Result<std::vector<Value::Entry>> transaction_result(const Value& asked, std::string_view prefix, Json reply) {
  const auto succeeded = bool_field(reply, "succeeded");
  const auto responses = list_field(reply, "responses");
  const auto steps = listed_in(asked, succeeded.value_or(false) ? "then" : "else");
  if (!succeeded || !responses || responses->size() != steps.size())
    return Error::environment("the number of responses differs from the number of requests");
  std::vector<Value> results;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    const StepName& step = *step_in(steps[i]).first;
    const auto response = field((*responses)[i], step.response);
    auto result = response ? step_result(step, prefix, *response) : Error::environment("a response is of another kind");
    if (!result) return result;
    results.push_back(Value::map(std::move(result).value()));
  }
  return std::vector<Value::Entry>{{"succeeded", *succeeded}, {"results", Value::list(std::move(results))}};
}

}  // namespace

std::string mvcc_range_fields(const Value& asked, const std::string& prefix) {
  const auto stored = [&](const Value& key) {
    return to_base64(prefix + std::string(key.is_string() ? key.as_text() : ""));
  };
  std::string fields = fmt::format(R"("key":"{}")", stored(asked.get("key")));
  if (!asked.get("end").is_null()) fields += fmt::format(R"(,"range_end":"{}")", stored(asked.get("end")));
  return fields;
}

std::optional<std::vector<Value::Entry>> mvcc_key_value(Json json, std::string_view prefix, bool is_deleted) {
  if (!json.is_object()) return std::nullopt;
  const auto key = bytes_field(json, "key"), value = bytes_field(json, "value");
  const auto create = integer_field(json, "create_revision"), mod = integer_field(json, "mod_revision"),
             version = integer_field(json, "version"), lease = integer_field(json, "lease");
  if (!key || !value || !create || !mod || !version || !lease || *mod < 1 || *create < 0 || *version < 0)
    return std::nullopt;
  // A key outside the prefix gets a name that no request has.
  std::vector<Value::Entry> fields{
      {"key", key->starts_with(prefix) ? key->substr(prefix.size()) : "/" + to_base64(*key)}, {"mod", *mod}};
  if (is_deleted) return fields.emplace_back("deleted", true), fields;
  const Value stored = from_stored(std::string_view(*value).substr(0, value->find_last_not_of(padding) + 1));
  fields.insert(fields.end(),
                {{"value", stored.is_null() ? Value("null") : stored}, {"create", *create}, {"version", *version}});
  if (*lease != 0) fields.emplace_back("lease", *lease);
  return fields;
}

Result<Request> mvcc_request(std::string_view f, const Value& asked, const CodecOptions& options) {
  if (const StepName* step = step_named(f)) {
    auto body = step_body(*step, asked, options);
    if (!body) return body.error();
    return Request{std::string(step->path), std::move(body).value(), f != "range"};
  }
  if (f == "transaction") return transaction_request(asked, options);
  if (f == "begin") return mvcc_request("range", Value::map({{"key", "begin"}}), options);
  if (f == "defragment") return Request{"/v3/maintenance/defragment", "{}", false};
  const std::int64_t lease = whole_number(asked, "lease");
  if (f == "grant")
    return Request{"/v3/lease/grant", fmt::format(R"({{"TTL":"{}","ID":"{}"}})", whole_number(asked, "ttl"), lease),
                   true};
  if (f == "revoke") return Request{"/v3/lease/revoke", fmt::format(R"({{"ID":"{}"}})", lease), true};
  if (f != "compact") return unknown_mvcc_operation(f);
  return Request{
      "/v3/kv/compaction",
      fmt::format(R"({{"revision":"{}","physical":{}}})", whole_number(asked, "revision"), is_set(asked, "physical")),
      true};
}

Result<Value> mvcc_result(std::string_view f, const Value& asked, std::string_view prefix, Json reply) {
  if (f == "begin" || f == "grant") return asked;
  if (f == "compact" || f == "defragment") return Value();
  const auto revision = parse_header(reply).value_or(Header()).revision;
  if (!revision || *revision < 1) return Error::environment("it has no revision");
  auto fields = f == "revoke"        ? std::vector<Value::Entry>()
                : f == "transaction" ? transaction_result(asked, prefix, reply)
                                     : step_result(*step_named(f), prefix, reply, is_set(asked, "keys_only"));
  if (!fields) return fields.error();
  fields.value().emplace_back("revision", *revision);
  if (const std::int64_t chunks = integer_field(reply, "chunks").value_or(0); chunks > 0)
    fields.value().emplace_back("chunks", chunks);
  return Value::map(std::move(fields).value());
}

Value mvcc_refusal(const Value& asked, const ServerError& error) {
  // A stream of the newest state keeps reading at its first revision, which a compaction may remove meanwhile.
  if (is_set(asked, "stream") && whole_number(asked, "revision") == 0) return asked;
  if (error.message.ends_with("revision has been compacted")) return Value::map({{"refused", "compacted"}});
  return error.message.ends_with("is a future revision") ? Value::map({{"refused", "future"}}) : asked;
}

}  // namespace faultline::etcd
