#include "secrets.hpp"

#include <faultline/formats.hpp>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <vector>

namespace faultline::cli {
namespace {

constexpr std::array<std::string_view, 12> secret_names{"password",   "passwd",     "passphrase",  "secret",
                                                        "token",      "credential", "api_key",     "api-key",
                                                        "access_key", "_auth",      "requirepass", "masterauth"};
constexpr std::string_view name_characters = "abcdefghijklmnopqrstuvwxyz0123456789_-";

std::string in_lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

// The value in `= "x"`, `: x`, `=x` or `", "x"`. Prose has none, and neither has a placeholder or a table.
std::string_view value_at(std::string_view rest, bool follows_a_space) {
  const std::string_view gap = rest.substr(0, rest.find_first_not_of(" \"'=:,"));
  if (gap.empty()) return {};
  const bool is_quoted = gap.back() == '"' || gap.back() == '\'';
  // In `about = "a token", environment = …` the next word is a key, not an item of a list.
  const bool is_next_item = is_quoted && (gap.starts_with("\",") || gap.starts_with("',"));
  if (!follows_a_space && gap.find_first_of("=:") == gap.npos && !is_next_item) return {};
  rest.remove_prefix(gap.size());
  const std::string_view value =
      rest.substr(0, rest.find_first_of(is_quoted ? std::string{gap.back(), '\n'} : " \"',;&\\\r\n"));
  return value.empty() || value.front() == '{' || value.front() == '/' || value == "true" || value == "false" ? ""
                                                                                                              : value;
}

}  // namespace

void Secrets::add(std::string_view secret) {
  if (secret.size() < 4) return;
  const std::string quoted = to_json(Value(secret));
  secrets_.emplace(secret);
  secrets_.insert(quoted.substr(1, quoted.size() - 2));
}

void Secrets::add_named_in(std::string_view configuration) {
  const std::string lower = in_lower_case(configuration);
  for (const std::string_view name : secret_names) {
    for (std::size_t at = lower.find(name); at != lower.npos; at = lower.find(name, at + 1)) {
      const std::size_t end = std::min(lower.find_first_not_of(name_characters, at), lower.size());
      add(value_at(configuration.substr(end), name == "requirepass" || name == "masterauth"));
    }
  }
  for (std::size_t at = lower.find("://"); at != lower.npos; at = lower.find("://", at + 1)) {
    const std::string_view rest = configuration.substr(at + 3),
                           authority = rest.substr(0, rest.find_first_of("/ \"'\n"));
    const std::size_t colon = authority.find(':'), host = authority.rfind('@');
    if (host != authority.npos && colon < host && authority[colon + 1] != '{')
      add(authority.substr(colon + 1, host - colon - 1));
  }
}

void Secrets::add_environment() {
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable), value = text.substr(text.find('=') + 1);
    const std::string name = in_lower_case(text.substr(0, text.find('=')));
    const auto is_in_name = [&](std::string_view word) { return name.find(word) != name.npos; };
    if (name == "etcdctl_user" && value.find(':') != value.npos) add(value.substr(value.find(':') + 1));
    if (std::ranges::any_of(secret_names, is_in_name) && !value.starts_with('/') && value != "true" && value != "false")
      add(value);
  }
}

// One secret may be a part of another, so all are looked for in the original.
std::string Secrets::masked(std::string text) const {
  std::vector<std::pair<std::size_t, std::size_t>> places;
  for (const std::string& secret : secrets_) {
    for (std::size_t at = text.find(secret); at != text.npos; at = text.find(secret, at + 1))
      places.emplace_back(at, secret.size());
  }
  for (const auto& [at, size] : places) text.replace(at, size, size, '*');
  return text;
}

std::string Secrets::masked_json(std::string text) const {
  const std::string all = masked(text);
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (is_in_string && text[at] == '\\') {
      const std::size_t size =
          std::min<std::size_t>(at + 1 < text.size() && text[at + 1] == 'u' ? 6 : 2, text.size() - at);
      if (all[at] == '*') text.replace(at, size, size, '*');
      at += size - 1;
    } else if (text[at] == '"') {
      is_in_string = !is_in_string;
    } else if (is_in_string) {
      text[at] = all[at];
    }
  }
  return text;
}

}  // namespace faultline::cli
