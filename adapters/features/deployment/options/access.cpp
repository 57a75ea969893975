#include "access.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>

#include "adapters/features/deployment/running_targets.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/password.hpp"
#include "adapters/platform/read_file.hpp"

namespace faultline::cli {

namespace {

constexpr std::array<std::string_view, 3> certificate_options{"cacert", "cert", "key"};

std::string variable(std::string_view name) {
  const char* text = std::getenv(std::string(name).c_str());
  return text == nullptr ? "" : text;
}

// ETCDCTL_USER, of "USER".
std::string tool_variable(const live::TargetFacts& facts, std::string_view name) {
  return facts.variables.empty() ? "" : variable(fmt::format("{}{}", facts.variables, name));
}

// Certificates concern those that are not plain http.
Result<void> settle_certificates(Settings& settings, const live::TargetFacts& facts) {
  const auto urls = settings.list("endpoints");
  const bool all_plain = !urls.empty() && std::all_of(urls.begin(), urls.end(), [](const std::string& url) {
    return url.starts_with("http://");
  });
  // The clients follow a member whose URL the command changes to https://.
  const bool may_turn_secure = settings.given("command") && settings.flag("cluster") && facts.name == "etcd";
  constexpr std::array<const char*, 3> variables{"CACERT", "CERT", "KEY"};
  for (std::size_t i = 0; i < certificate_options.size(); ++i) {
    const std::string_view option = certificate_options[i];
    if (all_plain && !may_turn_secure && settings.given(option))
      return Error::bad_input(fmt::format("--{} requires TLS, but the endpoints begin with http://", option),
                              "write https://, or remove it");
    if (!all_plain && !settings.given(option) && !tool_variable(facts, variables[i]).empty())
      settings.set(option, tool_variable(facts, variables[i]));
    std::error_code ignored;
    if (settings.given(option))
      settings.set(option, std::filesystem::absolute(settings.text(option), ignored).string());
  }
  return {};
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
std::function<std::string()> password_reader(const Settings& settings) {
  const std::string file = settings.text("password-file");
  if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) return nullptr;
  return [file] {
    const auto password = password_in(file);
    return password ? password.value() : "";
  };
}

// As it was typed, else in the file, else in the environment; empty: nowhere.
Result<std::string> password_of(const Settings& settings, const live::TargetFacts& facts) {
  if (settings.given("password-file")) return password_in(settings.text("password-file"));
  if (!kept_password().empty()) return kept_password();
  const std::string user = tool_variable(facts, "USER");
  const bool has_both = user.find(':') != std::string::npos && name_of(user) == settings.text("user");
  return has_both ? user.substr(user.find(':') + 1) : variable(facts.password_variable);
}

Result<void> settle_user(Settings& settings, const live::TargetFacts& facts) {
  if (settings.given("password-file")) {
    if (!kept_password().empty())
      return Error::bad_input("--password-file cannot be used with a password in --user", "remove one of them");
    std::error_code ignored;
    settings.set("password-file", std::filesystem::absolute(settings.text("password-file"), ignored).string());
  }
  if (!settings.given("user") && !tool_variable(facts, "USER").empty())
    settings.set("user", name_of(tool_variable(facts, "USER")));
  const auto password = password_of(settings, facts);
  if (!password) return password.error();
  live::declare_secret(password.value());
  if (auto read = password_reader(settings))
    live::declare_changing_secret(settings.text("password-file"), std::move(read));
  const std::string user = settings.text("user");
  // A client program may log in by a certificate, or find the password where its driver looks.
  const bool needs_password = facts.name != described_row.facts.name;
  if (!user.empty() && password.value().empty() && needs_password)
    return Error::bad_input(
        fmt::format("--user {}: its password is missing", escape_controls(user)),
        fmt::format("give NAME:PASSWORD, --password-file, or {} in the environment", facts.password_variable));
  if (!user.empty() || facts.has_password_without_user || !(settings.given("user") || settings.given("password-file")))
    return {};
  return Error::bad_input("a password is given without a user name", "name the user with --user");
}

}  // namespace

Result<void> settle_access(Settings& settings, const live::TargetFacts& facts) {
  // With an inventory the variables alone mean nothing: they may be those of another cluster.
  const bool is_named = std::ranges::any_of(std::array{"cacert", "cert", "user"},
                                            [&](const char* option) { return settings.given(option); });
  if (settings.given("endpoints") || (is_named && settings.given("inventory") && !settings.is_described())) {
    if (auto settled = settle_certificates(settings, facts); !settled) return settled;
    return settle_user(settings, facts);
  }
  for (const std::string_view option : option_names("cacert", "cert", "key", "user", "password-file")) {
    if (!settings.given(option)) continue;
    return Error::bad_input(fmt::format("--{} applies only to a cluster that is already running", option),
                            "name it with --endpoints, or remove it");
  }
  return {};
}

live::EndpointsOptions endpoints_options(const Settings& settings, const live::TargetFacts& facts) {
  const auto password = password_of(settings, facts);
  return {
      .urls = settings.list("endpoints"),
      .certificates = {.cacert = settings.text("cacert"), .cert = settings.text("cert"), .key = settings.text("key")},
      .user = settings.text("user"),
      .password = password ? password.value() : "",
      .read_password = password_reader(settings)};
}

Result<std::unique_ptr<live::RunningTarget>> reach(const live::TargetRow& row, live::EndpointsOptions options) {
  if (row.facts.name == etcd::row.facts.name) return etcd::make_endpoints_target(std::move(options));
  if (row.facts.name == redis_row.facts.name) return redis::make_endpoint_target(std::move(options));
  return Error::bad_input(fmt::format("--target {} cannot be used with --endpoints", row.facts.name),
                          "let faultline start it");
}

}  // namespace faultline::cli
