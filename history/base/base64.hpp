// Base64, as RFC 4648 defines it. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace faultline {

inline constexpr std::string_view base64_alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

// These write the standard alphabet, with padding.
void append_base64(std::string& out, std::string_view bytes);
std::string to_base64(std::string_view bytes);
std::string to_base64(std::span<const std::uint8_t> bytes);

// Accepts the alphabet for URLs too, with or without padding. Nullopt for anything else.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace faultline
