faultline_room(description WAITS SANITIZED DEPENDS live PRIVATE fmt::fmt tomlplusplus::tomlplusplus OpenSSL::Crypto)
