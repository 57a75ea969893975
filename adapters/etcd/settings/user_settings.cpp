#include "user_settings.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <boost/regex.hpp>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "history/value_parts.hpp"
#include "sources.hpp"

namespace faultline::etcd {
namespace {

bool matches(const std::string& text, const char* pattern) { return boost::regex_search(text, boost::regex(pattern)); }

constexpr const char* of_certificates = "(cert|key|ca|crl)-file$|auto-tls$|allowed-(cn|hostname)$|san-verification$";
// The run reads roles and failures from the log, so that goes where it can see it.
constexpr const char* of_places =
    "^(name|data-dir|wal-dir|host-whitelist|cors|log-outputs?|log-package-levels)$|^initial-cluster|-urls$|"
    "discovery|tracing|log-rotation|password|secret";

bool is_on(const Setting& setting) {
  return setting.in_file != Value(false) && setting.text != "off" && setting.text != "0" && !setting.text.empty();
}

Error refusal_of(const std::string& name, const Setting& setting, std::string_view reason, std::string remedy) {
  const std::string subject = setting.place.empty() ? "etcd's flag --" : setting.place + ": error: ";
  return Error::bad_input(fmt::format("{}{} {}", subject, escape_controls(clip(name, 80)), reason), std::move(remedy));
}

bool may_name_a_place(const Value& value) {
  if (value.is_string()) return matches(std::string(value.as_text()), R"(/|^~|\S:\d+($|,))");
  return value.is_map() || std::ranges::any_of(items_in(value), may_name_a_place);
}

Result<void> check_kept(const std::string& name, const Setting& setting) {
  if (name == "force-new-cluster" && is_on(setting))
    return refusal_of(name, setting, "would make each member a cluster of its own at each start",
                      "remove it; the fault group force-new-cluster tests that recovery");
  if ((name == "proxy" || name == "version" || name == "help") && is_on(setting))
    return refusal_of(name, setting, "keeps etcd from starting as a member", "remove it");
  if (!matches(name, "\\A[a-zA-Z0-9_.-]+\\z")) return refusal_of(name, setting, "is no setting of etcd", "remove it");
  const bool is_named_as_place = matches(name, "(file|dir|path|url|address|endpoints?)$");
  if (name == "socket-options" || (!is_named_as_place && !may_name_a_place(setting.in_file))) return {};
  return refusal_of(name, setting,
                    "may name a path or a host, which a run must not touch, and faultline cannot replace it",
                    "remove it from what you give to the run");
}

void note_tls(UserSettings& settings, const std::string& name, const Setting& setting) {
  const bool is_of_peers = name.contains("peer-");
  const bool asks_for_tls = matches(name, "(cert|key)-file$|auto-tls$|client-cert-auth$");
  if (!is_on(setting)) return;
  if (asks_for_tls) (is_of_peers ? settings.has_peer_tls : settings.has_client_tls) = true;
  // etcd also requires them of its clients if it merely has an authority to trust.
  if (name == "client-cert-auth" || name == "trusted-ca-file") settings.asks_clients_for_certificates = true;
}

// etcd goes by the schemes of its URLs. If those contradict the certificates, no run would be like production.
Result<void> check_schemes(const UserSettings& settings, const Settings& all) {
  for (const auto& [name, has_tls] :
       {std::pair("listen-client-urls", settings.has_client_tls), {"listen-peer-urls", settings.has_peer_tls}}) {
    const auto urls = all.find(name);
    if (urls == all.end() || urls->second.text.contains("s://") == has_tls) continue;
    if (!has_tls)
      return refusal_of(name, urls->second, "asks for TLS, which etcd cannot serve without a certificate",
                        "name one, or write http://");
    return refusal_of(name, urls->second, "has no https:// URL, so etcd would ignore its certificates",
                      "write https://, or remove the certificates");
  }
  return {};
}

// "jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256" loses its files.
void take_token_options(UserSettings& settings, Setting& setting) {
  constexpr std::string_view method = "sign-method=";
  std::vector<std::string> options = split(setting.text, ',');
  if (std::erase_if(options, [](const std::string& option) { return matches(option, "^(pub|priv)-key="); }) > 0)
    settings.replaced.insert("the keys of auth-token");
  for (const std::string& option : options) {
    if (option.starts_with(method)) settings.token_signature = option.substr(method.size());
  }
  setting.in_file = setting.text = join(options, ",");
}

Result<std::optional<Timeouts>> timeouts_of(const Settings& settings) {
  constexpr std::int64_t longest = 50'000, heartbeats_in_a_timeout = 5;  // as etcd requires
  Timeouts timeouts;
  const Settings::value_type* given = nullptr;
  for (const auto& [name, field] : {std::pair("heartbeat-interval", &timeouts.heartbeat_interval),
                                    {"election-timeout", &timeouts.election_timeout}}) {
    const auto found = settings.find(name);
    if (found == settings.end()) continue;
    given = &*found;
    const Value& value = given->second.in_file;
    // A flag's "2s" has become a number of nanoseconds.
    const bool is_number = value.is_integer() && parse_number<std::int64_t>(given->second.text);
    if (!is_number || value.as_integer() < 1 || value.as_integer() > longest)
      return refusal_of(name, given->second, fmt::format("must be a number of milliseconds from 1 to {}", longest),
                        "write it without a unit or quotes, such as 500");
    *field = std::chrono::milliseconds(value.as_integer());
  }
  if (given == nullptr) return std::optional<Timeouts>();
  if (timeouts.election_timeout >= heartbeats_in_a_timeout * timeouts.heartbeat_interval)
    return std::optional(timeouts);
  return refusal_of(given->first, given->second,
                    fmt::format("gives an election timeout of {} with a heartbeat interval of {}, and etcd requires "
                                "five heartbeats in one timeout",
                                to_text(timeouts.election_timeout), to_text(timeouts.heartbeat_interval)),
                    "raise election-timeout, or lower heartbeat-interval");
}

}  // namespace

bool UserSettings::compacts() const { return matches(text_of("auto-compaction-retention"), "[1-9]"); }

Result<UserSettings> read_user_settings(std::span<const std::string> flags) {
  auto given = settings_in_flags(flags);
  if (!given) return given.error();
  Settings& all = given.value();
  UserSettings settings;
  if (const auto file = all.extract("config-file"); file && !file.mapped().text.empty()) {
    settings.file = file.mapped().text;
    auto in_file = settings_in_file(settings.file);
    if (!in_file) return in_file.error();
    all.merge(in_file.value());
  }
  for (auto& [name, setting] : all) {
    note_tls(settings, name, setting);
    const bool hides_roles = name == "log-level" && setting.text != "info" && setting.text != "debug";
    if (matches(name, of_certificates) || matches(name, of_places) || hides_roles) {
      if (is_on(setting)) settings.replaced.insert(name);
      continue;
    }
    if (name == "auth-token") take_token_options(settings, setting);
    if (auto harmless = check_kept(name, setting); !harmless) return harmless.error();
    if (name != "force-new-cluster" && name != "proxy") settings.kept.emplace(name, setting);
  }
  if (auto agreeing = check_schemes(settings, all); !agreeing) return agreeing.error();
  const auto timeouts = timeouts_of(settings.kept);
  if (!timeouts) return timeouts.error();
  settings.timeouts = settings.file.empty() ? timeouts.value() : timeouts.value().value_or(Timeouts());
  return settings;
}

std::optional<Timeouts> timeouts_in(std::span<const std::string> flags) {
  return timeouts_of(settings_in_flags(flags).value_or({})).value_or(std::nullopt);
}

}  // namespace faultline::etcd
