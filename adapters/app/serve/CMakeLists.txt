find_package(ZLIB REQUIRED)
faultline_room(serve ASIO WAITS DEPENDS reports live PRIVATE fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB)
