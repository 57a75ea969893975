faultline_room(sim HOT SOURCES_FROM . disk DEPENDS workloads nemesis PRIVATE fmt::fmt)
