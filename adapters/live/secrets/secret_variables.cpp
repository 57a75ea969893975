#include "secret_variables.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <map>

#include "secret_search.hpp"

namespace faultline::live {
namespace {

// Where each secret begins, and its size. The longest one counts.
using SecretSpans = std::map<std::size_t, std::size_t>;

std::string variable_holding(std::string_view name, const std::string& secret) {
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const std::size_t equals = text.find('=');
    if (text.starts_with(secret_variable_prefix) && text.substr(equals + 1) == secret)
      return std::string(text.substr(0, equals));
  }
  std::string first(secret_variable_prefix);
  for (const unsigned char c : name) first += std::isalnum(c) != 0 ? static_cast<char>(std::toupper(c)) : '_';
  std::string variable = first;
  for (int number = 2; std::getenv(variable.c_str()) != nullptr; ++number)
    variable = fmt::format("{}_{}", first, number);
  ::setenv(variable.c_str(), secret.c_str(), 1);
  return variable;
}

struct SecretReference {
  std::size_t begin = 0, size = 0;
  std::string variable;
};

std::vector<SecretReference> references_in(const std::string& text) {
  const std::string opening = fmt::format("<{}", secret_variable_prefix);
  std::vector<SecretReference> references;
  for (std::size_t at = text.find(opening); at != text.npos; at = text.find(opening, at + 1)) {
    const std::size_t end = text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", at + 1);
    if (end != text.npos && text[end] == '>')
      references.push_back({at, end + 1 - at, text.substr(at + 1, end - at - 1)});
  }
  return references;
}

SecretSpans secrets_in_value(std::string_view name, const std::string& value, TextKind kind) {
  const std::vector<SecretReference> references = references_in(value);
  SecretSpans spans;
  const auto add = [&](std::size_t begin, std::size_t size) {
    const auto overlaps = [&](const SecretReference& one) {
      return one.begin < begin + size && begin < one.begin + one.size;
    };
    if (std::ranges::any_of(references, overlaps)) return;
    declare_secret(value.substr(begin, size));
    spans[begin] = std::max(spans[begin], size);
  };
  if (is_secret(name, value, kind)) add(0, value.size());
  std::vector<std::string> known = secrets_of_environment();
  for (const std::string_view secret : find_secrets_in(value, kind)) {
    add(static_cast<std::size_t>(secret.data() - value.data()), secret.size());
    known.emplace_back(secret);
  }
  // The shell may have put a variable's value here, and a command may repeat a secret without its name.
  for (const std::string& secret : known) {
    if (secret.size() < shortest_secret || is_ordinary_word(secret)) continue;
    for (std::size_t at = value.find(secret); at != value.npos; at = value.find(secret, at + 1)) add(at, secret.size());
  }
  return spans;
}

}  // namespace

std::string conceal_secrets(std::string_view name, const std::string& value, TextKind kind) {
  if (const std::string revealed = reveal_secrets(value); is_public(revealed)) return revealed;
  std::string concealed;
  std::size_t copied = 0;
  for (const auto [begin, size] : secrets_in_value(name, value, kind)) {
    if (begin < copied) continue;
    const std::string secret = value.substr(begin, size);
    concealed += fmt::format("{}<{}>", value.substr(copied, begin - copied), variable_holding(name, secret));
    copied = begin + size;
  }
  return concealed + value.substr(copied);
}

std::string reveal_secrets(std::string text) {
  const std::vector<SecretReference> references = references_in(text);
  for (auto reference = references.rbegin(); reference != references.rend(); ++reference) {
    if (const char* secret = std::getenv(reference->variable.c_str()))
      text.replace(reference->begin, reference->size, secret);
  }
  return text;
}

std::vector<std::string> unset_secret_variables(const std::string& text) {
  std::vector<std::string> unset;
  for (const SecretReference& reference : references_in(text)) {
    if (std::getenv(reference.variable.c_str()) == nullptr) unset.push_back(reference.variable);
  }
  return unset;
}

}  // namespace faultline::live
