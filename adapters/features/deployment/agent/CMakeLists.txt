# What runs on the nodes. It is linked statically, so that a node needs none of our libraries, and compiled anew without sanitizers,
# which cannot be linked so.
find_package(nlohmann_json REQUIRED)
file(GLOB_RECURSE agent_sources CONFIGURE_DEPENDS *.cpp)
set(root ${PROJECT_SOURCE_DIR})
get_target_property(clock_sources faultline_clock FAULTLINE_SOURCES)
file(GLOB base_sources CONFIGURE_DEPENDS ${root}/history/base/*.cpp)
file(GLOB_RECURSE disk_sources CONFIGURE_DEPENDS ${root}/adapters/live/disk/*.cpp)
set(live_sources leftovers/end_processes leftovers/leftovers leftovers/leftovers_heal leftovers/run_processes
    local/cpu_pressure local/daemon local/file_rot leftovers/mounts leftovers/namespaces local/node_clock local/ports procfs/procfs local/programs secrets/secrets secrets/secret_search leftovers/signals local/spawn
    network/cutter network/frame_tap network/lane network/sounding
    partition/nft_socket partition/open_connections partition/packet_filter network/packets/packet_queue network/packets/queue_socket)
list(TRANSFORM live_sources PREPEND ${root}/adapters/live/)
list(TRANSFORM live_sources APPEND .cpp)
set(framer_sources ${root}/adapters/raft/control/peer_framer.cpp)
add_executable(faultline-agent ${framer_sources} ${agent_sources} ${live_sources} ${clock_sources} ${disk_sources} ${base_sources}
               ${root}/history/value.cpp ${root}/adapters/platform/child.cpp)
target_include_directories(faultline-agent PRIVATE . ${root} ${root}/adapters/live ${root}/adapters/live/clock ${root}/adapters/live/disk ${root}/history
                           ${root}/history/base ${root}/nemesis)
target_link_libraries(faultline-agent PRIVATE faultline_flags fmt::fmt-header-only nlohmann_json::nlohmann_json Threads::Threads)
target_compile_definitions(faultline-agent PRIVATE FL_IS_AGENT)
target_link_options(faultline-agent PRIVATE -static -s -fno-sanitize=all -fuse-ld=bfd ${FAULTLINE_STATIC_THREADS})
target_compile_options(faultline-agent PRIVATE $<$<AND:${FAULTLINE_CHOOSES_LEVELS},$<NOT:$<CONFIG:Quick>>>:-O1> -g0)
if(FAULTLINE_SANITIZE AND NOT FAULTLINE_SANITIZE STREQUAL "core")
  target_compile_options(faultline-agent PRIVATE -Og -fno-sanitize=all)
endif()
get_source_file_property(stub_options ${root}/adapters/live/clock/injection/stub.cpp DIRECTORY ${root}/adapters/live/clock COMPILE_OPTIONS)
set_source_files_properties(${root}/adapters/live/clock/injection/stub.cpp PROPERTIES COMPILE_OPTIONS "${stub_options}")
# The agent hashes itself and each upload, which without optimisation takes too long on a slow host.
set_source_files_properties(${root}/history/base/sha256.cpp PROPERTIES COMPILE_OPTIONS $<${FAULTLINE_CHOOSES_LEVELS}:-O2>)
faultline_batch(faultline-agent ${CMAKE_CURRENT_SOURCE_DIR})
set_target_properties(faultline-agent PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
install(TARGETS faultline-agent RUNTIME DESTINATION "${CMAKE_INSTALL_BINDIR}")
if(NOT FAULTLINE_PARTS STREQUAL "agent")
  include(OtherArchitecture.cmake)
endif()
