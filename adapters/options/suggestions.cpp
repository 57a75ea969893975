#include "suggestions.hpp"

#include <faultline/text.hpp>
#include <faultline/time.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <vector>

#include "synonyms.hpp"
#include "units.hpp"

namespace faultline::cli {
namespace {

using Names = std::span<const std::string_view>;

// "Time_Limit" and "time-limit" both become "timelimit".
std::string folded(std::string_view word) {
  std::string letters;
  for (const unsigned char c : word) {
    if (std::isalnum(c) || c == '+') letters += static_cast<char>(std::tolower(c));
  }
  return letters;
}

bool is_synonym(const Synonyms& row, std::string_view word) {
  return std::ranges::count(split(row.words, ' '), folded(word), folded) > 0;
}

std::string_view by_synonym(std::string_view word, Names names, std::span<const Synonyms> table) {
  for (const std::string_view name : names) {
    if (folded(name) == folded(word)) return name;
  }
  for (const Synonyms& row : table) {
    if (is_synonym(row, word) && std::ranges::count(names, row.meant) > 0) return row.meant;
  }
  return {};
}

// Two edits turn almost any short word into another, so a short one must also begin alike and have a similar length.
std::string_view by_typing_error(std::string_view word, Names names) {
  constexpr std::size_t short_word = 5;
  if (word.size() < 3) return {};
  const std::string_view near = nearest(word, names);
  const bool is_alike = near.starts_with(word.front()) && near.size() + 1 >= word.size();
  const bool is_plausible = !near.empty() && (word.size() > short_word || is_alike);
  if (is_plausible) return near;
  const auto swapped =
      std::ranges::find_if(names, [&](std::string_view name) { return std::ranges::is_permutation(name, word); });
  return swapped == names.end() ? std::string_view() : *swapped;
}

std::string_view by_beginning(std::string_view word, Names names) {
  const auto is_completion = [&](std::string_view name) { return word.size() >= 3 && name.starts_with(word); };
  const auto found = std::ranges::find_if(names, is_completion);
  return found == names.end() ? std::string_view() : *found;
}

std::string_view by_spelling(std::string_view word, Names names, std::span<const Synonyms> table) {
  if (const std::string_view name = by_beginning(word, names); !name.empty()) return name;
  if (const std::string_view name = by_typing_error(word, names); !name.empty()) return name;
  // As in `--fualts` or `--worker`. Synonyms are so many that a looser match would find one for any word.
  const auto is_misspelt = [&](const std::string& synonym) {
    return word.size() > 4 && (std::ranges::is_permutation(synonym, word) || synonym == fmt::format("{}s", word));
  };
  for (const Synonyms& row : table) {
    if (std::ranges::count(names, row.meant) > 0 && std::ranges::any_of(split(row.words, ' '), is_misspelt))
      return row.meant;
  }
  return {};
}

std::string_view meant_name(std::string_view word, Names names, std::span<const Synonyms> table) {
  const std::string_view name = by_synonym(word, names, table);
  return name.empty() ? by_spelling(word, names, table) : name;
}

std::string choice_by_synonym(const OptionSpec& option, std::string_view word) {
  const std::vector<std::string> choices = split(option.choices, '|');
  const std::vector<std::string_view> names(choices.begin(), choices.end());
  return std::string(by_synonym(word, names, value_synonyms));
}

// Jepsen's names say more than ours, as in partition-random-halves and clock-skew.
std::string meant_choice(const OptionSpec& option, std::string_view word) {
  const std::vector<std::string> choices = split(option.choices, '|');
  const std::vector<std::string_view> names(choices.begin(), choices.end());
  if (const std::string_view name = meant_name(word, names, value_synonyms); !name.empty()) return std::string(name);
  const std::vector<std::string> parts = split(word, '-');
  // In network-delay, the last word is the more precise one.
  for (const bool takes_synonyms : {false, true}) {
    const auto table = takes_synonyms ? std::span<const Synonyms>(value_synonyms) : std::span<const Synonyms>();
    for (auto part = parts.rbegin(); part != parts.rend(); ++part) {
      if (const std::string_view name = by_synonym(*part, names, table); !name.empty()) return std::string(name);
    }
  }
  return {};
}

std::string meant_list(const OptionSpec& option, std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == ' ' || c == '+' || c == ';' || c == '|'; }, ',');
  std::vector<std::string> items;
  for (const std::string& word : split(text, ',')) {
    if (word.empty()) continue;
    const std::string item = meant_choice(option, word);
    if (item.empty()) return {};
    if (std::ranges::count(items, item) == 0) items.push_back(item);
  }
  return join(items, ",");
}

