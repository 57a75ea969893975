// Certificates as data and as JSON text.
//
//   {"format":"faultline-certificate","version":1,"verdict":"valid","model":"register","initial":null,"failed_cas":"drop",
//    "nil_read":"value","events":4,"operations":2,"history_digest":"…","claim_digest":"…","keys":[
//    {"key":"x","verdict":"valid","order":[0,1]},
//    {"key":"y","verdict":"invalid","core":[2,5,7],"context":[6],"order":[2,5],"since":5},
//    {"key":"z","verdict":"unknown"}]}
//
// Before "events" there may be "returns":"previous", "least_first":true and "capacity":N, where the verdict rests on them.
// An invalid key of a register may end with "prices":[[operation,price],…], and one of a set with
// "elements":[value,…].
// A valid `mvcc` certificate has version 2: its "causes" leave out no revision but those of other clients.
//
// Operations are numbered from 0 in the order of their invocations. Values beyond JSON's own kinds are written as an
// object with one field: {"keyword":"a"}, {"map":[[key,value],…]}, {"tagged":[tag,value]}, {"real":"##NaN"}.
#include <faultline/certificate.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>
#include <cmath>
#include <limits>
#include <map>
#include <set>

#include "digest.hpp"

namespace faultline {

namespace {

using Json = nlohmann::json;

constexpr std::string_view format_name = "faultline-certificate";
constexpr std::uint64_t format_version = 1;
constexpr std::uint64_t version_with_all_causes = 2;
constexpr int max_depth = 512;  // of a value, as in histories

bool has_causes(const Certificate& certificate) { return certificate.mvcc && certificate.kind == VerdictKind::valid; }

}  // namespace

std::string claim_digest_of(const Certificate& certificate) {
  Digest digest;
  digest.add_text(certificate.history_digest);
  digest.add_number(static_cast<std::uint64_t>(certificate.kind));
  digest.add_text(certificate.model);
  digest.add_value(certificate.initial);
  digest.add_number(static_cast<std::uint64_t>(certificate.failed_cas));
  digest.add_number(static_cast<std::uint64_t>(certificate.nil_read));
  if (certificate.returns == Returns::previous) digest.add_text("returns previous");
  if (certificate.least_first) digest.add_text("least first");
  if (certificate.capacity) {
    digest.add_text("capacity");
    digest.add_number(*certificate.capacity);
  }
  return digest.hex();
}

Certificate make_claim(const History& history, std::string_view model, const CheckOptions& options, VerdictKind kind,
                       std::vector<KeyProof> keys) {
  Certificate certificate{.kind = kind,
                          .model = std::string(model),
                          .initial = options.initial,
                          .failed_cas = options.failed_cas,
                          .nil_read = options.nil_read,
                          .events = history.size() - history.notes().size(),
                          .operations = history.operation_count(),
                          .history_digest = {},
                          .claim_digest = {},
                          .keys = std::move(keys),
                          .returns = options.returns,
                          .least_first = options.least_first,
                          .capacity = options.capacity};
  return certificate;
}

Certificate make_certificate(const History& history, std::string_view model, const CheckOptions& options,
                             VerdictKind kind, std::vector<KeyProof> keys) {
  Certificate certificate = make_claim(history, model, options, kind, std::move(keys));
  certificate.history_digest = digest_of(history);
  certificate.claim_digest = claim_digest_of(certificate);
  return certificate;
}

KeyProof proof_of(const Anomaly& anomaly) {
  KeyProof proof{.key = anomaly.key,
                 .kind = VerdictKind::invalid,
                 .order = {},
                 .core = anomaly.core,
                 .context = anomaly.context,
                 .since = anomaly.since,
                 .prices = anomaly.prices,
                 .elements = anomaly.elements};
  if (!anomaly.is_prefix_longest) return proof;
  for (const PrefixStep& step : anomaly.prefix) proof.order.push_back(step.operation);
  return proof;
}

Certificate make_certificate(const History& history, const Verdict& verdict, const CheckOptions& options) {
  if (verdict.isolation || verdict.consistency || verdict.mvcc) {
    Certificate certificate = make_certificate(history, verdict.model, options, verdict.kind, {});
    certificate.isolation = verdict.isolation ? verdict.isolation : verdict.consistency;
    certificate.mvcc = verdict.mvcc;
    return certificate;
  }
  std::vector<KeyProof> proofs;
  for (const KeyVerdict& key : verdict.by_key) {
    if (key.kind != VerdictKind::valid || key.order.empty()) continue;
    proofs.push_back({.key = key.key, .kind = VerdictKind::valid, .order = key.order, .core = {}, .context = {}});
  }
  for (const Anomaly& anomaly : verdict.anomalies) proofs.push_back(proof_of(anomaly));
  return make_certificate(history, verdict.model, options, verdict.kind, std::move(proofs));
}

// --- writing
// -----------------------------------------------------------------------------------------------------------------

namespace {

// JSON text must be UTF-8; a value from a broken system may not be. Bytes that are no UTF-8 are written as U+FFFD,
// which the digest then tells apart from the original: such a certificate is refused rather than believed.
std::string dumped(const Json& json) { return json.dump(-1, ' ', false, Json::error_handler_t::replace); }

Json json_of(const Value& value) {
  Json items = Json::array();
  switch (value.kind()) {
    case Value::Kind::null: return nullptr;
    case Value::Kind::boolean: return value.as_boolean();
    case Value::Kind::integer: return value.as_integer();
    case Value::Kind::real:
      return std::isfinite(value.as_real()) ? Json(value.as_real()) : Json{{"real", value.to_string()}};
    case Value::Kind::string: return value.as_text();
    case Value::Kind::keyword: return {{"keyword", value.as_text()}};
    case Value::Kind::list:
      for (const Value& item : value.as_list()) items.push_back(json_of(item));
      return items;
    case Value::Kind::map:
      for (const auto& [key, item] : value.as_map()) items.push_back(Json::array({json_of(key), json_of(item)}));
      return {{"map", std::move(items)}};
    case Value::Kind::tagged: return {{"tagged", Json::array({value.tag(), json_of(value.tagged_value())})}};
  }
  FL_ASSERT(false && "unknown kind");
}

std::string json_text(std::string_view text) { return dumped(text); }
std::string value_json(const Value& value) { return dumped(json_of(value)); }

void append_numbers(std::string& out, std::string_view field, const std::vector<OperationIndex>& operations) {
  out += fmt::format(",\"{}\":[", field);
  for (std::size_t i = 0; i < operations.size(); ++i) {
    if (i > 0) out += ',';
    out += fmt::format_int(operations[i]).c_str();
  }
  out += ']';
}

void append_key(std::string& out, const KeyProof& proof) {
  out += fmt::format("{{\"key\":{},\"verdict\":\"{}\"", value_json(proof.key), to_string(proof.kind));
  if (proof.kind == VerdictKind::invalid) {
    append_numbers(out, "core", proof.core);
    append_numbers(out, "context", proof.context);
  }
  if (proof.kind != VerdictKind::unknown) append_numbers(out, "order", proof.order);
  if (proof.since != none) out += fmt::format(",\"since\":{}", proof.since);
  std::vector<std::string> prices;
  prices.reserve(proof.prices.size());
  for (const auto& [operation, price] : proof.prices) prices.push_back(fmt::format("[{},{}]", operation, price));
  if (!prices.empty()) out += fmt::format(",\"prices\":[{}]", fmt::join(prices, ","));
  if (proof.elements) out += ",\"elements\":" + value_json(Value::list(*proof.elements));
  out += '}';
}

// Only those that differ from what older programs know: so their certificates and ours are the same text.
std::string rare_options(const Certificate& certificate) {
  std::string text;
  if (certificate.returns == Returns::previous) text += "\"returns\":\"previous\",";
  if (!certificate.read_with.is_null()) text += fmt::format("\"read_with\":{},", value_json(certificate.read_with));
  if (certificate.least_first) text += "\"least_first\":true,";
  if (certificate.capacity) text += fmt::format("\"capacity\":{},", *certificate.capacity);
  return text;
}

std::string edge_json(const Dependency& edge) {
  const auto named = [](const char* field, OperationIndex txn) {
    return txn == none ? "" : fmt::format(R"(,"{}":{})", field, txn);
  };
  return fmt::format(R"({{"kind":"{}"{}{}{},"key":{},"witnesses":[{}]}})", to_string(edge.kind),
                     named("from", edge.from), named("to", edge.to), named("via", edge.via), value_json(edge.key),
                     fmt::join(edge.witnesses, ","));
}

std::string level_json(const LevelProof& proof) {
  if (!proof.refutation)
    return fmt::format(R"({{"holds":{},"order":[{}],"snapshots":[{}]}})", json_text(proof.level),
                       fmt::join(proof.order, ","), fmt::join(proof.snapshots, ","));
  const Refutation& wrong = *proof.refutation;
  std::vector<std::string> cycles;
  for (const Cycle& cycle : wrong.cycles) {
    std::vector<std::string> edges;
    for (const Dependency& edge : cycle) edges.push_back(edge_json(edge));
    cycles.push_back(fmt::format("\n[{}]", fmt::join(edges, ",")));
  }
  return fmt::format(R"({{"broken":{},"anomaly":{},"key":{},"transactions":[{}],"cycles":[{}]}})",
                     json_text(proof.level), json_text(wrong.anomaly), value_json(wrong.key),
                     fmt::join(wrong.transactions, ","), fmt::join(cycles, ","));
}

// A read that sees the beginning is written as its own source.
std::string sources_json(const LevelProof& proof) {
  std::vector<OperationIndex> pairs;
  for (const auto& [read, source] : proof.sources) pairs.insert(pairs.end(), {read, source == none ? read : source});
  return pairs.empty() ? "" : fmt::format(R"(,"sources":[{}])", fmt::join(pairs, ","));
}

std::string isolation_json(const Isolation& isolation) {
  std::vector<std::string> proofs;
  for (const LevelProof& proof : isolation.proofs) {
    std::string text = level_json(proof);
    proofs.push_back(text.insert(text.size() - 1, sources_json(proof)));
  }
  return fmt::format(",\"consistency\":{},\"levels\":[\n{}]", json_text(isolation.asked), fmt::join(proofs, ",\n"));
}

std::string mvcc_json(const MvccProof& proof) {
  std::vector<std::string> causes, violations;
  for (const MvccProof::Cause& cause : proof.causes) {
    causes.push_back(cause.operation == none
                         ? fmt::format("\n{{\"revision\":{},\"lease\":{}}}", cause.revision, cause.lease)
                         : fmt::format("\n{{\"revision\":{},\"operation\":{},\"branch\":\"{}\"}}", cause.revision,
                                       cause.operation, cause.took_else ? "else" : "then"));
  }
  for (const MvccProof::Violation& violation : proof.violations) {
    violations.push_back(
        fmt::format("\n{{\"class\":{},\"culprit\":{},\"key\":{},\"revisions\":[{}],\"operations\":[{}]}}",
                    json_text(violation.name), violation.culprit, json_text(violation.key),
                    fmt::join(violation.revisions, ","), fmt::join(violation.operations, ",")));
  }
  return fmt::format(R"(,"causes":[{}],"violations":[{}])", fmt::join(causes, ","), fmt::join(violations, ","));
}

}  // namespace

std::string to_json(const Certificate& certificate) {
  const bool has_all_causes = has_causes(certificate) && !certificate.has_partial_causes;
  const std::uint64_t version = has_all_causes ? version_with_all_causes : format_version;
  std::string out = fmt::format(
      "{{\"format\":\"{}\",\"version\":{},\"verdict\":\"{}\",\"model\":{},\"initial\":{},\"failed_cas\":\"{}\",\n"
      "\"nil_read\":\"{}\",{}\"events\":{},\"operations\":{},\"history_digest\":{},\"claim_digest\":{},\"keys\":[",
      format_name, version, to_string(certificate.kind), json_text(certificate.model), value_json(certificate.initial),
      certificate.failed_cas == FailedCas::drop ? "drop" : "observe",
      certificate.nil_read == NilRead::value ? "value" : "unknown", rare_options(certificate), certificate.events,
      certificate.operations, json_text(certificate.history_digest), json_text(certificate.claim_digest));
  for (std::size_t i = 0; i < certificate.keys.size(); ++i) {
    out += i == 0 ? "\n" : ",\n";
    append_key(out, certificate.keys[i]);
  }
  return out + "]" + (certificate.isolation ? isolation_json(*certificate.isolation) : "") +
         (certificate.mvcc ? mvcc_json(*certificate.mvcc) : "") + "}\n";
}

// --- reading
// -----------------------------------------------------------------------------------------------------------------

namespace {

// What is wrong with the text; caught at the boundary below.
struct Malformed {
  std::string what;
};

// An object whose fields must all be taken, each once.
class Fields {
 public:
  Fields(const Json& object, std::string place) : place_(std::move(place)) {
    if (!object.is_object())
      throw Malformed{fmt::format("{}: expected an object, found {}", place_, object.type_name())};
    for (const auto& [name, field] : object.items()) left_.emplace(name, &field);
  }

