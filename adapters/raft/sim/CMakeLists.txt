# The in-tree Raft in the simulator: a run from one seed, watched by invariants. Of the etcd room it uses the pure codec alone.
faultline_room(raft_sim HOT SOURCES_FROM . invariants
               DEPENDS simulator raft_host raft_gateway etcd_codec PRIVATE fmt::fmt)
