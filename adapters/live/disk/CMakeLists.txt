faultline_room(disk LIGHT SOURCES_FROM . durability DEPENDS nemesis procfs PRIVATE Threads::Threads)
