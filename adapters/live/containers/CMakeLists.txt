find_library(FAULTLINE_YAML yaml-cpp REQUIRED)
faultline_room(containers WAITS DEPENDS live PRIVATE fmt::fmt nlohmann_json::nlohmann_json ${FAULTLINE_YAML})
