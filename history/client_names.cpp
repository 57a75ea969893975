#include "client_names.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

namespace faultline {

namespace {

constexpr std::size_t longest_name = 80;

// A, B, …, Z, AA. A client that has continued after an `info` is A2, then A3.
std::string addressed_name(Process process) {
  constexpr Process letters = 26;
  const Process retirements = (process - first_addressed_process) / most_addressed_clients;
  std::string name = retirements > 0 ? std::to_string(retirements + 1) : "";
  for (Process client = process % most_addressed_clients; client >= 0; client = client / letters - 1)
    name.insert(0, 1, static_cast<char>('A' + client % letters));
  return name;
}

std::string text_of(const Value& extra, Process process) {
  const Value& name = extra.get(extra.get("process").is_null() ? "client-number" : "process");
  if (name.is_null() && process >= first_addressed_process && extra.get(addressee_field).is_string())
    return addressed_name(process);
  if (name.is_null()) return fmt::format("{}", process);
  const bool bare = name.is_string() && name.as_text().find_first_not_of("0123456789.-+") != std::string_view::npos;
  return clip(bare ? escape_controls(name.as_text()) : name.to_string(), longest_name);
}

}  // namespace

const Value& client_name(const History& history, EventIndex event) { return history.extra(event).get("process"); }

std::string client_text(const Event& event) { return text_of(event.extra, event.process); }

std::string client_text(const History& history, EventIndex event) {
  return text_of(history.extra(event), history.process(event));
}

}  // namespace faultline
