faultline_room(disk LIGHT SOURCES_FROM . durability DEPENDS base PRIVATE Threads::Threads)
