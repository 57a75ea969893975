find_package(fmt REQUIRED)
faultline_room(workloads EXPORTED SOURCES_FROM . maelstrom mvcc service DEPENDS checker PRIVATE fmt::fmt)