  const Json& take(const std::string& name) {
    const Json* field = take_if_present(name);
    if (field == nullptr) throw Malformed{fmt::format("{}: the field \"{}\" is missing", place_, name)};
    return *field;
  }
  [[nodiscard]] bool has(const std::string& name) const { return left_.contains(name); }
  const Json* take_if_present(const std::string& name) {
    const auto it = left_.find(name);
    if (it == left_.end()) return nullptr;
    const Json* field = it->second;
    left_.erase(it);
    return field;
  }
  std::string take_text(const std::string& name) {
    const Json& field = take(name);
    if (!field.is_string())
      throw Malformed{fmt::format("{}: \"{}\": expected a string, found {}", place_, name, field.type_name())};
    return field.get<std::string>();
  }
  std::uint64_t take_number(const std::string& name, std::uint64_t limit = UINT64_MAX) {
    return number(take(name), name, limit);
  }
  OperationIndex take_operation(const std::string& name) {
    return static_cast<OperationIndex>(take_number(name, none - 1));
  }
  std::vector<OperationIndex> take_operations(const std::string& name) {
    const Json& field = take(name);
    if (!field.is_array())
      throw Malformed{fmt::format("{}: \"{}\": expected a list, found {}", place_, name, field.type_name())};
    std::vector<OperationIndex> operations;
    operations.reserve(field.size());
    for (const Json& item : field) operations.push_back(static_cast<OperationIndex>(number(item, name, none - 1)));
    return operations;
  }
  std::vector<std::pair<OperationIndex, std::uint32_t>> take_prices(const std::string& name) {
    const Json& field = take(name);
    const auto is_pair = [](const Json& item) { return item.is_array() && item.size() == 2; };
    if (!field.is_array() || !std::all_of(field.begin(), field.end(), is_pair))
      throw Malformed{fmt::format("{}: \"{}\": expected a list of pairs [operation, price]", place_, name)};
    std::vector<std::pair<OperationIndex, std::uint32_t>> prices;
    for (const Json& pair : field) {
      const auto operation = static_cast<OperationIndex>(number(pair[0], name, none - 1));
      prices.emplace_back(operation, static_cast<std::uint32_t>(number(pair[1], name, UINT32_MAX)));
    }
    return prices;
  }
  // One of the named alternatives, by position.
  std::size_t take_choice(const std::string& name, std::initializer_list<std::string_view> choices) {
    const std::string text = take_text(name);
    const auto it = std::find(choices.begin(), choices.end(), text);
    if (it == choices.end()) {
      throw Malformed{fmt::format("{}: \"{}\": expected {}, found \"{}\"", place_, name, fmt::join(choices, " or "),
                                  clip(escape_controls(text), 40))};
    }
    return static_cast<std::size_t>(it - choices.begin());
  }
  void finish() const {
    if (!left_.empty())
      throw Malformed{fmt::format("{}: unknown field \"{}\"", place_, clip(escape_controls(left_.begin()->first), 40))};
  }

