# Finds the headers of Boost, as the target Boost::headers. The arguments go to find_package().
#
# Beside an older Boost, .ci/install unpacks newer headers in build/boost. They are used unless Boost_ROOT names others.
macro(faultline_find_boost)
  if(PROJECT_IS_TOP_LEVEL AND NOT Boost_ROOT AND EXISTS "${FAULTLINE_ROOT}/build/boost/boost/version.hpp")
    # This is for all targets, because one that does not link Boost::headers would silently get those in /usr/include.
    include_directories(SYSTEM "${FAULTLINE_ROOT}/build/boost")
    add_library(Boost::headers INTERFACE IMPORTED)
    set(Boost_FOUND ON)
  else()
    find_package(Boost 1.81 ${ARGN})
  endif()
endmacro()
