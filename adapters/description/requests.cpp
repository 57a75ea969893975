#include "requests.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "pattern.hpp"

namespace faultline::systems {
namespace {

// "GET /kv/{key}"
Mapping request_at(Section& section, std::string_view key, const Allowed& allowed) {
  const auto parts = split(section.text(key, allowed), ' ');
  if (parts.size() == 2 && !parts[0].empty() && parts[1].starts_with('/'))
    return {.method = parts[0], .path = parts[1]};
  section.complain(key, fmt::format(R"({0} is a method and a path: {0} = "GET /path")", key));
  return {};
}

// With those of `common` that it does not replace. Names are compared in any case.
Texts headers_at(Section& section, const Allowed& allowed, const Texts& common = {}) {
  Texts headers;
  const auto add = [&headers](const std::string& name, const std::string& text) {
    const auto is_same = [&](const auto& header) { return lower_case(header.first) == lower_case(name); };
    if (std::ranges::none_of(headers, is_same)) headers.emplace(name, text);
  };
  for (const auto& [name, text] : section.texts("headers", allowed)) {
    if (name.empty() || name.find_first_of("\r\n: ") != std::string::npos ||
        text.find_first_of("\r\n") != std::string::npos)
      section.complain("headers",
                       fmt::format("headers: '{}' must be one word with one line of text; give each header a key",
                                   escape_controls(name)));
    add(name, text);
  }
  for (const auto& [name, text] : common) add(name, text);
  return headers;
}

Allowed of_operation(const std::string& f, const Allowed& of_cluster) {
  Allowed allowed = with(of_cluster, {"process", "sequence"});
  for (const std::string& name : f == "cas" ? Allowed{"key", "from", "to"} : Allowed{"key", "value"})
    allowed = with(allowed, {name, name + ".text", name + ".base64"});
  return allowed;
}

// Only the model knows the members of its values, so a request may name any: {value.job}, {value.0}.
Allowed with_members(Allowed allowed, const toml::node& request) {
  for (std::string& name : placeholders_in(request.value_or(std::string()))) {
    if (name.starts_with("value.")) allowed.push_back(std::move(name));
  }
  if (const toml::table* table = request.as_table()) {
    for (const auto& [key, inner] : *table) allowed = with_members(std::move(allowed), inner);
  } else if (const toml::array* items = request.as_array()) {
    for (const toml::node& inner : *items) allowed = with_members(std::move(allowed), inner);
  }
  return allowed;
}

ReplyPatterns::Patterns reply_patterns(Section& section, std::string_view key) {
  ReplyPatterns::Patterns compiled;
  for (const std::string& pattern : section.patterns(key, /*may_match_all=*/true)) compiled.emplace_back(pattern);
  return compiled;
}

// The keys that the section has replace those of `replies`.
ReplyPatterns read_replies(Section section, ReplyPatterns replies) {
  for (const auto& [key, patterns] : {std::pair("done", &replies.done),
                                      {"value", &replies.value},
                                      {"absent", &replies.absent},
                                      {"refused", &replies.refused},
                                      {"certainly-not", &replies.certainly_not},
                                      {"leader", &replies.leader}}) {
    if (section.find(key) == nullptr) continue;
    *patterns = reply_patterns(section, key);
    const bool needs_group = patterns == &replies.value || patterns == &replies.leader;
    if (needs_group && !std::ranges::all_of(*patterns, &live::LinePattern::has_group))
      section.complain(key, fmt::format(R"({0} needs a group around the {0}, as in '^OK (\S+)')", key));
  }
  return replies;
}

void read_body(Section& section, const Allowed& allowed, Mapping& mapping) {
  mapping.body = section.text("body", allowed);
  mapping.json = section.value("json", allowed);
  if (!mapping.json.is_null() && !mapping.body.empty())
    section.complain("json", "give a request either `body` or `json`, not both");
}

// A field of a status in plain text.
std::string read_text_field(Section& section, std::string_view key, StatusDescription& status) {
  const std::vector<std::string> patterns = section.patterns(key, /*may_match_all=*/true);
  if (patterns.size() == 1 && status.in_text.try_emplace(patterns[0], patterns[0]).first->second.has_group())
    return patterns[0];
  section.complain(key, fmt::format(R"(with text = true, {0} is one pattern with a group, as '{0}: (\S+)')", key));
  return {};
}

void check_member_fields(Section& section, const StatusDescription& status) {
  for (const char* key : {"voters", "addresses", "hosts", "names"}) {
    if (section.find(key) != nullptr && (status.id.empty() || status.members.empty()))
      section.complain(key, fmt::format(R"({} needs `id` and `members`, as id = "/id", members = "/members")", key));
  }
  if (!status.addresses.empty() && !status.hosts.empty())
    section.complain("hosts", "give only one of `addresses` and `hosts`");
  if (!status.voter.empty() && status.voters.empty())
    section.complain("voter", R"(voter needs `voters`, as voters = "/servers/*/suffrage")");
}

Mapping read_mapping(Section section, const std::string& f, const Texts& headers, const Allowed& of_cluster,
                     const ReplyPatterns& replies) {
  Allowed allowed = of_operation(f, of_cluster);
  if (f == "cas") allowed = with(allowed, {"revision", "revision.text"});
  Mapping mapping = request_at(section, "request", allowed);
  mapping.headers = headers_at(section, allowed, headers);
  mapping.error = section.text("error");
  if (!mapping.error.empty() && !mapping.error.starts_with('/'))
    section.complain("error", R"(error is a JSON pointer, as "/status/message")");
  if (f == "read") mapping.revision = section.text("revision");
  if (!mapping.revision.empty() && !mapping.revision.starts_with('/'))
    section.complain("revision", R"(revision is a JSON pointer, as "/0/ModifyIndex")");
  read_body(section, allowed, mapping);
  mapping.value = section.text("value", {"key"}, mapping.value);
  if (mapping.value != "text" && mapping.value != "json" && !mapping.value.starts_with('/'))
    section.complain("value", R"(value is "text", "json" or a JSON pointer, as "/node/value")");
  mapping.is_base64 = section.flag("base64");
  if (section.find("done") != nullptr) mapping.done = section.text("done");
  if (mapping.done && *mapping.done != "json" && !mapping.done->starts_with('/'))
    section.complain("done", R"(done is "json" or a JSON pointer, as "/succeeded")");
  const toml::node* absent = section.find("absent");
  mapping.may_be_missing = absent != nullptr && absent->value_or(std::string()) == "missing";
  if (!mapping.may_be_missing) mapping.absent = section.numbers("absent", 200, 599);
  mapping.refused = section.numbers("refused", 200, 599);
  mapping.replies = read_replies(section.section("replies"), replies);
  return mapping;
}

// A line has no status, so only a pattern can tell that it succeeded.
Mapping read_line(Section& lines, const std::string& f, const Allowed& of_cluster, bool has_model,
                  const ReplyPatterns& replies) {
  const Allowed allowed = of_operation(f, of_cluster);
  Mapping mapping{.replies = replies};
  if (lines.find(f)->is_table()) {
    Section own = lines.section(f);
    mapping.body = own.text("send", allowed);
    mapping.replies = read_replies(own.section("replies"), replies);
  } else {
    mapping.body = lines.text(f, allowed);
  }
  if (mapping.body.empty()) lines.complain(f, fmt::format(R"({0} is the line to send, as {0} = "GET {{key}}")", f));
  const bool gives_value = has_model ? mapping.replies.done.empty() : has_result(f);
  if (gives_value && mapping.replies.value.empty())
    lines.complain(f, fmt::format(R"({} needs a pattern for its result: [client.replies] value = '^OK (\S+)')", f));
  if (!gives_value && mapping.replies.done.empty())
    lines.complain(f, fmt::format("{} needs a pattern for its success: [client.replies] done = '^OK'", f));
  return mapping;
}

std::set<std::string> operation_names(const Section& table, bool has_model) {
  std::set<std::string> functions{"delete"};
  if (has_model) std::ranges::move(table.keys(), std::inserter(functions, functions.end()));
  for (const char* setting : {"certainly-not", "headers", "newline", "reply-ends", "keep-open"})
    functions.erase(setting);
  for (const WorkloadInfo& workload : workloads()) {
    for (const std::string& f : split(workload.functions, '|')) functions.insert(f);
  }
  return functions;
}

// Whether the request of a `cas` names {revision}, which a read has to fetch first.
bool needs_revision(const Mapping& cas) {
  std::string texts = cas.path + " " + cas.body + " " + to_json(cas.json);
  for (const auto& header : cas.headers) texts += " " + header.second;
  return std::ranges::any_of(placeholders_in(texts),
                             [](const std::string& name) { return name.starts_with("revision"); });
}

std::map<std::string, Mapping> read_http_operations(Section& http, const Allowed& allowed, bool has_model,
                                                    const ReplyPatterns& replies) {
  const Texts headers = headers_at(http, with(allowed, {"process", "sequence"}));
  std::map<std::string, Mapping> operations;
  for (const std::string& f : operation_names(http, has_model)) {
    if (http.find(f) != nullptr)
      operations[f] = read_mapping(http.section(f), f, headers,
                                   has_model ? with_members(allowed, *http.find(f)) : allowed, replies);
  }
  const bool has_revision = operations.contains("read") && !operations.at("read").revision.empty();
  if (operations.contains("cas") && needs_revision(operations.at("cas")) && !has_revision)
    http.complain("cas", R"({revision} needs a read that fetches it: add revision = "/pointer" to `read`)");
  return operations;
}

}  // namespace

bool has_result(std::string_view f) {
  return f == "read" || f == "get" || f == "dequeue" || f == "acquire" || f == "keep" || f == "txn" || f == "send" ||
         f == "poll";
}

Probe read_probe(Section& section, const ProbeScope& scope) {
  Probe probe{.port = section.text("on", {}, section.text("tcp", {}, "client")),
              .run = section.words("run", scope.allowed),
              .send = section.text("send", scope.allowed),
              .client = section.text("client"),
              .says = section.text("says", scope.allowed)};
  probe.matches = reply_patterns(section, "matches");
  if (section.find("http") != nullptr) {
    probe.http = request_at(section, "http", scope.allowed);
    probe.http->headers = headers_at(section, scope.allowed);
    read_body(section, scope.allowed, *probe.http);
  }
  for (const char* key : {"headers", "body", "json"}) {
    if (section.find(key) != nullptr && !probe.http) section.complain(key, fmt::format("{} requires `http`", key));
  }
  if (!probe.client.empty()) probe.value = section.value("value", scope.allowed);
  if (probe.http.has_value() + !probe.run.empty() + !probe.send.empty() + !probe.client.empty() > 1)
    section.complain("run", "give only one of `http`, `run`, `send` and `client`");
  if (!probe.client.empty() && !(scope.has_program && is_plain_name(probe.client)))
    section.complain("client", R"(client names a request to the program of [client] run, as client = "status")");
  if (std::ranges::count(scope.ports, probe.port) == 0)
    section.complain("on", fmt::format("there is no port '{}': add it to [node] ports", escape_controls(probe.port)));
  return probe;
}

std::vector<Probe> read_steps(Section& section, std::string_view key, const ProbeScope& scope) {
  return section.steps(key, scope.allowed, [&scope](Section& table) { return read_probe(table, scope); });
}

StatusDescription read_status(Section& section, const ProbeScope& scope) {
  StatusDescription status;
  status.has_metrics = section.flag("metrics");
  if (status.has_metrics) status.leader = "1";
  if (const Value leader = section.value("leader", {}); !leader.is_null())
    status.leader = leader.is_string() ? std::string(leader.as_text()) : to_json(leader);
  if (section.find("log") != nullptr) {
    const std::vector<std::string> patterns = section.patterns("log");
    status.log = patterns.empty() ? "" : patterns.front();
    const auto names = [&](const char* group) { return status.log.find(group) != std::string::npos; };
    if (patterns.size() > 1 || (!patterns.empty() && !names("<role>") && !names("<term>") && !names("<commit>")))
      section.complain("log", R"(log is one pattern with named groups, as 'now (?<role>\w+) in term (?<term>\d+)')");
    return status;
  }
  const Probe& probe = status.probe.emplace(read_probe(section, scope));
  if (!probe.has_answer()) section.complain("run", "status needs `http`, `run`, `send`, `client` or `log`");
  const bool is_text = section.flag("text");
  if (is_text && status.has_metrics) section.complain("text", "give only one of `text` and `metrics`");
  bool has_field = false;
  for (const auto& [key, pointer] : {std::pair("role", &status.role),
                                     {"term", &status.term},
                                     {"commit", &status.commit},
                                     {"applied", &status.applied},
                                     {"digest", &status.digest},
                                     {"members", &status.members},
                                     {"snapshot", &status.snapshot},
                                     {"id", &status.id},
                                     {"voters", &status.voters},
                                     {"addresses", &status.addresses},
                                     {"hosts", &status.hosts},
                                     {"names", &status.names},
                                     {"release", &status.release},
                                     {"cluster", &status.cluster}}) {
    if (section.find(key) == nullptr) continue;
    has_field = true;
    *pointer = is_text ? read_text_field(section, key, status) : section.text(key);
    if (status.has_metrics && (pointer->empty() || pointer->starts_with('/')))
      section.complain(key, fmt::format(R"(with metrics = true, {0} is the name of a metric, as "raft_{0}")", key));
    if (!is_text && !status.has_metrics && !pointer->starts_with('/'))
      section.complain(key, fmt::format(R"({0} is a JSON pointer, as "/{0}")", key));
  }
  if (const Value voter = section.value("voter", {}); !voter.is_null())
    status.voter = voter.is_string() ? std::string(voter.as_text()) : to_json(voter);
  if (Section list = section.section("list")) {
    if (!status.list.emplace(read_probe(list, scope)).has_answer())
      section.complain("list", "list needs `http`, `run`, `send` or `client`");
    if (status.members.empty()) section.complain("list", R"(list needs `members`, as members = "/servers/*/id")");
  }
  check_member_fields(section, status);
  if (!has_field) section.complain("role", R"(status needs a field to read, as role = "/role" or term = "/term")");
  return status;
}

void read_requests(Section& section, const Allowed& allowed, bool has_model, ClientDescription& client) {
  const ReplyPatterns replies = read_replies(section.section("replies"), {});
  Section http = section.section("http");
  client.certainly_not = http.numbers("certainly-not", 300, 599);
  client.http = read_http_operations(http, allowed, has_model, replies);
  client.compares_revisions = client.http.contains("cas") && needs_revision(client.http.at("cas"));
  Section lines = section.section("lines");
  client.newline = lines.text("newline", {}, client.newline);
  client.reply_ends = reply_patterns(lines, "reply-ends");
  client.keeps_open = lines.flag("keep-open");
  for (const std::string& f : operation_names(lines, has_model)) {
    if (lines.find(f) != nullptr)
      client.lines[f] =
          read_line(lines, f, has_model ? with_members(allowed, *lines.find(f)) : allowed, has_model, replies);
  }
  if (section.find("replies") != nullptr && client.requests().empty())
    section.complain("replies", "[client.replies] needs requests under [client.http] or [client.lines]");
}

}  // namespace faultline::systems
