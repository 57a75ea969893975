#include "etcd_report.hpp"

#include <algorithm>
#include <array>

#include "value_parts.hpp"

namespace faultline {
namespace {

// Go writes a zero value, or leaves the field out.
bool is_zero(const Value& field) {
  return field.is_null() || field == Value("") || field == Value(0) || field == Value(false);
}

// A long value is recorded by its hash.
Value stored_value(const Value& field) { return is_zero(field.get("Hash")) ? field.get("Value") : field.get("Hash"); }

class EtcdOperation {
 public:
  EtcdOperation(const Value& object, std::uint32_t line)
      : object_(object), output_(object.get("Output")), is_answered_(is_zero(output_.get("Error"))), line_(line) {}

  std::vector<Record> records() && {
    const Value& input = object_.get("Input");
    if (!is_zero(output_.get("ClientError"))) return {};
    if (input.get("Type") == Value("range") && is_zero(input.get("Range").get("Revision")))
      add_range(input.get("Range"), output_.get("Range"));
    if (input.get("Type") != Value("txn")) return std::move(records_);
    // Without an answer, either branch may have run.
    const bool took_failure = !is_zero(output_.get("Txn").get("Failure"));
    if (!is_answered_ || !took_failure) add_branch(input.get("Txn").get("OperationsOnSuccess"));
    if (!is_answered_ || took_failure) add_branch(input.get("Txn").get("OperationsOnFailure"));
    return std::move(records_);
  }

 private:
  Record& add(std::string_view f, const Value& key, bool is_answered) {
    return records_.emplace_back(Record{.client = object_.get("ClientId"),
                                        .call = object_.get("Call"),
                                        .returned = is_answered ? object_.get("Return") : Value(),
                                        .f = f,
                                        .key = key,
                                        .end = is_answered ? Record::End::ok : Record::End::unsaid,
                                        .answered = true,
                                        .line = line_});
  }

  void add_range(const Value& range, const Value& result) {
    if (!is_answered_ || !result.is_map() || !is_zero(range.get("KeysOnly"))) return;
    const auto found = items_in(result.get("KVs"));
    for (const Value& pair : found) add("get", pair.get("Key"), true).result = stored_value(pair.get("Value"));
    if (found.empty() && is_zero(range.get("End"))) add("get", range.get("Start"), true);
  }

  void add_branch(const Value& steps) {
    const auto results = items_in(output_.get("Txn").get("Results"));
    for (std::size_t i = 0; i < items_in(steps).size(); ++i) {
      const Value &step = steps.as_list()[i], &type = step.get("Type"), &put = step.get("Put");
      if (type == Value("range-operation") && i < results.size()) add_range(step.get("Range"), results[i]);
      if (type == Value("delete-operation")) add("delete", step.get("Delete").get("Key"), is_answered_);
      if (type != Value("put-operation")) continue;
      const Value value = stored_value(put.get("Value"));
      add("put", put.get("Key"), is_answered_).value = value.is_null() ? Value("") : value;
      if (!is_zero(put.get("LeaseID"))) add("delete", put.get("Key"), false);  // the lease may end at any time
    }
  }

  const Value &object_, &output_;
  const bool is_answered_;
  const std::uint32_t line_;
  std::vector<Record> records_;
};

}  // namespace

bool is_etcd_operation(const Value& object) {
  constexpr std::array types{"range", "txn", "leaseGrant", "leaseRevoke", "defragment", "compact"};
  const auto is_its_type = [&](const char* type) { return object.get("Input").get("Type") == Value(type); };
  return std::ranges::any_of(types, is_its_type) && object.get("Output").is_map() &&
         object.get("ClientId").is_integer() && object.get("Call").is_integer();
}

std::vector<Record> etcd_records(const Value& object, std::uint32_t line) {
  return EtcdOperation(object, line).records();
}

}  // namespace faultline
