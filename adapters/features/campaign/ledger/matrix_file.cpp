#include "matrix_file.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "adapters/platform/toml_table.hpp"
#include "history/base/parse_number.hpp"
#include "keys.hpp"
#include "nemesis/suite/scripts/catalogue.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

namespace {

constexpr std::uint64_t most_seeds = 1'000'000;

Place place_of(const toml::source_region& region) { return {region.begin.line, region.begin.column}; }

template <class Names>
std::string near_text(std::string_view word, const Names& names) {
  const std::vector<std::string_view> views(std::begin(names), std::end(names));
  const std::string_view near = nearest(word, views);
  return near.empty() ? "" : fmt::format("; did you mean '{}'?", near);
}

const VerbSpec& verb_of(bool simulated) { return *find_verb(simulated ? "sim" : "run"); }

// A key of a campaign may also be an option under the name that another tool has for it.
template <class Names>
std::string near_option_text(std::string_view word, const Names& names) {
  const std::vector<std::string_view> views(std::begin(names), std::end(names));
  const std::string_view meant = meant_option(word, views);
  return meant.empty() ? "" : fmt::format("; did you mean '{}'?", meant);
}

// The built-in target `sim` is the in-tree Raft in the simulator.
bool is_simulated_by_name(std::string_view name, const toml::table& keys) {
  const auto is_given = [&keys](const char* key) { return keys.contains(key); };
  return name == "sim" && std::ranges::none_of(std::array{"target", "system", "endpoints", "inventory"}, is_given);
}

// `targets.etcd = { rate = "50/s" }` means etcd, and not the default of --target.
void imply_target_by_name(Subject& target) {
  const bool names_a_system = target.options.contains("target") || target.options.contains("system");
  if (names_a_system || !why_not_for(target, "target", target.name).empty()) return;
  target.options["target"] = target.name;
  target.is_target_implied = true;
}

class Reader {
 public:
  Reader(MatrixFile& file, TomlProblems& problems) : file_(file), problems_(problems) {}

  void read_campaign(const toml::table& table) {
    read_keys(table);
    if (file_.matrix.hunt) return complete_hunt(table);
    if (!table.contains("name")) problem({1, 1}, "the campaign has no name: write name = \"nightly\"");
    if (!table.contains("matrix") && !table.contains("canary") && !table.contains("finding"))
      problem({1, 1}, "the campaign has no runs: write a [matrix] with target, workload, nemesis and seeds");
  }

  void read_keys(const toml::table& table) {
    TomlTable top(&table, problems_);
    if (const toml::node* name = top.find("name")) {
      file_.matrix.name = string_of(*name, "name").value_or("");
      if (!plain(file_.matrix.name)) top.complain("name", "name: use only letters, digits, '-', '_' and '.'");
    }
    file_.matrix.history = text_in(top, "history");
    if (const auto* budget = table_in(top, "budget")) read_budget({budget, problems_, "budget."});
    if (const auto* targets = table_in(top, "targets")) read_targets(*targets);
    // The order of the blocks is that of the runs, which stored results depend on.
    each_table(top, "canary", [&](const toml::table& block) { file_.blocks.push_back(read_block(block, "canary")); });
    each_table(top, "finding", [&](const toml::table& block) { read_finding(block); });
    each_table(top, "matrix", [&](const toml::table& block) { file_.blocks.push_back(read_block(block, "matrix")); });
    if (const auto* hunt = table_in(top, "hunt")) read_hunt({hunt, problems_, "hunt."});
    if (const toml::node* known = top.find("known")) read_known_list(*known);
  }

  // For each etcd among the targets that have runs. REQUIRES: all targets are known.
  void add_known_bugs_of_etcd() {
    if (!etcd_list_) return;
    constexpr std::string_view shipped =
#include "etcd_known.inc"
        ;
    std::set<std::string> used{file_.hunted.text};
    for (const Block& block : file_.blocks) {
      for (const Item& target : block.targets) used.insert(target.text);
    }
    const std::size_t before = file_.matrix.known.size();
    for (const Subject& target : file_.matrix.targets) {
      const Options& options = target.options;
      const bool is_etcd = options.contains("target") ? options.at("target") == "etcd"
                                                      : options.contains("endpoints") && !options.contains("system");
      if (!is_etcd || !used.contains(target.name)) continue;
      for (const toml::table list = parse_toml(shipped); const toml::node& table : *list["known"].as_array()) {
        read_known(*table.as_table());
        file_.matrix.known.back().scope.target = target.name;
      }
    }
    if (file_.matrix.known.size() == before) problem(*etcd_list_, R"(known = "etcd": no target is an etcd; remove it)");
  }