 private:
  std::uint64_t number(const Json& field, const std::string& name, std::uint64_t limit) const {
    if (!field.is_number_unsigned() || field.get<std::uint64_t>() > limit) {
      throw Malformed{fmt::format("{}: \"{}\": expected a whole number from 0 to {}, found {}", place_, name, limit,
                                  clip(field.dump(-1, ' ', true, Json::error_handler_t::replace), 40))};
    }
    return field.get<std::uint64_t>();
  }

  std::string place_;
  std::map<std::string, const Json*> left_;
};

Value real_from(const Json& json, const std::string& place) {
  if (json == "##NaN") return std::numeric_limits<double>::quiet_NaN();
  if (json == "##Inf") return std::numeric_limits<double>::infinity();
  if (json == "##-Inf") return -std::numeric_limits<double>::infinity();
  throw Malformed{place + ": \"real\": expected ##NaN, ##Inf or ##-Inf"};
}

Value value_from(const Json& json, const std::string& place, int depth = 0) {
  if (depth > max_depth) throw Malformed{fmt::format("{}: a value nested deeper than {}", place, max_depth)};
  const auto list_from = [&](const Json& array, std::size_t size) {
    if (!array.is_array() || (size != 0 && array.size() != size))
      throw Malformed{place + ": a value of the wrong shape"};
    std::vector<Value> items;
    for (const Json& item : array) items.push_back(value_from(item, place, depth + 1));
    return items;
  };
  switch (json.type()) {
    case Json::value_t::null: return {};
    case Json::value_t::boolean: return json.get<bool>();
    case Json::value_t::number_integer: return json.get<std::int64_t>();
    case Json::value_t::number_unsigned:
      if (json.get<std::uint64_t>() > std::uint64_t{INT64_MAX}) throw Malformed{place + ": an integer beyond 64 bits"};
      return json.get<std::int64_t>();
    case Json::value_t::number_float: return json.get<double>();
    case Json::value_t::string: return Value::string(json.get<std::string>());
    case Json::value_t::array: return Value::list(list_from(json, 0));
    default: break;
  }
  Fields fields(json, place);
  Value value;
  if (fields.has("keyword")) {
    value = Value::keyword(fields.take_text("keyword"));
  } else if (const Json* real = fields.take_if_present("real")) {
    value = real_from(*real, place);
  } else if (const Json* tagged = fields.take_if_present("tagged")) {
    const std::vector<Value> parts = list_from(*tagged, 2);
    if (!parts[0].is_string()) throw Malformed{place + ": \"tagged\": expected a tag and a value"};
    value = Value::tagged(parts[0].as_text(), parts[1]);
  } else {
    std::vector<Value::Entry> entries;
    for (const Value& entry : list_from(fields.take("map"), 0)) {
      if (!entry.is_pair()) throw Malformed{place + ": \"map\": expected pairs"};
      entries.emplace_back(entry.as_list()[0], entry.as_list()[1]);
    }
    value = Value::map(std::move(entries));
  }
  fields.finish();
  return value;
}

constexpr std::array<VerdictKind, 3> kinds{VerdictKind::valid, VerdictKind::unknown, VerdictKind::invalid};

VerdictKind take_kind(Fields& fields) { return kinds[fields.take_choice("verdict", {"valid", "unknown", "invalid"})]; }

KeyProof key_from(const Json& json, std::size_t index) {
  const std::string place = fmt::format("keys[{}]", index);
  Fields fields(json, place);
  KeyProof proof{
      .key = value_from(fields.take("key"), place), .kind = take_kind(fields), .order = {}, .core = {}, .context = {}};
  if (proof.kind == VerdictKind::invalid) {
    proof.core = fields.take_operations("core");
    proof.context = fields.take_operations("context");
    if (fields.has("since")) proof.since = fields.take_operation("since");
    if (fields.has("prices")) proof.prices = fields.take_prices("prices");
    if (fields.has("elements")) {
      const Value elements = value_from(fields.take("elements"), place);
      if (!elements.is_list()) throw Malformed{fmt::format("{}: \"elements\": expected a list", place)};
      proof.elements.emplace(elements.as_list().begin(), elements.as_list().end());
    }
  }
  if (proof.kind != VerdictKind::unknown) proof.order = fields.take_operations("order");
  fields.finish();
  return proof;
}

std::span<const Json> listed(const Json& json, std::string_view what) {
  if (!json.is_array()) throw Malformed{fmt::format("{}: expected a list, found {}", what, json.type_name())};
  return json.get_ref<const Json::array_t&>();
}

Dependency edge_from(const Json& json) {
  Fields fields(json, "an edge");
  const auto named = [&](const char* field) { return fields.has(field) ? fields.take_operation(field) : none; };
  Dependency edge;
  edge.kind =
      static_cast<Dependency::Kind>(fields.take_choice("kind", {"ww", "wr", "rw", "session", "real-time", "known"}));
  edge.from = named("from");
  edge.to = named("to");
  edge.via = named("via");
  edge.key = value_from(fields.take("key"), "key");
  edge.witnesses = fields.take_operations("witnesses");
  fields.finish();
  return edge;
}

LevelProof level_from(const Json& json) {
  Fields fields(json, "a level");
  LevelProof proof;
  const auto pairs = fields.has("sources") ? fields.take_operations("sources") : std::vector<OperationIndex>();
  for (std::size_t i = 0; i + 1 < pairs.size(); i += 2)
    proof.sources.emplace_back(pairs[i], pairs[i + 1] == pairs[i] ? none : pairs[i + 1]);
  if (fields.has("holds")) {
    proof.level = fields.take_text("holds");
    proof.order = fields.take_operations("order");
    proof.snapshots = fields.take_operations("snapshots");
  } else {
    proof.level = fields.take_text("broken");
    Refutation& wrong = proof.refutation.emplace();
    wrong.anomaly = fields.take_text("anomaly");
    wrong.key = value_from(fields.take("key"), "key");
    wrong.transactions = fields.take_operations("transactions");
    for (const Json& edges : listed(fields.take("cycles"), "cycles")) {
      Cycle& cycle = wrong.cycles.emplace_back();
      for (const Json& edge : listed(edges, "a cycle")) cycle.push_back(edge_from(edge));
    }
  }
  fields.finish();
  return proof;
}

std::int64_t integer_from(const Json& json, std::string_view what, std::int64_t least = INT64_MIN) {
  const Value value = json.is_number() ? value_from(json, std::string(what)) : Value();
  if (!value.is_integer() || value.as_integer() < least)
    throw Malformed{fmt::format("{}: expected a whole number from {} on", what, least)};
  return value.as_integer();
}

MvccProof mvcc_from(Fields& certificate) {
  MvccProof proof;
  for (const Json& json : listed(certificate.take("causes"), "causes")) {
    Fields fields(json, "a cause");
    MvccProof::Cause& cause = proof.causes.emplace_back();
    cause.revision = integer_from(fields.take("revision"), "revision", 0);
    if (fields.has("lease")) {
      cause.lease = integer_from(fields.take("lease"), "lease");
    } else {
      cause.operation = fields.take_operation("operation");
      cause.took_else = fields.take_choice("branch", {"then", "else"}) == 1;
    }
    fields.finish();
  }
  for (const Json& json : listed(certificate.take("violations"), "violations")) {
    Fields fields(json, "a violation");
    MvccProof::Violation& violation = proof.violations.emplace_back();
    violation.name = fields.take_text("class");
    violation.culprit = fields.take_operation("culprit");
    violation.key = fields.take_text("key");
    for (const Json& revision : listed(fields.take("revisions"), "revisions"))
      violation.revisions.push_back(integer_from(revision, "revisions", 0));
    violation.operations = fields.take_operations("operations");
    fields.finish();
  }
  return proof;
}

Certificate certificate_from(const Json& json) {
  Fields fields(json, "certificate");
  if (fields.take_text("format") != format_name) throw Malformed{"certificate: this is not a Faultline certificate"};
  const std::uint64_t version = fields.take_number("version");
  const bool may_have_causes = fields.has("causes");
  if (version != format_version && !(may_have_causes && version == version_with_all_causes)) {
    throw Malformed{
        fmt::format("certificate: expected version {}, found {}", may_have_causes ? "1 or 2" : "1", version)};
  }
  Certificate certificate;
  certificate.kind = take_kind(fields);
  certificate.model = fields.take_text("model");
  certificate.initial = value_from(fields.take("initial"), "initial");
  certificate.failed_cas =
      fields.take_choice("failed_cas", {"drop", "observe"}) == 0 ? FailedCas::drop : FailedCas::observe;
  certificate.nil_read = fields.take_choice("nil_read", {"value", "unknown"}) == 0 ? NilRead::value : NilRead::unknown;
  if (fields.has("returns")) {
    certificate.returns =
        fields.take_choice("returns", {"ignored", "previous"}) == 0 ? Returns::ignored : Returns::previous;
  }
  if (const Json* least_first = fields.take_if_present("least_first")) {
    if (!least_first->is_boolean()) throw Malformed{"certificate: \"least_first\": expected true or false"};
    certificate.least_first = least_first->get<bool>();
  }
  if (fields.has("read_with")) certificate.read_with = value_from(fields.take("read_with"), "read_with");
  if (fields.has("capacity")) certificate.capacity = fields.take_number("capacity");
  certificate.events = fields.take_number("events");
  certificate.operations = fields.take_number("operations");
  certificate.history_digest = fields.take_text("history_digest");
  certificate.claim_digest = fields.take_text("claim_digest");
  const Json& keys = fields.take("keys");
  if (!keys.is_array()) throw Malformed{"certificate: \"keys\": expected a list"};
  for (std::size_t i = 0; i < keys.size(); ++i) certificate.keys.push_back(key_from(keys[i], i));
  if (fields.has("consistency")) {
    certificate.isolation.emplace().asked = fields.take_text("consistency");
    for (const Json& level : listed(fields.take("levels"), "levels"))
      certificate.isolation->proofs.push_back(level_from(level));
  }
  if (certificate.model == mvcc_model) certificate.mvcc = mvcc_from(fields);
  certificate.has_partial_causes = has_causes(certificate) && version == format_version;
  fields.finish();
  return certificate;
}

// Throws Malformed on a repeated field: the library would silently keep the last.
Json parse_strictly(std::string_view text) {
  std::vector<std::set<std::string>> names;
  const auto watch = [&names](int, Json::parse_event_t event, Json& parsed) {
    if (event == Json::parse_event_t::object_start) names.emplace_back();
    if (event == Json::parse_event_t::object_end) names.pop_back();
    if (event == Json::parse_event_t::key && !names.back().insert(parsed.get<std::string>()).second) {
      throw Malformed{
          fmt::format("the field \"{}\" is repeated", clip(escape_controls(parsed.get<std::string>()), 40))};
    }
    return true;
  };
  return Json::parse(text.begin(), text.end(), watch);
}

}  // namespace

Result<Certificate> parse_certificate(std::string_view text, std::string_view name) {
  const auto bad = [&](std::string_view what) {
    return Error::bad_input(fmt::format("{}: error: {}", name, what),
                            "write it again with: faultline check HISTORY --certificate FILE");
  };
  try {
    return certificate_from(parse_strictly(text));
  } catch (const Malformed& malformed) {
    return bad(malformed.what);
  } catch (const Json::parse_error& error) {
    return bad(fmt::format("no JSON at byte {} of {}: the file is damaged or cut short", error.byte, text.size()));
  } catch (const Json::exception& error) {
    return bad(escape_controls(error.what()));
  }
}

}  // namespace faultline
