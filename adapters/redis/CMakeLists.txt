faultline_room(redis TARGET LIGHT DEPENDS live PRIVATE fmt::fmt)
