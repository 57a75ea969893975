#include "login.hpp"

#include <nlohmann/json.hpp>

#include "adapters/live/secrets/secrets.hpp"
#include "codec/reply.hpp"

#include <faultline/text.hpp>

#include <algorithm>

namespace faultline::etcd {

Login::Token Login::token() const {
  const std::lock_guard lock(mutex_);
  return token_;
}

Login::Turn::~Turn() {
  if (login_ == nullptr) return;
  const std::lock_guard lock(login_->mutex_);
  login_->is_asking_ = false;
}

void Login::Turn::got(std::string token) {
  const std::lock_guard lock(login_->mutex_);
  login_->token_ = {login_->token_.number + 1, std::move(token)};
  login_->accepted_at_ = std::chrono::steady_clock::now();
  login_->is_doubted_ = false;
}

void Login::note_acceptance() {
  const std::lock_guard lock(mutex_);
  accepted_at_ = std::chrono::steady_clock::now();
}

void Login::note_timeout(std::chrono::steady_clock::time_point sent) {
  const std::lock_guard lock(mutex_);
  is_doubted_ = is_doubted_ || accepted_at_ < sent;
}

void Login::doubt_token() {
  const std::lock_guard lock(mutex_);
  is_doubted_ = true;
}

bool Login::take_doubt() {
  const std::lock_guard lock(mutex_);
  return std::exchange(is_doubted_, false) && !token_.text.empty();
}

std::optional<Login::Turn> Login::turn() {
  const std::lock_guard lock(mutex_);
  if (std::exchange(is_asking_, true)) return std::nullopt;
  return std::optional<Turn>(std::in_place, *this);
}

void Login::note_rejection(Error error) {
  const std::lock_guard lock(mutex_);
  rejection_ = std::move(error);
  rejected_at_ = std::chrono::steady_clock::now();
}

std::optional<Error> Login::rejection() {
  const std::lock_guard lock(mutex_);
  if (!rejection_ || !read_password_) return rejection_;
  std::string current = read_password_();
  if (current.empty() || current == password_) return rejection_;
  live::declare_secret(current);
  password_ = std::move(current);
  rejection_.reset();
  return std::nullopt;
}

std::optional<Error> Login::lasting_rejection() {
  constexpr Duration time_to_update_file = std::chrono::seconds(10);
  if (!rejection()) return std::nullopt;
  const std::lock_guard lock(mutex_);
  const bool may_be_rotating = read_password_ && token_.number > 0;
  if (may_be_rotating && std::chrono::steady_clock::now() - rejected_at_ < time_to_update_file) return std::nullopt;
  return rejection_;
}

Request Login::request() const {
  const std::lock_guard lock(mutex_);
  const nlohmann::json body{{"name", user_}, {"password", password_}};
  return {"/v3/auth/authenticate", body.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), false};
}

bool wants_token(const Reply& reply) {
  if (reply.status == 200) return false;
  const auto error = error_in(reply);
  if (!error) return false;
  // The maintenance requests of some releases fail with the words of etcd's inner package.
  constexpr std::string_view messages[] = {
      "etcdserver: invalid auth token", "etcdserver: user name is empty", "etcdserver: revision of auth store is old",
      "auth: invalid auth token",       "auth: user name is empty",       "auth: revision in header is old"};
  return std::ranges::contains(messages, error->message);
}

std::optional<Error> refusal(const Reply& reply, const std::string& key_prefix) {
  if (reply.status == 200) return std::nullopt;
  // Its own certificate would speak for the client else (etcd 3.4 and later).
  if (reply.body.starts_with("CommonName of client"))
    return Error::environment(
        "with authentication enabled, etcd's gateway rejects client certificates that have a CommonName",
        "use one without it (openssl req -subj /O=faultline …), signed by the same CA");
  if (wants_token(reply))
    return Error::environment("authentication is enabled",
                              "give --user NAME:PASSWORD, or --user NAME with --password-file or ETCDCTL_PASSWORD");
  if (rejects_password(reply))
    return Error::environment("the user name or password is wrong", "check --user and the source of its password");
  if (denies_permission(reply))
    return Error::environment(
        "this user may not read and write keys under " + escape_controls(key_prefix),
        "name a place where it may with --prefix, or run `etcdctl role grant-permission ROLE --prefix=true readwrite " +
            escape_controls(key_prefix) + "`");
  return std::nullopt;
}

bool rejects_password(const Reply& reply) {
  const auto error = error_in(reply);
  return error && error->message.starts_with("etcdserver: authentication failed");
}

bool denies_permission(const Reply& reply) {
  const auto error = error_in(reply);
  return error && error->message == "etcdserver: permission denied";
}

Result<std::string> parse_token(const Reply& reply) {
  const auto object = parse_object(reply.body);
  const auto error = object ? parse_error(object->root()) : std::nullopt;
  if (error && error->message == "etcdserver: authentication is not enabled") return std::string();
  if (auto refused = refusal(reply, {})) return *refused;
  if (error) return Error::environment(live::mask_secrets(error->to_string()));
  const auto token = object && reply.status == 200 ? field(object->root(), "token") : std::nullopt;
  const auto text = token ? as_text(*token) : std::nullopt;
  // It becomes a header.
  if (text && !text->empty() && text->find_first_of("\r\n") == text->npos) return std::string(*text);
  return Error::environment("no token: " +
                            (text ? "it is empty or contains a line break" : live::mask_secrets(describe(reply))));
}

std::shared_ptr<Login> make_login(std::string user, std::string password, std::function<std::string()> read_password) {
  return std::make_shared<Login>(std::move(user), std::move(password), std::move(read_password));
}

}  // namespace faultline::etcd