  // Of [[known]]: to be looked up when all targets are read.
  [[nodiscard]] const std::vector<Item>& known_targets() const { return known_targets_; }

 private:
  void problem(Place place, std::string text) { file_.problems.push_back({place, std::move(text)}); }

  static bool plain(const std::string& name) {
    return !name.empty() && name.front() != '.' && std::all_of(name.begin(), name.end(), [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
             c == '.';
    });
  }

  std::optional<std::string> string_of(const toml::node& node, std::string_view what) {
    if (const auto* text = node.as_string(); text && !(**text).empty()) return **text;
    problem(place_of(node.source()), fmt::format("{}: expected a quoted string", what));
    return std::nullopt;
  }

  const toml::table* table_of(const toml::node& node, std::string_view what) {
    if (!node.is_table()) problem(place_of(node.source()), fmt::format("{} is a table: [{}]", what, what));
    return node.as_table();
  }

  std::string text_in(TomlTable& table, std::string_view key) {
    return table.find(key) == nullptr ? "" : string_of(*table.find(key), key).value_or("");
  }

  std::vector<Item> texts_in(TomlTable& table, std::string_view key) {
    return table.find(key) == nullptr ? std::vector<Item>() : texts_of(*table.find(key), key);
  }

  const toml::table* table_in(TomlTable& table, std::string_view key) {
    return table.find(key) == nullptr ? nullptr : table_of(*table.find(key), key);
  }

  // The key has one table, or a list of them.
  void each_table(TomlTable& table, std::string_view key, const std::function<void(const toml::table&)>& take) {
    const auto take_one = [&](const toml::node& item) {
      if (!item.is_table()) return problem(place_of(item.source()), fmt::format("{0} is a table: [[{0}]]", key));
      take(*item.as_table());
    };
    const toml::node* const node = table.find(key);
    if (node != nullptr && node->is_array()) std::ranges::for_each(*node->as_array(), take_one);
    if (node != nullptr && !node->is_array()) take_one(*node);
  }

  // A text, or a list of texts; an inner list is one text with commas.
  std::vector<Item> texts_of(const toml::node& node, std::string_view what) {
    std::vector<Item> items;
    const auto add = [&](const toml::node& one) {
      if (const auto* inner = one.as_array(); inner && !inner->empty()) {
        std::vector<std::string> parts;
        for (const toml::node& part : *inner) {
          if (const auto text = string_of(part, what)) parts.push_back(*text);
        }
        return items.push_back({join(parts, ","), place_of(one.source())});
      }
      if (const auto text = string_of(one, what)) items.push_back({*text, place_of(one.source())});
    };
    if (const auto* list = node.as_array()) {
      if (list->empty())
        problem(place_of(node.source()),
                fmt::format("{}: an empty list leaves nothing to run: name at least one, or leave the key out", what));
      for (const toml::node& one : *list) add(one);
    } else {
      add(node);
    }
    return items;
  }

  // The plan holds a flag as "true" or "false", however the file spells it.
  std::optional<std::string> option_text(const OptionSpec& option, const toml::node& node) {
    auto text = written_text(option, node);
    if (text && option.kind == OptionKind::flag) return with_usual_names(option, *text);
    return text;
  }

  std::optional<std::string> written_text(const OptionSpec& option, const toml::node& node) {
    if (const auto* text = node.as_string()) return **text;
    if (const auto* flag = node.as_boolean(); flag && option.kind == OptionKind::flag) return **flag ? "true" : "false";
    if (const auto* integer = node.as_integer()) return std::to_string(**integer);
    if (const auto* real = node.as_floating_point()) return fmt::format("{}", **real);
    if (const auto* list = node.as_array(); list && option.kind == OptionKind::list) {
      std::vector<std::string> parts;
      for (const toml::node& item : *list) {
        if (const auto text = string_of(item, option.name)) parts.push_back(*text);
      }
      return join(parts, ",");
    }
    problem(place_of(node.source()), fmt::format("{}: a {} cannot be read from this type", option.name,
                                                 option.placeholder.empty() ? "true or false" : option.placeholder));
    return std::nullopt;
  }

