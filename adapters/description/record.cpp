#include <faultline/systems/record.hpp>

#include <fmt/format.h>

#include <openssl/sha.h>

#include <array>
#include <cstdint>
#include <fstream>

#include <faultline/text.hpp>

#include "adapters/live/secrets/secrets.hpp"
#include "history/base/phrases.hpp"
#include "history/base/sha256.hpp"

namespace faultline::systems {
namespace {

std::string name_beside(const Description& system, const std::filesystem::path& file) {
  return escape_controls(file.lexically_relative(system.file.parent_path()).string());
}

// Each run digests the server again. OpenSSL uses the processor's instructions for that, in an unoptimised build too.
std::string digest_of_piece(std::string_view piece) {
  std::array<std::uint8_t, SHA256_DIGEST_LENGTH> digest{};
  const bool is_done =
      ::SHA256(reinterpret_cast<const unsigned char*>(piece.data()), piece.size(), digest.data()) != nullptr;
  return hexadecimal(is_done ? digest : sha256(piece));
}

// A server may be large, so the digest is that of the digests of its pieces of 1 MiB.
std::string digest_line(const Description& system, const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  if (!in) return fmt::format("# {:<16} {}\n", "unreadable", name_beside(system, file));
  std::string piece(1 << 20, '\0'), digests;
  while (in.read(piece.data(), std::ssize(piece)) || in.gcount() > 0)
    digests += digest_of_piece(std::string_view(piece.data(), static_cast<std::size_t>(in.gcount())));
  return fmt::format("# {} {}\n", hexadecimal(sha256(digests)).substr(0, 16), name_beside(system, file));
}

}  // namespace

std::string record_of(const Description& system) {
  std::string text =
      fmt::format("# {} as this run tested it, and digests of its files.\n", escape_controls(system.file.string()));
  for (const auto& file : system.own_files) text += digest_line(system, file);
  return text + "\n" + live::mask_secrets(system.resolved);
}

std::vector<std::string> changed_since(const std::string& record, const Description& system) {
  std::vector<std::string> changed;
  // Masking keeps the length of a secret.
  const std::string_view recorded = std::string_view(record).substr(std::min(record.find("\n\n") + 2, record.size()));
  const auto may_be_same = [](char then, char now) { return then == now || then == '*'; };
  if (!std::ranges::equal(recorded, system.resolved, may_be_same)) changed.push_back(name_beside(system, system.file));
  for (const auto& file : system.own_files) {
    if (record.find(digest_line(system, file)) == std::string::npos) changed.push_back(name_beside(system, file));
  }
  return changed;
}

std::vector<std::string> files_missing_in(const std::string& record, const std::filesystem::path& directory) {
  constexpr std::size_t name_column = std::string_view("# 0123456789abcdef ").size();
  const std::vector<std::string> lines = split(record.substr(0, record.find("\n\n")), '\n');
  std::vector<std::string> missing;
  for (std::size_t n = 1; n < lines.size(); ++n) {
    const std::string name = lines[n].substr(std::min(name_column, lines[n].size()));
    if (std::error_code ignored; !std::filesystem::exists(directory / name, ignored)) missing.push_back(name);
  }
  return missing;
}

Texts facts_of(const Description& system) {
  std::vector<std::string> pairs, programs;
  for (const Parameter& parameter : system.parameters) {
    if (parameter.variable.empty()) pairs.push_back(parameter.name + "=" + parameter.value);
  }
  for (const auto& found : system.paths) {
    if (found.second.starts_with('/')) programs.push_back(found.second);
  }
  Texts facts{{"system", system.file}};
  if (!pairs.empty()) facts["parameters"] = join(pairs, ", ");
  if (!programs.empty()) facts["programs"] = join(programs, ", ");
  return facts;
}

}  // namespace faultline::systems
