find_package(ZLIB REQUIRED)
faultline_room(serve FEATURE ASIO WAITS DEPENDS cli_check live PRIVATE fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB)
