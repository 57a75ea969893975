faultline_room(http LIGHT DEPENDS live PRIVATE fmt::fmt OpenSSL::SSL)
