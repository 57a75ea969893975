#include "parameters.hpp"

#include <charconv>

#include "history/base/parse_number.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

std::string_view string_in(const Value& value) { return value.is_string() ? value.as_text() : std::string_view(); }

// "64KiB": a whole number and its unit.
std::optional<std::uint64_t> bytes_in(std::string_view text) {
  constexpr std::pair<std::string_view, std::uint64_t> units[] = {
      {"B", 1},         {"KB", 1000},     {"MB", 1000'000}, {"GB", 1000'000'000},
      {"KiB", 1 << 10}, {"MiB", 1 << 20}, {"GiB", 1 << 30}};
  std::uint64_t n = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), n);
  if (error != std::errc{} || n > (std::uint64_t{1} << 30)) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  for (const auto& [unit, size] : units) {
    if (unit == text) return n * size;
  }
  return std::nullopt;
}

std::optional<Duration> duration_in(std::string_view text) {
  if (text.empty() || text.starts_with('-')) return std::nullopt;
  const auto parsed = parse_duration(text);
  return parsed ? std::optional(parsed.value()) : std::nullopt;
}

Result<std::vector<action::Link>> links_in(const Value& value, const std::vector<NodeName>& nodes) {
  std::vector<action::Link> links;
  if (value.is_null()) return links;
  const auto misshapen = [&] {
    return Error::bad_input("'links' is not a list of pairs of nodes: " + found(value),
                            R"(e.g. [["n1","n2"],["c0","n1"]]: from n1 to n2, from client c0 to n1)");
  };
  if (!value.is_list() || value.as_list().empty()) return misshapen();
  for (const Value& link : value.as_list()) {
    if (!link.is_pair()) return misshapen();
    const auto ends = node_list(link, "a link");
    if (!ends) return ends.error();
    for (const NodeName& end : ends.value()) {
      if (action::worker_of(end)) continue;
      if (auto known = known_node(end, nodes); !known) return known.error();
    }
    links.emplace_back(ends.value()[0], ends.value()[1]);
  }
  return links;
}

Result<std::vector<action::SwizzleClog::Turn>> clogs_in(const Value& value, const std::vector<NodeName>& nodes) {
  static constexpr std::array<std::string_view, 4> fields{"node", "from", "to", "links"};
  std::vector<action::SwizzleClog::Turn> turns;
  if (value.is_null()) return turns;
  if (!value.is_list()) return Error::bad_input("'clogs' is not a list: " + found(value));
  for (const Value& clog : value.as_list()) {
    if (auto known = only_fields(clog, "a clog", fields); !known) return known.error();
    const Value& node = clog.get("node");
    if (!node.is_string()) return Error::bad_input("a clog needs its node: " + found(clog));
    if (auto known = known_node(node.as_text(), nodes); !known) return known.error();
    const auto from = duration_in(string_in(clog.get("from"))), to = duration_in(string_in(clog.get("to")));
    if (!from || !to) {
      return Error::bad_input("a clog needs 'from' and 'to': " + found(clog),
                              R"(e.g. {"node":"n1","from":"0.3s","to":"2.1s"})");
    }
    auto links = links_in(clog.get("links"), nodes);
    if (!links) return links.error();
    turns.push_back({NodeName(node.as_text()), *from, *to, std::move(links).value()});
  }
  return turns;
}

Result<std::vector<std::pair<NodeName, std::size_t>>> clients_in(const Value& value,
                                                                 const std::vector<NodeName>& nodes) {
  std::vector<std::pair<NodeName, std::size_t>> cuts;
  if (value.is_null() || (value.is_integer() && value.as_integer() >= 1)) return cuts;
  if (!value.is_map()) {
    return Error::bad_input("'clients' is neither a map nor a number: " + found(value),
                            R"(e.g. {"n1":["c0"]}: c0 is cut off from n1)");
  }
  for (const auto& [node, list] : value.as_map()) {
    if (!node.is_string()) return Error::bad_input("'clients' has a key that is not a node: " + found(node));
    if (auto known = known_node(node.as_text(), nodes); !known) return known.error();
    const auto names = node_list(list, "clients of " + in_quotes(node.as_text()));
    if (!names) return names.error();
    for (const std::string_view name : names.value()) {
      const auto worker = action::worker_of(name);
      if (!worker)
        return Error::bad_input("unknown client " + in_quotes(name), "clients are named c0, c1, … by their workers");
      cuts.emplace_back(node.as_text(), *worker);
    }
  }
  return cuts;
}

}  // namespace

std::optional<std::size_t> action::worker_of(std::string_view client) {
  if (!client.starts_with('c')) return std::nullopt;
  return parse_number<std::size_t>(client.substr(1));
}

const Value& Parameters::ask(std::string_view name) {
  asked_.push_back(name);
  return fault_.parameters.get(name);
}