  void read_hunt(TomlTable table) {
    Hunt& hunt = file_.matrix.hunt.emplace();
    const toml::node* const target = table.find("target");
    if (target == nullptr) table.complain("", R"(hunt: no target: write target = "etcd")");
    if (target != nullptr) file_.hunted = {text_in(table, "target"), place_of(target->source())};
    hunt.regressions = text_in(table, "regressions");
    for (Item& item : texts_in(table, "workloads")) {
      if (const std::string why = why_not_for({}, "workload", item.text); !why.empty()) problem(item.place, why);
      hunt.workloads.push_back(std::move(item.text));
    }
    if (const toml::node* seed = table.find("seed")) {
      if (seed->value_or(std::int64_t{-1}) < 0) table.complain("seed", "hunt.seed: expected a whole number from 0");
      hunt.seed = seed->value_or(std::uint64_t{0});
    }
  }

  void complete_hunt(const toml::table& file) {
    if (!file.contains("name")) file_.matrix.name = file_.hunted.text;
    if (!file["budget"]["total"]) file_.matrix.budget.total = std::chrono::minutes(10);
    if (!file_.blocks.empty())
      problem(file_.blocks.front().place, "a hunt plans its own runs: move this to another file");
  }

  void read_budget(TomlTable table) {
    Budget& budget = file_.matrix.budget;
    for (const auto& [key, limit] : {std::pair("run", &budget.run),
                                     {"total", &budget.total},
                                     {"shrink", &budget.shrink},
                                     {"shrink-live", &budget.shrink_live}}) {
      const std::string text = text_in(table, key);
      const auto parsed = parse_duration(text);
      if (parsed && (parsed.value() > Duration() || (parsed.value() == Duration() && limit == &budget.shrink_live))) {
        *limit = parsed.value();
      } else if (!text.empty()) {
        table.complain(
            key, fmt::format(R"(budget.{} = "{}": a duration needs a unit: "30s", "5m")", key, escape_controls(text)));
      }
    }
    const std::string disk = text_in(table, "disk");
    budget.disk = parse_size(disk).value_or(budget.disk);
    if (!disk.empty() && !parse_size(disk))
      table.complain(
          "disk", fmt::format(R"(budget.disk = "{}": a size needs a unit: "512MiB", "4GiB")", escape_controls(disk)));
    for (const auto& [key, count] : {std::pair("parallel", &budget.parallel),
                                     {"parallel-live", &budget.parallel_live},
                                     {"retries", &budget.retries},
                                     {"candidates", &budget.candidates}}) {
      constexpr std::int64_t most = 1'000'000;
      if (table.find(key) == nullptr) continue;
      const std::int64_t number = table.find(key)->value_exact<std::int64_t>().value_or(-1);
      if (number < 0 || number > most)
        table.complain(key, fmt::format("budget.{}: expected a whole number from 0 to {}", key, most));
      *count = static_cast<std::size_t>(std::clamp<std::int64_t>(number, 0, most));
    }
  }

  void read_targets(const toml::table& table) {
    for (const auto& [key, node] : table) {
      const auto* keys = table_of(node, fmt::format("targets.{}", key.str()));
      if (keys == nullptr) continue;
      Subject target{.name = std::string(key.str()), .options = {}, .versions = {}, .place = place_of(key.source())};
      if (!plain(target.name))
        problem(target.place,
                fmt::format("targets.{}: use only letters, digits, '-', '_' and '.'", escape_controls(target.name)));
      target.simulated = is_simulated_by_name(target.name, *keys);
      if (const toml::node* world = keys->get("world")) {
        const auto text = string_of(*world, "world");
        target.simulated = text && *text == "sim";
        if (text && *text != "sim" && *text != "live")
          problem(place_of(world->source()),
                  fmt::format("world = \"{}\" is neither \"live\" nor \"sim\"", escape_controls(*text)));
      }
      for (const auto& [option, setting] : *keys) read_target_key(target, std::string(option.str()), option, setting);
      imply_target_by_name(target);
      file_.matrix.targets.push_back(std::move(target));
    }
  }

