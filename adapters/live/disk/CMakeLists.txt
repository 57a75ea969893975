faultline_room(disk LIGHT SOURCES_FROM . durability DEPENDS nemesis PRIVATE Threads::Threads)
