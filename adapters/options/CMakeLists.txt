# The secrets of a live run. The options that hold them are read in every program.
faultline_room(secrets EXPORTED LIGHT SANITIZED DIR ../live/secrets DEPENDS history
               PRIVATE fmt::fmt $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)

# The table of options, and the request that a command line or a file makes of them. Of the targets it knows the facts alone.
faultline_room(options EXPORTED LIGHT SANITIZED DEPENDS checker workloads nemesis platform secrets reports PRIVATE fmt::fmt tomlplusplus::tomlplusplus)
target_include_directories(faultline_options PRIVATE ../live)
include(RequestFields.cmake)
faultline_request_fields(faultline_options)

# The names of the catalogue's systems are choices of --target.
file(GLOB catalogue CONFIGURE_DEPENDS RELATIVE ${PROJECT_SOURCE_DIR}/adapters/features/stores/catalogue ../features/stores/catalogue/*/system.toml)
list(TRANSFORM catalogue REPLACE "/.*" "")
list(JOIN catalogue "|" catalogue)
file(CONFIGURE OUTPUT generated/catalogue_names.inc CONTENT "\"@catalogue@\"\n" @ONLY)
