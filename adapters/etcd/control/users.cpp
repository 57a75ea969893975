#include "users.hpp"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <random>
#include <thread>

#include "adapters/live/secrets/secrets.hpp"
#include "ask_object.hpp"
#include "key_range.hpp"

namespace faultline::etcd {
namespace {

std::string new_password() {
  std::random_device random;
  return fmt::format("P{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
}

Request request_of(const char* step, const nlohmann::json& body) {
  return {fmt::format("/v3/auth/{}", step), body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), true};
}

}  // namespace

RunUsers::RunUsers(std::string name, std::string password)
    : name_(std::move(name)),
      password_(password.empty() ? new_password() : std::move(password)),
      root_password_(new_password()),
      user_(make_login(name_, password_)),
      root_(make_login("root", root_password_)) {
  live::declare_secret(password_);
  live::declare_secret(root_password_);
}

void RunUsers::admit(Gateway& gateway) const {
  gateway.login = user_;
  gateway.administrator = root_;
}

Result<void> RunUsers::create(const Gateway& gateway, Duration limit) const {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  const auto permission = nlohmann::json::parse(R"({"permType":"READWRITE",)" + range_of(gateway.key_prefix) + "}");
  const Request steps[] = {request_of("user/add", {{"name", "root"}, {"password", root_password_}}),
                           request_of("role/add", {{"name", "root"}}),
                           request_of("user/grant", {{"user", "root"}, {"role", "root"}}),
                           request_of("user/add", {{"name", name_}, {"password", password_}}),
                           request_of("role/add", {{"name", "faultline"}}),
                           request_of("role/grant", {{"name", "faultline"}, {"perm", permission}}),
                           request_of("user/grant", {{"user", name_}, {"role", "faultline"}}),
                           request_of("enable", nlohmann::json::object())};
  for (const Request& step : steps) {
    // An election may drop a request or its answer, so each is repeated until it has taken effect.
    while (true) {
      const auto answer = ask_object(gateway, step, deadline - std::chrono::steady_clock::now());
      if (answer || answer.error().message.ends_with("already exists")) break;
      if (std::chrono::steady_clock::now() > deadline)
        return Error::environment("etcd's authentication could not be turned on: " +
                                  live::mask_secrets(answer.error().message));
      std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
  }
  // This logs the user in, since a watch opens with whatever token there is. A failure shows in the clients' requests.
  (void)ask_revision(gateway, gateway.key_prefix, deadline - std::chrono::steady_clock::now()).ok();
  return {};
}

}  // namespace faultline::etcd