  void read_target_key(Subject& target, const std::string& name, const toml::key& key, const toml::node& node) {
    if (name == "world") return;
    if (name == "versions") return read_versions(target, node);
    if (name == "parameters" || name == "set") {
      for (const auto& [dotted, items] : dotted_keys(name, node)) {
        if (items.size() > 1) problem(items[1].place, "a list of values belongs in a [[matrix]]");
        target.options[dotted] = items.front().text;
      }
      return;
    }
    const OptionSpec* option = find_option(verb_of(target.simulated), name);
    if (option == nullptr || is_set_by_campaign(name))
      return unknown_option(target.simulated, name, place_of(key.source()), true);
    const auto text = option_text(*option, node);
    if (!text) return;
    if (const std::string why = why_not_for(target, name, *text); !why.empty())
      return problem(place_of(node.source()), fmt::format("{} = {}: {}", name, escape_controls(*text), why));
    target.options[name] = *text;
  }

  void read_versions(Subject& target, const toml::node& node) {
    for (const Item& item : texts_of(node, "versions")) {
      const std::size_t equals = item.text.find('=');
      if (equals == 0 || equals == std::string::npos || equals + 1 == item.text.size()) {
        problem(item.place, "versions: expected NAME=PATH, e.g. \"0.1=/opt/0.1/bin/faultline\"");
      } else {
        target.versions.push_back({item.text.substr(0, equals), item.text.substr(equals + 1)});
      }
    }
  }

  void unknown_option(bool simulated, const std::string& name, Place place, bool of_target) {
    if (is_set_by_campaign(name)) return problem(place, fmt::format("'{}' is set by the campaign for each run", name));
    std::vector<std::string_view> names;
    for (const OptionSpec& option : verb_of(simulated).options) {
      if (!is_set_by_campaign(option.name)) names.push_back(option.name);
    }
    if (of_target) std::ranges::copy(keys_in("[targets.NAME]"), std::back_inserter(names));
    if (find_option(verb_of(!simulated), name) != nullptr) {
      return problem(place, fmt::format("'{}' is an option of {} runs (world = \"{}\")", name,
                                        simulated ? "live" : "simulated", simulated ? "live" : "sim"));
    }
    problem(place, fmt::format("unknown key '{}'{}", name, near_option_text(name, names)));
  }

  // `parameters` or `set`: each key as --set takes it, with its values.
  Lists dotted_keys(const std::string& name, const toml::node& node) {
    Lists keys;
    if (const auto* table = table_of(node, name)) add_dotted_keys(keys, name == "set" ? "" : name + ".", *table);
    return keys;
  }

  void add_dotted_keys(Lists& keys, const std::string& prefix, const toml::table& table) {
    for (const auto& [key, node] : table) {
      const std::string name = prefix + std::string(key.str());
      if (node.is_table()) {
        add_dotted_keys(keys, name + ".", *node.as_table());
        continue;
      }
      const OptionSpec any_scalar{.name = name, .kind = OptionKind::flag, .placeholder = "VALUE"};
      std::vector<Item> items;
      const auto add = [&](const toml::node& one) {
        if (const auto text = written_text(any_scalar, one)) items.push_back({*text, place_of(one.source())});
      };
      node.is_array() ? void(std::ranges::for_each(*node.as_array(), add)) : add(node);
      if (items.empty() || name.find('.') == std::string::npos) {
        problem(place_of(node.source()),
                fmt::format("{}: expected a dotted key with at least one value", escape_controls(name)));
      } else {
        keys.emplace_back(name, std::move(items));
      }
    }
  }

  // It replaces what the block has for that key.
  void read_block_key(Block& block, const toml::key& key, const toml::node& node) {
    const std::string name(key.str());
    const auto forget = [&block](const std::string& option) {
      std::erase_if(block.fixed, [&](const auto& entry) { return entry.first == option; });
      std::erase_if(block.lists, [&](const auto& entry) { return entry.first == option; });
    };
    if (name == "target") {
      block.targets = texts_of(node, name);
    } else if (name == "workload") {
      block.workloads = texts_of(node, name);
    } else if (name == "nemesis") {
      if (block.is_control) forget("schedule");
      block.mixes = texts_of(node, name);
    } else if (name == "seeds" || name == "runs") {
      block.seeds.clear();
      block.has_fresh_seeds = name == "runs";
      if (block.has_fresh_seeds) return read_runs(block, node);
      read_seeds(block, node);
    } else if (name == "swarm") {
      block.swarm.clear();
      if (const auto* swarm = table_of(node, "swarm")) read_lists(block.swarm, *swarm);
    } else if (name == "parameters" || name == "set") {
      for (auto& [dotted, items] : dotted_keys(name, node)) {
        forget(dotted);
        items.size() == 1 ? void(block.fixed.emplace_back(dotted, items.front()))
                          : void(block.lists.emplace_back(dotted, std::move(items)));
      }
    } else {
      forget(name);
      read_option(block, name, key, node, !block.canary.empty());
    }
  }

