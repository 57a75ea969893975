// Commands on one line, for people.
#include <faultline/raft/kv/codec.hpp>

#include <faultline/text.hpp>

namespace faultline::raft::kv {
namespace {

std::string in_quotes(std::string_view bytes) {
  constexpr std::size_t shown_max = 40;
  std::string text = '"' + escape_controls(bytes.substr(0, shown_max), '"') + '"';
  if (bytes.size() > shown_max) text += "… (" + std::to_string(bytes.size()) + " bytes)";
  return text;
}

template <class Number>
std::string number(Number value) {
  return std::to_string(static_cast<long long>(value));
}

template <class Item>
std::string list_text(const std::vector<Item>& items, std::string_view separator, std::string (*text_of)(const Item&)) {
  std::string out;
  for (const Item& item : items) out.append(&item == &items.front() ? "" : separator).append(text_of(item));
  return out;
}

std::string range_text(std::string_view key, std::string_view range_end) {
  return range_end.empty() ? in_quotes(key) : "[" + in_quotes(key) + ", " + in_quotes(range_end) + ")";
}

std::string text(const Put& put) {
  std::string out = "put " + in_quotes(put.key) + ' ' + (put.ignore_value ? "same value" : in_quotes(put.value));
  if (put.ignore_lease) return out + " same lease";
  return put.lease == no_lease ? out : out + " lease " + number(put.lease);
}
std::string text(const Range& range) {
  std::string out = "range " + range_text(range.key, range.range_end);
  return range.revision > 0 ? out + " at " + number(range.revision) : out;
}
std::string text(const DeleteRange& range) { return "delete " + range_text(range.key, range.range_end); }

std::string text(const Compare& compare) {
  constexpr const char* targets[] = {"version", "create", "mod", "value", "lease"};
  constexpr const char* results[] = {"=", ">", "<", "!="};
  return std::string(targets[static_cast<int>(compare.target)]) + ' ' + range_text(compare.key, compare.range_end) +
         ' ' + results[static_cast<int>(compare.result)] + ' ' +
         (compare.target == Compare::Target::value ? in_quotes(compare.value) : number(compare.number));
}

std::string text(const Txn& txn);

std::string text(const Operation& operation) {
  return std::visit([](const auto& request) { return text(request); }, operation.request);
}

std::string text(const Txn& txn) {
  return "txn if (" + list_text(txn.compares, " and ", text) + ") {" + list_text(txn.success, "; ", text) + "} else {" +
         list_text(txn.failure, "; ", text) + "}";
}

std::string text(const Compaction& compaction) { return "compact " + number(compaction.revision); }
std::string text(const LeaseGrant& grant) { return "grant lease " + number(grant.id) + " ttl " + number(grant.ttl); }
std::string text(const LeaseRevoke& revoke) { return "revoke lease " + number(revoke.id); }
std::string text(const LeaseKeepalive& keepalive) { return "keep lease " + number(keepalive.id); }
std::string text(const LeaseExpire& expire) {
  return "expire lease " + number(expire.id) + " renewed at " + number(expire.renewal);
}
std::string text(const SessionOpen&) { return "open session"; }
std::string text(const SessionExpire& expire) {
  return "expire session " + number(expire.id) + " used at " + number(expire.last_used);
}

}  // namespace

std::string to_text(const Command& command) {
  std::string out;
  if (command.client) out = "session " + number(command.client->session) + '#' + number(command.client->sequence) + ' ';
  return out + std::visit([](const auto& request) { return text(request); }, command.request);
}

}  // namespace faultline::raft::kv
