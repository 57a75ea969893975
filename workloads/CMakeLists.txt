find_package(fmt REQUIRED)
faultline_room(workloads EXPORTED SOURCES_FROM . data maelstrom mvcc service DEPENDS checker PRIVATE fmt::fmt)
