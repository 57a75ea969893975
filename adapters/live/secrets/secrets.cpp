#include "secrets.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include <faultline/text.hpp>

#include "history/base/base64.hpp"
#include "history/base/hex.hpp"
#include "history/base/phrases.hpp"
#include "secret_search.hpp"

namespace faultline::live {
namespace {

constexpr std::size_t longest_escape = 8;  // of one byte
constexpr std::size_t longest_word = 12;
constexpr std::size_t longest_name = 64;  // of a secret, with the punctuation behind it

bool consists_of(std::string_view text, std::string_view characters) {
  return text.find_first_not_of(characters) == std::string_view::npos;
}

// Random letters often have more consonants in a row than words do.
bool is_pronounceable(std::string_view letters) {
  constexpr std::size_t longest_abbreviation = 6, most_consonants = 4;
  std::size_t consonants = 0;
  return letters.size() <= longest_abbreviation || std::ranges::all_of(letters, [&](char letter) {
           consonants = std::string_view("aeiouyAEIOUY").contains(letter) ? 0 : consonants + 1;
           return consonants <= most_consonants;
         });
}

bool is_alphanumeric(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; }

// Where the secret ends if it begins at `at`. Letters and digits stand as they are, though a line may break between them; any other byte may have become a
// few others.
std::size_t end_of_escaped(std::string_view text, std::size_t at, std::string_view secret) {
  while (!secret.empty()) {
    const auto signs = static_cast<std::size_t>(std::ranges::find_if(secret, is_alphanumeric) - secret.begin());
    secret.remove_prefix(signs);
    if (signs > 0) {
      const std::string_view word(secret.begin(), std::ranges::find_if_not(secret, is_alphanumeric));
      const std::size_t gap = text.substr(at, signs * longest_escape + word.size()).find(word);
      if (gap == std::string_view::npos) return std::string_view::npos;
      at += gap;
      continue;
    }
    at = text.find_first_not_of("\\\r\n\t ", at);
    if (at == std::string_view::npos || text[at++] != secret[0]) return std::string_view::npos;
    secret.remove_prefix(1);
  }
  return at;
}

void find_escaped(std::string_view text, std::string_view secret, Secrets::Places& places) {
  for (std::size_t at = text.find(secret.front()); at != text.npos; at = text.find(secret.front(), at + 1)) {
    if (const std::size_t end = end_of_escaped(text, at, secret); end != text.npos) places.emplace(at, end);
  }
}

// The Base64 digits that depend on the secret alone, when it begins `offset` bytes into the encoded text.
std::string base64_digits_of(std::string_view secret, std::size_t offset) {
  constexpr std::size_t digit_bits = 6;
  const std::size_t first = (8 * offset + digit_bits - 1) / digit_bits, end = 8 * (offset + secret.size()) / digit_bits;
  return to_base64(std::string(offset, '\0').append(secret)).substr(0, end).substr(std::min(first, end));
}

// The length of the longest beginning of `form` with which the text ends; 0 if that is too short to matter.
std::size_t cut_form_at_end(std::string_view text, std::string_view form) {
  for (std::size_t size = form.size(); size >= shortest_secret; --size) {
    if (text.ends_with(form.substr(0, size))) return size;
  }
  return 0;
}

struct ChangingSecret {
  std::function<std::string()> read;
  std::string last_value = {};
};

struct DeclaredSecrets {
  void add(std::string_view secret) {
    if (public_values.contains(secret) || !values.emplace(secret).second) return;
    auto more = std::make_shared<Secrets>(*secrets);
    more->add(secret);
    secrets = std::move(more);
  }

