#include "mark_requests.hpp"

#include "adapters/etcd/key_range.hpp"
#include "adapters/etcd/quota.hpp"
#include "member_source.hpp"

namespace faultline::etcd {
namespace {

using MarkState = live::RunMark::State;

struct MarkReading {
  bool is_present = false;
  std::int64_t revision = 0;  // of the store
};

// Revision 0 is the current one.
Result<MarkReading> read_mark(const Gateway& gateway, const std::string& folder, std::int64_t revision = 0) {
  const std::string body =
      fmt::format(R"({{"key":"{}","revision":"{}"}})", to_base64(live::mark_key(folder)), revision);
  const auto reply = ask_object(gateway, {"/v3/kv/range", body}, probe_limit);
  if (!reply) return reply.error();
  const auto entries = list_field(reply.value().root(), "kvs");
  const auto header = parse_header(reply.value().root());
  if (!entries || !header || !header->revision) return Error::environment("its reply to a read is malformed");
  const auto is_mark = [&](const Json& entry) {
    return entry.is_object() && bytes_field(entry, "value") == live::mark_value(folder);
  };
  return MarkReading{std::ranges::any_of(*entries, is_mark), *header->revision};
}

Result<void> write_mark(const Gateway& gateway, const std::string& folder, ClientGate& gate) {
  if (!gate.ticket()) return Error::environment(ClientGate::closed_text);
  const std::string body = fmt::format(R"({{"key":"{}","value":"{}"}})", to_base64(live::mark_key(folder)),
                                       to_base64(live::mark_value(folder)));
  const auto reply = ask_object(gateway, {"/v3/kv/put", body, true}, probe_limit);
  if (!reply && reply.error().message.ends_with("database space exceeded")) gate.stop(space_alarm());
  return reply ? Result<void>() : reply.error();
}

// A deletion leaves the mark in the store's earlier revisions, and makes a later one. A loss does not. If those revisions
// have been compacted, nothing proves a deletion.
Result<MarkState> state_of_mark(const Gateway& gateway, const std::string& folder, std::int64_t& seen_at) {
  const auto now = read_mark(gateway, folder);
  if (!now) return now.error();
  if (now.value().is_present) {
    seen_at = now.value().revision;
    return MarkState::present;
  }
  if (seen_at == 0 || now.value().revision <= seen_at) return MarkState::lost;
  const auto earlier = read_mark(gateway, folder, seen_at);
  if (!earlier && !earlier.error().message.contains("compacted")) return earlier.error();
  return earlier && earlier.value().is_present ? MarkState::deleted : MarkState::lost;
}

template <class Ask>
auto first_answer(const std::vector<Gateway>& gateways, const Ask& ask) {
  decltype(ask(gateways.front())) answer = Error::environment("no member is known");
  for (const Gateway& gateway : gateways) {
    answer = ask(gateway);
    if (answer) break;
  }
  return answer;
}

}  // namespace

live::RunMark::Requests mark_requests(const std::string& folder, std::function<std::vector<Gateway>()> gateways,
                                      std::shared_ptr<ClientGate> gate) {
  const auto seen_at = std::make_shared<std::int64_t>(0);  // the last revision at which the mark was present
  const auto read = [=] {
    return first_answer(gateways(), [&](const Gateway& gateway) { return state_of_mark(gateway, folder, *seen_at); });
  };
  const auto write = [=] {
    auto written = first_answer(gateways(), [&](const Gateway& gateway) { return write_mark(gateway, folder, *gate); });
    *seen_at = 0;
    if (written) (void)read().ok();
    return written;
  };
  return {.write = write, .read = read};
}

Result<bool> has_mark(const Gateway& gateway, const std::string& folder) {
  const auto mark = read_mark(gateway, folder);
  return mark ? Result<bool>(mark.value().is_present) : mark.error();
}

}  // namespace faultline::etcd
