#include "secret_search.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdint>
#include <fstream>
#include <initializer_list>
#include <mutex>
#include <optional>
#include <unordered_set>
#include <utility>

#include "secret_variables.hpp"

namespace faultline::live {
namespace {

using Spellings = std::initializer_list<std::string_view>;
constexpr std::size_t not_found = std::string_view::npos;

bool is_among(std::string_view word, Spellings words) { return std::ranges::find(words, word) != words.end(); }

bool is_name_character(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.';
}

// "x-api-key" of X_API.Key, and "db-pass" of dbPass.
std::string normal_name(std::string_view name) {
  std::string normal;
  bool follows_lower_case = false;
  for (const char c : name) {
    const auto byte = static_cast<unsigned char>(c);
    if (follows_lower_case && std::isupper(byte) != 0) normal += '-';
    follows_lower_case = std::islower(byte) != 0;
    normal += c == '_' || c == '.' ? '-' : static_cast<char>(std::tolower(byte));
  }
  return normal;
}

// REQUIRES: a normal name.
bool names_a_secret(const std::string& name) {
  const std::string_view last = std::string_view(name).substr(name.rfind('-') + 1);
  const auto has_any = [&name](Spellings parts) {
    return std::ranges::any_of(parts, [&name](std::string_view part) { return name.find(part) != not_found; });
  };
  const bool is_a_setting = is_among(last, {"file", "path", "dir", "directory", "name", "url", "ttl", "timeout",
                                            "length", "size", "count", "type", "mode", "tokens"});
  if (is_a_setting || has_any({"--no-", "--skip-", "cluster-token"})) return false;
  if (is_among(last, {"pass", "pwd", "pw", "encrypt", "auth"})) return true;
  // Most keys are those of a store.
  if (last == "key")
    return has_any({"api-",   "access-",  "account-", "admin-",  "app-",     "auth-",   "cluster-",
                    "crypt",  "gossip-",  "hmac-",    "jwt-",    "license-", "master-", "private-",
                    "secret", "service-", "session-", "shared-", "signing-", "token",   "unseal-"});
  return has_any({"password", "passwd", "passphrase", "secret", "token", "credential", "authorization", "cookie",
                  "requirepass", "masterauth", "apikey", "api-key", "access-key", "private-key", "key-data"});
}

// As `password-file` and `keyfile` do, and `token` may. REQUIRES: a normal name.
bool may_name_file_of_secret(std::string name) {
  if (names_a_secret(name)) return true;
  if (name.contains("pub") || !(name.ends_with("file") || name.ends_with("path"))) return false;
  name.resize(name.size() - std::string_view("file").size());
  if (name.ends_with('-')) name.pop_back();
  return name.ends_with("key") || names_a_secret(name);
}

// As in `TOKEN_ENV = "STORE_TOKEN"`.
bool is_name_of_variable(std::string_view text) {
  return text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == not_found && names_a_secret(normal_name(text));
}

bool is_number(std::string_view text) { return text.find_first_not_of("0123456789") == not_found; }

// Whether the value under this secret's name says how to log in, as in --auth=basic, or where the key is.
bool is_setting(const std::string& name, std::string_view value) {
  const auto is_extension = [value](const char* extension) { return value.ends_with(extension); };
  if (!name.contains("pass") && std::ranges::any_of(std::array{".pem", ".key", ".crt"}, is_extension)) return true;
  if (name.contains("token-") && is_number(value)) return true;
  const bool takes_a_method =
      name.ends_with("auth") || name.ends_with("auth-token") || name.contains("token-") || name.ends_with("encrypt");
  return takes_a_method && (value.size() < shortest_secret || is_ordinary_word(value));
}

// What follows the identifier with which the text begins.
std::string_view behind_identifier(std::string_view text) {
  return {std::ranges::find_if_not(text, [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; }), text.end()};
}

// Whether it stands for a value that is elsewhere, or opens a table or a list.
bool is_placeholder(std::string_view value, TextKind kind) {
  const char first = value.front();
  const std::string_view rest = value.substr(1);
  if (kind == TextKind::log) return std::string_view("{<[(").contains(first) || (first == '$' && !rest.contains('$'));
  // Stored options name the variable that holds a secret in this way.
  if (first == '<') return kind == TextKind::literal ? behind_identifier(rest) == ">" : rest.ends_with('>');
  if (kind == TextKind::literal) return false;
  if (first == '$') {
    const std::string_view behind = behind_identifier(rest);
    return rest.starts_with('{') || rest.starts_with('(') || behind.empty() || behind.starts_with('/');
  }
  const auto behind = std::ranges::find_if_not(rest, is_name_character);
  if (first == '{') return behind == rest.end() || std::string_view("{}|=: ").contains(*behind);
  return first == '[' && (behind == rest.end() || *behind == ']' || *behind == '[');
}

// Placeholders, switches and the names of files stand where a secret could.
bool may_be_secret(std::string_view value, TextKind kind, const std::filesystem::path& directory) {
  constexpr std::size_t longest_path = 255;
  if (value.empty() || is_placeholder(value, kind)) return false;
  if (kind == TextKind::source_code && (is_ordinary_word(value) || is_name_of_variable(value))) return false;
  if (is_among(normal_name(value), {"true", "false", "on", "off", "yes", "no", "null", "none", "required", "optional"}))
    return false;
  const bool may_be_path = value.size() <= longest_path && value.find_first_of("./") != not_found;
  std::error_code ignored;
  return !may_be_path || !std::filesystem::exists(directory / value, ignored);
}

std::string_view up_to(std::string_view text, std::string_view ends) {
  return text.substr(0, text.find_first_of(ends));
}

std::string_view without_leading(std::string_view text, std::string_view characters) {
  return text.substr(std::min(text.find_first_not_of(characters), text.size()));
}

std::string_view bare_word(std::string_view text) { return up_to(text, " \t\"',;&\\<\r\n"); }

// It ends at a blank, or where a connection string goes on with its next setting.
std::string_view literal_word(std::string_view text) {
  std::string_view word = up_to(text, " \t\r\n");
  for (std::size_t at = word.find_first_of(";&,"); at != not_found; at = word.find_first_of(";&,", at + 1)) {
    const std::string_view next = word.substr(at + 1);
    const auto behind_name = std::ranges::find_if_not(next, is_name_character);
    if (behind_name != next.begin() && behind_name != next.end() && *behind_name == '=') word = word.substr(0, at);
  }
  return word.substr(0, word.find_last_not_of("\"';,") + 1);
}

std::string_view up_to_quote(std::string_view text, char quote) {
  std::size_t end = 0;
  while (end < text.size() && text[end] != quote && text[end] != '\n') end += text[end] == '\\' ? 2 : 1;
  return text.substr(0, end);
}

// What follows a name: the punctuation, and the word or string behind it.
struct Assignment {
  std::string_view gap, value;
  bool is_quoted = false;
  bool ends_its_line = false;