  // `what`: "matrix", "canary" or "finding".
  Block read_block(const toml::table& table, const std::string& what) {
    Block block{.place = place_of(table.source()), .canary = {}, .seeds = {}, .fixed = {}, .lists = {}, .swarm = {}};
    const bool is_expected = what != "matrix";
    if (is_expected && table.contains("name")) block.canary = string_of(*table.get("name"), "name").value_or("");
    for (const auto& [key, node] : table) {
      const std::string name(key.str());
      const bool is_of_finding = name == "what" || name == "status" || name == "source" || name == "control";
      if (is_expected && name == "expect") {
        block.expect = texts_of(node, "expect");
      } else if (!(is_expected && name == "name") && !(what == "finding" && is_of_finding)) {
        read_block_key(block, key, node);
      }
    }
    if (!table.contains("target"))
      problem(block.place, fmt::format("{}: target is missing: write target = [\"raft\"]", what));
    if (table.contains("runs") && (is_expected || table.contains("seeds")))
      problem(block.place, what + ": runs takes fresh seeds, and suits only a matrix without seeds: remove it");
    if (!table.contains("seeds") && !table.contains("runs"))
      problem(block.place, fmt::format("{}: seeds is missing: write seeds = \"1..10\"", what));
    if (is_expected && !table.contains("name")) problem(block.place, what + ": no name");
    if (is_expected && !table.contains("expect"))
      problem(block.place, what + ": expect is missing: write expect = [\"stale-read\"]");
    return block;
  }

  void read_finding(const toml::table& table) {
    Block block = read_block(table, "finding");
    for (const auto& [key, text] : {std::pair("what", &block.finding.what),
                                    {"status", &block.finding.status},
                                    {"source", &block.finding.source}}) {
      if (const toml::node* node = table.get(key)) *text = string_of(*node, key).value_or("");
    }
    const toml::table* changes = table["control"].as_table();
    if (changes == nullptr || !table.contains("what") || !table.contains("status"))
      return problem(block.place, R"(finding: it needs what = "…", status = "documented" and control = { … })");
    Block control = block;
    control.is_control = true;
    for (const auto& [key, node] : *changes) read_block_key(control, key, node);
    file_.blocks.push_back(std::move(block));
    file_.blocks.push_back(std::move(control));
  }

  void read_option(Block& block, const std::string& name, const toml::key& key, const toml::node& node, bool canary) {
    const OptionSpec* option = find_option(*find_verb("run"), name);
    if (option == nullptr) option = find_option(*find_verb("sim"), name);
    if (option == nullptr || is_set_by_campaign(name)) {
      if (is_set_by_campaign(name)) return unknown_option(false, name, place_of(key.source()), false);
      std::set<std::string_view> names{"swarm", "parameters", "set"};
      if (canary) names.insert({"name", "expect"});
      names.insert({"seeds", "runs"});
      for (const char* verb : {"run", "sim"}) {
        for (const OptionSpec& known : find_verb(verb)->options) {
          if (!is_set_by_campaign(known.name)) names.insert(known.name);
        }
      }
      return problem(place_of(key.source()), fmt::format("unknown key '{}'{}", name, near_option_text(name, names)));
    }
    const auto* list = node.as_array();
    if (list != nullptr && option->kind != OptionKind::list) {
      std::vector<Item> items;
      for (const toml::node& item : *list) {
        if (const auto text = option_text(*option, item)) items.push_back({*text, place_of(item.source())});
      }
      if (list->empty())
        problem(place_of(node.source()),
                fmt::format("{}: an empty list leaves nothing to run: name at least one, or leave the key out", name));
      if (!items.empty()) block.lists.emplace_back(name, std::move(items));
      return;
    }
    if (const auto text = option_text(*option, node))
      block.fixed.emplace_back(name, Item{*text, place_of(node.source())});
  }

