// Names of fields: what a file calls them, what it may have meant, and which ones nobody reads. Private to history/.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/formats.hpp>

namespace faultline {

// The fields of an event, in the order of `field_names`; `result` is the value of a completion only.
enum class Field : std::uint8_t { index, time, type, process, f, key, value, result, extra };

// What the names of a file stand for: the usual ones, but for those that ReadOptions::fields gives to others.
class FieldNames {
 public:
  struct Meant {
    Field field = Field::extra;
    std::string name;  // of an extra
  };

  FieldNames() = default;
  explicit FieldNames(std::vector<FieldName> given) : given_(std::move(given)) {}

  [[nodiscard]] Meant find(std::string_view name) const;
  // Whether somebody said what the field is called, so that no other name need be looked for.
  [[nodiscard]] bool tells(std::string_view field) const;
  [[nodiscard]] bool empty() const { return given_.empty(); }
  [[nodiscard]] const std::vector<FieldName>& given() const { return given_; }

 private:
  std::vector<FieldName> given_;
};

// Which field a name of a file's own looks like: "client" like process, "ret" like result; empty if like none.
std::string_view looks_like(std::string_view name);

// "--fields process=client,value=arg" for those `extras` of an event that look like one of the `missing` fields and hold
// what that field takes. Empty unless all that are `required` are found, since the event would be refused again.
std::string fields_advice(std::span<const Value::Entry> extras, const std::vector<std::string_view>& missing,
                          const std::vector<std::string_view>& required);

// Whether the extra field is one that this product or Jepsen writes.
bool is_usual_extra(std::string_view name);

}  // namespace faultline
