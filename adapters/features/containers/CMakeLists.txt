find_library(FAULTLINE_YAML yaml-cpp REQUIRED)
faultline_room(containers FEATURE WAITS DEPENDS cli_run PRIVATE fmt::fmt nlohmann_json::nlohmann_json ${FAULTLINE_YAML})
