faultline_room(members ASIO WAITS DEPENDS http PRIVATE fmt::fmt)
