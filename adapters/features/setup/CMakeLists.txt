faultline_room(setup FEATURE WAITS SOURCES_FROM . night reference DEPENDS stores containers guest campaign
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json)

# `init --ci` reads the templates beside the program's own directory, in a build as in an installation.
foreach(name action.yml github-actions.yml gitlab-ci.yml etcd-nightly.toml)
  configure_file(${PROJECT_SOURCE_DIR}/adapters/cli/ci/${name} ${CMAKE_BINARY_DIR}/share/faultline/ci/${name} COPYONLY)
endforeach()

# The file `source` has two lines: the git URL of this checkout's origin, or else its own path, and its commit.
# It is empty if the sources are no checkout.
set(source "")
if(EXISTS ${PROJECT_SOURCE_DIR}/.git)
  set(git git -c safe.directory=* -C ${PROJECT_SOURCE_DIR})
  execute_process(COMMAND ${git} rev-parse --verify --quiet HEAD OUTPUT_VARIABLE commit ERROR_QUIET)
  execute_process(COMMAND ${git} config remote.origin.url OUTPUT_VARIABLE url ERROR_QUIET)
  if(NOT url)
    set(url "${PROJECT_SOURCE_DIR}\n")
  endif()
  # A token in the URL must reach neither a package nor a workflow.
  string(REGEX REPLACE "^(https?://)[^/]*@" "\\1" url "${url}")
  if(commit)
    set(source "${url}${commit}")
  endif()
endif()
file(WRITE ${CMAKE_BINARY_DIR}/share/faultline/ci/source "${source}")
install(FILES ${CMAKE_BINARY_DIR}/share/faultline/ci/source DESTINATION ${CMAKE_INSTALL_DATADIR}/faultline/ci)
