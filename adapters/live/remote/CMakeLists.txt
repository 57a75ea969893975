faultline_room(remote WAITS DEPENDS live ssh PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
