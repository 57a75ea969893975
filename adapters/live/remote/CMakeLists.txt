faultline_room(remote WAITS SOURCES_FROM . link members sidecar DEPENDS live ssh containers PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