template <class T>
std::optional<T> Parameters::expect(std::string_view name, std::optional<T> read, std::string_view needed,
                                    std::string_view example) {
  if (!read && has(name)) {
    refuse(Error::bad_input(
        fmt::format("{} of {} is not a {}: {}", name, fault_.kind, needed, found(fault_.parameters.get(name))),
        fmt::format("e.g. {}", example)));
  }
  return read;
}

template <class T>
T Parameters::take(Result<T> read) {
  if (read) return std::move(read).value();
  refuse(read.error());
  return {};
}

void Parameters::allow(std::initializer_list<std::string_view> names) { asked_.insert(asked_.end(), names); }

void Parameters::need(std::string_view name, std::string_view who, Words known) {
  if (has(name)) return;
  refuse(Error::bad_input(fmt::format("{} needs '{}'", who.empty() ? fault_.kind : who, name),
                          known.empty() ? "" : "known: " + joined(known)));
}

void Parameters::refuse(Error error) {
  if (!error_) error_ = std::move(error);
}

std::optional<std::size_t> Parameters::word(std::string_view name, Words known) {
  const std::string_view text = string_in(ask(name));
  if (text.empty()) return expect<std::size_t>(name, std::nullopt, "word", joined(known));
  const auto at = std::find(known.begin(), known.end(), text);
  if (at != known.end()) return at - known.begin();
  refuse(unknown_word(fmt::format("{} of {}", name, fault_.kind), text, known));
  return std::nullopt;
}

std::optional<Duration> Parameters::duration(std::string_view name) {
  return expect(name, duration_in(string_in(ask(name))), "duration with a unit", "\"50ms\"");
}

std::optional<Duration> Parameters::skew(std::string_view name) {
  const std::string_view text = string_in(ask(name));
  const bool negative = text.starts_with('-');
  const auto amount = expect(name, duration_in(text.substr(negative ? 1 : 0)), "duration with a unit", "\"-2s\"");
  return amount && negative ? -*amount : amount;
}

std::optional<double> Parameters::number(std::string_view name, const Range& range) {
  const Value& value = ask(name);
  std::optional<double> read;
  if (value.is_real()) read = value.as_real();
  if (value.is_integer()) read = static_cast<double>(value.as_integer());
  const bool fits = read && *read >= range.least && *read <= range.most;
  return expect(name, fits ? read : std::nullopt, range.words, range.example);
}

std::optional<std::uint64_t> Parameters::count(std::string_view name) {
  const Value& value = ask(name);
  if (value.is_integer() && value.as_integer() >= 1) return value.as_integer();
  return expect<std::uint64_t>(name, std::nullopt, "whole number from 1", "3");
}

std::optional<std::uint64_t> Parameters::size(std::string_view name) {
  return expect(name, bytes_in(string_in(ask(name))), "size with a unit, at most 1GiB", "\"64KiB\"");
}

std::optional<std::uint64_t> Parameters::throughput(std::string_view name) {
  const std::string_view text = string_in(ask(name));
  const auto bytes = text.ends_with("/s") ? bytes_in(text.substr(0, text.size() - 2)) : std::nullopt;
  return expect(name, bytes, "rate with a unit", "\"1MB/s\"");
}

bool Parameters::flag(std::string_view name) {
  const Value& value = ask(name);
  if (value != Value(true) && value != Value(false)) expect<bool>(name, std::nullopt, "true or false", "true");
  return value == Value(true);
}

std::string Parameters::identifier(std::string_view name) {
  const std::string_view text = string_in(ask(name));
  if (!text.empty() && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_-") == std::string_view::npos)
    return std::string(text);
  expect<bool>(name, std::nullopt, "lowercase word", "\"compact\"");
  return {};
}

NodeName Parameters::node(std::string_view name) {
  const Value& value = ask(name);
  const bool is_node = value.is_string() && (nodes_.empty() || std::ranges::count(nodes_, value.as_text()) > 0);
  return expect(name, is_node ? std::optional(NodeName(value.as_text())) : std::nullopt, "node", "n1").value_or("");
}

std::string Parameters::file() {
  const std::string_view glob = string_in(ask("file"));
  if (glob.empty()) expect<bool>("file", std::nullopt, "pattern of files", "\"wal/*\"");
  return std::string(glob);
}

std::vector<action::Link> Parameters::links() { return take(links_in(ask("links"), nodes_)); }
std::vector<action::SwizzleClog::Turn> Parameters::clogs() { return take(clogs_in(ask("clogs"), nodes_)); }
std::vector<std::pair<NodeName, std::size_t>> Parameters::clients() { return take(clients_in(ask("clients"), nodes_)); }

Result<void> Parameters::outcome() const {
  if (!fault_.parameters.is_null()) {
    if (auto known = only_fields(fault_.parameters, "parameters of " + fault_.kind, asked_); !known) return known;
  }
  return error_ ? Result<void>(*error_) : Result<void>();
}

}  // namespace faultline
