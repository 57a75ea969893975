// Secrets: the passwords and tokens that a run's files may hold, and their removal.
//
// A secret is known by its name, in a configuration or in the environment. One that has no such name is not found.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace faultline::cli {

class Secrets {
 public:
  // A text of fewer than four bytes is ignored: it would be found everywhere.
  void add(std::string_view secret);
  // The values behind names such as password or token, and the passwords in URLs.
  void add_named_in(std::string_view configuration);
  // The values of this process's variables with such names.
  void add_environment();

  // Each secret becomes as many asterisks, so that offsets into the text stay true.
  [[nodiscard]] std::string masked(std::string text) const;
  // The same within the strings of JSON, so that it stays valid.
  [[nodiscard]] std::string masked_json(std::string text) const;

 private:
  std::set<std::string> secrets_;
};

}  // namespace faultline::cli
