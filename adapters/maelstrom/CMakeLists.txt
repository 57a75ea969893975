faultline_room(maelstrom ASIO TARGET SOURCES_FROM . router DEPENDS live PRIVATE fmt::fmt simdjson::simdjson)
