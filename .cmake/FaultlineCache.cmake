# Sets up ccache, if it is installed, so that every clone and every build directory of a machine shares its results.
# CCACHE_DISABLE=1 switches it off.
#
# cached-compile makes the paths of a command relative. A -D or a generated source must not say where the checkout is either.
if(NOT PROJECT_IS_TOP_LEVEL OR CMAKE_CXX_COMPILER_LAUNCHER OR NOT CMAKE_GENERATOR STREQUAL "Ninja" OR NOT EXISTS /proc/self/cwd)
  return()
endif()
find_program(ccache_program ccache NO_CACHE)
if(NOT ccache_program)
  return()
endif()

# ccache fails if it cannot write its directory, as for a user without a home.
execute_process(COMMAND sh -c [[cache=$("$0" --get-config cache_dir) && mkdir -p "$cache" && test -w "$cache"]] ${ccache_program}
                RESULT_VARIABLE cache_is_unusable ERROR_QUIET)
if(cache_is_unusable)
  return()
endif()

set(FAULTLINE_USES_CCACHE ON)
set(CMAKE_CXX_COMPILER_LAUNCHER "${CMAKE_CURRENT_LIST_DIR}/cached-compile" "${FAULTLINE_ROOT}" "${CMAKE_BINARY_DIR}")
add_compile_options("$<$<CXX_COMPILER_ID:Clang>:SHELL:-Xclang -fno-pch-timestamp>")
