faultline_room(setup FEATURE WAITS SOURCES_FROM . reference DEPENDS stores containers guest campaign
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
