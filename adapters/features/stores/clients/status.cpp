#include "status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include <faultline/formats.hpp>
#include <faultline/live/status_probe.hpp>
#include <faultline/text.hpp>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "history/base/sha256.hpp"
#include "protocol.hpp"

namespace faultline::systems {
namespace {

using members::ListedMember;

constexpr std::size_t longest = 200;

// Two nodes may list the same members in different orders.
std::string sorted_if_list(const std::string& text) {
  const auto json = text.starts_with('[') ? parse_json(text) : Result<Value>(Value());
  if (!json || !json.value().is_list()) return text;
  std::vector<Value> items(json.value().as_list().begin(), json.value().as_list().end());
  std::sort(items.begin(), items.end());
  return to_json(Value::list(std::move(items)));
}

std::string comparable_members(const std::string& text) {
  const std::string sorted = sorted_if_list(text);
  return sorted.size() > 10 * longest ? hexadecimal(sha256(sorted)) : sorted;
}

// Returns the values of the samples that have the name and all the labels of `selector`, as `state{role="leader"}`.
std::vector<Value> metrics_in(std::string_view text, const std::string& selector) {
  std::vector<Value> values;
  const std::string name = selector.substr(0, selector.find('{'));
  std::string wanted = selector.substr(name.size());
  std::erase_if(wanted, [](char c) { return c == '{' || c == '}' || c == ' '; });
  for (const std::string& line : split(text, '\n')) {
    if (!line.starts_with(name) || line.find_first_of(" \t{") != name.size()) continue;
    const std::size_t labels_end = line[name.size()] == '{' ? line.rfind('}') : name.size();
    if (labels_end == std::string::npos) continue;
    std::string labels = line.substr(name.size(), labels_end - name.size());
    std::erase_if(labels, [](char c) { return c == '{' || c == ' '; });
    const std::vector<std::string> present = split(labels, ',');
    const auto is_present = [&](const std::string& label) { return std::ranges::count(present, label) > 0; };
    if (!std::ranges::all_of(split(wanted, ','), is_present)) continue;
    // Exporters print every number as a float, as in 1.2e+06.
    const std::string sample = line.substr(std::min(line.find_first_not_of("} \t", labels_end), line.size()));
    const double number = leading_number<double>(sample).value_or(NAN);
    const std::string digits = number == std::floor(number) ? fmt::format("{:.0f}", number) : fmt::format("{}", number);
    values.push_back(std::isfinite(number) ? Value(digits) : Value());
  }
  return values;
}

Result<Value> metric_in(std::string_view text, const std::string& selector, bool is_role) {
  const std::vector<Value> values = metrics_in(text, selector);
  if (values.size() > 1)
    return Error::environment(fmt::format("{} needs a label to choose among {} series", selector, values.size()));
  if (!values.empty()) return values.front();
  // Some exporters have a series only for the current role.
  if (is_role && !metrics_in(text, selector.substr(0, selector.find('{'))).empty()) return Value("0");
  return Error::environment("no " + selector);
}

// A step `*` makes a list of what the rest of the pointer finds in each item.
std::optional<Value> pointed_at_each(const Value& json, const std::string& pointer) {
  const std::size_t star = pointer.find("/*/");
  if (auto plain = pointed_at(json, pointer); plain || star == std::string::npos) return plain;
  auto items = star == 0 ? json : pointed_at(json, pointer.substr(0, star));
  if (!items || items->is_null()) return items;
  if (!items->is_list()) return std::nullopt;
  return Value::list(items->as_list(),
                     [&](const Value& item) { return pointed_at(item, pointer.substr(star + 2)).value_or(Value()); });
}

Result<Value> field_in(std::string_view answer, const Value& json, const StatusDescription& fields,
                       const std::string& field) {
  if (fields.has_metrics) return metric_in(answer, field, field == fields.role);
  if (fields.in_text.empty()) {
    if (const auto value = pointed_at_each(json, field)) return *value;
  } else if (const auto captured = fields.in_text.at(field).capture(answer)) {
    return Value(*captured);
  }
  return Error::environment("no " + field);
}

// The cluster chooses these words, and they reach reports and the requests to a client program.
std::string reported_word(const Value& value) {
  if (value.is_null()) return {};
  std::string word = clip(value.is_string() ? std::string(value.as_text()) : to_json(value), 260);
  std::erase_if(word, [](unsigned char c) { return c < ' ' || c == '"' || c == '\\'; });
  return escape_controls(word);
}

// The items of a list, the keys of a table, or the words of a text.
std::vector<std::string> reported_words(const Value& value) {
  std::vector<std::string> words;
  if (value.is_list()) {
    std::ranges::transform(value.as_list(), std::back_inserter(words), reported_word);
  } else if (value.is_map()) {
    for (const auto& [name, item] : value.as_map()) words.push_back(reported_word(name));
  } else {
    std::string text = value.is_string() ? std::string(value.as_text()) : reported_word(value);
    std::ranges::replace(text, ',', ' ');
    for (const std::string& word : split(text, ' ')) words.push_back(reported_word(word));
    std::erase(words, "");
  }
  return words;
}

// One entry for each member, from a table by name or a list in the same order. Empty if it is neither.
std::vector<std::string> entries_for(const std::vector<ListedMember>& members, const Value& value) {
  std::vector<std::string> entries;
  if (value.is_map()) {
    for (const ListedMember& member : members) entries.push_back(reported_word(value.get(member.id)));
  } else if (reported_words(value).size() == members.size()) {
    entries = reported_words(value);
  }
  return entries;
}

std::vector<std::string> voters_among(const std::vector<ListedMember>& members, const Value& value,
                                      const std::string& voter) {
  if (voter.empty()) return reported_words(value);
  const std::vector<std::string> entries = entries_for(members, value);
  std::vector<std::string> names;
  for (std::size_t n = 0; n < entries.size(); ++n) {
    // Many encoders leave out what is false.
    if (entries[n] == voter || (entries[n].empty() && voter == "false")) names.push_back(members[n].id);
  }
  return names;
}

// Consul, for one, calls a server "(unknown)" for a while.
bool is_usable_name(const std::string& name, const std::vector<std::string>& all) {
  return name.find_first_of("() ") == std::string::npos && std::ranges::count(all, name) == 1;
}

void read_member_list(members::MemberReport& report, const StatusDescription& fields,
                      const std::function<Value(const std::string&)>& field) {
  // Without `id`, the members may be anything that is equal for equal configurations, such as a hash.
  const Value ids = field(fields.members);
  if (fields.has_metrics || (fields.id.empty() && !ids.is_list())) return;
  std::vector<ListedMember>& listed = report.members;
  for (const std::string& id : reported_words(ids)) listed.push_back({id});

  const auto addresses = entries_for(listed, field(fields.hosts.empty() ? fields.addresses : fields.hosts));
  for (std::size_t n = 0; n < addresses.size(); ++n) {
    if (!addresses[n].empty()) listed[n].addresses = {addresses[n]};
    if (!fields.hosts.empty()) listed[n].peer_addresses = listed[n].addresses;
  }
  const std::vector<std::string> names = entries_for(listed, field(fields.names));
  for (std::size_t n = 0; n < names.size(); ++n) {
    if (is_usable_name(names[n], names)) listed[n].name = names[n];
  }
  const std::vector<std::string> voters = voters_among(listed, field(fields.voters), fields.voter);
  const auto is_member = [&](const std::string& id) { return std::ranges::count(listed, id, &ListedMember::id) > 0; };
  report.knows_voters = !voters.empty() && std::ranges::all_of(voters, is_member);
  for (ListedMember& member : listed)
    member.is_learner = report.knows_voters && std::ranges::count(voters, member.id) == 0;
}

// Returns a function that finds the fields of the answer, and gives null for a missing one.
std::function<Value(const std::string&)> fields_of(std::string_view answer, const StatusDescription& fields) {
  const auto parsed = fields.has_metrics || !fields.in_text.empty() ? Result<Value>(Value()) : parse_json(answer);
  return [answer, &fields, json = parsed ? parsed.value() : Value()](const std::string& pointer) {
    const auto value = pointer.empty() ? Value() : field_in(answer, json, fields, pointer);
    return value ? value.value() : Value();
  };
}

}  // namespace

Result<NodeStatus> status_in(std::string_view answer, const StatusDescription& fields) {
  std::optional<Error> problem;
  const auto complain = [&](const std::string& what) {
    if (!problem) problem = Error::environment(fmt::format("{} in {}", what, escape_controls(clip(answer, longest))));
  };
  const auto json = fields.has_metrics || !fields.in_text.empty() ? Result<Value>(Value()) : parse_json(answer);
  if (!json) complain("no JSON");
  const auto text = [&](const std::string& pointer) -> std::string {
    if (!json || pointer.empty()) return {};
    const auto value = field_in(answer, json.value(), fields, pointer);
    if (!value) complain(value.error().message);
    if (!value || value.value().is_null()) return {};
    return value.value().is_string() ? std::string(value.value().as_text()) : to_json(value.value());
  };
  const auto number = [&](const std::string& pointer) -> std::optional<std::int64_t> {
    const std::string digits = text(pointer);
    if (digits.empty()) return std::nullopt;
    if (!parse_number<std::int64_t>(digits)) complain("no whole number at " + pointer);
    return leading_number<std::int64_t>(digits).value_or(0);
  };
  NodeStatus status{.role = live::normal_role(clip(text(fields.role), longest), fields.leader),
                    .term = number(fields.term),
                    .commit = number(fields.commit),
                    .applied = number(fields.applied),
                    .digest = text(fields.digest),
                    .snapshot = number(fields.snapshot)};
  if (!fields.list) status.members = comparable_members(text(fields.members));
  if (status.role == "false" || (fields.has_metrics && status.role == "0")) status.role = "not leader";
  if (status.digest.size() > longest) status.digest = hexadecimal(sha256(status.digest));
  if (problem) return *problem;
  return status;
}

Result<members::MemberReport> member_report_in(std::string_view answer, const StatusDescription& fields,
                                               std::string_view list) {
  const auto status = status_in(answer, fields);
  if (!status) return status.error();
  const auto in_status = fields_of(answer, fields);
  const auto in_list = fields.list ? fields_of(list, fields) : in_status;
  const auto word = [&](const std::string& pointer) {
    const std::string own = reported_word(in_status(pointer));
    return own.empty() ? reported_word(in_list(pointer)) : own;
  };
  members::MemberReport report{.status = status.value(),
                               .id = word(fields.id),
                               .release = word(fields.release),
                               .cluster = word(fields.cluster)};
  read_member_list(report, fields, in_list);
  if (fields.list && !report.members.empty())
    report.status.members = comparable_members(to_json(in_list(fields.members)));
  return report;
}

}  // namespace faultline::systems
