#include "etcd_directory.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <map>

#include "base/fnv.hpp"
#include "etcd_report.hpp"
#include "read/json/json.hpp"
#include "read/json/json_items.hpp"
#include "read/mapping/layout.hpp"
#include "value_parts.hpp"

namespace faultline {
namespace {

using Entries = std::vector<Value::Entry>;

// Go writes a zero value, or leaves the field out.
std::int64_t go_number(const Value& field) { return field.is_integer() ? field.as_integer() : 0; }
std::string go_text(const Value& field) { return std::string(field.is_string() ? field.as_text() : ""); }

// A report has values of 20 bytes or more as their FNV-1a hash, except in the puts of transactions.
Value value_or_hash(const Value& field) {
  const std::string text = go_text(field.get("Value"));
  std::int64_t hash = go_number(field.get("Hash"));
  if (text.size() >= 20) hash = fnv1a_32(text);
  return hash != 0 ? Value(hash) : Value(text);
}

std::vector<std::filesystem::path> report_files(const std::string& path, std::string_view name) {
  std::vector<std::filesystem::path> files;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(path, ignored)) {
    if (entry.path().filename().string().starts_with("client-") &&
        std::filesystem::is_regular_file(entry.path() / name, ignored))
      files.push_back(entry.path() / name);
  }
  std::ranges::sort(files);
  return files;
}

struct ReportEntry {
  Value object;
  std::string source;  // its file and line
};

Result<std::vector<ReportEntry>> objects_in(const std::string& path, std::string_view name,
                                            bool (*is_expected)(const Value&), const ReadOptions& options) {
  std::vector<ReportEntry> objects;
  for (const std::filesystem::path& file : report_files(path, name)) {
    auto source = ByteSource::open(file.string());
    auto text = source ? DecodedSource::open(std::move(source).value()) : source.error();
    if (!text) return text.error();
    ChunkReader input(std::move(text).value(), options.stop);
    if (auto filled = input.more(); !filled) return filled.error();
    JsonItems items(input);
    for (JsonReader json;;) {
      const auto item = items.next();
      if (!item) return item.error();
      if (item.value().line == 0) break;
      auto parsed = json.value(item.value().text);
      if (const Complaint* complaint = std::get_if<Complaint>(&parsed)) return items.error(*complaint);
      if (!is_expected(std::get<Value>(parsed)))
        return items.error(
            {0, fmt::format("expected an entry of etcd's {}", name), "name the directory of one test's report"});
      objects.push_back({std::get<Value>(std::move(parsed)),
                         fmt::format("{}/{}:{}", file.parent_path().filename().string(), name, item.value().line)});
    }
  }
  return objects;
}

// Reports leave IsCreate out where it is false, but the oldest do not have that field at all.
bool mentions_creations(const std::vector<ReportEntry>& watches) {
  const auto has_field = [](const Value& event) { return event.get("IsCreate").is_boolean(); };
  for (const ReportEntry& watch : watches) {
    for (const Value& response : items_in(watch.object.get("Responses"))) {
      if (std::ranges::any_of(items_in(response.get("Events")), has_field)) return true;
    }
  }
  return false;
}

bool asks_for_keys_only(const Value& request) { return request.get("Range").get("KeysOnly") == Value(true); }

class ReportConverter {
 public:
  // Without `reads_details`, keys-only ranges are left out, and only an IsCreate that is written counts.
  ReportConverter(const std::vector<ReportEntry>& operations, const std::vector<ReportEntry>& watches,
                  bool reads_details)
      : reads_details_(reads_details), omits_updates_(reads_details && mentions_creations(watches)) {
    // A test records all its clients, on a store that is empty at revision 1. A report that starts later is a part.
    bool is_whole = false;
    for (const auto& [operation, source] : operations) {
      const std::int64_t revision = go_number(operation.get("Output").get("Revision"));
      is_whole |= revision == 1 || revision == 2;
      next_process_ = std::max(next_process_, go_number(operation.get("ClientId")) + 1);
      for (const char* branch : {"OperationsOnSuccess", "OperationsOnFailure"}) {
        for (const Value& step : items_in(operation.get("Input").get("Txn").get(branch))) {
          const Value& put = step.get("Put");
          if (go_number(put.get("LeaseID")) != 0)
            leases_[{put.get("Key"), value_or_hash(put.get("Value"))}] = put.get("LeaseID");
        }
      }
    }
    // The compactor of the Kubernetes traffic repeats its put after a timeout.
    const Value scope =
        Value::map({{"others_write", !is_whole}, {"others_compact", !is_whole}, {"values_repeat", true}});
    add(next_process_++, "begin", scope, 0, EventType::ok, scope, 0);
  }