  [[nodiscard]] bool has_operator() const {
    const bool compares = gap.find("==") != not_found || gap.find("::") != not_found;
    return gap.find_first_of("=:>") != not_found && gap.find_first_of(",\n") == not_found && !compares;
  }
  // As in `"--token", "x"`. In `about = "a token", environment = …` the next word is a key, not an item.
  [[nodiscard]] bool is_next_item() const { return is_quoted && (gap.starts_with("\",") || gap.starts_with("',")); }
  [[nodiscard]] bool is_next_word() const {
    return gap.starts_with(' ') && without_leading(gap, " \t").size() == (is_quoted ? 1 : 0);
  }
};

Assignment assignment_in(std::string_view rest) {
  Assignment found;
  std::size_t begin = rest.find_first_of("\"'") == 0 ? 1 : 0;
  const bool is_in_list = rest.substr(begin).starts_with(',');
  begin = std::min(rest.find_first_not_of(is_in_list ? ", \t\r\n" : "=:> \t", begin), rest.size());
  found.is_quoted = begin < rest.size() && (rest[begin] == '"' || rest[begin] == '\'');
  found.gap = rest.substr(0, begin + (found.is_quoted ? 1 : 0));
  rest.remove_prefix(found.gap.size());
  found.value = found.is_quoted ? up_to_quote(rest, found.gap.back()) : bare_word(rest);
  const std::string_view behind = without_leading(rest.substr(found.value.size()), "\"'; \t\r");
  found.ends_its_line = behind.empty() || behind.starts_with('\n');
  return found;
}

// In a literal text any character may belong to the value, even a quote that has no partner at the end of the word.
Assignment literal_assignment_in(std::string_view rest) {
  Assignment found = assignment_in(rest);
  if (found.is_quoted) {
    const std::string_view behind = rest.substr(std::min(found.gap.size() + found.value.size(), rest.size()));
    if (behind.size() == 1 || (!behind.empty() && std::string_view(" \t\r\n,;&]})").contains(behind[1]))) return found;
    found.gap.remove_suffix(1);
    found.is_quoted = false;
  }
  if (rest.starts_with('=') && !literal_word(rest.substr(1)).empty()) found.gap = rest.substr(0, 1);
  found.value = literal_word(rest.substr(found.gap.size()));
  return found;
}

class SecretSearch {
 public:
  SecretSearch(std::string_view text, TextKind kind, const std::filesystem::path& directory)
      : text_(text), kind_(kind), directory_(directory) {}

