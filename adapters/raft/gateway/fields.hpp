// Reads the typed fields of a request, in the forms that etcd's gateway accepts. Pure.
//
// The first error stays and everything after it reads as absent, so callers check once at the end. Absent and null leave the target as
// it is.
#pragma once

#include <boost/json/value.hpp>

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace faultline::raft::gateway {

using Json = boost::json::value;
// The names of an enum, by number from 0.
using EnumNames = std::span<const std::string_view>;

class Reader {
 public:
  [[nodiscard]] bool failed() const { return !error_.empty(); }
  [[nodiscard]] const std::string& error() const { return error_; }
  // "raftd: cannot read the request: limit must be an integer"
  void fail(std::string_view subject, std::string_view expected);

 private:
  std::string error_;
};

class Fields {
 public:
  // Anything but an object or null fails.
  Fields(Reader& reader, const Json& message);

  // The value under `name` (snake_case) or that in lowerCamel; null if it is absent or null.
  [[nodiscard]] const Json* find(std::string_view name) const;

  void bytes(std::string_view name, std::string& out);
  void integer(std::string_view name, std::int64_t& out);
  void unsigned_integer(std::string_view name, std::uint64_t& out);
  void boolean(std::string_view name, bool& out);
  // 0 if it is absent.
  std::int32_t enumeration(std::string_view name, EnumNames names);
  // The elements of a list; none if it is absent.
  std::span<const Json> elements(std::string_view name);

 private:
  Reader& reader_;
  std::span<const boost::json::key_value_pair> fields_;
};

// An enum is given by its name or by any number.
std::int32_t read_enum(Reader& reader, std::string_view field, const Json& value, EnumNames names);

}  // namespace faultline::raft::gateway
