// An operation of an `mvcc` history in a few words. It accepts any values, also malformed ones.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "history/base/phrases.hpp"
#include "operations.hpp"
#include "value_parts.hpp"

namespace faultline::mvcc {
namespace {

std::string bare(const Value& value) { return value.is_string() ? std::string(value.as_text()) : value.to_string(); }

// " at 17" if the object has the field, else nothing.
std::string labelled(const Value& object, std::string_view field, std::string_view label) {
  return object.get(field).is_null() ? "" : std::string(label) + bare(object.get(field));
}

std::string keys_text(const Value& object) { return bare(object.get("key")) + labelled(object, "end", ".."); }

std::string step_text(std::string_view kind, const Value& step) {
  return fmt::format("{} {}{}{}{}", kind, keys_text(step), labelled(step, "value", " = "),
                     labelled(step, "lease", " lease "), labelled(step, "revision", " at "));
}

std::string transaction_text(const Operation& operation) {
  std::vector<std::string> parts;
  for (const Value& condition : items_in(operation.input.get("if"))) {
    parts.push_back("if " + bare(condition.get("key")) + labelled(condition, "mod", " mod ") +
                    labelled(condition, "version", " version "));
  }
  const bool took_else = operation.is_ok() && operation.output.get("succeeded") != Value(true);
  if (took_else) parts.emplace_back("false");
  for (const Value& step : items_in(operation.input.get(took_else ? "else" : "then"))) {
    if (step.is_map() && !step.as_map().empty())
      parts.push_back(step_text(bare(step.as_map()[0].first), step.as_map()[0].second));
  }
  return join(parts, ", ");
}

std::string response_text(const Value& response) {
  const auto events = items_in(response.get("events"));
  if (events.empty()) {
    return labelled(response, "created", "created at ") + labelled(response, "progress", "progress ") +
           labelled(response, "compacted", "compacted ") + labelled(response, "due", "waited for ") +
           (response.get("canceled").is_null() ? "" : "canceled");
  }
  const std::string first = bare(events.front().get("mod")), last = bare(events.back().get("mod"));
  return first == last ? "revision " + first : "revisions " + first + ".." + last;
}

std::string watch_text(const Operation& operation) {
  std::vector<std::string> asked, received;
  for (const Value& request : items_in(operation.input.get("requests"))) {
    const Value& create = request.get("create");
    asked.push_back(!create.is_null()                 ? keys_text(create) + labelled(create, "start", " from ")
                    : request.get("cancel").is_null() ? "ask for progress"
                                                      : "cancel");
  }
  for (const Value& response : items_in(operation.output.get("responses"))) received.push_back(response_text(response));
  return "watch" + (asked.empty() ? "" : " " + join(asked, ", ")) +
         (received.empty() ? "" : " → " + join(received, ", "));
}

}  // namespace

bool is_mvcc_operation(const Operation& operation) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 9> marks{{{"put", "key"},
                                                                                {"range", "key"},
                                                                                {"delete", "key"},
                                                                                {"transaction", "then"},
                                                                                {"grant", "lease"},
                                                                                {"revoke", "lease"},
                                                                                {"compact", "revision"},
                                                                                {"watch", "stream"},
                                                                                {"begin", "others_write"}}};
  return operation.key.is_null() && std::ranges::any_of(marks, [&](const auto& mark) {
           return operation.f == mark.first && !operation.input.get(mark.second).is_null();
         });
}

std::string describe(const Operation& operation) {
  const std::string& f = operation.f;
  if (f == "begin") return f;
  if (f == "watch") return watch_text(operation);
  const std::string asked = f == "transaction"                     ? transaction_text(operation)
                            : operation.input.get("key").is_null() ? f + labelled(operation.input, "lease", " lease ") +
                                                                         labelled(operation.input, "revision", " at ")
                                                                   : step_text(f, operation.input);
  if (operation.outcome == Outcome::fail) return asked + " refused" + labelled(operation.output, "refused", ": ");
  const auto found = items_in(operation.output.get("kvs"));
  const bool shows_one_value = found.size() == 1 && !found[0].get("value").is_null();
  const std::string seen = f != "range" || !operation.is_ok() ? ""
                           : shows_one_value                  ? bare(found[0].get("value")) + ", "
                                                              : fmt::format("{} keys, ", found.size());
  return asked + labelled(operation.output, "revision", " → " + seen + "revision ");
}

}  // namespace faultline::mvcc
