// Reads a command line, a configuration file and the keys of --set into a Request.
#include <faultline/formats.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/text.hpp>
#include <faultline/workload.hpp>

#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <utility>

#include "adapters/platform/outputs.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/toml_text.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "command_line.hpp"
#include "history/base/read_bytes.hpp"
#include "history/base/sha256.hpp"
#include "password.hpp"
#include "request.hpp"
#include "secret_options.hpp"
#include "server_flags.hpp"
#include "shipped.hpp"
#include "suggestions.hpp"

namespace faultline::cli {

namespace {

// Earlier versions stored options that had no effect on their run, and which are now refused.
void drop_idle_options(Request& stored) {
  if (stored.workload.is_given() && !are_held(find_workload(stored.workload()).value().objects)) stored.ttl.unset();
  const std::string target = stored.is_described() ? "" : stored.target();
  if (target != "raft") stored.max_clock_drift.unset();
  if (target != "raft" && target != "etcd")
    stored = stored.including({stored.protocol.cleared(), stored.skip_hashkv.cleared()});
  if (!stored.schedule.is_given() && !std::ranges::contains(stored.nemesis(), "upgrade"))
    stored = stored.including({stored.upgrade_to.cleared(), stored.rollback.cleared()});
}

// Earlier versions accepted `dwell`, to no effect, and version 0.8 had the mechanism netem.
void upgrade_options_of_run(toml::table& options) {
  if (!options["nemesis"].is_table()) return;
  for (auto&& [package, node] : *options["nemesis"].as_table()) {
    toml::table* parameters = node.as_table();
    if (parameters == nullptr) continue;
    parameters->erase("dwell");
    if ((*parameters)["mechanism"] == "netem") parameters->erase("mechanism");
  }
}

// The verdict of a run has the hash of its run.toml.
bool differs_from_verdict(const std::filesystem::path& file) {
  const std::string hash = hexadecimal(sha256(read_bytes(file).value_or("")));
  const Value artefacts = runner::StoredRun(file.parent_path()).verdict().get("artefacts");
  return artefacts.is_list() && std::ranges::any_of(artefacts.as_list(), [&](const Value& artefact) {
           return artefact.get("file") == Value("run.toml") && artefact.get("sha256") != Value(hash);
         });
}

std::string suggestion(std::string_view word, const std::vector<std::string_view>& known) {
  const std::string_view near = meant_option(word, known);
  return near.empty() ? "" : fmt::format("; did you mean '{}'?", near);
}

std::vector<std::string_view> option_names(const VerbSpec& verb) {
  std::vector<std::string_view> names;
  for (const OptionSpec& option : verb.options) names.push_back(option.name);
  for (const OptionSpec& option : common_options()) names.push_back(option.name);
  return names;
}

// A TOML scalar or array of strings as the text a flag would carry; nullopt with the reason in `problem` if it cannot
// be one.
std::optional<std::string> text_of(const OptionSpec& option, const toml::node& node, std::string& problem) {
  if (const auto* text = node.as_string()) return **text;
  if (const auto* boolean = node.as_boolean(); boolean && option.kind == OptionKind::flag)
    return **boolean ? "true" : "false";
  if (const auto* integer = node.as_integer()) {
    if (option.kind == OptionKind::number || option.kind == OptionKind::value || option.kind == OptionKind::flag)
      return std::to_string(**integer);
    problem = fmt::format("{} = {}: {}", option.name, **integer,
                          why_not(option, std::to_string(**integer)).value_or("needs text"));
    return std::nullopt;
  }
  if (const auto* real = node.as_floating_point();
      real && (option.kind == OptionKind::value || option.kind == OptionKind::share))
    return fmt::format("{}", **real);
  if (const auto* array = node.as_array(); array && option.kind == OptionKind::list) {
    std::vector<std::string> items;
    for (const toml::node& item : *array) {
      const auto* text = item.as_string();
      if (!text) {
        problem = fmt::format("{}: expected an array of strings", option.name);
        return std::nullopt;
      }
      if ((**text).empty() || (**text).find(',') != std::string::npos) {
        problem = fmt::format("{}: an item must not be empty or contain a comma", option.name);
        return std::nullopt;
      }
      items.push_back(**text);
    }
    return join(items, ",");
  }
  problem = fmt::format("{}: a {} cannot be read from this type", option.name,
                        option.placeholder.empty() ? "true or false" : option.placeholder);
  return std::nullopt;
}

std::string place_of(const std::string& path, const toml::source_position& position) {
  return fmt::format("{}:{}:{}", path, position.line, position.column);
}

// The words after `--` become --command. Having typed it is consent.
std::vector<std::string> with_command(std::vector<std::string> words) {
  const auto dashes = std::ranges::find(words, "--");
  if (dashes == words.end()) return words;
  std::vector<std::string> command;
  std::transform(dashes + 1, words.end(), std::back_inserter(command), shell_word);
  words.erase(dashes, words.end());
  words.insert(words.begin(), {"--yes", "--command", join(command, " ")});
  return words;
}

// `-- 'a && b'` would look for a program of that name.
bool has_script_as_program(const std::vector<std::string>& words) {
  const auto dashes = std::ranges::find(words, "--");
  if (words.end() - dashes != 2 || words.back().find_first_of(" ;&|") == std::string::npos) return false;
  std::error_code ignored;
  return !std::filesystem::exists(words.back(), ignored);
}

std::string with_advice(const std::string& error, const std::string& advice) {
  return advice.empty() ? error : error + "; " + advice;
}

// The first argument that the verb cannot take, or null. That of `run` must be a configuration file.
const CommandLine::Argument* stray_argument(const VerbSpec& verb, const CommandLine& line) {
  if (verb.name == "run" && !line.arguments.empty()) {
    std::error_code ignored;
    const std::string& path = line.arguments.front().word;
    if (!std::filesystem::exists(path, ignored) || std::filesystem::is_directory(path, ignored))
      return &line.arguments.front();
  }
  return line.arguments.size() > verb.arguments_max ? &line.arguments[verb.arguments_max] : nullptr;
}

// Empty if the word belongs to a wrong value before it, which has its own error.
std::string stray_argument_error(const VerbSpec& verb, const CommandLine& line, const CommandLine::Argument& stray) {
  const OptionSpec* previous = stray.previous;
  const auto typed = previous == nullptr ? line.options.end() : line.options.find(previous->name);
  if (typed != line.options.end() && why_not(*previous, typed->second)) return {};
  const std::string word = escape_controls(stray.word);
  std::string advice = advice_for_argument(verb, stray.word, previous);
  if (advice.empty() && verb.name == "run" && &stray == &line.arguments.front()) {
    const bool may_be_command = line.options.contains("endpoints") && !word.ends_with(".toml");
    return with_advice(word + ": error: no such configuration file",
                       may_be_command ? "to test while a command runs, put it last, after --" : "");
  }
  if (advice.empty())
    advice = verb.arguments.empty() ? "it takes only options" : fmt::format("it takes one {}", verb.arguments);
  return fmt::format("faultline {}: error: unexpected argument '{}'; {}", verb.name, word, advice);
}

// The error for the value of a flag, or nothing if it is valid.
std::optional<std::string> flag_error(const VerbSpec& verb, std::string_view name, const std::string& text) {
  const OptionSpec& option = *find_option(verb, name);
  const auto why = why_not(option, text);
  if (!why) return std::nullopt;
  const std::string typed = text.empty() ? "''" : escape_controls(text);
  const std::string advice = advice_for_value(verb, option, text);
  // With advice, the list of all values would only distract.
  const bool replaces_list = !advice.empty() && !option.choices.empty();
  return fmt::format("--{} {}: error: {}", name, typed, with_advice(replaces_list ? "unknown value" : *why, advice));
}

// `--endpoints` without a value takes those of etcdctl. They are never taken unasked: who types `faultline run` means a cluster of its own.
std::vector<std::string> with_endpoints(std::vector<std::string> words) {
  const char* const known = std::getenv("ETCDCTL_ENDPOINTS");
  for (std::size_t i = 0; i < words.size() && known != nullptr && *known != '\0'; ++i) {
    const bool is_alone = words[i] == "--endpoints" && (i + 1 == words.size() || words[i + 1].starts_with("--"));
    if (is_alone) words[i] += fmt::format("={}", known);
  }
  return words;
}

// Of a question that the package leaves to chance: what is wrong with the answer, empty if nothing. None: it asks no such question.
std::optional<std::string> answer_problem(std::string_view package, std::string_view name, const std::string& text) {
  const auto known = find_package(package);
  if (!known) return std::nullopt;
  for (const Question& question : known.value()->questions) {
    if (question.name != name) continue;
    std::vector<std::string> words;
    for (const Choice& choice : question.choices) words.emplace_back(choice.word);
    if (std::find(words.begin(), words.end(), text) != words.end()) return "";
    return fmt::format("{}: expected one of {}", escape_controls(text), join(words, ", "));
  }
  return std::nullopt;
}

std::vector<std::string_view> nemesis_keys(std::string_view package) {
  std::vector<std::string_view> keys{"interval"};
  if (const auto known = find_package(package)) {
    for (const Question& question : known.value()->questions) keys.push_back(question.name);
  }
  if (!mechanisms_of(package).empty()) keys.emplace_back("mechanism");
  return keys;
}

// Fills a request, and collects all problems on the way.
class RequestReader {
 public:
  explicit RequestReader(Request request) : request_(std::move(request)), verb_(request_.verb) {}

