#include "access.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/password.hpp"
#include "adapters/platform/read_file.hpp"

namespace faultline::cli {

namespace {

std::string variable(std::string_view name) {
  const char* text = std::getenv(std::string(name).c_str());
  return text == nullptr ? "" : text;
}

// ETCDCTL_USER, of "USER".
std::string tool_variable(const live::TargetFacts& facts, std::string_view name) {
  return facts.variables.empty() ? "" : variable(fmt::format("{}{}", facts.variables, name));
}

// Certificates concern those that are not plain http.
Result<OptionList> certificates_of(const Request& asked, const live::TargetFacts& facts) {
  const auto urls = asked.endpoints();
  const bool all_plain =
      !urls.empty() && std::ranges::all_of(urls, [](const std::string& url) { return url.starts_with("http://"); });
  // The clients follow a member whose URL the command changes to https://.
  const bool may_turn_secure = asked.command.is_given() && asked.cluster() && facts.name == "etcd";
  OptionList options;
  for (const auto& [option, name] : {std::pair(asked.cacert, "CACERT"), {asked.cert, "CERT"}, {asked.key, "KEY"}}) {
    if (all_plain && !may_turn_secure && option.is_given())
      return Error::bad_input(fmt::format("--{} requires TLS, but the endpoints begin with http://", option.name()),
                              "write https://, or remove it");
    const std::string file = option.is_given() || all_plain ? option() : tool_variable(facts, name);
    if (std::error_code ignored; !file.empty())
      options.push_back(option.with(std::filesystem::absolute(file, ignored)));
  }
  return options;
}

Result<std::string> password_in(const std::string& file) {
  auto text = read_file(file);
  if (!text) return Error::bad_input(fmt::format("--password-file {}", text.error().message), "name a readable file");
  std::string password = text.value().substr(0, text.value().find('\n'));
  if (password.ends_with('\r')) password.pop_back();
  if (!password.empty()) return password;
  return Error::bad_input(fmt::format("--password-file {}: its first line is empty", escape_controls(file)),
                          "write the password there");
}

// Returns null unless --password-file names a regular file, since reading a pipe again could block.
std::function<std::string()> password_reader(const Request& asked) {
  const std::string file = asked.password_file();
  if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) return nullptr;
  return [file] {
    const auto password = password_in(file);
    return password ? password.value() : "";
  };
}

// As it was typed, else in the file, else in the environment; empty: nowhere.
Result<std::string> password_of(const Request& asked, const live::TargetFacts& facts) {
  if (asked.password_file.is_given()) return password_in(asked.password_file());
  if (!kept_password().empty()) return kept_password();
  const std::string user = tool_variable(facts, "USER");
  const bool has_both = user.find(':') != std::string::npos && name_of(user) == asked.user();
  return has_both ? user.substr(user.find(':') + 1) : variable(facts.password_variable);
}

}  // namespace

Result<Access> resolve_access(const Request& asked, const live::TargetFacts& facts) {
  auto options = certificates_of(asked, facts);
  if (!options) return options.error();
  if (asked.password_file.is_given()) {
    if (!kept_password().empty())
      return Error::bad_input("--password-file cannot be used with a password in --user", "remove one of them");
    std::error_code ignored;
    options.value().push_back(asked.password_file.with(std::filesystem::absolute(asked.password_file(), ignored)));
  }
  const bool takes_prefix = facts.name == etcd::row.facts.name;
  if (takes_prefix) options.value().push_back(asked.prefix);
  std::string prefix = takes_prefix ? asked.prefix() : "";
  if (!prefix.empty() && !prefix.ends_with('/')) prefix += '/';
  const std::string of_tool = tool_variable(facts, "USER");
  options.value().push_back(first_of(asked.user, of_tool.empty() ? asked.user : asked.user.with(name_of(of_tool))));
  const Request named = asked.including(options.value());
  const auto password = password_of(named, facts);
  if (!password) return password.error();
  live::declare_secret(password.value());
  const auto read_password = password_reader(named);
  if (read_password) live::declare_changing_secret(named.password_file(), read_password);
  const std::string user = named.user();
  // A client program may log in by a certificate, or find the password where its driver looks.
  const bool needs_password = facts.name != described_row.facts.name;
  if (!user.empty() && password.value().empty() && needs_password)
    return Error::bad_input(
        fmt::format("--user {}: its password is missing", escape_controls(user)),
        fmt::format("give NAME:PASSWORD, --password-file, or {} in the environment", facts.password_variable));
  if (user.empty() && !facts.has_password_without_user && (named.user.is_given() || named.password_file.is_given()))
    return Error::bad_input("a password is given without a user name", "name the user with --user");
  return Access{{.urls = named.endpoints(),
                 .certificates = {.cacert = named.cacert(), .cert = named.cert(), .key = named.key()},
                 .user = user,
                 .password = password.value(),
                 .read_password = read_password,
                 .prefix = prefix},
                options.value()};
}

Result<std::unique_ptr<live::RunningTarget>> reach(const live::TargetRow& row, live::EndpointsOptions options) {
  if (row.facts.name == etcd::row.facts.name) return etcd::make_endpoints_target(std::move(options));
  if (row.facts.name == redis_row.facts.name) return redis::make_endpoint_target(std::move(options));
  return Error::bad_input(fmt::format("--target {} cannot be used with --endpoints", row.facts.name),
                          "let faultline start it");
}

}  // namespace faultline::cli
