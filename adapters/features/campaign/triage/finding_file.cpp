#include "finding_file.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "adapters/platform/toml_text.hpp"
#include "history/base/phrases.hpp"
#include "reports/stored/fields.hpp"

namespace faultline::triage {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t most_rounds = 1000;

// The library would spread each fault over several tables. A scalar of JSON is one of TOML too.
std::string inline_toml(const Value& value) {
  std::vector<std::string> parts;
  if (value.is_list()) {
    std::ranges::transform(value.as_list(), std::back_inserter(parts), inline_toml);
    return "[" + join(parts, ", ") + "]";
  }
  if (!value.is_map()) return to_json(value);
  for (const auto& [key, item] : value.as_map()) {
    const std::string name(key.as_text());
    const bool is_bare =
        !name.empty() && name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    if (!item.is_null()) parts.push_back((is_bare ? name : to_json(key)) + " = " + inline_toml(item));
  }
  return "{ " + join(parts, ", ") + " }";
}

toml::table finding_table(const Reproducer& reproducer) {
  toml::table table{{"replays", static_cast<std::int64_t>(reproducer.rate.replays)},
                    {"recurred", static_cast<std::int64_t>(reproducer.rate.recurred)}};
  if (reproducer.rate.pending > 0) table.insert("pending", static_cast<std::int64_t>(reproducer.rate.pending));
  if (const Recurrence& rate = reproducer.rate_on_images; rate.replays > 0) {
    table.insert("image-replays", static_cast<std::int64_t>(rate.replays));
    table.insert("image-recurred", static_cast<std::int64_t>(rate.recurred));
  }
  Finding finding = reproducer.findings.front();
  stored_fields::FieldWriter identity;
  list_identity(identity, finding);
  const Value fields = identity.object();
  for (const auto& [name, text] : fields.as_map()) table.insert(name.as_text(), text.as_text());
  toml::array others;
  for (const Finding& other : reproducer.companions) {
    if (!other.cause.empty()) others.push_back(other.cause);
  }
  if (!others.empty()) table.insert("tolerates", std::move(others));
  toml::array steps, unneeded;
  toml::table needed;
  for (const std::string& step : reproducer.steps) steps.push_back(step);
  for (const std::string& part : reproducer.dependence.unneeded) unneeded.push_back(part);
  for (const auto& [part, tries] : reproducer.dependence.needed) needed.insert(part, static_cast<std::int64_t>(tries));
  if (!steps.empty()) table.insert("steps", std::move(steps));
  if (!unneeded.empty()) table.insert("unneeded", std::move(unneeded));
  toml::array may_refuse;
  for (const std::string& action : reproducer.may_refuse) may_refuse.push_back(action);
  if (!may_refuse.empty()) table.insert("may-refuse", std::move(may_refuse));
  if (!reproducer.struck_call.empty()) table.insert("struck-call", reproducer.struck_call);
  if (!needed.empty()) table.insert("needed", std::move(needed));
  return table;
}

toml::table run_table(const Reproducer& reproducer, const fs::path& directory, const fs::path& root) {
  cli::Request run = reproducer.request();
  for (cli::Option* file : {&run.system, &run.compose}) {
    if (!file->is_given()) continue;
    std::error_code ignored;
    const fs::path whole = fs::weakly_canonical(fs::absolute(file->text()), ignored);
    const bool moves_along = !fs::relative(whole, root, ignored).string().starts_with("..");
    file->set(moves_along ? fs::relative(whole, directory, ignored) : whole);
  }
  for (const cli::OptionSpec& row : run.verb->options) {
    if (!run[row.name].is_asked_for()) run[row.name].unset();
  }
  run = run.including({run.out.cleared(), run.threads.cleared(), run.memory_limit.cleared(), run.landmarks.cleared(),
                       run.require_faults.cleared()});
  return parse_toml(run.to_toml(/*with_defaults=*/false));
}

class FindingFileReader {
 public:
  FindingFileReader(fs::path file, toml::table table) : file_(std::move(file)), table_(std::move(table)) {}

