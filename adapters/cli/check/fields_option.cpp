#include "fields_option.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <filesystem>

#include "adapters/platform/read_file.hpp"
#include "history/base/phrases.hpp"
#include "history/read/mapping/mapping.hpp"

namespace faultline::cli {

namespace {

// The path of a file may hold an = or a comma, too. It is told from entries by its slash, and by being there.
bool is_mapping_path(std::string_view text) {
  std::error_code ignored;
  return text.find('/') != std::string_view::npos && std::filesystem::is_regular_file(text, ignored);
}

bool names_mapping_file(std::string_view item) {
  return item.find('=') == std::string_view::npos || is_mapping_path(item);
}

std::vector<std::string> items_of_fields(const Request& asked) {
  const std::string text = asked.fields.text();
  if (is_mapping_path(text)) return {text};
  const std::vector<std::string_view> items = mapped::split_items(text);
  return {items.begin(), items.end()};
}

Result<std::vector<FieldName>> entries_of_item(const std::string& item) {
  if (!names_mapping_file(item)) {
    auto entry = mapped::parse_item(item);
    if (!entry) return in_file("--fields", entry.error());
    return std::vector{std::move(entry).value()};
  }
  if (std::error_code ignored;
      !std::filesystem::exists(item, ignored) || std::filesystem::is_directory(item, ignored)) {
    return Error::bad_input(
        fmt::format("--fields takes NAME=VALUE or a file of such lines, found {}", escape_controls(item)),
        "correct the file's path, or write entries such as key=input.key,fail=Busy|Refused");
  }
  auto text = read_file(item);
  if (!text) return text.error();
  auto entries = mapped::parse_file(std::move(text).value());
  if (!entries) return in_file(escape_controls(item), entries.error());
  return entries;
}

}  // namespace

Result<ReadOptions> history_options(const Request& asked) {
  ReadOptions options{.format = *parse_format(asked.format()), .independent = asked.independent()};
  const std::string order = asked.order();
  if (order != "auto") options.order = order == "time" ? LineOrder::time : LineOrder::lines;
  for (const std::string& item : items_of_fields(asked)) {
    const auto entries = entries_of_item(item);
    if (!entries) return entries.error();
    options.fields.insert(options.fields.end(), entries.value().begin(), entries.value().end());
  }
  return options;
}

Value reading_of(const Request& asked) {
  std::vector<Value::Entry> options;
  for (const Option& option : OptionList{asked.format, asked.order}) {
    if (option.text() != "auto") options.emplace_back(option.name(), option.text());
  }
  if (asked.independent()) options.emplace_back("independent", true);
  if (const auto read = history_options(asked); read && !read.value().fields.empty()) {
    std::vector<std::string> entries;
    for (const auto& [left, right] : read.value().fields) entries.push_back(fmt::format("{}={}", left, right));
    options.emplace_back("fields", join(entries, ","));
  }
  return options.empty() ? Value() : Value::map(std::move(options));
}

Result<ReadOptions> history_options(const Request& asked, const Value& read_with) {
  auto given = history_options(asked);
  if (!given) return given;
  ReadOptions& options = given.value();
  const auto stored = [&](const char* name) {
    return !asked[name].is_given() && read_with.get(name).is_string() ? read_with.get(name).as_text() : "";
  };
  options.format = parse_format(stored("format")).value_or(options.format);
  if (!stored("order").empty()) options.order = stored("order") == "time" ? LineOrder::time : LineOrder::lines;
  options.independent = options.independent || read_with.get("independent") == Value(true);
  for (const std::string_view item : mapped::split_items(stored("fields"))) {
    auto entry = mapped::parse_item(item);
    if (!entry) return in_file("the certificate's mapping", entry.error());
    options.fields.push_back(std::move(entry).value());
  }
  return given;
}

std::string repeated_fields(const Request& asked) {
  std::vector<std::string> items = items_of_fields(asked);
  for (std::string& item : items) {
    std::error_code ignored;
    if (names_mapping_file(item)) item = std::filesystem::absolute(item, ignored).string();
  }
  return join(items, ",");
}

std::string fields_with(const Request& asked, std::string_view additions) {
  std::vector<std::string> items = items_of_fields(asked);
  items.emplace_back(additions);
  return mapped::as_option(join(items, ","));
}

}  // namespace faultline::cli
