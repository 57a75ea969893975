// RecordBuilder: one Record from what stands in the columns of a row or the members of an object. Private to history/.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "record_columns.hpp"
#include "records.hpp"

namespace faultline {

class RecordBuilder {
 public:
  RecordBuilder(Records& records, const RecordColumns& columns) : records_(records), columns_(columns) {}

  void begin(std::uint32_t line);
  // False after setting complaint().
  bool take(Column column, std::string_view name, const Value& value);
  // nullopt after setting complaint().
  std::optional<Record> finish();
  [[nodiscard]] const Complaint& complaint() const { return complaint_; }

 private:
  bool refuse(Complaint complaint);
  bool take_function(const Value& value);
  bool take_end(const Value& value);
  bool unfold();
  bool unfold_answer();
  void take_pair(std::vector<Value::Entry>& rest);

  Records& records_;
  const RecordColumns& columns_;
  const RecordColumns inner_;  // of objects within, which nobody named anything in
  Record record_;
  std::vector<Value::Entry> extras_;
  std::optional<Value> expected_;
  Complaint complaint_;
};

}  // namespace faultline
