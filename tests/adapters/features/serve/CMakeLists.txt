find_package(ZLIB REQUIRED)
faultline_tests(serve WAITS DEPENDS serve PRIVATE fmt::fmt nlohmann_json::nlohmann_json ZLIB::ZLIB)
