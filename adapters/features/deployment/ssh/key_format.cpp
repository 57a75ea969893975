#include "key_format.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <cstdint>

#include "history/base/base64.hpp"

namespace faultline::live::ssh {

std::string wire_string(std::string_view bytes) {
  const std::uint32_t size = htonl(static_cast<std::uint32_t>(bytes.size()));
  return std::string(reinterpret_cast<const char*>(&size), sizeof size).append(bytes);
}

std::string_view first_string(std::string_view wire) {
  std::uint32_t size = 0;
  if (wire.copy(reinterpret_cast<char*>(&size), sizeof size) < sizeof size) return {};
  return wire.substr(sizeof size, ntohl(size));
}

std::string_view after_string(std::string_view wire) {
  return wire.substr(std::min(wire.size(), sizeof(std::uint32_t) + first_string(wire).size()));
}

std::string to_base64(ssh_key key) {
  char* text = nullptr;
  if (ssh_pki_export_pubkey_base64(key, &text) != SSH_OK) return {};
  const std::string copy = text;
  ssh_string_free_char(text);
  return copy;
}

std::string to_wire(ssh_key key) { return from_base64(to_base64(key)).value_or(""); }

KeyHandle from_wire(std::string_view key) {
  const ssh_keytypes_e type = ssh_key_type_from_name(std::string(first_string(key)).c_str());
  ssh_key imported = nullptr;
  if (ssh_pki_import_pubkey_base64(faultline::to_base64(key).c_str(), type, &imported) != SSH_OK) return {};
  return KeyHandle(imported);
}

std::string public_key_in(const std::string& file) {
  for (const std::string& path : {file, file + ".pub"}) {
    ssh_key key = nullptr;
    if (ssh_pki_import_pubkey_file(path.c_str(), &key) == SSH_OK) return to_wire(KeyHandle(key).get());
  }
  return {};
}

bool is_certificate(std::string_view key) { return first_string(key).ends_with("-cert-v01@openssh.com"); }

// A key is its type and its numbers. A certificate begins with its type, a nonce and the same numbers.
bool certifies(std::string_view certificate, std::string_view key) {
  const std::string_view numbers = after_string(key);
  return is_certificate(certificate) && !numbers.empty() &&
         after_string(after_string(certificate)).starts_with(numbers);
}

}  // namespace faultline::live::ssh