// A bare number gets `usual_unit`.
std::string meant_amount(std::string_view text, std::string_view usual_unit, std::span<const Synonyms> units) {
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  const std::string_view unit = text.substr(number.size());
  if (unit.empty()) return fmt::format("{}{}", number, usual_unit);
  const auto row = std::ranges::find_if(units, [&](const Synonyms& one) { return is_synonym(one, unit); });
  return row == units.end() ? "" : fmt::format("{}{}", number, row->meant);
}

std::string did_you_mean(std::string_view words) { return fmt::format("did you mean '{}'?", escape_controls(words)); }

bool has_choice(const OptionSpec* option, std::string_view word) {
  return option != nullptr && std::ranges::count(split(option->choices, '|'), word) > 0;
}

// "--nemesis kill" for "kill". The word must be spelled exactly.
std::string option_with_value(const VerbSpec& verb, std::string_view word) {
  for (const std::string_view name : {"target", "nemesis", "workload", "model", "reads", "consistency"}) {
    if (has_choice(find_option(verb, name), word)) return fmt::format("--{} {}", name, word);
  }
  return {};
}

bool is_description(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path.filename() == "system.toml" ? path : path / "system.toml", ignored);
}

// A text is never repeated, since it may be a password.
std::string corrected_option(const VerbSpec& verb, std::string_view name, std::string_view value) {
  const OptionSpec* option = find_option(verb, name);
  const bool is_bounded =
      option != nullptr && option->kind != OptionKind::flag && option->kind != OptionKind::value &&
      (!option->choices.empty() || (option->kind != OptionKind::text && option->kind != OptionKind::list));
  if (!is_bounded || value.empty()) return did_you_mean(fmt::format("--{}", name));
  const std::string meant = why_not(*option, value) ? meant_value(*option, value) : std::string(value);
  return did_you_mean(fmt::format("--{}{}{}", name, meant.empty() ? "" : " ", meant));
}

std::string owners_of_option(std::string_view name) {
  std::vector<std::string> owners;
  for (const VerbSpec& verb : verbs()) {
    if (std::ranges::count(options_with_set(verb), name, &OptionSpec::name) > 0)
      owners.push_back(fmt::format("`{}`", verb.name));
  }
  return join(owners, ", ");
}

// Jepsen names hosts with --nodes, and counts clients per node.
std::string advice_for_number(const VerbSpec& verb, const OptionSpec& option, std::string_view text) {
  const bool has_letter = std::ranges::any_of(text, [](unsigned char c) { return std::isalpha(c) || c == ','; });
  if (option.name == "nodes" && has_letter && find_option(verb, "inventory") != nullptr)
    return "name hosts in the file of --inventory";
  if (option.name == "concurrency" && text.ends_with('n')) return "give the number of all clients, not that per node";
  return {};
}

std::string advice_for_all_faults(const VerbSpec& verb) {
  if (verb.name == "run") return "--preset hunt samples from all faults that the system supports";
  if (verb.name == "sim") return "--preset hunt samples from all faults";
  return verb.name == "maelstrom" ? "" : "without --nemesis, all faults that the system supports are used";
}

}  // namespace

std::string_view meant_option(std::string_view word, std::span<const std::string_view> names) {
  return meant_name(word, names, option_synonyms);
}

std::string meant_value(const OptionSpec& option, std::string_view text) {
  if (option.kind == OptionKind::duration) {
    const std::string meant = meant_amount(text, "s", time_unit_synonyms);
    return parse_duration(meant).ok() ? meant : "";
  }
  if (option.kind == OptionKind::size) {
    const std::string meant = meant_amount(text, option.name == "memory-limit" ? "MiB" : "B", size_unit_synonyms);
    return parse_size(meant) ? meant : "";
  }
  if (option.kind == OptionKind::rate) {
    const std::string meant = meant_amount(text, "/s", rate_unit_synonyms);
    return parse_rate(meant) ? meant : "";
  }
  if (option.choices.empty()) return {};
  return option.kind == OptionKind::list ? meant_list(option, std::string(text)) : meant_choice(option, text);
}

