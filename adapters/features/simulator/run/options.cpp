// SimRun and SimOptions as data: each option by name, read, written and set in one way.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <set>

#include <faultline/sim/target.hpp>
#include <faultline/text.hpp>

#include "history/base/phrases.hpp"
#include "nemesis/drawing/draw.hpp"
#include "options.hpp"

namespace faultline::sim {
namespace {

// The one list of all options of a run.
template <class Run, class Visit>
void each_option(Run& run, Visit&& visit) {
  visit("seed", run.seed);
  visit("nodes", run.nodes);
  visit("spares", run.spares);
  visit("target", run.target);
  visit("workload", run.workload);
  visit("concurrency", run.concurrency);
  visit("rate", run.rate);
  visit("keys", run.keys);
  visit("duration", run.duration);
  visit("consistency", run.consistency);
  visit("operation_timeout", run.operation_timeout);
  visit("schedule", run.schedule);
  visit("mix", run.mix);
  visit("nemesis", run.nemesis);
  visit("preset", run.preset);
  visit("fault_interval", run.fault_interval);
  visit("beyond_model", run.beyond_model);
  visit("world", run.world);
  visit("detectors", run.detectors);
  visit("explain", run.explain);
  visit("trace", run.trace);
  visit("trace_frames", run.trace_frames);
  visit("hash_every", run.hash_every);
}

// Calls visit(section, name, field) for every field, so that writing and reading cannot differ.
template <class Options, class Visit>
void each_field(Options& options, Visit&& visit) {
  visit("", "seed", options.seed);
  visit("", "nodes", options.nodes);
  visit("", "spares", options.spares);
  visit("", "concurrency", options.concurrency);
  visit("network", "delay", options.network.delay);
  visit("network", "jitter", options.network.jitter);
  visit("network", "client_delay", options.network.client_delay);
  visit("network", "client_jitter", options.network.client_jitter);
  visit("network", "streams", options.network.streams);
  visit("disk", "latency", options.disk.latency);
  visit("disk", "jitter", options.disk.jitter);
  visit("clock", "wall_offset_max", options.clock.wall_offset_max);
  visit("clock", "drift_ppm_max", options.clock.drift_ppm_max);
  visit("", "event_cost", options.event_cost);
  visit("", "operation_limit", options.operation_limit);
  visit("", "membership_limit", options.membership_limit);
  visit("", "membership_interval", options.membership_interval);
  visit("", "beyond_model", options.beyond_model);
}

Error no_value(std::string_view what, std::string_view found) {
  return Error::bad_input(fmt::format("expected {}, found {}", what, escape_controls(clip(found, 80))));
}

// --- to values ------------------------------------------------------------------------------------------------------------------

// What is beyond the integers of a Value is a text, as in schedules.
Value written(std::unsigned_integral auto number) {
  if (number > static_cast<std::uint64_t>(INT64_MAX)) return {std::to_string(number)};
  return {static_cast<std::int64_t>(number)};
}
Value written(std::int64_t number) { return {number}; }
Value written(bool flag) { return {flag}; }
Value written(double number) { return {number}; }
Value written(Duration duration) { return {exact(duration)}; }
Value written(const std::string& text) { return {text}; }
Value written(const std::vector<std::string>& words) { return Value::list({words.begin(), words.end()}); }
Value written(const Schedule& schedule) { return to_value(schedule); }
Value written(const Mix& mix) { return to_value(mix); }
Value written(const SimOptions& options) { return to_value(options); }
Value written(Detectors detectors) { return {detectors == Detectors::all ? "all" : "history"}; }

// --- from values ----------------------------------------------------------------------------------------------------------------

template <class Number>
  requires std::is_arithmetic_v<Number>
Result<void> parse(std::string_view text, Number& number) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return no_value("a number", text);
  return {};
}

Result<void> read(const Value& value, std::unsigned_integral auto& number) {
  if (value.is_string()) return parse(value.as_text(), number);
  if (!value.is_integer() || value.as_integer() < 0) return no_value("a number", value.to_string());
  number = static_cast<std::uint64_t>(value.as_integer());
  return {};
}
Result<void> read(const Value& value, std::int64_t& number) {
  if (!value.is_integer() || value.as_integer() < 0) return no_value("a number", value.to_string());
  number = value.as_integer();
  return {};
}
Result<void> read(const Value& value, bool& flag) {
  if (!value.is_boolean()) return no_value("true or false", value.to_string());
  flag = value.as_boolean();
  return {};
}
Result<void> read(const Value& value, double& number) {
  if (value.is_integer()) {
    number = static_cast<double>(value.as_integer());
    return {};
  }
  if (!value.is_real()) return no_value("a number", value.to_string());
  number = value.as_real();
  return {};
}
Result<void> read(const Value& value, std::string& text) {
  if (!value.is_string()) return no_value("a text", value.to_string());
  text = value.as_text();
  return {};
}
Result<void> read(const Value& value, Duration& duration) {
  if (!value.is_string()) return no_value("a duration such as \"500ms\"", value.to_string());
  const auto parsed = parse_duration(value.as_text());
  if (!parsed) return parsed.error();
  duration = parsed.value();
  return {};
}
Result<void> read(const Value& value, std::vector<std::string>& words) {
  if (!value.is_list()) return no_value("a list of names", value.to_string());
  words.clear();
  for (const Value& item : value.as_list()) {
    if (auto each = read(item, words.emplace_back()); !each) return each;
  }
  return {};
}
template <class T>
Result<void> take(Result<T> parsed, T& into) {
  if (!parsed) return parsed.error();
  into = std::move(parsed).value();
  return {};
}
Result<void> read(const Value& value, Schedule& schedule) {
  if (!value.get("episodes").is_null())
    return Error::bad_input("composed episodes cannot be simulated", "run them live");
  return take(schedule_from_value(value, {}), schedule);
}
Result<void> read(const Value& value, Mix& mix) { return take(mix_from_value(value), mix); }
Result<void> read(const Value& value, SimOptions& options) { return take(options_from_value(value), options); }
Result<void> read(const Value& value, Detectors& detectors) {
  const std::string_view text = value.is_string() ? value.as_text() : std::string_view();
  if (text != "all" && text != "history") return no_value("all or history", value.to_string());
  detectors = text == "all" ? Detectors::all : Detectors::history;
  return {};
}

// --- from texts -----------------------------------------------------------------------------------------------------------------

Result<void> parse(std::string_view text, bool& flag) {
  const bool yes = text == "true" || text == "on";
  if (!yes && text != "false" && text != "off") return no_value("on or off", text);
  flag = yes;
  return {};
}
Result<void> parse(std::string_view text, std::vector<std::string>& words) {
  words = text.empty() || text == "none" ? std::vector<std::string>() : split(text, ',');
  return {};
}
Result<void> parse(std::string_view text, std::string& word) { return read(Value(text), word); }
Result<void> parse(std::string_view text, Duration& duration) { return read(Value(text), duration); }
Result<void> parse(std::string_view text, Detectors& detectors) { return read(Value(text), detectors); }
Result<void> parse(std::string_view, Schedule&) { return Error::bad_input("a schedule is not a string"); }
Result<void> parse(std::string_view, Mix&) { return Error::bad_input("a mix is not a string"); }
Result<void> parse(std::string_view, SimOptions&) { return Error::bad_input("a world is not a string"); }

// --- options, which may be absent -------------------------------------------------------------------------------------------------

template <class T>
Result<void> read(const Value& value, std::optional<T>& option) {
  option.emplace();
  return read(value, *option);
}
template <class T>
Result<void> parse(std::string_view text, std::optional<T>& option) {
  option.emplace();
  return parse(text, *option);
}

Error in_option(std::string_view name, const Error& error) {
  return Error::bad_input(fmt::format("{}: {}", name, error.message), error.remedy);
}

Error unknown_option(const Target& target, std::string_view name) {
  std::vector<std::string_view> names;
  for (const Option& option : target.options) names.push_back(option.name);
  SimRun run;
  each_option(run, [&](std::string_view known, const auto&) { names.push_back(known); });
  const std::string_view near = nearest(name, names);
  return Error::bad_input(fmt::format("a simulated run has no option '{}'", escape_controls(clip(name, 80))),
                          near.empty() ? std::string() : fmt::format("did you mean '{}'?", near));
}

// Lets `fill` read the option of that name, whatever its type.
template <class Fill>
Result<void> fill_option(const Target& target, SimRun& run, std::string_view name, const Fill& fill) {
  std::optional<Result<void>> outcome;
  each_option(run, [&](std::string_view known, auto& option) {
    if (known == name) outcome = fill(option);
  });
  for (const Option& option : target.options) {
    const std::array<OwnValue, 5> of_kind{"", 0, 0.0, false, Duration()};
    if (option.name == name) outcome = std::visit(fill, (run.own[option.name] = of_kind[option.kind]).value);
  }
  if (!outcome) return unknown_option(target, name);
  return outcome->ok() ? Result<void>() : in_option(name, outcome->error());
}

constexpr std::array<std::string_view, 3> sections{"network", "disk", "clock"};

Result<void> check_known(const SimOptions& options, const Value& value) {
  std::set<std::pair<std::string, std::string>> known;
  SimOptions copy = options;
  each_field(copy, [&](const char* section, const char* name, const auto&) { known.emplace(section, name); });
  const auto check = [&](const Value& fields, const std::string& section) -> Result<void> {
    if (!fields.is_map()) return Error::bad_input("the options of the simulator are not an object");
    for (const auto& [key, field] : fields.as_map()) {
      const std::string name = key.is_string() ? std::string(key.as_text()) : key.to_string();
      const bool is_section = section.empty() && std::find(sections.begin(), sections.end(), name) != sections.end();
      if (!is_section && !known.contains({section, name}))
        return Error::bad_input(fmt::format("unknown option of the simulator: '{}'", escape_controls(clip(name, 80))));
    }
    return {};
  };
  if (auto checked = check(value, ""); !checked) return checked;
  for (const std::string_view section : sections) {
    const Value& fields = value.get(section);
    if (fields.is_null()) continue;
    if (auto checked = check(fields, std::string(section)); !checked) return checked;
  }
  return {};
}

}  // namespace

