faultline_room(redis WAITS DEPENDS live PRIVATE fmt::fmt)
