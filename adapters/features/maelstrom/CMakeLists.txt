faultline_room(maelstrom FEATURE ASIO SOURCES_FROM . router DEPENDS cli_run PRIVATE fmt::fmt simdjson::simdjson)
