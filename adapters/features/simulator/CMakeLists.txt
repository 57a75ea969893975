# The world, and in run/ one run of any target in it.
find_package(ZLIB REQUIRED)
faultline_room(simulator EXPORTED HOT SOURCES_FROM . disk run APART run
               DEPENDS checker workloads nemesis PRIVATE fmt::fmt ZLIB::ZLIB)
# The simulator with its verbs, for any target.
faultline_room(sim EXPORTED WAITS DIR commands DEPENDS cli_check simulator PRIVATE fmt::fmt $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
if(FAULTLINE_PARTS STREQUAL "libraries")
  return()
endif()

faultline_room(protocols LIGHT DIR protocols DEPENDS simulator)
# The in-tree Raft in the simulator: a run from one seed, watched by invariants. Of the etcd room it uses the pure codec alone.
faultline_room(raft_sim HOT DIR raft SOURCES_FROM . invariants DEPENDS simulator raft_host raft_gateway etcd_codec PRIVATE fmt::fmt)
if(FAULTLINE_PARTS STREQUAL "portable")
  faultline_program(faultline main/portable.cpp DEPENDS sim raft_sim protocols FIRST ${FAULTLINE_FAST_ROOMS})
  return()
elseif(FAULTLINE_TESTS)
  faultline_program(faultline-portable main/portable.cpp UNINSTALLED DEPENDS sim raft_sim protocols)
endif()
target_link_libraries(faultline_features INTERFACE faultline::sim faultline::raft_sim faultline::protocols)