  std::vector<std::string_view> run() && {
    for (auto begin = text_.begin(); begin != text_.end();) {
      begin = std::find_if(begin, text_.end(), is_name_character);
      const auto end = std::find_if_not(begin, text_.end(), is_name_character);
      if (begin != end) read_behind(std::string_view(begin, end));
      begin = end;
    }
    find_in_urls();
    if (is_given_by_user()) find_in_queries();
    find_in_data_source_names();
    find_private_keys();
    return std::move(found_);
  }

 private:
  [[nodiscard]] bool is_given_by_user() const { return kind_ == TextKind::literal || kind_ == TextKind::configuration; }
  [[nodiscard]] Assignment assignment_behind(std::string_view word) const {
    return kind_ == TextKind::literal ? literal_assignment_in(behind(word)) : assignment_in(behind(word));
  }
  [[nodiscard]] std::size_t offset_of(std::string_view part) const {
    return static_cast<std::size_t>(part.data() - text_.data());
  }
  [[nodiscard]] std::string_view behind(std::string_view part) const {
    return text_.substr(offset_of(part) + part.size());
  }
  [[nodiscard]] bool begins_a_line(std::string_view word) const {
    const std::string_view before = text_.substr(0, offset_of(word));
    const std::size_t last = before.find_last_not_of(" \t");
    return last == not_found || before[last] == '\n' || before[last] == '"' || before[last] == '\'';
  }

  void add(std::string_view value) {
    if (!may_be_secret(value, kind_, directory_)) return;
    found_.push_back(value);
    // The program that gets the value may take a part of it for the end.
    const std::string_view start = bare_word(value);
    if (kind_ == TextKind::literal && start != value && !is_ordinary_word(start)) found_.push_back(start);
  }

  void read_behind(std::string_view word) {
    if (is_given_by_user()) read_short_option(word);
    // Most words of a log are numbers, or have occurred before.
    if (std::isdigit(static_cast<unsigned char>(word.front())) != 0 || plain_words_.contains(word)) return;
    if (is_among(word, {"Bearer", "BY"}) || is_among(word, {"-u", "--user", "ETCDCTL_USER"}))
      return read_credentials(word);
    const std::string name = normal_name(word);
    if (!names_a_secret(name)) return void(plain_words_.insert(word));
    const bool is_reference =
        text_.substr(0, offset_of(word)).ends_with('<') && word.starts_with(secret_variable_prefix);
    const Assignment next = assignment_behind(word);
    if (is_reference || !is_assigned(word, name, next) || is_setting(name, next.value)) return;
    const std::string_view scheme = up_to(next.value, " ");
    if (!is_among(normal_name(scheme), {"bearer", "basic", "token", "api-key"})) return add(next.value);
    add(bare_word(without_leading(behind(scheme), " ")));
  }