  void add_operation(const Value& operation, const std::string& source) {
    extra_ = Value::map({{mapped::source_in_report, source}});
    const Value &input = operation.get("Input"), &output = operation.get("Output");
    const std::string type = go_text(input.get("Type"));
    if (type == "range" && asks_for_keys_only(input) && !reads_details_) return;
    auto [f, asked, result] =
        type == "txn" ? transaction(input.get("Txn"), output.get("Txn")) : plain(type, input, output);
    if (const std::int64_t revision = go_number(output.get("Revision"));
        revision > 0 && (type == "txn" || type == "range" || f == "revoke"))
      result.emplace_back("revision", revision);
    const EventType end = !go_text(output.get("ClientError")).empty() ? EventType::fail
                          : go_text(output.get("Error")).empty()      ? EventType::ok
                          : type == "range"                           ? EventType::fail
                                                                      : EventType::info;
    add(go_number(operation.get("ClientId")), f, asked, go_number(operation.get("Call")), end,
        end == EventType::ok ? Value::map(std::move(result)) : refusal_or(asked, output),
        go_number(operation.get("Return")));
  }

  // Each response is a poll that began when the one before ended.
  void add_watch(const Value& watch, const std::string& source) {
    extra_ = Value::map({{mapped::source_in_report, source}});
    const Value& request = watch.get("Request");
    const std::int64_t id = next_process_++;
    Entries create{{"watch", id},
                   {"key", go_text(request.get("Key"))},
                   {"start", go_number(request.get("Revision"))},
                   {"prev_kv", request.get("WithPrevKV") == Value(true)}};
    if (request.get("WithPrefix") == Value(true))
      create.emplace_back("end", end_of_prefix(go_text(request.get("Key"))));
    Value asked = Value::map(
        {{"stream", id}, {"requests", Value::list({Value::map({{"create", Value::map(std::move(create))}})})}});
    std::int64_t number = 0, began = 0;
    for (const Value& response : items_in(watch.get("Responses"))) {
      std::vector<Value> events;
      for (const Value& event : items_in(response.get("Events"))) events.push_back(watch_event(event));
      if (events.empty() && response.get("IsProgressNotify") != Value(true)) continue;
      Entries fields{{"watch", id}, {"n", number++}};
      events.empty() ? fields.emplace_back("progress", go_number(response.get("Revision")))
                     : fields.emplace_back("events", Value::list(std::move(events)));
      const std::int64_t arrived = std::max(go_number(response.get("Time")), began);
      add(id, "watch", asked, began, EventType::ok,
          Value::map({{"responses", Value::list({Value::map(std::move(fields))})}}), arrived);
      asked = Value::map({{"stream", id}});
      began = arrived + 1;
    }
  }

  [[nodiscard]] std::vector<Remark> remarks() const {
    std::vector<Remark> made;
    const auto add_remark = [&made](std::uint64_t count, std::string_view what) {
      if (count > 0) made.push_back({"unread-answers", count, fmt::format("{} ({})", what, count)});
    };
    add_remark(keys_only_steps_, "keys-only ranges within transactions");
    add_remark(unmarked_puts_, "whether a watch event created or updated its key, as no event has IsCreate");
    return made;
  }

  // At equal times invocations come first, so that the operations overlap.
  Result<History> finish() && {
    std::ranges::stable_sort(events_, {},
                             [](const Event& event) { return std::pair(event.time, event.type != EventType::invoke); });
    History history;
    for (Event& event : events_) {
      if (auto appended = history.append(std::move(event)); !appended) return appended.error();
    }
    return history;
  }

 private:
  struct Converted {
    std::string f;
    Value asked;
    Entries result = {};
  };

