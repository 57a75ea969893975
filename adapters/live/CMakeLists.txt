faultline_room(live LIGHT SOURCES_FROM . cluster leftovers local network network/packets network/proxy supervision
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt)
