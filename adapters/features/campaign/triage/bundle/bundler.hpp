// Bundler copies the inputs of a run into a new directory, with their secrets masked: its history, options and logs,
// and the files of a described system.
#pragma once

#include <faultline/systems/description.hpp>

#include "adapters/live/secrets/secrets.hpp"
#include "reproducer.hpp"

namespace faultline::triage {

class Bundler {
 public:
  Bundler(std::filesystem::path run, std::filesystem::path out, cli::Request recorded)
      : run_(std::move(run)), out_(std::move(out)), recorded_(std::move(recorded)) {}

  Result<void> copy();

  // For a log, or text that quotes one.
  [[nodiscard]] std::string masked(const std::string& text) const;
  // The same within the strings of JSON other than its keys, so that it stays valid.
  [[nodiscard]] std::string masked_json(std::string text) const;
  [[nodiscard]] const std::vector<std::string>& left_out() const { return left_out_; }
  // Files that the system seems to need, and that its description does not list.
  [[nodiscard]] const std::vector<std::string>& unlisted() const { return unlisted_; }
  // Why the copy of the description cannot be read: a secret may equal one of its keys, or be a bare number.
  [[nodiscard]] const std::optional<Error>& damage() const { return damage_; }

 private:
  Result<void> find_secrets(const systems::Description* system);
  void declare_logged_secrets() const;
  Result<void> write(const std::filesystem::path& name, const std::string& text) const;
  Result<void> copy_file(const std::filesystem::path& from, const std::filesystem::path& name) const;
  Result<void> copy_log(const std::filesystem::path& file);
  Result<void> copy_system(const systems::Description& system);

  const std::filesystem::path run_, out_;
  cli::Request recorded_;
  live::Secrets secrets_;
  std::vector<std::string> left_out_, unlisted_;
  std::optional<Error> damage_;
};

}  // namespace faultline::triage
