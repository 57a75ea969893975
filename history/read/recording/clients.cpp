#include "clients.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <limits>
#include <utility>

#include "fields.hpp"
#include "shown.hpp"
#include "words.hpp"

namespace faultline {

namespace {

// The usual name, also as a column of numbers with a fraction writes its number.
bool is_nemesis(const Value& name) {
  if (name.is_real()) return name.as_real() == -1.0;
  return (name.is_string() || name.is_keyword()) && name.as_text() == "nemesis";
}

}  // namespace

void Clients::next_file(std::string_view name) { file_ = name; }

void Clients::put(Event& event, const Client& client) {
  event.process = client.process;
  if (event.extra.is_null()) {
    event.extra = client.extra;
  } else {
    event = event.with("process", client.extra.get("process"));
  }
}

std::optional<Complaint> Clients::unnamed(RawEvent& raw) {
  if (raw.event.extra.is_map()) {
    for (const auto& [name, field] : raw.event.extra.as_map()) {
      if (!name.is_string() || looks_like(name.as_text()) != "process" || field.is_null()) continue;
      return Complaint{raw.at, fmt::format("expected the client in :process, found it in :{}", name.as_text()),
                       fmt::format("read the file with --fields process={}", name.as_text())};
    }
  }
  // An info that completes nothing is a note of the harness.
  if (!unnamed_ && raw.event.type == EventType::info) {
    raw.event.process = nemesis_process;
    if (!std::exchange(raw.has_f, true) || raw.event.f.empty()) raw.event.f = "note";
    return std::nullopt;
  }
  if (!unnamed_) {
    if (largest_ == std::numeric_limits<Process>::max())
      return Complaint{raw.at, "expected a process, found none", "name the process of every event"};
    unnamed_ = largest_ + 1;
    unnamed_line_ = raw.event.line;
  }
  raw.event.process = *unnamed_;
  seen(*unnamed_);
  return std::nullopt;
}

std::optional<Complaint> Clients::numbered(RawEvent& raw) {
  const Process process = raw.event.process;
  if (process < 0) return std::nullopt;
  if (unnamed_ == process) {
    return Complaint{
        raw.at_process,
        fmt::format("expected another process, found {}, which stands for the events without one (first in line {})",
                    process, unnamed_line_),
        "name the process of every event"};
  }
  if (!file_.empty()) {
    const auto [owner, first] = owners_.try_emplace(process, file_);
    if (!first && owner->second != file_) return named(raw, Value(fmt::format("{} in {}", process, file_)));
  }
  if (taken_.contains(process)) return named(raw, Value(process));
  seen(process);
  return std::nullopt;
}

std::optional<Complaint> Clients::named(RawEvent& raw, const Value& name) {
  Event& event = raw.event;
  if (const auto known = names_.find(name); known != names_.end()) {
    put(event, known->second);
    return std::nullopt;
  }
  if (event.type == EventType::info) {  // it ends nothing that this name began: a note
    event = with_process_name(std::move(event), name);
    return std::nullopt;
  }
  if (event.type != EventType::invoke) {
    return Complaint{raw.at,
                     fmt::format("expected an invocation of process {} first, found its completion {} {}; it never "
                                 "invoked anything",
                                 shown(name), to_string(event.type), escape_controls(event.f)),
                     "each ok, fail or info needs an invoke of the same process before it"};
  }
  if (largest_ == std::numeric_limits<Process>::max()) {
    return Complaint{raw.at_process,
                     fmt::format("expected numbers below {} beside clients with names, found {}", largest_, largest_),
                     "give that client a smaller number"};
  }
  const Client client{largest_ + 1, Value::map({{"process", name}})};
  seen(client.process);
  taken_.emplace(client.process, name);
  names_.emplace(name, client);
  put(event, client);
  return std::nullopt;
}

std::optional<Complaint> Clients::number(RawEvent& raw) {
  if (raw.unnamed) return unnamed(raw);
  if (raw.process_name.is_null()) return numbered(raw);
  const Value name = std::move(raw.process_name);
  if (is_nemesis(name)) {
    raw.event.process = nemesis_process;
    return std::nullopt;
  }
  return named(raw, name);
}

}  // namespace faultline