  // A request without a reply stays open.
  void add(Process process, const std::string& f, Value asked, std::int64_t call, EventType end, Value result,
           std::int64_t returned) {
    events_.push_back(
        {.process = process, .f = f, .value = std::move(asked), .time = Instant(Duration(call)), .extra = extra_});
    if (end == EventType::info) return;
    events_.push_back({.type = end,
                       .process = process,
                       .f = f,
                       .value = std::move(result),
                       .time = Instant(Duration(returned)),
                       .extra = extra_});
  }

  static Value refusal_or(const Value& asked, const Value& output) {
    const std::string error = go_text(output.get("ClientError"));
    if (error.ends_with("revision has been compacted")) return Value::map({{"refused", "compacted"}});
    if (error.ends_with("is a future revision")) return Value::map({{"refused", "future"}});
    return asked;
  }

  static std::string end_of_prefix(std::string prefix) {
    prefix.erase(prefix.find_last_not_of('\xff') + 1);
    if (prefix.empty()) return {'\0'};
    ++prefix.back();
    return prefix;
  }

  static Value range_request(const Value& range) {
    Entries fields{{"key", go_text(range.get("Start"))},
                   {"limit", go_number(range.get("Limit"))},
                   {"revision", go_number(range.get("Revision"))}};
    if (!go_text(range.get("End")).empty()) fields.emplace_back("end", range.get("End"));
    if (range.get("KeysOnly") == Value(true)) fields.emplace_back("keys_only", true);
    return Value::map(std::move(fields));
  }

  // A report has no lease beside a key, so it is that of the put.
  [[nodiscard]] Entries key_value(const Value& key, const Value& held, const Value& revision) const {
    const Value value = value_or_hash(held.get("Value"));
    Entries fields{{"key", go_text(key)},
                   {"value", value},
                   {"mod", go_number(revision)},
                   {"version", go_number(held.get("Version"))}};
    if (const auto lease = leases_.find({key, value}); lease != leases_.end())
      fields.emplace_back("lease", lease->second);
    return fields;
  }

  [[nodiscard]] Entries step_result(const Value& result, bool is_keys_only = false) const {
    std::vector<Value> kvs;
    for (const Value& kv : items_in(result.get("KVs"))) {
      Entries fields = key_value(kv.get("Key"), kv, kv.get("ModRevision"));
      if (is_keys_only) std::erase(fields, Value::Entry("value", ""));
      kvs.push_back(Value::map(std::move(fields)));
    }
    return {{"kvs", Value::list(std::move(kvs))},
            {"count", go_number(result.get("Count"))},
            {"deleted", go_number(result.get("Deleted"))}};
  }

  [[nodiscard]] Value watch_event(const Value& event) {
    const Value &key = event.get("Key"), &previous = event.get("PrevValue");
    Entries fields = key_value(key, event, event.get("Revision"));
    const bool is_unmarked = event.get("IsCreate").is_null() && event.get("Type") != Value("delete-operation");
    if (is_unmarked && !omits_updates_) ++unmarked_puts_;
    if (event.get("IsCreate") == Value(false) || (is_unmarked && omits_updates_)) fields.emplace_back("update", true);
    if (event.get("Type") == Value("delete-operation"))
      fields = {{"key", go_text(key)}, {"mod", go_number(event.get("Revision"))}, {"deleted", true}};
    if (event.get("IsCreate") == Value(true)) fields.emplace_back("create", go_number(event.get("Revision")));
    if (previous.is_map())
      fields.emplace_back("prev", Value::map(key_value(key, previous, previous.get("ModRevision"))));
    return Value::map(std::move(fields));
  }

  [[nodiscard]] Converted plain(const std::string& type, const Value& input, const Value& output) const {
    if (type == "range")
      return {type, range_request(input.get("Range")), step_result(output.get("Range"), asks_for_keys_only(input))};
    if (type == "compact") return {type, Value::map({{"revision", go_number(input.get("Compact").get("Revision"))}})};
    if (type == "defragment") return {type, {}};
    if (type != "leaseGrant")
      return {"revoke", Value::map({{"lease", go_number(input.get("LeaseRevoke").get("LeaseID"))}})};
    // A report has no TTL. The tests ask for two hours, so that no lease expires.
    return {"grant", Value::map({{"lease", go_number(input.get("LeaseGrant").get("LeaseID"))}, {"ttl", 7200}})};
  }

