find_library(FAULTLINE_YAML yaml-cpp REQUIRED)
faultline_room(containers WAITS DEPENDS live PRIVATE fmt::fmt ${FAULTLINE_YAML})
