faultline_room(redis FEATURE ASIO LIGHT SANITIZED DEPENDS cli_run http PRIVATE fmt::fmt)
