# These parts of the core need nothing of Linux.
foreach(room platform options run/model_program run/results etcd/codec raft/core raft/storage raft/kv raft/host raft/gateway)
  add_subdirectory(${room})
endforeach()
if(FAULTLINE_PARTS STREQUAL "portable")
  add_subdirectory(cli)
  add_subdirectory(features/simulator)
  return()
endif()

# Asio and Beast compiled once (live/asio.cpp), not in every file that includes them.
add_library(faultline_asio INTERFACE)
target_link_libraries(faultline_asio INTERFACE Boost::headers Threads::Threads)
target_compile_definitions(faultline_asio INTERFACE BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION
                                                    BOOST_ASIO_NO_DEPRECATED)
# When it optimises, GCC 16 takes the allocation of Asio's coroutine frames for a mismatch of new and delete.
target_compile_options(faultline_asio INTERFACE $<$<CXX_COMPILER_ID:GNU>:-Wno-mismatched-new-delete>)
add_library(faultline::asio ALIAS faultline_asio)

foreach(room live/procfs live/clock live/disk live live/http etcd raft/daemon raft/control description run)
  add_subdirectory(${room})
endforeach()

# Each feature adds the library that is marked FEATURE to this one.
add_library(faultline_features INTERFACE)
add_library(faultline::features ALIAS faultline_features)
file(GLOB features CONFIGURE_DEPENDS features/*/CMakeLists.txt)
foreach(feature IN LISTS features)
  get_filename_component(folder ${feature} DIRECTORY)
  add_subdirectory(${folder})
endforeach()
add_subdirectory(cli)