  Result<Request> read_line(const CommandLine& line);
  void read_file(const std::string& path, std::string_view section = {});
  void assign_keys(const std::vector<std::string>& pairs);
  Result<Request> result() {
    if (!problems_.empty()) return Error::bad_input(join(problems_, "\n"));
    return std::move(request_);
  }

 private:
  // Returns false if they are not those that the verb takes.
  bool take_arguments(const CommandLine& line);
  void take_keys(const CommandLine& line);
  void assign(std::string_view name, const std::string& text, const std::string& place);
  void assign_dotted(const std::string& name, const std::string& text, const std::string& place);
  void set_parameter(const std::string& name, const std::string& text) {
    request_.parameters[name] = concealed_value("parameters." + name, text);
  }

  Request request_;
  const VerbSpec* verb_;
  std::vector<std::string> problems_;
};

void RequestReader::assign(std::string_view name, const std::string& text, const std::string& place) {
  const OptionSpec* row = find_option(*verb_, name);
  if (!row) {
    return problems_.push_back(
        fmt::format("{}: error: unknown key '{}'{}", place, name, suggestion(name, option_names(*verb_))));
  }
  if (const auto why = why_not(*row, text))
    return problems_.push_back(fmt::format("{}: error: {} = {}: {}", place, name, escape_controls(text), *why));
  Option& option = request_[name];
  // These add up, and of equal names the last one holds.
  if (option.is_given() && (name == "mvcc" || name == "maelstrom" || name == "avoid" || name == "server-flags"))
    return option.set(option.concealed_text() + (name == "server-flags" ? " " : ",") + text);
  option.set(name == "user" ? keep_password_of(text) : with_usual_names(*row, text));
}

void RequestReader::assign_dotted(const std::string& name, const std::string& text, const std::string& place) {
  auto parts = split(name, '.');
  if (parts.size() == 1) return assign(name, text, place);
  if (parts.size() == 2 && parts[0] == "parameters") return set_parameter(parts[1], text);
  if (find_option(*verb_, "nemesis") == nullptr) return assign(name, text, place);
  if (parts.size() == 2 && (parts[0] == "mvcc" || parts[0] == "maelstrom"))
    return assign(parts[0], parts[1] + "=" + text, place);
  if (parts.size() == 2 && parts[0] == "etcd")
    return assign("server-flags", text_of_flags({"--" + parts[1] + "=" + text}), place);
  if (parts.size() != 3 || parts[0] != "nemesis") {
    problems_.push_back(
        fmt::format("{}: error: unknown key '{}'; nested keys are nemesis.FAULT.PARAMETER, parameters.NAME, mvcc.NAME "
                    "and etcd.FLAG",
                    place, name));
    return;
  }
  const OptionSpec& nemesis = *find_option(*verb_, "nemesis");
  parts[1] = with_usual_names(nemesis, parts[1]);
  if (const auto why = why_not(nemesis, parts[1])) {
    problems_.push_back(fmt::format("{}: error: unknown key '{}': {}", place, name, *why));
    return;
  }
  if (const auto problem = answer_problem(parts[1], parts[2], text)) {
    if (!problem->empty()) problems_.push_back(fmt::format("{}: error: {} = {}", place, name, *problem));
    if (problem->empty()) request_.fault_keys[parts[1] + "." + parts[2]] = text;
    return;
  }
  if (const auto mechanisms = mechanisms_of(parts[1]); parts[2] == "mechanism" && !mechanisms.empty()) {
    if (std::find(mechanisms.begin(), mechanisms.end(), text) != mechanisms.end()) {
      request_.fault_keys[parts[1] + ".mechanism"] = text;
    } else {
      problems_.push_back(fmt::format("{}: error: {} = {}: expected one of {}", place, name, escape_controls(text),
                                      join(mechanisms, ", ")));
    }
    return;
  }
  if (parts[2] != "interval") {
    const std::vector<std::string_view> known = nemesis_keys(parts[1]);
    const std::string near = suggestion(parts[2], known);
    problems_.push_back(
        fmt::format("{}: error: unknown key '{}'{}", place, name,
                    near.empty() ? fmt::format("; {} has: {}", parts[1], fmt::join(known, ", ")) : near));
    return;
  }
  if (const auto why = why_not({.name = "interval", .kind = OptionKind::duration}, text)) {
    problems_.push_back(fmt::format("{}: error: {} = {}: {}", place, name, escape_controls(text), *why));
    return;
  }
  request_.fault_keys[parts[1] + "." + parts[2]] = text;
}

// With a description, a plain key that is no option, or an option of built-in targets alone, is one of its parameters.
void RequestReader::assign_keys(const std::vector<std::string>& pairs) {
  const bool has_description =
      request_.is_described() || std::ranges::any_of(pairs, [](const std::string& pair) {
        return pair.starts_with("system=") || (pair.starts_with("target=") && is_in_catalogue(pair.substr(7)));
      });
  for (const std::string& pair : pairs) {
    const std::size_t equals = pair.find('=');
    const std::string key = pair.substr(0, equals);
    const bool is_option = find_option(*verb_, key) != nullptr && key != "reads" && key != "fsync" && key != "user";
    if (equals == std::string::npos) {
      problems_.push_back(fmt::format("--set {}: error: expected KEY=VALUE", escape_controls(pair)));
    } else if (has_description && !is_option && key.find('.') == std::string::npos) {
      set_parameter(key, pair.substr(equals + 1));
    } else {
      request_.keys_of_set.insert(key);
      assign_dotted(key, pair.substr(equals + 1), "--set");
    }
  }
}

void RequestReader::read_file(const std::string& path, std::string_view section) {
  const auto source = platform::read_file(path);
  toml::table table;
  try {
    table = source ? parse_toml(source.value(), path) : toml::parse_file(path);  // which tells why it cannot
  } catch (const toml::parse_error& error) {
    problems_.push_back(
        fmt::format("{}: error: {}", place_of(path, error.source().begin), without_escapes(error.description())));
    return;
  }
  toml::table* chosen = section.empty() ? &table : table[section].as_table();
  if (chosen == nullptr) return problems_.push_back(fmt::format("{}: error: the table [{}] is missing", path, section));
  if (section.empty() && table["finding"].is_table())
    return problems_.push_back(
        fmt::format("{0}: error: this is a saved finding; run it with `faultline replay {0}`", path));
  if (table["node"].is_table() || table["client"].is_table()) {
    problems_.push_back(
        fmt::format("{0}: error: this is a description, not a configuration; pass it as --system {0}", path));
    return;
  }
  std::error_code ignored;
  const std::filesystem::path file = path;
  const bool is_stored =
      !section.empty() || (file.filename() == "run.toml" && exists(file.parent_path() / "history.jsonl", ignored));
  if (is_stored) upgrade_options_of_run(*chosen);
  std::vector<std::string> packages;
  // Tables have no order, and the same seed gives other faults if their groups change places.
  std::string problem_of_order;
  const toml::node* const order = (*chosen)["nemesis"]["order"].node();
  const auto ordered =
      order != nullptr ? text_of(*find_option(*verb_, "nemesis"), *order, problem_of_order) : std::nullopt;
  for (const auto& [key, node] : *chosen) {
    const std::string name(key.str());
    const std::string place = place_of(path, key.source().begin);
    if (name == "nemesis" && node.is_table()) {
      for (const auto& [package, parameters] : *node.as_table()) {
        if (ordered && package == "order") continue;
        packages.emplace_back(package.str());
        if (!parameters.is_table()) {
          problems_.push_back(fmt::format("{}: error: nemesis.{} is a table of parameters",
                                          place_of(path, package.source().begin), package.str()));
          continue;
        }
        for (const auto& [parameter, setting] : *parameters.as_table()) {
          const auto* text = setting.as_string();
          assign_dotted(fmt::format("nemesis.{}.{}", package.str(), parameter.str()), text ? **text : "",
                        place_of(path, parameter.source().begin));
        }
      }
      continue;
    }
    if (name == "parameters" && node.is_table()) {
      for (const auto& [parameter, setting] : *node.as_table()) {
        const auto text = scalar_text(setting);
        text ? set_parameter(std::string(parameter.str()), *text)
             : problems_.push_back(fmt::format("{}: error: a parameter must be a string, a number, true or false",
                                               place_of(path, setting.source().begin)));
      }
      continue;
    }
    const OptionSpec* option = find_option(*verb_, name);
    std::string problem;
    auto text = option ? text_of(*option, node, problem) : std::optional<std::string>("");
    if (text && (name == "schedule" || name == "system" || name == "compose" ||
                 (name == "actions-file" && text->ends_with(".toml"))))
      text = beside(path, *text);
    if (!text) {
      problems_.push_back(fmt::format("{}: error: {}", place_of(path, node.source().begin), problem));
    } else {
      assign(name, *text, option ? place_of(path, node.source().begin) : place);
    }
  }
  const std::vector<std::string> first = split(ordered.value_or(""), ',');
  std::ranges::stable_sort(packages, {}, [&](const std::string& group) { return std::ranges::find(first, group); });
  if (!packages.empty()) assign("nemesis", join(packages, ","), path);
  // A run.toml that the user has edited, and gives to `run`, is a configuration like any other.
  request_.is_stored = is_stored && (request_.arguments.empty() || !differs_from_verdict(file));
  if (request_.is_stored) drop_idle_options(request_);
  // A run repeats beside itself, unless it has moved or belongs to a result, which must not gain runs of another build.
  const auto run = absolute(file, ignored).parent_path();
  const bool stays = equivalent(run / "../..", request_.out(), ignored) && index_page_above(run).empty();
  if (request_.is_stored && section.empty() && !stays) request_.out.unset();
  // A file with a seed keeps the faults that it had before there was this option.
  if (chosen->contains("seed") && !request_.clock_skew.is_given() && std::ranges::contains(request_.nemesis(), "clock"))
    request_.clock_skew.set("random");
}

Result<Request> RequestReader::read_line(const CommandLine& line) {
  problems_ = line.errors;
  // After an unknown option or a stray word, it is not known which file or system the keys were meant for.
  const bool has_arguments = problems_.empty() && take_arguments(line);
  if (has_arguments) take_keys(line);
  for (const auto& [name, text] : line.options) {
    if (const auto error = flag_error(*verb_, name, text)) {
      problems_.push_back(*error);
    } else {
      assign(name, text, fmt::format("--{}", name));
      request_.flags.emplace(name);
    }
  }
  return result();
}

bool RequestReader::take_arguments(const CommandLine& line) {
  if (const CommandLine::Argument* stray = stray_argument(*verb_, line)) {
    if (std::string error = stray_argument_error(*verb_, line, *stray); !error.empty())
      problems_.push_back(std::move(error));
    return false;
  }
  const std::size_t count = line.arguments.size();
  if (count < verb_->arguments_min) {
    problems_.push_back(fmt::format("faultline {}: error: expected {}, found {} argument{}", verb_->name,
                                    verb_->arguments, count, count == 1 ? "" : "s"));
    return false;
  }
  for (const CommandLine::Argument& argument : line.arguments) request_.arguments.push_back(argument.word);
  if (verb_->name == "run" && count > 0) read_file(request_.arguments.front());
  return true;
}

void RequestReader::take_keys(const CommandLine& line) {
  if (verb_->name == "replay") {
    request_.deferred_keys = line.keys;
    return;
  }
  // These decide what a plain key means. Their problems are reported with the other flags.
  for (const std::string_view name : {"system", "target"}) {
    if (!line.options.contains(name)) continue;
    if (flag_error(*verb_, name, line.options.at(name))) return;
    request_[name].set(line.options.at(name));
  }
  assign_keys(line.keys);
}

}  // namespace

std::vector<std::string> mechanisms_of(std::string_view group) {
  if (group == "power") return {"supervisor", "image"};
  if (group == "packet") return {"auto", "nfqueue"};
  return {};
}

Result<Request> Request::parse(const VerbSpec& verb, const std::vector<std::string>& words) {
  if (verb.name == "run" && has_script_as_program(words)) {
    return Error::bad_input("faultline run: error: -- takes a program and its arguments, not one quoted line",
                            "give a line for the shell as --command 'LINE' --yes");
  }
  const CommandLine line = split_command_line(verb, with_endpoints(verb.name == "run" ? with_command(words) : words));
  Request request(verb);
  if (!line.is_on("help") && !line.is_on("help-all")) return RequestReader(std::move(request)).read_line(line);
  const bool wants_all = line.is_on("help-all") || std::ranges::count(words, "--all") > 0;
  (wants_all ? request.help_all : request.help).set(true);
  return request;
}

Result<Request> Request::from_file(const std::string& path, std::string_view section) {
  if (!std::filesystem::exists(path)) {
    return Error::environment(fmt::format("{}: no such file", path),
                              "give the path of a configuration or a run directory");
  }
  RequestReader reader{Request()};
  reader.read_file(path, section);
  return reader.result();
}

Result<Request> Request::including_keys(const std::vector<std::string>& pairs) const {
  RequestReader reader(*this);
  reader.assign_keys(pairs);
  return reader.result();
}

}  // namespace faultline::cli