  void read_lists(Lists& lists, const toml::table& table) {
    for (const auto& [key, node] : table) {
      const std::string name(key.str());
      if (name == "parameters" || name == "set") {
        std::ranges::move(dotted_keys(name, node), std::back_inserter(lists));
        continue;
      }
      const OptionSpec* option = find_option(*find_verb("run"), name);
      if (option == nullptr) option = find_option(*find_verb("sim"), name);
      if (option == nullptr || is_set_by_campaign(name)) {
        unknown_option(false, name, place_of(key.source()), false);
        continue;
      }
      std::vector<Item> items;
      if (const auto* list = node.as_array()) {
        for (const toml::node& item : *list) {
          if (const auto text = option_text(*option, item)) items.push_back({*text, place_of(item.source())});
        }
      }
      if (items.empty()) {
        problem(place_of(node.source()), fmt::format("swarm.{}: expected a list to sample from", name));
      } else {
        lists.emplace_back(name, std::move(items));
      }
    }
  }

  void read_seeds(Block& block, const toml::node& node) {
    const auto bad = [&] {
      problem(place_of(node.source()), R"(seeds: a range "1..20" or a list [1, 7, 9] is expected)");
    };
    if (const auto* list = node.as_array()) {
      for (const toml::node& item : *list) {
        const auto* number = item.as_integer();
        if (number == nullptr || **number < 0) return bad();
        block.seeds.push_back(static_cast<std::uint64_t>(**number));
      }
      return list->empty() ? bad() : void();
    }
    const auto* text = node.as_string();
    if (text == nullptr) return bad();
    const std::string_view view(**text);
    const std::size_t dots = view.find("..");
    const auto first = parse_number<std::uint64_t>(view.substr(0, dots));
    const auto last = dots == std::string_view::npos ? first : parse_number<std::uint64_t>(view.substr(dots + 2));
    if (!first || !last) return bad();
    if (*last < *first)
      return problem(place_of(node.source()), fmt::format("seeds = \"{}\" ends before it begins", view));
    if (*last - *first >= most_seeds)
      return problem(place_of(node.source()), fmt::format("seeds = \"{}\": more than {} seeds", view, most_seeds));
    for (std::uint64_t seed = *first; seed <= *last; ++seed) block.seeds.push_back(seed);
  }

  void read_runs(Block& block, const toml::node& node) {
    const std::int64_t runs = node.value_exact<std::int64_t>().value_or(0);
    if (runs < 1 || std::cmp_greater(runs, most_seeds))
      return problem(place_of(node.source()), fmt::format("runs: expected a whole number from 1 to {}", most_seeds));
    for (std::uint64_t number = 1; std::cmp_less_equal(number, runs); ++number) block.seeds.push_back(number);
  }

  void read_known_list(const toml::node& node) {
    if (const auto* several = node.as_array()) {
      for (const toml::node& item : *several) read_known_list(item);
    } else if (const auto* table = node.as_table()) {
      read_known(*table);
    } else if (node.value_or(std::string()) == "etcd") {
      etcd_list_ = place_of(node.source());
    } else {
      problem(place_of(node.source()), R"(known is a table: [[known]], or the word "etcd")");
    }
  }

