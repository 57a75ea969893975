// Public keys and certificates in the wire format of RFC 4253, section 6.6, in which ssh-agent lists them. Keys are
// compared in that format, since the versions of libssh disagree on whether a certificate equals its key. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "handles.hpp"

namespace faultline::live::ssh {

// A string on the wire is its length in four bytes, and then its bytes. Truncated input gives a shorter result.
std::string wire_string(std::string_view bytes);
std::string_view first_string(std::string_view wire);
std::string_view after_string(std::string_view wire);

// These return an empty or null result if they cannot read the key.
std::string to_base64(ssh_key key);
std::string to_wire(ssh_key key);
KeyHandle from_wire(std::string_view key);
// Reads FILE or FILE.pub. A private key in OpenSSH's format shows its public half without the passphrase.
std::string public_key_in(const std::string& file);

bool is_certificate(std::string_view key);
bool certifies(std::string_view certificate, std::string_view key);

}  // namespace faultline::live::ssh