std::string advice_for_subcommand(std::string_view word) {
  std::vector<std::string_view> names{"--help", "--version"};
  for (const VerbSpec& verb : verbs()) names.push_back(verb.name);
  for (const Synonyms& row : subcommand_synonyms) names.push_back(row.meant);
  if (const std::string_view name = by_synonym(word, names, subcommand_synonyms); !name.empty())
    return did_you_mean(name);
  if (has_choice(find_option(*find_verb("run"), "target"), word))
    return did_you_mean(fmt::format("run --target {}", word));
  if (is_description(word)) return did_you_mean("run --system " + shell_word(word));
  if (std::error_code ignored; std::filesystem::is_regular_file(word, ignored) && !word.ends_with(".toml"))
    return did_you_mean("check " + shell_word(word));
  const std::string_view name = by_spelling(word, names, subcommand_synonyms);
  if (!name.empty()) return did_you_mean(name);
  return word.starts_with('-') ? "the subcommand comes first, as in `faultline run --target etcd`" : "";
}

std::string advice_for_option(const VerbSpec& verb, std::string_view name, std::string_view value) {
  std::vector<std::string_view> names;
  for (const OptionSpec& option : options_with_set(verb)) names.push_back(option.name);
  for (const OptionSpec& option : common_options()) names.push_back(option.name);
  const bool is_about_output = name == "format" || name == "output" || name == "o";
  if (is_about_output && value == "json") return did_you_mean("--json");
  if (const std::string_view meant = by_synonym(name, names, option_synonyms); !meant.empty())
    return corrected_option(verb, meant, value);
  for (const auto& [needs, advice] : foreign_options) {
    if (find_option(verb, needs) != nullptr && is_synonym(advice, name)) return std::string(advice.meant);
  }
  if (const std::string words = option_with_value(verb, name); !words.empty()) return did_you_mean(words);
  // The option of another subcommand is no typing error.
  if (const std::string owners = owners_of_option(name); !owners.empty()) return "it is an option of " + owners;
  for (const Synonyms& row : option_synonyms) {
    if (is_synonym(row, name) && find_option(*find_verb("run"), row.meant) != nullptr)
      return fmt::format("--{} does that, but it is an option of {}", row.meant, owners_of_option(row.meant));
  }
  const std::string_view meant = by_spelling(name, names, option_synonyms);
  return meant.empty() ? "" : corrected_option(verb, meant, value);
}

std::string advice_for_value(const VerbSpec& verb, const OptionSpec& option, std::string_view text) {
  if (option.kind == OptionKind::number) return advice_for_number(verb, option, text);
  if (option.choices.empty()) return {};
  if (option.name == "nemesis" && text == "all") return advice_for_all_faults(verb);
  if (option.name == "target" && find_option(verb, "system") != nullptr && is_description(text))
    return did_you_mean("--system " + shell_word(text));
  for (const std::string_view other : {"run", "sim"}) {
    const bool takes_it = has_choice(find_option(*find_verb(other), option.name), text);
    if (takes_it && option.name == "target") return fmt::format("only `faultline {}` has this target", other);
  }
  if (!choice_by_synonym(option, text).empty()) return {};
  if (const std::string words = option_with_value(verb, text); !words.empty()) return did_you_mean(words);
  if (option.name == "target" && find_option(verb, "system") != nullptr && meant_value(option, text).empty())
    return "`faultline targets` lists the known systems, and `faultline init` describes another for --system";
  const OptionSpec* level = option.name == "model" ? find_option(verb, "consistency") : nullptr;
  const std::string meant_level = level == nullptr ? "" : choice_by_synonym(*level, text);
  return meant_level.empty() ? "" : did_you_mean("--consistency " + meant_level);
}

std::string advice_for_argument(const VerbSpec& verb, std::string_view word, const OptionSpec* previous) {
  if (previous != nullptr && previous->kind == OptionKind::flag && parse_flag(word).has_value())
    return fmt::format("--{0} takes no value after a space: write --{0}={1}", previous->name, word);
  const bool is_item =
      previous != nullptr && previous->kind == OptionKind::list &&
      (has_choice(previous, with_usual_names(*previous, word)) || word.find("://") != std::string_view::npos);
  if (is_item) return fmt::format("separate the values of --{} by commas, without spaces", previous->name);
  if (find_option(verb, "system") != nullptr && is_description(word))
    return did_you_mean("--system " + shell_word(word));
  if (const std::string words = option_with_value(verb, word); !words.empty()) return did_you_mean(words);
  const std::filesystem::path configuration = std::filesystem::path(word) / "run.toml";
  if (std::error_code ignored; verb.name == "run" && std::filesystem::exists(configuration, ignored))
    return did_you_mean(configuration.string());
  if (word == "help") return did_you_mean("--help");
  return verb.name == "run" && word == "test" ? "`faultline run` needs no `test` after it" : "";
}

}  // namespace faultline::cli
