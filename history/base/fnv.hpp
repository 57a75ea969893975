// The hash FNV-1a. Seeds, ids and stored files depend on its values. Pure.
#pragma once

#include <cstdint>
#include <string_view>

namespace faultline {

inline constexpr std::uint64_t fnv_basis = 0xcbf29ce484222325ULL;

// Pass an earlier result as `hash` to continue it.
constexpr std::uint64_t fnv1a(std::string_view bytes, std::uint64_t hash = fnv_basis) {
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3ULL;
  return hash;
}

// Continues the hash with one of several fields. The byte behind it tells ("ab", "c") from ("a", "bc").
constexpr std::uint64_t with_field(std::uint64_t hash, std::string_view field) {
  return fnv1a("\xff", fnv1a(field, hash));
}

constexpr std::uint32_t fnv1a_32(std::string_view bytes) {
  std::uint32_t hash = 2166136261U;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 16777619U;
  return hash;
}

}  // namespace faultline
