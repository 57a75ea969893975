// Login: the token of a user, which all clients of a run share. Private to adapters/etcd.
//
// etcd takes a token for some minutes, or until the node that gave it restarts or somebody changes a user. Who is refused one asks for the
// next; the others wait for that answer, as checking a password costs the server more than a thousand reads.
// Thread rules: any thread; a lock inside. Nothing here waits.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include <faultline/etcd/access.hpp>
#include <faultline/etcd/codec.hpp>

namespace faultline::etcd {

class Login {
 public:
  Login(std::string user, std::string password, std::function<std::string()> read_password)
      : user_(std::move(user)), read_password_(std::move(read_password)), password_(std::move(password)) {}

  struct Token {
    int number = 0;    // of those that were got, from 1; 0: none yet
    std::string text;  // empty: there are no users, so nobody wants one
  };
  [[nodiscard]] Token token() const;

  // Held by who asks for the next token; whatever ends it, another may ask then.
  class Turn {
   public:
    explicit Turn(Login& login) : login_(&login) {}
    Turn(Turn&& other) noexcept : login_(std::exchange(other.login_, nullptr)) {}
    Turn& operator=(Turn&&) = delete;
    ~Turn();
    void got(std::string token);

   private:
    Login* login_;
  };
  // Nothing: somebody is asking already.
  std::optional<Turn> turn();

  // A member waits until it has applied the entry that made a token. After a restore from an older backup that never
  // happens, and it refuses nothing. So a timeout casts doubt on the token, unless some member has accepted it meanwhile.
  void note_acceptance();
  void note_timeout(std::chrono::steady_clock::time_point sent);
  void doubt_token();
  // Returns true to one caller, who should ask for another token.
  [[nodiscard]] bool take_doubt();

  // Once the password has been refused, it is not sent again: failed logins raise alerts, and cost the server much time.
  void note_rejection(Error error);
  // A rejection ends when the password file holds another password, which then replaces the refused one. The file is not
  // used earlier, because it may change before the cluster does.
  [[nodiscard]] std::optional<Error> rejection();
  // The same, but only once the password file has had time to follow the cluster.
  [[nodiscard]] std::optional<Error> lasting_rejection();

  // {"name","password"}
  [[nodiscard]] Request request() const;

 private:
  const std::string user_;
  const std::function<std::string()> read_password_;  // may be null
  mutable std::mutex mutex_;                          // guards everything below
  std::string password_;
  Token token_;
  bool is_asking_ = false, is_doubted_ = false;
  std::chrono::steady_clock::time_point accepted_at_;
  std::optional<Error> rejection_;
  std::chrono::steady_clock::time_point rejected_at_;
};

// Whether a request was refused unread, for want of a token that is taken.
bool wants_token(const Reply& reply);
// Why the gateway lets nobody in like that, and what would help; nothing: that is not what the reply says.
std::optional<Error> refusal(const Reply& reply, const std::string& key_prefix);
bool rejects_password(const Reply& reply);
// The user is known, and may not do this.
bool denies_permission(const Reply& reply);
// What authenticate answered: a token, "" where users are off, else the error.
Result<std::string> parse_token(const Reply& reply);

}  // namespace faultline::etcd
