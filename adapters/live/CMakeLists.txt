faultline_room(live LIGHT SOURCES_FROM . cluster diagnosis leftovers local network network/packets network/proxy replicas secrets supervision
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt)
