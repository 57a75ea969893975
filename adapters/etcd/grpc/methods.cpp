// The methods and messages of etcd's v3 API that Faultline uses.
#include <algorithm>

#include "messages.hpp"

namespace faultline::etcd::grpc {
namespace {

using enum Field::Type;
constexpr bool repeated = true;

template <std::size_t Count>
constexpr Message of(const Field (&fields)[Count]) {
  return {fields, Count};
}

constexpr std::string_view compare_results[] = {"EQUAL", "GREATER", "LESS", "NOT_EQUAL"};
constexpr std::string_view compare_targets[] = {"VERSION", "CREATE", "MOD", "VALUE", "LEASE"};
constexpr std::string_view watch_filters[] = {"NOPUT", "NODELETE"};
constexpr std::string_view event_types[] = {"PUT", "DELETE"};

constexpr Field header[] = {
    {1, "cluster_id", uint64}, {2, "member_id", uint64}, {3, "revision", int64}, {4, "raft_term", uint64}};
constexpr Field with_header{1, "header", message, of(header)};
constexpr Field header_only[] = {with_header};
constexpr Field key_value[] = {{1, "key", bytes},     {2, "create_revision", int64}, {3, "mod_revision", int64},
                               {4, "version", int64}, {5, "value", bytes},           {6, "lease", int64}};
constexpr Field range_request[] = {{1, "key", bytes},         {2, "range_end", bytes},      {3, "limit", int64},
                                   {4, "revision", int64},    {7, "serializable", boolean}, {8, "keys_only", boolean},
                                   {9, "count_only", boolean}};
constexpr Field range_response[] = {
    with_header, {2, "kvs", message, of(key_value), repeated}, {3, "more", boolean}, {4, "count", int64}};
constexpr Field put_request[] = {{1, "key", bytes}, {2, "value", bytes}, {3, "lease", int64}};
constexpr Field delete_request[] = {{1, "key", bytes}, {2, "range_end", bytes}, {3, "prev_kv", boolean}};
constexpr Field delete_response[] = {
    with_header, {2, "deleted", int64}, {3, "prev_kvs", message, of(key_value), repeated}};
constexpr Field compare[] = {{1, "result", enumeration, {}, false, compare_results},
                             {2, "target", enumeration, {}, false, compare_targets},
                             {3, "key", bytes},
                             {4, "version", int64},
                             {5, "create_revision", int64},
                             {6, "mod_revision", int64},
                             {7, "value", bytes},
                             {8, "lease", int64},
                             {64, "range_end", bytes}};
constexpr Field request_op[] = {{1, "request_range", message, of(range_request)},
                                {2, "request_put", message, of(put_request)},
                                {3, "request_delete_range", message, of(delete_request)}};
constexpr Field response_op[] = {{1, "response_range", message, of(range_response)},
                                 {2, "response_put", message, of(header_only)},
                                 {3, "response_delete_range", message, of(delete_response)}};
constexpr Field txn_request[] = {{1, "compare", message, of(compare), repeated},
                                 {2, "success", message, of(request_op), repeated},
                                 {3, "failure", message, of(request_op), repeated}};
constexpr Field txn_response[] = {
    with_header, {2, "succeeded", boolean}, {3, "responses", message, of(response_op), repeated}};
constexpr Field compaction_request[] = {{1, "revision", int64}, {2, "physical", boolean}};
constexpr Field watch_create[] = {{1, "key", bytes},
                                  {2, "range_end", bytes},
                                  {3, "start_revision", int64},
                                  {4, "progress_notify", boolean},
                                  {5, "filters", enumeration, {}, repeated, watch_filters},
                                  {6, "prev_kv", boolean},
                                  {7, "watch_id", int64},
                                  {8, "fragment", boolean}};
constexpr Field watch_cancel[] = {{1, "watch_id", int64}};
constexpr Field watch_request[] = {{1, "create_request", message, of(watch_create)},
                                   {2, "cancel_request", message, of(watch_cancel)},
                                   {3, "progress_request", message}};
constexpr Field event[] = {{1, "type", enumeration, {}, false, event_types},
                           {2, "kv", message, of(key_value)},
                           {3, "prev_kv", message, of(key_value)}};
constexpr Field watch_response[] = {with_header,
                                    {2, "watch_id", int64},
                                    {3, "created", boolean},
                                    {4, "canceled", boolean},
                                    {5, "compact_revision", int64},
                                    {6, "cancel_reason", text},
                                    {7, "fragment", boolean},
                                    {11, "events", message, of(event), repeated}};
constexpr Field grant_request[] = {{1, "TTL", int64}, {2, "ID", int64}};
constexpr Field lease_request[] = {{1, "ID", int64}};
constexpr Field lease_response[] = {with_header, {2, "ID", int64}, {3, "TTL", int64}};
constexpr Field member[] = {{1, "ID", uint64},
                            {2, "name", text},
                            {3, "peerURLs", text, {}, repeated},
                            {4, "clientURLs", text, {}, repeated},
                            {5, "isLearner", boolean}};
constexpr Field member_request[] = {{1, "ID", uint64}};
constexpr Field member_add_request[] = {{1, "peerURLs", text, {}, repeated}, {2, "isLearner", boolean}};
constexpr Field member_list_response[] = {with_header, {2, "members", message, of(member), repeated}};
constexpr std::string_view downgrade_actions[] = {"VALIDATE", "ENABLE", "CANCEL"};
constexpr Field downgrade_request[] = {{1, "action", enumeration, {}, false, downgrade_actions}, {2, "version", text}};
constexpr Field downgrade_info[] = {{1, "enabled", boolean}, {2, "targetVersion", text}};
constexpr Field status_response[] = {with_header,
                                     {2, "version", text},
                                     {3, "dbSize", int64},
                                     {4, "leader", uint64},
                                     {5, "raftIndex", uint64},
                                     {6, "raftTerm", uint64},
                                     {7, "raftAppliedIndex", uint64},
                                     {8, "errors", text, {}, repeated},
                                     {11, "storageVersion", text},
                                     {12, "dbSizeQuota", int64},
                                     {13, "downgradeInfo", message, of(downgrade_info)}};
constexpr Field hashkv_request[] = {{1, "revision", int64}};
constexpr Field hashkv_response[] = {with_header, {2, "hash", uint64}, {3, "compact_revision", int64}};
constexpr Field transfer_request[] = {{1, "targetID", uint64}};
constexpr Field login_request[] = {{1, "name", text}, {2, "password", text}};
constexpr Field login_response[] = {with_header, {2, "token", text}};
constexpr std::string_view permission_types[] = {"READ", "WRITE", "READWRITE"};
constexpr Field permission[] = {
    {1, "permType", enumeration, {}, false, permission_types}, {2, "key", bytes}, {3, "range_end", bytes}};
constexpr Field role_request[] = {{1, "name", text}, {2, "perm", message, of(permission)}};
constexpr Field grant_role_request[] = {{1, "user", text}, {2, "role", text}};

constexpr Method methods[] = {
    {"/v3/kv/range", "/etcdserverpb.KV/Range", of(range_request), of(range_response)},
    {range_stream_path, "/etcdserverpb.KV/RangeStream", of(range_request), of(range_response)},
    {"/v3/kv/put", "/etcdserverpb.KV/Put", of(put_request), of(header_only)},
    {"/v3/kv/deleterange", "/etcdserverpb.KV/DeleteRange", of(delete_request), of(delete_response)},
    {"/v3/kv/txn", "/etcdserverpb.KV/Txn", of(txn_request), of(txn_response)},
    {"/v3/kv/compaction", "/etcdserverpb.KV/Compact", of(compaction_request), of(header_only)},
    {"/v3/watch", "/etcdserverpb.Watch/Watch", of(watch_request), of(watch_response), true},
    {"/v3/lease/grant", "/etcdserverpb.Lease/LeaseGrant", of(grant_request), of(lease_response)},
    {"/v3/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke", of(lease_request), of(header_only)},
    {"/v3/lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive", of(lease_request), of(lease_response), true},
    {"/v3/cluster/member/list", "/etcdserverpb.Cluster/MemberList", {}, of(member_list_response)},
    {"/v3/cluster/member/add", "/etcdserverpb.Cluster/MemberAdd", of(member_add_request), of(header_only)},
    {"/v3/cluster/member/remove", "/etcdserverpb.Cluster/MemberRemove", of(member_request), of(header_only)},
    {"/v3/cluster/member/promote", "/etcdserverpb.Cluster/MemberPromote", of(member_request), of(header_only)},
    {"/v3/maintenance/status", "/etcdserverpb.Maintenance/Status", {}, of(status_response)},
    {"/v3/maintenance/hashkv", "/etcdserverpb.Maintenance/HashKV", of(hashkv_request), of(hashkv_response)},
    {"/v3/maintenance/defragment", "/etcdserverpb.Maintenance/Defragment", {}, of(header_only)},
    {"/v3/maintenance/transfer-leadership", "/etcdserverpb.Maintenance/MoveLeader", of(transfer_request),
     of(header_only)},
    {"/v3/maintenance/downgrade", "/etcdserverpb.Maintenance/Downgrade", of(downgrade_request), of(header_only)},
    {"/v3/auth/authenticate", "/etcdserverpb.Auth/Authenticate", of(login_request), of(login_response)},
    {"/v3/auth/user/add", "/etcdserverpb.Auth/UserAdd", of(login_request), of(header_only)},
    {"/v3/auth/user/grant", "/etcdserverpb.Auth/UserGrantRole", of(grant_role_request), of(header_only)},
    {"/v3/auth/role/add", "/etcdserverpb.Auth/RoleAdd", of(role_request), of(header_only)},
    {"/v3/auth/role/grant", "/etcdserverpb.Auth/RoleGrantPermission", of(role_request), of(header_only)},
    {"/v3/auth/enable", "/etcdserverpb.Auth/AuthEnable", {}, of(header_only)},
};

}  // namespace

const Method* method_at(std::string_view path) {
  const auto* const found = std::ranges::find(methods, path, &Method::path);
  return found == std::end(methods) ? nullptr : found;
}

}  // namespace faultline::etcd::grpc
