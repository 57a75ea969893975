# Refuses a compiler that is too old, and lets the programs run on hosts whose C++ library is older than the compiler's.

# Clang uses GCC's C++ library, so the version of that library decides for both. The newest cross compiler that
# `.ci/toolchain cross` is sure to find is GCC 15.
block()
  set(oldest 16)
  if(CMAKE_CROSSCOMPILING)
    set(oldest 15)
  endif()
  set(CMAKE_TRY_COMPILE_TARGET_TYPE STATIC_LIBRARY)
  try_compile(is_recent SOURCE_FROM_CONTENT version.cpp "#include <version>
#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < ${oldest}
#error
#endif
" NO_CACHE)
  if(NOT is_recent)
    message(FATAL_ERROR "Faultline needs GCC ${oldest}, and ${CMAKE_CXX_COMPILER} has an older C++ library; put a newer GCC in PATH "
                        "(${FAULTLINE_ROOT}/.ci/toolchain installs one), and run CMake again with --fresh.")
  endif()
endblock()

# Unless the compiler's libstdc++ is the system's, the programs bring it along in lib/faultline, both in the build tree and where
# they are installed. Linking it statically is no alternative: simdjson, toml++ and yaml-cpp would load a second copy.
if(PROJECT_IS_TOP_LEVEL AND CMAKE_SYSTEM_NAME STREQUAL "Linux" AND NOT FAULTLINE_PARTS STREQUAL "agent"
   AND NOT CMAKE_EXE_LINKER_FLAGS MATCHES "(^| )-static")
  find_file(cxx_library libstdc++.so PATHS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} NO_DEFAULT_PATH NO_CACHE)
  if(cxx_library AND "stdc++" IN_LIST CMAKE_CXX_IMPLICIT_LINK_LIBRARIES)
    file(REAL_PATH "${cxx_library}" cxx_library)
    if(NOT cxx_library MATCHES "^/usr/lib(64|/${CMAKE_LIBRARY_ARCHITECTURE})?/[^/]+$")
      set(own_copy "${CMAKE_BINARY_DIR}/lib/faultline/libstdc++.so.6")
      file(MAKE_DIRECTORY "${CMAKE_BINARY_DIR}/lib/faultline")
      # Running programs have the earlier copy mapped, so it is replaced and not overwritten.
      execute_process(COMMAND "${CMAKE_STRIP}" --strip-debug -o "${own_copy}.new" "${cxx_library}" COMMAND_ERROR_IS_FATAL ANY)
      file(RENAME "${own_copy}.new" "${own_copy}")
      install(FILES "${own_copy}" DESTINATION lib/faultline)
      set(CMAKE_INSTALL_RPATH "$ORIGIN/../lib/faultline")
      set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)
      # Tests copy the programs of a development build, and GCC's sanitizers have libraries of their own.
      if(FAULTLINE_IS_DEVELOPMENT_BUILD)
        cmake_path(GET cxx_library PARENT_PATH compiler_libraries)
        list(APPEND CMAKE_INSTALL_RPATH "${compiler_libraries}")
      endif()
    endif()
  endif()
endif()

# A libstdc++ that was built for a glibc before 2.34 refers weakly to these functions. A static link would leave them out, and the
# program could start no thread.
set(FAULTLINE_STATIC_THREADS __pthread_key_create pthread_create pthread_join pthread_detach pthread_once
    pthread_key_create pthread_key_delete pthread_getspecific pthread_setspecific pthread_mutex_lock pthread_mutex_unlock
    pthread_cond_wait pthread_cond_signal pthread_cond_broadcast pthread_cond_destroy
    pthread_rwlock_rdlock pthread_rwlock_wrlock pthread_rwlock_unlock)
list(TRANSFORM FAULTLINE_STATIC_THREADS PREPEND "LINKER:--undefined=")
if(CMAKE_EXE_LINKER_FLAGS MATCHES "(^| )-static")
  add_link_options(${FAULTLINE_STATIC_THREADS})
endif()