Value to_value(const SimOptions& options) {
  std::map<std::string, std::vector<Value::Entry>> fields;
  each_field(options, [&](const char* section, const char* name, const auto& field) {
    fields[section].emplace_back(name, written(field));
  });
  std::vector<Value::Entry> all = std::move(fields[""]);
  for (const std::string_view section : sections) all.emplace_back(section, Value::map(fields[std::string(section)]));
  return Value::map(std::move(all));
}

Result<SimOptions> options_from_value(const Value& value) {
  SimOptions options;
  if (auto known = check_known(options, value); !known) return known.error();
  std::string wrong;
  each_field(options, [&](const char* section, const char* name, auto& field) {
    const Value& found = *section == '\0' ? value.get(name) : value.get(section).get(name);
    if (!found.is_null() && !read(found, field) && wrong.empty())
      wrong = fmt::format("option '{}' of the simulator cannot be {}", name, clip(found.to_string(), 80));
  });
  if (!wrong.empty()) return Error::bad_input(wrong);
  if (options.nodes.empty() || options.concurrency == 0)
    return Error::bad_input("the simulator needs at least one node and one client");
  std::set<NodeName> names(options.nodes.begin(), options.nodes.end());
  names.insert(options.spares.begin(), options.spares.end());
  if (names.contains("")) return Error::bad_input("a node of the simulator has no name");
  if (names.size() != options.nodes.size() + options.spares.size())
    return Error::bad_input("two nodes of the simulator have the same name");
  return options;
}