  Result<Reproducer> read() {
    if (!table_["finding"].is_table() || (table_["version"] != 1 && table_["version"] != 2))
      return Error::bad_input(file_.string() + ": this is not a saved finding of format version 1 or 2",
                              "`faultline replay BUNDLE --save DIR` writes one");
    auto request = read_stored_request(file_, "run");
    if (!request) return request.error();
    const toml::table& finding = *table_["finding"].as_table();
    const bool has_episodes = table_["version"] == 2;
    if (has_episodes) {
      allow_keys(table_, {"version", "rounds", "episodes", "election-time", "finding", "run"});
    } else {
      allow_keys(table_, {"version", "rounds", "faults", "finding", "run"});
    }
    allow_keys(finding, {"cause", "class", "signature", "replays", "recurred", "pending", "tolerates", "steps",
                         "needed", "unneeded", "image-replays", "image-recurred", "may-refuse", "struck-call"});

    Reproducer reproducer{.run = std::move(request).value(), .episode = has_episodes ? episodes() : faults()};
    reproducer.episode.seed = reproducer.run.seed();
    reproducer.rounds = std::max<std::size_t>(1, count(table_, "rounds", most_rounds));
    reproducer.rate.replays = count(finding, "replays", most_replays);
    reproducer.rate.recurred = count(finding, "recurred", reproducer.rate.replays);
    reproducer.rate.pending = count(finding, "pending", most_replays);
    reproducer.rate_on_images.replays = count(finding, "image-replays", most_replays);
    reproducer.rate_on_images.recurred = count(finding, "image-recurred", reproducer.rate_on_images.replays);
    const TextFields identity{*this, finding};
    list_identity(identity, reproducer.findings.emplace_back());
    if (finding_name(reproducer.findings.front()).empty()) complain(finding, "[finding] needs a cause");
    for (const toml::node& cause : list(finding, "tolerates")) reproducer.companions.push_back({.cause = text(&cause)});
    for (const toml::node& step : list(finding, "steps")) reproducer.steps.insert(text(&step));
    for (const toml::node& action : list(finding, "may-refuse")) reproducer.may_refuse.insert(text(&action));
    reproducer.struck_call = text(finding.get("struck-call"));
    reproducer.dependence = dependence(finding);
    if (!problems_.empty()) return Error::bad_input(join(problems_, "\n"));
    return reproducer;
  }

 private:
  struct TextFields {
    FindingFileReader& reader;
    const toml::table& table;
    void operator()(std::string_view key, std::string& field) const { field = reader.text(table.get(key)); }
    void if_set(std::string_view key, std::string& field) const { (*this)(key, field); }
  };

  void complain(const toml::node& node, const std::string& problem) {
    problems_.push_back(fmt::format("{}:{}: error: {}", file_.string(), node.source().begin.line, problem));
  }

  void allow_keys(const toml::table& table, const std::vector<std::string>& known) {
    for (const auto& [key, node] : table) {
      if (std::ranges::count(known, key.str()) == 0)
        complain(node, fmt::format("unknown key '{}'; the keys are {}", escape_controls(key.str()), join(known, ", ")));
    }
  }

  std::string text(const toml::node* node) {
    if (node == nullptr) return {};
    if (!node->is_string()) complain(*node, "expected a string");
    return node->value_or("");
  }

  std::size_t count(const toml::table& table, std::string_view key, std::size_t most) {
    const toml::node* node = table.get(key);
    if (node == nullptr) return 0;
    const std::int64_t number = node->value_exact<std::int64_t>().value_or(-1);
    if (number >= 0 && std::cmp_less_equal(number, most)) return static_cast<std::size_t>(number);
    complain(*node, fmt::format("{}: expected a whole number from 0 to {}", key, most));
    return 0;
  }

  const toml::array& list(const toml::table& table, std::string_view key) {
    static const toml::array nothing;
    const toml::node* node = table.get(key);
    if (node != nullptr && node->is_array()) return *node->as_array();
    if (node != nullptr) complain(*node, fmt::format("{}: expected a list", key));
    return nothing;
  }

