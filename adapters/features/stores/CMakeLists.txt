faultline_room(systems_clients ASIO LIGHT SANITIZED SOURCES_FROM clients DEPENDS description etcd PRIVATE fmt::fmt simdjson::simdjson)
faultline_room(stores FEATURE ASIO WAITS SOURCES_FROM . started DEPENDS systems_clients cli_run PRIVATE fmt::fmt)

# The program looks for the catalogue beside its own directory, in a build as in an installation.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/share/faultline)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/adapters/features/stores/catalogue ${CMAKE_BINARY_DIR}/share/faultline/catalogue SYMBOLIC)
file(CREATE_LINK ${PROJECT_SOURCE_DIR}/adapters/features/stores/examples ${CMAKE_BINARY_DIR}/share/faultline/examples SYMBOLIC)

# The starters are part of the program, so that a copy of it alone can write them.
file(GLOB starters CONFIGURE_DEPENDS starters/*.*)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${starters})
set(entries "")
foreach(starter IN LISTS starters)
  file(READ ${starter} text)
  get_filename_component(name ${starter} NAME)
  string(APPEND entries "{\"${name}\", R\"STARTER(${text})STARTER\"},\n")
endforeach()
file(CONFIGURE OUTPUT starters.inc CONTENT "@entries@" @ONLY)
target_include_directories(faultline_stores PRIVATE ${CMAKE_CURRENT_BINARY_DIR})
