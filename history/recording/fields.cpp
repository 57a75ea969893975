#include "fields.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include "bytes/ascii.hpp"
#include "words.hpp"

namespace faultline {

namespace {

struct Lookalikes {
  std::string_view field;
  std::string_view names;  // in lower case, with a blank on either side of each
};
constexpr std::array lookalikes{
    Lookalikes{"type", " event event_type eventtype kind phase op_type "},
    Lookalikes{"process", " client client_id clientid worker worker_id workerid thread thread_id threadid pid proc "},
    Lookalikes{"f", " op operation func function fn method action command cmd "},
    Lookalikes{"key", " k register object "},
    Lookalikes{"value", " arg args argument arguments input in val v param params "},
    Lookalikes{"result", " ret result results output out return returned returns response reply answer "},
    Lookalikes{"time", " ts timestamp time_ns time_us time_ms "},
};

}  // namespace

FieldNames::Meant FieldNames::find(std::string_view name) const {
  const auto standard = [](std::string_view field) {
    const auto found = std::find(field_names.begin(), field_names.end(), field);
    if (found != field_names.end()) return static_cast<Field>(found - field_names.begin());
    return field == "result" ? Field::result : Field::extra;
  };
  for (const FieldName& given : given_) {
    if (given.name == name) return {standard(given.field), given.field};
  }
  if (!is_field_name(name)) return {Field::extra, std::string(name)};
  // An extra field cannot bear the name of one of the event's own.
  if (tells(name)) return {Field::extra, "file:" + std::string(name)};
  return {standard(name), {}};
}

bool FieldNames::tells(std::string_view field) const {
  return std::any_of(given_.begin(), given_.end(), [&](const FieldName& given) { return given.field == field; });
}

std::string_view looks_like(std::string_view name) {
  const std::string small = ascii::lower(name);
  for (const Lookalikes& entry : lookalikes) {
    if (small == entry.field || entry.names.find(" " + small + " ") != std::string_view::npos) return entry.field;
  }
  return {};
}

std::string fields_advice(std::span<const Value::Entry> extras, const std::vector<std::string_view>& missing,
                          const std::vector<std::string_view>& required) {
  std::string pairs;
  for (const std::string_view field : missing) {
    const auto found = std::ranges::find_if(extras, [&](const Value::Entry& extra) {
      const auto& [name, value] = extra;
      const bool is_word = value.is_string() || value.is_keyword();
      const bool is_type = is_word && parse_event_type(value.as_text()).has_value();
      if (field == "type") return is_type && (value.as_text() == "invoke" || looks_like(name.as_text()) == field);
      return looks_like(name.as_text()) == field && (field != "f" || (is_word && !is_type));
    });
    if (found != extras.end()) pairs += fmt::format("{}{}={}", pairs.empty() ? "" : ",", field, found->first.as_text());
    if (found == extras.end() && std::ranges::count(required, field) > 0) return {};
  }
  return pairs.empty() ? pairs : "--fields " + pairs;
}

bool is_usual_extra(std::string_view name) {
  constexpr std::array<std::string_view, 25> usual{
      "error",         "node",      "process",   "version",  "revision",      "mod_revision", "create_revision",
      "member_id",     "raft_term", "lost",      "found",    "harness_error", "exception",    "clock-offsets",
      "clock_offsets", "line",      "decision",  "on",       "leader",        "clock",        "debug",
      "link",          "final?",    "read-path", "continues"};
  return std::find(usual.begin(), usual.end(), name) != usual.end();
}

}  // namespace faultline