  // Some clients take the password in an option of one letter, which means something else to other programs.
  void read_short_option(std::string_view word) {
    if (is_among(word, {"mysql", "mysqladmin", "mysqldump", "mariadb", "mariadb-admin", "mariadb-dump"})) {
      short_option_ = {"-p", /*takes_next_word=*/false, offset_of(word)};
    } else if (is_among(word, {"mongo", "mongosh", "mongodump", "mongorestore", "cqlsh", "sshpass"})) {
      short_option_ = {"-p", /*takes_next_word=*/true, offset_of(word)};
    } else if (is_among(word, {"redis-cli", "valkey-cli", "redis-benchmark"})) {
      short_option_ = {"-a", /*takes_next_word=*/true, offset_of(word)};
    }
    if (!short_option_ || !word.starts_with(short_option_->name)) return;
    const ShortOption option = *std::exchange(short_option_, std::nullopt);
    const std::string_view between = text_.substr(option.program_at, offset_of(word) - option.program_at);
    if (between.find_first_of(";|&]") != not_found) return;
    const std::string_view rest = text_.substr(offset_of(word) + option.name.size());
    const bool is_quoted_alone = text_[offset_of(word) - 1] == '"' || text_[offset_of(word) - 1] == '\'';
    if (!is_quoted_alone && (rest.starts_with('"') || rest.starts_with('\'')))
      return add(up_to_quote(rest.substr(1), rest.front()));
    if (!bare_word(rest).empty()) return add(bare_word(rest));
    if (option.takes_next_word) add(assignment_in(rest).value);
  }

  [[nodiscard]] bool is_assigned(std::string_view word, const std::string& name, const Assignment& next) const {
    const bool is_flag = word.starts_with('-');
    if (next.value.starts_with("--") && next.gap != "=") return false;
    if (is_flag && (next.has_operator() || next.is_next_item())) return true;
    if (kind_ == TextKind::source_code) return next.has_operator() && next.is_quoted;
    if (kind_ == TextKind::log) {
      // Prose has colons too, and short tokens are those of locks and parsers.
      constexpr std::size_t shortest_logged_token = 16;
      if (name.ends_with("authorization")) return next.has_operator();
      if (name.find("token") != not_found && next.value.size() < shortest_logged_token) return false;
      const bool is_word = next.value.find_first_not_of("abcdefghijklmnopqrstuvwxyz.", 1) == not_found;
      const bool is_field = next.gap == ":" || (next.ends_its_line && !is_word);  // of a Go struct, or of YAML
      return next.has_operator() && (next.is_quoted || next.gap == "=" || (is_field && word.find('.') == not_found));
    }
    if (next.has_operator() || next.is_next_item()) return true;
    const bool is_directive = begins_a_line(word) && next.ends_its_line;
    const bool takes_next_word = is_flag || is_among(word, {"requirepass", "masterauth"});
    return next.is_next_word() && (takes_next_word || is_directive || next.is_quoted);
  }

  // `Bearer x`, SQL's `IDENTIFIED BY 'x'`, and `--user name:x`.
  void read_credentials(std::string_view word) {
    const Assignment next = assignment_behind(word);
    if (word == "Bearer") {
      if (next.gap == " " && !is_among(next.value, {"token", "tokens", "authentication"})) add(next.value);
    } else if (word == "BY") {
      if (next.is_quoted && text_.substr(0, offset_of(word)).ends_with("IDENTIFIED ")) add(next.value);
    } else if (const std::size_t colon = next.value.find(':'); colon != not_found) {
      // Containers take a user and a group in the same form.
      constexpr std::size_t longest_group_number = 5;
      const std::string_view user = next.value.substr(0, colon), password = next.value.substr(colon + 1);
      const bool is_group_number = is_number(password) && (is_number(user) || password.size() <= longest_group_number);
      if (password != user && password != "nogroup" && !is_group_number) add(password);
    }
  }

  void find_in_urls() {
    for (std::size_t at = text_.find("://"); at != not_found; at = text_.find("://", at + 1)) {
      const std::string_view authority = up_to(text_.substr(at + 3), "/ \"'\n");
      if (const std::size_t host = authority.rfind('@'); host != not_found) read_login(authority.substr(0, host));
    }
  }

