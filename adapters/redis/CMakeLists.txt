faultline_room(redis ASIO TARGET LIGHT SANITIZED DEPENDS live PRIVATE fmt::fmt)