  static Value step_request(const Value& step) {
    const Value& put = step.get("Put");
    if (step.get("Type") == Value("range-operation")) return Value::map({{"range", range_request(step.get("Range"))}});
    if (step.get("Type") == Value("delete-operation"))
      return Value::map({{"delete", Value::map({{"key", go_text(step.get("Delete").get("Key"))}})}});
    return Value::map({{"put", Value::map({{"key", go_text(put.get("Key"))},
                                           {"value", value_or_hash(put.get("Value"))},
                                           {"lease", go_number(put.get("LeaseID"))}})}});
  }

  // A range of keys without their values is left out.
  [[nodiscard]] Converted transaction(const Value& request, const Value& response) {
    std::vector<Value> conditions, results;
    for (const Value& condition : items_in(request.get("Conditions"))) {
      const std::int64_t version = go_number(condition.get("ExpectedVersion"));
      conditions.push_back(
          Value::map({{"key", go_text(condition.get("Key"))},
                      version > 0 ? Value::Entry("version", version)
                                  : Value::Entry("mod", go_number(condition.get("ExpectedRevision")))}));
    }
    Entries asked{{"if", Value::list(std::move(conditions))}};
    const bool took_else = response.get("Failure") == Value(true);
    const auto answers = items_in(response.get("Results"));
    for (const bool is_else : {false, true}) {
      const auto given = items_in(request.get(is_else ? "OperationsOnFailure" : "OperationsOnSuccess"));
      std::vector<Value> steps;
      for (std::size_t i = 0; i < given.size(); ++i) {
        if (asks_for_keys_only(given[i])) {
          if (is_else == took_else && i < answers.size()) ++keys_only_steps_;
          continue;
        }
        steps.push_back(step_request(given[i]));
        if (is_else == took_else && i < answers.size()) results.push_back(Value::map(step_result(answers[i])));
      }
      asked.emplace_back(is_else ? "else" : "then", Value::list(std::move(steps)));
    }
    return {"transaction",
            Value::map(std::move(asked)),
            {{"succeeded", !took_else}, {"results", Value::list(std::move(results))}}};
  }

  const bool reads_details_, omits_updates_;
  std::uint64_t keys_only_steps_ = 0, unmarked_puts_ = 0;
  std::map<std::pair<Value, Value>, Value> leases_;  // by key and value
  std::vector<Event> events_;
  Value extra_;  // for the events of the entry that is being added
  Process next_process_ = 0;
};

}  // namespace

bool is_etcd_directory(const std::string& path) { return !report_files(path, "operations.json").empty(); }

Result<ReadResult> read_etcd_directory(const std::string& path, const ReadOptions& options,
                                       const InferenceFilter& filter) {
  const auto is_operation = [](const Value& object) {
    const std::int64_t client = go_number(object.get("ClientId"));
    return is_etcd_operation(object) && client >= 0 && client < (std::int64_t{1} << 30);
  };
  const auto operations = objects_in(path, "operations.json", is_operation, options);
  if (!operations) return operations.error();
  const auto watches =
      objects_in(path, "watch.json", [](const Value& object) { return object.get("Request").is_map(); }, options);
  if (!watches) return watches.error();
  ReportConverter converter(operations.value(), watches.value(), !filter || filter(Inference::etcd_details));
  for (const auto& [operation, source] : operations.value()) converter.add_operation(operation, source);
  for (const auto& [watch, source] : watches.value()) converter.add_watch(watch, source);
  std::vector<Remark> remarks = converter.remarks();
  auto history = std::move(converter).finish();
  if (!history)
    return Error::bad_input(fmt::format("{}: error: {}", path, history.error().message), history.error().remedy);
  return ReadResult{.history = std::move(history).value(),
                    .format = Format::records,
                    .chosen = fmt::format("read as a report of etcd's robustness tests: {} requests, {} watches",
                                          operations.value().size(), watches.value().size()),
                    .remarks = std::move(remarks)};
}

}  // namespace faultline
