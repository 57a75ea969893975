# raftd as a system under test. Its clients are etcd's: both speak one API.
faultline_room(raft_control ASIO WAITS DEPENDS live etcd raft_host PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
