faultline_room(live LIGHT SOURCES_FROM . cluster leftovers local network network/packets network/proxy
               TOGETHER live+proxy cluster+leftovers+local+network+packets
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt)
