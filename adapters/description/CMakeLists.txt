faultline_room(description WAITS SANITIZED DEPENDS live platform PRIVATE fmt::fmt tomlplusplus::tomlplusplus OpenSSL::Crypto)