  // A token may stand in place of the user. In logs and programs that name more often belongs to an address.
  void read_login(std::string_view login) {
    constexpr std::size_t shortest_token = 16;
    const std::string_view user = up_to(login, ":"), password = login.substr(std::min(user.size() + 1, login.size()));
    add(password);
    const bool has_placeholders = kind_ != TextKind::literal && login.find_first_of("{$") != not_found;
    if (!is_given_by_user() || has_placeholders || is_ordinary_word(login)) return;
    if (password.empty() || may_be_secret(password, kind_, directory_)) add(login);
    if (user.size() >= shortest_token) add(user);
  }

  // The key of a store is short, or a placeholder.
  void find_in_queries() {
    constexpr std::size_t shortest_key = 12;
    for (const std::string_view name : {"?key=", "&key=", "?sig=", "&sig=", "?signature=", "&signature="}) {
      for (std::size_t at = text_.find(name); at != not_found; at = text_.find(name, at + 1)) {
        const std::string_view value = bare_word(text_.substr(at + name.size()));
        if (value.size() >= shortest_key && !is_ordinary_word(value) && !value.contains('{')) add(value);
      }
    }
  }

  // Go's MySQL driver takes `user:password@tcp(host)/database`.
  void find_in_data_source_names() {
    for (std::size_t at = text_.find("@tcp("); at != not_found; at = text_.find("@tcp(", at + 1)) {
      const std::size_t begin = text_.find_last_of(" \t\n\"'(", at) + 1;
      const std::string_view login = text_.substr(begin, at - begin);
      if (const std::size_t colon = login.rfind(':'); colon != not_found) add(login.substr(colon + 1));
    }
  }

  void find_private_keys() {
    constexpr std::string_view mark = "PRIVATE KEY-----";
    constexpr std::size_t shortest_line = 16;
    for (std::size_t at = text_.find(mark); at != not_found; at = text_.find(mark, at + 1)) {
      std::string_view body = text_.substr(at + mark.size());
      const std::size_t end = body.find("-----");
      if (end == not_found || !body.substr(end).starts_with("-----END")) continue;
      for (body = body.substr(0, end); !body.empty();) {
        const std::string_view line = up_to(body, " \r\n\\");
        if (line.size() >= shortest_line) found_.push_back(line);
        body.remove_prefix(std::min(body.size(), line.size() + (body.substr(line.size()).starts_with('\\') ? 2 : 1)));
      }
    }
  }

  struct ShortOption {
    std::string_view name;
    bool takes_next_word = false;
    std::size_t program_at = 0;
  };

  const std::string_view text_;
  const TextKind kind_;
  const std::filesystem::path& directory_;
  std::vector<std::string_view> found_;
  std::unordered_set<std::string_view> plain_words_;
  std::optional<ShortOption> short_option_;  // that the last program takes
};

// Nothing for a file that is larger, or is no text.
std::string text_of_small_file(const std::filesystem::path& file, std::uintmax_t most_bytes) {
  std::error_code error;
  const std::uintmax_t bytes = std::filesystem::file_size(file, error);
  if (error || bytes > most_bytes) return {};
  std::string text(bytes, '\0');
  std::ifstream(file, std::ios::binary).read(text.data(), std::ssize(text));
  return text.contains('\0') ? std::string() : text;
}

// The contents of the files that the text names under the name of a secret. One of several lines with blanks is
// configuration instead, or a certificate.
std::vector<std::string> secrets_in_named_files(std::string_view text, const std::filesystem::path& directory) {
  constexpr std::uintmax_t most_bytes = 4096;
  constexpr std::string_view here = "{here}/";
  std::vector<std::string> secrets;
  for (auto begin = text.begin(), end = begin;
       (begin = std::find_if(end, text.end(), is_name_character)) != text.end();) {
    end = std::find_if_not(begin, text.end(), is_name_character);
    if (!may_name_file_of_secret(normal_name({begin, end}))) continue;
    std::string_view file = assignment_in({end, text.end()}).value;
    if (file.starts_with(here)) file.remove_prefix(here.size());
    std::string content = text_of_small_file(directory / file, most_bytes);
    content.resize(content.find_last_not_of(" \r\n") + 1);
    if (!content.empty() && !(content.contains(' ') && content.contains('\n'))) secrets.push_back(std::move(content));
  }
  return secrets;
}

std::string without_backslashes(std::string_view text) {
  std::string plain;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const bool is_escape = text[at] == '\\' && at + 1 < text.size();
    if (is_escape) ++at;
    plain += is_escape && text[at] == 'n' ? '\n' : text[at];
  }
  return plain;
}

}  // namespace