  std::mutex mutex;
  std::set<std::string, std::less<>> values, public_values;
  std::map<std::string, ChangingSecret> changing;  // by source
  std::shared_ptr<const Secrets> secrets = std::make_shared<Secrets>();
};

DeclaredSecrets& secrets_of_this_process() {
  static DeclaredSecrets declared;
  return declared;
}

}  // namespace

bool is_ordinary_word(std::string_view text) {
  constexpr std::size_t longest_number = 7;
  constexpr std::string_view lower_case = "abcdefghijklmnopqrstuvwxyz", upper_case = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";
  if (consists_of(text, "0123456789")) return text.size() <= longest_number;
  const bool has_letters_alone =
      consists_of(text, upper_case) || consists_of(text.substr(upper_case.contains(text.front()) ? 1 : 0), lower_case);
  return has_letters_alone && text.size() <= longest_word && is_pronounceable(text);
}

void Secrets::add_form(std::string form, std::size_t least_bytes) {
  // Masking a line break would join two lines of a log.
  if (form.size() >= least_bytes && form.find('\n') == std::string::npos) forms_.insert(std::move(form));
}

void Secrets::add(std::string_view secret) {
  constexpr std::size_t shortest_base64 = 7;
  if (secret.size() < shortest_secret) return;
  for (std::size_t offset = 0; offset < 3; ++offset) add_form(base64_digits_of(secret, offset), shortest_base64);
  if (is_ordinary_word(secret)) {
    words_.emplace(secret);
    return;
  }
  for (std::string& line : split(secret, '\n')) add_form(std::move(line), shortest_secret);
  for (const char quote : {'\0', '"', '\''}) add_form(escape_controls(secret, quote), shortest_secret);
  for (const std::string_view kept : {"", "-._~", "-._~/", "-._*", "-._~!*'()"}) {
    for (const bool in_upper_case : {true, false})
      add_form(percent_encoded(secret, kept, in_upper_case), shortest_secret);
  }
  const std::string in_ascii = nlohmann::json(secret).dump(-1, ' ', true, nlohmann::json::error_handler_t::replace);
  add_form(in_ascii.substr(1, in_ascii.size() - 2), shortest_secret);
  // The login `postgres:postgres` would match `postgres://postgres`.
  if (std::ranges::all_of(split(secret, ':'), is_ordinary_word)) return;
  // With fewer letters and digits than this, ordinary text would match.
  if (std::ranges::count_if(secret, is_alphanumeric) >= 6)
    escapable_.emplace(std::ranges::find_if(secret, is_alphanumeric), secret.end());
}

void Secrets::allow_those_in(std::string_view text) {
  std::erase_if(forms_, [text](const std::string& form) { return text.find(form) != std::string_view::npos; });
  std::erase_if(escapable_, [text](const std::string& secret) {
    Places places;
    find_escaped(text, secret, places);
    return !places.empty();
  });
}

void Secrets::allow_those_made_of(std::string_view characters) {
  std::erase_if(forms_, [&](const std::string& form) { return form.find_first_not_of(characters) == form.npos; });
  const auto can_match = [&](char c) { return !is_alphanumeric(c) || characters.find(c) != characters.npos; };
  std::erase_if(escapable_, [&](const std::string& secret) { return std::ranges::all_of(secret, can_match); });
}

std::size_t Secrets::longest() const {
  std::size_t size = words_.empty() ? 0 : longest_name + longest_word;
  for (const std::string& form : forms_) size = std::max(size, form.size());
  for (const std::string& secret : escapable_) size = std::max(size, longest_escape * secret.size());
  return size;
}

// One secret may be a part of another, so all are looked for in the original.
Secrets::Places Secrets::places_in(std::string_view text, TextKind kind) const {
  constexpr std::string_view clip_mark = "… (";
  Places places;
  if (empty()) return places;
  if (std::ranges::any_of(words_, [text](const std::string& word) { return text.contains(word); })) {
    for (const std::string_view named : find_secrets_in(text, kind)) {
      const auto begin = static_cast<std::size_t>(named.data() - text.data());
      if (words_.contains(named)) places.emplace(begin, begin + named.size());
    }
  }
  for (const std::string& secret : escapable_) find_escaped(text, secret, places);
  for (const std::string& form : forms_) {
    for (std::size_t at = text.find(form); at != std::string::npos; at = text.find(form, at + 1))
      places.emplace(at, at + form.size());
  }
  for (std::size_t cut = text.find(clip_mark); cut != std::string::npos; cut = text.find(clip_mark, cut + 1)) {
    for (const std::string& form : forms_) {
      if (const std::size_t size = cut_form_at_end(text.substr(0, cut), form); size > 0)
        places.emplace(cut - size, cut);
    }
  }
  return places;
}

std::string Secrets::masked(std::string text, TextKind kind) const {
  for (const auto& [begin, end] : places_in(text, kind))
    std::replace_if(text.data() + begin, text.data() + end, [](char c) { return c != '\n'; }, '*');
  return text;
}

void declare_secret(std::string_view secret) {
  DeclaredSecrets& declared = secrets_of_this_process();
  const std::lock_guard lock(declared.mutex);
  declared.add(secret);
}

void declare_public(std::string_view value) {
  DeclaredSecrets& declared = secrets_of_this_process();
  const std::scoped_lock lock(declared.mutex);
  declared.public_values.emplace(value);
  if (declared.values.erase(std::string(value)) == 0) return;
  auto others = std::make_shared<Secrets>();
  for (const std::string& secret : declared.values) others->add(secret);
  declared.secrets = std::move(others);
}

bool is_public(std::string_view value) {
  DeclaredSecrets& declared = secrets_of_this_process();
  const std::scoped_lock lock(declared.mutex);
  return declared.public_values.contains(value);
}

void declare_changing_secret(const std::string& source, std::function<std::string()> read) {
  DeclaredSecrets& declared = secrets_of_this_process();
  const std::lock_guard lock(declared.mutex);
  declared.changing[source] = {std::move(read)};
}

std::shared_ptr<const Secrets> declared_secrets() {
  DeclaredSecrets& declared = secrets_of_this_process();
  const std::lock_guard lock(declared.mutex);
  for (auto& [source, secret] : declared.changing) {
    const std::string value = secret.read();
    if (std::exchange(secret.last_value, value) != value) declared.add(value);
  }
  return declared.secrets;
}

std::string mask_secrets(std::string text) { return declared_secrets()->masked(std::move(text)); }

}  // namespace faultline::live
