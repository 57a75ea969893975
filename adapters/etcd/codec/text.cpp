#include "text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <nlohmann/json.hpp>

#include "history/base/parse_number.hpp"

namespace faultline::etcd {
namespace {

using JsonTree = nlohmann::json;
constexpr int max_depth = 64;

// Whether it stands in JSON as it is.
bool is_plain(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; });
}

// nullopt: not one of the texts that to_stored() makes without the library.
std::optional<Value> plain_value(std::string_view bytes) {
  if (bytes.size() >= 2 && bytes.front() == '"' && bytes.back() == '"') {
    const std::string_view text = bytes.substr(1, bytes.size() - 2);
    return is_plain(text) ? std::optional(Value::string(text)) : std::nullopt;
  }
  const auto n = parse_number<std::int64_t>(bytes);
  if (!n) return std::nullopt;
  const fmt::format_int canonical(*n);
  return std::string_view(canonical.data(), canonical.size()) == bytes ? std::optional(Value(*n)) : std::nullopt;
}

Error no_json(const Value& value, std::string_view why) {
  return Error::bad_input(fmt::format("{} cannot be stored in etcd: {}", value.to_string(), why),
                          "use null, booleans, numbers, strings, lists and maps with string keys");
}

Result<JsonTree> to_json(const Value& value, int depth) {
  if (depth > max_depth) return no_json(Value("..."), fmt::format("it is nested deeper than {}", max_depth));
  switch (value.kind()) {
    case Value::Kind::null: return JsonTree(nullptr);
    case Value::Kind::boolean: return JsonTree(value.as_boolean());
    case Value::Kind::integer: return JsonTree(value.as_integer());
    case Value::Kind::real:
      if (!std::isfinite(value.as_real())) return no_json(value, "JSON has only finite numbers");
      return JsonTree(value.as_real());
    case Value::Kind::string: return JsonTree(value.as_text());
    case Value::Kind::list: {
      JsonTree list = JsonTree::array();
      for (const Value& item : value.as_list()) {
        auto json = to_json(item, depth + 1);
        if (!json) return json.error();
        list.push_back(std::move(json).value());
      }
      return list;
    }
    case Value::Kind::map: {
      JsonTree map = JsonTree::object();
      for (const auto& [key, item] : value.as_map()) {
        if (!key.is_string()) return no_json(value, "a JSON object has only string keys");
        auto json = to_json(item, depth + 1);
        if (!json) return json.error();
        map[std::string(key.as_text())] = std::move(json).value();
      }
      return map;
    }
    default: return no_json(value, "JSON has no such type");
  }
}

// nullopt: too deep, or an integer beyond 64 bits.
std::optional<Value> to_value(const JsonTree& json, int depth) {
  if (depth > max_depth) return std::nullopt;
  switch (json.type()) {
    case JsonTree::value_t::null: return Value();
    case JsonTree::value_t::boolean: return Value(json.get<bool>());
    case JsonTree::value_t::number_integer: return Value(json.get<std::int64_t>());
    case JsonTree::value_t::number_unsigned:
      if (json.get<std::uint64_t>() > INT64_MAX) return std::nullopt;
      return Value(json.get<std::int64_t>());
    case JsonTree::value_t::number_float: return Value(json.get<double>());
    case JsonTree::value_t::string: return Value(json.get_ref<const std::string&>());
    case JsonTree::value_t::array: {
      std::vector<Value> items;
      for (const JsonTree& item : json) {
        auto value = to_value(item, depth + 1);
        if (!value) return std::nullopt;
        items.push_back(std::move(*value));
      }
      return Value::list(std::move(items));
    }
    case JsonTree::value_t::object: {
      std::vector<Value::Entry> entries;
      for (const auto& [key, item] : json.items()) {
        auto value = to_value(item, depth + 1);
        if (!value) return std::nullopt;
        entries.emplace_back(Value::string(key), std::move(*value));
      }
      return Value::map(std::move(entries));
    }
    default: return std::nullopt;
  }
}

}  // namespace

// Integers, nothing, and strings without anything to escape, which are most of what is stored, need no library.
Result<std::string> to_stored(const Value& value) {
  if (value.is_null()) return std::string("null");
  if (value.kind() == Value::Kind::integer) return std::to_string(value.as_integer());
  if (value.is_string() && is_plain(value.as_text())) return '"' + std::string(value.as_text()) + '"';
  auto json = to_json(value, 0);
  if (!json) return json.error();
  try {
    return json.value().dump();
  } catch (const JsonTree::exception&) {
    return no_json(value, "it contains bytes that are not UTF-8");
  }
}

Value from_stored(std::string_view bytes) {
  if (auto value = plain_value(bytes)) return *std::move(value);
  const JsonTree json = JsonTree::parse(bytes, nullptr, false);
  if (!json.is_discarded()) {
    if (auto value = to_value(json, 0)) {
      // Other spellings of the same value ("1e0", " 1") are not what this harness wrote, and no VALUE compare would
      // match them.
      if (const auto canonical = to_stored(*value); canonical && canonical.value() == bytes) return *value;
    }
  }
  return Value::tagged("bytes", Value::string(to_base64(bytes)));
}

}  // namespace faultline::etcd
