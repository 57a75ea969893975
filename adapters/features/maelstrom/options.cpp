#include "options.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cmath>

#include "history/base/phrases.hpp"

namespace faultline::maelstrom {
namespace {

template <class Number>
bool read_number(const std::string& text, Number least, Number most, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc{} && end == text.data() + text.size() && number >= least && number <= most;
}

// The key of [messages] that the option stands for; empty if there is none.
std::string message_key(const std::string& name) {
  if (name == "leader") return "append";
  if (name == "candidate") return "vote";
  return std::ranges::count(wire::name_keys, name) > 0 ? name : "";
}

struct OptionRow {
  std::string_view name, expected;
  bool (*read)(const std::string& text, Options& options);
};

constexpr OptionRow option_rows[] = {
    {"latency", "a duration of at most a minute, such as 100ms",
     [](const std::string& text, Options& options) {
       const auto mean = parse_duration(text);
       if (mean) options.latency.mean = mean.value();
       return mean && mean.value() >= Duration() && mean.value() <= std::chrono::minutes(1);
     }},
    {"latency-dist", "constant, uniform or exponential",
     [](const std::string& text, Options& options) {
       const auto words = split("constant uniform exponential", ' ');
       const auto word = std::ranges::find(words, text);
       options.latency.distribution = static_cast<Latency::Distribution>(word - words.begin());
       return word != words.end();
     }},
    {"topology", "grid, line, total, tree, tree2, tree3 or tree4",
     [](const std::string& text, Options& options) {
       options.topology = text == "tree" ? "tree2" : text;
       return std::ranges::count(split("grid line total tree2 tree3 tree4", ' '), options.topology) > 0;
     }},
    {"availability", "total, or a number from 0 to 1",
     [](const std::string& text, Options& options) {
       return read_number(text == "total" ? "1" : text, 0.0, 1.0, options.availability.emplace());
     }},
    {"max-txn-length", "a number from 1 to 1000",
     [](const std::string& text, Options& options) {
       return read_number<std::int64_t>(text, 1, 1000, options.limits.transaction_length);
     }},
    {"max-writes-per-key", "a number from 1 to 100000000",
     [](const std::string& text, Options& options) {
       return read_number<std::int64_t>(text, 1, 100'000'000, options.limits.writes_per_key.emplace());
     }},
    {"first-node", "0 or 1",
     [](const std::string& text, Options& options) {
       return read_number<std::int64_t>(text, 0, 1, options.first_node);
     }},
};

// REQUIRES: low < high < count.
bool are_neighbours(const std::string& topology, std::size_t low, std::size_t high, std::size_t count) {
  if (topology == "total") return true;
  if (topology == "line") return high == low + 1;
  if (topology.starts_with("tree")) return (high - 1) / static_cast<std::size_t>(topology.back() - '0') == low;
  const auto side = static_cast<std::size_t>(std::ceil(std::sqrt(static_cast<double>(count))));
  return high == low + side || (high == low + 1 && high % side != 0);
}

}  // namespace

Nodes Options::node_names(std::size_t count) const {
  Nodes names;
  while (names.size() < count) names.push_back(fmt::format("n{}", first_node + std::ssize(names)));
  return names;
}

Value Options::neighbours(const Nodes& nodes) const {
  std::vector<Value::Entry> by_node;
  for (std::size_t a = 0; a < nodes.size(); ++a) {
    std::vector<Value> near;
    for (std::size_t b = 0; b < nodes.size(); ++b) {
      if (a != b && are_neighbours(topology, std::min(a, b), std::max(a, b), nodes.size())) near.emplace_back(nodes[b]);
    }
    by_node.emplace_back(nodes[a], Value::list(std::move(near)));
  }
  return Value::map(std::move(by_node));
}

Result<Options> read_options(const std::vector<std::string>& pairs) {
  Options options;
  for (const std::string& pair : pairs) {
    const std::string name = pair.substr(0, pair.find('=')), text = pair.substr(std::min(name.size() + 1, pair.size()));
    if (const std::string key = message_key(name); !key.empty()) {
      if (text.empty()) return Error::bad_input(name + " cannot be ''", "give the name of a field or a type");
      options.message_names[key] = split(text, '+');
      continue;
    }
    const OptionRow* row = std::ranges::find(option_rows, name, &OptionRow::name);
    if (row == std::end(option_rows)) {
      std::vector<std::string> known;
      for (const OptionRow& other : option_rows) known.emplace_back(other.name);
      known.insert(known.end(), wire::name_keys.begin(), wire::name_keys.end());
      return Error::bad_input("unknown key maelstrom." + escape_controls(name), "there are: " + join(known, ", "));
    }
    if (!row->read(text, options))
      return Error::bad_input(fmt::format("{} cannot be '{}'", name, escape_controls(text)),
                              fmt::format("give {}", row->expected));
  }
  return options;
}

}  // namespace faultline::maelstrom