TextKind kind_of_file(const std::filesystem::path& file) {
  const bool is_source = is_among(file.extension().string(),
                                  {".c",  ".cc", ".clj", ".cpp", ".cs",  ".erl", ".ex", ".go", ".h",  ".hpp",   ".java",
                                   ".js", ".kt", ".lua", ".mjs", ".php", ".pl",  ".py", ".rb", ".rs", ".scala", ".ts"});
  return is_source ? TextKind::source_code : TextKind::configuration;
}

std::vector<std::string_view> find_secrets_in(std::string_view text, TextKind kind,
                                              const std::filesystem::path& directory) {
  return SecretSearch(text, kind, directory).run();
}

std::vector<std::string> secrets_of_file(std::string_view text, TextKind kind, const std::filesystem::path& directory) {
  std::vector<std::string> secrets;
  if (kind == TextKind::configuration) secrets = secrets_in_named_files(text, directory);
  for (const std::string_view secret : find_secrets_in(text, kind, directory)) {
    secrets.emplace_back(secret);
    secrets.push_back(without_backslashes(secret));
  }
  const std::string plain = without_backslashes(text);
  for (const std::string_view secret : find_secrets_in(plain, kind, directory)) secrets.emplace_back(secret);
  return secrets;
}

std::string mask_logged_secrets(const std::string& text, const Secrets& known) {
  std::string shown = known.masked(text);
  for (const std::string_view secret : find_secrets_in(text, TextKind::log))
    shown.replace(static_cast<std::size_t>(secret.data() - text.data()), secret.size(), secret.size(), '*');
  return shown;
}

bool is_secret(std::string_view name, std::string_view value, TextKind kind) {
  const std::string normal = normal_name(name);
  return names_a_secret(normal) && may_be_secret(value, kind, {}) && !is_setting(normal, value);
}

std::vector<std::string> secrets_of_environment() {
  std::vector<std::string> secrets;
  for (char** variable = environ; *variable != nullptr; ++variable) {
    const std::string_view text(*variable), value = text.substr(text.find('=') + 1);
    const std::string name = normal_name(up_to(text, "="));
    if (name == "etcdctl-user" && value.find(':') != not_found) secrets.emplace_back(value.substr(value.find(':') + 1));
    // Only in the environment is every long key a secret.
    const bool is_key = name.ends_with("-key") && value.size() >= 12 && may_be_secret(value, TextKind::literal, {}) &&
                        !is_setting(name, value);
    if (text.starts_with(secret_variable_prefix) || is_key ||
        (name != "pwd" && is_secret(name, value, TextKind::literal)))
      secrets.emplace_back(value);
    // Any other value may be prose, such as the message of a commit.
    const TextKind kind = value.contains("://") && !value.contains(' ') ? TextKind::literal : TextKind::log;
    for (const std::string_view secret : find_secrets_in(value, kind)) secrets.emplace_back(secret);
  }
  return secrets;
}

void declare_secrets_of_environment() { std::ranges::for_each(secrets_of_environment(), declare_secret); }

void declare_secrets_in(std::string_view text, TextKind kind, const std::filesystem::path& directory) {
  std::ranges::for_each(secrets_of_file(text, kind, directory), declare_secret);
}

void declare_secrets_of_file(const std::filesystem::path& file) {
  constexpr std::uintmax_t most_bytes = 1 << 20;
  declare_secrets_in(text_of_small_file(file, most_bytes), kind_of_file(file), file.parent_path());
}

std::vector<std::string_view> declare_logged_secrets(std::string_view text) {
  constexpr std::size_t most_secrets = 50;
  static std::mutex mutex;
  static std::set<std::string> logged;
  std::vector<std::string_view> found = find_secrets_in(text, TextKind::log);
  const std::lock_guard lock(mutex);
  for (const std::string_view secret : found) {
    if (logged.size() < most_secrets && logged.emplace(secret).second) declare_secret(secret);
  }
  return found;
}

}  // namespace faultline::live
