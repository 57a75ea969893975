// Secrets: passwords and tokens, and their removal from text that a system under test has written.
//
// The declared secrets, which include those that secret_search.hpp finds, belong to the process, like the environment
// that they come from. They are masked where foreign text enters a run's record, so that nothing derived from the record
// can hold them.
// Thread rules: the functions may be called from any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>

namespace faultline::live {

// In bytes. A shorter text would be found everywhere.
inline constexpr std::size_t shortest_secret = 4;

// Whether it could be a word or a number of any text, as the passwords `test` and `1234` could: up to 12 letters in one
// case or with a capital, or up to 7 digits.
bool is_ordinary_word(std::string_view text);

enum class TextKind : std::uint8_t {
  literal,        // the value of an option or a variable, which has no placeholders
  configuration,  // also a command
  source_code,
  log,
};

class Secrets {
 public:
  using Places = std::set<std::pair<std::size_t, std::size_t>>;  // where each begins and ends; they may overlap

  // It is also found in Base64, and under any escaping that keeps letters and digits. One that is too short is
  // ignored. An ordinary word is found only where a name or the syntax around it says that it is a secret.
  void add(std::string_view secret);
  // Stops masking the forms that occur in this text.
  void allow_those_in(std::string_view text);
  // Stops masking the forms that consist of these characters alone.
  void allow_those_made_of(std::string_view characters);

  [[nodiscard]] bool empty() const { return forms_.empty() && words_.empty(); }
  // The most bytes that are needed to recognise one.
  [[nodiscard]] std::size_t longest() const;
  // Each secret becomes as many asterisks, so that offsets into the text stay true. So does the beginning of one that
  // clip() has cut.
  [[nodiscard]] std::string masked(std::string text, TextKind kind = TextKind::configuration) const;
  [[nodiscard]] Places places_in(std::string_view text, TextKind kind = TextKind::configuration) const;

 private:
  void add_form(std::string form, std::size_t least_bytes);

  std::set<std::string> forms_;
  std::set<std::string> escapable_;  // secrets from their first letter or digit on
  std::set<std::string, std::less<>> words_;
};

void declare_secret(std::string_view secret);
// Declares that this value is no secret, whatever name it has been or will be given under.
void declare_public(std::string_view value);
bool is_public(std::string_view value);
// Declares a secret that may change, such as the content of a file. declared_secrets() calls `read` each time, so that a
// new value is known before any text that repeats it is masked. Former values stay secret. A second call with the same
// `source` replaces its reader.
void declare_changing_secret(const std::string& source, std::function<std::string()> read);
// Those declared so far; never null.
std::shared_ptr<const Secrets> declared_secrets();
// The text without the declared secrets.
std::string mask_secrets(std::string text);

}  // namespace faultline::live