Value to_value(const SimRun& run) {
  std::vector<Value::Entry> fields;
  each_option(run, [&](std::string_view name, const auto& option) {
    if constexpr (requires { option.has_value(); }) {
      if (option) fields.emplace_back(Value(name), written(*option));
    } else {
      fields.emplace_back(Value(name), written(option));
    }
  });
  for (const auto& [name, own] : run.own)
    fields.emplace_back(name, std::visit([](const auto& its) { return written(its); }, own.value));
  return Value::map(std::move(fields));
}

Result<SimRun> sim_run_from_value(const Target& target, const Value& value) {
  if (!value.is_map()) return no_value("an object of options", value.to_string());
  SimRun run;
  for (const Value::Entry& field : value.as_map()) {
    const std::string name = field.first.is_string() ? std::string(field.first.as_text()) : field.first.to_string();
    if (auto got = fill_option(target, run, name, [&](auto& option) { return read(field.second, option); }); !got)
      return got.error();
  }
  return run;
}

Result<void> set_option(const Target& target, SimRun& run, std::string_view name, std::string_view text) {
  return fill_option(target, run, name, [&](auto& option) { return parse(text, option); });
}

bool is_given(const SimRun& run, std::string_view name) {
  bool given = run.own.contains(name);
  each_option(run, [&](std::string_view known, const auto& option) {
    if constexpr (requires { option.has_value(); }) given = given || (known == name && option.has_value());
  });
  return given;
}

}  // namespace faultline::sim
