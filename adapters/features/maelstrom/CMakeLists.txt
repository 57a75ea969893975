faultline_room(maelstrom FEATURE ASIO SOURCES_FROM . router DEPENDS cli_run serve PRIVATE fmt::fmt simdjson::simdjson)
