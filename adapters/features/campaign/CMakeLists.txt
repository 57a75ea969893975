faultline_room(campaign WAITS SOURCES_FROM . ledger DEPENDS options reports platform live
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
faultline_room(triage ASIO WAITS DIR triage SOURCES_FROM . rules bundle DEPENDS campaign cli_run
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
faultline_room(campaign_commands FEATURE ASIO WAITS DIR commands SOURCES_FROM . recorded reproduce DEPENDS cli_run triage sim guest
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)

# `known = "etcd"` must mean the same to `merge`, which has only the campaign's file.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${FAULTLINE_ROOT}/adapters/etcd/releases/etcd-known.toml)
file(READ ${FAULTLINE_ROOT}/adapters/etcd/releases/etcd-known.toml etcd_known)
file(CONFIGURE OUTPUT generated/etcd_known.inc CONTENT "R\"toml(@etcd_known@)toml\"\n" @ONLY)
target_include_directories(faultline_campaign PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