  Dependence dependence(const toml::table& finding) {
    Dependence read;
    for (const toml::node& part : list(finding, "unneeded")) read.unneeded.push_back(text(&part));
    if (const toml::table* needed = finding["needed"].as_table()) {
      for (const auto& [part, tries] : *needed)
        read.needed[std::string(part.str())] = count(*needed, part.str(), most_replays);
    } else if (finding.contains("needed")) {
      complain(finding, "needed: expected a table");
    }
    return read;
  }

  Schedule episodes() {
    const toml::array& listed = list(table_, "episodes");
    if (listed.empty()) complain(table_, "episodes is missing or empty");
    std::vector<Value> texts;
    for (const toml::node& episode : listed) texts.emplace_back(text(&episode));
    const Value unit = table_.contains("election-time") ? Value(text(table_.get("election-time"))) : Value();
    auto schedule = schedule_from_value(
        Value::map({{"version", 2}, {"episodes", Value::list(std::move(texts))}, {"election_time", unit}}), {});
    if (schedule) return std::move(schedule).value();
    complain(listed, schedule.error().to_string());
    return {};
  }

  Schedule faults() {
    if (!table_.contains("faults")) complain(table_, "faults is missing; write `faults = []` for none");
    const toml::array& listed = list(table_, "faults");
    std::ostringstream json;
    json << R"({"version":1,"seed":0,"decisions":)" << toml::json_formatter(listed) << "}";
    const auto value = parse_json(json.str());
    auto schedule = value ? schedule_from_value(value.value(), {}) : value.error();
    if (schedule) return std::move(schedule).value();
    complain(listed, "faults: " + schedule.error().to_string());
    return {};
  }

  const fs::path file_;
  const toml::table table_;
  std::vector<std::string> problems_;
};

}  // namespace

Result<Reproducer> read_finding_file(const fs::path& file) try {
  const auto text = read_file(file);
  if (!text) return text.error();
  return FindingFileReader(file, parse_toml(text.value(), file.string())).read();
} catch (const toml::parse_error& error) {
  return Error::bad_input(
      fmt::format("{}:{}: error: {}", file.string(), error.source().begin.line, without_escapes(error.description())));
}

Result<void> write_finding_file(const fs::path& file, const Reproducer& reproducer, const fs::path& root) {
  FL_ASSERT(reproducer.findings.size() == 1);
  std::string text = "# A finding of Faultline. `faultline replay` with this file fails if it recurs.\n";
  const Value schedule = to_value(reproducer.episode);
  const bool has_episodes = !reproducer.episode.episodes.empty();
  text += fmt::format("# Faults: {}.\nversion = {}\nrounds = {}\n", harmless_line(reproducer.faults_text()),
                      has_episodes ? 2 : 1, reproducer.rounds);
  text +=
      has_episodes ? "election-time = " + to_json(schedule.get("election_time")) + "\nepisodes = [\n" : "faults = [\n";
  for (const Value& item : schedule.get(has_episodes ? "episodes" : "decisions").as_list())
    text += "  " + inline_toml(item) + ",\n";
  const fs::path directory = fs::absolute(file).parent_path();
  const toml::table tables{{"finding", finding_table(reproducer)},
                           {"run", run_table(reproducer, directory, root.empty() ? directory : root)}};
  return write_file(file, text + "]\n\n" + toml_text(tables));
}

bool has_finding_table(const fs::path& file) { return read_file(file).value_or("").contains("[finding]"); }

std::vector<fs::path> finding_files_in(const fs::path& directory) {
  std::vector<fs::path> files;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const fs::path& path = at->path();
    if (path.filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else if (path.extension() == ".toml" && (at.depth() == 0 || has_finding_table(path))) {
      files.push_back(path);
    }
  }
  std::ranges::sort(files);
  return files;
}

}  // namespace faultline::triage
