#include "sources.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <yaml-cpp/yaml.h>

#include <boost/regex.hpp>

#include "history/base/lower_case.hpp"
#include "history/base/parse_number.hpp"
#include "history/base/read_bytes.hpp"

namespace faultline::etcd {
namespace {

// Go writes "1h30m" for the sum of its parts.
std::optional<Duration> go_duration(const std::string& text) {
  static const boost::regex part(R"([0-9.]+(ns|us|ms|s|m|h))");
  Duration sum{};
  std::size_t length = 0;
  for (boost::sregex_iterator at(text.begin(), text.end(), part), end; at != end; ++at) {
    const auto one = parse_duration(at->str());
    if (!one) return std::nullopt;
    sum += one.value();
    length += at->str().size();
  }
  return length > 0 && length == text.size() ? std::optional(sum) : std::nullopt;
}

Value file_form_of_flag(const std::string& name, const std::string& text) {
  if (name == "auto-compaction-retention") return text;
  if (name == "cipher-suites") {
    const std::vector<std::string> suites = split(text, ',');
    return Value::list({suites.begin(), suites.end()});
  }
  if (const std::string word = lower_case(text); word == "true" || word == "false") return word == "true";
  if (const auto number = parse_number<std::int64_t>(text)) return *number;
  if (const auto duration = go_duration(text)) return duration->count();
  return text;
}

// As etcd reads it, by YAML 1.1, in which a plain `off` is false.
Value scalar_of(const YAML::Node& node) {
  if (node.Tag() != "?") return node.Scalar();
  if (bool truth = false; YAML::convert<bool>::decode(node, truth)) return truth;
  if (std::int64_t whole = 0; YAML::convert<std::int64_t>::decode(node, whole)) return whole;
  const Value number = parse_json(node.Scalar()).value_or({});
  return number.is_real() ? number : Value(node.Scalar());
}

class FileReader {
 public:
  explicit FileReader(std::string path) : path_(std::move(path)) {}

  Settings read(const YAML::Node& root) {
    if (!root.IsMap() && !root.IsNull())
      throw YAML::ParserException(root.Mark(), "expected settings such as `election-timeout: 1000`");
    for (const auto& entry : root) {
      // etcd matches keys without regard to their case.
      const std::string name = lower_case(entry.first.as<std::string>());
      const bool is_section = name == "client-transport-security" || name == "peer-transport-security";
      if (!is_section || !entry.second.IsMap()) {
        add(name, entry.first, entry.second);
        if (settings_.contains(name)) check_top_level(name, entry.first.Mark());
        continue;
      }
      const std::string prefix = name.starts_with("peer-") ? "peer-" : "";
      for (const auto& inner : entry.second)
        add(prefix + lower_case(inner.first.as<std::string>()), inner.first, inner.second);
    }
    return settings_;
  }

  [[nodiscard]] std::string place_of(const YAML::Mark& mark) const {
    return fmt::format("{}:{}", escape_controls(path_), std::max(mark.line, 0) + 1);
  }

 private:
  // Two flags' forms are not those of the file. etcd would ignore the first, and fail on the second.
  void check_top_level(const std::string& name, const YAML::Mark& mark) const {
    static const boost::regex of_section("(cert|key|ca)-file$|auto-tls$|client-cert-auth$");
    if (boost::regex_search(name, of_section))
      throw YAML::ParserException(
          mark, name + " has no effect outside client-transport-security and peer-transport-security");
    const Setting& setting = settings_.at(name);
    if (const Value as_flag = file_form_of_flag(name, setting.text); as_flag.is_integer() && go_duration(setting.text))
      throw YAML::ParserException(
          mark,
          fmt::format("{} takes no unit in a file; {} is {} nanoseconds, and Raft's two timeouts are in milliseconds",
                      name, setting.text, as_flag.as_integer()));
  }

  void add(const std::string& name, const YAML::Node& key, const YAML::Node& node) {
    const Value value = value_of(node);
    if (value.is_null() || value == Value("")) return;
    settings_[name] = {node.IsScalar() ? node.Scalar() : to_json(value), value, place_of(key.Mark())};
  }

  Value value_of(const YAML::Node& node, int depth = 0) {
    // Aliases can make a small file expand without bound.
    constexpr int deepest = 16, most_nodes = 100'000;
    if (depth > deepest || ++nodes_ > most_nodes) throw YAML::ParserException(node.Mark(), "it holds too much data");
    if (node.IsScalar()) return scalar_of(node);
    std::vector<Value> items;
    std::vector<std::pair<Value, Value>> entries;
    for (const auto& entry : node) {
      if (node.IsSequence()) items.push_back(value_of(entry, depth + 1));
      if (node.IsMap()) entries.emplace_back(entry.first.as<std::string>(), value_of(entry.second, depth + 1));
    }
    if (!entries.empty()) return Value::map(std::move(entries));
    return items.empty() ? Value() : Value::list(std::move(items));
  }

  const std::string path_;
  Settings settings_;
  int nodes_ = 0;
};

}  // namespace

Result<Settings> settings_in_flags(std::span<const std::string> flags) {
  Settings settings;
  for (std::size_t at = 0; at < flags.size(); ++at) {
    const std::string& flag = flags[at];
    const std::size_t start = flag.find_first_not_of('-'), equals = std::min(flag.find('='), flag.size());
    if (start == 0 || start >= equals)
      return Error::bad_input(fmt::format("--server-flags: '{}' is no flag", escape_controls(flag)),
                              "write --NAME=VALUE");
    const std::string name = flag.substr(start, equals - start);
    std::string text = equals < flag.size() ? flag.substr(equals + 1) : "true";
    if (equals == flag.size() && at + 1 < flags.size() && !flags[at + 1].starts_with('-')) text = flags[++at];
    settings[name] = {text, file_form_of_flag(name, text)};
  }
  return settings;
}

Result<Settings> settings_in_file(const std::string& path) {
  const auto text = read_bytes(path);
  if (!text)
    return Error::bad_input(fmt::format("etcd.config-file {}: {}", escape_controls(path), text.error().message()),
                            "name a readable YAML file");
  FileReader reader(path);
  try {
    return reader.read(YAML::Load(*text));
  } catch (const YAML::Exception& error) {
    return Error::bad_input(fmt::format("{}: error: {}", reader.place_of(error.mark), escape_controls(error.msg)),
                            "correct it, or name the YAML file that etcd gets with --config-file");
  }
}

}  // namespace faultline::etcd