  void read_known(const toml::table& keys) {
    TomlTable table(&keys, problems_, "known.");
    KnownFinding known;
    for (const auto& [key, text] : {std::pair("target", &known.scope.target),
                                    {"workload", &known.scope.workload},
                                    {"nemesis", &known.scope.nemesis},
                                    {"signature", &known.signature},
                                    {"says", &known.says},
                                    {"why", &known.why}})
      *text = text_in(table, key);
    if (const toml::node* target = table.find("target"))
      known_targets_.push_back({known.scope.target, place_of(target->source())});
    if (const toml::node* until = table.find("until")) {
      const toml::date date = until->value_or(toml::date());
      if (!until->is_date()) table.complain("until", "until: expected a date without quotes, e.g. until = 2027-03-01");
      known.until = fmt::format("{:04}-{:02}-{:02}", date.year, date.month, date.day);
    }
    for (Item& item : texts_in(table, "class")) known.classes.push_back(std::move(item.text));
    for (Item& item : texts_in(table, "cause")) known.causes.push_back(std::move(item.text));
    for (Item& item : texts_in(table, "tests")) {
      if (const auto test = suite::find_test(item.text); !test)
        problem(item.place, "tests: " + test.error().message + "; name whole tests, as `faultline suite --list` does");
      known.tests.push_back(std::move(item.text));
    }
    if (const toml::node* list = table.find("bugs-of")) {
      etcd_list_ = place_of(list->source());
      if (keys.size() > 1 || list->value_or(std::string()) != "etcd")
        table.complain("bugs-of",
                       R"(known: bugs-of = "etcd" is the only list, and needs a [[known]] table of its own)");
      return;
    }
    const bool names_a_finding = !known.causes.empty() || !known.classes.empty();
    for (const std::string_view needed : {"target", "cause", "until", "why"}) {
      const bool is_given = needed == "cause" ? names_a_finding : keys.contains(needed);
      if (!is_given)
        table.complain(
            "",
            fmt::format("known: {} is missing: a known failure needs target, cause or class, why and until", needed));
    }
    file_.matrix.known.push_back(std::move(known));
  }

  MatrixFile& file_;
  TomlProblems& problems_;
  std::vector<Item> known_targets_;
  std::optional<Place> etcd_list_;
};

MatrixFile read_into(MatrixFile file, std::string_view path, std::string_view bytes,
                     void (Reader::*read)(const toml::table&)) {
  toml::table table;
  try {
    table = parse_toml(bytes, path);
  } catch (const toml::parse_error& error) {
    file.problems.push_back({place_of(error.source()), without_escapes(error.description())});
    if (error.description().contains("'known'"))
      file.problems.back().text += R"(; write known = "etcd" as one more [[known]] table, with bugs-of = "etcd")";
    return file;
  }
  TomlProblems problems;
  Reader reader(file, problems);
  (reader.*read)(table);
  const auto offer = [&targets = file.matrix.targets](std::string_view name, std::string_view system, bool simulated) {
    if (std::any_of(targets.begin(), targets.end(), [&](const Subject& own) { return own.name == name; })) return;
    targets.push_back(
        {.name = std::string(name), .simulated = simulated, .options = {{"target", std::string(system)}}});
  };
  for (const live::TargetFacts& facts : target_facts) offer(facts.name, facts.name, false);
  for (const std::string& name : split(catalogue_names(), '|')) offer(name, name, false);
  offer("sim", target_facts.front().name, true);
  reader.add_known_bugs_of_etcd();
  for (const auto& [place, text] : problems.problems) file.problems.push_back({{place.first, place.second}, text});
  std::vector<std::string_view> names;
  for (const Subject& target : file.matrix.targets) names.push_back(target.name);
  for (const Item& item : reader.known_targets()) {
    if (!item.text.empty() && std::find(names.begin(), names.end(), item.text) == names.end()) {
      file.problems.push_back({item.place, fmt::format("known: there is no target '{}'{}", escape_controls(item.text),
                                                       near_text(item.text, names))});
    }
  }
  return file;
}

}  // namespace

std::string why_not_for(const Subject& target, std::string_view option, std::string_view text) {
  if (!target.simulated && option.find('.') != std::string_view::npos) return {};  // `run` checks the keys of --set
  if (!target.simulated && text == "default" && (option == "workload" || option == "nemesis")) return {};
  const OptionSpec* spec = find_option(verb_of(target.simulated), option);
  if (spec == nullptr) {
    return fmt::format("target '{}' is {}, and {} runs have no such option", target.name,
                       target.simulated ? "simulated" : "live", target.simulated ? "simulated" : "live");
  }
  return why_not(*spec, text).value_or("");
}

MatrixFile read_matrix_file(std::string_view path, std::string_view bytes) {
  return read_into({}, path, bytes, &Reader::read_campaign);
}

MatrixFile read_known_file(std::string_view path, std::string_view bytes, const Subject& tested) {
  MatrixFile file;
  file.matrix.targets.push_back(tested);
  file.hunted.text = tested.name;
  return read_into(std::move(file), path, bytes, &Reader::read_keys);
}

}  // namespace faultline::campaign
