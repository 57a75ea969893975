faultline_room(redis TARGET LIGHT SANITIZED DEPENDS live PRIVATE fmt::fmt)
