#include "password.hpp"

namespace faultline::cli {

namespace {

std::string& password() {
  static std::string kept;
  return kept;
}

}  // namespace

std::string name_of(const std::string& user) { return user.substr(0, user.find(':')); }

std::string keep_password_of(const std::string& user) {
  const std::size_t colon = user.find(':');
  password() = colon == std::string::npos ? "" : user.substr(colon + 1);
  return name_of(user);
}

const std::string& kept_password() { return password(); }

}  // namespace faultline::cli
