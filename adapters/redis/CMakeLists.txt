faultline_room(redis TARGET WAITS DEPENDS live PRIVATE fmt::fmt)
